/*
 * The daemon around the cores: what its files share.
 *
 *	gossipd.c	start, the clock, leaving, the end
 *	pool.c		one pool: its settings, its clock
 *	pool_limits.c	the limits that depend on its size
 *	pool_conditions.c  its problems, for discoctl doctor
 *	pool_ops.c	what its Serf core wants done, who is let in
 *	gossipd_udp.c	datagrams
 *	gossipd_net.c	streams
 *	gossipd_join.c	joining: from names to exchanges of state
 *	gossipd_retry.c	joins that no call asked for, and their repetition
 *	reunion.c	a server's joins after it has lost the other servers
 *	join_faults.c	the reasons why joins fail
 *	gossipd_clash.c	Consul's servers among the members
 *	founding.c	an existing cluster, seen by a server that would create one
 *	dev_yield.c	when a server with -dev becomes a client
 *	home.c		the cluster of a client, if the pool has several
 *	gossipd_imsg.c	messages to and from the other daemons
 *	gossipd_calls.c	the methods that they call
 *	gossipd_files.c	snapshots and keyrings on disk
 */
#ifndef GOSSIPD_GOSSIPD_H
#define GOSSIPD_GOSSIPD_H

#include <bsd/sys/queue.h>
#include <sys/socket.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/privsep/call.h"
#include "common/privsep/child.h"
#include "common/base/hosts.h"
#include "common/model/cidr.h"
#include "common/net/stream.h"
#include "gossipd/consul.h"
#include "gossipd/join_faults.h"
#include "gossipd/lines.h"
#include "gossipd/dev_yield.h"
#include "gossipd/serf/serf.h"
#include "gossipd/serf/snapshot.h"

struct gossipd;
struct home_keeper;
struct pool;
struct net;
struct udp;
struct joins;
struct reunion;

/* Log lines limited to one a minute for each address. */
enum say { SAY_DROP, SAY_FULL, SAY_STREAM, SAY_CLASH, SAY_HEARD,
	SAY_FOREIGN };
#define SAY_NS (60 * NS_PER_S)
struct said_of { uint64_t hash, until; };

/* A list of addresses that is joined until somebody is reached. */
struct retry {
	struct pool	*p;
	struct strs	 addrs;
	const char	*what;
	uint64_t	 interval_ms;
	unsigned	 tries, max;	/* max 0: no limit */
	bool		 one, fatal;	/* one: one member is enough; fatal: at
					   max the suite refuses to run */
	bool		 itself;	/* this node was reached, and nobody
					   else */
	bool		 found;		/* somebody was reached */
	bool		 looks;		/* the start waits for its first round */
	bool		 running;	/* A join is in progress. */
	struct ev_timer	*timer;
	bool			 first;		/* in its first attempt */
};

/* What an exchange of state showed; for as long as its done() runs. */
struct seen {
	bool		 itself;	/* the other end is this very node */
	bool		 voter;		/* Its pool has a live voter. */
	/* where Consul's servers are said to be, who may be gone by now */
	struct gaddr	 heard[8];
	unsigned	 nheard;
	enum condition_kind fault;	/* if it failed */
};

/* Members that have something in common, and a list of the first few. */
struct member_group {
	struct wbuf	 examples;
	size_t		 n;
};

/* The members that the conditions mention.  A large pool is counted rarely. */
struct census {
	struct member_group	 failed, old_disco, other_disco, consul;
	struct member_group	 flapping, unreachable, through_hubs;
	uint64_t		 next_ns;
	bool			 current;
	bool			 separated;	/* there is a sign of a firewall */
};

/*
 * A pool and this node's membership in it.  The LAN pool has all agents of the
 * datacenter, the WAN pool the servers of all.
 */
struct pool {
	struct gossipd		*g;
	bool			 wan;
	const char		*what;		/* "LAN", "WAN" */
	const char		*prefix;	/* of its log lines */
	char			*name;		/* this node's */
	uint16_t		 port;
	int			 udp_fd, tcp_fd;	/* -1: none */

	struct idents		*idents;
	struct serf		*serf;		/* NULL: no such pool */
	struct consul_rules	 rules;
	struct keyring		*ring;
	struct layers		 layers;
	struct nets		 allowed;	/* empty: all networks */
	bool			 source_allowed; /* this datagram's */
	struct udp		*udp;
	struct net		*net;

