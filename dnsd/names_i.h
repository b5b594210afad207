/*
 * Inside of names: the entry and the table (names.c), the list of names
 * (names_list.c), time, eviction and views of before (names_time.c), and what
 * the saved cache has of them (names_saved.c).
 */
#ifndef DNSD_NAMES_I_H
#define DNSD_NAMES_I_H

#include <bsd/sys/tree.h>

#include "dnsd/above.h"
#include "dnsd/names.h"

enum name_state {
	NAME_IDLE,	/* listed, nothing more */
	NAME_WAITING,	/* WATCH sent, no VIEW yet */
	NAME_LIVE,	/* watched, and there is a view */
	NAME_KEPT,	/* not watched; the last view is kept */
	NAME_NONE	/* not found within NAMES_NONE_MAX_MS */
};

/* Views in the order of their eviction. */
struct name_queue {
	RB_HEAD(name_tree, name) tree;
	size_t			 n;
};

/* A query reads only the members from `next` on. */
struct name {
	RB_ENTRY(name)		 queue_entry;
	struct name_queue	*queue;		/* NULL: it cannot be evicted */
	uint64_t		 queued_ms, queued_seq;	/* its place there */
	uint64_t		 correcting_ms;	/* of ops->correct(), or 0 */
	bool			 reused;	/* queried more than once */
	bool			 pinned;	/* names_pin() */
	bool			 saved;		/* the disk has a view of it */
	size_t			 saved_len;	/* it has this much of view->raw */
	struct name		*next;		/* in its bucket */
	TAILQ_ENTRY(name)	 entry;		/* in the list of its state */
	struct view		*view;		/* or NULL */
	struct parked_list	 parked;
	uint64_t		 used;		/* when it was last asked for */
	uint64_t		 asked;		/* when WATCH went out */
	uint64_t		 unsure;	/* when it was last confirmed; 0:
						   it is current */
	uint64_t		 aged;		/* ms unconfirmed before `unsure` */
	bool			 old;		/* it was not followed for a
						   while, and may be wrong */
	uint64_t		 hash;
	enum view_kind		 kind;
	enum name_state		 state;
	uint32_t		 list;		/* the last one that had it */
	uint16_t		 len;
	bool			 failed;	/* NAME_NONE: nobody could say */
	bool			 absence_wanted; /* names_follow_absence() */
	char			 text[];	/* folded, NUL, spelled, NUL */
};
TAILQ_HEAD(name_list, name);

struct names {
	struct name		**bucket;
	size_t			  nbuckets, n;
	struct name_list	  live, none, waiting, kept;
	size_t			  nlive, nnone, nwaiting, nkept;
	size_t			  nlisted, nparked;
	size_t			  ntemplates;	/* "prefix*" in the list */
	uint64_t		  stale_ms;	/* a view serves unconfirmed */
	uint64_t		  max_leaderless_ms;
	uint64_t		  leaderless_since;
	bool			  leaderless;
	size_t			  raw_bytes;	/* of views that may be kept */
	bool			  linked;	/* catalogd is there */
	bool			  changed;	/* a view may be unsaved */
	SLIST_HEAD(, removal)	  removals;	/* of saved views; unsaved */
	struct parked_list	  age;		/* all parked queries */
	struct name		 *wanted;	/* of the last FOUND_WAIT */
	const struct parked	 *resumed;	/* the query being woken */
	struct name		 *turn;		/* has no text; queries are parked
						   here until a lookup can start */
	size_t			  nturn;	/* counts those queries */
	bool			  decides;	/* the list has all names */
	bool			  coming;	/* between begin and end */
	bool			  will_decide;	/* decides, after the end */
	uint64_t		  swept;	/* when views were dropped */
	uint32_t		  list;		/* number of the current one */
	uint64_t		  seed;
	struct above		  above;	/* nodes and prepared queries */
	struct above		  services_above;	/* listed services */
	struct acl		 *acl;		/* names_set_acl() */
	bool			  use_acl, acl_known;
	const struct names_ops	 *ops;
	void			 *arg;
	struct name_queue	  once, reused;	/* live and not pinned */
	size_t			  max, npinned;
	size_t			  nwatched;	/* at catalogd */
	uint64_t		  seq, evictions;
	uint64_t		  refused_lookups, refused_parks;
};

/* Can queries be answered without this view? */
static inline bool
name_optional(const struct name *e)
{
	return e->kind == VIEW_COORDS;
}

/* names.c */
struct name *table_get(const struct names *, enum view_kind, const char *,
    size_t len);
/* Adds an entry; catalogd is sent the name as spelled. */
struct name *table_add(struct names *, enum view_kind, const char *folded,
    size_t len, const char *spelled);
struct name *name_by_text(struct names *, enum view_kind, const char *);
/* Folds a name; its length, or 0 if it is too long for a question. */
size_t name_fold(const char *, char out[DNS_NAME_MAX + 1]);
void name_set_state(struct names *, struct name *, enum name_state);
/* Takes the view. */
void name_set_view(struct names *, struct name *, struct view *);
/* Frees the entry if nothing holds it any more. */
void name_release(struct names *, struct name *);
void name_stop_watch(struct names *, struct name *, enum name_state);
void name_unpark(struct names *, struct parked *, bool failed);
void name_wake_all(struct names *, struct name *, bool failed);
/* Wakes the queries that wait for their turn, while lookups can start. */
void names_take_turns(struct names *);

/* names_list.c */
bool name_listed(const struct names *, const struct name *);
/* Does the list say that the name does not exist?  e: its entry, or NULL. */
bool names_deny(const struct names *, enum view_kind, const struct name *,
    const char *name, size_t len);

/* names_saved.c */
/* Call this before the entry gets that view, which may be NULL. */
void name_note_replacement(struct names *, struct name *, const struct view *);
/* Notes that the entry has no view to save any more. */
void name_note_removal(struct names *, struct name *);
void names_clear_removals(struct names *);

/* names_time.c */
/* Returns the milliseconds since the view was last confirmed. */
uint64_t name_age(const struct name *, uint64_t now);
/* May answers be made from the view now? */
bool name_usable(const struct names *, const struct name *);
/* Has it been unconfirmed for longer than a view may serve? */
bool name_too_old(const struct names *, const struct name *, uint64_t now);
/* From now on the view is not confirmed, and serves until it is too old. */
void name_unsure(struct names *, struct name *, uint64_t now);
/* Makes a watched name NAME_LIVE.  That can evict and free other entries. */
void name_go_live(struct names *, struct name *, uint64_t now);
/* Takes a name that is no longer watched out of the order of eviction. */
void name_dequeue(struct names *, struct name *);
/* Tries to make room for a view's message that is not yet counted. */
bool names_make_room(struct names *, const struct view *);

#endif
