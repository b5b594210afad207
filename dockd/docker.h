/*
 * A client of Docker's HTTP API, which Podman also serves.  Each request has a
 * connection of its own, which discod opens.  The paths of all requests are in
 * docker.c.
 */
#ifndef DOCKD_DOCKER_H
#define DOCKD_DOCKER_H

#include "common/codec/http_message.h"
#include "common/codec/json.h"
#include "common/privsep/child.h"

enum docker_op {
	DOCKER_PING,		/* negotiates the version of later requests */
	DOCKER_INFO,
	DOCKER_EVENTS,		/* streamed */
	DOCKER_EVENTS_PAST,	/* the same, beginning with the recent ones */
	DOCKER_NETWORKS,
	DOCKER_LIST,		/* the running containers */
	DOCKER_INSPECT,		/* of a container */
	DOCKER_EXEC_CREATE,	/* in a container */
	DOCKER_EXEC_START,	/* of an exec instance; streamed */
	DOCKER_EXEC_INSPECT	/* of an exec instance */
};

enum docker_kind {
	DOCKER_KIND_OTHER,	/* it names no version of the API */
	DOCKER_KIND_DOCKER,
	DOCKER_KIND_PODMAN
};

struct docker;
struct docker_request;

struct docker_reply {
	const char		*error;	/* NULL: the request succeeded */
	long			 code;	/* the HTTP status; 0: none came */
	const struct json	*json;	/* NULL if streamed or failed */
	struct json		**owned; /* for docker_take_json() */
};

struct docker_handler {
	/* Optional: a successful streamed response has begun. */
	void	(*opened)(void *arg);
	/* Receives its body.  Neither of these two may cancel the request. */
	body_fn	*data;
	/*
	 * Called once, but not from within docker_start() and not after
	 * docker_cancel().  The request is gone, and the reply is borrowed.
	 */
	void	(*done)(const struct docker_reply *, void *arg);
};

struct docker *docker_new(struct child *);
/* All requests must have ended or been cancelled. */
void docker_free(struct docker *);
/* Returns what the last response to DOCKER_PING has shown. */
enum docker_kind docker_kind(const struct docker *);
/* Handles discod's ENGINE_DIALED and ENGINE_FAILED. */
void docker_dialed(struct docker *, const struct imsg *);

/*
 * id names the container or exec instance, and the request fails unless
 * inspect_id_valid() accepts it.  body is JSON text or NULL.  Every request has
 * a deadline, which ends for a streamed one when its response begins.
 */
struct docker_request *docker_start(struct docker *, enum docker_op,
    const char *id, const char *body, const struct docker_handler *, void *arg);
void docker_cancel(struct docker_request *);	/* NULL is fine */
/* Returns the JSON of a reply, which the caller must then free. */
struct json *docker_take_json(const struct docker_reply *);

#endif
