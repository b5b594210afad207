/*
 * A call of an Agent.* method, and the state of one whose response is deferred.
 */
#ifndef CATALOGD_AGENT_API_REQUEST_H
#define CATALOGD_AGENT_API_REQUEST_H

#include <bsd/sys/queue.h>

#include "catalogd/agent/api/api.h"
#include "catalogd/agent/api/stray_heartbeats.h"
#include "catalogd/agent/api/user_event.h"
#include "catalogd/agent/api/waits.h"
#include "common/base/duration.h"

#define API_WAIT_MAX_NS	(600 * NS_PER_S)

/*
 * A call that waits: for a change, until a time, or for another call.
 *
 *	api_wait() --- over() ---> judged again --- answer() ---> gone
 *	               no: stays   servers are being asked: stays
 *	                           refused: the error is the answer
 *
 * over() runs only at the deadline, and when the wait's topic is woken (waits.h).
 */
struct agent_wait {
	struct wait_entry	 entry;
	const struct wait_kind	*kind;
	struct agent_api	*api;
	uint64_t		 until;		/* see wait_set_deadline() */
	call_fn			*fn;
	void			*arg;
	void			*call;		/* an RPC, cancelled with it */
	const struct acl	*acl;		/* the caller's, referenced */
	char			*secret;
	bool			 reads;		/* Authorize it again later. */
};

/* A method's own struct for a wait begins with a struct agent_wait. */
struct wait_kind {
	size_t	 size;
	/* If this is NULL, the wait lasts until `until`. */
	bool	(*over)(void *wait, uint64_t now);
	/* It calls api_resume(), or sets a later deadline. */
	void	(*answer)(void *wait, uint64_t now);
	void	(*clear)(void *wait);			/* may be NULL */
};

struct agent_api {
	struct agent		*agent;
	struct agent_api_ops	 ops;
	struct waits		 waits;
	uint64_t		 ports_seen;	/* ports_changes() at the last run */
	struct changes		*changes;
	struct write_order	*order;
	struct leaves		*leaves;
	struct defaults_queries	*defaults;
	struct shared_copies	*copies;
	bool			 has_shared;	/* that key is or was set */
	struct stray_heartbeats	 strays;
	struct user_events	 events;
	struct msg_check_runs	 runs;		/* while a call waits */
	uint64_t		 runs_gen;	/* counts checkd's responses */
	uint32_t		 dns_id;	/* the last ID for dnsd */
};

struct api_request {
	struct agent_api	*api;
	void			*body;	/* by the method's schema */
	struct schema		*schema;
	size_t			 len;	/* of the encoded body */
	const struct agent_caller *caller;	/* NULL: it has waited */
	const struct acl	*acl;	/* the caller's permissions */
	uint64_t		 now;
	call_fn			*fn;
	void			*arg;
	struct agent_wait	*wait;	/* set if the response waits */
	char			*owner;	/* of the items that it writes */
	struct agent_error	 err;
};

void api_answer(struct api_request *, struct schema *, const void *obj);
void api_error(struct api_request *);		/* Responds with r->err. */
/* Returns the method's own struct, which is zeroed. */
void *api_wait(struct api_request *, const struct wait_kind *, uint64_t until);
/* Has the caller's permissions checked again before the response. */
void api_judge_again(struct agent_wait *, const struct api_request *);
/* Ends a wait, and fills in the request that must now get its response. */
void api_resume(struct agent_wait *, uint64_t now, struct api_request *);

/* registrations.c */
/* Copies a service into the form of the agent's API.  The caller clears out. */
void agent_service_of(const struct node_service *, struct agent_service *out);
/* Returns the ContentHash of that form, which the caller frees. */
char *agent_service_hash(const struct agent *, const struct node_service *);

/* content_hash.c */
uint64_t content_hash(const struct agent_service *, const char *version);

/*
 * One handler for each method.  0: it has answered, or api_wait() will; -1: the
 * error is set.
 */
#define BY_AGENT(id, ...) int on_##id(struct api_request *);
#include "common/privsep/method.def"

#endif