	struct snapshot		*snapshot;
	bool			 snapshot_kept;	/* it has a file */
	bool			 snapshot_torn;	/* has to be written anew */
	size_t			 snapshot_size;
	struct ev_timer		*snapshot_timer;
	void			(*keys_saved)(void *, const char *);
	bool			 keyring_new;	/* its file was made in this
						   life and not changed since */
	bool			 key_unconfirmed; /* see gossipd_files.c */

	struct ev_timer		*timer;		/* when the core has to run */
	uint64_t		 timer_at;
	struct retry		 rejoin, retry_join;
	struct reunion		*reunion;	/* NULL on a client */
	bool			 settled;	/* members of an earlier life
						   are back, or given up */
	bool			 reached;	/* another was, in this life */
	char			 clash[NAME_MAX_LEN + 128]; /* a server that we
						looked at and cannot be with */
	bool			 reached_itself; /* by a join address */
	/* The last host with an unknown key that this node has called. */
	char			 foreign_peer[ADDR_TEXT_MAX];
	struct join_faults	 join_faults[JOIN_REPORTED];
	struct rejection	 unknown_key, rejected;
	struct name_holder	 name_holder;
	struct census		 census;
	struct seen		 seen;
	struct lines		 lines;
	struct gaddr		 from;		/* whose message is being taken;
						   len 0: nobody's */
	struct said_of		 said_of[16];	/* refused members */
	uint64_t		 met_at;	/* next join of who pings us */
	uint64_t		 bad_packets, bad_streams, refused;
	/* The last state that this node sent, before and after compression. */
	size_t			 state_bytes, state_wire_bytes;
	uint64_t		 stream_overflows; /* closed at a limit */
};

/* A call that waits until the members of an earlier life are back. */
struct early {
	STAILQ_ENTRY(early)	 link;
	enum proc		 peer;
	unsigned		 epoch;		/* of the link it came by */
	struct imsg		 m;
	uint8_t			 body[];
};

/* A call that came over a link; kept in link_calls if it is answered later. */
struct link_call {
	TAILQ_ENTRY(link_call)	 link;
	struct gossipd		*g;
	enum proc		 peer;
	unsigned		 epoch;		/* of the link it came by */
	uint32_t		 id;
	bool			 wan;
	bool			 every;		/* Gossip.Keyring: nobody may
						   be missing */
};

struct gossipd {
	struct child		*child;
	struct ev		*ev;
	struct conf_agent	 agent;
	struct conf_gossip	 conf;
	struct hosts		*hosts;
	struct pool		 lan, wan;
	struct joins		*joins;
	struct home_keeper	*home;		/* NULL on a server */
	uint64_t		 cluster;	/* a server's ID for TAG_CLUSTER */
	uint64_t		 started_ms;	/* since 1970, for TAG_DEV */
	struct dev_yield	 dev;
	uint64_t		 joined_by_ns;	/* IMSG_JOINED is due; or 0 */
	struct ev_timer		*ready_timer;
	struct ev_timer		*flood_timer;
	struct ev_timer		*clients_timer;	/* They may still return. */
	unsigned		 start_joins;	/* for which discod waits */
	unsigned		 looks;		/* first rounds among them */
	unsigned		 first_joins;	/* first attempts to join the
						   LAN pool that are running */
	bool			 members_ready;	/* the lists may be told */
	bool			 pool_seen;	/* a member of the LAN has told who
						   there is */
	bool			 external_checks; /* has that tag */
	bool			 shared_checks;	/* the same */
	bool			 address_works;	/* It has reached a member. */
	bool			 leaving;
	bool			 refused;	/* IMSG_REFUSE was sent */
	bool			 has_log;	/* a server's Raft log */
	bool			 consul_seen;	/* not yet sent to discod */
	struct strmap		 features;	/* tags that a follower copies */
	bool			 features_new;	/* they are yet to be sent */
	unsigned		 link_epoch[PROC_MAX]; /* counts links */
	TAILQ_HEAD(, link_call)	 link_calls;
	STAILQ_HEAD(, early)	 early;
	unsigned		 nearly;
	bool			 behind[PROC_MAX]; /* has to get the list of
						   members anew */
	size_t			 list_bytes[PROC_MAX]; /* queued with a list that
						   is not read yet */
	uint64_t		 untold_at;	/* next line about events that
						   catalogd did not get */
};

