/*
 * Lists: this agent's local copies of large results, for the parts of catalogd
 * that follow the servers.  A reader receives changed rows.  It has no retry
 * loop, and does not know whether a stream or a blocking query brought them.
 * A copy is as current as a stale read.
 *
 *	list.c		which lists are followed, and with which tokens
 *	share.c		grants, which let several tokens read one copy
 *	copy.c		what the readers of one copy are told
 *	updater.c	streams and blocking queries, and their backoff
 *	rowset.c	the rows, from events and from responses
 *	kind.c		what differs between the kinds of lists
 *	channel.c	HTTP/2 and gRPC
 *	local_reads.c	blocking calls that are served from the copies
 */
#ifndef CATALOGD_MIRROR_LIST_H
#define CATALOGD_MIRROR_LIST_H

#include "common/privsep/call.h"
#include "common/types/rpc.h"

struct list_reader;
struct lists;

enum list_kind {
	LIST_SERVICE,	/* struct check_service_node: a service's instances */
	LIST_MESH,	/* the same: those that accept mesh traffic for it */
	LIST_KEYS,	/* struct dir_entry: the keys under a prefix */
	LIST_CHECKS,	/* struct health_check: those in a state, or "any" */
	LIST_NODES,	/* struct node */
	LIST_INGRESS	/* as LIST_SERVICE: its ingress gateways; no stream */
};

struct list_query {
	enum list_kind	 kind;
	bool		 external;	/* only external nodes, or all checks
					   of those */
	const char	*name;		/* the service, prefix or state */
	const char	*datacenter;	/* empty: this one */
	const char	*token;		/* the secret; empty: anonymous */
};

/* A row is borrowed for the duration of a callback. */
struct list_row {
	const uint8_t	*key;		/* unique within its list */
	size_t		 key_len;
	const uint8_t	*data;		/* msgpack; NULL: the row was removed */
	size_t		 len;
};
typedef void list_row_fn(const struct list_row *, void *arg);

/*
 * These never run from within the functions below.  Except for row(), they may
 * call any of those functions, for any reader.
 */
struct list_ops {
	/*
	 * Reports a row that is new, changed or removed.  A new reader first
	 * receives every row.  It may be NULL.
	 */
	list_row_fn	*row;
	/*
	 * Reports that the rows received so far are a state of the servers, or
	 * that a server has confirmed them again.
	 */
	void		(*current)(const struct query_meta *, void *arg);
	/*
	 * Reports that the copy is not confirmed until the next current().
	 * After a denial, its rows have been removed first.  The list retries
	 * automatically.
	 */
	void		(*failed)(enum call_status, const char *error,
			    void *arg);
	/*
	 * A quiet reader has no row(), and costs nothing when the list changes.
	 * Its current() runs only the first time, after failed(), and when
	 * list_copy_id() changes.
	 */
	bool		 quiet;
};

/* The query is copied, and the ops are borrowed. */
struct list_reader *list_follow(struct lists *, const struct list_query *,
    const struct list_ops *, void *arg);
/*
 * Follows the copy that a reader has now, and stays with it when that reader
 * moves.  The caller must end it when the last of its tokens leaves the copy.
 */
struct list_reader *list_follow_copy(const struct list_reader *,
    const struct list_ops *, void *arg);
/* NULL is fine. */
void list_unfollow(struct list_reader *);
/* Calls the function for each row, in the order of the servers' responses. */
void list_each(const struct list_reader *, list_row_fn *, void *arg);
/*
 * Sets the data of the row with that key, or NULL if there is none.  The data
 * is borrowed until the list changes.
 */
void list_read_row(const struct list_reader *, struct list_row *);
/*
 * Returns the number of the copy that the reader has, which is never 0 and
 * never reused.  Readers with the same number see the same rows.  If it
 * changes, current() or failed() is called.
 */
uint64_t list_copy_id(const struct list_reader *);
/*
 * Reads the list again without waiting for a change.  The next current() or
 * failed() of each of its readers comes from a request that starts after this.
 */
void list_refresh(struct list_reader *);
/* Ends every backoff, because a server has come back. */
void lists_retry(struct lists *);

#endif
