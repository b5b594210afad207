/*
 * A response without an end, such as the log or the metrics as they appear.
 *
 * It lasts until the client disconnects or loses the permission of the route.
 */
#ifndef APID_RPC_FEED_H
#define APID_RPC_FEED_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "apid/http/request.h"

/*
 * The handler embeds this as the first member of r->state, and calls
 * feed_clear() from r->state_free.  To send, it appends to `out` and calls
 * request_more().
 */
struct feed {
	struct request		*r;
	struct wbuf		 out;
	size_t			 sent;		/* bytes of out */
	bool			 ended;
	struct ev_io		*hangup;
	struct authz_watch	*authz;		/* NULL without ACLs */
};

/* Replies 200 and starts the body. */
void feed_start(struct feed *, struct request *);
void feed_clear(struct feed *);
/* Returns the number of bytes that the client has not read yet. */
size_t feed_backlog(const struct feed *);

#endif
