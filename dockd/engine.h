/*
 * HTTP requests to the container engine.  Each request has a connection of its
 * own, which discod opens.  The paths of all requests are in engine.c.
 */
#ifndef DOCKD_ENGINE_H
#define DOCKD_ENGINE_H

#include "common/codec/http_message.h"
#include "common/codec/json.h"
#include "common/privsep/child.h"

enum engine_op {
	ENGINE_EVENTS,		/* streamed */
	ENGINE_LIST,		/* the running containers */
	ENGINE_INSPECT,		/* of a container */
	ENGINE_EXEC_CREATE,	/* in a container */
	ENGINE_EXEC_START,	/* of an exec instance; streamed */
	ENGINE_EXEC_INSPECT	/* of an exec instance */
};

struct engine;
struct engine_request;

struct engine_reply {
	const char		*error;	/* NULL: the request succeeded */
	long			 code;	/* the HTTP status; 0: none came */
	const struct json	*json;	/* NULL if streamed or failed */
};

struct engine_handler {
	/* Optional: a successful streamed response has begun. */
	void	(*opened)(void *arg);
	/* Receives its body.  Neither of these two may cancel the request. */
	body_fn	*data;
	/*
	 * Called once, but not from within engine_start() and not after
	 * engine_cancel().  The request is gone, and the reply is borrowed.
	 */
	void	(*done)(const struct engine_reply *, void *arg);
};

struct engine *engine_new(struct child *);
/* All requests must have ended or been cancelled. */
void engine_free(struct engine *);
/* Handles discod's ENGINE_DIALED and ENGINE_FAILED. */
void engine_dialed(struct engine *, const struct imsg *);

/*
 * id names the container or exec instance, and the request fails unless
 * inspect_id_valid() accepts it.  body is JSON text or NULL.  Every request has
 * a deadline, which ends for a streamed one when its response begins.
 */
struct engine_request *engine_start(struct engine *, enum engine_op,
    const char *id, const char *body, const struct engine_handler *, void *arg);
void engine_cancel(struct engine_request *);	/* NULL is fine */

#endif
