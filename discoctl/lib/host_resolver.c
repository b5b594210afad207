/*
 * The test of the host's resolver; see host_resolver.h.
 */
#include <glob.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/host_resolver.h"

#define TEST_NAME	"c0000201.addr"		/* 192.0.2.1 */
/* The files that docs/guides/dns.md creates, and their usual names. */
#define RESOLVER_FILES	"/etc/{systemd/resolved.conf.d,dnsmasq.d," \
			"unbound/unbound.conf.d}/*{disco,consul}*"

static const struct json *
first_address(const struct json *self)
{
	const struct json *list;

	list = json_get(json_get(self, "DebugConfig"), "DNSAddrs");
	return list != NULL ? list->child : NULL;
}

char *
host_resolver_fault(const struct json *self)
{
	const struct addrinfo	 hints = { .ai_family = AF_INET };
	const char		*domain;
	struct addrinfo		*found;
	char			*name, *fault = NULL;
	int			 error;

	domain = text_of(json_get(self, "DebugConfig"), "DNSDomain");
	if (first_address(self) == NULL || *domain == '\0')
		return NULL;
	xasprintf(&name, TEST_NAME ".%s.%s%s",
	    text_of(json_get(self, "Config"), "Datacenter"), domain,
	    domain[strlen(domain) - 1] == '.' ? "" : ".");
	/* By default, each name server that is down takes ten seconds. */
	(void)setenv("RES_OPTIONS", "timeout:3 attempts:1", 0);
	if ((error = getaddrinfo(name, NULL, &hints, &found)) == 0)
		freeaddrinfo(found);
	else
		xasprintf(&fault, "A lookup of the test name %s failed with: "
		    "%s.", name, gai_strerror(error));
	free(name);
	return fault;
}

bool
host_resolver_is_intended(const struct json *self)
{
	const char	*port;
	glob_t		 files;

	for (const struct json *j = first_address(self); j != NULL; j = j->next)
		if ((port = strrchr(str_or(j->str, ""), ':')) != NULL &&
		    strcmp(port, ":53") == 0)
			return true;
	if (glob(RESOLVER_FILES, GLOB_BRACE, NULL, &files) != 0)
		return false;
	globfree(&files);
	return true;
}
