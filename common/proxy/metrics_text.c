/*
 * The text of the sidecars' metrics; see metrics.h.  The names and the labels
 * are those of an Envoy that Consul has configured.
 */
#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/proxy/metrics.h"
#include "common/proxy/traffic.h"

#define FAMILY(name, type, member) \
	{ "envoy_cluster_" name, type, offsetof(struct traffic_cluster, member) }

static const struct family {
	const char	*name, *type;
	size_t		 offset;	/* of a uint64_t in a cluster */
} families[] = {
	FAMILY("membership_healthy", "gauge", healthy),
	FAMILY("membership_total", "gauge", members),
	FAMILY("upstream_cx_total", "counter", attempts),
	FAMILY("upstream_cx_active", "gauge", open),
	FAMILY("upstream_cx_connect_fail", "counter", failures),
	FAMILY("upstream_cx_none_healthy", "counter", none_healthy),
	FAMILY("upstream_cx_rx_bytes_total", "counter", received),
	FAMILY("upstream_cx_tx_bytes_total", "counter", sent)
};

/* Prometheus rejects a whole scrape if one value is not UTF-8. */
static void
put_label(struct wbuf *w, char separator, const char *name, const char *value)
{
	size_t	 len = strlen(str_or(value, ""));
	char	*text = utf8_dup(str_or(value, ""), len, &len);

	wb_printf(w, "%c%s=\"", separator, name);
	for (const char *p = text; *p != '\0'; p++) {
		if (*p == '"' || *p == '\\' || *p == '\n')
			wb_u8(w, '\\');
		wb_u8(w, *p == '\n' ? 'n' : (uint8_t)*p);
	}
	wb_u8(w, '"');
	free(text);
}

/* envoy_settings.c keeps the names of the user's labels apart from these. */
static void
begin_sample(struct wbuf *w, const char *name, const struct sidecar *state)
{
	wb_str(w, name);
	put_label(w, '{', "local_cluster", state->service);
	put_label(w, ',', "consul_source_service", state->service);
	put_label(w, ',', "consul_source_proxy_id", state->id);
	for (size_t i = 0; i < state->labels.n; i++)
		put_label(w, ',', state->labels.item[i].key,
		    state->labels.item[i].val);
}

static void
put_sample(struct wbuf *w, const struct family *family,
    const struct sidecar *state, const struct traffic_cluster *cluster)
{
	const void *value = (const char *)cluster + family->offset;

	if (value == &cluster->members && !cluster->has_members)
		return;
	begin_sample(w, family->name, state);
	put_label(w, ',', "envoy_cluster_name",
	    str_or(cluster->name, "local_app"));
	if (!str_empty(cluster->name))
		put_label(w, ',', "consul_destination_service", cluster->name);
	if (!str_empty(cluster->datacenter))
		put_label(w, ',', "consul_destination_datacenter",
		    cluster->datacenter);
	wb_printf(w, "} %" PRIu64 "\n", *(const uint64_t *)value);
}

void
metrics_write(const struct metrics_sidecars *sidecars, struct wbuf *w)
{
	struct engine_sidecar		*sidecar;
	const struct traffic_cluster	*cluster;

	wb_str(w, "# TYPE envoy_server_live gauge\n");
	LIST_FOREACH(sidecar, sidecars, metrics_entry) {
		traffic_count_members(sidecar);
		begin_sample(w, "envoy_server_live", &sidecar->state);
		wb_printf(w, "} %d\n", sidecar->keys != NULL &&
		    sidecar->state.phase == SIDECAR_SERVING);
	}
	for (size_t i = 0; i < NELEM(families); i++) {
		wb_printf(w, "# TYPE %s %s\n", families[i].name,
		    families[i].type);
		LIST_FOREACH(sidecar, sidecars, metrics_entry)
			LIST_FOREACH(cluster, &sidecar->clusters, entry)
				put_sample(w, &families[i], &sidecar->state,
				    cluster);
	}
}
