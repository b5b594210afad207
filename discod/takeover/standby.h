/*
 * Standby mode: a server without a Raft log runs as a client until there is a
 * disco cluster that it can join as a server.
 */
#ifndef DISCOD_TAKEOVER_STANDBY_H
#define DISCOD_TAKEOVER_STANDBY_H

#include "discod/parent.h"

/* Decides whether this node is a standby.  Call it after dirs_make(). */
void standby_init(struct parent *);

/* Adjusts a newly loaded configuration to that decision. */
void standby_configure(struct parent *);

/* Returns true if the data directory has a Raft log. */
bool standby_has_log(const struct parent *);

/*
 * Turns a running standby into a server: opens the server ports, and restarts
 * gossipd, rpcd and catalogd.  Does nothing on any other node.  The reason is
 * for the log.
 */
void standby_promote(struct parent *, const char *why);

/* Turns a running server without a log into a follower, in the same way. */
void standby_demote(struct parent *);

/*
 * Turns a server with -dev into a client for good, also during its start.  It
 * joins the server at that gossip address.  Does nothing on any other node.
 */
void standby_yield(struct parent *, const char *server);

#endif
