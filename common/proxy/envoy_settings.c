/*
 * The settings that were written for Envoy; see envoy_settings.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/proxy/envoy_settings.h"
#include "common/schema/walk.h"

#define TAGS_KEY	"envoy_stats_tags"
#define NOTICES_MAX	32
#define LABELS_MAX	16
#define TAG_MAX		256	/* bytes */
#define DIGITS		"0123456789"
#define NAME_BYTES	"ABCDEFGHIJKLMNOPQRSTUVWXYZ" \
			"abcdefghijklmnopqrstuvwxyz_" DIGITS

static bool
has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- settings without an effect ---- */

static void
add_notice(struct sidecar *sidecar, const char *key, const char *why)
{
	char *text;

	xasprintf(&text, "the setting %.100s has no effect%s", key,
	    why);
	if (sidecar->notices.n < NOTICES_MAX &&
	    !strs_has(&sidecar->notices, text))
		strs_add(&sidecar->notices, text);
	free(text);
}

static void
add_ignored(struct sidecar *sidecar, const char *key)
{
	add_notice(sidecar, key, ", because only Envoy implements it");
}

/* The keys for a gateway's addresses are read with its listeners. */
static bool
is_only_for_envoy(const char *key)
{
	static const char *const names[] = {
		"balance_inbound_connections", "balance_outbound_connections",
		"local_idle_timeout_ms", "local_request_timeout_ms",
		"max_concurrent_requests", "MaxConcurrentRequests",
		"max_pending_requests", "MaxPendingRequests",
		"passive_health_check", "xds_fetch_timeout_ms"
	};

	for (size_t i = 0; i < NELEM(names); i++)
		if (strcmp(key, names[i]) == 0)
			return true;
	return has_prefix(key, "envoy_") &&
	    strcmp(key, ENVOY_METRICS_KEY) != 0 && strcmp(key, TAGS_KEY) != 0 &&
	    !has_prefix(key, "envoy_gateway_bind_") &&
	    strcmp(key, "envoy_gateway_no_default_bind") != 0;
}

static void
find_ignored(const struct json *config, struct sidecar *sidecar)
{
	for (const struct json *j = config != NULL ? config->child : NULL;
	    j != NULL; j = j->next)
		if (j->key != NULL && is_only_for_envoy(j->key) &&
		    (j->truth || j->child != NULL || !str_empty(j->str)))
			add_ignored(sidecar, j->key);
}

/* HCL has a list of one object where a block was written. */
const struct json *
envoy_settings_limits(const struct json *config)
{
	const struct json *limits = json_get(config, "limits");

	return limits != NULL && limits->type == JSON_ARRAY ? limits->child :
	    limits;
}

/* ---- metrics ---- */

/* Returns "ADDRESS:PORT", which the caller frees, or NULL if it is not valid. */
static char *
parse_address(const char *given)
{
	struct sockaddr_storage	 address;
	char			 text[ADDR_TEXT_MAX];

	if (addr_parse(given, 0, &address) == -1 || addr_port(&address) == 0)
		return NULL;
	return xstrdup(addr_text(&address, text, sizeof(text)));
}

/* Prometheus rejects a whole scrape if a sample has one label twice. */
static bool
is_free_label(const struct sidecar *sidecar, const char *name)
{
	return strchr(DIGITS, *name) == NULL && !has_prefix(name, "__") &&
	    !has_prefix(name, "consul_source_") &&
	    !has_prefix(name, "consul_destination_") &&
	    strcmp(name, "local_cluster") != 0 &&
	    strcmp(name, "envoy_cluster_name") != 0 &&
	    strmap_get(&sidecar->labels, name) == NULL;
}

/* A tag is NAME=VALUE, or a name with the value 1.  Returns false if unused. */
static bool
add_label(struct sidecar *sidecar, const char *tag)
{
	const size_t	 n = strcspn(tag, "=");
	char		*name;
	bool		 usable;

	if (strlen(tag) > TAG_MAX || sidecar->labels.n >= LABELS_MAX)
		return false;
	name = xstrndup(tag, n);
	for (char *p = name; *p != '\0'; p++)
		if (strchr(NAME_BYTES, *p) == NULL)
			*p = '_';
	usable = is_free_label(sidecar, name);
	if (usable)
		strmap_put(&sidecar->labels, name,
		    tag[n] != '\0' ? tag + n + 1 : "1");
	free(name);
	return usable;
}

static void
describe_metrics(const struct json *config, const char *address,
    struct sidecar *sidecar)
{
	const struct json *tags = json_get(config, TAGS_KEY);

	if (*address == '\0')
		return;
	if ((sidecar->metrics = parse_address(address)) == NULL) {
		add_notice(sidecar, ENVOY_METRICS_KEY, ", because it needs an "
		    "IP address and a port, such as 0.0.0.0:9102");
		return;
	}
	for (const struct json *tag = tags != NULL ? tags->child : NULL;
	    tag != NULL; tag = tag->next)
		if (!add_label(sidecar, str_or(tag->str, "")))
			add_notice(sidecar, TAGS_KEY, " on some tags, because "
			    "their names are taken or invalid, or they are too "
			    "many or too long");
}

void
envoy_settings_describe(const struct proxy_config *proxy,
    const struct json *config, struct sidecar *sidecar)
{
	struct json *upstreams = any_to_tree(&proxy->upstreams);

	describe_metrics(config, json_text(config, ENVOY_METRICS_KEY), sidecar);
	if (proxy->envoy_extensions.n > 0)
		add_ignored(sidecar, "envoy_extensions");
	if (proxy->access_logs.enabled)
		add_ignored(sidecar, "access_logs");
	find_ignored(config, sidecar);
	for (const struct json *u = upstreams != NULL ? upstreams->child : NULL;
	    u != NULL; u = u->next) {
		find_ignored(json_get(u, "Config"), sidecar);
		find_ignored(envoy_settings_limits(json_get(u, "Config")),
		    sidecar);
	}
	json_free(upstreams);
}

void
envoy_settings_default_metrics(const struct proxy_config *proxy,
    const char *address, struct sidecar *sidecar)
{
	struct json *config = any_to_tree(&proxy->config);

	if (json_get(config, ENVOY_METRICS_KEY) == NULL)
		describe_metrics(config, str_or(address, ""), sidecar);
	json_free(config);
}

char *
envoy_settings_metrics_address(const struct proxy_config *proxy,
    const char *default_address)
{
	struct json	*config = any_to_tree(&proxy->config);
	char		*address;

	address = parse_address(json_get(config, ENVOY_METRICS_KEY) != NULL ?
	    json_text(config, ENVOY_METRICS_KEY) : str_or(default_address, ""));
	json_free(config);
	return address;
}

void
envoy_settings_refuse_metrics(struct sidecar *sidecar, const char *reason)
{
	if (reason == NULL || str_empty(sidecar->metrics))
		return;
	xasprintf(VEC_ADD(&sidecar->notices), SIDECAR_NO_METRICS,
	    sidecar->metrics, reason);
	str_set(&sidecar->metrics, NULL);
}
