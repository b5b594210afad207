/*
 * The health state that agents gossip while no server accepts it.
 */
#ifndef CATALOGD_CATALOGD_NOTES_H
#define CATALOGD_CATALOGD_NOTES_H

#include "catalogd/context.h"

void notes_start(struct catalogd *);
void notes_stop(struct catalogd *);
void notes_link(struct catalogd *);		/* gossipd is there again */
void notes_heard(struct catalogd *, const struct imsg *);
/*
 * On a server without a leader: tells DNS, which has only the names that it is
 * told, of those that agents know.
 */
void notes_names(struct catalogd *);
/* A service of this node as a view has it. */
void notes_instance(const struct catalogd *, const struct local_service *,
    struct view_entry *);
/* This node's services may be others, or the servers may have heard. */
void notes_changed(struct catalogd *);
/* Reports when the open call of anti-entropy began, or 0 once it has ended. */
void notes_sync_began(struct catalogd *, uint64_t at_ms);
/* Says what is due.  When to call again, UINT64_MAX: after a change. */
uint64_t notes_run(struct catalogd *, uint64_t now);

#endif
