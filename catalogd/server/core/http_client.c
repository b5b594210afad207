/*
 * The HTTP client of a server: it matches checkd's responses to their callers.
 * A cancelled call counts until checkd has finished it.
 */
#include "catalogd/server/core/http_client.h"

#include <bsd/sys/queue.h>
#include <stdlib.h>

#include "catalogd/server/core/state.h"
#include "common/model/ignored_variables.h"
#include "common/privsep/condition.h"

struct http_call {
	TAILQ_ENTRY(http_call)	 entry;
	uint32_t		 id;
	enum http_user		 user;
	http_call_fn		*fn;		/* NULL if cancelled */
	void			*arg;
};

struct http_client {
	TAILQ_HEAD(, http_call)	 calls;		/* the oldest first */
	size_t			 count[HTTP_USERS];
	uint32_t		 last_id;
};

bool
http_user_is_full(const struct server *srv, enum http_user user)
{
	return srv->http != NULL &&
	    srv->http->count[user] >= HTTP_USER_CALLS_MAX;
}

static void
report_proxy(const struct server *srv, enum http_user user, const char *url)
{
	const char	*name = ignored_proxy(&srv->conf.ignored, url);

	if (name != NULL)
		condition_set(CONDITION_VARIABLE_IGNORED, name, "%s",
		    user == HTTP_JWT_KEYS || user == HTTP_KUBERNETES ?
		    IGNORED_FOR_LOGINS : IGNORED_FOR_VAULT);
}

struct http_call *
http_call_start(struct server *srv, enum http_user user,
    const struct msg_fetch *request, http_call_fn *fn, void *arg,
    const char **why)
{
	struct http_call	*call;

	if (srv->http == NULL) {
		srv->http = xcalloc(1, sizeof(*srv->http));
		TAILQ_INIT(&srv->http->calls);
	}
	if (http_user_is_full(srv, user)) {
		*why = "too many requests are in progress";
		return NULL;
	}
	if (srv->env.fetch == NULL ||
	    !srv->env.fetch(++srv->http->last_id, request, srv->env.arg)) {
		*why = "checkd, which sends the request, is not running";
		return NULL;
	}
	report_proxy(srv, user, request->url);
	call = xcalloc(1, sizeof(*call));
	call->id = srv->http->last_id;
	call->user = user;
	call->fn = fn;
	call->arg = arg;
	TAILQ_INSERT_TAIL(&srv->http->calls, call, entry);
	srv->http->count[user]++;
	return call;
}

void
http_call_cancel(struct http_call *call)
{
	if (call != NULL)
		call->fn = NULL;
}

static void
finish(struct http_client *client, struct http_call *call,
    const struct msg_fetched *response)
{
	http_call_fn	*fn = call->fn;
	void		*arg = call->arg;

	TAILQ_REMOVE(&client->calls, call, entry);
	client->count[call->user]--;
	free(call);
	if (fn != NULL)
		fn(response, arg);
}

void
server_fetched(struct server *srv, uint32_t id,
    const struct msg_fetched *response)
{
	struct http_call	*call;

	if (srv->http == NULL)
		return;
	TAILQ_FOREACH(call, &srv->http->calls, entry)
		if (call->id == id) {
			finish(srv->http, call, response);
			return;
		}
}

void
server_fetches_lost(struct server *srv)
{
	char			 why[] = "checkd exited during the request";
	struct msg_fetched	 lost = { .error = why };
	size_t			 n = 0;

	for (size_t i = 0; srv->http != NULL && i < HTTP_USERS; i++)
		n += srv->http->count[i];
	/* A callback may start a call to the next checkd. */
	for (; n > 0; n--)
		finish(srv->http, TAILQ_FIRST(&srv->http->calls), &lost);
}

void
http_client_free(struct server *srv)
{
	server_fetches_lost(srv);
	free(srv->http);
	srv->http = NULL;
}
