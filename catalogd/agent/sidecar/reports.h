/*
 * The last status that each sidecar of this node has reported.  proxyd sends
 * those of all its sidecars in one message.  A sidecar that is a process of its
 * own is called external, and sends the same struct through the API.
 */
#ifndef CATALOGD_SIDECAR_REPORTS_H
#define CATALOGD_SIDECAR_REPORTS_H

#include "catalogd/agent/registry/agent.h"
#include "common/types/sidecar.h"

struct sidecar_reports;

/* The agent is borrowed. */
struct sidecar_reports *sidecar_reports_new(struct agent *);
/* Accepts NULL. */
void sidecar_reports_free(struct sidecar_reports *);

/* Replaces all of proxyd's reports, and clears the argument. */
void sidecar_reports_replace(struct sidecar_reports *, struct proxy_status *);
/*
 * Stores the report of an external sidecar, whose encoding had that many bytes.
 * The caller has verified that the sender may write the service, and clears the
 * status.  Returns NULL, or a static reason for a refusal.
 */
const char *sidecar_reports_add(struct sidecar_reports *,
    struct sidecar_status *, size_t bytes, uint64_t now_ms);

/* Returns true once proxyd has sent a message. */
bool sidecar_reports_have_proxyd(const struct sidecar_reports *);
/* Returns proxyd's borrowed report about a sidecar, or NULL. */
const struct sidecar_status *sidecar_reports_find(
    const struct sidecar_reports *, const char *id);
/* Appends the current reports of external sidecars, and sets the totals. */
void sidecar_reports_list(struct sidecar_reports *, struct proxy_status *,
    uint64_t now_ms);

/* Adds the metrics "proxy.*" for a status, unless the node runs no sidecars. */
void sidecar_reports_metrics(const struct sidecar_reports *,
    const struct proxy_status *, struct strmap *numbers);

#endif
