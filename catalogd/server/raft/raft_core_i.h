/*
 * What the files of the consensus share.
 *
 *	raft_core.c		driving libraft: its life, entries, applying
 *	raft_core_recv.c	messages of other servers
 *	raft_core_send.c	messages to them
 *	raft_core_conf.c	memberships
 *	raft_core_log.c		entries in memory
 *	raft_core_look.c	questions that change nothing
 */
#ifndef CATALOGD_RAFT_CORE_I_H
#define CATALOGD_RAFT_CORE_I_H

#include <raft.h>

#include "catalogd/server/raft/raft_core.h"

/* An entry, from being proposed until neither we nor a follower needs it. */
struct slot {
	uint64_t	 index, term;
	int		 type;
	uint8_t		*p;
	size_t		 len;
	void		*tag;
};
/* Entries in order of index, without a gap. */
struct slots {
	struct slot	*item;
	size_t		 head, n, cap;
	size_t		 bytes;
};

/* What the leader knows of another server. */
struct heard {
	uint64_t	 id, ms, confirmed;
	uint64_t	 told;		/* the commit index it was sent last */
	uint64_t	 first;		/* index of the first entry sent last */
	bool		 quick;		/* in the quorum of the last round */
	bool		 stalled;	/* its last response was a pulse */
};
#define HEARD_MAX 64

/* A vote, or a request for one, that waits until term and vote are durable. */
struct held_vote {
	uint64_t	 to;
	struct peer_msg	 msg;
};

struct rcore {
	struct raft	 core;
	bool		 started, applying;
	bool		 paused;	/* see rcore_pause() */
	struct raft_tracer tracer;
	struct rcore_conf conf;
	struct rcore_ops ops;
	uint64_t	 now, started_ms;
	uint64_t	 deaf_ms;	/* the sum; see rcore_pulse() */

	bool		 meta_pending;	/* term or vote is not yet durable */
	struct held_vote held[HEARD_MAX];
	size_t		 nheld;

	struct slots	 batch;		/* proposed, not yet submitted */
	struct slots	 log;
	uint64_t	 extension;	/* see rcore_extend_window() */
	uint64_t	 applied, applied_term;
	uint64_t	 start_commit;	/* the commit index on disk at start */
	struct wbuf	 applied_conf;	/* the last membership applied */
	uint64_t	 applied_conf_index;
	uint64_t	 established_at;	/* once this index is applied */
	uint64_t	 led_term;	/* the term of established_at */
	uint64_t	 transfer_term;	/* in which a transfer began last */

	struct heard	 heard[HEARD_MAX];
	size_t		 nheard;
	uint64_t	 leader_heard;
	uint64_t	 give_up_at;	/* what was proposed before: 0: nothing */
	/*
	 * A round of confirming leadership.  round_again: another is to follow.
	 */
	uint64_t	 round, round_done;
	uint64_t	 round_commit;	/* the commit index when it began */
	uint64_t	 round_retry_at;	/* it is sent again, to all */
	uint64_t	 round_all_at;	/* a new one goes to all voters */
	bool		 round_open, round_again;
	uint64_t	 tell_at;	/* to whom it is due; 0: none */

	struct raft_snapshot_metadata install;
	bool		 kept;		/* from the last message */
	bool		 diverged;
	const char	*broken;
};

/* raft_core.c */
void rcore_step(struct rcore *, struct raft_event *);

/* raft_core_log.c */
struct slot *rcore_slots_add(struct slots *);
size_t rcore_slots_count(const struct slots *);
void rcore_slots_free(struct slots *);
struct slot *rcore_slot(const struct rcore *, uint64_t index);
void rcore_lose_tag(struct rcore *, struct slot *);
void rcore_log_truncate(struct rcore *, uint64_t index);
struct slot *rcore_log_add(struct rcore *, uint64_t index, uint64_t term,
    int type, void *p, size_t len);
void rcore_log_trim(struct rcore *);
/* Sets diverged if a leader's entry contradicts what is committed. */
void rcore_log_compare(struct rcore *, uint64_t index, uint64_t term);

/* raft_core_conf.c */
int rcore_conf_decode(const uint8_t *, size_t, struct raft_configuration *);
/* Is that server the only voter? */
bool rcore_conf_alone(const struct raft_configuration *, uint64_t id);
void rcore_conf_keep(struct rcore *, uint64_t index, const uint8_t *, size_t);
void rcore_conf_apply(struct rcore *, const struct slot *);
void rcore_conf_rewind(struct rcore *);
void rcore_conf_settle(struct rcore *);
/*
 * Makes the leader forget what a member has acknowledged.  Returns -1 while the
 * membership cannot be changed.
 */
int rcore_conf_readmit(struct rcore *, uint64_t id);

/* raft_core_send.c */
/* What is known of that server; NULL when there are too many. */
struct heard *rcore_heard_of(struct rcore *, uint64_t id);
void rcore_send_message(struct rcore *, const struct raft_message *);
void rcore_send_held(struct rcore *);
uint64_t rcore_round_timeout(const struct rcore *);
void rcore_round_tick(struct rcore *);
void rcore_round_check(struct rcore *);
void rcore_tell_check(struct rcore *);
void rcore_tell_tick(struct rcore *);

#endif
