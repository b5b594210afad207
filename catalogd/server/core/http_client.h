/*
 * The HTTP client of a server.  catalogd may not open connections, so checkd
 * sends each request and returns the whole response.  See struct msg_fetch for
 * the request, and checkd/fetch.h for its limits.
 */
#ifndef CATALOGD_SERVER_CORE_HTTP_CLIENT_H
#define CATALOGD_SERVER_CORE_HTTP_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/types/msg.h"

struct http_call;
struct server;

/* Each user has its own limit, so that a slow peer does not block another. */
enum http_user {
	HTTP_JWT_KEYS,
	HTTP_KUBERNETES,
	HTTP_VAULT_LEAVES,
	HTTP_VAULT_OTHER,
	HTTP_USERS
};
#define HTTP_USER_CALLS_MAX	32

/*
 * Runs once, and never from within http_call_start().  The call has been freed
 * by then, and the response is valid only until the function returns.
 */
typedef void http_call_fn(const struct msg_fetched *, void *arg);

/*
 * Sends the request, which is borrowed.  Returns NULL and a static text in *why
 * if checkd is down or the user is at its limit.
 */
struct http_call *http_call_start(struct server *, enum http_user,
    const struct msg_fetch *, http_call_fn *, void *arg, const char **why);
/* Drops the callback, but the request may still take effect.  NULL is fine. */
void http_call_cancel(struct http_call *);
bool http_user_is_full(const struct server *, enum http_user);

/* Delivers the result of env.fetch(). */
void server_fetched(struct server *, uint32_t id, const struct msg_fetched *);
/* Call this when checkd has exited.  It fails the outstanding calls. */
void server_fetches_lost(struct server *);
/* Call this after all users have cancelled their calls. */
void http_client_free(struct server *);

#endif
