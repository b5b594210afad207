/*
 * Failover of a prepared query that found no instance in this datacenter.
 */
#ifndef CATALOGD_SERVER_RPC_QUERY_FAILOVER_H
#define CATALOGD_SERVER_RPC_QUERY_FAILOVER_H

struct reply;
struct server_call;

/*
 * The failover hook of PreparedQuery.Execute.  It takes over the reply with the
 * local result, tries the other datacenters in turn and then ends the call.
 */
void failover_start(struct server_call *, struct reply *);

#endif
