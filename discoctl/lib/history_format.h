/* A change of the datacenter's history, in words. */
#ifndef DISCOCTL_LIB_HISTORY_FORMAT_H
#define DISCOCTL_LIB_HISTORY_FORMAT_H

#include "common/codec/json.h"
#include "common/schema/schema.h"

/* Returns the borrowed author of a row, with descriptions if it has them. */
const char *history_by(const struct json *row);
/* A row of /v1/disco/history; the caller frees it. */
char *history_line(const struct json *row);
/*
 * Adds the last `most` rows of such an answer, which may be NULL.  It omits the
 * changes of rules, and those of tags unless they are wanted.
 */
void history_last(const struct json *rows, size_t most, bool tags,
    struct strs *lines);

#endif
