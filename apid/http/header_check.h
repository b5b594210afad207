/* header_check.h: requests that are refused by their head. */
#ifndef APID_HTTP_HEADER_CHECK_H
#define APID_HTTP_HEADER_CHECK_H

#include <stddef.h>

#include <microhttpd.h>

#include "common/types/conf.h"

/*
 * The library has one buffer for each connection.  It holds the head of the
 * request until the response has been sent, and the head of the response must
 * fit into the rest.  Otherwise the library closes the connection in silence.
 */
#define HEAD_MEMORY		(REQUEST_HEAD_MAX + 2000)

enum head_uri { URI_GOOD, URI_CUT, URI_BAD };

/*
 * Validates a target as it came, and sets *len to its length.  URI_CUT has a
 * NUL (%00), and URI_BAD is no URI.
 */
enum head_uri head_uri(const char *uri, size_t *len);

/* The path of a target: points into it, or to a constant. */
const char *head_path(const char *url);

/*
 * Returns the bytes that the request's head and trailer take in that buffer,
 * without the method.  The target must be the library's own pointer.
 */
size_t head_size(struct MHD_Connection *, const char *uri, size_t uri_len);

/* The status to refuse a request with for its fields, and why; 0: accept it. */
unsigned head_fault(struct MHD_Connection *, const char *version,
    const char **text);

#endif
