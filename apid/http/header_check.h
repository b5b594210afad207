/* header_check.h: requests that are refused by their head. */
#ifndef APID_HTTP_HEADER_CHECK_H
#define APID_HTTP_HEADER_CHECK_H

#include <stddef.h>

#include <microhttpd.h>

#define HEAD_MEMORY 16384	/* that the library has for a request's head */

enum head_uri { URI_GOOD, URI_CUT, URI_BAD, URI_MANY };

/*
 * Judges a target as it came: URI_CUT has a NUL (%00), URI_BAD is no URI,
 * URI_MANY has more parameters than the library has memory for.  *len is its
 * length.
 */
enum head_uri head_uri(const char *uri, size_t *len);

/* The path of a target: points into it, or to a constant. */
const char *head_path(const char *url);

/* The status to refuse a request with for its fields, and why; 0: accept it. */
unsigned head_fault(struct MHD_Connection *, const char *version,
    const char **text);

#endif
