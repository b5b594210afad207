/*
 * How a handler replies: text, JSON, an empty body or the error of a call.
 *
 * Add headers first, then call exactly one reply_*() function.  The request
 * stays valid until control returns to the event loop.  Large bodies are
 * compressed if the client accepts gzip.
 */
#ifndef APID_HTTP_REPLY_H
#define APID_HTTP_REPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <zlib.h>

#include "apid/http/request.h"
#include "common/codec/json.h"
#include "common/privsep/call.h"

struct filter_cuts;

void add_header(struct request *, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Iterates over r->headers.  Start with *at = 0; returns false at the end. */
bool next_header(const struct wbuf *headers, size_t *at, const char **name,
    const char **value);
/* Does the client accept gzip? */
bool takes_gzip(const struct request *);
/* Starts a gzip stream.  Returns false if memory is short. */
bool gzip_begin(z_stream *);

/* Sends r->answer, r->type and r->headers.  Every reply ends here. */
void reply_done(struct request *, unsigned status);
void reply_empty(struct request *, unsigned status);
void reply_text(struct request *, unsigned status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Replies 301.  The path must be safe in a header and in HTML. */
void reply_moved(struct request *, const char *path);
/* Replies 200 with "true" or "false", as most writes do. */
void reply_bool(struct request *, bool);

/* Returns true if the JSON of the reply is to be indented, as for ?pretty. */
bool reply_is_pretty(const struct request *);
/* Returns a new JSON writer, which indents if reply_is_pretty(). */
struct jw *json_of(const struct request *);
/* These reply with the writer's text and free the writer. */
void reply_json(struct request *, struct jw *);
void reply_json_status(struct request *, unsigned status, struct jw *);

/*
 * Replies to a failed call with the status that Consul uses for that error.
 * Temporary failures get 500, because clients retry on no other status.
 */
void reply_failure(struct request *, enum call_status, const char *error);

/*
 * Removes the rows that ?filter= rejects from obj, until the caller calls
 * filter_restore().  On error it replies, clears obj and returns -1.
 */
int filtered_rows(struct request *, struct schema *row, struct schema *,
    void *obj, struct filter_cuts *);

#endif
