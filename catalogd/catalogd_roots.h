/*
 * Keeps the certificate files of a secure node in step with the cluster's CA.
 */
#ifndef CATALOGD_CATALOGD_ROOTS_H
#define CATALOGD_CATALOGD_ROOTS_H

#include "catalogd/context.h"

void roots_start(struct catalogd *);
void roots_stop(struct catalogd *);
/* Reads what a member says of it. */
void roots_look(struct catalogd *, struct peer *, const struct member *);
/* The members, the files or the CA have changed; as in struct server_env. */
void roots_review(void *catalogd);

#endif
