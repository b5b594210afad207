/*
 * Log entries that the leader proposes on its own, without a caller.
 */
#include "catalogd/server/core/claims.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/version_gate.h"

bool
server_established(const struct server *srv)
{
	return srv->replica != NULL && replica_established(srv->replica);
}

void
server_propose(struct server *srv, const struct wbuf *entry)
{
	if (srv->replica != NULL && replica_write_error(srv->replica) == 0 &&
	    entry->len <= REPLICA_ENTRY_MAX && entry_admit(srv, entry, NULL) &&
	    replica_propose(srv->replica, entry->p, entry->len, NULL) == 0)
		claims_add(srv, entry, NULL);
}
