/*
 * Lookup in the route table, and the redirects that Go's HTTP server sends.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/route.h"

static bool
route_fits(const struct route *t, const char *path)
{
	size_t	n = strlen(t->path);

	if (t->path[n - 1] == '/')
		return strncmp(path, t->path, n) == 0;
	return strcmp(path, t->path) == 0;
}

/* Most paths differ in the first byte after the version. */
const struct route *
route_find(const struct apid *a, const char *path)
{
	size_t	i, at = strlen("/v1/");
	bool	long_enough = strnlen(path, at) == at;

	for (i = 0; i < a->nroutes; i++)
		if ((!long_enough || a->routes[i].path[at] == path[at]) &&
		    route_fits(&a->routes[i], path))
			return &a->routes[i];
	return NULL;
}

/*
 * Are there routes below the path, and none for itself?  Go's server redirects
 * to the path with a slash then.
 */
static bool
is_folder(const struct apid *a, const char *path)
{
	size_t	i, n = strlen(path);

	for (i = 0; i < a->nroutes; i++)
		if (strcmp(a->routes[i].path, path) == 0)
			return false;
	for (i = 0; i < a->nroutes; i++)
		if (strncmp(a->routes[i].path, path, n) == 0 &&
		    strcmp(a->routes[i].path + n, "/") == 0)
			return true;
	return false;
}

bool
reply_many_params(struct request *r)
{
	if (r->params_cut)
		reply_text(r, 414, "too many query parameters; the limit is %d",
		    PARAMS_MAX);
	return r->params_cut;
}

/* Sends the client to path and end, with the same query. */
static void
redirect_query(struct request *r, const char *path, const char *end)
{
	struct wbuf	b;

	if (reply_many_params(r))
		return;
	wb_init(&b, 0);
	path_write(path, &b);
	wb_str(&b, end);
	params_write(&r->params, &b);
	wb_u8(&b, 0);
	reply_moved(r, (char *)b.p);
	wb_free(&b);
}

bool
reply_clean(struct request *r)
{
	char	*clean = path_clean(r->path);

	if (clean == NULL)
		return false;
	redirect_query(r, clean, is_folder(r->apid, clean) ? "/" : "");
	free(clean);
	return true;
}

void
reply_no_route(struct request *r)
{
	if (is_folder(r->apid, r->path))
		redirect_query(r, r->path, "/");
	else
		reply_empty(r, 404);
}
