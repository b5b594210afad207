/*
 * The environment variables that servers ignore.  See ignored_variables.h.
 */
#include "common/model/ignored_variables.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/cidr.h"

#define HOST_MAX	256

/* Returns the value of the first name, or else of the second, or NULL. */
static const char *
value_of(char *const *var, const char *first, const char *second)
{
	const char	*found = NULL;

	for (; var != NULL && *var != NULL; var++) {
		size_t	n = strlen(first);

		if (strlen(*var) <= n + 1 || (*var)[n] != '=')
			continue;
		if (strncmp(*var, first, n) == 0)
			return *var + n + 1;
		if (second != NULL && strncmp(*var, second, n) == 0)
			found = *var + n + 1;
	}
	return found;
}

void
ignored_read(struct conf_ignored *set, char *const *env)
{
	set->https_proxy = value_of(env, "HTTPS_PROXY", "https_proxy") != NULL;
	set->http_proxy = value_of(env, "HTTP_PROXY", "http_proxy") != NULL;
	set->no_proxy = xstrdup(value_of(env, "NO_PROXY", "no_proxy"));
	set->vault_namespace = value_of(env, "VAULT_NAMESPACE", NULL) != NULL;
}

static bool
network_has(const char *network, const char *host)
{
	struct sockaddr_storage	addr;
	struct nets		nets = { 0 };
	bool			found;

	found = addr_parse(host, 0, &addr) == 0 &&
	    nets_add(&nets, network) == 0 && nets_have_addr(&nets, &addr);
	nets_clear(&nets);
	return found;
}

/* A name covers its subdomains, and one with a leading dot only those. */
static bool
entry_matches(const char *entry, const char *host, int port)
{
	char		 name[HOST_MAX];
	const char	*tail;
	int		 only_port;

	if (strcmp(entry, "*") == 0 || network_has(entry, host))
		return true;
	if (hostport_split(entry + (*entry == '*'), name, sizeof(name),
	    &only_port) == -1 || (only_port != -1 && only_port != port) ||
	    *name == '\0' || strlen(name) > strlen(host))
		return false;
	tail = host + strlen(host) - strlen(name);
	return strcasecmp(tail, name) == 0 &&
	    (tail == host || *name == '.' || tail[-1] == '.');
}

static bool
is_exempt(const char *no_proxy, const char *host, int port)
{
	char	*list = xstrdup(no_proxy), *rest = list;
	bool	 exempt = addr_names_loopback(host);

	while (!exempt && rest != NULL)
		exempt = entry_matches(strsep(&rest, ", "), host, port);
	free(list);
	return exempt;
}

const char *
ignored_proxy(const struct conf_ignored *set, const char *url)
{
	const char	*start = strstr(url, "://"), *name = NULL;
	bool		 tls = strncasecmp(url, "http:", strlen("http:")) != 0;
	char		 host[HOST_MAX], *authority;
	const char	*at;
	int		 port, usual_port = tls ? 443 : 80;

	if (*url == '\0' || !(tls ? set->https_proxy : set->http_proxy))
		return NULL;
	start = start != NULL ? start + strlen("://") : url;
	authority = xstrndup(start, strcspn(start, "/?#"));
	at = strrchr(authority, '@');
	if (hostport_split(at != NULL ? at + 1 : authority, host, sizeof(host),
	    &port) == 0 &&
	    !is_exempt(set->no_proxy, host, port != -1 ? port : usual_port))
		name = tls ? "HTTPS_PROXY" : "HTTP_PROXY";
	free(authority);
	return name;
}

const char *
ignored_namespace(const struct conf_ignored *set, const struct vault_options *o)
{
	return set->vault_namespace && o->space == NULL ? "VAULT_NAMESPACE" :
	    NULL;
}
