/*
 * catalogd: what its I/O files share.
 */
#ifndef CATALOGD_CONTEXT_H
#define CATALOGD_CONTEXT_H

#include <bsd/sys/tree.h>

#include "catalogd/acl/rights.h"
#include "catalogd/agent/agent_files.h"
#include "catalogd/agent/alias.h"
#include "catalogd/agent/api/api.h"
#include "catalogd/agent/sync/coord_send.h"
#include "catalogd/agent/sync/sync.h"
#include "catalogd/link_calls.h"
#include "catalogd/route.h"
#include "catalogd/server/pool/pool.h"
#include "catalogd/server/server.h"
#include "catalogd/server/snapshot/import.h"
#include "catalogd/server/snapshot/periodic.h"
#include "catalogd/server/snapshot/rpc.h"
#include "catalogd/views/said.h"
#include "catalogd/views/views.h"
#include "common/privsep/child.h"
#include "common/types/sidecar.h"

/* A member of the LAN, as far as this half cares. */
struct peer {
	RB_ENTRY(peer)	 entry;
	RB_ENTRY(peer)	 server_entry;	/* if was_server */
	LIST_ENTRY(peer) unnamed_entry;	/* if alive and not named */
	char		*name;
	bool		 server;	/* one that can be asked */
	bool		 consul;	/* and is Consul's */
	bool		 external_checks; /* it has that tag */
	bool		 was_server;	/* when it was last alive */
	uint16_t	 gossip_port;
	enum member_status status;
	enum list_streams streams;	/* that a server offers */
	char		*address;
	uint64_t	 id;		/* hash of its node id: another has
					   lost what the last one knew */
	uint64_t	 order;		/* a server's, of common/pki/secure_phase.h */
	uint16_t	 port;		/* where it answers calls */
	char		*roots;		/* of its CA: common/pki/secure_phase.h */
	bool		 seen;		/* in the list that is arriving */
	bool		 named;		/* to DNS, without a leader */
	bool		 queued;	/* in unnamed_peers */
	uint64_t	 lost;		/* since when gossip does not know it;
					   0: it does */
};
RB_HEAD(peers, peer);
RB_PROTOTYPE(peers, peer, entry, peer_cmp)
RB_HEAD(server_peers, peer);
RB_PROTOTYPE(server_peers, peer, server_entry, peer_cmp)

/* See catalogd_mesh.c.  announced and recorded count changes. */
struct catalogd_mesh {
	struct mesh_ports	 sent;		/* to checkd */
	uint64_t		 announced, recorded;
	uint64_t		 announce_at, record_at; /* earliest */
	bool			 outdated;	/* the list may have changed */
	bool			 unconfirmed;	/* checkd has yet to respond */
};

struct catalogd {
	struct child		*child;
	struct ipc		*dns[DNS_WORKERS_MAX];	/* NULL: not there */
	unsigned		 ndns;		/* beyond it none ever was */
	uint64_t		 dns_own_gen;	/* dnsd's service_gen */
	uint64_t		 dns_own_due_ms;
	uint64_t		 evictions;	/* of views, by all workers */
	uint8_t			 unanswered[DNS_WORKERS_MAX]; /* what each says
						   of the recursors */
	struct ev		*ev;
	struct conf_agent	 conf;
	struct conf_catalog	 cat;
	/* Definitions in files, until all of them are there. */
	struct service_def_vec	 services;
	struct check_def_vec	 checks;

	struct tokens		*tokens;	/* this agent's own */
	struct rights		*rights;	/* what tokens may */
	/* What DNS may tell: the default token's, held; NULL: not known yet. */
	const struct acl	*dns_acl;
	/* The body of the last DNS_RULES; empty until a server has confirmed. */
	struct wbuf		 dns_rules;
	uint64_t		 dns_token;	/* a hash of the default token */
	struct ev_timer		*review;	/* catalogd_rights_changed() */
	uint64_t		 review_ms;	/* when it is due, if pending */
	uint64_t		 review_rest_ms;	/* its earliest time */

	struct agent		*agent;
	struct agent_files	*files;
	struct agent_api	*api;
	struct sync		*sync;
	struct route_call	*leave_call;	/* deregisters this node */
	struct route_call	*sync_call;
	uint64_t		 sync_ms;	/* when that began */
	struct origin		*origin;	/* of a new log; NULL: none */
	struct server		*server;	/* NULL on a client */
	struct exchanges	*exchanges;	/* of snapshots */
	struct snap_files	*snap_files;	/* NULL: a client, or in memory */
	struct route		*route;
	struct link_calls	*calls;
	struct gossip		*gossip;
	struct coord_send	*coord;
	struct call		*coord_ask;	/* gossipd is asked */
	struct route_call	*coord_call;	/* a server is told */
	struct standby		*standby;	/* NULL: this node is none */
	struct steps		*steps;		/* NULL until started */
	struct ev_timer		*roots;		/* the files' CA is another */
	bool			 servers_changed; /* see known_servers.h */
	uint64_t		 roots_ms;	/* until the next attempt */
	bool			 strange;	/* no server knows this one's */
	struct views		*views;
	struct lists		*lists;
	struct local_reads	*reads;		/* NULL on a server */
	struct aliases		*aliases;
	struct sidecars		*sidecars;	/* NULL without proxyd */
	struct catalogd_mesh	 mesh;
	struct containers	*containers;	/* NULL unless enabled */
	struct externals	*externals;	/* NULL unless enabled */

