/*
 * The query part of a URL: pure.
 */
#ifndef APID_HTTP_PARAMS_H
#define APID_HTTP_PARAMS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/schema/schema.h"
#include "common/base/buf.h"

#define PARAMS_MAX 64		/* a request with more is refused */

struct param { char *key, *val; };	/* val is "" for a bare key */
struct params { struct param *item; size_t n; bool set; };	/* any_vec */

void params_add(struct params *, const char *key, const char *val);
/*
 * Splits and decodes a query, which may be NULL and is overwritten.  Returns
 * false if it has more than PARAMS_MAX parameters.
 */
bool params_parse(struct params *, char *query);
void params_clear(struct params *);
/* First value, or NULL when the key is absent. */
const char *params_get(const struct params *, const char *key);
/*
 * Returns true if the key is present, unless its value is a word such as
 * "false".  Use it for every parameter that switches something on.
 */
bool params_flag(const struct params *, const char *key);
/* Renames the key `alias` to `key`, unless that key is present too. */
void params_alias(struct params *, const char *alias, const char *key);
/* All values of a key that may be repeated. */
void params_all(const struct params *, const char *key, struct strs *out);

/* "?key=value&bare", escaped, or nothing where there are none. */
void params_write(const struct params *, struct wbuf *);

/*
 * The path as Go's server cleans it: no "//", no "." or ".." elements.  NULL
 * when it is clean already, else the clean one that the caller frees.
 */
char *path_clean(const char *path);

#define PATH_KV "/v1/kv/"

/*
 * Returns true if the path ends in a key, which must not be cleaned.  The ID of
 * a service or check counts as a key if it contains "://", or in a write "//".
 */
bool path_has_key(const char *path);

/*
 * The path that a request is for, which the caller frees.  Go's server redirects
 * to the clean path, and who follows with a write loses what it writes.  So a
 * write is for the clean path at once, and a key stays as it is written, but for
 * slashes at its beginning: Consul's programs drop those.  The path of a write
 * also stays if it has "..", or an ID could lead a write to another endpoint.
 */
char *path_settle(const char *path, bool writes);
/* Writes a path escaped as Go's server does in a redirect. */
void path_write(const char *path, struct wbuf *);
/* As Go's strconv.ParseBool: 1 t T TRUE true True, and six for false. */
int bool_parse(const char *, bool *);

#endif
