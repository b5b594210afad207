/*
 * Connections to the collectors of metrics, which apid's sandbox cannot open.
 *
 * apid asks about each collector every ten seconds.  discod has dnsd resolve
 * the name, and passes a new socket if apid's has failed or the name no longer
 * has its address.  apid can choose no address.
 */
#ifndef DISCOD_COLLECTORS_H
#define DISCOD_COLLECTORS_H

#include "discod/parent.h"

/* Handles apid's COLLECTOR_ASK. */
void collectors_ask(struct parent *, const struct imsg *);
/* Handles dnsd's RESOLVED. */
void collectors_resolved(struct parent *, const struct imsg *);

#endif
