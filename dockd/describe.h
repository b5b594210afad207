/*
 * Collects what the engine knows about one container: its own description, that
 * of the container whose network it shares, and the list of networks.
 */
#ifndef DOCKD_DESCRIBE_H
#define DOCKD_DESCRIBE_H

#include "dockd/docker.h"
#include "dockd/inspect.h"

/* What all descriptions share.  Set engine, and zero the rest. */
struct describer {
	struct docker	*engine;
	struct json	*networks;	/* the last list; freed by the owner */
	bool		 networks_old;	/* fetch the list when it is needed */
	bool		 local_bridges;	/* see struct inspection */
};

struct description;

/*
 * Called once, unless the description is cancelled, and after it has been
 * freed.  If error is NULL, the inspection is valid during the call.  Its
 * container is NULL if the engine has none with that ID.
 */
typedef void describe_fn(const struct inspection *, const char *error,
    void *arg);

struct description *describe_start(struct describer *, const char *id,
    describe_fn *, void *arg);
void describe_cancel(struct description *);	/* NULL is fine */

#endif
