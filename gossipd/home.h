/*
 * The home cluster of a client, and the other clusters that it shuns.
 *
 * A client shuns a cluster that was alive while a server of its home cluster
 * reported a leader.  Gossip alone cannot show that, because it lists dead servers
 * as alive for a while, so rpcd asks (rpcd/home_probe.h).  A cluster that appears
 * while the home cluster is down counts as its successor, unless it is a dev
 * agent.  The shunning ends when no server of the home cluster is a member any
 * more, or when one of them appears in the other cluster.
 *
 * This module is pure.  home_keeper.c connects it to the pool, rpcd and the disk.
 */
#ifndef GOSSIPD_HOME_H
#define GOSSIPD_HOME_H

#include <stdbool.h>
#include <stddef.h>

#include "common/types/cluster_id.h"

/* Further servers are ignored.  Raft allows far fewer in one cluster. */
#define HOME_SERVERS_MAX	256
/* This holds that many servers with names that JSON must escape. */
#define HOME_FILE_MAX		(512u << 10)
/*
 * A successor is used at once, but the client returns to its home cluster if that
 * comes back within this time.  After a start, gossip may just not list it yet.
 */
#define HOME_SUCCESSION_MS	30000

struct home;

struct home *home_new(void);
void home_free(struct home *);

/* Records a server that is alive or has failed.  The cluster is its tag. */
void home_put_server(struct home *, const char *name, const char *cluster,
    bool alive, bool dev);
/* Records that a node has left, or is no server any more. */
void home_remove_server(struct home *, const char *name);
bool home_has_server(const struct home *, const char *name);
/* Removes the loaded servers that gossip has not listed since. */
void home_remove_absent(struct home *);
/*
 * Draws the conclusions.  Call it after a whole batch of these changes, and again
 * after a while if it returns true.
 */
bool home_settle(struct home *, uint64_t now_ms);
/* Records that the server in use belongs to this cluster, and has a leader. */
void home_found(struct home *, const char *cluster);

/* Fills in the message for rpcd, which the caller clears. */
void home_describe(const struct home *, struct msg_home *);
/* Returns the name of a live server that is shunned (borrowed), or NULL. */
const char *home_shunned_server(const struct home *);

/* Returns the text of the file, which the caller frees. */
char *home_encode(const struct home *);
/* Loads that text into a new object.  Returns false if it is invalid. */
bool home_decode(struct home *, const char *text, size_t len);

#endif
