/*
 * The replicated log as raft.c, raft_parts.c, raft_snapshot.c and
 * raft_start.c share it.
 */
#ifndef CATALOGD_RAFT_I_H
#define CATALOGD_RAFT_I_H

#include "catalogd/server/raft/raft.h"
#include "catalogd/server/raft/raft_core.h"
#include "catalogd/server/raft/raft_disk.h"
#include "catalogd/server/raft/raft_conns.h"
#include "catalogd/server/raft/raft_metrics.h"

struct incoming;

/* Long turns of the event loop: raft_stall.c */
struct stall {
	uint64_t	 clock_ms;	/* ev_now() as last seen */
	uint64_t	 steps;		/* of progress, in this turn and entry */
	bool		 begun;		/* this turn has sent a heartbeat */
	uint64_t	 total_ms;	/* see replica_stalled_ms() */
	uint64_t	 counted_ms;	/* when that last changed */
	uint64_t	 repaid_ms;	/* when its whole credit is back */
};

struct replica {
	struct ev	*ev;
	struct ev_timer	*timeout;
	struct ev_job	*turn;
	struct disk	*disk;
	struct rcore	*core;
	struct conns	*peers;
	struct replica_ops ops;
	struct log_meta	 meta;
	char		*node_id, *address, *dir;
	unsigned	 heartbeat_ms;
	bool		 running;	/* the core has begun */
	bool		 booting;	/* a first entry is being written */
	bool		 pause_ending;	/* its timer has fired once */

	uint64_t	 snap_index, snap_term;	/* of the newest snapshot */
	uint64_t	 snap_bytes;
	uint64_t	 snap_log;	/* disk_log_bytes() that it covers */
	struct log_snapshot taking;	/* index != 0: being written */
	uint64_t	 taking_log;	/* what that will cover */
	struct wbuf	 taking_conf;
	bool		 want_snapshot;
	uint64_t	 snap_retry_ms;	/* no attempt before this */
	uint64_t	 refuse_until_ms;	/* takes no leader's snapshot */
	bool		 stalled;	/* a stall of the disk was logged */
	uint64_t	 error_ms;	/* when disk_error() last changed */
	bool		 lagging;	/* see replica_lagging() */
	uint64_t	 level_ms;	/* the last contact before that */
	struct incoming	*received;	/* complete; may wait for `taking` */
	struct log_snapshot installing;	/* index != 0: under way */
	uint64_t	 install_from, install_term;
	struct log_entry *boot;		/* the first entry, if booting */
	uint8_t		*first_conf;	/* of the log that began here */
	uint64_t	 mem_last;	/* no disk: not yet reported */
	uint64_t	 recovery_term;	/* if that entry ended the log, or 0 */

	/* Pauses between costly entries: raft_parts.c */
	struct ev_timer	*pause;
	uint64_t	 busy_ns;	/* applying, minus the time between */
	uint64_t	 applied_ns;	/* when the last entry was done */
	uint64_t	 behind_ms;	/* since when entries wait; 0: none */

	struct stall	 stall;
	struct replica_metrics metrics;

	/* raft_level.c */
	struct replica_level snap_level, taking_level;
	unsigned	 noted;		/* the highest minimum in the log */
	uint64_t	 noted_index;
	bool		 marking;	/* meta.minimum is not durable yet */

	/*
	 * The answer of replica_current(), and what it waits for: the leader's
	 * commit index as first heard in that term.
	 */
	bool		 current;
	uint64_t	 goal, goal_term;	/* 0: not yet heard */

	/* What the ops were told last; a difference is news for them. */
	bool		 established, diverged;
	uint64_t	 leader, confirmed, conf_index;
	size_t		 nservers;
	enum rcore_state state;
};

/* raft.c */
/*
 * After every call of the core: sets its timer, and has the ops told at the end
 * of this turn what has changed.
 */
void replica_settle(struct replica *);
void replica_on_turn(void *);
void replica_on_timeout(void *);
void replica_on_disk_error(void *);
/* Returns true if committed entries have waited for an election timeout. */
bool replica_far_behind(const struct replica *);
/* Call this with the commit index in each message from the leader. */
void replica_note_commit(struct replica *, uint64_t commit);
/* Is so much waiting for the disk that no more entries are accepted? */
bool replica_congested(const struct replica *);
/* Encodes a membership.  The caller frees. */
uint8_t *replica_encode(const struct replica_server *, size_t n, size_t *len);
/* A server of the core's membership, as the rest of catalogd knows it. */
void replica_describe(const struct replica *, const struct rcore_server *,
    struct replica_server *);

/* raft_level.c */
/* Returns what the applied state needs. */
struct replica_level replica_level(const struct replica *);
/* Call this once the snapshot that was found has been loaded. */
void replica_level_start(struct replica *, const struct disk_found *);
/* Call this before entries are queued for the disk. */
void replica_level_append(struct replica *, const struct log_entry *, size_t n);
/* Call this before the leader's snapshot is queued for installation. */
void replica_level_install(struct replica *);
/* Call this after replica_note_snapshot(), with that snapshot's level. */
void replica_level_snapshot(struct replica *, struct replica_level);
/* For struct conns_ops. */
uint8_t replica_hello_version(uint8_t current, void *);

/* raft_parts.c */
void replica_save_cluster(struct replica *, uint64_t cluster);
/* Makes the core, its connections and its timers. */
void replica_make_core(struct replica *, const struct replica_conf *);

/* raft_stall.c */
/* Sets the progress hook, which replica_free() removes. */
void replica_watch_stalls(struct replica *);
/* Call this after each entry, which is progress too. */
void replica_note_applied(struct replica *);
/* Records that this server or a follower has been stalled for the last ms. */
void replica_count_stall(struct replica *, uint64_t ms);

/* raft_snapshot.c */
/* Takes note of a newer snapshot, which covers so many of disk_log_bytes(). */
void replica_note_snapshot(struct replica *, uint64_t index, uint64_t term,
    uint64_t size, uint64_t log);
void replica_maybe_snapshot(struct replica *);
void replica_send_snapshot(uint64_t to, void *);
/* For struct conns_ops: a snapshot comes from the leader, in pieces. */
void *replica_snap_begin(uint64_t size, void *);
int replica_snap_add(void *snap, const uint8_t *, size_t);
void replica_snap_drop(void *snap);
void replica_take_snapshot(uint64_t from, uint64_t term, void *snap, void *);
void replica_on_staged(bool ok, void *);
void replica_on_snapshotted(uint64_t index, uint64_t size, void *);

#endif
