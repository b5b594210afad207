/*
 * Taking targets apart.  URLs are parsed in url.c.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "checkd/ports.h"
#include "checkd/target.h"

void
target_clear(struct target *t)
{
	free(t->url);
	free(t->path);
	free(t->hostport);
	free(t->auth);
	memset(t, 0, sizeof(*t));
}

int
target_host(struct target *t, const char *host)
{
	const char	*zone;
	size_t		 n = strlen(host), zone_len = 0;

	if (n > 1 && *host == '[' && host[n - 1] == ']') {
		host++;
		n -= 2;
	}
	if ((zone = memchr(host, '%', n)) != NULL) {
		zone_len = n - (size_t)(zone - host) - 1;
		n = (size_t)(zone - host);
		if (memchr(host, ':', n) == NULL || zone_len == 0 ||
		    zone_len >= sizeof(t->zone))
			return -1;
		memcpy(t->zone, zone + 1, zone_len);
	}
	t->zone[zone_len] = '\0';
	if (n == 0 || n >= sizeof(t->host) || strpbrk(host, "\r\n") != NULL)
		return -1;
	memcpy(t->host, host, n);
	t->host[n] = '\0';
	return 0;
}

char *
target_authority(const char *host, uint16_t port, bool tls)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_printf(&w, strchr(host, ':') != NULL ? "[%s]" : "%s", host);
	if (port != (tls ? 443 : 80))
		wb_printf(&w, ":%u", port);
	return wb_detach_str(&w);
}

int
target_hostport(const char *text, const char *net, struct target *t,
    char **err)
{
	const char	*colon = strrchr(text, ':'), *p, *why = NULL;
	unsigned long	 port = 0;
	char		*host;

	memset(t, 0, sizeof(*t));
	*err = NULL;
	if (strchr(text, '@') != NULL) {	/* a URL, it seems */
		host = url_shown(text);
		xasprintf(err, "dial %s: address %s: bad host", net, host);
		free(host);
		return -1;
	}
	if (colon == NULL || (*text == '[' && colon[-1] != ']'))
		why = "missing port in address";
	else if (*text != '[' &&
	    memchr(text, ':', (size_t)(colon - text)) != NULL)
		why = "too many colons in address";
	if (why != NULL) {
		xasprintf(err, "dial %s: address %s: %s", net, text, why);
		return -1;
	}
	for (p = colon + 1; *p >= '0' && *p <= '9'; p++)
		if (port <= 65535)
			port = port * 10 + (unsigned long)(*p - '0');
	if (*p != '\0' && (port = ports_lookup(colon + 1, net)) == 0)
		xasprintf(err, "dial %s: address %s/%s: unknown port", net,
		    net, colon + 1);
	else if (port == 0 || port > 65535)
		xasprintf(err, "dial %s: address %s: invalid port", net,
		    colon + 1);
	if (*err != NULL)
		return -1;
	/* No host is this one. */
	host = colon == text ? xstrdup("localhost") :
	    xstrndup(text, (size_t)(colon - text));
	if (target_host(t, host) == -1)
		xasprintf(err, "dial %s: address %s: bad host", net, text);
	free(host);
	t->port = (uint16_t)port;
	return *err == NULL ? 0 : -1;
}
