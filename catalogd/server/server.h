/*
 * The server half of catalogd: the replicated store and the RPC methods on it.
 *
 * This folder only creates the modules and connects them to Raft.  Each of its
 * subfolders may use those listed before it:
 *
 *	core/		the life of a call: dispatch, forwarding, authorization,
 *			blocking queries.  Start with dispatch.h and method.h.
 *	cluster/	the leader's duties towards members and Raft peers
 *	acl/		the ACL service
 *	rpc/		the other RPC services, one file for each
 *	ca/		the Connect CA and node certificates
 *	pool/		the methods that need gossipd
 *	stream/		change streams over gRPC.  Start with subscription.h.
 *	snapshot/	backup, restore and import
 */
#ifndef CATALOGD_SERVER_SERVER_H
#define CATALOGD_SERVER_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/core/env.h"
#include "common/net/ev.h"
#include "common/types/agent.h"
#include "common/types/conf.h"
#include "common/types/rpc.h"

struct loop_report;

struct conf_agent;
struct conf_catalog;
struct ev;
struct replica_state;
struct rights;
struct server;
struct condition_report;
struct server_env;
struct store;
struct strmap;

/*
 * Creates a server.  Its log and snapshots go to dir/raft, or stay in memory if
 * dir is "" (-dev).  All arguments but the event loop are copied.
 */
struct server *server_new(struct ev *, const struct conf_agent *,
    const struct conf_catalog *, const char *dir, const struct server_env *);
/* Sets the token resolver (borrowed) before the first call.  NULL: no ACLs. */
void server_set_rights(struct server *, struct rights *);
/* Sets the initial state for a new log.  It is borrowed until the start. */
void server_begin_with(struct server *, const struct replica_state *);
/* Opens the log and applies it.  Returns 0, or -1 with a message in err. */
int server_start(struct server *, char *err, size_t errlen);
/* Applies a reloaded configuration, which is copied. */
void server_configure(struct server *, const struct conf_catalog *);
/* Adds the use of the server's limits to the report, and polls its conditions. */
void server_report(struct server *, struct loop_report *);
/* Returns true if it has no log, and that many servers cannot create one. */
bool server_awaits_peers(const struct server *, size_t alive);
/* Adds the ID and the address of each voter in its Raft configuration. */
struct msg_voters;
void server_voters(const struct server *, struct msg_voters *);
/* Takes over this node's conditions, which other nodes can ask for. */
void server_set_conditions(struct server *, const struct condition_report *);
/* Transfers leadership before a graceful leave, and then calls done(). */
void server_leave(struct server *, void (*done)(void *arg), void *arg);
/* Flushes the log and frees the server.  No call's callback runs any more. */
void server_free(struct server *);

/*
 * Returns false while the server is catching up with the log.  env.names() is
 * called when it has caught up.
 */
bool server_names_known(const struct server *);
/* Visits each spelling of a service, and the name of each node and query. */
void server_names(struct server *, void (*)(enum view_kind, const char *name,
    void *arg), void *arg);
/* Returns true if an instance has the name in a spelling that acl may read. */
bool server_shows_service(const struct server *, const struct acl *,
    const char *name);
/* Returns true if the server has caught up with the log, and keeps up. */
bool server_is_current(const struct server *);
bool server_is_leader(const struct server *);
/* Returns the store, which is borrowed until the loop runs again. */
const struct store *server_store(const struct server *);
/* Returns the leader's name (borrowed), "" for this server, or NULL if none. */
const char *server_leader_name(const struct server *);
/* Adds the "consul" and "raft" sections of "discoctl info". */
void server_stats(const struct server *, struct strmap *);

/* Takes over a Raft connection that rpcd accepted.  from is for the log. */
void server_accept_peer(struct server *, int fd, const char *from);
/* Delivers the result of env.dial(): a descriptor to take over, or -1 and why. */
void server_dialed(struct server *, uint32_t id, int fd, const char *why);
/* Call this when rpcd has ended with dials outstanding. */
void server_dials_lost(struct server *);

/*
 * Raft's callback that applies a committed entry.  tag is the call that
 * proposed it, which this ends, or NULL.
 */
void server_apply(uint64_t index, const uint8_t *, size_t, void *tag,
    void *srv);
/*
 * Writes an archive of a stopped server's log in dir to fd, and verifies it.
 * shown is the name of dir in messages.  Returns 0, or -1 with one in err.
 * After success, err is empty or says what is left out; see replica_look().
 */
int server_save(struct ev *, const char *dir, const char *shown, bool salvage,
    uint64_t before, int fd, char *err, size_t errlen);

#endif
