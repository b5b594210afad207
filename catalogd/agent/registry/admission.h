/*
 * The gate that a service or check passes before it has an effect on this node.
 *
 * A request to the API is authorized when it is made, and so was everything
 * that is stored.  A definition from a file or a container is withheld until
 * its token is known to allow it, or until the servers have it.  It is listed
 * and offered to the servers meanwhile, but its checks do not run, and it is in
 * no health response, DNS answer, gossip or proxy.
 *
 * A stored check is inherited if it names another service than the one that has
 * its service's ID now, and has another token.  Older versions left such checks
 * behind.  It is withheld too, until its token is known to allow the new name.
 *
 * An admission lasts while the ID and the name stay the same, so that an
 * instance whose token has ended is still checked.  It is saved for a restart
 * during an outage.  Pure, like agent.h.
 */
#ifndef CATALOGD_AGENT_ADMISSION_H
#define CATALOGD_AGENT_ADMISSION_H

#include "catalogd/agent/registry/agent.h"

/* Call these after the name, the token or the source has been set. */
void admission_service(struct agent *, struct local_service *);
void admission_check(struct agent *, struct local_check *);
/* The same for a check that is not running.  The caller starts it. */
void admission_new_check(struct agent *, struct local_check *);
/* The item is being deleted. */
void admission_end(struct agent *, struct admission *);
/* The servers have the item under its present name. */
void admission_service_accepted(struct agent *, struct local_service *);
void admission_check_accepted(struct agent *, struct local_check *);
/* Decides again about all that is not admitted, after a token has changed. */
void admission_review(struct agent *);

/* Copies the keys that the previous run saved.  A partial key is ignored. */
void admission_restore(struct agent *, const void *keys, size_t len);
/* The previous run saved none, because it had no gate or no ACLs. */
void admission_restore_unknown(struct agent *);
/* All that the previous run can have had is registered again. */
void admission_restore_end(struct agent *);
/* Returns true, and appends the keys, if they must be saved. */
bool admission_save(struct agent *, struct wbuf *);

#endif
