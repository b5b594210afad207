/*
 * One server's part of the replicated log, for the server half: it proposes
 * entries, and every server sees each committed entry once, in the same order.
 *
 * The life of an entry:
 *
 *	replica_propose()   the leader takes it into the batch of this turn
 *	replica_flush()     it gets its index, goes to the disk and to the
 *			    followers, which write it, too
 *	committed	    once a majority has it on disk
 *	apply()		    on the leader at once, with the proposer's tag; on
 *			    each follower when it learns what is committed
 *	snapshot	    the state with the entry in it is written, and the
 *			    entry may be forgotten
 *
 * If the leader loses leadership first, and the next one does not commit the entry
 * within a second (five after a transfer), the proposer gets lost() instead: it may
 * still be committed, or not.
 *
 *	raft.c		what the server half calls, and what it is told
 *	raft_parts.c	puts core, disk, connections and time together
 *	raft_stall.c	heartbeats during long work
 *	raft_start.c	how a server begins, and its end
 *	raft_snapshot.c	when a snapshot is written, sent or installed
 *	raft_level.c	keeps older versions away from newer data
 *	raft_metrics.c	counts elections and times commits
 *	raft_recover.c	going on by peers.json without a quorum
 *	raft_look.c	what a stopped server has
 *	raft_salvage.c	what is left after damage, and the remedy
 *	raft_core*.c	the consensus, pure, around libraft's core
 *	raft_disk*.c	log, snapshots and metadata on disk (bytes: raft_log.c)
 *	raft_conns*.c	the connections between servers (bytes: raft_wire.c)
 */
#ifndef CATALOGD_RAFT_H
#define CATALOGD_RAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/base/buf.h"
#include "common/types/limits.h"
#include "common/types/witness.h"

struct replica;

/* The state up to that index, as ops.restore() takes it. */
struct replica_state {
	uint64_t	 index;
	const uint8_t	*p;
	size_t		 len;
};

struct replica_conf {
	const char	*dir;		/* "": in memory */
	const char	*shown;		/* dir as a user knows it */
	const char	*node_id;	/* who we are in the membership */
	const char	*address;	/* "10.0.0.1:8300", where we are */
	const char	*datacenter;
	bool		 bootstrap;	/* no log yet: begin one alone */
	const struct replica_state *state;	/* and with that; or NULL */
	unsigned	 multiplier;	/* of election timeouts; 0: 5 */
	/* These two are for the advice after damage, and can be NULL. */
	const char	*data_dir;
	const char	*backup;	/* the path of the newest one */
};

/* What the applied state says about versions; see raft_level.c. */
struct replica_level {
	unsigned	 minimum;	/* level of the oldest reader, or 0 */
	uint64_t	 downgraded;	/* changes with each downgrade */
};

struct replica_ops {
	/*
	 * Carries out a committed entry.  tag: what this server proposed it
	 * with; NULL if another did.  Entries of libraft's own have len 0.
	 */
	void	(*apply)(uint64_t index, const uint8_t *, size_t, void *tag,
		    void *arg);
	/*
	 * This server will not apply its proposal with that tag.  If logged is
	 * false, the proposal never entered the log and may be made again.
	 * Otherwise it may still be committed.
	 */
	void	(*lost)(void *tag, bool logged, void *arg);
	/*
	 * True: this server leads and has applied all that was committed
	 * before.  False: it no longer leads.
	 */
	void	(*established)(bool, void *arg);
	/* replica_current() has become true, and stays so. */
	void	(*current)(void *arg);
	/* Another server leads, or none does, or the membership is new. */
	void	(*changed)(void *arg);
	/*
	 * This server still led after each replica_confirm() that returned
	 * this number or a lower one.
	 */
	void	(*confirmed)(uint64_t number, void *arg);
	/*
	 * replica_write_error() or replica_lagging() has been set.  This call
	 * can be repeated.
	 */
	void	(*unwritable)(void *arg);
	/* Writes the whole state, for a snapshot. */
	void	(*dump)(struct wbuf *, void *arg);
	/* Replaces the whole state by that of a snapshot.  -1 and why. */
	int	(*restore)(uint64_t index, const uint8_t *, size_t,
		    const char **why, void *arg);
	/* Asks for a connection to a server; replica_dialed() answers. */
	void	(*dial)(uint32_t id, const char *address, void *arg);
	/* The address that gossip knows for a node.  False: none. */
	bool	(*where)(const char *node_id, char *, size_t, void *arg);
	/* The next two are either both set or both NULL. */
	struct replica_level (*level)(void *arg);
	/* Returns the minimum that an entry sets, or 0. */
	unsigned (*entry_minimum)(const uint8_t *, size_t);
	void	*arg;
};

