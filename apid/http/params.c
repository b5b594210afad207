/*
 * The query part of a URL, and its path.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/params.h"
#include "common/base/util.h"

void
params_add(struct params *p, const char *key, const char *val)
{
	struct param	*a;

	if (p->n == PARAMS_MAX)
		return;
	a = VEC_ADD(p);
	a->key = xstrdup(key);
	a->val = xstrdup(val == NULL ? "" : val);
}

/*
 * Decodes in place.  A "%" without two hexadecimal digits stands for itself.
 * From version 1.0, MHD_http_unescape() misses an escape right after such a "%".
 */
static const char *
unescape(char *text)
{
	const char	*from = text;
	char		*to = text;
	uint8_t		 byte;

	while (*from != '\0') {
		if (from[0] == '%' && from[1] != '\0' &&
		    hex_decode(from + 1, 2, &byte) == 0) {
			*to++ = (char)byte;
			from += 3;
		} else {
			*to++ = *from == '+' ? ' ' : *from;
			from++;
		}
	}
	*to = '\0';
	return text;
}

bool
params_parse(struct params *p, char *query)
{
	char	*key, *val;

	while (!str_empty(query)) {
		if (p->n == PARAMS_MAX)
			return false;
		val = strsep(&query, "&");
		key = strsep(&val, "=");
		params_add(p, unescape(key),
		    val == NULL ? NULL : unescape(val));
	}
	return true;
}

void
params_clear(struct params *p)
{
	size_t	i;

	for (i = 0; i < p->n; i++) {
		free(p->item[i].key);
		free(p->item[i].val);
	}
	free(p->item);
	memset(p, 0, sizeof(*p));
}

const char *
params_get(const struct params *p, const char *key)
{
	size_t	i;

	for (i = 0; i < p->n; i++)
		if (strcmp(p->item[i].key, key) == 0)
			return p->item[i].val;
	return NULL;
}

bool
params_flag(const struct params *p, const char *key)
{
	static const char *const	 off[] = {
		"false", "f", "0", "no", "off"
	};
	const char			*value = params_get(p, key);

	for (size_t i = 0; value != NULL && i < NELEM(off); i++)
		if (strcasecmp(value, off[i]) == 0)
			return false;
	return value != NULL;
}

void
params_alias(struct params *p, const char *alias, const char *key)
{
	if (params_get(p, key) != NULL)
		return;
	for (size_t i = 0; i < p->n; i++)
		if (strcmp(p->item[i].key, alias) == 0)
			str_set(&p->item[i].key, key);
}

void
params_all(const struct params *p, const char *key, struct strs *out)
{
	size_t	i;

	for (i = 0; i < p->n; i++)
		if (strcmp(p->item[i].key, key) == 0)
			strs_add(out, p->item[i].val);
}

void
params_write(const struct params *p, struct wbuf *b)
{
	size_t	i;

	for (i = 0; i < p->n; i++) {
		wb_u8(b, i == 0 ? '?' : '&');
		wb_escaped(b, p->item[i].key, "");
		if (p->item[i].val[0] == '\0')
			continue;
		wb_u8(b, '=');
		wb_escaped(b, p->item[i].val, "");
	}
}

void
path_write(const char *path, struct wbuf *b)
{
	wb_escaped(b, path, "$&+,/:;=@");
}

char *
path_clean(const char *path)
{
	struct wbuf	 b;
	const char	*p = path;
	char		*clean;
	size_t		 n;
	bool		 slash;

	if (*path == '/' && strstr(path, "//") == NULL &&
	    strstr(path, "/.") == NULL)
		return NULL;	/* nearly all */
	wb_init(&b, 0);
	while (*p != '\0') {
		while (*p == '/')
			p++;
		n = strcspn(p, "/");
		if (n == 0 || (n == 1 && p[0] == '.'))
			;
		else if (n == 2 && p[0] == '.' && p[1] == '.') {
			while (b.len > 0 && b.p[--b.len] != '/')
				;
		} else {
			wb_u8(&b, '/');
			wb_bytes(&b, p, n);
		}
		p += n;
	}
	slash = p > path && p[-1] == '/';
	if (b.len == 0 || slash)
		wb_u8(&b, '/');
	clean = wb_detach_str(&b);
	if (strcmp(clean, path) == 0) {
		free(clean);
		return NULL;
	}
	return clean;
}

/* Returns what follows the route, however many slashes there are, or NULL. */
static const char *
path_after(const char *path, const char *route)
{
	size_t	n;

	for (route++; *route != '\0'; route += n) {
		path += strspn(path, "/");
		n = strcspn(route, "/") + 1;
		if (strncmp(path, route, n) != 0)
			return NULL;
		path += n;
	}
	return path + strspn(path, "/");
}

/* Like path_key(), for the ID of a service or check that contains the mark. */
static const char *
path_url_id(const char *path, const char *mark, const char **route)
{
	static const char *const	 routes[] = {
		"/v1/agent/service/deregister/",
		"/v1/agent/service/maintenance/", "/v1/agent/service/",
		"/v1/agent/check/deregister/", "/v1/agent/check/pass/",
		"/v1/agent/check/warn/", "/v1/agent/check/fail/",
		"/v1/agent/check/update/", "/v1/agent/health/service/id/",
		"/v1/disco/checks/"
	};
	const char			*id = NULL;

	if (strstr(path, mark) == NULL)
		return NULL;
	for (size_t i = 0; i < NELEM(routes) && id == NULL; i++)
		id = path_after(path, *route = routes[i]);
	return id != NULL && strstr(id, mark) != NULL ? id : NULL;
}

/* Returns the key in a path and sets its route, or returns NULL. */
static const char *
path_key(const char *path, bool writes, const char **route)
{
	static const char *const	 routes[] = {
		PATH_KV, "/v1/disco/kv/expiring/", "/v1/disco/kv/history/",
		"/v1/disco/kv/rollback/"
	};
	const char			*key = NULL;

	for (size_t i = 0; i < NELEM(routes) && key == NULL; i++)
		key = path_after(path, *route = routes[i]);
	return key != NULL ? key :
	    path_url_id(path, writes ? "//" : "://", route);
}

bool
path_has_key(const char *path)
{
	const char	*route;

	return path_key(path, false, &route) != NULL;
}

static bool
has_parent_segment(const char *path)
{
	const char	*p;

	for (p = path; (p = strstr(p, "/..")) != NULL; p += 3)
		if (p[3] == '/' || p[3] == '\0')
			return true;
	return false;
}

char *
path_settle(const char *path, bool writes)
{
	const char	*route, *key = path_key(path, writes, &route);
	char		*settled = NULL;

	if (key == NULL)
		settled = writes && !has_parent_segment(path) ?
		    path_clean(path) : NULL;
	else if (strncmp(path, route, strlen(route)) != 0 ||
	    key != path + strlen(route))
		xasprintf(&settled, "%s%s", route, key);
	return settled != NULL ? settled : xstrdup(path);
}

int
bool_parse(const char *s, bool *out)
{
	static const char *const yes[] = {
		"1", "t", "T", "TRUE", "true", "True"
	};
	static const char *const no[] = {
		"0", "f", "F", "FALSE", "false", "False"
	};
	size_t	i;

	for (i = 0; i < NELEM(yes); i++) {
		if (strcmp(s, yes[i]) == 0) {
			*out = true;
			return 0;
		}
		if (strcmp(s, no[i]) == 0) {
			*out = false;
			return 0;
		}
	}
	return -1;
}
