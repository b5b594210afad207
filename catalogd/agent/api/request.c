/*
 * Responses and waits of the agent's methods; see request.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/request.h"

void
api_answer(struct api_request *r, struct schema *s, const void *obj)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	r->fn(CALL_OK, NULL, w.p, w.len, r->arg);
	wb_free(&w);
}

void
api_error(struct api_request *r)
{
	r->fn(r->err.status, r->err.text, NULL, 0, r->arg);
}

void *
api_wait(struct api_request *r, const struct wait_kind *kind, uint64_t until)
{
	struct agent_wait	*w = xcalloc(1, kind->size);

	w->kind = kind;
	w->api = r->api;
	w->until = until;
	w->acl = acl_hold(r->acl);
	w->fn = r->fn;
	w->arg = r->arg;
	waits_add(w);
	r->wait = w;
	return w;
}

void
api_judge_again(struct agent_wait *w, const struct api_request *r)
{
	if (r->caller == NULL || r->caller->admin || r->api->ops.judge == NULL)
		return;
	w->reads = true;
	w->secret = xstrdup(str_or(r->caller->secret, ""));
}

/* The request borrows the ACL, to which agent_api_run() holds a reference. */
void
api_resume(struct agent_wait *w, uint64_t now, struct api_request *r)
{
	memset(r, 0, sizeof(*r));
	r->api = w->api;
	r->acl = w->acl;
	r->now = now;
	r->fn = w->fn;
	r->arg = w->arg;
	agent_api_cancel(w);
}

void
agent_api_cancel(struct agent_wait *w)
{
	waits_remove(w);
	if (w->call != NULL)
		w->api->ops.cancel(w->call, w->api->ops.route);
	if (w->kind->clear != NULL)
		w->kind->clear(w);
	acl_drop(w->acl);
	free(w->secret);
	free(w);
}
