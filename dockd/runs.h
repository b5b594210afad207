/*
 * Docker checks: runs a command in a container for checkd.
 */
#ifndef DOCKD_RUNS_H
#define DOCKD_RUNS_H

#include "dockd/docker.h"

struct runs;

/* The configuration is borrowed, and is read for each run. */
struct runs *runs_new(struct child *, struct docker *,
    const struct conf_dock *);
void runs_free(struct runs *);
/* Handles DOCKER_RUN, and replies once with DOCKER_EXITED. */
void runs_start(struct runs *, const struct imsg *);
/* checkd is gone, so the runs in progress are not answered. */
void runs_disown(struct runs *);

#endif
