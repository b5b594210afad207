/*
 * The sources of names outside the catalog.
 */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "dnsd/resolver/stub.h"
#include "dnsd/resolver/upstream.h"

#define RESOLV_CONF_MAX		65536
#define RECURSOR_TIMEOUT_MS	2000	/* if recursor_timeout is 0 */
#define RECURSOR_ATTEMPTS	2	/* for the lookups of other daemons */
#define RESEND_MAX_MS		30000
#define ITERATIVE_RESEND_MS	50	/* libunbound's defaults */
#define ITERATIVE_SENDS		5

struct upstream {
	struct ev		*ev;
	struct name_servers	*servers[UPSTREAM_USES];	/* or NULL */
	char			 hostname[HOST_NAME_MAX + 1];
	struct hosts		*hosts;
	struct resolv_conf	 resolv;
	struct strs		 recursors;	/* as configured */
	struct strs		*found;		/* for each that is a name */
	struct strs		 anchors;
	uint64_t		 timeout_ms;
	bool			 random, dnssec;
	bool			 iterative;	/* clients use the roots */
};

/* ---- name servers ---- */

static void
add_recursor(const struct upstream *u, size_t k, struct strs *addrs)
{
	struct sockaddr_storage	ss;
	char			text[256];
	size_t			i;
	int			port;

	if (addr_parse(u->recursors.item[k], 53, &ss) == 0)
		strs_add(addrs, u->recursors.item[k]);
	if (hostport_split(u->recursors.item[k], text, sizeof(text),
	    &port) == -1)
		return;
	for (i = 0; i < u->found[k].n; i++)
		if (addr_parse(u->found[k].item[i], port == -1 ? 53 :
		    (uint16_t)port, &ss) == 0)
			strs_add(addrs, addr_text(&ss, text, sizeof(text)));
}

/*
 * All contexts share the time before a packet is sent again, so it follows the
 * servers that get most queries.  Iteration needs a short time, which then
 * doubles for a slow server.
 */
static struct ub_context_conf
context_conf(const struct upstream *u, enum upstream_use use)
{
	struct ub_context_conf	c = {
		.resend_ms = u->recursors.n > 0 ? u->timeout_ms :
		    (uint64_t)u->resolv.timeout_s * 1000,
		/* libunbound may query again before it accepts an answer. */
		.sends = u->resolv.attempts < 2 ? 2 : u->resolv.attempts,
		.max_ttl_s = use == UPSTREAM_CLIENTS ? 0 : STUB_TTL_MAX_S,
		.dnssec = u->dnssec && use == UPSTREAM_CLIENTS,
		.anchors = &u->anchors
	};

	if (c.resend_ms > RESEND_MAX_MS)
		c.resend_ms = RESEND_MAX_MS;
	if (u->iterative)
		c.resend_ms = ITERATIVE_RESEND_MS;
	if (u->iterative || c.dnssec)
		c.sends = ITERATIVE_SENDS;
	return c;
}

static void
use_resolv_conf(const struct upstream *u, struct strs *addrs, struct ns_conf *c)
{
	strs_copy(addrs, &u->resolv.servers);
	if (addrs->n == 0 && !u->iterative)
		strs_add(addrs, "127.0.0.1");
	/* In strict turns, periodic checks would each keep to one server. */
	c->random = u->resolv.rotate;
	c->timeout_ms = (uint64_t)u->resolv.timeout_s * 1000;
	c->attempts = u->resolv.attempts;
	c->tcp = u->resolv.use_vc;
}

struct name_servers *
upstream_servers(struct upstream *u, enum upstream_use use)
{
	struct strs	addrs = { 0 };
	struct ns_conf	c = {
		.random = u->random,
		.like_libc = use != UPSTREAM_CLIENTS,
		.timeout_ms = u->timeout_ms,
		.attempts = use == UPSTREAM_CLIENTS ? 1 : RECURSOR_ATTEMPTS
	};
	size_t		k;

	if (u->servers[use] != NULL)
		return u->servers[use];
	c.context = context_conf(u, use);
	if (u->recursors.n > 0 && use != UPSTREAM_RESOLV_CONF) {
		for (k = 0; k < u->recursors.n; k++)
			add_recursor(u, k, &addrs);
		if (addrs.n == 0)
			return NULL;
	} else if (use != UPSTREAM_CLIENTS)
		use_resolv_conf(u, &addrs, &c);
	u->servers[use] = name_servers_new(u->ev, &addrs, &c);
	strs_clear(&addrs);
	return u->servers[use];
}

