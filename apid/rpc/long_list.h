/*
 * Responses that are encoded while the client reads them.
 *
 * The JSON of a list is larger than catalogd's result.  For a long list apid
 * keeps only the result, and converts a few rows whenever the connection has
 * room.  Other requests are served in between.
 */
#ifndef APID_RPC_LONG_LIST_H
#define APID_RPC_LONG_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/request.h"
#include "apid/rpc/decode.h"

/* The headers that reply_long_list() takes from the result. */
enum list_headers {
	LIST_HEADERS_NONE,
	LIST_HEADERS_META,	/* the headers of meta_headers() */
	LIST_HEADERS_EFFECTIVE	/* also the consistency mode */
};

/* Returns true if a result of len bytes needs reply_long_list(). */
bool is_long_list(const struct request *, size_t len);
/*
 * Replies, now or in a later turn, with the list of structs or strings that is
 * the first field of a result.  This takes the writer and keeps the result.
 * show may be NULL.  An invalid row aborts the response.
 */
void reply_long_list(struct request *, struct jw *, struct schema *,
    const uint8_t *body, size_t len, show_fn *show, enum list_headers);

#endif
