/*
 * Counts of what the server stores, for metrics.
 */
#ifndef CATALOGD_SERVER_RPC_USAGE_H
#define CATALOGD_SERVER_RPC_USAGE_H

struct agent_stats;
struct server;

/* Adds the server's figures.  Only the leader reports those of the catalog. */
void server_usage(const struct server *, struct agent_stats *);

#endif
