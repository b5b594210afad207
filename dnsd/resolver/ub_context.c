/*
 * The set-up of a libunbound context.
 */
#include <stdio.h>
#include <unbound.h>
#include <unbound-event.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "dnsd/resolver/ub_context.h"

/* The root's key-signing keys of 2017 and 2024. */
static const char *const root_anchors[] = {
	". IN DS 20326 8 2 "
	    "E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D",
	". IN DS 38696 8 2 "
	    "683D2D0ACB8C9B712A1948B27F741219298D0A450D612C483AF444A4C0FB2B16",
};

static const struct { const char *name; size_t mib; } caches[] = {
	{ "msg-cache-size:",	4 },
	{ "rrset-cache-size:",	8 },
	{ "key-cache-size:",	1 },
	{ "neg-cache-size:",	1 },
};

static const struct { const char *name, *value; } options[] = {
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

/* libunbound denies these itself, but a site's server may know them. */
static const char *const private_zones[] = {
	"test.", "home.arpa.", "service.arpa.", "onion.", "invalid.",
};

static void
set_option(struct ub_ctx *ctx, const char *name, const char *value)
{
	if (ub_ctx_set_option(ctx, name, value) != 0)
		log_warnx("dns: libunbound rejected the option %s %s", name,
		    value);
}

static void
set_number(struct ub_ctx *ctx, const char *name, uint64_t n)
{
	char	text[24];

	(void)snprintf(text, sizeof(text), "%llu", (unsigned long long)n);
	set_option(ctx, name, text);
}

static void
set_validation(struct ub_ctx *ctx, const struct ub_context_conf *c)
{
	size_t	i;

	set_option(ctx, "module-config:", c->dnssec ? "validator iterator" :
	    "iterator");
	if (!c->dnssec)
		return;
	for (i = 0; i < c->anchors->n; i++)
		if (ub_ctx_add_ta(ctx, c->anchors->item[i]) != 0)
			log_warnx("dns: trust_anchors: libunbound rejected %s",
			    c->anchors->item[i]);
	for (i = 0; c->anchors->n == 0 && i < NELEM(root_anchors); i++)
		(void)ub_ctx_add_ta(ctx, root_anchors[i]);
}

/* No option can be set after this.  Returns 0, or libunbound's error. */
static int
set_forwarder(struct ub_ctx *ctx, const struct sockaddr_storage *server,
    const struct ub_context_conf *c)
{
	char	ip[ADDR_TEXT_MAX], text[ADDR_TEXT_MAX + 8];
	size_t	i;
	int	rc;

	(void)snprintf(text, sizeof(text), "%s@%u",
	    addr_ip(server, ip, sizeof(ip)), addr_port(server));
	if ((rc = ub_ctx_set_fwd(ctx, text)) != 0)
		return rc;
	/* Forget timeouts soon, so that the server is never given up. */
	set_option(ctx, "infra-host-ttl:", "5");
	set_number(ctx, "outbound-msg-retry:", c->sends);
	for (i = 0; c->dnssec && i < NELEM(private_zones); i++)
		set_option(ctx, "domain-insecure:", private_zones[i]);
	for (i = 0; i < NELEM(private_zones); i++)
		(void)ub_ctx_zone_remove(ctx, private_zones[i]);
	return 0;
}

struct ub_ctx *
ub_context_new(struct ub_event_base *base,
    const struct sockaddr_storage *server, size_t sharing,
    const struct ub_context_conf *c)
{
	struct ub_ctx	*ctx;
	size_t		 i;
	int		 rc;

	if ((ctx = ub_ctx_create_ub_event(base)) == NULL) {
		log_warnx("dns: cannot initialize libunbound");
		return NULL;
	}
	for (i = 0; i < NELEM(options); i++)
		set_option(ctx, options[i].name, options[i].value);
	for (i = 0; i < NELEM(caches); i++)
		set_number(ctx, caches[i].name,
		    (caches[i].mib << 20) / sharing);
	if (c->max_ttl_s > 0)
		set_number(ctx, "cache-max-ttl:", c->max_ttl_s);
	set_number(ctx, "infra-cache-min-rtt:", c->resend_ms);
	set_validation(ctx, c);
	if (server->ss_family != AF_UNSPEC &&
	    (rc = set_forwarder(ctx, server, c)) != 0) {
		log_warnx("dns: libunbound rejected a name server: %s",
		    ub_strerror(rc));
		ub_ctx_delete(ctx);
		return NULL;
	}
	return ctx;
}
