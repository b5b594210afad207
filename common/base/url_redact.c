/*
 * Finding what may be a password in a URL, by its text alone.
 */
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "common/base/url_redact.h"
#include "common/base/util.h"

/* Host and port, without anybody's name before them? */
static bool
is_host(const char *s, size_t n)
{
	const char	*bracket, *colon;

	if (n > 0 && *s == '[' && (bracket = memchr(s, ']', n)) != NULL) {
		n -= (size_t)(bracket - s);
		s = bracket;
	}
	colon = memchr(s, ':', n);
	return colon == NULL ||
	    strspn(colon + 1, "0123456789") >= n - (size_t)(colon + 1 - s);
}

char *
url_shown(const char *url)
{
	const char	*from = strstr(url, "://"), *at, *colon;
	char		*shown;
	size_t		 n;

	if ((at = strrchr(url, '@')) == NULL)
		return xstrdup(url);
	if (from == NULL || from > at)
		from = url;	/* no URL: nothing before the '@' is sure */
	else {
		from += 3;
		n = strcspn(from, "/?#");
		/* "http://host/a@b" has none, "http://me:a/b@host" may. */
		if (memrchr(from, '@', n) != NULL)
			at = memrchr(from, '@', n);
		else if (is_host(from, n))
			return xstrdup(url);
	}
	if ((colon = memchr(from, ':', (size_t)(at - from))) == NULL)
		return xstrdup(url);	/* a name alone */
	xasprintf(&shown, "%.*s:xxxxx%s", (int)(colon - url), url, at);
	return shown;
}

char *
url_origin(const char *url)
{
	const char	*host = strstr(url, "://"), *at, *rest;
	char		*shown;
	int		 scheme;

	if (host == NULL || strcspn(url, ":/?#@") != (size_t)(host - url))
		return xstrdup("hidden");
	host += 3;
	scheme = (int)(host - url);
	rest = host + strcspn(host, "/?#");
	/* A later '@' can end a password that contains a '/'. */
	if (strchr(rest, '@') != NULL)
		return xstrdup("hidden");
	if ((at = strrchr(host, '@')) != NULL)
		host = at + 1;
	xasprintf(&shown, "%.*s%.*s%s", scheme, url, (int)(rest - host), host,
	    *rest == '\0' || strcmp(rest, "/") == 0 ? rest : "/hidden");
	return shown;
}