/* pool.c */
uint64_t gossipd_now(void);		/* monotonic nanoseconds */
/* The LAN or the WAN pool; NULL when this node is not in it. */
struct pool *pool_of(struct gossipd *, bool wan);
void pool_init(struct gossipd *, struct pool *, bool wan);
/* Begins: this node is alive in the pool.  0, or -1 after child_refuse(). */
int pool_start(struct pool *);
/* Tells the members the tags that the configuration makes now. */
void pool_retag(struct pool *);
/* On a follower, notes the features that this member's tags announce. */
void pool_note_features(struct pool *, struct span meta);
/* Sends the tags again in both pools if there are new features. */
void pool_announce_features(struct gossipd *);
void pool_leave(struct pool *);
void pool_stop(struct pool *);
/* Sets the pool's timer to what is due next. */
void pool_turn(struct pool *);
/* The core's settings: those of such a pool, changed by the configuration. */
struct serf_conf pool_conf(const struct pool *);
bool pool_encrypted(const struct pool *);
/* Records a value of one of the pool's metrics. */
void pool_observe(const struct pool *, enum metric, size_t value);
/* Records the lengths of its broadcast queues. */
void pool_observe_queues(const struct pool *);
/*
 * Takes this minute's log line of that kind about an address.  False: it was
 * taken already.
 */
bool pool_take_line(struct pool *, enum say, const struct gaddr *);
/*
 * Takes one of the lines that the sender of the current message may cause.
 * False: there were too many.
 */
bool pool_take_news(struct pool *);
/* Counts other live servers up to max.  In the WAN pool, they must be remote. */
unsigned pool_count_servers(struct pool *, unsigned max);

/* pool_conditions.c */
/* Sets the conditions that are true at this moment. */
void pool_report_conditions(struct pool *);
void pool_census_clear(struct census *);

/* pool_limits.c */
/* Returns limits.gossip_max_members. */
size_t pool_members_max(const struct pool *);
/*
 * Takes a limit that suits the default number of members, and returns it raised
 * in proportion to the configured number.  It is never lowered.
 */
size_t pool_scale(const struct pool *, size_t limit);
/* Returns the connect timeout of an exchange, which is not scaled. */
unsigned pool_connect_ms(const struct pool *);
/* How long an exchange of state may take. */
unsigned pool_exchange_ms(const struct pool *);
/*
 * Returns the expected duration of a join, from the number of members in the
 * snapshot.  It is 0 for fewer than 1,000.
 */
unsigned pool_transfer_ms(const struct pool *);

/* pool_ops.c */
extern const struct serf_ops pool_serf_ops;
/* May a member have this address? */
bool pool_allowed(const struct pool *, const struct gaddr *);

/* gossipd.c: this node has left the pool.  (Tests have their own.) */
void gossipd_left(struct pool *);

/* gossipd_udp.c */
void udp_start(struct pool *);
void udp_stop(struct pool *);
void udp_send(struct pool *, const struct gaddr *, bool crc, const uint8_t *,
    size_t);
void udp_nonce(const struct pool *, uint8_t nonce[CRYPT_NONCE]);

/* gossipd_net.c */
void net_start(struct pool *);
void net_stop(struct pool *);
void net_tcp_ping(struct pool *, const struct ident *, uint32_t seq,
    uint64_t until_ns);
/*
 * why: NULL when the state was exchanged and merged; else the reason, in the
 * words of Go.
 */
typedef void net_done_fn(void *arg, const char *why);
/*
 *	SYNC		with a member
 *	RECONNECT	with one that failed: it takes it for a join, we do not,
 *			for what happened in between is news to us
 *	JOIN		we come: what happened before is none
 *	LOOK		reads the other's state and merges nothing
 * That the other is a server of Consul's in our datacenter is an error.
 */
enum net_exchange { NET_SYNC, NET_RECONNECT, NET_JOIN, NET_LOOK };
/* done may be NULL. */
void net_exchange(struct pool *, const struct sockaddr_storage *,
    enum net_exchange, net_done_fn *done, void *arg);

/* gossipd_join.c */
void joins_start(struct gossipd *);
void joins_stop(struct gossipd *);
/*
 * joined: how many members were reached; others: of them, without this node.
 * text: all errors, listed as peers do; NULL: none.
 */
typedef void join_fn(struct pool *, unsigned joined, unsigned others,
    const char *text, void *arg);
/*
 * Joins by these addresses, of which the first 256 count.  For JOIN_EARLIER and
 * JOIN_MET, a single success is enough.
 */
