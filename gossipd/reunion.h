/*
 * The joins with which a server finds the other servers again.
 *
 * Serf reconnects only to members that it lists as failed.  That ends when
 * autopilot forces them to leave, when they are reaped, or with a restart.  So
 * a server also joins, with backoff:
 *
 *	LAN	its configured addresses and its voters, while it does not see a
 *		majority of the voters in its Raft configuration
 *	WAN	its configured addresses, while another datacenter has failed,
 *		or while it has seen none and an address has not responded
 */
#ifndef GOSSIPD_REUNION_H
#define GOSSIPD_REUNION_H

#include "gossipd/serf/serf.h"

struct pool;
struct raft_server_vec;

/* Does nothing on a client.  Call it after the pool's first joins have begun. */
void reunion_start(struct pool *);
/* Call it when no join is running any more. */
void reunion_stop(struct pool *);
/* Takes the voters that catalogd has reported, for the LAN pool. */
void reunion_set_voters(struct pool *, const struct raft_server_vec *);
/* Notes a change of a member that is a server. */
void reunion_note_server(struct pool *, enum serf_event,
    const struct serf_member *);
/* Returns true if these tags have the node ID of a voter. */
bool reunion_is_voter(const struct pool *, struct span meta);
/* Returns true if this is the gossip address of a voter. */
bool reunion_is_voter_address(const struct pool *,
    const struct sockaddr_storage *);

#endif
