/*
 * Keeps this node in the security phase of its cluster.
 */
#ifndef CATALOGD_CATALOGD_PHASE_H
#define CATALOGD_CATALOGD_PHASE_H

#include "catalogd/context.h"

void phases_start(struct catalogd *);
void phases_stop(struct catalogd *);
/* Reads what a member says of it. */
void phases_look(struct catalogd *, struct peer *, const struct member *);
/* The members have changed. */
void phases_review(struct catalogd *);
/* The log or the files have changed; as env.phase() in struct server_env. */
void phases_changed(void *catalogd);

#endif
