/*
 * Which names there are, the view of each, and the queries that wait for it.
 * Pure: time is an argument, messages go out through ops.
 *
 *	find() ---> a view                         FOUND_VIEW
 *	       ---> the list says no, or we know   FOUND_NONE, FOUND_ABOVE
 *	       ---> WATCH, park the query          FOUND_WAIT
 *	VIEW   ---> parked queries are tried again
 *	5 s    ---> parked queries are given up    (SERVFAIL)
 *	60 s without a question ---> UNWATCH, the view is kept as an old one
 *	VIEW with a full table  ---> the same for the least recently used view
 *
 * On a server catalogd sends the list of all names, and what is not in it does
 * not exist.  On a client catalogd is asked for every unknown name, a limited
 * number at a time.  Queries for further names are parked until it is their
 * turn.  A name that does not exist is remembered briefly, and longer if there
 * are many, so that polling them does not overload the servers.
 *
 * The list has the names and ids of prepared queries, and the prefixes of
 * templates ("prefix*").  Names of another datacenter ("web dc2") are in no
 * list: catalogd is asked for each.
 *
 * The coordinates (VIEW_COORDS) only improve an answer.  If they cannot be had
 * within NAMES_STALE_MS, they are FOUND_NONE until they arrive.
 *
 * While catalogd is away, views and list stay as they are.  A view that is not
 * confirmed any more serves for as long as names_stale() says, if there is no
 * newer one.
 */
#ifndef DNSD_NAMES_H
#define DNSD_NAMES_H

#include <bsd/sys/queue.h>

#include "common/acl/acl.h"
#include "common/types/conf.h"
#include "common/types/msg.h"
#include "dnsd/answer.h"

#define NAMES_WAIT_MS 5000	/* a query waits that long for its view */
#define NAMES_IDLE_MS 60000	/* a view without questions is dropped */
#define NAMES_NONE_MS 200	/* how long "no such name" or a failure holds */
#define NAMES_NONE_EACH_MS 2	/* or this for each such name, if more */
#define NAMES_NONE_MAX_MS 1000	/* but no longer than this */
#define NAMES_UNKNOWN_MAX DNS_LOOKUPS_MAX /* asked for and not yet answered */
#define NAMES_REUSE_MS 100	/* a query this much later is a second use */
#define NAMES_NONE_MAX 4096	/* names remembered not to exist */
#define NAMES_PARKED_MAX 4096	/* queries waiting at once */
#define NAMES_TURN_MAX 3072	/* parked queries that await a lookup */
#define NAMES_KEPT_MAX 65536	/* old views, unless names_limit() is more */
#define NAMES_KEPT_BYTES (64u << 20) /* of their messages, for the disk */
#define NAMES_STALE_MS 1500	/* without news for this, an old view serves */
#define NAMES_TICK_MS 500	/* how late a waiting query may be told */
#define NAMES_SWEEP_MS 5000	/* how late an idle view may be dropped */

/* The parts of dnsd that make queries themselves. */
enum { INTERNAL_EXPLAIN = 1, INTERNAL_RESOLVE };

/* Where an answer goes. */
struct origin {
	bool		 udp;
	uint8_t		 internal;	/* INTERNAL_, or 0; conn is its ID */
	uint32_t	 socket;	/* UDP: which one; TCP: its slot */
	uint64_t	 conn;		/* TCP: number, as slots are reused */
	uint8_t		 addr[28];	/* UDP: struct sockaddr_in or _in6 */
	uint8_t		 addr_len;
	uint8_t		 local_len;	/* our address that was asked */
	uint8_t		 local[16];
	uint32_t	 ifindex;
	/* Whether the query has waited for the addresses of SRV targets. */
	enum { GLUE_NOT_AWAITED, GLUE_AWAITED, GLUE_ABANDONED } glue;
};

/* Returns the client's address, which points into the origin: 4 or 16 bytes. */
const uint8_t *origin_ip(const struct origin *, size_t *len);

struct parked {
	TAILQ_ENTRY(parked)	 name_entry, age_entry;
	struct name		*name;
	uint64_t		 since, deadline;
	struct origin		 origin;
	size_t			 len;
	uint8_t			 query[];
};
TAILQ_HEAD(parked_list, parked);

struct names_ops {
	void	(*watch)(enum view_kind, const char *name, void *arg);
	void	(*unwatch)(enum view_kind, const char *name, void *arg);
	/* Try to answer the query again, or, with `failed`, say SERVFAIL.  It
	 * is freed afterwards. */
	void	(*wake)(const struct parked *, bool failed, void *arg);
	/*
	 * Optional.  Asks catalogd to correct an old view before it serves.
	 * Returns false if that is impossible.
	 */
	bool	(*correct)(enum view_kind, const char *name, void *arg);
};

struct names;
struct names *names_new(const struct names_ops *, void *arg, uint64_t seed);
void names_free(struct names *);

enum found names_find(struct names *, enum view_kind, const char *name,
    size_t len, uint64_t now, const struct view **);
/*
 * Keeps a query until the name that names_find() last said FOUND_WAIT for is
 * known.  deadline 0: NAMES_WAIT_MS from now.  -1: too many wait already.
 */
int names_park(struct names *, const struct origin *, const uint8_t *, size_t,
    uint64_t now, uint64_t deadline);

/*
 * As names_find(), but the view is not evicted while it is watched.  Returns
 * FOUND_FAIL if the table is full of such views, or if no lookup can start now.
 */
enum found names_pin(struct names *, enum view_kind, const char *name,
    size_t len, uint64_t now, const struct view **);
