/*
 * What views.c, which knows the names that dnsd watches, shares with the files
 * that follow them in the catalog.
 */
#ifndef CATALOGD_VIEWS_I_H
#define CATALOGD_VIEWS_I_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "catalogd/agent/views/health.h"
#include "catalogd/agent/views/said.h"
#include "catalogd/agent/views/views.h"
#include "catalogd/agent/views/views_list.h"
#include "common/base/rng.h"
#include "common/privsep/proc.h"
#include "common/query/query_loop.h"
#include "common/types/conf.h"
#include "common/types/kv_session.h"

enum follow_kind {
	/* The first four are blocking queries. */
	FOLLOW_NODE, FOLLOW_NODES, FOLLOW_VIRTUAL, FOLLOW_ADDR,
	FOLLOW_EXPLAIN, FOLLOW_QUERY, FOLLOW_COORDS, FOLLOW_ADDRESSES
};

struct view;

struct follow {
	TAILQ_ENTRY(follow)	 entry;		/* while it waits */
	struct views		*vs;
	enum follow_kind	 kind;
	struct view		*view;
	void			*call;
	bool			 waiting;
	uint64_t		 at, started;
	struct query_loop	 loop;
	enum query_order	 order;		/* FOLLOW_QUERY */
	bool			 ignores_checks;	/* the same */
	struct indexed_coordinates *coords;	/* FOLLOW_ADDRESSES */
};
TAILQ_HEAD(follows, follow);

struct view {
	RB_ENTRY(view)		 entry;
	enum view_kind		 kind;
	char			*name;
	char			*dc;		/* NULL: our own */
	struct instances	*instances;	/* of a service; otherwise: */
	struct follow		*follow;	/* reverse: FOLLOW_NODES */
	struct follow		*services;	/* reverse: FOLLOW_ADDR, while
						   no node has the address */
	uint64_t		 watchers;	/* bits of workers */
	uint64_t		 sent, failed;	/* who has it; who was told of
						   an error */
	uint64_t		 hash;		/* of the view that they have */
	/* views_alone.c: */
	struct msg_view		*base;		/* as a server said it last;
						   NULL: not corrected */
	bool			 alone;		/* no server with a leader
						   answers */
	bool			 frozen;	/* one does, without a leader */
	uint64_t		 until;		/* one does again: is corrected
						   that long; 0: that is over */
	bool			 recalled;	/* dnsd is asked for its own */
	bool			 contested;	/* reverse: has several owners */
};
RB_HEAD(view_tree, view);

struct views {
	struct views_ops	 ops;
	struct rng		 rng;
	char			*dc;
	struct view_tree	 tree;
	size_t			 n, max;
	size_t			 highest_max;	/* since the start */
	size_t			 watched[DNS_WORKERS_MAX];	/* by each */
	bool			 resized;	/* since the last trim */
	struct follows		 waiting;
	TAILQ_HEAD(, instances)	 due_lists;	/* with news to send */
	bool			 translate;	/* views_translate() */
	bool			 with_meta;	/* views_with_meta() */
	size_t			 nbase;		/* views with one */
	struct said		*said;
	struct health		*health;
	bool			 corrects;	/* views_correct() */
	bool			 guarded, acls;	/* views_guard() */
	bool			 frozen;	/* views_frozen() */
	bool			 silent;	/* see views_silent() */
	uint64_t		 release_ms;	/* set by alone_release() */
	bool			 news;		/* of agents, not looked at */
	uint64_t		 due;		/* when the next view needs no
						   correction any more */
};

int view_cmp(const struct view *, const struct view *);
RB_PROTOTYPE(view_tree, view, entry, view_cmp)

struct follow *follow_new(struct views *, enum follow_kind, struct view *);
void follow_free(struct follow *);
void follow_start(struct follow *, uint64_t now);
/* No news will come: asks from the beginning. */
void follow_lost(struct follow *);
/* Asks again without an index, so that the answer comes at once. */
void follow_again(struct follow *);
/*
 * Tells the workers that were not told yet that there is no answer.  said: who
 * has no last view either gets one for an empty one.
 */
void view_error(struct views *, struct view *, const char *error, bool said);
/* Sends a view to the workers that do not have it yet. */
void view_tell(struct views *, struct view *, const struct msg_view *);
/* A server has said what the view is.  Takes what the message holds. */
void view_send(struct views *, struct view *, uint64_t index,
    struct msg_view *);
/* The view cannot be confirmed, or the servers deny it. */
void view_failed(struct views *, struct view *, const char *error);
/* Reports an error that says that the token of DNS does not exist. */
void view_check_token(struct views *, const struct view *, const char *error);
/* Gives an instance of another datacenter its WAN addresses, if configured. */
void view_translate(const struct views *, struct check_service_node *);
/* Returns the least time between two updates of a view with n entries. */
uint64_t view_gap_ms(size_t n);

/* views_alone.c */
/* Returns true if every worker has the view, and gossip does not affect it. */
bool alone_is_idle(const struct views *, const struct view *);
/* There is no answer: tells what agents know, or the error. */
void alone_failed(struct views *, struct view *, const char *error);
/* If the servers are silent, makes alone_run() release the waiting workers. */
void alone_release(struct views *);
/* A server has denied the query: there is nothing left to correct. */
void alone_denied(struct views *, struct view *, const char *error);
/* A server has answered with m, which is corrected if that is needed. */
void alone_answered(struct views *, struct view *, struct msg_view *m);
void alone_forget(struct views *, struct view *);
/* Tells what is due.  Returns when it is to be called again. */
uint64_t alone_run(struct views *, uint64_t now);

#endif
