/*
 * Log lines as JSON objects, with the keys that Consul uses.  Pure.
 */
#ifndef COMMON_CODEC_LOG_JSON_H
#define COMMON_CODEC_LOG_JSON_H

#include "common/base/buf.h"
#include "common/base/log.h"

/* Appends the object for a line without its newline. */
void log_json_encode(struct wbuf *, const char *line, size_t len,
    enum log_level);
/* Returns the line as plain text, which the caller frees.  Text is copied. */
char *log_json_decode(const char *line);

#endif
