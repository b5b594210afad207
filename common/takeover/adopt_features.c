/*
 * The table of features that a move cannot carry.  See adopt_features.h.
 *
 * Each record of a snapshot shows some signs, such as "entry:api-gateway"
 * for a configuration entry, "service:mesh-gateway" for the kind of a service
 * and "check:os_service" for the type of a check.  A feature lists its signs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_entry.h"
#include "common/entries/ingress.h"
#include "common/entries/routing.h"
#include "common/model/external.h"
#include "common/model/vault_options.h"
#include "common/query/scope.h"
#include "common/response/consul_version.h"
#include "common/snapshot/records.h"
#include "common/types/acl.h"
#include "common/types/lease.h"
#include "common/types/rpc.h"
#include "common/takeover/adopt_features.h"

enum {
	RECORD_REGISTER = 0, RECORD_KEY = 2, RECORD_QUERY = 7,
	RECORD_CA_CONFIG = 15, RECORD_INDEX = 16, RECORD_TOKEN = 17,
	RECORD_ENTRY = 22, RECORD_ROLE = 23, RECORD_BINDING_RULE = 25,
	RECORD_AUTH_METHOD = 27, RECORD_PEERING = 35
};

/* The counts for one target, as adopt_count_features() takes them. */
struct tally {
	const char	*consul;
	size_t		*count;
};

static const char sidecar_advice[] =
"The catalog does not show which program runs a sidecar, so check each one:\n"
"- \"consul connect proxy\" keeps working. To replace it with proxyd, stop it\n"
"  and set connect.proxyd once its host runs disco.\n"
"- Envoy needs xDS, which disco lacks. Replace it with \"discoctl connect\n"
"  proxy\" first. That works with Consul too, but relays only TCP.\n"
"- For Nomad's sidecars, see docs/guides/service-mesh-nomad.md.\n"
"Set connect.enabled on disco's servers. When no Envoy is left, use -force.\n";

static const char ingress_advice[] =
"Once all servers and its host run disco, start each ingress gateway again\n"
"with the same \"consul connect envoy\" command. Until then, replace Envoy with\n"
"\"discoctl connect proxy -service GATEWAY -upstream NAME:ADDRESS:PORT\",\n"
"which works with Consul too. When no Envoy is left, use -force.\n";

#define CANNOT_RESTORE "Consul refuses the whole snapshot."

const struct adopt_feature adopt_features[ADOPT_FEATURES] = {
	{ "Cluster peering", "Imported services disappear, and exports stop.",
	    { "peering", "entry:exported-services", "entry:sameness-group" },
	    NULL, NULL, "peering" },
	{ "Admin partitions", "Their data is stored but not served.",
	    { "partition" }, NULL, NULL, "partitions" },
	{ "Namespaces", "Their data is stored but not served.",
	    { "namespace" }, NULL, NULL, "namespaces" },
	{ "Gateways", "They get no configuration.",
	    { "service:mesh-gateway", "service:terminating-gateway",
	    "service:api-gateway", "entry:terminating-gateway",
	    "entry:api-gateway", "entry:bound-api-gateway" }, NULL, NULL,
	    "gateways" },
	{ "Ingress gateways, if Envoy runs them",
	    "Envoy gets no configuration.", { "service:ingress-gateway" },
	    ingress_advice, NULL, "ingress-gateways" },
	{ "Ingress listeners with TLS or HTTP routing", "They stay closed.",
	    { "ingress listener" }, NULL, NULL, "ingress-listeners" },
	{ "HTTP routing", "Routes that read or change requests have no effect.",
	    { "HTTP route", "entry:http-route", "entry:tcp-route" }, NULL, NULL,
	    "http-routing" },
	{ "Transparent proxies", "They need disco's proxy instead of Envoy.",
	    { "mode:transparent" }, NULL, NULL, "transparent-proxies" },
	{ "Sidecars, if Envoy runs them", "Envoy gets no configuration.",
	    { "service:connect-proxy" }, sidecar_advice, NULL, "sidecars" },
	{ "HTTP permissions and JWT rules", "Such intentions deny everything.",
	    { "HTTP intention", "entry:jwt-provider" }, NULL, NULL,
	    "http-permissions" },
	{ "Envoy's extensions, limits and permissive TLS",
	    "They have no effect.", { "Envoy setting" }, NULL, NULL,
	    "envoy-settings" },
	{ "Other configuration entries", "They have no effect.",
	    { "other entry" }, NULL, NULL, "other-entries" },
	{ "Queries to peers or targets", "They fail, or do not fail over.",
	    { "query" }, NULL, NULL, "queries" },
	{ "External CAs and check types",
	    "AWS does not sign, nor does Vault without a token or AppRole; "
	    "OS service checks do not run.",
	    { "provider", "check:os_service" }, NULL, NULL, "providers" },
	{ "Auth methods other than jwt and kubernetes", "Logins fail.",
	    { "auth method" }, NULL, NULL, "auth-methods" },

	{ "Leases", "They and shared instances keep their last status for ever.",
	    { "lease" }, NULL, "", NULL },
	{ "Keys with a TTL", "They never expire.", { "key with TTL" }, NULL,
	    "", NULL },
	{ "Retention rules of key history",
	    "The history is kept, but not shown or expired.",
	    { "retention rule" }, NULL, "", NULL },
	{ "External checks that disco runs",
	    "They keep their last status, unless consul-esm runs.",
	    { "external check" }, NULL, "", NULL },
	{ "Tickets and security phases",
	    "Tickets fail, and Consul needs its own TLS and ACL settings.",
	    { "security row" }, NULL, "", NULL },
	{ "Templated policies",
	    "Tokens, roles and logins lose those permissions.",
	    { "templated policy", "bind:templated-policy" }, NULL, "1.17",
	    NULL },
	{ "Binding rules for policies", "Logins do not get the policy.",
	    { "bind:policy" }, NULL, "1.18", NULL },
	{ "Services on Unix sockets", "They lose their socket path.",
	    { "socket path" }, NULL, "1.10", NULL },
	{ "Localities", "They are dropped.", { "locality" }, NULL, "1.17",
	    NULL },
	{ "Checks that follow a session", "They keep their last status.",
	    { "check:session" }, NULL, "1.21", NULL },
	{ "Named ports", "Only the default port is kept.", { "ports" }, NULL,
	    "1.22", NULL },
	{ "Records of Consul 1.9", CANNOT_RESTORE,
	    { "record:31", "entry:service-intentions" }, NULL, "1.9", NULL },
	{ "Records of Consul 1.10", CANNOT_RESTORE, { "entry:mesh" }, NULL,
	    "1.10", NULL },
	{ "Records of Consul 1.11", CANNOT_RESTORE,
	    { "record:32", "record:33", "entry:exported-services" }, NULL,
	    "1.11", NULL },
	{ "Records of Consul 1.15", CANNOT_RESTORE,
	    { "entry:api-gateway", "entry:bound-api-gateway",
	    "entry:http-route", "entry:tcp-route", "entry:inline-certificate" },
	    NULL, "1.15", NULL },
	{ "Records of Consul 1.16", CANNOT_RESTORE,
	    { "entry:jwt-provider", "entry:sameness-group",
	    "entry:control-plane-request-limit" }, NULL, "1.16", NULL },
	{ "Records of Consul 1.19", CANNOT_RESTORE,
	    { "entry:file-system-certificate" }, NULL, "1.19", NULL },
	{ "Records of Consul 2.0", CANNOT_RESTORE, { "entry:rate-limit" }, NULL,
	    "2.0", NULL },
};

