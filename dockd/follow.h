/*
 * Follows the engine's containers, and reports their services to catalogd.
 *
 * An event causes its container to be inspected, so the order of events does
 * not matter.  The containers are also listed after each connection and once a
 * minute, which makes up for lost events.  While the engine is unreachable, the
 * last state stands, because containers can outlive it.
 *
 * A container that dies or is told to stop is deregistered before its
 * inspection.  When Docker shuts down, it stops accepting requests first and
 * stops its containers next.  "docker stop" and "docker kill" cause the same
 * event, so a container that outlives its stop timeout is registered again.
 */
#ifndef DOCKD_FOLLOW_H
#define DOCKD_FOLLOW_H

#include "dockd/docker.h"

struct follower;

/* The node's configuration is borrowed, and is read whenever it is needed. */
struct follower *follow_new(struct child *, struct docker *,
    const struct conf_agent *);
void follow_free(struct follower *);	/* NULL is fine */
/* Sends the state again, for a catalogd that has just started. */
void follow_report(struct follower *);
/* Lists and inspects the containers again. */
void follow_refresh(struct follower *);

#endif
