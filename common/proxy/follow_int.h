/*
 * The structs and functions that the files of the follower share; see follow.h.
 */
#ifndef COMMON_PROXY_FOLLOW_INT_H
#define COMMON_PROXY_FOLLOW_INT_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "common/base/limit.h"
#include "common/base/rng.h"
#include "common/privsep/log_budget.h"
#include "common/proxy/filters.h"
#include "common/proxy/follow.h"
#include "common/query/query_loop.h"

/*
 * The limit on the failover targets of all upstreams from one service to one
 * destination.  Each destination has its own, because it writes the resolver.
 */
#define FAILOVER_MAX	2048

struct feed {
	TAILQ_ENTRY(feed)	 entry;
	LIST_ENTRY(feed)	 user_entry;	/* in the users of its source */
	struct followers	*group;
	struct follower		*follower;	/* NULL if the feed is shared */
	struct source		*source;	/* the source that it is in */
	struct feed_request	 request;
	struct sidecar_upstream	*upstream;	/* in the state, or NULL */
	struct upstream_target	*target;	/* its target there, or NULL */
	struct ev_timer		*timer;		/* NULL for a subscription */
	void			*handle;	/* the running request */
	char			*problem;	/* the last error, or NULL */
	struct query_loop	 loop;
	size_t			 skipped;	/* counts omitted targets */
	struct limit_share	 failovers;
	bool			 running;
	bool			 known;	/* It has had a result or a denial. */
	bool			 denied;	/* It was denied last time. */
	bool			 revokes;	/* The denial revokes it. */
	bool			 chainless;	/* the servers give no chain */
};

/*
 * The newest intentions of a service that any token has read.  The servers give
 * every token either all of them or none.
 */
struct intention_table {
	RB_ENTRY(intention_table) entry;
	char			*service;
	struct sidecar_rows	 content;
	uint64_t		 index, history_id;
	size_t			 refs;	/* the number of sources that use it */
	bool			 unsent;	/* the content has changed */
	bool			 filled;	/* it was sent at least once */
};

/*
 * A request for intentions or for a chain, with one token.  The feeds of the
 * followers are its users, and make no requests themselves.
 */
struct source {
	RB_ENTRY(source)	 entry;
	struct feed		 feed;
	LIST_HEAD(, feed)	 users;
	char			*token;
	/* The name and the datacenter, and what a chain resolves them to. */
	struct sidecar_upstream	 resolved;
	struct intention_table	*table;		/* NULL for a chain */
	char			*protocol;	/* of a FEED_PROTOCOL, or NULL */
	uint64_t		 began_index;	/* table index at the request */
	bool			 permitted;	/* It may use the table. */
};

struct follower {
	LIST_ENTRY(follower)	 entry;
	struct followers	*group;
	struct sidecar		 state;		/* without the roots */
	struct sidecar		 reported;	/* last passed to changed() */
	char			*token;
	struct fair_item	 turn;	/* its entry in the queue `changed` */
	TAILQ_HEAD(feed_list, feed) feeds;	/* all but the roots */
	struct source		*intentions;	/* NULL if it does not listen */
	struct destinations	*destinations;	/* NULL unless transparent */
	bool			 allowed;
	bool			 lost_table;	/* The loss is unreported. */
};

struct followers {
	struct follower_ops	 ops;
	void			*arg;
	struct ev		*ev;
	char			*node, *datacenter;
	struct rng		 rng;
	LIST_HEAD(, follower)	 members;
	struct fair_queue	*changed;	/* those changed, by service */
	struct ev_job		*job;	/* reports the changed members */
	struct ev_timer		*pause;		/* runs during congestion */
	struct feed		 roots_feed;	/* runs if there are members */
	char			*roots, *trust_domain;
	struct strs		 peer_domains;
	RB_HEAD(feed_sources, source) sources;
	RB_HEAD(intention_tables, intention_table) tables;	/* by service */
	struct subset_filters	 filters;
	struct limit		*failovers;
	uint64_t		 last_table;	/* the highest number so far */
	/* Some member may have lost its table. */
	bool			 lost_table;
};

RB_PROTOTYPE(feed_sources, source, entry, compare_sources)
RB_PROTOTYPE(intention_tables, intention_table, entry, compare_services)

/* ---- follow.c ---- */

/* The arguments must outlive the feed. */
void follower_add_feed(struct follower *f, enum feed_kind kind,
    struct sidecar_upstream *upstream, struct upstream_target *target);
void follower_remove_feed(struct follower *f, struct feed *feed);

/* ---- follow_report.c ---- */

void followers_report_losses(struct followers *group);
void followers_send_table(struct followers *group,
    struct intention_table *table);
bool follower_is_revoked(const struct follower *f);
void follower_report(struct follower *f);
void followers_report_changes(void *arg);
void follower_mark_changed(struct follower *f);
void follower_mark_lost(struct follower *f);

/* ---- follow_feed.c ---- */

/* Returns the feed that makes the requests for this one. */
const struct feed *feed_origin(const struct feed *feed);
/* A shared feed logs as its first user. */
LOG_FMT(3, 4) void feed_log(const struct feed *feed, enum log_level level,
    const char *fmt, ...);
/* The feed has its request, and its follower unless it is shared. */
void follow_feed_start(struct feed *feed, struct followers *group);
void follow_feed_stop(struct feed *feed);
void follow_feed_refresh(struct feed *feed);

/* ---- follow_source.c ---- */

void followers_release_targets(struct followers *group,
    struct upstream_target_vec *targets);
void source_join(struct feed *feed, struct followers *group);
void source_leave(struct feed *feed);

/* ---- follow_targets.c ---- */

/* Gives an upstream the targets of its source, as far as the limit allows. */
void feed_on_resolved(void *arg);
void source_resolve(struct source *source, const struct chain *chain);
/* Leaves one target, which has no service and no instances. */
void source_deny(struct source *source);

/* ---- follow_virtual.c ---- */

/* These do nothing unless the sidecar is transparent. */
void destinations_start(struct follower *);
void destinations_inherit(struct follower *, const struct follower *former);
void destinations_stop(struct follower *);
/* These take the outcome of a FEED_POLICY or a FEED_ADDRESS. */
void destinations_result(struct feed *, const struct virtual_response *);
void destinations_failed(struct feed *);
/*
 * Adds the virtual upstreams to a shallow copy of the follower's state.  The
 * caller frees the array of upstreams, but not its contents.
 */
void destinations_describe(const struct follower *, struct sidecar *);

#endif
