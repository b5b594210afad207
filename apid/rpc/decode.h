/*
 * Decoding of a call's result, and the common ways to reply with it.
 *
 * A result is a MessagePack body that is valid only during the callback.
 */
#ifndef APID_RPC_DECODE_H
#define APID_RPC_DECODE_H

#include <stddef.h>
#include <stdint.h>

#include "apid/http/request.h"
#include "common/codec/json.h"
#include "common/schema/schema.h"

/* Receives the result of a call.  It must reply or start another call. */
typedef void answered_fn(struct request *, const uint8_t *body, size_t len);

/*
 * Returns whether a row belongs in the response.  It must give the same verdict
 * for the same row and query, and may allocate or free parts of the row only
 * through translate_addr.h.
 */
typedef bool show_fn(const struct request *, void *row);

/* Ready-made callbacks. */
answered_fn done_empty;		/* replies 200 without a body */
answered_fn done_true;		/* replies "true" */
answered_fn done_id;		/* replies {"ID": ...} with a string result */

/*
 * Decodes a result into obj, which the caller clears with schema_clear().  On
 * error it replies 500 and returns -1.
 */
int decoded(struct request *, struct schema *, const uint8_t *body,
    size_t len, void *obj);
/* The same, but a NULL or invalid body gives a zeroed struct and no reply. */
void decoded_or_zero(struct schema *, const uint8_t *body, size_t len,
    void *obj);
/* Replies 500 because a result of this schema is invalid. */
void reply_undecodable(struct request *, const struct schema *,
    const struct rbuf *);

/* Replies with the whole result as a JSON object. */
void reply_struct(struct request *, struct schema *, const uint8_t *body,
    size_t len);
/* Replies with the list that is the first field of the result. */
void reply_rows(struct request *, struct schema *, const uint8_t *body,
    size_t len);
/* Replies with a result that is itself an array of rows. */
void reply_array(struct request *, struct schema *row, const uint8_t *body,
    size_t len);
/* Writes n structs of this schema as a JSON array. */
void write_list(struct jw *, struct schema *, const void *items, size_t n);
/*
 * Reads one row of a list, and writes it unless show, which may be NULL, hides
 * it.  row is room for the schema's struct.  An error is left in the cursor.
 */
void write_row(const struct request *, struct jw *, struct schema *,
    struct rbuf *, void *row, show_fn *show);
/* Moves from the start of a map to this key's value; false if it has none. */
bool find_field(struct rbuf *, const char *name);

#endif