/* What is needed of the records that have no schema here. */
#define RECORD_FACTS(F, T)						\
	F(T, STR, , provider, "Provider", 0, NULL)			\
	F(T, ANY, , config, "Config", 0, NULL)				\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , bind_type, "BindType", 0, NULL)			\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, DUR, , ttl, "TTL", 0, NULL)				\
	F(T, LIST, acl_templated, templated, "TemplatedPolicies", 0, NULL)
SCHEMA_DECLARE(record_facts, RECORD_FACTS)
SCHEMA_DEFINE(record_facts, RECORD_FACTS)

static bool
target_lacks(const struct tally *t, const struct adopt_feature *f)
{
	if (t->consul == NULL || f->consul_since == NULL)
		return t->consul == NULL && f->consul_since == NULL;
	return *f->consul_since == '\0' ||
	    !consul_version_at_least(t->consul, f->consul_since);
}

/* Counts the sign that consists of both parts.  False: the target has it. */
static bool
count_sign(struct tally *t, const char *prefix, const char *name)
{
	char	sign[64];

	(void)snprintf(sign, sizeof(sign), "%s%s", prefix, str_or(name, ""));
	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		for (const char *const *s = adopt_features[i].signs; *s != NULL;
		    s++)
			if (strcmp(*s, sign) == 0 &&
			    target_lacks(t, &adopt_features[i])) {
				t->count[i]++;
				return true;
			}
	return false;
}

static bool
count_registration(struct tally *t, struct rbuf *r)
{
	struct register_request	q;

	if (schema_decode(&register_request_schema, r, &q) == -1)
		return false;
	if (q.service != NULL) {
		(void)count_sign(t, "service:", q.service->kind);
		(void)count_sign(t, "mode:", q.service->proxy.mode);
		if (strmap_get(&q.node_meta, LEASE_META) != NULL)
			(void)count_sign(t, "lease", NULL);
		if (!str_empty(q.service->socket_path))
			(void)count_sign(t, "socket path", NULL);
		if (q.service->ports.n > 0)
			(void)count_sign(t, "ports", NULL);
		if (q.service->locality != NULL)
			(void)count_sign(t, "locality", NULL);
	}
	if (q.check != NULL) {
		(void)count_sign(t, "check:", q.check->type);
		if (strstr(str_or(q.check->output, ""),
		    EXTERNAL_CHECKED_BY) != NULL)
			(void)count_sign(t, "external check", NULL);
	}
	schema_clear(&register_request_schema, &q);
	return true;
}

