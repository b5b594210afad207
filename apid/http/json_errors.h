/*
 * Bodies as Consul reads them: the first JSON value counts, what follows it is
 * ignored.  Pure.
 */
#ifndef APID_HTTP_JSON_ERRORS_H
#define APID_HTTP_JSON_ERRORS_H

#include <stddef.h>

#include "common/codec/json.h"

/* NULL: no JSON; err has the text of Go's decoder ("EOF" for an empty body). */
struct json *syntax_parse(const char *text, size_t len, char *err,
    size_t err_size);

#endif