void join_start(struct pool *, const struct strs *addrs, enum join_origin,
    join_fn *, void *arg);
/* How many are under way: whoever lets others begin some has a limit. */
unsigned joins_running(const struct gossipd *);
void join_resolved(struct gossipd *, const struct imsg *);
void join_exited(struct gossipd *, const struct imsg *);
/* dnsd or execd has ended, with all that it was asked for. */
void join_peer_gone(struct gossipd *, enum proc);

/* gossipd_retry.c */
void retry_start(struct gossipd *);
/* Sends IMSG_JOINED if it is due.  Call it after each turn of the loop. */
void retry_report_start(struct gossipd *);
void retry_stop(struct gossipd *);
/* Has discod end the start with this message.  Only the first call counts. */
void retry_refuse(struct gossipd *, const char *why);
/* A server failed or left: a node that has too few now looks for others. */
void retry_server_gone(struct pool *);
/* Returns true if retry_join has succeeded, and is not being repeated. */
bool retry_join_has_ended(const struct pool *);
/* Somebody at that address knows this node, which knows nobody: joins him. */
void retry_met(struct pool *, const struct gaddr *);
/*
 * A server came up in the LAN pool: joins it in the WAN pool, if it is missing
 * there.
 */
void retry_flood(struct gossipd *, const struct serf_member *);

/* gossipd_clash.c */
/* Before the sandbox hides it: is there a log of servers beside our files? */
bool clash_log_exists(const struct msg_setup *);
/* Returns true if this server becomes a follower when it meets Consul's. */
bool clash_is_newcomer(const struct gossipd *);
/* catalogd has reported that this server has joined or created a Raft log. */
void clash_log_begun(struct gossipd *);
/* Sends IMSG_CONSUL_SEEN if a newcomer has met a Consul server. */
void clash_report(struct gossipd *);
/*
 * Others take him for a server that must not be here: asks him, once a minute,
 * and logs an error if he says so himself.
 */
void clash_heard(struct pool *, const struct swim_said *);
/*
 * Looks through the state that came from there, and fills p->seen.  NULL, or
 * why this server cannot be with the sender; the caller frees.
 */
char *clash_in(struct pool *, const struct sockaddr_storage *, const uint8_t *,
    size_t);

/* gossipd_imsg.c */
void imsg_link(struct gossipd *, enum proc, struct ipc *);
void imsg_msg(struct gossipd *, enum proc, struct ipc *, const struct imsg *);
void imsg_member(struct pool *, const struct serf_member *);
/* Tells rpcd that a server became a suspect, or refuted that. */
void imsg_suspicion(struct pool *, const struct serf_member *);
void imsg_event(struct gossipd *, const struct sf_event *);
void imsg_notes(struct gossipd *, struct span author);
void imsg_hints(struct gossipd *);
/* Tells the list anew to who reads again after it had not for long. */
void imsg_catch_up(struct gossipd *);
/* Skips the changes that follow, and sends the whole list after them. */
void imsg_relist(struct gossipd *);
/* From now on the lists of members are told to the other daemons. */
void imsg_members_ready(struct gossipd *);
/* Sends a server's list again, because its enum members_extent has changed. */
void imsg_extent_changed(struct gossipd *);
void imsg_pool_seen(struct gossipd *);
void imsg_member_of(struct pool *, const struct serf_member *,
    struct member *);

/* gossipd_calls.c */
void methods_call(struct gossipd *, enum proc, struct ipc *,
    const struct imsg *);
void methods_stop(struct gossipd *);

/* gossipd_files.c */
/* 0, or -1 after child_refuse(). */
int files_keyring(struct pool *);
/* Writes a keyring, and calls done(pool, why).  why is NULL on success. */
void files_save_keys(struct pool *, const struct keyring *,
    void (*done)(void *pool, const char *why));
/*
 * The start fails: removes a keyring file that this start has made, or its key
 * would be used at the next start.
 */
void files_keyring_undo(struct pool *);
/* From now on, `encrypt` cannot replace the keyring file. */
void files_keyring_confirm(struct pool *);
/* Returns the text of home.json as file_read() does. */
char *files_read_home(const struct pool *, size_t max, size_t *len);
void files_save_home(struct pool *, const char *text);
void files_snapshot_open(struct pool *);
void files_snapshot_flush(void *pool);
void files_snapshot_close(struct pool *);

#endif
