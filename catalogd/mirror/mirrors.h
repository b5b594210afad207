/*
 * Blocking calls on a client.  This sits between catalogd's callers and rpcd,
 * and serves the calls for large lists from their local copies.  Every other
 * call, and every call that meets a problem, goes to a server.
 */
#ifndef CATALOGD_MIRROR_MIRRORS_H
#define CATALOGD_MIRROR_MIRRORS_H

#include "catalogd/mirror/lists.h"

struct conf_catalog;
struct mirror_call;
struct mirrors;

struct mirrors_env {
	/* Starts a call to a server, as route_call_server() does. */
	void		*(*call)(const struct msg_call *, const uint8_t *body,
			    size_t len, uint64_t timeout_ms, call_fn *,
			    void *fn_arg, void *arg);
	void		 (*cancel)(void *call, void *arg);
	void		*arg;
	struct lists	*lists;			/* borrowed */
	const struct conf_catalog *conf;	/* borrowed */
};

struct mirrors *mirrors_new(struct ev *, const struct mirrors_env *,
    uint64_t seed);
/* All calls must have been cancelled.  NULL is fine. */
void mirrors_free(struct mirrors *);
void mirrors_metrics(const struct mirrors *, struct strmap *);

/*
 * Takes a call whose body has its token, or returns NULL if the caller is to
 * send it itself.  The callback runs once, and never from within.
 */
struct mirror_call *mirrors_call(struct mirrors *, const struct msg_call *,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *, void *arg);
void mirrors_cancel(struct mirror_call *);

#endif
