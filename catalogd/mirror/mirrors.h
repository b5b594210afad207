/*
 * The client's side of change streams.  It sits between catalogd's callers and
 * rpcd, and serves blocking calls of Health.ServiceNodes from local copies of
 * large services.  Every other call, and every call that meets a problem, goes
 * to a server as it would without this folder.
 *
 *	mirrors.c	the calls: which are served here, and when they respond
 *	feed.c		subscriptions, their backoff and their limits
 *	mirror.c	the rows of one service, from its events
 *	channel.c	HTTP/2 and gRPC
 */
#ifndef CATALOGD_MIRROR_MIRRORS_H
#define CATALOGD_MIRROR_MIRRORS_H

#include "catalogd/mirror/channel.h"
#include "common/privsep/call.h"

struct conf_catalog;
struct loop_report;
struct mirror_call;
struct mirrors;

/* A service is followed once a response for it has had this many bytes. */
#define MIRRORS_LARGE		8192
/* An eighth of limits.stream_memory replaces this if it is more. */
#define MIRRORS_MEMORY_MAX	((size_t)64 << 20)

struct mirrors_env {
	/* Starts a call to a server, as route_call_server() does. */
	void		*(*call)(const struct msg_call *, const uint8_t *body,
			    size_t len, uint64_t timeout_ms, call_fn *,
			    void *fn_arg, void *arg);
	void		 (*cancel)(void *call, void *arg);
	channel_dial_fn	*dial;
	void		*arg;
	const char	*datacenter;		/* copied */
	const struct conf_catalog *conf;	/* borrowed */
	size_t		 large;			/* as MIRRORS_LARGE */
	size_t		 memory_max;
};

/* They start disabled. */
struct mirrors *mirrors_new(struct ev *, const struct mirrors_env *,
    uint64_t seed);
/* All calls must have been cancelled.  NULL is fine. */
void mirrors_free(struct mirrors *);
/* Disabling drops all mirrors, and sends the calls that wait to a server. */
void mirrors_enable(struct mirrors *, bool);
/* Returns the connection (borrowed), to which the results of dials go. */
struct channel *mirrors_channel(const struct mirrors *);
void mirrors_metrics(const struct mirrors *, struct strmap *);
void mirrors_report(const struct mirrors *, struct loop_report *);

/*
 * Takes a call whose body has its token, or returns NULL if the caller is to
 * send it itself.  The callback runs once, and never from within.
 */
struct mirror_call *mirrors_call(struct mirrors *, const struct msg_call *,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *, void *arg);
void mirrors_cancel(struct mirror_call *);

#endif
