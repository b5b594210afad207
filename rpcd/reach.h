/*
 * The conditions for servers that gossip lists as alive, but to which this node
 * cannot open an RPC connection, and for datacenters without a usable server.
 *
 * After a connection has failed, the server is pinged until it responds or
 * gossip no longer lists it.  It is reported once the attempts have failed for
 * several seconds, so a server that is restarting is not.
 */
#ifndef RPCD_REACH_H
#define RPCD_REACH_H

#include "rpcd/pool.h"

struct reach;

/* The pool and the list of servers must outlive it. */
struct reach *reach_new(struct ev *, struct pool *, const struct servers *);
void reach_free(struct reach *);	/* NULL is fine */
/* Sets the conditions that are true at this moment. */
void reach_report(struct reach *);

#endif
