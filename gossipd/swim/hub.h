/*
 * Gossip through servers: the rules for a pool whose clients may reach only the
 * servers.  They need no new message.
 *
 * A node with gossip_through_servers has the tag TAG_RELAY.  The rules apply on
 * a node while it or any server has that tag.  A server is then a hub, and a
 * client is a spoke.  Otherwise these functions leave SWIM as it is, and draw
 * no random number.
 */
#ifndef GOSSIPD_SWIM_HUB_H
#define GOSSIPD_SWIM_HUB_H

#include "gossipd/swim/swim.h"

#define HUB_HELPERS	2	/* hubs per request, in case one has just died */
#define HUB_FANOUT_MAX	256	/* additional packets per gossip round */

struct hubs;
struct sview;

/* Returns an empty list of servers.  The caller frees it with free(). */
struct hubs *hubs_new(void);
/* Updates the list after a member has joined, left, or changed its tags. */
void hub_member_changed(struct swim *, const struct sview *);
void hub_member_removed(struct swim *, uint32_t num);
/* Takes the tags of a member that a state exchange lists as suspect or dead. */
void hub_heard_of_failed(struct swim *, struct span meta);
/* Returns true if this failed member must stay in the table. */
bool hub_keeps(const struct swim *, const struct sview *);

bool hub_rules_apply(const struct swim *);
/* These two describe this node. */
bool hub_is_hub(const struct swim *);
bool hub_is_spoke(const struct swim *);
/* Returns true if this node and that member are both spokes. */
bool hub_is_between(const struct swim *, uint32_t num);
/* Returns the number of hubs that have not failed, including this node. */
size_t hub_count(const struct swim *);
/*
 * Picks up to max other hubs that have not failed, and returns how many.  The
 * member with the number "except" is left out.
 */
size_t hub_pick(struct swim *, uint32_t except, size_t max, struct ident **);

/* ---- probes ---- */

/* Returns the additional time that a probe through a hub may take. */
uint64_t hub_probe_grace_ns(const struct swim *);
/* Returns how many indirect pings this node relays at one time. */
size_t hub_relays_max(const struct swim *);
/* Returns true if the failure of the current probe is no sign of a death. */
bool hub_probe_is_inconclusive(const struct swim *);
/* Called once per probe interval. */
void hub_tick(struct swim *);

/* ---- dissemination ---- */

/* Picks the additional receivers of a gossip round, and returns how many. */
size_t hub_gossip_targets(struct swim *, struct ident *[HUB_FANOUT_MAX]);
/* Returns what to add to the retransmit limit. */
unsigned hub_retransmits(const struct swim *);

/* ---- deaths ---- */

/* Returns true if this gossiped death counts only as a suspicion. */
bool hub_doubts_death(const struct swim *, uint64_t now,
    const struct ml_claim *);
/*
 * A suspicion has timed out.  Returns true if the member gets another probe
 * interval.  *delays belongs to the suspicion, and is 0 at first.
 */
bool hub_delays_death(struct swim *, uint64_t now, const struct sview *,
    unsigned *delays);

#endif