/*
 * Opens the log, restores the newest snapshot and applies what is known to be
 * committed; established() comes later, from the loop.  NULL and err.
 */
struct replica *replica_start(struct ev *, const struct replica_conf *,
    const struct replica_ops *, char *err, size_t errlen);
/*
 * Restores and applies what a stopped server has in that directory, which stays
 * as it is, with those two of the ops.  Returns the last index, and its term; 0
 * and err.  With salvage, a damaged log is read up to the damage, and err then
 * says what is lost.  The same holds for the entries from `before` on, unless
 * that is 0.  After any other success, err is empty.
 */
uint64_t replica_look(const char *dir, const char *shown, bool salvage,
    uint64_t before, const struct replica_ops *, uint64_t *term, char *err,
    size_t errlen);
/* Writes what was proposed and ends; no proposal is answered any more. */
void replica_free(struct replica *);

/*
 * Proposes an entry of at most REPLICA_ENTRY_MAX bytes, which are copied.  It
 * goes out at the end of this turn of the loop, or by replica_flush().  Either
 * apply() or lost() follows once, never from within.  -1: not the leader.
 */
#define REPLICA_ENTRY_MAX LIMITS_WRITE_MAX
int replica_propose(struct replica *, const uint8_t *, size_t, void *tag);
void replica_flush(struct replica *);
/*
 * On the leader, makes all servers record on disk what is committed now.  They
 * then apply it after a restart, even without a quorum.
 */
void replica_record_commit(struct replica *);
/*
 * Returns 0, or why nothing should be proposed now: the errno value of the
 * log's last write, or WRITER_EFULL if too much is waiting for the disk.
 */
int replica_write_error(const struct replica *);
/*
 * Returns the errno value of the log's last write, or 0.  ESTALE means that its
 * files were removed or replaced.
 */
int replica_disk_error(const struct replica *);
/* Returns the static text for an error of these two functions. */
const char *replica_strerror(int error);
/*
 * Returns false if the disk is full or failing, has lost or damaged files, or
 * takes more than REPLICA_STORE_MS for a write.  An idle server knows this too.
 */
#define REPLICA_STORE_MS 5000
bool replica_can_store(const struct replica *);
/* Writes the path of a removed or replaced file to buf, or returns false. */
bool replica_lost_file(const struct replica *, char *buf, size_t len);
/* Returns the name of a damaged file that is not yet replaced, or NULL. */
const char *replica_damaged_file(const struct replica *);
/*
 * Reports whether a directory above the log's was moved or replaced, which
 * cannot be seen from inside a chroot.  The files then count as removed.
 */
void replica_set_displaced(struct replica *, bool);
/*
 * Asks the other servers whether this one still leads.  Returns the number that
 * confirmed() will reach if it does, never from within.
 */
uint64_t replica_confirm(struct replica *);
/* These are rcore_witness() and rcore_witnessed() of raft_core.h. */
struct witness replica_witness(const struct replica *);
bool replica_witnessed(const struct replica *, const struct witness *);

/* ---- membership ---- */

#define REPLICA_SERVERS_MAX 64
struct replica_server {
	uint64_t	 id;		/* made with its log, gone with it */
	char		 node_id[64];
	char		 address[ADDR_TEXT_MAX];	/* as it was added */
	bool		 voter, self, leader;
	/* only on the leader: */
	uint64_t	 match;		/* the last index it has */
	uint64_t	 heard_ms;	/* its last answer; 0: none yet */
	unsigned	 snapshots;	/* sent since it was last current */
};

/* This server's id in the membership. */
uint64_t replica_id(const struct replica *);
/* The same number on all servers of one log; 0: this one has no log yet. */
uint64_t replica_cluster(const struct replica *);
/* Has it no directory?  Then it is alone, and forgets everything at its end. */
bool replica_in_memory(const struct replica *);
/* Fills in the servers of the membership in force, and returns their count. */
size_t replica_servers(const struct replica *, struct replica_server *,
    size_t max);
