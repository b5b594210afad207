/*
 * The reply that an RPC method builds: a MessagePack body or an error.
 *
 * A zeroed struct reply is an empty one.  The dispatcher fills in the inputs,
 * the method writes the outputs, and call_end() sends and clears the reply.
 */
#ifndef CATALOGD_SERVER_CORE_REPLY_H
#define CATALOGD_SERVER_CORE_REPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/acl/acl.h"
#include "common/base/buf.h"
#include "common/base/refbuf.h"
#include "common/filter/filter.h"

struct query_meta;
struct schema;
struct server_call;

/* Replaces a secret that the caller may not see. */
#define SECRET_HIDDEN		"<hidden>"

/* The first permission that the caller lacked, for the log. */
struct missing {
	bool			 is;		/* the other fields are set */
	bool			 is_error;	/* it set the reply's error */
	bool			 is_asked;	/* no stored row decided it */
	enum acl_resource	 resource;
	enum acl_access		 access;
	char			 name[128];	/* truncated if longer */
};

/* The position of one row in an encoded list; see result_rows.h. */
struct listed_row {
	const void	*of;		/* the store's row, which may have been
					   freed: only compare this pointer */
	uint32_t	 at, len;	/* bytes; len is 0 for a hidden row */
};
struct listed {
	struct listed_row	*item;
	size_t		 n;
	bool		 set;
	uint64_t	 applied;	/* store_applied() when it was built */
	const struct shared *answer;	/* the bytes that the rows are in */
};

struct reply {
	/* Inputs, all borrowed. */
	bool		 lean;		/* omit unset fields */
	struct filter	*filter;	/* the filter expression, or NULL */
	const struct acl *acl;		/* the caller's permissions, or NULL if
					   none are checked */
	bool		 rows;		/* omit rows that acl may not read */
	const struct listed *before;	/* the previous result of the same
					   request, or NULL */
	uint64_t	 delta_base;	/* that result's number, or 0 */
	struct server_call *call;	/* write(), done(): for its job */

	/* Outputs, owned by the reply. */
	struct wbuf	 body;
	struct shared	*shared;	/* replaces body once it is shared */
	char		*error;		/* if set, the body is not sent */
	char		*author;	/* write(): for the audit log, if the
					   caller has no token; see audit.h */
	struct listed	 listed;	/* the rows of this result */
	struct wbuf	 delta;		/* from before to this result; see
					   common/base/delta.h */
	struct missing	 missing;
	bool		 filter_ran_out; /* that is the cause of the error */
	bool		 failover;	/* read(): try other datacenters */
	const char	*later;		/* hold the call and run it again; this
					   static text is its timeout error */
	/*
	 * write(): the call's job is in progress.  The call is held without a
	 * time limit, and the job must move it to CALL_QUEUED if it is in
	 * CALL_HELD.  It can also run again before that.
	 */
	bool		 waits;
};

/* Copies a struct query_meta into the fields that start a read's result. */
#define META_PUT(a, m) do {						\
	(a)->index = (m)->index;					\
	(a)->history_id = (m)->history_id;				\
	(a)->acl_version = (m)->acl_version;				\
	(a)->last_contact = (m)->last_contact;				\
	(a)->known_leader = (m)->known_leader;				\
	(a)->consistency_level = (m)->consistency_level;		\
} while (0)

/*
 * For a result that is encoded by hand: begins a map of n fields and those of
 * QUERY_META, and writes the latter up to Index.
 */
void reply_begin_map(struct reply *, const struct query_meta *, size_t n);
/* Frees the outputs.  The reply cannot be used afterwards. */
void reply_clear(struct reply *);
/* Sets the error, cut to 1,023 bytes, unless one is already set. */
void reply_error(struct reply *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/*
 * Adds "ResultsFilteredByACLs" to the map that the body begins with.  It goes
 * first, because some results end with a list that is still being written.
 */
void reply_mark_filtered(struct reply *);
/* Makes the body an empty map. */
void reply_empty(struct reply *);
/*
 * Encodes a struct as the body, without the rows that the permissions or the
 * filter exclude.  The struct is modified meanwhile and then restored.  Sets
 * the error if the filter takes too much work.
 */
void reply_schema(struct reply *, struct schema *, void *);
/* The same, but fn writes the body from the struct with the remaining rows. */
typedef void reply_fn(struct reply *, struct schema *, const void *);
void reply_visible(struct reply *, struct schema *, void *, reply_fn *fn);
/* Appends a struct to the body as it is, whatever the permissions. */
reply_fn reply_encode;
/*
 * Code that calls filter_match() itself calls these before and after, to limit
 * the work.  They set the error and return false if the limit is exceeded.
 */
bool reply_filter_begin(struct reply *, size_t rows);
bool reply_filter_end(struct reply *);

#endif
