/*
 * Commands that Consul split for its log, put together again.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_CONSUL_CHUNKS_H
#define CATALOGD_SERVER_SNAPSHOT_CONSUL_CHUNKS_H

#include "common/base/buf.h"

struct consul_parts;

/* state: of a snapshot, which may have the first parts of a command. */
struct consul_parts *consul_parts_new(const uint8_t *state, size_t);
void consul_parts_free(struct consul_parts *);
/*
 * Takes a part that is lent until the end.  ext says which it is, as protobuf:
 * 1 the command's number, 2 the part's, 3 how many there are.  1: that was the
 * last, and the command is in whole; 0: others are missing; -1 and why.
 */
int consul_parts_add(struct consul_parts *, uint64_t term, const uint8_t *ext,
    size_t extlen, const uint8_t *p, size_t len, struct wbuf *whole,
    const char **why);

#endif
