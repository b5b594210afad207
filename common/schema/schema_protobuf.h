/*
 * Protocol buffers (proto3), as far as Consul's servers and gRPC checks speak
 * them: numbers of variable length, and whole messages by a schema.
 */
#ifndef COMMON_SCHEMA_SCHEMA_PROTOBUF_H
#define COMMON_SCHEMA_SCHEMA_PROTOBUF_H

#include "common/schema/schema.h"

/* How a field is written: the low 3 bits of its key; its number is above. */
enum pb_wire { PB_VARINT, PB_64, PB_BYTES, PB_32 = 5 };

void pb_put(struct wbuf *, uint64_t);
uint64_t pb_get(struct rbuf *);
/* Passes over a field whose key has been read. */
void pb_skip(struct rbuf *, uint64_t key);

/*
 * A field's number is its place in the schema's list, from 1.  What is zero is
 * left out; durations, bytes and maps are neither written nor read.
 */
void pb_encode(const struct schema *, const void *obj, struct wbuf *);
/*
 * Passes over fields that the schema does not have, or has as another type.  0,
 * or -1 with obj cleared.
 */
int pb_decode(struct schema *, const void *p, size_t n, void *obj);

#endif
