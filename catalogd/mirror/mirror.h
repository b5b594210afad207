/*
 * A mirror holds the rows of one list, encoded and in the servers' order.  It
 * collects a snapshot, an event or a response beside them, and applies that in
 * one step.  This module has no clock and does no I/O.
 */
#ifndef CATALOGD_MIRROR_MIRROR_H
#define CATALOGD_MIRROR_MIRROR_H

#include <bsd/sys/tree.h>

#include "catalogd/mirror/kind.h"

struct filter;

#define MIRROR_TAG_SLOTS 64	/* the bits of a uint64_t */

struct mirror_rows {
	RB_HEAD(mirror_tree, mirror_row) tree;
	size_t		 n;
	size_t		 bytes;		/* of memory */
	uint64_t	 digest;	/* valid in a stream */
};

/* What has arrived, but is not applied yet. */
struct mirror_input {
	struct mirror_rows rows;
	struct stream_summary summary;
	uint64_t	 index;
	bool		 whole;		/* the rows replace all others */
};

/* Start with a zeroed struct, and set the kind.  Other modules only read it. */
struct mirror {
	enum list_kind	 kind;
	bool		 live;		/* the stream's snapshot has ended */
	bool		 marked;	/* the summary's filtered is known */
	struct mirror_rows rows;
	struct stream_summary summary;	/* of the last snapshot or response */
	uint64_t	 index;		/* 0: it has no rows yet */
	struct mirror_input input;
	/* By the hash of a tag: when an instance with it last changed. */
	uint64_t	 tag_change[MIRROR_TAG_SLOTS];
};

enum mirror_step {
	MIRROR_INVALID,		/* malformed, or out of order */
	MIRROR_INCOMPLETE,	/* more events have to follow */
	MIRROR_COMPLETE,	/* the input can be applied */
	MIRROR_DIFFERENT	/* the stream has resumed from other rows */
};

/* Removes all rows, and reports each to the function unless that is NULL. */
void mirror_clear(struct mirror *, list_row_fn *, void *arg);
/* Gives an empty mirror the rows and the index of another. */
void mirror_copy(struct mirror *, const struct mirror *from);
/* Drops the input, and ends the stream if there is one.  The rows stay. */
void mirror_pause(struct mirror *);
/* Prepares for a stream.  If it is to resume, this fills in the request. */
void mirror_subscribe(struct mirror *, bool resume, struct subscribe_request *);
/* Adds an encoded event to the input. */
enum mirror_step mirror_take_event(struct mirror *, const uint8_t *, size_t);
/*
 * Makes an RPC response the input.  Returns 0 with its metadata, which has no
 * strings, or -1 if it is malformed.
 */
int mirror_take_response(struct mirror *, const uint8_t *, size_t,
    struct query_meta *);
/*
 * Applies a complete input, and reports the rows that it changes.  Returns true
 * if there were any.  The input of a stream makes the mirror live.
 */
bool mirror_apply(struct mirror *, bool streamed, list_row_fn *, void *arg);
/* Sets the filtered mark of a live mirror. */
void mirror_mark(struct mirror *, bool filtered);

void mirror_each(const struct mirror *, list_row_fn *, void *arg);
/* As list_read_row(). */
void mirror_read_row(struct mirror *, struct list_row *);
/*
 * Reports the changes that lead from one mirror to the other, unless the
 * function is NULL.  Returns true if there are any.
 */
bool mirror_compare(const struct mirror *from, const struct mirror *to,
    list_row_fn *, void *arg);

/* The conditions of a request.  Each pointer may be NULL. */
struct mirror_match {
	const struct service_request	*instances;	/* tags and metadata */
	const struct filter		*filter;
};

/* Returns true if the result of a blocking query may have changed. */
bool mirror_has_news(const struct mirror *, const struct mirror_match *,
    uint64_t index);
/*
 * Appends the response of the list's RPC method, with the mirror's index.
 * Returns 0, or -1 if the filter is too expensive or the response does not fit.
 */
int mirror_respond(const struct mirror *, const struct mirror_match *,
    const struct query_meta *, struct wbuf *);

#endif
