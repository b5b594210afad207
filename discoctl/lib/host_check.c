/*
 * The tests of the host; see host_check.h.
 */
#include <arpa/nameser.h>
#include <glob.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/dns_query.h"
#include "discoctl/lib/host_check.h"

#define TEST_NAME	"c0000201.addr"		/* 192.0.2.1 */
#define SAMPLES_MAX	64	/* An answer can be a random subset. */
/* The files that docs/guides/dns.md creates, and their usual names. */
static const char *const resolver_files[] = {
	"/etc/systemd/resolved.conf.d/*disco*",
	"/etc/systemd/resolved.conf.d/*consul*",
	"/etc/dnsmasq.d/*disco*",
	"/etc/dnsmasq.d/*consul*",
	"/etc/unbound/unbound.conf.d/*disco*",
	"/etc/unbound/unbound.conf.d/*consul*"
};

/* Binding to port 0 tests the address, and takes nothing that is in use. */
bool
host_has_agent(const struct json *self)
{
	struct sockaddr_storage	ss;
	int			fd;
	bool			has;

	if (addr_parse(text_of(json_get(self, "Member"), "Addr"), 0,
	    &ss) == -1 ||
	    (fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return false;
	has = bind(fd, (struct sockaddr *)&ss, addr_len(&ss)) == 0;
	close(fd);
	return has;
}

/* Returns NULL if the agent has no DNS.  The caller frees the name. */
static char *
test_name(const struct json *self)
{
	const char	*domain;
	char		*name;

	domain = text_of(json_get(self, "DebugConfig"), "DNSDomain");
	if (dns_query_address(self) == NULL || *domain == '\0')
		return NULL;
	xasprintf(&name, TEST_NAME ".%s.%s%s",
	    text_of(json_get(self, "Config"), "Datacenter"), domain,
	    domain[strlen(domain) - 1] == '.' ? "" : ".");
	return name;
}

/* A busy agent can drop a datagram, so it gets a second one. */
char *
host_dns_fault(const struct json *self)
{
	const char	*server = dns_query_address(self);
	char		*name = test_name(self), *fault = NULL;
	bool		 silent = name != NULL;

	for (int i = 0; silent && i < 2; i++)
		silent = dns_query(server, name) == WHY_DNS_SILENT;
	if (silent)
		xasprintf(&fault, "Queries from this host to the agent's DNS "
		    "port %s get no response over UDP.", server);
	free(name);
	return fault;
}

/*
 * Looks up a name as a program does, and returns as getaddrinfo().  It adds the
 * addresses to out, unless that is NULL.
 */
static int
resolve(const char *name, int family, struct strs *out)
{
	const struct addrinfo	 hints = { .ai_family = family,
				    .ai_socktype = SOCK_STREAM };
	struct addrinfo		*found;
	char			 ip[ADDR_TEXT_MAX];
	int			 error;

	/* By default, each name server that is down takes ten seconds. */
	(void)setenv("RES_OPTIONS", "timeout:3 attempts:1", 0);
	if ((error = getaddrinfo(name, NULL, &hints, &found)) != 0)
		return error;
	for (struct addrinfo *a = found; a != NULL; a = a->ai_next)
		if (out != NULL && getnameinfo(a->ai_addr, a->ai_addrlen, ip,
		    sizeof(ip), NULL, 0, NI_NUMERICHOST) == 0)
			strs_add(out, ip);
	freeaddrinfo(found);
	return 0;
}

char *
host_resolver_fault(const struct json *self)
{
	char	*name = test_name(self), *fault = NULL;
	int	 error;

	if (name != NULL && (error = resolve(name, AF_INET, NULL)) != 0)
		xasprintf(&fault, "A lookup of the test name %s failed with: "
		    "%s.", name, gai_strerror(error));
	free(name);
	return fault;
}

char *
host_lookup_fault(const struct json *self, const char *name)
{
	const char	*server = dns_query_address(self);
	char		*fault = NULL;
	int		 error;

	if (server != NULL && (error = resolve(name, AF_UNSPEC, NULL)) != 0 &&
	    dns_query(server, name) == ns_r_noerror)
		xasprintf(&fault, "The agent has an answer for %s, but a "
		    "lookup through the host's resolver failed with: %s.", name,
		    gai_strerror(error));
	return fault;
}

/* Returns true if the agent responds, but never with this address. */
static bool
agent_lacks(const char *server, const char *name, const char *ip,
    struct strs *known)
{
	int code = ns_r_noerror;

	for (int i = 0; i < SAMPLES_MAX && code == ns_r_noerror &&
	    !strs_has(known, ip); i++)
		code = dns_query_addresses(server, name,
		    strchr(ip, ':') != NULL ? ns_t_aaaa : ns_t_a, known);
	return !strs_has(known, ip) && (code == ns_r_noerror ||
	    code == ns_r_nxdomain || code == WHY_DNS_EMPTY);
}

/* A name with a final dot matches no line of /etc/hosts.  The caller frees it. */
static char *
without_final_dot(const char *name)
{
	size_t	len = strlen(name);

	return xmemdup_str(name, len - (len > 0 && name[len - 1] == '.'));
}

void
host_lookup(const char *name, struct strs *out)
{
	char	*plain = without_final_dot(name);

	(void)resolve(plain, AF_UNSPEC, out);
	free(plain);
}

char *
host_address_fault(const struct json *self, const char *name,
    struct strs *known)
{
	const char	*server = dns_query_address(self);
	struct strs	 found = { 0 };
	char		*plain = without_final_dot(name), *fault = NULL;

	if (server != NULL)
		(void)resolve(plain, AF_UNSPEC, &found);
	for (size_t i = 0; fault == NULL && i < found.n; i++)
		if (agent_lacks(server, name, found.item[i], known))
			xasprintf(&fault, "The host's resolver returns %s for "
			    "%s, and the agent does not. Look for that name in "
			    "/etc/hosts, or flush the resolver's cache.",
			    found.item[i], plain);
	strs_clear(&found);
	free(plain);
	return fault;
}

/* Adds the name servers that the resolver uses.  Returns true if it rotates. */
static bool
read_name_servers(struct strs *servers)
{
	FILE	*file = fopen("/etc/resolv.conf", "re");
	char	 line[256], server[64];
	bool	 rotates = false;

	if (file == NULL)
		return false;
	while (fgets(line, sizeof(line), file) != NULL)
		if (strncmp(line, "options", strlen("options")) == 0)
			rotates |= strstr(line, "rotate") != NULL;
		else if (servers->n < DNS_QUERY_SERVERS_MAX &&
		    sscanf(line, " nameserver %63s", server) == 1)
			strs_add(servers, server);
	(void)fclose(file);
	return rotates;
}

/* Without a name server in the file, the resolver uses this host. */
bool
host_resolver_is_local(void)
{
	struct strs	servers = { 0 };
	bool		local;

	(void)read_name_servers(&servers);
	local = servers.n == 0 || addr_names_loopback(servers.item[0]);
	strs_clear(&servers);
	return local;
}

/* Every working server responds about localhost, without asking another. */
char *
host_resolver_silence(void)
{
	struct strs	 servers = { 0 };
	char		*text = NULL;

	(void)read_name_servers(&servers);
	if (servers.n > 0 &&
	    dns_query_any(&servers, "localhost.") == WHY_DNS_SILENT)
		xasprintf(&text, "The host's resolver does not answer at all: "
		    "no name server in /etc/resolv.conf responds. Start or "
		    "replace the one at %s.", servers.item[0]);
	strs_clear(&servers);
	return text;
}

/* The resolver tries the next server after an error, but not after a denial. */
static void
ask_name_servers(const struct strs *servers, const char *name,
    struct name_server_mix *mix)
{
	for (size_t i = 0; i < servers->n; i++) {
		int	code = dns_query(servers->item[i], name);

		if (code == ns_r_noerror && mix->knows == NULL)
			mix->knows = xstrdup(servers->item[i]);
		else if ((code == ns_r_nxdomain || code == WHY_DNS_EMPTY) &&
		    mix->denies == NULL && (mix->rotates || mix->knows == NULL))
			mix->denies = xstrdup(servers->item[i]);
	}
}

bool
host_resolver_is_mixed(const struct json *self, bool failed,
    struct name_server_mix *mix)
{
	struct strs	 servers = { 0 };
	char		*name = test_name(self);

	*mix = (struct name_server_mix){ .rotates = read_name_servers(&servers) };
	if (name != NULL && servers.n > 1 && (failed || mix->rotates))
		ask_name_servers(&servers, name, mix);
	strs_clear(&servers);
	free(name);
	if (mix->knows != NULL && mix->denies != NULL)
		return true;
	host_mix_clear(mix);
	return false;
}

void
host_mix_clear(struct name_server_mix *mix)
{
	str_set(&mix->knows, NULL);
	str_set(&mix->denies, NULL);
}

char *
host_mix_text(const struct name_server_mix *mix)
{
	char	*text;

	xasprintf(&text, "The name server %s answers for the agent's domain, "
	    "but %s responds that such names do not exist. /etc/resolv.conf %s.",
	    mix->knows, mix->denies, mix->rotates ? "has the option rotate, so "
	    "lookups go to both" : "lists that one first");
	return text;
}

bool
host_resolver_is_intended(const struct json *self)
{
	const char	*server = str_or(dns_query_address(self), "");
	const char	*port = strrchr(server, ':');
	glob_t		 files;

	if (port != NULL && strcmp(port, ":53") == 0)
		return true;
	for (size_t i = 0; i < NELEM(resolver_files); i++)
		if (glob(resolver_files[i], 0, NULL, &files) == 0) {
			globfree(&files);
			return true;
		}
	return false;
}
