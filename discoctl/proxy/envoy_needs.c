/*
 * The settings of a sidecar that only Envoy can honor; see envoy_needs.h.
 */
#include "common/base/util.h"
#include "common/schema/walk.h"
#include "discoctl/proxy/envoy_needs.h"

/* These replace a part of Envoy's configuration. */
static const char *const overrides[] = {
	"envoy_public_listener_json", "envoy_local_cluster_json",
	"envoy_listener_json", "envoy_cluster_json"
};

static const char *
override_in(const struct json *config)
{
	for (size_t i = 0; i < NELEM(overrides); i++)
		if (*json_text(config, overrides[i]) != '\0')
			return overrides[i];
	return NULL;
}

static const char *
find_override(const struct proxy_config *proxy)
{
	struct json		*config = any_to_tree(&proxy->config);
	struct json		*list = any_to_tree(&proxy->upstreams);
	const struct json	*upstream = list != NULL ? list->child : NULL;
	const char		*found = override_in(config);

	for (; upstream != NULL && found == NULL; upstream = upstream->next)
		found = override_in(json_get(upstream, "Config"));
	json_free(config);
	json_free(list);
	return found;
}

const char *
envoy_needed_for(const struct proxy_config *proxy)
{
	if (proxy->envoy_extensions.n > 0)
		return "envoy_extensions";
	return find_override(proxy);
}
