/*
 * The node's list of conditions (common/privsep/condition.h).  It consists of
 * discod's own and of the last list that each running daemon has sent.
 */
#ifndef DISCOD_CONDITIONS_H
#define DISCOD_CONDITIONS_H

#include "common/types/condition.h"
#include "discod/parent.h"

/* Stores a daemon's message CONDITIONS. */
void node_conditions_take(struct kid *, const struct imsg *);
/* Forgets the list of a daemon whose link has closed. */
void node_conditions_forget(struct kid *);
/* Fills an empty report, worst first.  The caller clears it. */
void node_conditions(struct parent *, struct condition_report *);
/*
 * Sends the list to a server's catalogd if it has changed, so that other nodes
 * can ask for it.
 */
void node_conditions_publish(struct parent *);
void node_conditions_free(struct parent *);

#endif
