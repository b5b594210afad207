/*
 * Probes: asks the servers that this node uses whether they have a leader.
 *
 * A server that is cut off from the others keeps its blocking queries and
 * streams open without news, and gossip may see nothing wrong with it.  This
 * module only makes the calls.  servers_probed() decides what follows.
 */
#ifndef RPCD_PROBES_H
#define RPCD_PROBES_H

#include "rpcd/pool.h"

struct probes;

struct probes_ops {
	/* Returns true if calls or streams are waiting at the server. */
	bool	(*busy)(const struct server_id *, void *arg);
	/* Reports that servers_have_better() may have another result now. */
	void	(*changed)(void *arg);
	/* Reports a probe that has waited too long. */
	void	(*overdue)(void *arg);
};

/* The pool, the servers and the ops must outlive it. */
struct probes *probes_new(struct ev *, struct pool *, struct servers *,
    const struct probes_ops *, void *arg);
void probes_free(struct probes *);	/* NULL is fine */
/*
 * Reports that a server was chosen.  It is probed for as long as it is busy,
 * and at least once if it was chosen for a read.  The probes may be NULL.
 */
void probes_use(struct probes *, const struct server_id *, bool read);
/* Probes a server now, even the only one, unless a probe is under way. */
void probes_hurry(struct probes *, const struct server_id *);

#endif
