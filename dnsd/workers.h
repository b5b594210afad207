/*
 * Several processes of dnsd on one port (workers): what the others pass to the
 * first.
 */
#ifndef DNSD_WORKERS_H
#define DNSD_WORKERS_H

#include "common/base/buf.h"
#include "dnsd/answer.h"
#include "dnsd/names.h"

/*
 * Must the worker with the zone have this packet?  It is a query for a transfer
 * or for the zone's SOA, or a secondary's answer to a NOTIFY.  Pure.
 */
bool workers_zone_packet(const struct answer_conf *, const uint8_t *, size_t);
/*
 * Encode and decode a query by UDP with its origin.  -1: malformed.  *q points
 * into the body.
 */
void workers_put(struct wbuf *, const struct origin *, const uint8_t *,
    size_t);
int workers_get(const uint8_t *body, size_t len, struct origin *,
    const uint8_t **q, size_t *n);

#endif
