/*
 * Keeps this node in the security phase of its cluster.
 */
#ifndef CATALOGD_CATALOGD_PHASE_H
#define CATALOGD_CATALOGD_PHASE_H

#include "catalogd/node/context.h"

void phases_start(struct catalogd *);
void phases_stop(struct catalogd *);
/* Reads the security phase that a member advertises. */
void phases_look(struct catalogd *, struct peer *, const struct member *);
/* Call this when the members have changed. */
void phases_review(struct catalogd *);
/* Call this after a change of the log or the files, as server_env.phase(). */
void phases_changed(void *catalogd);

#endif
