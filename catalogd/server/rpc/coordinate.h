/*
 * The Coordinate service.  The leader collects the nodes' network coordinates
 * and writes them to the log in batches.
 */
#ifndef CATALOGD_SERVER_RPC_COORDINATE_H
#define CATALOGD_SERVER_RPC_COORDINATE_H

struct server;

void coordinate_init(struct server *);
/* Discards the updates that have not been written. */
void coordinate_free(struct server *);

#endif
