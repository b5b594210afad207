/*
 * Serf's tags in a member's meta: one byte ff, then a map of text to text.
 * Foreign meta is never decoded and encoded again: the order in it counts.
 */
#ifndef GOSSIPD_SWIM_TAGS_H
#define GOSSIPD_SWIM_TAGS_H

#include "common/schema/schema.h"
#include "gossipd/swim/codec.h"

#define TAGS_MAGIC 0xff

/* The value of a tag; false when it is not there. */
bool tag_get(struct span meta, const char *key, struct span *val);
bool tag_is(struct span meta, const char *key, const char *val);
bool tag_has(struct span meta, const char *key);
/* Do both have it, with one value that is not empty? */
bool tag_same(struct span meta, struct span other, const char *key);
/* A tag's value as an int.  False: the tag is missing, or no such number. */
bool tag_number(struct span meta, const char *key, int *val);
/* Calls fn for each; stops at what is malformed. */
typedef void tag_fn(struct span key, struct span val, void *arg);
void tags_each(struct span meta, tag_fn *, void *arg);

void tags_put_number(struct strmap *, const char *key, uint64_t);
void tags_encode(const struct strmap *, struct wbuf *);
void tags_decode(struct span meta, struct strmap *);
/* The map alone, as in a Member of an answer. */
void tags_copy_map(struct span meta, struct wbuf *);

#endif
