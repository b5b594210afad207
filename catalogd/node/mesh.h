/*
 * Passes the table of ports on to checkd, to the sidecars and to the disk.
 */
#ifndef CATALOGD_CATALOGD_MESH_H
#define CATALOGD_CATALOGD_MESH_H

#include "catalogd/node/context.h"

void catalogd_mesh_start(struct catalogd *);
void catalogd_mesh_stop(struct catalogd *);
/* Does what is due.  Returns when to call it again, or AGENT_NEVER. */
uint64_t catalogd_mesh_run(struct catalogd *, uint64_t now);
/* Call this when checkd has come or gone, and before it receives a check. */
void catalogd_mesh_link(struct catalogd *);
void catalogd_mesh_confirmed(struct catalogd *);
/* Handles IMSG_PROXY_STATUS. */
void catalogd_mesh_observed(struct catalogd *, const struct imsg *);
/* Fills in the status of all sidecars of this node; the caller clears it. */
void catalogd_mesh_status(const struct catalogd *, struct proxy_status *);
/* Adds the metrics "proxy.*". */
void catalogd_mesh_metrics(const struct catalogd *, struct strmap *);

#endif
