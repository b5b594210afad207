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

/*
 * Sets the address and the labels of the sidecar's metrics, and adds a notice
 * for each setting that has no effect.  The tree is that of the proxy's Config,
 * and may be NULL.
 */
void envoy_settings_describe(const struct proxy_config *,
    const struct json *config, struct sidecar *);
/* Applies an address, which may be NULL, if the proxy's Config lacks the key. */
void envoy_settings_default_metrics(const struct proxy_config *,
    const char *address, struct sidecar *);

#endif
