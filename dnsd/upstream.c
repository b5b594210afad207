/*
 * libunbound's contexts, and who is asked: see upstream.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unbound-event.h>

#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "dnsd/resolve.h"
#include "dnsd/ub_loop.h"
#include "dnsd/upstream.h"

#define RESOLV_CONF_MAX 65536

struct upstream {
	struct ev		*ev;
	struct ub_event_base	*base;
	struct ub_ctx		*ctx[UPSTREAM_USES];	/* NULL: not needed yet */
	struct hosts		*hosts;
	struct strs		 servers, search;	/* of resolv.conf */
	struct strs		 recursors;		/* as configured */
	struct strs		*found;		/* addresses of those by name */
	struct strs		 anchors;
	bool			 dnssec;
	struct stat		 seen[HOST_FILES];
};

/* ---- contexts ---- */

/* The root's key-signing keys of 2017 and 2024. */
static const char *const root_anchors[] = {
	". IN DS 20326 8 2 "
	    "E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D",
	". IN DS 38696 8 2 "
	    "683D2D0ACB8C9B712A1948B27F741219298D0A450D612C483AF444A4C0FB2B16",
};

static const struct { const char *name, *value; } options[] = {
	{ "msg-cache-size:",		"4m" },
	{ "rrset-cache-size:",		"8m" },
	{ "key-cache-size:",		"1m" },
	{ "neg-cache-size:",		"1m" },
	{ "infra-cache-numhosts:",	"10000" },
	{ "msg-cache-slabs:",		"1" },
	{ "rrset-cache-slabs:",		"1" },
	{ "key-cache-slabs:",		"1" },
	{ "infra-cache-slabs:",		"1" },
	{ "do-not-query-localhost:",	"no" },
	{ "unblock-lan-zones:",		"yes" },
	{ "insecure-lan-zones:",	"yes" },
	{ "outgoing-range:",		"256" },
	{ "num-queries-per-thread:",	"128" },
	{ "use-syslog:",		"no" },
};

/* libunbound denies these by itself, which is right towards the root alone. */
static const char *const private_zones[] = {
	"test.", "home.arpa.", "onion.", "invalid.",
};

/* "1.2.3.4:5353" as libunbound has it: "1.2.3.4@5353". */
static bool
set_forwarder(struct ub_ctx *ctx, const char *text, uint16_t port)
{
	struct sockaddr_storage	 ss;
	char			 ip[ADDR_TEXT_MAX], at[ADDR_TEXT_MAX + 8];

	if (addr_parse(text, port, &ss) == -1)
		return false;
	snprintf(at, sizeof(at), "%s@%u", addr_ip(&ss, ip, sizeof(ip)),
	    addr_port(&ss));
	return ub_ctx_set_fwd(ctx, at) == 0;
}

/* How many of the recursors can be asked. */
static size_t
set_recursors(const struct upstream *u, struct ub_ctx *ctx)
{
	char	 host[DNS_NAME_MAX + 1];
	size_t	 k, i, n = 0;
	int	 port;

	for (k = 0; k < u->recursors.n; k++) {
		n += set_forwarder(ctx, u->recursors.item[k], 53);
		if (u->found[k].n > 0 && hostport_split(u->recursors.item[k],
		    host, sizeof(host), &port) == 0)
			for (i = 0; i < u->found[k].n; i++)
				n += set_forwarder(ctx, u->found[k].item[i],
				    port == -1 ? 53 : (uint16_t)port);
	}
	return n;
}

static void
set_option(struct ub_ctx *ctx, const char *name, const char *value)
{
	if (ub_ctx_set_option(ctx, name, value) != 0)
		log_warnx("dns: libunbound rejected the option %s %s", name,
		    value);
}

static void
set_validation(const struct upstream *u, struct ub_ctx *ctx)
{
	size_t	i;

	set_option(ctx, "module-config:", u->dnssec ? "validator iterator" :
	    "iterator");
	if (!u->dnssec)
		return;
	for (i = 0; i < u->anchors.n; i++)
		if (ub_ctx_add_ta(ctx, u->anchors.item[i]) != 0)
			log_warnx("dns: trust_anchors: libunbound rejected %s",
			    u->anchors.item[i]);
	for (i = 0; u->anchors.n == 0 && i < NELEM(root_anchors); i++)
		(void)ub_ctx_add_ta(ctx, root_anchors[i]);
}

bool
upstream_waits(const struct upstream *u, enum upstream_use use)
{
	struct sockaddr_storage	ss;
	size_t			k;

	for (k = 0; k < u->recursors.n; k++)
		if (u->found[k].n > 0 ||
		    addr_parse(u->recursors.item[k], 53, &ss) == 0)
			return false;
	return u->recursors.n > 0 && use != UPSTREAM_NAMES;
}

