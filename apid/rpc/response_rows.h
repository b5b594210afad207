/*
 * Incremental JSON encoding of lists.
 *
 * When a few rows of a long list change, the JSON of the other rows is copied
 * from the previous response in the response cache.
 */
#ifndef APID_RPC_RESPONSE_ROWS_H
#define APID_RPC_RESPONSE_ROWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/request.h"
#include "apid/rpc/decode.h"
#include "common/schema/schema.h"

/*
 * Replies with the list that is the first field of a result, and with the
 * headers of a read.  Replies 500 if the result is invalid.
 */
void reply_list(struct request *, struct schema *, const uint8_t *body,
    size_t len, show_fn *);

#endif
