/*
 * JSON: a tree that knows where each value stood, for configuration files and
 * request bodies; and a writer.  Parsing and printing are yajl's.
 */
#ifndef COMMON_CODEC_JSON_H
#define COMMON_CODEC_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/bufcache.h"
#include "common/base/buf.h"

enum json_type {
	JSON_NULL, JSON_BOOL, JSON_NUMBER, JSON_STRING, JSON_ARRAY, JSON_OBJECT
};

struct json {
	enum json_type	 type;
	char		*key;		/* in an object, else NULL */
	char		*str;		/* string; number: as it was written */
	size_t		 len;		/* of str */
	size_t		 room;		/* see json_new() */
	bool		 truth;
	bool		 untyped;	/* see json_retype() */
	struct json	*child, *next;	/* members or elements, in order */
	struct json	*last;		/* of child */
	unsigned	 line, col;	/* from 1 */
};

/*
 * NULL on error, with one line in err ("line 3, column 7: ...").  Nesting is
 * bounded by 64, keys and strings by the input.  Bad UTF-8 becomes U+FFFD.
 */
struct json *json_parse(const char *text, size_t len, char *err, size_t errlen);
void json_free(struct json *);
/*
 * A node with copies of these texts, or NULL.  They stand behind it, in the same
 * piece of memory of `room` bytes, so that they are never freed or moved to another
 * node by hand: others take their places by json_set_key() and json_set_str().
 */
struct json *json_new(enum json_type, const char *key, size_t klen,
    const char *str, size_t len);
void json_set_key(struct json *, const char *);
void json_set_str(struct json *, const char *);
/* First member of that name, or NULL. */
const struct json *json_get(const struct json *, const char *key);
/* Its text; "" when there is none, or something else than a text. */
const char *json_text(const struct json *, const char *key);
/* A list of one element becomes that element. */
void json_only(struct json *);
/*
 * Turns a string that is marked as untyped into a number or a boolean, if that
 * type is wanted and the text has its form.  Any other value stays as it is.
 */
void json_retype(struct json *, enum json_type wanted);
const char *json_type_name(enum json_type);	/* "string", "bool" ... */

/* Writing. */
struct jw;
struct jw *jw_new(bool pretty);		/* pretty: four spaces, as Consul */
void jw_free(struct jw *);
/* Lists that others show as empty are null when they are nil: transactions and
 * prepared queries answer so. */
void jw_keep_nil(struct jw *);
bool jw_keeps_nil(const struct jw *);
/* Structs get the fields of Consul 1.MINOR; see S_SINCE() in schema.h. */
void jw_follow(struct jw *, unsigned minor);
unsigned jw_follows(const struct jw *);
void jw_obj(struct jw *);
void jw_end_obj(struct jw *);
void jw_arr(struct jw *);
void jw_end_arr(struct jw *);
void jw_key(struct jw *, const char *);
/* A key that is known to need no escape. */
void jw_plain_key(struct jw *, const char *, size_t);
void jw_null(struct jw *);
void jw_bool(struct jw *, bool);
void jw_int(struct jw *, int64_t);
void jw_uint(struct jw *, uint64_t);
void jw_double(struct jw *, double);
/* Escapes as Go does: also < > & and U+2028/9; bad UTF-8 becomes U+FFFD. */
void jw_str(struct jw *, const char *);		/* NULL: "" */
void jw_strn(struct jw *, const char *, size_t);
void jw_tree(struct jw *, const struct json *);	/* what was read */
/* A value as another writer has put it, in the same layout at the same depth. */
void jw_copy(struct jw *, const char *, size_t);
/* Room for a text like one of n bytes, before anything is written. */
void jw_reserve(struct jw *, struct spare *, size_t n);
/* Bytes of text so far. */
size_t jw_len(const struct jw *);
/* Valid until the writer is freed. */
const char *jw_text(struct jw *, size_t *len);
/* Discards the text so far.  The document continues where it was. */
void jw_drain(struct jw *);
/* The text stops growing there; jw_take() says so. */
void jw_limit(struct jw *, size_t max);
/* Moves the text into an empty buffer.  -1: it reached the limit. */
int jw_take(struct jw *, struct wbuf *);

#endif
