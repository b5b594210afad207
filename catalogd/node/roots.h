/*
 * Keeps the certificate files of a secure node in step with the cluster's CA.
 */
#ifndef CATALOGD_CATALOGD_ROOTS_H
#define CATALOGD_CATALOGD_ROOTS_H

#include "catalogd/node/context.h"

void roots_start(struct catalogd *);
void roots_stop(struct catalogd *);
/* Reads the CA roots that a member advertises. */
void roots_look(struct catalogd *, struct peer *, const struct member *);
/* Call this when the members, the certificate files or the CA have changed. */
void roots_review(void *catalogd);

#endif