/* Who is named by the host or by our configuration may know private names. */
static void
pass_private_zones(const struct upstream *u, struct ub_ctx *ctx)
{
	size_t	i;

	for (i = 0; u->dnssec && i < NELEM(private_zones); i++)
		set_option(ctx, "domain-insecure:", private_zones[i]);
	/* These end the time in which options may be set. */
	for (i = 0; i < NELEM(private_zones); i++)
		(void)ub_ctx_zone_remove(ctx, private_zones[i]);
}

struct ub_ctx *
upstream_ctx(struct upstream *u, enum upstream_use use)
{
	bool		 recursors = u->recursors.n > 0 &&
			    use != UPSTREAM_NAMES;
	struct ub_ctx	*ctx = u->ctx[use];
	size_t		 i, n = 0;

	if (ctx != NULL)
		return ctx;
	if (u->base == NULL)
		u->base = ub_loop_new(u->ev);
	if ((ctx = ub_ctx_create_ub_event(u->base)) == NULL) {
		log_warnx("dns: cannot initialize libunbound");
		return NULL;
	}
	for (i = 0; i < NELEM(options); i++)
		set_option(ctx, options[i].name, options[i].value);
	if (use != UPSTREAM_CLIENTS)
		set_option(ctx, "cache-max-ttl:", UPSTREAM_DAEMONS_TTL);
	set_validation(u, ctx);
	if (recursors && (n = set_recursors(u, ctx)) == 0) {
		ub_ctx_delete(ctx);	/* not the world instead of them */
		return NULL;
	}
	if (!recursors && use != UPSTREAM_CLIENTS)
		for (i = 0; i < u->servers.n; i++)
			n += set_forwarder(ctx, u->servers.item[i], 53);
	if (n > 0) {
		/* One that was away is tried again then, not after 900 s,
		 * and a question to it does not last two minutes. */
		set_option(ctx, "infra-host-ttl:", "5");
		set_option(ctx, "infra-cache-max-rtt:", "1000");
		pass_private_zones(u, ctx);
	}
	return u->ctx[use] = ctx;
}

void
upstream_drop(struct upstream *u)
{
	size_t	i;

	for (i = 0; i < UPSTREAM_USES; i++) {
		if (u->ctx[i] != NULL)
			ub_ctx_delete(u->ctx[i]);
		u->ctx[i] = NULL;
	}
}

/* ---- who is asked ---- */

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
	if (strs_equal(&u->recursors, &d->recursors) &&
	    strs_equal(&u->anchors, &d->trust_anchors) &&
	    u->dnssec == d->dnssec)
		return false;
	recursors_clear(u);
	strs_copy(&u->recursors, &d->recursors);
	u->found = xcalloc(u->recursors.n + 1, sizeof(*u->found));
	strs_clear(&u->anchors);
	strs_copy(&u->anchors, &d->trust_anchors);
	u->dnssec = d->dnssec;
	return true;
}

static bool
same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino &&
	    a->st_size == b->st_size &&
	    a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
	    a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* DHCP writes the same again and again. */
static bool
take_resolv_conf(struct upstream *u, char *text)
{
	struct strs	servers = { 0 }, search = { 0 };
	bool		same;

	resolv_conf_parse(text, &servers, &search);
	same = strs_equal(&servers, &u->servers) &&
	    strs_equal(&search, &u->search);
	strs_clear(&u->servers);
	strs_clear(&u->search);
	u->servers = servers;
	u->search = search;
	return !same;
}

bool
upstream_file(struct upstream *u, enum host_file which, int fd)
{
	struct stat	 st;
	char		*text;
	bool		 changed = true;

	if (fstat(fd, &st) == -1 || same_file(&st, &u->seen[which]))
		return false;
	text = fd_read(fd, which == HOST_HOSTS ? HOSTS_FILE_MAX :
	    RESOLV_CONF_MAX, NULL);
	if (text == NULL) {
		log_warn("dns: %s", host_files[which]);
		return false;
	}
	u->seen[which] = st;
	if (which == HOST_HOSTS) {
		hosts_free(u->hosts);
		u->hosts = hosts_parse(text);
	} else
		changed = take_resolv_conf(u, text);
	free(text);
	return changed;
}

bool
upstream_found(struct upstream *u, size_t k, const struct strs *addrs)
{
	if (k >= u->recursors.n || addrs->n == 0 ||
	    strs_equal(&u->found[k], addrs))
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

const struct strs *
upstream_search(const struct upstream *u)
{
	return &u->search;
}

/* ---- life ---- */

struct upstream *
upstream_new(struct ev *ev)
{
	struct upstream	*u = xcalloc(1, sizeof(*u));

	u->ev = ev;
	u->hosts = hosts_parse(NULL);
	return u;
}

void
upstream_free(struct upstream *u)
{
	upstream_drop(u);
	ub_loop_free(u->base);
	recursors_clear(u);
	hosts_free(u->hosts);
	strs_clear(&u->servers);
	strs_clear(&u->search);
	strs_clear(&u->anchors);
	free(u);
}
