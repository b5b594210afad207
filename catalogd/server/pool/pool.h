/*
 * What this node's gossipd answers for catalogd: calls over its link, and those
 * methods of a server that are about the pools and not the store.
 *
 *	Internal.KeyringOperation	the keys of the WAN pool and the LAN's,
 *					here and in other datacenters
 *	Internal.KeyringRotate		a new key for all of them
 *	Ticket.Join			a host gets all that it needs
 *	AutoConfig.InitialConfiguration	the same for Consul's clients
 *	Catalog.ListDatacenters		names of datacenters, the nearest first
 *	Coordinate.ListDatacenters	coordinates of their servers in the WAN
 *					pool
 */
#ifndef CATALOGD_SERVER_POOL_POOL_H
#define CATALOGD_SERVER_POOL_POOL_H

#include "catalogd/server/core/datacenters.h"
#include "common/privsep/call.h"
#include "common/net/ev.h"
#include "common/types/conf.h"
#include "common/types/msg.h"

struct gossip;
struct gossip_call;
struct member;

/* A call to another datacenter; as route_call_server(), route_cancel(). */
struct gossip_remote {
	void	*(*call)(const struct msg_call *, const uint8_t *body,
		    size_t len, uint64_t timeout_ms, call_fn *, void *fn_arg,
		    void *arg);
	void	(*cancel)(void *handle, void *arg);
	/* The server that leads; "": this one, NULL: none is known. */
	const char *(*leader)(void *arg);
	/* As server_addresses(). */
	void	(*servers)(struct strs *, struct strs *, void *arg);
	/* Returns the gossip member of that name (borrowed), or NULL. */
	const struct member *(*member)(const char *node, void *arg);
	/* Has the leader put it into the history; or NULL. */
	void	(*report)(const struct history_report *, void *arg);
	/* Returns this server's replication token (borrowed), or "". */
	const char *(*replication_token)(void *arg);
	void	*arg;
};

/* Copies what it needs of the configuration. */
struct gossip *gossip_new(struct ev *, const struct conf_agent *);
void gossip_free(struct gossip *);		/* no callbacks */
/* Who judges operations on keys, lent.  NULL: ACLs are off. */
struct rights;
void gossip_set_rights(struct gossip *, struct rights *);
void gossip_set_remote(struct gossip *, const struct gossip_remote *);
/* Lent; it may change. */
void gossip_set_conf(struct gossip *, const struct conf_catalog *);
/* Rotates the gossip key whenever the clock passes a multiple of this; 0: never.
 * On servers. */
void gossip_rotate_every(struct gossip *, int64_t ns);
/* The table of datacenters, for members that gossipd reports. */
struct datacenters *gossip_datacenters(struct gossip *);
/* The link to gossipd; NULL: it is gone, and what was under way is lost. */
void gossip_link(struct gossip *, struct ipc *);
void gossip_answer(struct gossip *, const struct imsg *);
/* Calls a method of gossipd, as call_start(); call_cancel() ends it. */
struct call *gossip_ask(struct gossip *, const char *method, struct schema *,
    const void *obj, uint64_t timeout_ms, call_fn *, void *arg);

/*
 * Runs one of the methods BY_POOLS.  The callback comes exactly once and later,
 * unless it is cancelled before.
 */
struct gossip_call *gossip_call(struct gossip *, const struct msg_call *,
    const uint8_t *body, size_t len, call_fn *, void *arg);
void gossip_call_cancel(struct gossip_call *);

#endif
