/*
 * A table of listening TCP addresses; see listen_table.h.
 */
#include <bsd/string.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/proxy/listen_table.h"

#define IP_LEN		16
#define MAPPED_LEN	12	/* of the prefix before an IPv4 address */
#define HTTP_PORT	80
#define HTTPS_PORT	443

static const uint8_t any6[IP_LEN];
static const uint8_t any4[IP_LEN] = { [10] = 0xff, 0xff };
static const uint8_t loopback6[IP_LEN] = { [15] = 1 };
static const uint8_t loopback4[IP_LEN] = { [10] = 0xff, 0xff, 127, 0, 0, 1 };

static bool
same(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, IP_LEN) == 0;
}

static bool
is_ipv4(const uint8_t *ip)
{
	return memcmp(ip, any4, MAPPED_LEN) == 0;
}

/* A socket that is bound to :: also accepts IPv4. */
static bool
wildcard_covers(const uint8_t *wildcard, const uint8_t *ip)
{
	return same(wildcard, any6) || (same(wildcard, any4) && is_ipv4(ip));
}

static void
get_ip(const struct sockaddr_storage *address, uint8_t ip[IP_LEN])
{
	memset(ip, 0, IP_LEN);
	if (addr_to_bytes(address, ip) == IP_LEN)
		return;
	memcpy(ip + MAPPED_LEN, ip, IP_LEN - MAPPED_LEN);
	memcpy(ip, any4, MAPPED_LEN);
}

/* The kernel sends a connection for a wildcard to the loopback address. */
static void
get_destination(const struct sockaddr_storage *address, uint8_t ip[IP_LEN])
{
	get_ip(address, ip);
	if (same(ip, any4))
		memcpy(ip, loopback4, IP_LEN);
	else if (same(ip, any6))
		memcpy(ip, loopback6, IP_LEN);
}

bool
listen_entry_parse(struct listen_entry *entry, const char *text)
{
	struct sockaddr_storage address;

	if (addr_parse(str_or(text, ""), 0, &address) == -1)
		return false;
	get_ip(&address, entry->ip);
	entry->port = addr_port(&address);
	return true;
}

void
listen_table_add(struct listen_table *table, struct listen_entry *entry)
{
	LIST_INSERT_HEAD(&table->bucket[entry->port % NELEM(table->bucket)],
	    entry, link);
}

void
listen_table_remove(struct listen_entry *entry)
{
	LIST_REMOVE(entry, link);
}

void *
listen_table_next(const struct listen_table *table, uint16_t port,
    const void *previous)
{
	const struct listen_entry	*last = previous;
	struct listen_entry		*entry;

	entry = last != NULL ? LIST_NEXT(last, link) :
	    LIST_FIRST(&table->bucket[port % NELEM(table->bucket)]);
	while (entry != NULL && entry->port != port)
		entry = LIST_NEXT(entry, link);
	return entry;
}

static bool
is_loopback(const uint8_t *ip)
{
	return same(ip, loopback6) ||
	    memcmp(ip, loopback4, MAPPED_LEN + 1) == 0;
}

bool
listen_is_loopback(const struct listen_entry *entry)
{
	return is_loopback(entry->ip);
}

bool
listen_is_wildcard(const struct listen_entry *entry)
{
	return same(entry->ip, any4) || same(entry->ip, any6);
}

bool
listen_is_ipv4(const struct listen_entry *entry)
{
	return is_ipv4(entry->ip);
}

static const uint8_t *
canonical_ip(const struct listen_entry *entry)
{
	return same(entry->ip, loopback6) ? loopback4 : entry->ip;
}

/* Returns the port, or -1. */
static int
split_target(const char *target, char *host, size_t len)
{
	char	*text = xstrdup(target), *start = text, *at, *named;
	int	 port, usual = -1;

	if ((at = strstr(text, "://")) != NULL) {
		usual = strncasecmp(text, "https", strlen("https")) == 0 ?
		    HTTPS_PORT : HTTP_PORT;
		start = at + strlen("://");
	}
	start[strcspn(start, "/?#")] = '\0';
	if ((at = strrchr(start, '@')) != NULL)
		start = at + 1;
	xasprintf(&named, "%s%s", *start == ':' ? "localhost" : "", start);
	if (hostport_split(named, host, len, &port) == -1)
		port = usual = -1;
	free(named);
	free(text);
	return port != -1 ? port : usual;
}

bool
listen_target_parse(struct listen_target *t, const char *text)
{
	struct sockaddr_storage	 address;
	int			 port;

	memset(t, 0, sizeof(*t));
	port = split_target(str_or(text, ""), t->host, sizeof(t->host));
	if (port <= 0)
		return false;
	t->at.port = (uint16_t)port;
	if (strcasecmp(t->host, "localhost") == 0 ||
	    strcmp(t->host, "0.0.0.0") == 0 || strcmp(t->host, "::") == 0)
		strlcpy(t->host, "127.0.0.1", sizeof(t->host));
	if (addr_parse(t->host, t->at.port, &address) == 0) {
		get_ip(&address, t->at.ip);
		t->loopback = is_loopback(t->at.ip);
	}
	return true;
}

bool
listen_overlaps(const struct listen_entry *a, const struct listen_entry *b)
{
	const uint8_t *x = canonical_ip(a), *y = canonical_ip(b);

	return a->port == b->port &&
	    (same(x, y) || wildcard_covers(x, y) || wildcard_covers(y, x));
}

/*
 * Only a local address can select an interface for multicast.  Unlike bind(2),
 * this test does not depend on the sysctl ip_nonlocal_bind.
 */
static bool
is_local_ipv4(int fd, const uint8_t *ip)
{
	struct in_addr address;

	memcpy(&address, ip + MAPPED_LEN, sizeof(address));
	return setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &address,
	    sizeof(address)) == 0 || errno != EADDRNOTAVAIL;
}

/* A local destination is its own source (RFC 6724).  Nothing is sent. */
static bool
is_local_ipv6(int fd, const struct sockaddr_storage *to)
{
	struct sockaddr_storage	 from;
	socklen_t		 len = sizeof(from);

	if (connect(fd, (const struct sockaddr *)to, addr_len(to)) == -1)
		return errno == EAGAIN;
	return getsockname(fd, (struct sockaddr *)&from, &len) == -1 ||
	    addr_equal_ip(&from, to);
}

bool
listen_is_local(const struct sockaddr_storage *address)
{
	uint8_t	 ip[IP_LEN];
	bool	 local;
	int	 fd;

	get_destination(address, ip);
	if (is_loopback(ip))
		return true;
	if ((fd = socket(is_ipv4(ip) ? AF_INET : AF_INET6,
	    SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return true;
	local = is_ipv4(ip) ? is_local_ipv4(fd, ip) :
	    is_local_ipv6(fd, address);
	close(fd);
	return local;
}

bool
listen_receives(const struct listen_entry *entry,
    const struct sockaddr_storage *address)
{
	uint8_t ip[IP_LEN];

	get_destination(address, ip);
	return entry->port == addr_port(address) && (same(entry->ip, ip) ||
	    (wildcard_covers(entry->ip, ip) && listen_is_local(address)));
}
