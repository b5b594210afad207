/*
 * The state that list.c, share.c and copy.c have in common.
 *
 * A list has a user for each token that follows it.  A user reads one copy: its
 * own, or the list's shared one.  A copy is an updater and those who read it.
 */
#ifndef CATALOGD_MIRROR_LIST_INT_H
#define CATALOGD_MIRROR_LIST_INT_H

#include <bsd/sys/tree.h>

#include "catalogd/agent/mirror/list_table.h"

struct list_reader {
	TAILQ_ENTRY(list_reader) entry;		/* in its copy */
	TAILQ_ENTRY(list_reader) due_entry;	/* if fresh or ended */
	LIST_ENTRY(list_reader)	 user_entry;
	struct list_user	*user;		/* NULL: it follows a copy */
	struct copy		*copy;
	const struct list_ops	*ops;		/* NULL: it has ended */
	void			*arg;
	bool			 quiet;		/* as in its ops */
	bool			 fresh;		/* it has had no rows yet */
	bool			 confirmed;	/* current() was its last */
};
TAILQ_HEAD(list_readers, list_reader);

enum copy_state { COPY_UNKNOWN, COPY_CURRENT, COPY_FAILED };

struct copy {
	TAILQ_ENTRY(copy)	 due_entry;	/* if due */
	struct list		*list;
	struct list_user	*owner;		/* NULL: shared, or left */
	struct updater		*updater;
	uint64_t		 id;
	size_t			 nusers;
	size_t			 nreaders;	/* that have not ended */
	struct list_readers	 readers, quiet;
	TAILQ_HEAD(, list_waiter) waiters;
	uint64_t		 min_index;	/* for taking waiters */
	struct query_meta	 meta;		/* if COPY_CURRENT */
	char			*error;		/* if COPY_FAILED */
	enum call_status	 status;
	enum copy_state		 state;
	bool			 quiet_due;	/* some are not confirmed */
	bool			 due;		/* it may be unused */
};

struct list_user {
	RB_ENTRY(list_user)	 entry;
	LIST_ENTRY(list_user)	 candidate_entry;
	struct list		*list;
	char			*token;
	struct copy		*copy;
	LIST_HEAD(, list_reader) readers;
	size_t			 nwaiters;
	struct ev_timer		*unused;	/* NULL: never had waiters */
	struct ev_timer		*ask;		/* for a grant; may be NULL */
	struct channel_call	*grant;		/* NULL: none is requested */
	struct stream_summary	 summary;	/* of the grant */
	uint64_t		 acl_version;	/* of its last live grant */
	void			*check;		/* of that; NULL: no call */
	unsigned		 failures;	/* of grants, in a row */
	bool			 granted;	/* the grant is live */
	bool			 active;	/* had a reader or a waiter */
	bool			 large;
	bool			 streamed;	/* counted in nstreamed */
};

struct list {
	RB_ENTRY(list)		 entry;
	struct lists		*all;
	struct list_query	 query;		/* owned, without a token */
	RB_HEAD(list_users, list_user) users;
	size_t			 nactive;	/* of them */
	size_t			 ncopies;
	struct copy		*shared;	/* NULL: none */
	/* The users that have a grant, but still read their own copy. */
	LIST_HEAD(, list_user)	 candidates;
	size_t			 nlapsed;	/* share it without a grant */
	size_t			 nchecks;	/* users with a check */
	uint64_t		 checked_index;	/* what those are for, or 0 */
	unsigned		 nprobes;	/* see share_accept() */
};

struct lists {
	struct updaters		 updaters;
	RB_HEAD(list_tree, list) tree;
	char			*datacenter;
	size_t			 large;
	size_t			 nstreamed;	/* of LISTS_STREAMED_MAX */
	uint64_t		 refused;	/* because of that limit */
	uint64_t		 updates;	/* from streams to readers */
	uint64_t		 last_id;	/* of a copy */
	/* What must not happen within a caller's call waits for the job. */
	struct list_readers	 due_readers;
	TAILQ_HEAD(, copy)	 due_copies;
	struct ev_job		*job;
	bool			 streams;
};
RB_PROTOTYPE(list_users, list_user, entry, user_cmp)

/* ---- list.c ---- */

/* Decides whether a user's list is streamed, and whether it may be shared. */
void list_review_user(struct list_user *);

/* ---- copy.c ---- */

/* The owner is NULL for a shared copy.  The rows to start with may be NULL. */
struct copy *copy_new(struct list *, struct list_user *owner,
    const struct rowset *);
void copy_free(struct copy *);
bool copy_is_shared(const struct copy *);
bool copy_is_unused(const struct copy *);
struct rowset *copy_rowset(const struct copy *);
/* Sets the updater's mode.  Call it when its users or readers have changed. */
void copy_review(struct copy *);
void copy_add_reader(struct copy *, struct list_reader *);
void copy_remove_reader(struct list_reader *);
/* Gives a fresh reader the rows and the state of its copy. */
void copy_greet(struct list_reader *);
/* Notifies the waiters of one user, or all of them if that is NULL. */
void copy_notify(struct copy *, const struct list_user *, enum update_news);
/* Gives a user another copy, and reports the difference to its readers. */
void copy_move_user(struct list_user *, struct copy *);

/* ---- share.c ---- */

/* Has a user ask for a grant if it may share the list, and else give it up. */
void share_review(struct list_user *);
/* Ends the grant of a user that is about to be freed. */
void share_forget(struct list_user *);
/* Ends a user's grant, and asks for it again. */
void share_doubt(struct list_user *);
/* Moves a candidate to the shared copy, unless its own is more recent. */
void share_admit(struct list_user *);
void share_admit_all(struct list *);
/* Lets the candidates fill their own copies, as the shared one has failed. */
void share_failed(struct list *);
/* Removes the user whose token a server has rejected from the shared copy. */
void share_denied(struct list *);
/* These are the updater_ops of a shared copy. */
const char *share_token(struct list *);
bool share_prepare(struct list *);
bool share_accept(struct list *, const struct query_meta *);

#endif
