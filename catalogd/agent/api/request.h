/*
 * What agent_api.c, agent_event.c, agent_leaf.c and agent_runs.c share: one call
 * under way, and those that are answered later.
 */
#ifndef CATALOGD_AGENT_API_REQUEST_H
#define CATALOGD_AGENT_API_REQUEST_H

#include <bsd/sys/queue.h>

#include "catalogd/agent/api/api.h"
#include "catalogd/agent/api/user_event.h"
#include "common/base/duration.h"
#include "common/query/query_loop.h"
#include "common/types/connect.h"

#define API_WAIT_MAX_NS	(600 * NS_PER_S)

/*
 * A call that waits: for a change, until a time, or for another call.
 *
 *	api_wait() --- over() ---> judged again --- answer() ---> gone
 *	               no: stays   servers are being asked: stays
 *	                           refused: the error is the answer
 */
struct agent_wait {
	TAILQ_ENTRY(agent_wait)	 entry;
	struct agent_api	*api;
	uint64_t		 until;
	call_fn			*fn;
	void			*arg;
	bool			(*over)(struct agent_wait *, uint64_t now);
	/* Begins with api_resume(). */
	void			(*answer)(struct agent_wait *, uint64_t now);
	/* Its caller; acl is held. */
	const struct acl	*acl;
	char			*secret;
	bool			 reads;		/* to be judged again */
	bool			 asking;	/* what he may do */
	/* A write: whose items it waits for, or NULL for all */
	char			*owner;
	/* A durable change: its write */
	struct agent_change	*change;
	/* Agent.Service: another hash; gen is the version that had this one */
	char			*id, *hash;
	/* Agent.EventList: another index; Agent.CheckRuns: another answer */
	struct agent_event_list	 list;
	uint64_t		 gen;
	/* Agent.EventFire: the servers' answer */
	struct user_event	 event;
	void			*call;
	/* Agent.Leaf: the servers' answer, or what there is at that time */
	struct leaf_request	 leaf;
	char			*key;
	char			*root;		/* names the active root */
	uint64_t		 asked_ms, end_ms;
	bool			 coalesced;	/* another call renews it */
	char			*error;		/* of that call, or NULL */
	enum call_status	 status;	/* of that error */
};

/* The blocking query for the CA's roots, while any leaf is cached. */
struct root_watch {
	void			*call;
	struct query_loop	 loop;
	uint64_t		 next_ms;	/* AGENT_NEVER: not yet set */
};

struct agent_api {
	struct agent		*agent;
	struct agent_api_ops	 ops;
	struct user_events	 events;
	struct msg_check_runs	 runs;		/* while somebody waits */
	uint64_t		 runs_gen;	/* how often they were told */
	uint32_t		 dns_id;	/* the last ID for dnsd */
	TAILQ_HEAD(, agent_wait) waits;
	TAILQ_HEAD(leaves, leaf) leaves;	/* agent_leaf.c */
	uint64_t		 leaves_gen;	/* counts their changes */
	struct root_watch	 roots;
	TAILQ_HEAD(, defaults_owner) defaults;	/* agent_defaults.c */
	uint64_t		 defaults_gen;	/* service_gen, when reviewed */
	struct agent_change	*writing;	/* or NULL */
	struct fair_queue	*changes;	/* those that wait behind it */
	struct budget		*change_budget;
};

struct api_request {
	struct agent_api	*api;
	void			*body;	/* by the method's schema */
	struct schema		*schema;
	size_t			 len;	/* of the encoded body */
	const struct agent_caller *caller;	/* NULL: it has waited */
	const struct acl	*acl;	/* what he may do */
	uint64_t		 now;
	call_fn			*fn;
	void			*arg;
	struct agent_wait	*wait;	/* it is answered later */
	char			*owner;	/* of the items that it writes */
	struct agent_error	 err;
};

void api_answer(struct api_request *, struct schema *, const void *obj);
void api_error(struct api_request *);		/* r->err is the answer */
struct agent_wait *api_wait(struct api_request *, uint64_t until,
    bool (*over)(struct agent_wait *, uint64_t now),
    void (*answer)(struct agent_wait *, uint64_t now));
/* What he may do now counts when it is answered. */
void api_judge_again(struct agent_wait *, const struct api_request *);
/* The end of a wait: it becomes a request again, to be answered. */
void api_resume(struct agent_wait *, uint64_t now, struct api_request *);

/*
 * After a write has been applied, these answer once the servers have it, or
 * after three seconds.  The first passes on an rc of -1 and does nothing else.
 */
int api_answer_when_synced(struct api_request *, int rc);
void api_wait_until_synced(struct agent_wait *, const char *owner,
    uint64_t now);

/* agent_change.c */
struct api_change {
	/* Obeys agent->staging.  Returns 0, or -1 with the error set. */
	int		(*run)(struct api_request *);
	const char	*failure;	/* starts the error of a failed write */
};
/* Stores and then applies a request.  Returns like a handler. */
int api_change(struct api_request *, const struct api_change *);
/* The caller has gone.  Its change is still made. */
void api_change_detach(struct agent_change *);
void api_changes_init(struct agent_api *);
void api_changes_free(struct agent_api *);

/* agent_leaf.c */
void agent_leaves_init(struct agent_api *);
void agent_leaves_free(struct agent_api *);
/* Keeps the query for the roots open.  Returns when to call again. */
uint64_t agent_leaves_run(struct agent_api *, uint64_t now);

/* agent_defaults.c */
/* Starts the queries that are due.  Returns when to call again. */
uint64_t agent_defaults_run(struct agent_api *, uint64_t now);
/* Does a new proxy of this owner, or of any if NULL, await its first result? */
bool agent_defaults_pending(const struct agent_api *, const char *owner);
void agent_defaults_stop(struct agent_api *);

/* agent_api.c */
/* Copies a service into the form of the agent's API.  The caller clears out. */
void agent_service_of(const struct node_service *, struct agent_service *out);

/* content_hash.c */
uint64_t content_hash(const struct agent_service *, const char *version);

/*
 * One handler for each method.  0: it has answered, or api_wait() will; -1: the
 * error is set.
 */
#define BY_AGENT(id, ...) int on_##id(struct api_request *);
#include "common/privsep/method.def"

#endif
