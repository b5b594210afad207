/*
 * catalogd's part in dnsd's probes of hosts (dnsd/reach.h).  It describes the
 * pool to the workers, and counts the hosts that they cannot reach.
 */
#ifndef CATALOGD_CATALOGD_PROBES_H
#define CATALOGD_CATALOGD_PROBES_H

#include "catalogd/node/context.h"

/* Call this after a change of the members or of the configuration. */
void probes_review(struct catalogd *);
/* Call this when a worker's link has come up, or is NULL because it is lost. */
void probes_link(struct catalogd *, unsigned worker, struct ipc *);
void probes_on_lost(struct catalogd *, const struct imsg *);
/* Sends what has changed.  Returns when to call it again, or UINT64_MAX. */
uint64_t probes_run(struct catalogd *, uint64_t now);

#endif
