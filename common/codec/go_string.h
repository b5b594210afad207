/*
 * String literals in Go's syntax, as filter expressions and error messages
 * that are compatible with Consul contain them.
 */
#ifndef COMMON_CODEC_GO_STRING_H
#define COMMON_CODEC_GO_STRING_H

#include <stddef.h>

#include "common/base/buf.h"

/* Appends the string in double quotes, with the escapes of Go's %q. */
void go_quote(struct wbuf *, const char *);

/*
 * Decodes the n bytes between the quotes of a literal; quote is '"' or '`'.
 * Returns a string that the caller frees, or NULL if the literal is invalid or
 * has an escape for NUL.
 */
char *go_unquote(const char *, size_t n, char quote);

#endif
