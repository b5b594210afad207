/*
 * Routers and splitters without HTTP; see routing.h.
 */
#include <strings.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/entries/routing.h"
#include "common/schema/walk.h"

#define NAMED_MAX	8	/* routes or splits in one warning */

#define CHANGES_HEADERS(x)						\
	(!value_empty(K_ANY, NULL, &(x)->request_headers) ||		\
	    !value_empty(K_ANY, NULL, &(x)->response_headers))

bool
config_is_http(const char *protocol)
{
	return strcasecmp(protocol, "http") == 0 ||
	    strcasecmp(protocol, "http2") == 0 ||
	    strcasecmp(protocol, "grpc") == 0;
}

static const struct request_match *
match_of(const struct entry_route *route)
{
	return route != NULL && route->match != NULL ? route->match->http :
	    NULL;
}

/* Envoy matches an expression against the whole path. */
static bool
matches_any_path(const char *regex)
{
	static const char *const any[] = { "", ".*", "/.*", "^/.*", "^/.*$" };

	for (size_t i = 0; i < NELEM(any); i++)
		if (str_equal(str_or(regex, ""), any[i]))
			return true;
	return false;
}

bool
routing_is_catch_all(const struct entry_route *route)
{
	const struct request_match *m = match_of(route);

	return m == NULL || (str_empty(m->path_exact) &&
	    str_equal(str_or(m->path_prefix, "/"), "/") &&
	    matches_any_path(m->path_regex) && m->headers.n == 0 &&
	    m->params.n == 0 && m->methods.n == 0);
}

/* Returns the number of routes that precede the first catch-all route. */
static size_t
count_selective(const struct config_entry *e)
{
	size_t n = 0;

	while (n < e->routes.n && !routing_is_catch_all(&e->routes.item[n]))
		n++;
	return n;
}

const struct entry_destination *
routing_catch_all(const struct config_entry *e)
{
	size_t i;

	if (e == NULL || (i = count_selective(e)) == e->routes.n)
		return NULL;
	return e->routes.item[i].to;
}

static bool
changes_requests(const struct entry_destination *to)
{
	return to != NULL &&
	    (!str_empty(to->prefix_rewrite) || CHANGES_HEADERS(to));
}

static bool
retries_or_times_out(const struct entry_destination *to)
{
	return to != NULL && (to->timeout != 0 || to->idle != 0 ||
	    to->retry_on.n > 0 || !value_empty(K_ANY, NULL, &to->retry_codes));
}

bool
routing_needs_http(const struct config_entry *e)
{
	if (e == NULL)
		return false;
	for (size_t i = 0; i < e->splits.n; i++)
		if (CHANGES_HEADERS(&e->splits.item[i]))
			return true;
	return count_selective(e) > 0 || changes_requests(routing_catch_all(e));
}

/* ---- the warning ---- */

struct listing {
	struct wbuf	text;
	size_t		n;
};

static void
list_part(struct listing *l, const char *kind, size_t index, const char *what,
    const char *value)
{
	if (l->n++ >= NAMED_MAX)
		return;
	wb_printf(&l->text, "%s%s %zu (%s", l->n > 1 ? ", " : "", kind,
	    index + 1, what);
	/* The text also goes into a header of the response. */
	for (size_t i = 0; value != NULL && value[i] != '\0' && i < 64; i++)
		wb_printf(&l->text, "%c", value[i] >= ' ' && value[i] <= '~' ?
		    value[i] : '?');
	wb_str(&l->text, ")");
}

static void
list_match(struct listing *l, size_t index, const struct request_match *m)
{
	if (m->headers.n > 0)
		list_part(l, "route", index, "header ", m->headers.item->name);
	else if (m->params.n > 0)
		list_part(l, "route", index, "parameter ",
		    m->params.item->name);
	else if (m->methods.n > 0)
		list_part(l, "route", index, "method ", m->methods.item[0]);
	else
		list_part(l, "route", index, "path ", str_or(m->path_exact,
		    str_or(m->path_prefix, m->path_regex)));
}

char *
routing_warning(const struct config_entry *e)
{
	const struct entry_destination	*to = routing_catch_all(e);
	const size_t			 selective = count_selective(e);
	struct listing			 l = { .n = 0 };

	wb_init(&l.text, 0);
	wb_str(&l.text, "the mesh does not read HTTP, so it ignores ");
	for (size_t i = 0; i < selective; i++)
		list_match(&l, i, match_of(&e->routes.item[i]));
	if (changes_requests(to) || retries_or_times_out(to))
		list_part(&l, "a part of route", selective,
		    changes_requests(to) ? "changes to requests" :
		    "timeouts and retries", NULL);
	for (size_t i = 0; i < e->splits.n; i++)
		if (CHANGES_HEADERS(&e->splits.item[i]))
			list_part(&l, "a part of split", i,
			    "changes to headers", NULL);
	if (l.n > NAMED_MAX)
		wb_printf(&l.text, " and %zu more", l.n - NAMED_MAX);
	if (l.n > 0)
		return wb_detach_str(&l.text);
	wb_free(&l.text);
	return NULL;
}