	struct ev_job		*job;		/* settle() */
	struct ev_timer		*timer;
	struct ev_timer		*alive;
	struct notes_own	*notes;		/* what others hear of us */
	struct leader		*leader;	/* do the servers have one? */
	struct peers		 peers;
	struct server_peers	 server_peers;
	LIST_HEAD(, peer)	 unnamed_peers;
	size_t			 npeers, nservers;
	bool			 seen_pool;	/* who is no peer does not live */
	bool			 members_telling;
	bool			 started;
	bool			 leaving;
};

/* Something happened: runs what is due at the end of this turn. */
void catalogd_wake(struct catalogd *);

/* catalogd_imsg.c: the links to the other daemons. */
void catalogd_link(struct child *, enum proc, struct ipc *, void *);
void catalogd_msg(struct child *, enum proc, struct ipc *, const struct imsg *,
    void *);
void catalogd_links_start(struct catalogd *);

/* catalogd_defs.c: the configuration, and its services and checks. */
void catalogd_conf_item(struct child *, enum conf_kind, struct rbuf *, void *);
/*
 * These give the agent the definitions, and then clear them.  The first also
 * loads what is stored in the given files, but writes only to catalogd's own.
 */
void catalogd_defs_load(struct catalogd *, struct agent_files *);
void catalogd_defs_reload(struct catalogd *);
void catalogd_defs_clear(struct catalogd *);

/* catalogd_agent.c: the side effects of the local agent. */
void catalogd_log(bool warning, const char *owner, const char *text, void *arg);
extern const struct agent_ops catalogd_agent_ops;

/* catalogd_members.c: members and events. */
void catalogd_on_members_begin(struct catalogd *);
void catalogd_on_member(struct catalogd *, const struct imsg *);
void catalogd_on_members_end(struct catalogd *, const struct imsg *);
void catalogd_on_event(struct catalogd *, const struct imsg *);
void catalogd_peers_clear(struct catalogd *);
/* Retries the calls that failed while no server was reachable. */
void catalogd_server_up(struct catalogd *);
/* Uses change streams if the configuration and all servers allow it. */
void catalogd_review_streams(struct catalogd *);
void catalogd_force_leave(const char *node, void *);
bool catalogd_fire(const char *, const void *, size_t, void *);
/* Returns a node's status in gossip, for the views of degraded mode. */
enum member_status catalogd_member(const char *node, bool member,
    const char **address, void *);

/* catalogd_history.c: the history log, and this node's reports. */
void catalogd_open_log(void *);
void catalogd_on_history_log(struct catalogd *, const struct imsg *);
/* Records an action of this node in the cluster's history. */
void catalogd_report(const struct history_report *, void *);
void catalogd_on_reloaded(struct catalogd *, const struct imsg *);

/* catalogd_dial.c: connections that rpcd hands over. */
void catalogd_dial(uint32_t id, const char *address, void *);
void catalogd_dial_snapshot(uint32_t id, const char *address, void *);
channel_dial_fn catalogd_dial_stream;
void catalogd_on_dialed(struct catalogd *, const struct imsg *);
void catalogd_on_peer(struct catalogd *, const struct imsg *);

/* catalogd_checks.c: messages to and from checkd. */
void catalogd_send_check(const struct msg_check *, void *);
void catalogd_remove_check(const char *id, void *);
void catalogd_send_checks(struct catalogd *);
void catalogd_on_result(struct catalogd *, const struct imsg *);
bool catalogd_ask_runs(const char *id, void *);
void catalogd_on_check_runs(struct catalogd *, const struct imsg *);
bool catalogd_fetch(uint32_t id, const char *url, const char *ca, void *);
void catalogd_on_fetched(struct catalogd *, const struct imsg *);

/* catalogd_dns.c: messages to and from dnsd. */
void catalogd_send_names(struct catalogd *, struct ipc *);
/* Sends the list of names to every dnsd. */
void catalogd_names(void *);
void catalogd_name(enum view_kind, const char *, bool, void *);
struct list_reader *catalogd_dns_follow(const struct list_query *,
    const struct list_ops *, void *reader_arg, void *);
