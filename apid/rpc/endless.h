/*
 * A response without an end, such as the log or the metrics as they appear.
 *
 * It lasts until the client disconnects or loses the permission of the route.
 */
#ifndef APID_RPC_ENDLESS_H
#define APID_RPC_ENDLESS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "apid/http/request.h"

/*
 * The handler embeds this as the first member of r->state, and calls
 * endless_clear() from r->state_free.  To send, it appends to `out` and calls
 * request_more().
 */
struct endless {
	struct request		*r;
	struct wbuf		 out;
	size_t			 sent;		/* bytes of out */
	bool			 ended;
	struct ev_io		*hangup;
	struct authz_watch	*authz;		/* NULL without ACLs */
};

/* Replies 200 and starts the body. */
void endless_start(struct endless *, struct request *);
void endless_clear(struct endless *);
/* Returns the number of bytes that the client has not read yet. */
size_t endless_backlog(const struct endless *);

#endif
