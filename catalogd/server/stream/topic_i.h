/*
 * The inside of topics, for topic.c, subscriber.c, start.c and publish.c.
 */
#ifndef CATALOGD_SERVER_STREAM_TOPIC_I_H
#define CATALOGD_SERVER_STREAM_TOPIC_I_H

#include "catalogd/server/stream/topic.h"

/*
 * A row as the subscribers of a topic know it.  A topic has every row that one
 * of them may read, and encodes no other.
 */
struct topic_row {
	RB_ENTRY(topic_row)	 entry;
	STAILQ_ENTRY(topic_row)	 touched_entry;
	struct row_names	 names;		/* in text */
	char			*text;
	struct shared		*update;	/* NULL: not published yet */
	uint64_t		 digest;	/* of the update */
	enum stream_kind	 kind;
	bool			 touched;
};

/* A list in one form of the wire. */
struct topic {
	RB_ENTRY(topic)		 entry;
	STAILQ_ENTRY(topic)	 touched_entry;
	struct topics		*topics;
	char			*name;
	RB_HEAD(topic_rows, topic_row) rows;
	STAILQ_HEAD(, topic_row) touched;
	LIST_HEAD(, subscriber)	 subscribers;
	enum subscribe_topic	 number;
	enum stream_kind	 kind;
	bool			 busy;		/* it must not be freed yet */
	bool			 too_large;	/* a row is missing */
};

/* All grants subscribe to one topic with this number, which has no rows. */
#define TOPIC_GRANTS ((enum subscribe_topic)0)

RB_PROTOTYPE(topic_tree, topic, entry, topic_cmp)
RB_PROTOTYPE(topic_rows, topic_row, entry, row_cmp)

/* Returns false for Consul's topics. */
bool topic_is_ours(const struct topic *);
/* Returns the first topic at or after that number and name, or NULL. */
struct topic *topic_seek(struct topics *, enum subscribe_topic,
    const char *name);
/* Finds or adds a topic, and makes it busy until topic_release(). */
struct topic *topic_get(struct topics *, enum subscribe_topic,
    const char *name);
/* Ends the subscribers of an incomplete topic, and frees an unused one. */
void topic_release(struct topic *);
void topic_free_if_unused(struct topic *);

/* Returns the first row at or after these names, or NULL. */
struct topic_row *topic_row_seek(struct topic *, const struct row_names *);
/* Finds a row, or adds an unpublished one. */
struct topic_row *topic_row_get(struct topic *, const struct row_names *);
/* The names must differ at most in case, or in the service. */
void topic_row_rename(struct topic *, struct topic_row *,
    const struct row_names *);
/* Takes over the reference to the update, which may be NULL. */
void topic_row_set(struct topic *, struct topic_row *, struct shared *);
void topic_row_free(struct topic *, struct topic_row *);
/* Returns an update, or NULL after marking the topic as too large. */
struct shared *topic_encode(struct topic *, const struct row_ref *);
struct shared *topic_encode_removal(struct topic *, const struct row_names *);

/* Returns the bytes that count towards memory_max. */
size_t topics_used(const struct topics *);
/*
 * Drops the longest queues until the memory is within its limit.  Returns false
 * if that is not enough.
 */
bool topics_make_room(struct topics *);
/* Ends a subscriber because of the memory limit. */
void subscriber_shed(struct subscriber *);
bool subscriber_may_read(const struct subscriber *, const struct row_names *);

#endif
