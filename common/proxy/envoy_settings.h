/*
 * The settings of a proxy's registration that were written for Envoy.  Pure.
 */
#ifndef COMMON_PROXY_ENVOY_SETTINGS_H
#define COMMON_PROXY_ENVOY_SETTINGS_H

#include "common/types/rpc.h"
#include "common/types/sidecar.h"

#define ENVOY_METRICS_KEY	"envoy_prometheus_bind_addr"
/* The format of a notice, with an address and a reason. */
#define SIDECAR_NO_METRICS	"its metrics are not served on %s: %s"
/* The key of Meta that has the reason why a proxy may not serve metrics. */
#define SIDECAR_METRICS_REFUSAL	"disco-metrics-refusal"

/*
 * Sets the address and the labels of the sidecar's metrics, and adds a notice
 * for each setting that has no effect.  The tree is that of the proxy's Config,
 * and may be NULL.
 */
void envoy_settings_describe(const struct proxy_config *,
    const struct json *config, struct sidecar *);
/* Returns the object "limits" of an upstream's Config, or NULL. */
const struct json *envoy_settings_limits(const struct json *config);
/* Applies an address, which may be NULL, if the proxy's Config lacks the key. */
void envoy_settings_default_metrics(const struct proxy_config *,
    const char *address, struct sidecar *);
/* Returns the address that those two would set, or NULL.  The caller frees it. */
char *envoy_settings_metrics_address(const struct proxy_config *,
    const char *default_address);
/* Replaces the address of the metrics, if there is one, with a notice. */
void envoy_settings_refuse_metrics(struct sidecar *, const char *reason);

#endif
