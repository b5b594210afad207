/*
 * The size limits of request bodies, and the errors that name them.
 *
 * Values of keys and transactions have configured limits, which the route's
 * flags select.  Their handlers test them, and the server does so for a body
 * that it does not keep.
 */
#ifndef APID_HTTP_BODY_LIMIT_H
#define APID_HTTP_BODY_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct request;

/* Returns how many bytes of a body the server keeps, whatever the route is. */
size_t body_limit_kept(const struct request *);
/* Returns the limit in bytes for the value of one key. */
uint64_t body_limit_value(const struct request *);

/* Returns the error for a body of that length, which the caller frees. */
char *body_limit_error(const struct request *, uint64_t length);
/* Replies 413 with that error. */
void body_limit_reply(struct request *, uint64_t length);
/* Replies and returns true if the request's body exceeds the route's limit. */
bool body_limit_refuse(struct request *);

#endif
