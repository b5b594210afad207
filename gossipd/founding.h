/*
 * The checks that keep a server from creating a second cluster.
 *
 * A founder is a server that has no Raft log and would create one on its own.
 * It tries its join addresses first.  If it then sees other servers, catalogd
 * asks them for their logs (catalogd/server/cluster/bootstrap.c).  This module
 * handles the servers that catalogd could not ask, because they have other keys.
 */
#ifndef GOSSIPD_FOUNDING_H
#define GOSSIPD_FOUNDING_H

#include <stdbool.h>

#include "gossipd/gossipd.h"

/* Returns true if this node is a founder and its agent is still starting. */
bool founding_is_pending(const struct gossipd *);

/* Returns true if this node has no Raft log and would start from a backup. */
bool founding_is_restore(const struct gossipd *);

/* Returns the name of a LAN server that must be asked (borrowed), or NULL. */
const char *founding_other_server(struct gossipd *);

/*
 * Returns NULL, or an error message that says why this founder must not start.
 * The caller frees it.  final is true once all join addresses have been tried.
 */
char *founding_obstacle(struct gossipd *, bool final);

/*
 * Returns true if this server rebuilds a lost cluster, and the member is said to
 * be a running server of its datacenter.  If the member confirms that, this
 * server must not announce itself, because the leader would give it a vote.
 */
bool founding_is_rival(const struct pool *, const struct swim_said *);
/* Returns the error message about such a member.  The caller frees it. */
char *founding_rival_error(const struct swim_said *);

/* Records a stream that was encrypted with a key that this node lacks. */
void founding_note_key(struct pool *, const struct sockaddr_storage *peer,
    bool incoming);

#endif
