/*
 * The probe that settles to which of several live clusters a client belongs.
 *
 * It asks the server in use for its leader and its cluster ID.  The gossiped ID
 * is not enough, because a new server can have the address of a dead one.
 * gossipd draws the conclusions (gossipd/home.h).
 */
#ifndef RPCD_HOME_PROBE_H
#define RPCD_HOME_PROBE_H

#include "rpcd/pool.h"

struct home_probe;

/* Reports the cluster ID of a server that has a leader. */
typedef void home_found_fn(const char *cluster, void *arg);

/* The pool and the servers must outlive it. */
struct home_probe *home_probe_new(struct ev *, struct pool *,
    const struct servers *, home_found_fn *, void *arg);
/* These two accept NULL. */
void home_probe_free(struct home_probe *);
/* Probes until there is no doubt.  Call it after the servers have changed. */
void home_probe_review(struct home_probe *);

#endif
