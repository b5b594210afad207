/*
 * An HTTP request, from its first byte to the last byte of the response.
 *
 * server.c creates the request, reads its body and calls the dispatch hook,
 * which runs a handler.  The handler replies exactly once with a function of
 * reply.h, either at once or from a later callback.  server.c frees the
 * request when the response has been sent or the client has disconnected.
 *
 * A request can therefore end while its handler is waiting.  Code that keeps a
 * pointer to it must set `state_free` or call request_on_cancel().
 */
#ifndef APID_HTTP_REQUEST_H
#define APID_HTTP_REQUEST_H

#include <sys/types.h>

#include <bsd/sys/queue.h>
#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/caller.h"
#include "apid/http/context.h"
#include "apid/http/params.h"
#include "apid/http/route.h"
#include "common/base/limit.h"

/* The default limit for request bodies.  A registration needs a few kB. */
#define BODY_MAX_BYTES (4u << 20)

/* The position of a list row in catalogd's message and in the JSON text. */
struct list_row {
	uint32_t		 at, len, text_at, text_len;	/* bytes */
};
struct list_rows {
	struct list_row		*item;
	size_t			 n;
	bool			 set;
};

struct request {
	/* What the client sent.  The request owns all of it. */
	struct apid		*apid;
	struct listener		*listener;
	struct MHD_Connection	*conn;
	const struct route	*route;		/* NULL until one matches */
	uint64_t		 began_ns;	/* when it was dispatched */
	enum http_method	 method;
	char			*method_text;
	char			*path;
	const char		*tail;		/* path after the route's */
	struct params		 params;
	bool			 params_cut;	/* There were too many. */
	struct asker		 asker;
	struct wbuf		 body;		/* freed after dispatch */
	uint64_t		 dropped;	/* bytes of too large a body */
	char			*body_name;	/* the name in a write's JSON */

	/* Set by the handler. */
	bool			 keep_body;	/* It outlasts the dispatch. */
	bool			 explain;	/* a denial has its detail */
	const char		*blame;		/* prefix for body errors */
	const char		*advice;	/* follows a denial, or NULL */
	void			*state;		/* its data between callbacks */
	void			(*state_free)(void *);	/* at the end */

	/*
	 * Set by handlers that stream.  take() receives each part of the body,
	 * and took() is called at its end.  give() writes the next part of the
	 * response and returns its length, 0 to wait for request_more(), -1 at
	 * the end, or -2 to abort the response.
	 */
	void			(*take)(struct request *, const void *, size_t);
	void			(*took)(struct request *);
	ssize_t			(*give)(struct request *, void *, size_t);
	void			*give_state;	/* for rpc/long_list.c */
	void			(*give_free)(void *);
	struct response		*source;	/* see response_source() */
	size_t			 give_bytes;	/* its buffers, with a source */

	/* The response, which the functions of reply.h fill in. */
	bool			 answered;
	unsigned		 status;
	/* A write's full error; empty after a timeout, loss or overload. */
	char			*error;
	const char		*type;		/* Content-Type; not owned */
	struct wbuf		 answer;	/* the body */
	struct wbuf		 headers;	/* name NUL value NUL ... */
	struct response		*response;	/* replaces the three above */

	/* For reusing the rows of a list: rpc/response_rows.h. */
	const struct given	*before;	/* the previous response */
	struct list_rows	 rows;		/* of this response */
	struct wbuf		 plain;		/* its body before gzip */

	/* Private to apid/http. */
	void			(*cancel)(void *);
	void			*cancel_arg;
	size_t			 head_bytes;	/* see head_size() */
	bool			 begun;		/* dispatched before its body */
	bool			 pending;	/* waiting, not yet suspended */
	unsigned		 rounds;	/* polls while it was pending */
	bool			 suspended, held, queued;
	bool			 log_later;	/* see client_log_request() */
	bool			 is_giving;	/* counted as unread */
	struct limit_share	 kept;		/* Charges the body's memory. */
	struct limit_share	 unread;
	TAILQ_ENTRY(request)	 giving_entry;
};

/*
 * Registers the one operation that the request is waiting for.  If the client
 * disconnects first, fn(arg) is called once and must stop the operation and
 * free arg.  Pass NULL when the operation has completed.
 */
void request_on_cancel(struct request *, void (*fn)(void *), void *arg);
/* Calls and clears that callback, if there is one. */
void request_cancel(struct request *);

/* Flow control for streams: pauses the connection, and resumes it. */
void request_hold(struct request *);
void request_more(struct request *);

#endif
