/*
 * A standby's vote in the takeover from Consul's servers, and the messages that
 * carry it.  docs/internals/takeover.md explains the protocol.
 */
#ifndef COMMON_TAKEOVER_VOTE_H
#define COMMON_TAKEOVER_VOTE_H

#include "common/types/rpc.h"

/* The most servers in one of Consul's Raft configurations. */
#define TAKEOVER_SERVERS_MAX	64
/* A follower that stops waits so long for the other voters' logs. */
#define TAKEOVER_RELEASE_MS	3000
/* "catalogd -examine DIR [USER]" prints a consul_summary of that directory. */
#define TAKEOVER_EXAMINE_ARG	"-examine"

/*
 * The end of a Consul server's log.  servers is the last configuration in the
 * log or its snapshot, committed or not, and conf_index is that entry's index.
 */
#define CONSUL_TAIL(F, T)						\
	F(T, UINT, , term, "Term", 0, NULL)				\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, UINT, , conf_index, "ConfigurationIndex", 0, NULL)		\
	F(T, LIST, raft_server, servers, "Servers", 0, NULL)
SCHEMA_DECLARE(consul_tail, CONSUL_TAIL)

/*
 * What a Consul server has left in its data directory.  ids has the node IDs of
 * all configurations that were read, and losses describes the features in use
 * that disco lacks, by their kind.  doubts says where an import may differ from
 * Consul.  providers has the URLs to which auth methods send requests.
 * unused means that the server has never stored an entry, a snapshot or a vote.
 * error is then set too, because there is nothing to import.
 */
#define CONSUL_SUMMARY(F, T)						\
	F(T, STR, , error, "Error", 0, NULL)				\
	F(T, BOOL, , unused, "Unused", 0, NULL)				\
	F(T, STRUCT, consul_tail, tail, "Tail", 0, NULL)		\
	F(T, STRS, , ids, "IDs", 0, NULL)				\
	F(T, STR, , doubts, "Doubts", 0, NULL)				\
	F(T, UINT, , current_term, "CurrentTerm", 0, NULL)		\
	F(T, STRMAP, , losses, "Losses", 0, NULL)			\
	F(T, STRS, , providers, "Providers", 0, NULL)			\
	F(T, STR, , ca_fault, "CAFault", 0, NULL) /* why it cannot sign */ \
	F(T, ANY, , vault, "Vault", S_OPT, NULL) /* without credentials */
SCHEMA_DECLARE(consul_summary, CONSUL_SUMMARY)

/*
 * A vote only moves forward, and each step is on disk before a peer sees it.
 *
 * follower	The tail is that of a follower's own copy of the log.
 * fenced	The tail is final: neither Consul nor a follower will add to it.
 * successor	The standby with this node ID has the vote, and all votes that
 *		were delegated to this one.
 * spent	This host has been a disco server, so its old log is out of date.
 *
 * Only "ready" is not stored.  It is true while a follower finds that Consul's
 * servers have gone, and that it can import their data.
 */
#define TAKEOVER_VOTE(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STRUCT, consul_tail, tail, "Tail", 0, NULL)		\
	F(T, BOOL, , follower, "Follower", 0, NULL)			\
	F(T, BOOL, , ready, "Ready", 0, NULL)				\
	F(T, BOOL, , fenced, "Fenced", 0, NULL)				\
	F(T, STR, , successor, "Successor", 0, NULL)			\
	F(T, BOOL, , spent, "Spent", 0, NULL)
SCHEMA_DECLARE(takeover_vote, TAKEOVER_VOTE)

/* The body of the message VOTE.  The vote has the tail of Consul's own files. */
#define TAKEOVER_STATE(F, T)						\
	F(T, STRUCT, takeover_vote, vote, "Vote", 0, NULL)		\
	F(T, BOOL, , accept_loss, "AcceptLoss", 0, NULL)		\
	F(T, STRS, , accepted_kinds, "AcceptedKinds", 0, NULL)		\
	F(T, BOOL, , stopping, "Stopping", 0, NULL)
SCHEMA_DECLARE(takeover_state, TAKEOVER_STATE)

/*
 * The request and the response of Status.DiscoServer between standbys.  The
 * request has an empty vote, and the response of a disco server has none.
 */
#define TAKEOVER_EXCHANGE(F, T)						\
	F(T, PTR, takeover_vote, vote, "Vote", 0, NULL)
SCHEMA_DECLARE(takeover_exchange, TAKEOVER_EXCHANGE)

/* Returns the server with that node ID, or NULL. */
const struct raft_server *tail_find(const struct consul_tail *, const char *id);
/* Returns the server with that RPC address, or NULL. */
const struct raft_server *tail_at(const struct consul_tail *,
    const char *address);
size_t tail_count_voters(const struct consul_tail *);
/* Returns true if the server with that node ID is the only voter. */
bool tail_votes_alone(const struct consul_tail *, const char *id);

#endif
