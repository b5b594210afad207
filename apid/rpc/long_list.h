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

/* Returns true if a result of len bytes needs reply_long_list(). */
bool is_long_list(const struct request *, size_t len);
/*
 * Replies with the list of structs or strings that is the first field of a
 * result.  The caller adds the headers first.  This takes the writer and copies
 * the result.  show may be NULL.  An invalid row aborts the response.
 */
void reply_long_list(struct request *, struct jw *, struct schema *,
    const uint8_t *body, size_t len, show_fn *show);

#endif