void
upstream_drop(struct upstream *u)
{
	size_t	i;

	for (i = 0; i < UPSTREAM_USES; i++) {
		name_servers_free(u->servers[i]);
		u->servers[i] = NULL;
	}
}

uint64_t
upstream_timeout_ms(const struct upstream *u)
{
	return u->timeout_ms;
}

/* ---- changes ---- */

static void
recursors_clear(struct upstream *u)
{
	size_t	i;

	for (i = 0; i < u->recursors.n; i++)
		strs_clear(&u->found[i]);
	free(u->found);
	u->found = NULL;
	strs_clear(&u->recursors);
}

bool
upstream_conf(struct upstream *u, const struct conf_dns *d)
{
	uint64_t	ms = d->recursor_timeout < NS_PER_MS ?
			    RECURSOR_TIMEOUT_MS :
			    (uint64_t)(d->recursor_timeout / NS_PER_MS);
	bool		iterative = d->recursion && d->recursors.n == 0;

	if (strs_equal(&u->recursors, &d->recursors) &&
	    strs_equal(&u->anchors, &d->trust_anchors) &&
	    u->dnssec == d->dnssec && u->random == d->recursor_random &&
	    u->timeout_ms == ms && u->iterative == iterative)
		return false;
	recursors_clear(u);
	strs_copy(&u->recursors, &d->recursors);
	u->found = xcalloc(u->recursors.n + 1, sizeof(*u->found));
	strs_clear(&u->anchors);
	strs_copy(&u->anchors, &d->trust_anchors);
	u->dnssec = d->dnssec;
	u->random = d->recursor_random;
	u->timeout_ms = ms;
	u->iterative = iterative;
	return true;
}

bool
upstream_file(struct upstream *u, enum host_file which, int fd)
{
	struct resolv_conf	 old = u->resolv;
	char			*text;
	bool			 changed;

	if (which == HOST_HOSTS)
		return hosts_reread(u->hosts, fd) == 0;
	if ((text = fd_read(fd, RESOLV_CONF_MAX, NULL)) == NULL) {
		log_warn("cannot read %s", host_files[which]);
		return false;
	}
	/* A DHCP client rewrites the file with the same contents. */
	resolv_conf_parse(&u->resolv, text, u->hostname);
	changed = !resolv_conf_equal(&old, &u->resolv);
	resolv_conf_clear(&old);
	free(text);
	return changed;
}

static bool
same_addresses(const struct strs *a, const struct strs *b)
{
	size_t	i;

	for (i = 0; i < a->n; i++)
		if (!strs_has(b, a->item[i]))
			return false;
	return a->n == b->n;
}

bool
upstream_found(struct upstream *u, size_t k, const struct strs *addrs)
{
	if (k >= u->recursors.n || addrs->n == 0 ||
	    same_addresses(&u->found[k], addrs))
		return false;
	strs_clear(&u->found[k]);
	strs_copy(&u->found[k], addrs);
	return true;
}

bool
upstream_name(const struct upstream *u, size_t k, char *host, size_t len)
{
	struct sockaddr_storage	ss;
	int			port;

	return addr_parse(u->recursors.item[k], 53, &ss) == -1 &&
	    hostport_split(u->recursors.item[k], host, len, &port) == 0;
}

size_t
upstream_recursors(const struct upstream *u)
{
	return u->recursors.n;
}

const struct hosts *
upstream_hosts(const struct upstream *u)
{
	return u->hosts;
}

const struct resolv_conf *
upstream_resolv_conf(const struct upstream *u)
{
	return &u->resolv;
}

struct upstream *
upstream_new(struct ev *ev)
{
	struct upstream	*u = xcalloc(1, sizeof(*u));

	u->ev = ev;
	u->timeout_ms = RECURSOR_TIMEOUT_MS;
	u->hosts = hosts_parse(NULL);
	if (gethostname(u->hostname, sizeof(u->hostname) - 1) == -1)
		u->hostname[0] = '\0';
	resolv_conf_parse(&u->resolv, NULL, u->hostname);
	return u;
}

void
upstream_free(struct upstream *u)
{
	upstream_drop(u);
	recursors_clear(u);
	hosts_free(u->hosts);
	resolv_conf_clear(&u->resolv);
	strs_clear(&u->anchors);
	free(u);
}
