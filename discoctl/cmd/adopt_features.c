/*
 * The table of features that disco cannot carry.  See adopt_features.h.
 *
 * Each record of a snapshot shows some signs, such as "entry:service-router"
 * for a configuration entry, "service:mesh-gateway" for the kind of a service
 * and "check:os_service" for the type of a check.  A feature lists its signs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/config_entry.h"
#include "common/model/scope.h"
#include "common/types/rpc.h"
#include "discoctl/cmd/adopt_features.h"

enum {
	RECORD_REGISTER = 0, RECORD_QUERY = 7, RECORD_CA_CONFIG = 15,
	RECORD_ENTRY = 22, RECORD_AUTH_METHOD = 27, RECORD_PEERING = 35
};

static const char sidecar_advice[] =
"The catalog does not show which program runs a sidecar, so check each one:\n"
"- \"consul connect proxy\" keeps working. To replace it with proxyd, stop it\n"
"  and set connect.proxyd once its host runs disco.\n"
"- Envoy needs xDS, which disco lacks. Replace it with \"discoctl connect\n"
"  proxy\" first. That works with Consul too, but relays only TCP.\n"
"- For Nomad's sidecars, see docs/guides/service-mesh-nomad.md.\n"
"Set connect.enabled on disco's servers. When no Envoy is left, use -force.\n";

const struct adopt_feature adopt_features[ADOPT_FEATURES] = {
	{ "Cluster peering", "Imported services disappear, and exports stop.",
	    { "peering", "entry:exported-services", "entry:sameness-group" },
	    NULL },
	{ "Admin partitions", "Their data is stored but not served.",
	    { "partition" }, NULL },
	{ "Namespaces", "Their data is stored but not served.",
	    { "namespace" }, NULL },
	{ "Gateways", "They get no configuration.",
	    { "service:mesh-gateway", "service:ingress-gateway",
	    "service:terminating-gateway", "service:api-gateway",
	    "entry:ingress-gateway", "entry:terminating-gateway",
	    "entry:api-gateway", "entry:bound-api-gateway" }, NULL },
	{ "HTTP routing", "Routes and splits have no effect.",
	    { "entry:service-router", "entry:service-splitter",
	    "entry:http-route", "entry:tcp-route" }, NULL },
	{ "Transparent proxies", "They get no upstreams.",
	    { "mode:transparent" }, NULL },
	{ "Sidecars, if Envoy runs them", "Envoy gets no configuration.",
	    { "service:connect-proxy" }, sidecar_advice },
	{ "HTTP permissions and JWT rules", "Such intentions deny everything.",
	    { "HTTP intention", "entry:jwt-provider" }, NULL },
	{ "Envoy's extensions, limits and permissive TLS",
	    "They have no effect.", { "Envoy setting" }, NULL },
	{ "Other configuration entries", "They have no effect.",
	    { "other entry" }, NULL },
	{ "Queries to peers or targets", "They fail, or do not fail over.",
	    { "query" }, NULL },
	{ "External CAs and check types",
	    "Vault and AWS do not sign; OS service checks do not run.",
	    { "provider", "check:os_service" }, NULL },
	{ "Auth methods other than jwt", "Logins fail.", { "auth method" },
	    NULL },
};

/* What is needed of the CA's configuration and of an auth method. */
#define RECORD_FACTS(F, T)						\
	F(T, STR, , provider, "Provider", 0, NULL)			\
	F(T, STR, , type, "Type", 0, NULL)
SCHEMA_DECLARE(record_facts, RECORD_FACTS)
SCHEMA_DEFINE(record_facts, RECORD_FACTS)

/* Counts the sign that consists of both parts.  False: no feature has it. */
static bool
count_sign(size_t *count, const char *prefix, const char *name)
{
	char	sign[64];

	(void)snprintf(sign, sizeof(sign), "%s%s", prefix, str_or(name, ""));
	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		for (const char *const *s = adopt_features[i].signs; *s != NULL;
		    s++)
			if (strcmp(*s, sign) == 0) {
				count[i]++;
				return true;
			}
	return false;
}

