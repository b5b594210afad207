/*
 * Which servers there are, and which one to call first (rpc.md 7.1): this
 * datacenter's by the LAN pool, those of others by the WAN pool.  Pure: fed
 * with the members that gossipd reports, and with the results of probes.
 */
#ifndef RPCD_SERVERS_H
#define RPCD_SERVERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/types/cluster_id.h"
#include "common/types/msg.h"
#include "common/base/rng.h"
#include "common/base/util.h"

struct server_id {
	char			*name;		/* another datacenter's: in
						   the WAN pool, "a.dc2" */
	char			*dc;		/* NULL: this datacenter */
	struct sockaddr_storage	 addr;		/* of its RPC port */
	bool			 use_tls;	/* says so in its tags */
	bool			 disco;		/* not Consul's */
	bool			 follower;	/* it relays to Consul's */
	bool			 suspect;	/* it has missed a probe */
	bool			 quiet;		/* the caller logs failures */
};

struct servers;

struct servers *servers_new(const char *datacenter);
void servers_free(struct servers *);
/*
 * Call this before the first member if this node is a follower.  It then never
 * chooses another follower of its datacenter, so that no call goes in a circle.
 */
void servers_set_following(struct servers *);

/* gossipd tells the whole list between these: who is not in it is gone. */
void servers_begin(struct servers *);
void servers_end(struct servers *);
void servers_member(struct servers *, const struct member *);
/* Takes a client's IMSG_HOME.  The servers that it shuns are never chosen. */
void servers_set_home(struct servers *, const struct msg_home *);
/*
 * If the live servers that are not shunned belong to several clusters, returns
 * the one whose response settles that.  Otherwise returns NULL.
 */
const struct server_id *servers_in_doubt(const struct servers *);
/* Returns the error for a call when servers_first() is NULL (borrowed). */
const char *servers_none_error(const struct servers *);

/*
 * Is the member an alive server of the datacenter, by its tags?  True: its
 * address is set.  False: why says what is wrong, or is NULL if it does not
 * claim to be one.
 */
bool servers_parse(const struct member *, const char *datacenter,
    struct sockaddr_storage *, const char **why);

size_t servers_count(const struct servers *);
size_t servers_nodes(const struct servers *);	/* alive LAN members */
/*
 * Returns the first server that is neither suspected by gossip nor avoided, or
 * else the first one, or NULL.  Followers come after all others.  A Consul
 * server is never chosen while a server that has taken over is alive.  Pointers
 * hold until the next change.
 */
const struct server_id *servers_first(const struct servers *);
/*
 * Returns the server to try after that many have failed in a row.  It is
 * servers_first(), until only the followers are untried.
 */
const struct server_id *servers_after(const struct servers *, size_t failures);
const struct server_id *servers_find(const struct servers *, const char *name);
/* The same for any datacenter.  dc is NULL for the LAN pool. */
const struct server_id *servers_find_in(const struct servers *, const char *dc,
    const char *name);
const struct server_id *servers_at(const struct servers *,
    const struct sockaddr_storage *);
/* A call to the server failed.  If it is the preferred one, it goes last. */
void servers_failed(struct servers *, const char *name);
/*
 * Returns true if the named server is avoided, suspected or no longer alive,
 * and another server of its datacenter is none of these.  dc is NULL for the
 * LAN pool.
 */
bool servers_have_better(const struct servers *, const char *dc,
    const char *name);
/* Returns true if the datacenter has more than one alive server. */
bool servers_have_choice(const struct servers *, const char *dc);
/* Returns true if the datacenter has an alive follower, or this node is one. */
bool servers_have_follower(const struct servers *, const char *dc);
/* Returns false if every server there is suspected or failed its last probe. */
bool servers_may_have_leader(const struct servers *, const char *dc);

enum probe_result {
	PROBE_LEADER,
	PROBE_NO_LEADER,
	PROBE_SILENT,		/* no response, or no connection */
	PROBE_REFUSED		/* for overload, which proves nothing */
};

struct probe_plan {
	const struct server_id	*other;		/* probe it now, or NULL */
	const struct server_id	*successor;	/* NULL unless it is left now */
	uint64_t		 delay_ms;	/* until its own next probe */
	bool			 again;		/* even if it is not in use */
	bool			 changed;	/* calls may have to move */
};

/*
 * Records the result of a probe.  A server is left when it has had no leader
 * for longer than an election takes, and still has none after another server
 * has reported one.  It is then avoided until it passes a probe, except while
 * servers_may_have_leader() is false.
 */
void servers_probed(struct servers *, const char *dc, const char *name,
    enum probe_result, uint64_t now_ms, struct rng *, struct probe_plan *);
/* Returns the time between two probes of a server that is in use. */
uint64_t servers_probe_ms(const struct servers *, struct rng *);

/*
 * The server to call in another datacenter; *n is how many there are.  They are
 * put in a new order every few minutes.  NULL: why says, in Consul's words,
 * that the datacenter is not known or that none of its servers is alive.
 */
const struct server_id *servers_remote(struct servers *, const char *dc,
    uint64_t now_ms, struct rng *, size_t *n, const char **why);

/*
 * Calls fn with the name of each other datacenter in which every server has
 * failed, is suspected, or is down according to is_down.
 */
void servers_each_cut_off(const struct servers *,
    bool (*is_down)(const struct server_id *, void *arg),
    void (*fn)(const char *dc, size_t servers, void *arg), void *arg);

/* The names that are not shunned, in a random order; strs_clear() it. */
void servers_shuffled(const struct servers *, struct rng *, struct strs *);
/* Takes an order over, if its first is still known. */
void servers_adopt(struct servers *, const struct strs *);
/* When to shuffle next. */
uint64_t servers_rebalance_ms(const struct servers *, struct rng *);

#endif
