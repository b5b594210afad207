/*
 * A client that is to become a server, and looks for a log that it can join.
 */
#ifndef CATALOGD_CATALOGD_STANDBY_H
#define CATALOGD_CATALOGD_STANDBY_H

#include "catalogd/node/context.h"

void standby_start(struct catalogd *);
void standby_stop(struct catalogd *);
/* Call this when the members have changed. */
void standby_review(struct catalogd *);

#endif