static bool
count_registration(size_t *count, struct rbuf *r)
{
	struct register_request	q;

	if (schema_decode(&register_request_schema, r, &q) == -1)
		return false;
	if (q.service != NULL) {
		(void)count_sign(count, "service:", q.service->kind);
		(void)count_sign(count, "mode:", q.service->proxy.mode);
	}
	if (q.check != NULL)
		(void)count_sign(count, "check:", q.check->type);
	schema_clear(&register_request_schema, &q);
	return true;
}

static void
count_entry(size_t *count, const struct config_entry *e)
{
	const struct config_kind	*kind = config_kind(e->kind);
	bool				 http = e->jwt.n > 0;

	for (size_t i = 0; i < e->sources.n; i++)
		http = http || e->sources.item[i].permissions.n > 0;
	if (http)
		(void)count_sign(count, "HTTP intention", NULL);
	if (config_limits_ignored(e))
		(void)count_sign(count, "Envoy setting", NULL);
	if (!kind->applied && !count_sign(count, "entry:", e->kind))
		(void)count_sign(count, "other entry", NULL);
	(void)count_sign(count, "mode:", e->mode);
}

static void
count_entry_record(size_t *count, struct rbuf r)
{
	struct config_entry	 e;
	char			*op = config_write_decode(r.p, r.n, &e);

	if (op == NULL) {
		(void)count_sign(count, "other entry", NULL);
		return;
	}
	count_entry(count, &e);
	schema_clear(&config_entry_schema, &e);
	free(op);
}

static bool
count_provider(size_t *count, struct rbuf *r)
{
	struct record_facts	facts;

	if (schema_decode(&record_facts_schema, r, &facts) == -1)
		return false;
	if (!str_empty(facts.provider) && strcmp(facts.provider, "consul") != 0)
		(void)count_sign(count, "provider", NULL);
	schema_clear(&record_facts_schema, &facts);
	return true;
}

static bool
count_auth_method(size_t *count, struct rbuf *r)
{
	struct record_facts	facts;

	if (schema_decode(&record_facts_schema, r, &facts) == -1)
		return false;
	if (strcmp(str_or(facts.type, ""), "jwt") != 0)
		(void)count_sign(count, "auth method", NULL);
	schema_clear(&record_facts_schema, &facts);
	return true;
}

/* Returns false if the record is malformed. */
static bool
count_record(size_t *count, uint8_t type, struct rbuf r)
{
	const char	*sign = NULL;

	if (type == RECORD_PEERING || scope_find(r.p, r.n, SCOPE_PEER) != NULL)
		sign = "peering";
	else if (scope_find(r.p, r.n, SCOPE_PARTITION) != NULL)
		sign = "partition";
	else if (scope_find(r.p, r.n, SCOPE_NAMESPACE) != NULL)
		sign = "namespace";
	else if (type == RECORD_QUERY &&
	    scope_find(r.p, r.n, SCOPE_LOOKUP | SCOPE_FAILOVER) != NULL)
		sign = "query";
	else if (type == RECORD_ENTRY)
		count_entry_record(count, r);
	else if (type == RECORD_REGISTER)
		return count_registration(count, &r);
	else if (type == RECORD_CA_CONFIG)
		return count_provider(count, &r);
	else if (type == RECORD_AUTH_METHOD)
		return count_auth_method(count, &r);
	if (sign != NULL)
		(void)count_sign(count, sign, NULL);
	return true;
}

int
adopt_count_features(const uint8_t *state, size_t len,
    size_t count[ADOPT_FEATURES])
{
	struct rbuf	r;

	memset(count, 0, ADOPT_FEATURES * sizeof(*count));
	rb_init(&r, state, len);
	/* The first value is the header. */
	for (mp_skip(&r); rb_ok(&r) && r.n > 0; mp_skip(&r)) {
		uint8_t	type = rb_u8(&r);

		if (!count_record(count, type, r))
			return -1;
	}
	return rb_ok(&r) ? 0 : -1;
}
