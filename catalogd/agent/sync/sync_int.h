/*
 * What the files of anti-entropy share: a run reads what the servers have,
 * compares (sync_compare.c), and pushes (sync_push.c) in the order of
 * sync_order.c.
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

/* A failed write ends its run.  The worse of several failures counts. */
enum failure { FAILURE_NONE, FAILURE_OF_ITEM, FAILURE_OUTAGE };

struct sent_check {
	char		*id;
	uint64_t	 gen;
};

/* A write that is under way.  Its retries with other tokens keep the slot. */
struct write {
	struct sync	*sync;		/* NULL: the slot is free */
	enum push	 push;
	bool		 deregister;
	bool		 retried;	/* with another token, after a denial */
	bool		 switched;	/* to or from the spare token */
	char		*owner;		/* NULL for the node itself */
	char		*id;
	char		*service_id;	/* empty unless it concerns a service */
	uint64_t	 gen;
	size_t		 bytes;		/* of a registration */
	/* The checks that it registers, or removes with their service. */
	struct sent_check *sent;
	size_t		 nsent;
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
	uint64_t	 node_index;	/* its CreateIndex; 0: not known */
	uint64_t	 began_ms;	/* when this run began to push */
	uint64_t	 up_at;		/* a server came during a run: try it
					   then, should the run fail */
	struct bytes	 services;	/* the response, during READ_CHECKS */

	struct write	 writes[SYNC_SLOTS];
	size_t		 nwrites;
	enum failure	 failure;	/* The run only awaits its writes. */
	/* A write of this run has failed while others were under way. */
	bool		 failed_in_burst, limited_in_burst;
	bool		 serial;	/* The last run reached a rate limit. */
	/* The node's last check that this run has sent ahead of a service. */
	char		*sent_ahead;
};

/* ---- sync.c ---- */

/* The owner is as in struct agent_ops. */
void sync_say(struct sync *, const char *owner, bool warning, const char *, ...)
    __attribute__((format(printf, 4, 5)));
void sync_say_failure(struct sync *, const char *owner, const char *error);
/* Up to ms, more in a large cluster, so that servers are not stormed. */
uint64_t sync_stagger(struct sync *, uint64_t ms);
/* The end of a run. */
void sync_done(struct sync *, uint64_t now);
void sync_failed(struct sync *, uint64_t now);
/* Frees what a write holds, and thereby its slot. */
void sync_write_clear(struct write *);

/* ---- sync_compare.c ---- */

/*
 * Marks what is in sync, and what the servers have too much.  Both lists may be
 * altered.  A repair sets max_gen, which is otherwise UINT64_MAX.  A service
 * that has changed after max_gen keeps its own tags.
 */
void sync_compare(struct agent *, struct node_service_list *,
    struct health_check_vec *, uint64_t max_gen);

/* ---- sync_order.c ---- */

/* These return borrowed strings.  The ID is empty for a check of the node. */
const char *sync_owner_of(const struct unsynced *);
const char *sync_service_of(const struct unsynced *);
/* Returns the spare token of a check, which may be that of its service. */
struct spare_token *sync_spare_of(struct agent *, struct local_check *);
/* Returns true if the check would be sent with the same tokens as l. */
bool sync_shares_tokens(struct agent *, const struct local_service *,
    struct local_check *);
/* Returns true if the check is sent in the registration of its service l. */
bool sync_goes_with(struct agent *, const struct local_service *,
    struct local_check *);
/* Returns the item whose write can start now, or NULL. */
struct unsynced *sync_choose(struct sync *);
/* Returns true if the item must wait for a write other than own. */
bool sync_conflicts(const struct sync *, const struct unsynced *,
    const struct write *own);
/* Returns true if an item that has not failed is left after a run. */
bool sync_has_untried(struct sync *);

/* ---- sync_push.c ---- */

/* Starts the writes that can start.  The run ends when none is under way. */
void sync_next(struct sync *, uint64_t now);
/* Handles the response to a write. */
void sync_told(struct write *, const char *error, uint64_t now);
/* The read of this node's rows was denied, or its response is unusable. */
void sync_unread(struct sync *, const char *error, uint64_t now);

#endif
