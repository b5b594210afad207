/*
 * The glue around a client's home cluster (home.h).  It passes on the changes of
 * the LAN pool, stores the result in serf/home.json, and sends it to rpcd.
 *
 * On a server there is no keeper, and these functions accept NULL.
 */
#ifndef GOSSIPD_HOME_KEEPER_H
#define GOSSIPD_HOME_KEEPER_H

#include "gossipd/serf/serf.h"

struct home_keeper;
struct imsg;
struct pool;

/* Loads the file.  The LAN pool must outlive the keeper. */
struct home_keeper *home_keeper_new(struct pool *);
void home_keeper_free(struct home_keeper *);

/* Notes a change of any member. */
void home_keeper_member(struct home_keeper *, enum serf_event,
    const struct serf_member *);
/*
 * A node that restarts does not learn about failed members, so force-leave must
 * also work for a server that only the file lists.
 */
bool home_keeper_remembers(const struct home_keeper *, const char *name);
void home_keeper_forget(struct home_keeper *, struct span name);
/* Takes IMSG_HOME_FOUND. */
void home_keeper_found(struct home_keeper *, const struct imsg *);

/* Acts on the changes so far.  Call it after each turn of the loop. */
void home_keeper_settle(struct home_keeper *);
/* Sends IMSG_HOME to a new rpcd. */
void home_keeper_send(const struct home_keeper *);
/* Sets the polled condition, and ends the wait for servers that stay absent. */
void home_keeper_report(struct home_keeper *);

#endif
