/*
 * An HTTP request over a socket that is already connected.  libcurl 7.88 cannot
 * use such a socket, because it tries to connect it again.
 */
#ifndef DISCOCTL_LIB_DIALED_H
#define DISCOCTL_LIB_DIALED_H

#include <curl/curl.h>

#include "common/codec/h1.h"

struct dialed_request {
	const char		*method, *path;
	const struct curl_slist	*headers;
	const void		*body;
	size_t			 len;
};

/*
 * Sends the request, feeds the response to the parser, and appends its body.
 * Returns NULL, or why it has failed.  The caller closes the socket.
 */
const char *dialed_send(int fd, const struct dialed_request *, struct h1 *,
    struct wbuf *body);

#endif