/* Starts to store replica_id(), which a restart without a log would change. */
void replica_store_id(struct replica *);
/*
 * Begins a log whose first entry names these servers.  Each of them has to do
 * so with the same list.  -1: there is a log.
 */
int replica_bootstrap(struct replica *, const struct replica_server *,
    size_t n);
/* What replica_cluster() would be after replica_bootstrap() of these. */
uint64_t replica_first_cluster(const struct replica_server *, size_t n);
/*
 * Proposes a new membership, in which one server came, went or changed.  -1:
 * not now, as this server is not established or the last change not committed.
 */
int replica_change(struct replica *, const struct replica_server *, size_t n);
/*
 * Begins to transfer leadership to that server; 0: to the most current one.
 * Whether that worked shows in who leads afterwards.  -1: there is nobody to
 * take it.
 */
int replica_transfer(struct replica *, uint64_t to);

/*
 * Writes peers.json, so that this server continues alone from its next start.
 * Use it when the others are lost for good.  record is copied to recovery.log.
 * done gets 0 or an errno value, at the latest within replica_free().  The
 * replica must have a directory.
 */
void replica_recover_alone(struct replica *, const char *record,
    void (*done)(void *arg, int error), void *arg);

/* Another server has connected to this one.  Takes the descriptor. */
void replica_accept(struct replica *, int fd, const char *from);
/* Answers ops.dial(): a descriptor, which is taken, or -1 and why. */
void replica_dialed(struct replica *, uint32_t id, int fd, const char *why);
/* rpcd is gone: no dial() under way will be answered. */
void replica_dials_lost(struct replica *);

/* ---- looking ---- */

/* Does this server lead, and has it applied all that was committed before? */
bool replica_established(const struct replica *);
/* The same, and no other server has a vote, so that nobody else could lead? */
bool replica_alone(const struct replica *);
/* Returns the shortest time without a leader that starts an election. */
unsigned replica_election_ms(const struct replica *);
/* Fills in who leads, perhaps not yet established.  False: nobody known. */
bool replica_leader(const struct replica *, struct replica_server *);
/*
 * Has this server applied all that was committed when its process started?
 * Before that its state is older than what clients may have read already.
 */
bool replica_current(const struct replica *);
/*
 * Returns true if there is a leader, and a failing or stalled disk or a backlog
 * of costly entries keeps this server from applying what it has committed.
 */
bool replica_lagging(const struct replica *);
/*
 * Returns true if the leader lacks entries that this server has applied, which
 * changed() announces.  The server then takes no part in Raft.
 */
bool replica_diverged(const struct replica *);
/*
 * Stops the disk, so the caller must exit.  The next start lets the leader
 * replace all entries that are not in the snapshot.
 */
void replica_set_rescued(struct replica *);
/* Returns true if this server has used a peers.json, and had no leader since. */
bool replica_recovering(const struct replica *);
/* How long ago the leader was heard; 0 on the leader.  False: never any. */
bool replica_last_contact(const struct replica *, uint64_t *ms);
/* The same for the previous leader, if this server is the leader. */
bool replica_last_leader(const struct replica *, uint64_t *ms);
/*
 * Returns the total time for which long work has kept this server or one of its
 * followers from serving calls.  In the long run, it grows at most half as fast
 * as the clock.
 */
uint64_t replica_stalled_ms(const struct replica *);
/* On the leader, adds the silence of each other voter to the metrics. */
void replica_sample_contact(const struct replica *);

/* Returns the last downgrade for which this server's files are ready, or 0. */
uint64_t replica_downgraded(const struct replica *);

struct replica_stats {
	const char	*state;		/* "Leader", "Follower", "Candidate" */
	uint64_t	 term, last_index, commit, applied;
	uint64_t	 snapshot_index, snapshot_term, snapshot_bytes;
	/* The end of the log, without the entry of an unfinished recovery */
	uint64_t	 data_index, data_term;
	uint64_t	 conf_index;
	unsigned	 voters, servers;
	unsigned	 heartbeat_ms;
	size_t		 pending;	/* proposed and not applied */
};
void replica_stats(const struct replica *, struct replica_stats *);

#endif
