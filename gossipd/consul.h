/*
 * What Consul makes of Serf: the tags of an agent, who counts as a server, who
 * is let in (gossip.md section 11), and disco's rule against mixed servers.
 */
#ifndef GOSSIPD_CONSUL_H
#define GOSSIPD_CONSUL_H

#include "common/types/conf.h"
#include "gossipd/swim/swim.h"

/* Marks a server of disco's; the value is its version. */
#define TAG_DISCO "disco"

/* Versions that Consul's agents announce: memberlist 1..5 speaking 2, Serf
 * 2..5 speaking 4. */
extern const uint8_t consul_vsn[VSN_LEN];

/* Returns true for a server, and for a follower, which looks like one. */
bool consul_acts_as_server(const struct conf_agent *);
/* Tags of this node in the LAN pool, of a server in the WAN pool; sorted. */
void consul_tags(const struct conf_agent *, struct strmap *);
void consul_tags_wan(const struct conf_agent *, struct strmap *);
/*
 * Consul enables a feature only if the tags of all servers announce it.  This
 * adds the version and the feature flags in a Consul server's meta to the tags
 * that a follower copies.  It returns true if they have changed.
 */
bool consul_copy_features(struct strmap *copied, struct span meta);
/* Would a Consul agent take it for a server (11.4)? */
bool consul_valid_server(struct span meta);
/* Returns true for a server of this datacenter that really runs Consul. */
bool consul_foreign_server(struct span meta, const char *dc);

struct consul_rules {
	const char	*name, *id, *dc;	/* ours */
	struct gaddr	 addr;
	bool		 server;
	/* This server would become a follower, so it admits Consul's. */
	bool		 newcomer;
	bool		 wan;			/* else LAN */
};
/*
 * Why a server of ours cannot be in one pool with this member, as a clause
 * ("it is a Consul server: ..."), or NULL: servers of a datacenter do not mix.
 * What has our name and address is this host, as others remember it.  For a
 * newcomer, a follower clashes too, and a clash is no reason for a refusal.
 */
const char *consul_server_clash(const struct consul_rules *,
    const struct swim_said *);
/* The first such among those that run, or NULL. */
const struct swim_said *consul_find_clash(const struct consul_rules *,
    const struct swim_said *, size_t n);

/*
 * NULL, or why these may not be members of the pool (11.3).  A list is admitted
 * with a server that clashes in it, who is then left out.
 */
const char *consul_admit(const struct consul_rules *, const struct swim_said *,
    size_t n);
/* Classify a reason that consul_admit() has returned. */
bool consul_is_other_datacenter(const char *why);
bool consul_is_own_id(const char *why);
bool consul_is_lan_member(const char *why);

#endif
