/*
 * The exposed paths that are in effect for a proxy; see exposed.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/exposed.h"
#include "common/codec/msgpack.h"
#include "common/types/proxy.h"

/* Returns the length of a list, and sets the cursor to its elements. */
static size_t
open_list(const struct bytes *list, struct rbuf *elements)
{
	size_t n = 0;

	rb_init(elements, list->p, list->n);
	if (list->n > 0 && mp_peek(elements) == MP_ARRAY)
		n = mp_get_array(elements);
	if (n == 0)
		rb_init(elements, "", 0);
	return n;
}

const struct expose *
agent_exposed_settings(const struct local_service *s)
{
	static const struct expose none;

	if (s->exposes_nothing)
		return &none;
	if (s->defaults != NULL && !s->defaults->central.expose_active)
		return &s->defaults->own.expose;
	return &s->svc.proxy.expose;
}

/* Copies the next listed path, and adds the headers for its port. */
static void
put_listed(const struct local_service *s, struct rbuf *listed, struct wbuf *w)
{
	struct check_path	path = { 0 }, named;
	struct rbuf		names;
	size_t			n = open_list(&s->listed_headers, &names);

	(void)schema_decode(&check_path_schema, listed, &path);
	while (n-- > 0 &&
	    schema_decode(&check_path_schema, &names, &named) == 0) {
		if (named.listener_port == path.listener_port) {
			strs_clear(&path.headers);
			strs_copy(&path.headers, &named.headers);
		}
		schema_clear(&check_path_schema, &named);
	}
	schema_encode(&check_path_schema, &path, w);
	schema_clear(&check_path_schema, &path);
}

void
agent_exposed_view(const struct local_service *s, struct node_service *view)
{
	const struct bytes	*listed = &agent_exposed_settings(s)->paths;
	struct rbuf		 first, second;
	struct wbuf		 w;
	size_t			 n = open_list(listed, &first);

	*view = s->svc;
	memset(&view->proxy.expose, 0, sizeof(view->proxy.expose));
	if (s->exposes_nothing || (listed->n == 0 && s->check_paths.n == 0))
		return;
	wb_init(&w, 0);
	mp_array(&w, n + open_list(&s->check_paths, &second));
	if (s->listed_headers.n == 0)
		wb_bytes(&w, first.p, first.n);
	else
		while (n-- > 0)
			put_listed(s, &first, &w);
	wb_bytes(&w, second.p, second.n);
	bytes_set(&view->proxy.expose.paths, w.p, w.len);
	wb_free(&w);
}

bool
agent_exposed_is_inactive(const struct local_service *s)
{
	const struct expose	*all = &s->svc.proxy.expose;
	const struct expose	*active = agent_exposed_settings(s);
	struct rbuf		 elements;

	return (all->checks && !active->checks) ||
	    open_list(&all->paths, &elements) >
	    open_list(&active->paths, &elements);
}

/* The target is a URL, or "HOST:PORT/SERVICE" for gRPC. */
void
agent_exposed_reroute(const struct local_check *c, struct msg_check *m)
{
	const char	*host, *end, *at;
	char		*target;

	if (c->exposed_at == NULL || m->target == NULL ||
	    (c->kind != CHECK_HTTP && c->kind != CHECK_GRPC))
		return;
	host = strstr(m->target, "://");
	host = host != NULL ? host + strlen("://") : m->target;
	end = host + strcspn(host, "/?#");
	if ((at = memrchr(host, '@', (size_t)(end - host))) != NULL)
		host = at + 1;
	xasprintf(&target, "%.*s%s%s", (int)(host - m->target), m->target,
	    c->exposed_at, end);
	free(m->target);
	m->target = target;
}

void
agent_exposed_changed(struct agent *a, const struct local_service *s)
{
	if (!a->exposes_checks && (s == NULL ||
	    (!s->svc.proxy.expose.checks && s->svc.proxy.expose.paths.n == 0)))
		return;
	a->exposed_stale = true;
	agent_wake_by(a, 0);
}
