/*
 * Check IDs that several services use.  As with Consul, the latest registration
 * gets the ID.  The check that had it is displaced: it continues under a second
 * ID (common/model/check_id.h), so that its service is still checked.
 *
 * Only a request can store a check, so a file displaces no check of the API, and
 * takes the second ID itself.  Pure, like agent.h.
 */
#ifndef CATALOGD_AGENT_DISPLACE_H
#define CATALOGD_AGENT_DISPLACE_H

#include "catalogd/agent/registry/add.h"

/*
 * Returns true if the check must continue when the new one takes its ID.  A
 * check of the node moves to a service that has the same test.  If the API has
 * registered it, any check with its ID replaces it, as in Consul.
 */
bool displace_is_needed(const struct local_check *, const struct new_check *);
/* Call this before a request adds the check.  It obeys `staging`. */
void displace_for_request(struct agent *, const struct new_check *, uint64_t now);
/* Call this before a stored check is added.  It displaces those of files. */
void displace_for_stored(struct agent *, const struct new_check *, uint64_t now);
/* Call this before a file's check is added.  It can change the check's ID. */
void displace_for_file(struct agent *, struct new_check *, uint64_t now);

#endif