void catalogd_view(const struct msg_view *, uint64_t workers, void *);
void catalogd_trim(unsigned worker, size_t n, void *);
void catalogd_on_evicted(struct catalogd *, const struct imsg *);
void catalogd_on_watch(struct catalogd *, const struct imsg *);
void catalogd_on_last_view(struct catalogd *, const struct imsg *);
bool catalogd_ask_dns(uint32_t id, const struct dns_name_request *, void *);
void catalogd_dns_verdict(struct catalogd *, const struct imsg *);
/* Sends the names of this agent's services.  Returns when to call again. */
uint64_t catalogd_dns_run(struct catalogd *, uint64_t now);

/* catalogd_rights.c: tokens, and what follows from them. */
void catalogd_rights_start(struct catalogd *);
void catalogd_rights_configure(struct catalogd *);
void catalogd_rights_stop(struct catalogd *);
/*
 * Checks the tokens that have cached data, and drops what they may no longer
 * read.  Call it when a token or the ACL tables may have changed.
 */
void catalogd_rights_changed(void *);
/* The same after the server has caught up or replaced its store. */
void catalogd_store_changed(void *);
/* Sends the permissions of DNS to a dnsd, if they are known. */
void catalogd_send_dns_rules(struct catalogd *, struct ipc *);
const char *catalogd_replication_token(void *);
/* What a user of this node may do; "" has the default token.  As rights_find(). */
enum rights_found catalogd_judge(const char *secret, const struct acl **,
    const char **why, void *);
/* May DNS tell that there is such a name? */
bool catalogd_dns_may(const struct catalogd *, enum view_kind,
    const char *name);
/* For struct views_ops: what a reader may, on any agent, without a server. */
void catalogd_learn_rights(const char *token, void *);
overlay_may_fn catalogd_may_alone;
views_token_fn catalogd_token_state;
/* As token() in struct agent_ops. */
enum rights_found catalogd_alias_token(const char *secret, const struct acl **,
    void *);
void catalogd_token_not_found(const char *token, void *);

/* catalogd_conditions.c: the problems that catalogd finds by looking. */
void catalogd_check_conditions(struct catalogd *);
/* Returns how many forwarded queries in a row the worst dnsd saw unanswered. */
uint8_t catalogd_unanswered(const struct catalogd *);

/* catalogd_standby.c: a client that is to become a server. */
void standby_start(struct catalogd *);
void standby_stop(struct catalogd *);
/* The members have changed. */
void standby_review(struct catalogd *);

/* catalogd_steps.c: on the way from an open cluster to a secure one. */
void steps_start(struct catalogd *);
void steps_stop(struct catalogd *);
/* Reads what a member says of it. */
void steps_look(struct catalogd *, struct peer *, const struct member *);
/* The members have changed. */
void steps_review(struct catalogd *);
/* The log or the files have changed; as env.phase() in struct server_env. */
void steps_changed(void *catalogd);

/* catalogd_roots.c: the CA of a secure cluster, and what the files have of it. */
void roots_start(struct catalogd *);
void roots_stop(struct catalogd *);
/* Reads what a member says of it. */
void roots_look(struct catalogd *, struct peer *, const struct member *);
/* The members, the files or the CA have changed; as in struct server_env. */
void roots_review(void *catalogd);

/* catalogd_notes.c: what agents say of themselves while no server takes it. */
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
/* Says what is due.  When to call again, UINT64_MAX: after a change. */
uint64_t notes_run(struct catalogd *, uint64_t now);

/* catalogd_externals.c: starts or ends the external checks, as configured. */
void catalogd_configure_externals(struct catalogd *);

/* catalogd_leader.c: do the servers have a leader? */
void leader_start(struct catalogd *);
void leader_stop(struct catalogd *);
/* Something says that there may be none, or one again: looks soon. */
void leader_doubt(struct catalogd *);
/* None is known for longer than an election takes. */
bool leader_is_away(const struct catalogd *);
/* Does a client know no leader because no server responded to its last call? */
bool leader_call_failed(const struct catalogd *);
/* Says so to each dnsd. */
void leader_tell_dns(struct catalogd *);
/* Says so, in Consul's section. */
void leader_stats(const struct catalogd *, struct strmap *);
/* Tells what is known without one, if answers follow gossip. */
void leader_alone(struct agent_alone *, void *catalogd);

/* catalogd_sync.c: calls that keep the servers' catalog equal to this node. */
extern const struct sync_ops catalogd_sync_ops;
extern const struct coord_send_ops catalogd_coord_ops;

/* ---- catalogd_mesh.c ---- */

/* Does what is due.  Returns when to call it again, or AGENT_NEVER. */
uint64_t catalogd_mesh_run(struct catalogd *, uint64_t now);
/* Call this when checkd has come or gone, and before it receives a check. */
void catalogd_mesh_link(struct catalogd *);
void catalogd_mesh_confirmed(struct catalogd *);
void catalogd_mesh_stop(struct catalogd *);

#endif
