/*
 * Outgoing connections, one per server: dialled at need, shared by all calls,
 * closed when idle.  Each call has a stream of its own while it lasts.
 */
#ifndef RPCD_POOL_H
#define RPCD_POOL_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/refbuf.h"
#include "common/net/ev.h"
#include "rpcd/outgoing.h"
#include "rpcd/servers.h"

enum pool_result {
	POOL_OK,
	POOL_ERROR,	/* the server's error, or the response is too large */
	POOL_DIAL,	/* no connection: error is the dialler's */
	POOL_REFUSED,	/* the same, for it did not take our certificate */
	POOL_LOST	/* the connection or the stream ended: "EOF" */
};

struct loop_report;
struct pool;
struct pool_call;
struct rpc_via;

/* The body is valid during the callback. */
typedef void pool_fn(enum pool_result, const char *error, const uint8_t *body,
    size_t len, void *arg);

/* local: the address to call from, or NULL. */
struct pool *pool_new(struct ev *, const struct sockaddr_storage *local,
    const struct rpc_tls *);
/* A server's own address, by which others of its datacenter know it. */
void pool_set_home(struct pool *, const struct sockaddr_storage *);
/* Who is told that a server did not take our certificate. */
void pool_set_refused(struct pool *, void (*)(const char *server,
    enum tls_refusal, void *), void *);
/* Sets the callback for connections that fail, or removes it. */
void pool_set_failed(struct pool *, dial_failed_fn *, void *arg);
/* Sets the callback for the bytes of any response.  It must not make a call. */
void pool_set_heard(struct pool *, void (*)(void *arg), void *arg);
/* A call whose response has a longer body ends with POOL_ERROR. */
void pool_set_response_max(struct pool *, size_t bytes);
/*
 * During the callback for a long response, returns the buffer that has its
 * body, which the caller can hold instead of a copy.  Otherwise returns NULL.
 */
struct shared *pool_shared(const struct pool *, const uint8_t *body, size_t);
/* Adds the size of the largest recent response to the report. */
void pool_report(const struct pool *, struct loop_report *);
/* For others who dial from the same address, with the same certificates. */
const struct dialler *pool_dialler(const struct pool *);
void pool_free(struct pool *);		/* no callbacks */
/*
 * The callback comes once, and after this has returned.  body is copied if need
 * be.  via may be NULL, and is not sent to Consul's servers.
 */
struct pool_call *pool_call(struct pool *, const struct server_id *,
    const char *method, const struct rpc_via *via, const void *body,
    size_t len, pool_fn *, void *arg);
void pool_cancel(struct pool_call *);
/* Returns false while no byte of the call can have reached the server. */
bool pool_call_sent(const struct pool_call *);
/* Returns when its connection last had bytes of any response, or 0. */
uint64_t pool_call_heard_ms(const struct pool_call *);
/*
 * Closes the connections to a server.  Their calls end from within this, with
 * POOL_DIAL and the given text if the dial had not ended, or with POOL_LOST.
 * The callbacks must not call that server again.
 */
void pool_drop(struct pool *, const char *server, const char *why);
/* Returns true if the server has responded on a connection that is open. */
bool pool_is_connected(const struct pool *, const struct server_id *);
/* Returns true if calls are waiting for the server.  NULL means any server. */
bool pool_is_busy(const struct pool *, const struct server_id *);
size_t pool_nconns(const struct pool *);

#endif
