/*
 * The sockets and the timer of the probes that reach.h decides on.
 */
#ifndef DNSD_PROBER_H
#define DNSD_PROBER_H

#include "common/net/ev.h"
#include "dnsd/reach.h"

/* These are as in struct reach_ops. */
struct prober_ops {
	void	(*changed)(const struct in6_addr *host, bool lost, void *arg);
	void	(*delegate)(const struct reach_target *, void *arg);
};

struct prober;

struct prober *prober_new(struct ev *, const struct prober_ops *, void *arg,
    uint64_t seed);
/* It calls no callback.  The argument may be NULL. */
void prober_free(struct prober *);
/* The result lives as long as the prober. */
struct reach *prober_reach(struct prober *);

#endif
