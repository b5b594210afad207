/*
 * The limit on the copies of tags.  Each check has a copy of its service's
 * tags, so a small request could otherwise fill every server's memory.
 */
#ifndef COMMON_MODEL_TAG_COPIES_H
#define COMMON_MODEL_TAG_COPIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct strs;

#define QUOTA_COPIED_TAGS	(1u << 17)
#define QUOTA_COPIED_BYTES	(8u << 20)

/* The format and the arguments of the refusal. */
#define TAG_COPIES_ERROR						\
	"the request is too large with the copies of the service's tags " \
	"in each check (limit: %u tags and %u bytes); send fewer checks " \
	"at once, or fewer tags", QUOTA_COPIED_TAGS, QUOTA_COPIED_BYTES

/* The copies of one request so far.  Begin with zeroes. */
struct quota_copies {
	uint64_t	tags, bytes;
};

/* Adds the copies for some checks, or returns false if they do not fit. */
bool tag_copies_add(struct quota_copies *, const struct strs *tags,
    size_t checks);

#endif
