/*
 * One server of the consensus: libraft's core with what it leaves to its user
 * and the guards that it needs.  Pure: time is an argument, effects come back
 * through ops; the daemon, the unit tests and the simulation run this file.
 *
 * The life of an entry here:
 *
 *	rcore_propose()		it waits in the batch
 *	rcore_flush()		it gets its index; ops.append() has it written,
 *				ops.send() brings it to the followers
 *	rcore_persisted()	it is durable on this server
 *	rcore_receive()		it is durable on that follower
 *	ops.apply()		a majority has it, and so it is committed
 *
 * On a follower it comes by rcore_receive(), and goes to ops.append() as well;
 * a later message says that it is committed.
 *
 * Entries from other servers are given to libraft in parts that begin with a
 * membership if they have one, and the commit index never goes back: libraft
 * 0.22.1 gets both wrong.
 */
#ifndef CATALOGD_RAFT_CORE_H
#define CATALOGD_RAFT_CORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/raft/raft_wire.h"
#include "common/types/witness.h"

struct rcore;

struct rcore_conf {
	uint64_t	 id;
	unsigned	 seed;
	unsigned	 election_ms, heartbeat_ms;
	size_t		 window;	/* bytes of applied entries kept for
					   followers */
	unsigned	 skip;		/* terms, at the first election */
	bool		 rescued;	/* ignore the stored commit index */
};

struct rcore_ops {
	/*
	 * Writes term and vote, ahead of all entries that are appended later.
	 * Returns true if they are durable.  Otherwise rcore_meta_stored()
	 * follows.
	 */
	bool	(*meta)(uint64_t term, uint64_t vote, void *arg);
	/*
	 * Writes these entries, in place of all from the first's index on.
	 * rcore_persisted() tells when they are durable.
	 */
	void	(*append)(const struct log_entry *, size_t n, void *arg);
	void	(*send)(uint64_t to, const struct peer_msg *, void *arg);
	/* Sends that server the newest snapshot. */
	void	(*send_snapshot)(uint64_t to, void *arg);
	/*
	 * Has a new snapshot written: a follower needs entries that are neither
	 * in memory nor in the last one.
	 */
	void	(*want_snapshot)(void *arg);
	/*
	 * Carries out a committed entry.  tag: what this server proposed it
	 * with; NULL if another did.  Entries of libraft's own have len 0.
	 */
	void	(*apply)(uint64_t index, const uint8_t *, size_t, void *tag,
		    void *arg);
	/* Gives up a proposal; see lost() in raft.h. */
	void	(*lost)(void *tag, bool logged, void *arg);
	void	*arg;
};

/* A server in the membership. */
struct rcore_server {
	uint64_t	 id;
	const char	*address;	/* as it was added */
	bool		 voter;
	/* On the leader: */
	uint64_t	 match;		/* the last index it has */
	uint64_t	 heard_ms;	/* its last answer; 0: none yet */
};

struct rcore *rcore_new(const struct rcore_conf *, const struct rcore_ops *);
void rcore_free(struct rcore *);
/*
 * Begins, or begins again, with what is on disk.  snapshot: NULL when there is
 * none; its data is not looked at.  Takes the memory of the entries.  -1: the
 * membership in it cannot be read.  It applies the entries up to the highest
 * commit index that one of them has recorded.
 */
int rcore_start(struct rcore *, uint64_t now, uint64_t term, uint64_t vote,
    const struct log_snapshot *snapshot, struct log_entry *, size_t n);

void rcore_tick(struct rcore *, uint64_t now);
/* When rcore_tick() is to be called next. */
uint64_t rcore_timeout(const struct rcore *);
/*
 * A message of another server.  Returns NULL, or why no server can have sent
 * it, so that nothing was done.
 */
const char *rcore_receive(struct rcore *, uint64_t now, uint64_t from,
    const struct peer_msg *);
/*
 * A term this far ahead is refused.  It takes a million recoveries to get there.
 * A peer that could raise the term at will would use up all terms, and leave the
 * cluster without a leader for good.
 */
#define RCORE_TERM_JUMP ((uint64_t)1 << 40)
/* NULL, or why nothing is taken from that server, in that term. */
const char *rcore_refusal(const struct rcore *, uint64_t now, uint64_t from,
    uint64_t term);
/*
 * Has term and vote written.  Until they are durable, this server holds back
 * its votes, starts no election, and acknowledges only committed entries.
 */
void rcore_meta_write(struct rcore *);
/* Reports that the term and vote of the last ops.meta() are durable. */
void rcore_meta_stored(struct rcore *, uint64_t now);
/* All entries up to that index are durable. */
void rcore_persisted(struct rcore *, uint64_t now, uint64_t index);

/*
 * Copies the entry into the batch that rcore_flush() hands on.  -1: not the
 * leader.
 */
int rcore_propose(struct rcore *, const uint8_t *, size_t, void *tag);
/* The same for an entry without content.  A follower ignores the call. */
void rcore_propose_noop(struct rcore *);
/* Makes a leader's next batch record the commit index on all servers' disks. */
void rcore_record_commit(struct rcore *);
void rcore_flush(struct rcore *, uint64_t now);
/*
 * Proposes a new membership, in which one server differs, and not the leader.
 * -1: not now.
 */
int rcore_change(struct rcore *, uint64_t now, const uint8_t *conf, size_t);
/*
 * Begins to transfer leadership to that server; 0: to the most current one.
 * Whether it worked shows in who leads afterwards.  -1: not now.
 */
