/*
 * Claims on the rows that uncommitted log entries will change.
 *
 * The leader authorizes a write against the entries that it has applied.  An
 * entry that is still in the log could give a row another owner before the
 * write is applied.  So each entry claims the nodes and queries that it names,
 * and the sessions that it binds rows to.  A write with other permissions waits
 * until that entry has been applied.
 *
 * A write that changes neither its node nor the owner of a row claims only the
 * IDs of its services and checks.  Such writes to one node share a commit.
 * They and the writes that claim the whole node wait for each other.
 *
 * An update of an ACL object would create it again if a deletion were applied
 * first.  One deletion can remove many objects, so it claims all of them.
 *
 * Applying a configuration entry can validate many discovery chains.  With
 * ACLs, such writes wait for each other, so that a batch cannot stall Raft.
 *
 * The use of a ticket writes its new count, and takes effect only if the ticket
 * is unchanged.  Writes of tickets therefore wait for each other too.
 *
 * Claims exist only on the leader, and do not change how an entry is applied.
 */
#ifndef CATALOGD_SERVER_CORE_CLAIMS_H
#define CATALOGD_SERVER_CORE_CLAIMS_H

#include <stdbool.h>
#include <stdint.h>

struct server;
struct server_call;
struct wbuf;

void claims_init(struct server *);
void claims_free(struct server *);
/*
 * Returns true if the write has to wait.  The call is then in CALL_CONFLICTING,
 * and is authorized again when it is queued.
 */
bool claims_wait(struct server_call *);
/*
 * Call this for each entry that was proposed.  The call still has its decoded
 * request, and is NULL for an entry of the leader's own.
 */
void claims_add(struct server *, const struct wbuf *entry,
    const struct server_call *);
/* Call this with the type of each entry that is applied. */
void claims_applied(struct server *, uint8_t type);
/* Releases all claims.  Call this when leadership is gained or lost. */
void claims_reset(struct server *);

#endif