void names_unpin_all(struct names *);
/* Sets the number of views that are followed at once, and evicts the excess. */
void names_limit(struct names *, size_t max, uint64_t now);
/* Evicts views until at most n names of the catalog are watched, if it can. */
void names_trim(struct names *, size_t n, uint64_t now);

/*
 * An answer for a name with dots depends on this service.  If names_find() has
 * just reported it absent, that becomes a view like any other, so that queries
 * do not wait for it, and it serves in an outage.
 */
void names_follow_absence(struct names *, const char *service, size_t len,
    uint64_t now);
/* Is that service to have a view with `absent` set if it does not exist? */
bool names_absence_wanted(struct names *, enum view_kind, const char *name);

/* Whether access control is on.  At first it is off. */
void names_use_acl(struct names *, bool);
/* Takes the permissions of DNS.  NULL: its token is denied. */
void names_set_acl(struct names *, struct acl *);
/* Returns those permissions, or NULL if ACLs are off or they are unknown. */
const struct acl *names_acl(const struct names *);
/* Would DNS see a service of that name, in any datacenter, if it existed? */
bool names_may_read(struct names *, const char *service);

/* There is a node of that name: what is above it is not denied. */
void names_node(struct names *, const char *name);

/* The list: everything between begin and end, then single changes. */
void names_begin(struct names *, bool decides);
void names_set(struct names *, enum view_kind, const char *name, bool exists);
void names_end(struct names *);
/* The link to catalogd is up again: watches each name once more. */
void names_resync(struct names *);

/* The link is down: from now on no view is confirmed. */
void names_unlinked(struct names *, uint64_t now);

/* ---- old views, from the disk or not followed any more ---- */

/* How long a view serves that is not confirmed.  At first: for ever. */
void names_stale(struct names *, uint64_t ms);
/* Sets how long dnsd answers queries without a leader.  At first: for ever. */
void names_limit_leaderless(struct names *, uint64_t ms);
/* Records whether the datacenter is without a leader. */
void names_set_leaderless(struct names *, bool, uint64_t now);
/* As names_find(), but FOUND_FAIL for a local name beyond that limit. */
enum found names_find_for_query(struct names *, enum view_kind,
    const char *name, size_t len, uint64_t now, const struct view **);
/*
 * Adds a view that was confirmed age_ms ago, and takes it.  The views that are
 * added first are dropped last.
 */
void names_keep(struct names *, enum view_kind, const char *name,
    struct view *, uint64_t age_ms, uint64_t now);

/* Gets a record of the saved cache; see keep_file.h. */
typedef void names_record_fn(const uint8_t *raw, size_t len, uint64_t age_ms,
    void *arg);
/*
 * Calls the function for each view that may be kept, with its message and how
 * long it has not been confirmed.  Those that would be dropped first come last.
 * Afterwards, exactly these views count as saved.
 */
void names_each_kept(struct names *, uint64_t now, names_record_fn *, void *);
/*
 * Calls the function with the records that bring the saved views up to date.
 * That includes the ages of the views that were confirmed within renew_ms.
 */
void names_each_change(struct names *, uint64_t now, uint64_t renew_ms,
    names_record_fn *, void *);

/*
 * A VIEW came.  Takes view (NULL: the name does not exist).  -1: nobody
 * watches that name (any more); the view is freed.
 */
int names_view(struct names *, enum view_kind, const char *name,
    struct view *view, uint64_t now);
/* Returns the view that a partial VIEW changes.  NULL: it may be behind. */
struct view *names_current(struct names *, enum view_kind, const char *name);
/* Keeps the partial message that was applied to that view. */
void names_append(struct names *, enum view_kind, const char *name,
    const uint8_t *, size_t);
/*
 * As names_view(), without a server: the view is the last one, corrected by
 * what agents know.  It serves no longer than the last one, which is what is
 * kept; frozen: servers without a leader have that, so it does not grow old.
 */
void names_corrected(struct names *, enum view_kind, const char *name,
    struct view *view, bool frozen, uint64_t now);
/* The messages of the last view (view_message.h), if kept; NULL: none. */
const uint8_t *names_last(struct names *, enum view_kind, const char *name,
    size_t *len);
/*
 * catalogd cannot answer: queries that wait fail, unless there is an old view.
 */
void names_failed(struct names *, enum view_kind, const char *name,
    uint64_t now);
/* The servers deny the query: drops the view, and fails the waiting queries. */
void names_denied(struct names *, enum view_kind, const char *name,
    uint64_t now);
/* Drops the catalog's views for which keep() is false, and returns how many. */
size_t names_prune(struct names *, bool (*keep)(const struct view *, void *arg),
    void *arg);
bool names_watched(struct names *, enum view_kind, const char *name);
/* Is the name watched, and do its queries still wait for a view? */
bool names_waiting(struct names *, enum view_kind, const char *name);
bool names_has_view(struct names *, enum view_kind, const char *name);
void names_tick(struct names *, uint64_t now);
/* Milliseconds until names_tick() is due; 0: not before the next watch. */
uint64_t names_due(const struct names *);

/*
 * Calls the function for each view, to set what depends on the configuration.
 */
void names_each(struct names *, void (*)(enum view_kind, const char *name,
    struct view *, void *arg), void *arg);

/* Does the list have all names?  On servers, once it is complete. */
bool names_decides(const struct names *);
/* Calls the function for each name on the list. */
void names_listed(struct names *, void (*)(enum view_kind, const char *name,
    void *arg), void *arg);

struct names_stats {
	size_t		listed, views, waiting, parked;
	uint64_t	evictions;
};
void names_stats(const struct names *, struct names_stats *);

/* Adds the use of NAMES_UNKNOWN_MAX and NAMES_PARKED_MAX to the report. */
struct loop_report;
void names_report(const struct names *, struct loop_report *);

#endif