int rcore_transfer(struct rcore *, uint64_t now, uint64_t to);
/*
 * Asks the voters whether this server still leads.  Once rcore_confirmed() has
 * reached the number returned, it did at some time after this call, and all
 * that was committed before this call is applied.
 */
uint64_t rcore_confirm(struct rcore *, uint64_t now);
uint64_t rcore_confirmed(const struct rcore *);
/* Returns this follower's witness, which is zeroed if it follows no leader. */
struct witness rcore_witness(const struct rcore *);
/*
 * Returns true if the witness proves what rcore_confirm() would: this server
 * has applied everything that any leader had committed when the witness was
 * made.  It proves nothing for a read that began later.
 */
bool rcore_witnessed(const struct rcore *, const struct witness *);

/*
 * Applies no further entry until rcore_resume(), while the rest of Raft goes
 * on.  ops.apply() may call it.  Returns false and does nothing for the only
 * voter, which cannot lose an election and whose reads are not confirmed.
 */
bool rcore_pause(struct rcore *);
void rcore_resume(struct rcore *, uint64_t now);
/* Returns true if committed entries are waiting for rcore_resume(). */
bool rcore_behind(const struct rcore *);
/*
 * Sends heartbeats from the middle of long work, which can be ops.apply().  A
 * leader sends them to all, and a follower to its leader.  They acknowledge no
 * entry and confirm no read.  The timeouts of Raft ignore the last deaf_ms, in
 * which nothing could be received.
 */
void rcore_pulse(struct rcore *, uint64_t now, uint64_t deaf_ms);
/* Returns true for the message that rcore_pulse() sends on a follower. */
bool rcore_is_pulse(const struct peer_msg *);
/*
 * If a leader gets that message, returns the further time for which it shows the
 * follower to be stalled.  Otherwise returns 0.  Call it before rcore_receive().
 */
uint64_t rcore_stall_ms(struct rcore *, uint64_t now, uint64_t from,
    const struct peer_msg *);

/*
 * Lets a leader keep this many bytes beyond its window, as long as a member
 * lacks those entries.
 */
void rcore_extend_window(struct rcore *, uint64_t bytes);
/* Drops the applied entries up to index, so that followers need a snapshot. */
void rcore_forget(struct rcore *, uint64_t index);

/* A snapshot holds at least that many entries. */
#define RCORE_SNAPSHOT_MIN 2
/* A snapshot was written: the entries it covers are no longer needed. */
void rcore_snapshot(struct rcore *, uint64_t now,
    const struct log_snapshot *);
/*
 * A whole snapshot came from the leader.  True: make it durable, begin the log
 * anew behind it, restore the state, then call rcore_installed().  False: it is
 * of no use, drop it.
 */
bool rcore_install(struct rcore *, uint64_t now, uint64_t from, uint64_t term,
    const struct log_snapshot *);
void rcore_installed(struct rcore *, uint64_t now);
bool rcore_installing(const struct rcore *);

/* ---- looking ---- */

enum rcore_state { RCORE_FOLLOWER, RCORE_CANDIDATE, RCORE_LEADER };
enum rcore_state rcore_state(const struct rcore *);
/* Leader, and all that was committed before it led is applied. */
bool rcore_established(const struct rcore *);
uint64_t rcore_term(const struct rcore *);
uint64_t rcore_last_index(const struct rcore *);
uint64_t rcore_last_term(const struct rcore *);
uint64_t rcore_commit(const struct rcore *);
uint64_t rcore_applied(const struct rcore *);
uint64_t rcore_applied_term(const struct rcore *);
/* Returns true if nothing was committed beyond what the start has applied. */
bool rcore_only_replayed(const struct rcore *);
uint64_t rcore_leader(const struct rcore *);	/* 0: none known */
/* When a leader was last heard; 0: never. */
uint64_t rcore_leader_heard(const struct rcore *);
size_t rcore_pending(const struct rcore *);	/* proposed, not applied */
/* Is that server in the membership in force? */
bool rcore_is_member(const struct rcore *, uint64_t id);
/* The membership in force, perhaps not yet committed.  Count of servers. */
unsigned rcore_nservers(const struct rcore *);
void rcore_server(const struct rcore *, unsigned i, struct rcore_server *);
/* Is the newest membership not committed yet? */
bool rcore_changing(const struct rcore *);
bool rcore_transferring(const struct rcore *);
bool rcore_meta_pending(const struct rcore *);
/*
 * Returns the most current other voter if this server is the leader and a
 * quorum has committed entries that its own disk lacks.  Otherwise returns 0.
 */
uint64_t rcore_successor(const struct rcore *);
/* Does that server alone have a vote, in an encoded membership? */
bool rcore_votes_alone(const uint8_t *, size_t, uint64_t id);
/*
 * The last membership applied, as libraft encodes it, and its index.  0 bytes:
 * none.
 */
const uint8_t *rcore_conf_bytes(const struct rcore *, size_t *len,
    uint64_t *index);
/*
 * NULL, or why this server must not go on: what others committed differs from
 * what it has.
 */
const char *rcore_broken(const struct rcore *);
/*
 * Returns true if a leader lacks entries that this server knows to be committed,
 * which only a disk that lost synced data can cause.  The core then keeps its
 * log, and ignores all other servers.
 */
bool rcore_diverged(const struct rcore *);

/* Encodes a membership: the caller frees. */
struct rcore_member { uint64_t id; const char *address; bool voter; };
uint8_t *rcore_conf_encode(const struct rcore_member *, size_t n, size_t *len);

#endif
