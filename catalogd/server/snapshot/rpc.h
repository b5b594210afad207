/*
 * The exchange of snapshots (rpc.md 9): a connection with one request, and an
 * archive in one of the directions.  Serves connections that rpcd and apid hand
 * over.  If another server has to answer, the connection is joined to one that
 * goes there.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_RPC_H
#define CATALOGD_SERVER_SNAPSHOT_RPC_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/ev.h"

struct exchanges;
struct server;

struct exchange_env {
	/*
	 * Asks for such a connection to that address, or to any server ("*").
	 * The answer is
	 */
	void	(*dial)(uint32_t id, const char *address, void *arg);
	void	*arg;
};
#define EXCHANGE_DIAL 0x80000000u	/* in ids of exchanges, not of raft */

/* server: NULL on a client. */
struct exchanges *exchanges_new(struct ev *, struct server *,
    const char *datacenter, const struct exchange_env *);
void exchanges_free(struct exchanges *);
/* Who judges requests, lent.  NULL: ACLs are off. */
struct rights;
void exchanges_set_rights(struct exchanges *, struct rights *);
/*
 * Takes the descriptor; from is for logs.  token: of a request that has none;
 * NULL: it comes from the network, and has what it has.  admin: the caller is
 * root on this node.
 */
void exchanges_serve(struct exchanges *, int fd, const char *from,
    const char *token, bool admin);
/* Answers env.dial(): a descriptor, which is taken, or -1 and why. */
void exchanges_dialed(struct exchanges *, uint32_t id, int fd,
    const char *why);
/* rpcd is gone: no dial() under way will be answered. */
void exchanges_dials_lost(struct exchanges *);
size_t exchanges_count(const struct exchanges *);

#endif
