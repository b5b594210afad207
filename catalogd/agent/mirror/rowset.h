/*
 * A row set holds the rows of one list, encoded and in the servers' order.  It
 * collects a snapshot, an event or a response beside them, and applies that in
 * one step.  This module has no clock and does no I/O.
 */
#ifndef CATALOGD_MIRROR_ROWSET_H
#define CATALOGD_MIRROR_ROWSET_H

#include <bsd/sys/tree.h>

#include "catalogd/agent/mirror/kind.h"

struct filter;

#define ROWSET_TAG_SLOTS 64	/* the bits of a uint64_t */

struct rowset_rows {
	RB_HEAD(rowset_tree, rowset_row) tree;
	size_t		 n;
	size_t		 bytes;		/* of memory */
	uint64_t	 digest;	/* valid in a stream */
};

/* What has arrived, but is not applied yet. */
struct rowset_input {
	struct rowset_rows rows;
	struct stream_summary summary;
	uint64_t	 index;
	bool		 whole;		/* the rows replace all others */
};

/* Start with a zeroed struct, and set the kind.  Other modules only read it. */
struct rowset {
	enum list_kind	 kind;
	bool		 live;		/* the stream's snapshot has ended */
	struct rowset_rows rows;
	struct stream_summary summary;	/* of the last snapshot or response */
	uint64_t	 index;		/* 0: it has no rows yet */
	struct rowset_input input;
	/* By the hash of a tag: when an instance with it last changed. */
	uint64_t	 tag_change[ROWSET_TAG_SLOTS];
};

enum rowset_step {
	ROWSET_INVALID,		/* malformed, or out of order */
	ROWSET_INCOMPLETE,	/* more events have to follow */
	ROWSET_COMPLETE,	/* the input can be applied */
	ROWSET_DIFFERENT	/* the stream has resumed from other rows */
};

/* Removes all rows, and reports each to the function unless that is NULL. */
void rowset_clear(struct rowset *, list_row_fn *, void *arg);
/* Gives an empty row set the rows and the index of another. */
void rowset_copy(struct rowset *, const struct rowset *from);
/* Drops the input, and ends the stream if there is one.  The rows stay. */
void rowset_pause(struct rowset *);
/* Prepares for a stream.  If it is to resume, this fills in the request. */
void rowset_subscribe(struct rowset *, bool resume, struct subscribe_request *);
/* Adds an encoded event to the input. */
enum rowset_step rowset_take_event(struct rowset *, const uint8_t *, size_t);
/*
 * Makes an RPC response the input.  Returns 0 with its metadata, which has no
 * strings, or -1 if it is malformed.
 */
int rowset_take_response(struct rowset *, const uint8_t *, size_t,
    struct query_meta *);
/*
 * Applies a complete input, and reports the rows that it changes.  Returns true
 * if there were any.  The input of a stream makes the row set live.
 */
bool rowset_apply(struct rowset *, bool streamed, list_row_fn *, void *arg);

void rowset_each(const struct rowset *, list_row_fn *, void *arg);
/* As list_read_row(). */
void rowset_read_row(struct rowset *, struct list_row *);
/*
 * Reports the changes that lead from one row set to the other, unless the
 * function is NULL.  Returns true if there are any.
 */
bool rowset_compare(const struct rowset *from, const struct rowset *to,
    list_row_fn *, void *arg);

/* The conditions of a request.  Each pointer may be NULL. */
struct rowset_match {
	const struct service_request	*instances;	/* tags and metadata */
	const struct filter		*filter;
};

/* Returns true if the result of a blocking query may have changed. */
bool rowset_has_news(const struct rowset *, const struct rowset_match *,
    uint64_t index);
/*
 * Appends the response of the list's RPC method, with the row set's index.
 * Returns 0, or -1 if the filter is too expensive or the response does not fit.
 */
int rowset_respond(const struct rowset *, const struct rowset_match *,
    const struct query_meta *, struct wbuf *);

#endif
