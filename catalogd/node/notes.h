/*
 * The health state that agents gossip while no server accepts it.
 */
#ifndef CATALOGD_CATALOGD_NOTES_H
#define CATALOGD_CATALOGD_NOTES_H

#include "catalogd/node/context.h"

void notes_start(struct catalogd *);
void notes_stop(struct catalogd *);
void notes_link(struct catalogd *);
void notes_heard(struct catalogd *, const struct imsg *);
/*
 * On a server without a leader, sends dnsd the names that agents have gossiped.
 * dnsd would otherwise treat them as nonexistent.
 */
void notes_names(struct catalogd *);
/* Fills in a view's entry for a service of this node. */
void notes_instance(const struct catalogd *, const struct local_service *,
    struct view_entry *);
/* Call this when this node's services or their sync state may have changed. */
void notes_changed(struct catalogd *);
/* Records when the pending anti-entropy call began, or 0 once it has ended. */
void notes_sync_began(struct catalogd *, uint64_t at_ms);
/* Gossips what is due. Returns when to call it again, or UINT64_MAX. */
uint64_t notes_run(struct catalogd *, uint64_t now);

#endif
