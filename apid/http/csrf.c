/*
 * The browser of somebody who can reach the API runs pages of strangers, too.
 * Two kinds of their requests are refused:
 *
 *	A page sends a form, or a POST without more, to our address.  It cannot
 *	read the answer, but the write would be done.  Browsers say where the
 *	page is from, in Sec-Fetch-Site or Origin.
 *
 *	A page is from a name whose address becomes ours while it runs (DNS
 *	rebinding).  To the browser we are its own site then, and it may read
 *	and write; but Host has that name.
 *
 * Sec-Fetch-Site goes only to HTTPS and to localhost, and Origin not with every
 * GET; Accept-Language goes with everything a browser sends.  Tools send none of
 * them, but for Node's fetch(), which has Sec-Fetch-Mode without a site.
 *
 * A reverse proxy puts its own Connection in the place of the browser's
 * "keep-alive", which no page can change.  Its requests may have any Host: what
 * names it serves is up to the proxy.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "apid/http/csrf.h"
#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/util.h"

#define NAME_MAX_LEN 256
#define RESOLV_CONF_MAX 65536

struct place {
	char	name[NAME_MAX_LEN];
	int	port;			/* -1: not said */
};

/* "https://name:port" of an Origin, or "name:port" of a Host. */
static bool
place_of(const char *text, struct place *p)
{
	const char	*host = strstr(text, "://");
	size_t		 n;

	if (hostport_split(host == NULL ? text : host + 3, p->name,
	    sizeof(p->name), &p->port) == -1)
		return false;
	if (host != NULL && p->port == -1)
		p->port = strncasecmp(text, "https:", 6) == 0 ? 443 : 80;
	n = strlen(p->name);
	if (n > 1 && p->name[n - 1] == '.')
		p->name[n - 1] = '\0';
	return n > 0;
}

static bool
is_listed(const struct strs *names, const char *name)
{
	size_t	i;

	for (i = 0; i < names->n; i++)
		if (strcasecmp(names->item[i], name) == 0)
			return true;
	return false;
}

/* Is the name the domain ("consul" or "consul."), or below it? */
static bool
is_in(const char *name, const char *domain)
{
	size_t	n = domain == NULL ? 0 : strlen(domain), len = strlen(name);

	if (n > 0 && domain[n - 1] == '.')
		n--;
	return n > 0 && len >= n && strncasecmp(name + len - n, domain, n) == 0
	    && (len == n || name[len - n - 1] == '.');
}

static bool
is_ours(const char *name, const struct browser_names *names)
{
	struct sockaddr_storage	 ss;

	return addr_parse(name, 0, &ss) == 0 || is_in(name, "localhost") ||
	    is_in(name, names->domain) || is_in(name, names->alt_domain) ||
	    strcasecmp(name, str_or(names->node, "")) == 0 ||
	    is_listed(names->own, name) || is_listed(names->listed, name);
}

/* Did the browser connect to us, and not to a proxy before us? */
static bool
is_direct(const struct browser_head *h)
{
	return h->via == NULL && h->connection != NULL &&
	    strcmp(h->connection, "keep-alive") == 0;
}

bool
browser_sent(const struct browser_head *h)
{
	return h->site != NULL || h->origin != NULL ||
	    (h->language != NULL && h->mode == NULL);
}

/* Proxies leave out ports, or put their own there. */
static bool
is_same(const struct place *page, const char *host, bool direct)
{
	struct place	 p;

	return host != NULL && place_of(host, &p) &&
	    strcasecmp(p.name, page->name) == 0 &&
	    (!direct || p.port == -1 || p.port == page->port);
}

/* May the page, if it was one, that the request is from write? */
static bool
may_page_write(const struct browser_head *h, const struct browser_names *names)
{
	const char	*site = str_or(h->site, "");
	struct place	 page;

	if (strcasecmp(site, "same-origin") == 0 ||
	    strcasecmp(site, "none") == 0)	/* the user himself asked */
		return true;
	if (h->origin == NULL)
		return h->site == NULL;
	if (!place_of(h->origin, &page))
		return false;
	if (is_listed(names->listed, page.name))
		return true;
	return strcasecmp(site, "cross-site") != 0 &&
	    (is_same(&page, h->host, is_direct(h)) ||
	    is_same(&page, h->forwarded_host, false));
}

enum browser_fault
browser_judge(const struct browser_head *h, const struct browser_names *names,
    bool writes)
{
	struct place	 host;

	if (names->open_to != NULL && (strcmp(names->open_to, "*") == 0 ||
	    (h->origin != NULL && strcmp(names->open_to, h->origin) == 0)))
		return BROWSER_FINE;
	if (browser_sent(h) && is_direct(h) && h->host != NULL &&
	    (!place_of(h->host, &host) || !is_ours(host.name, names)))
		return BROWSER_HOST;
	return writes && !may_page_write(h, names) ? BROWSER_PAGE : BROWSER_FINE;
}

/* Adds host with each domain that resolv.conf has it searched in. */
static void
add_searched(struct strs *names, const char *host, char *conf)
{
	char	*line, *word, *name;

	while ((line = strsep(&conf, "\n")) != NULL) {
		word = strsep(&line, " \t");
		if (strcmp(word, "search") != 0 && strcmp(word, "domain") != 0)
			continue;
		while ((word = strsep(&line, " \t")) != NULL) {
			if (*word == '\0' || *word == '.')
				continue;
			xasprintf(&name, "%s.%s", host, word);
			strs_add(names, name);
			free(name);
		}
	}
}

void
browser_own_names(struct strs *names)
{
	char	 host[NAME_MAX_LEN], *conf;
	size_t	 len;

	if (gethostname(host, sizeof(host)) == -1)
		return;
	host[sizeof(host) - 1] = '\0';
	strs_add(names, host);
	conf = file_read("/etc/resolv.conf", RESOLV_CONF_MAX, &len);
	if (conf != NULL)
		add_searched(names, host, conf);
	free(conf);
}
