/*
 * The ports on which Prometheus scrapes sidecars.  All sidecars that name one
 * address share its port.  A port uses none of the engine's connections, and no
 * fault of it affects the traffic.  Only the engine's files use this header.
 */
#ifndef COMMON_PROXY_METRICS_H
#define COMMON_PROXY_METRICS_H

#include "common/base/buf.h"
#include "common/proxy/engine_int.h"

LIST_HEAD(metrics_sidecars, engine_sidecar);

/* ---- metrics_port.c ---- */

struct metrics_ports *metrics_ports_new(struct engine *);
/* Every sidecar must have left. */
void metrics_ports_free(struct metrics_ports *);

/* Gives the sidecar the port that its new state names, and logs new notices. */
void metrics_assign(struct engine_sidecar *, const struct sidecar *old);
void metrics_leave(struct engine_sidecar *);
/*
 * Takes the outcome of a request for a socket that had an empty ID.  The
 * descriptor is -1 after an error.
 */
void metrics_bound(struct metrics_ports *, const char *address, int fd,
    const char *error);
/* Adds the sidecar's notices, including any about its port. */
void metrics_notices(const struct engine_sidecar *, struct strs *);

/* ---- metrics_text.c ---- */

/* Appends the metrics in Prometheus's text format, under Envoy's names. */
void metrics_write(const struct metrics_sidecars *, struct wbuf *);

#endif
