/*
 * What the files of anti-entropy share: a run reads what the servers have,
 * compares (sync_compare.c) and pushes (sync_push.c).
 */
#ifndef CATALOGD_AGENT_SYNC_SYNC_INT_H
#define CATALOGD_AGENT_SYNC_SYNC_INT_H

#include "catalogd/agent/sync/sync.h"
#include "common/base/rng.h"

#define RUN_MAX_MS	60000	/* then it ends, so a full run can start */
#define SERVER_UP_MS	3000
#define LOG_LINE_MAX	512

enum phase { IDLE, READ_SERVICES, READ_CHECKS, PUSH };
enum push {
	PUSH_NODE, PUSH_SERVICE, PUSH_CHECK,
	PUSH_FAILURE,	/* a critical check, with the agent's token */
	PUSH_WITHDRAWAL	/* the deregistration of that check's instance */
};

struct sync {
	struct agent	*agent;
	struct sync_ops	 ops;
	struct rng	 rng;
	size_t		 members;
	enum phase	 phase;
	bool		 full;		/* the run under way is one */
	bool		 failed;	/* to read, the last full run */
	bool		 changed;
	bool		 wanted;	/* by one who waits */
	bool		 again;		/* a full run was asked for meanwhile */
	bool		 repair;	/* sync_repair() was called */
	bool		 repairing;	/* the last full run was for that */
	bool		 stopped;
	enum sync_heard	 heard;
	bool		 old_method;	/* servers lack NodeServiceList */
	unsigned	 held;		/* how often that was the answer */
	uint64_t	 unread;	/* a refusal to tell, as was said; 0 */
	uint64_t	 full_at;
	uint64_t	 repair_at;	/* No repair starts before this time. */
	uint64_t	 read_gen;	/* the agent's, when it began to read */
	uint64_t	 began_ms;	/* when this run began to push */
	uint64_t	 up_at;		/* a server came during a run: try it
					   then, should the run fail */
	struct bytes	 services;	/* the response, during READ_CHECKS */

	/* the write under way */
	enum push	 push;
	bool		 deregister;
	bool		 retried;	/* with another token, after a denial */
	bool		 switched;	/* to or from the spare token, after one */
	char		*owner;		/* NULL for the node itself */
	char		*id;
	uint64_t	 gen;
	struct sent { char *id; uint64_t gen; } *sent;	/* checks in it */
	size_t		 nsent;
};

/* ---- sync.c ---- */

void sync_say(struct sync *, bool warning, const char *, ...)
    __attribute__((format(printf, 3, 4)));
/* Up to ms, more in a large cluster, so that servers are not stormed. */
uint64_t sync_stagger(struct sync *, uint64_t ms);
/* The end of a run. */
void sync_done(struct sync *, uint64_t now);
void sync_failed(struct sync *, const char *error, uint64_t now);
void sync_sent_clear(struct sync *);

/* ---- sync_compare.c ---- */

/*
 * Marks what is in sync, and what the servers have too much.  Both lists may be
 * altered.  A repair sets max_gen, which is otherwise UINT64_MAX.  A service
 * that has changed after max_gen keeps its own tags.
 */
void sync_compare(struct agent *, struct node_service_list *,
    struct health_check_vec *, uint64_t max_gen);

/* ---- sync_push.c ---- */

/* Pushes the next item; the run ends when there is none. */
void sync_next(struct sync *, uint64_t now);
/* What the servers said to the last one. */
void sync_told(struct sync *, const char *error, uint64_t now);
/* The read of this node's rows was denied, or its response is unusable. */
void sync_unread(struct sync *, const char *error, uint64_t now);

#endif
