/*
 * Namesakes are services, or checks, whose IDs differ only in letter case.  The
 * agent can hold several, but the catalog has one row for all of them.
 *
 * With ACLs, namesakes must therefore belong to one service.  A registration
 * removes those of other services, unless displace.h has renamed them.
 */
#ifndef CATALOGD_AGENT_NAMESAKE_H
#define CATALOGD_AGENT_NAMESAKE_H

#include "catalogd/agent/registry/agent.h"

/*
 * Return the next item whose ID differs from id at most in case, including
 * deleted ones.  Begin with NULL.
 */
struct local_service *agent_service_spelled(struct agent *, const char *id,
    struct local_service *);
struct local_check *agent_check_spelled(struct agent *, const char *id,
    struct local_check *);
/* Return true if a registered item has another spelling of the ID. */
bool agent_service_has_namesake(struct agent *, const char *id);
bool agent_check_has_namesake(struct agent *, const char *id);

/*
 * These return -1 with the error set if a registration would give an ID too many
 * spellings.  Management tokens are exempt.  The second sorts the IDs.
 */
int namesakes_admit_service(struct agent *, const struct acl *, const char *id,
    struct agent_error *);
int namesakes_admit_checks(struct agent *, const struct acl *, char **ids,
    size_t nids, struct agent_error *);
/* The same for a stored item, with a higher limit for each service. */
int namesakes_admit_stored_service(struct agent *, const struct node_service *,
    struct agent_error *);
int namesakes_admit_stored_check(struct agent *, const struct health_check *,
    struct agent_error *);

/* These deregister the namesakes that other services have through the API. */
void namesakes_displace_services(struct agent *, const struct node_service *);
void namesakes_displace_checks(struct agent *, const struct health_check *);
/* Returns true if a stored service must give way to a namesake in a file. */
bool namesake_overrules_service(struct agent *, const struct node_service *);

#endif