static void
count_entry(struct tally *t, const struct config_entry *e)
{
	const struct config_kind	*kind = config_kind(e->kind);
	bool				 http = e->jwt.n > 0;

	for (size_t i = 0; i < e->sources.n; i++)
		http = http || e->sources.item[i].permissions.n > 0;
	if (http)
		(void)count_sign(t, "HTTP intention", NULL);
	for (size_t i = 0; i < e->listeners.n; i++)
		if (ingress_refusal(e, &e->listeners.item[i]) != NULL)
			(void)count_sign(t, "ingress listener", NULL);
	if (routing_needs_http(e))
		(void)count_sign(t, "HTTP route", NULL);
	if (config_limits_ignored(e))
		(void)count_sign(t, "Envoy setting", NULL);
	if (!count_sign(t, "entry:", e->kind) && !kind->applied)
		(void)count_sign(t, "other entry", NULL);
	(void)count_sign(t, "mode:", e->mode);
}

static void
count_entry_record(struct tally *t, struct rbuf r)
{
	struct config_entry	 e;
	char			*op = config_write_decode(r.p, r.n, &e);

	if (op == NULL) {
		(void)count_sign(t, "other entry", NULL);
		return;
	}
	count_entry(t, &e);
	schema_clear(&config_entry_schema, &e);
	free(op);
}

static bool
has_prefix(const char *text, const char *prefix)
{
	return strncmp(str_or(text, ""), prefix, strlen(prefix)) == 0;
}

static bool
lacks_provider(const struct record_facts *f)
{
	struct vault_options	 o;
	char			 err[256];
	bool			 lacks;

	if (!str_equal(f->provider, VAULT_PROVIDER))
		return strcmp(str_or(f->provider, "consul"), "consul") != 0;
	vault_options_read(&f->config, &o);
	lacks = vault_options_check(&o, err, sizeof(err)) == -1;
	vault_options_clear(&o);
	return lacks;
}

static bool
count_facts(struct tally *t, uint8_t type, struct rbuf *r)
{
	struct record_facts	 f;
	const char		*sign = NULL;

	if (schema_decode(&record_facts_schema, r, &f) == -1)
		return false;
	if (type == RECORD_CA_CONFIG && lacks_provider(&f))
		sign = "provider";
	else if (type == RECORD_AUTH_METHOD &&
	    !str_equal(f.type, "jwt") && !str_equal(f.type, "kubernetes"))
		sign = "auth method";
	else if (type == RECORD_KEY && f.ttl != 0)
		sign = "key with TTL";
	else if (type == RECORD_INDEX &&
	    has_prefix(f.key, KEY_HISTORY_RECORD "rule."))
		sign = "retention rule";
	else if (type == RECORD_INDEX && has_prefix(f.key, SECURITY_RECORD))
		sign = "security row";
	else if (f.templated.n > 0)
		sign = "templated policy";
	if (sign != NULL)
		(void)count_sign(t, sign, NULL);
	if (type == RECORD_BINDING_RULE)
		(void)count_sign(t, "bind:", f.bind_type);
	schema_clear(&record_facts_schema, &f);
	return true;
}

/* Returns false if the record is malformed. */
static bool
count_record(struct tally *t, uint8_t type, struct rbuf r)
{
	const char	*sign = NULL;
	char		 number[16];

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
		count_entry_record(t, r);
	else if (type == RECORD_REGISTER)
		return count_registration(t, &r);
	else if (type == RECORD_CA_CONFIG || type == RECORD_AUTH_METHOD ||
	    type == RECORD_KEY || type == RECORD_INDEX ||
	    type == RECORD_TOKEN || type == RECORD_ROLE ||
	    type == RECORD_BINDING_RULE)
		return count_facts(t, type, &r);
	else if (type > RECORD_AUTH_METHOD) {
		(void)snprintf(number, sizeof(number), "record:%u", type);
		sign = number;
	}
	if (sign != NULL)
		(void)count_sign(t, sign, NULL);
	return true;
}

int
adopt_count_features(const uint8_t *state, size_t len, const char *consul,
    size_t count[ADOPT_FEATURES])
{
	struct tally	t = { consul, count };
	struct rbuf	r;

	memset(count, 0, ADOPT_FEATURES * sizeof(*count));
	rb_init(&r, state, len);
	/* The first value is the header. */
	for (mp_skip(&r); rb_ok(&r) && r.n > 0; mp_skip(&r)) {
		uint8_t	type = rb_u8(&r);

		if (!count_record(&t, type, r))
			return -1;
	}
	return rb_ok(&r) ? 0 : -1;
}

const char *
adopt_oldest_restoring(const uint8_t *state, size_t len)
{
	size_t		 count[ADOPT_FEATURES];
	const char	*version = NULL;

	(void)adopt_count_features(state, len, "1.8.0", count);
	/* These rows are in the order of their versions. */
	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		if (count[i] > 0 &&
		    strcmp(adopt_features[i].effect, CANNOT_RESTORE) == 0)
			version = adopt_features[i].consul_since;
	return version;
}
