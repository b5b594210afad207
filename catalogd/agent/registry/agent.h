/*
 * The tables of this node's services and checks: where each came from (a file,
 * the API or a container), its state, and whether the servers have it.  The
 * other modules of this folder change them, and this one calls none of those.
 *
 * The whole folder is pure, except agent_files.c and state_queue.c.  Time is an
 * argument in monotonic milliseconds, and effects leave through agent_ops.
 */
#ifndef CATALOGD_AGENT_H
#define CATALOGD_AGENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "catalogd/acl/rights.h"
#include "catalogd/acl/tokens.h"
#include "catalogd/agent/registry/agent_defs.h"
#include "common/acl/acl.h"
#include "common/base/limit.h"
#include "common/types/agent.h"
#include "common/types/conf.h"
#include "common/types/msg.h"
#include "common/types/proxy.h"
#include "common/base/rng.h"
#include "common/base/util.h"

#define AGENT_NEVER		UINT64_MAX
#define AGENT_REAP_EVERY_MS	30000

#define AGENT_PAST_MAX		8	/* changes remembered of a check */
#define AGENT_PAST_OUTPUT	256	/* bytes of output with each */

enum agent_source { AGENT_FILE, AGENT_REMOTE, AGENT_CONTAINER };

/* Whether the definitions of the files are being applied again, and why. */
enum files_pass { FILES_IDLE, FILES_RELOAD, FILES_REFRESH };

/* What a check was before, oldest first. */
struct check_past {
	size_t	 n;
	struct {
		uint64_t	 at_ms;
		char		*status, *output;
	} change[AGENT_PAST_MAX];
};

/* Why the servers have not taken something.  NULL: they have, or were not asked
 * yet. */
struct untold {
	char		*why;
	uint64_t	 since_ms;
};

/* Whether a service or check may have an effect; see admission.h. */
#define ADMISSION_KEY_LEN	16
enum admission_state {
	ADMITTED,
	PRESUMED,	/* it has effect until its token has been resolved */
	WITHHELD
};
struct admission {
	uint8_t			 key[ADMISSION_KEY_LEN];  /* of ID and name */
	enum admission_state	 state;
	bool			 has_key;	/* not if it is from the API */
};
struct admissions {
	uint8_t	*restored;	/* the previous run's keys, sorted */
	size_t	 nrestored;
	bool	 unknown;	/* the previous run saved none */
	bool	 pending;	/* something may not be admitted */
	bool	 unsaved;
};

/* What the settings of a proxy were merged from; see defaults.h. */
struct local_defaults {
	struct proxy_config	 own;		/* as registered */
	struct defaults_response central;
};

/*
 * The token of a request to an agent without ACLs.  The agent cannot verify it,
 * so it sends the token only to servers that have denied the usual one.
 */
struct spare_token {
	char	*secret;	/* NULL: there is none */
	bool	 in_use;
};

/* An entry in the queue of anti-entropy.  One of the two pointers is set. */
struct unsynced {
	struct fair_item	 item;
	struct local_service	*service;
	struct local_check	*check;
};

/*
 * gen counts changes: what was sent is in sync only if it has not moved since.
 * A deleted item stays until the servers have forgotten it.
 */
struct local_service {
	RB_ENTRY(local_service)	 entry, by_name;
	struct unsynced		 out;		/* queued unless in_sync */
	char			*owner;		/* see agent_owner.h */
	size_t			 weight;	/* as charged to the owner */
	struct node_service	 svc;
	struct local_defaults	*defaults;	/* NULL: none are merged */
	/* The sidecar_service of its file, if no port was free for that. */
	struct node_service	*portless;
	/* See exposed.h for these.  The first two are msgpack lists. */
	struct bytes		 check_paths, listed_headers;
	bool			 exposes_nothing;
	bool			 defaults_wanted;	/* it has a query */
	uint64_t		 awaited_ms;	/* see restart.h; 0: it is not */
	char			*not_shared;	/* why it stayed local, or NULL */
	/* What shared_copies.c knows about its callers.  It is not stored. */
	bool			 called_from_host, called_from_afar;
	uint64_t		 copy_keep_ms;	/* It may be alive until then. */
	char			*token;
	struct spare_token	 spare;
	enum agent_source	 source;
	bool			 in_sync, deleted;
	bool			 seen;		/* during a reload */
	uint64_t		 gen;
	uint64_t		 version;	/* gen, and overridden tags */
	unsigned		 failures;	/* to tell the servers of it as
						   it is */
	uint64_t		 refused;	/* as was said (refusal.h); 0 */
	struct untold		 untold;
	char			*by;		/* whose change they are not told
						   of yet; or NULL */
	struct admission	 admission;
};

struct local_check {
	RB_ENTRY(local_check)	 entry, of_service, live, by_due, by_target;
	struct unsynced		 out;		/* queued unless in_sync */
	char			*owner;		/* see agent_owner.h */
	size_t			 weight;	/* as charged to the owner */
	TAILQ_ENTRY(local_check) stale_entry;	/* while alias_stale */
	struct health_check	 chk;
	struct check_def	 def;
	enum check_kind		 kind;
	char			*token;
	struct spare_token	 spare;
	enum agent_source	 source;
	bool			 in_sync, deleted, seen;
	/* The catalog may still have it as another service's check. */
	bool			 moved;
	uint64_t		 gen;
	unsigned		 failures;	/* as a service's */
	uint64_t		 refused;
	struct untold		 untold;
	char			*by;		/* as a service's */
	bool			 critical;	/* since critical_ms */
	uint64_t		 critical_ms;
	uint64_t		 reap_ms;	/* 0: never */
	uint64_t		 ttl_at;	/* AGENT_NEVER: not running */
	uint64_t		 updated_ms;	/* of a TTL check; 0: never */
	uint64_t		 defer_at;	/* output waits to be sent */
	uint64_t		 until;		/* maintenance: ends by itself */
	uint64_t		 due_at;	/* the first of these three */
	bool			 is_live;	/* it is in `live_checks` */
	bool			 scheduled;	/* it is in `deadlines` */
	bool			 alias_indexed;	/* see alias_index.h */
	bool			 alias_stale;	/* It needs re-evaluation. */
	int			 alias_visits;	/* see alias_to_visit() */
	struct fair_item	 alias_turn;	/* linked while deferred */
	enum rights_found	 alias_token;	/* as last resolved */
	const struct acl	*alias_acl;	/* held; NULL: no restriction */
	struct own_alias	*evaluation;	/* only during an update */
	bool			 found;		/* its status was found: by a
						   run, by alias.c, or told */
	uint8_t			 hint;		/* enum hint; see hints.h */
	bool			 succeeded;	/* since the service's awaited_ms */
	bool			 unconfirmed;	/* Its status is from disk. */
	bool			 restored;	/* from disk, and its token has
						   not been resolved since */
	bool			 placeholder;	/* see lost.h */
	bool			 inherited;	/* see admission.h */
	char			*exposed_at;	/* a proxy's address, or NULL */
	uint16_t		 exposed_port;	/* that address's port, or 0 */
	bool			 exposed_seen;	/* The review found a proxy. */
	struct check_past	*past;		/* the last changes; or NULL */
	struct admission	 admission;
};

RB_HEAD(local_services, local_service);
RB_HEAD(local_checks, local_check);
RB_HEAD(service_checks, local_check);
RB_HEAD(live_checks, local_check);
RB_HEAD(service_names, local_service);
RB_HEAD(check_deadlines, local_check);
RB_HEAD(remembered_states, remembered);
RB_HEAD(overrides, override);
RB_HEAD(lost_files, lost);
RB_HEAD(parked_ids, parked);
RB_HEAD(parked_services, parked);

/* A withheld item is listed, and must have no other effect. */
bool agent_service_withheld(const struct local_service *);
bool agent_check_withheld(const struct local_check *);
/* Is the check critical because of a result, and not only initially? */
bool agent_check_failing(const struct local_check *);
/* Does the check stand for a maintenance mode that has no end time? */
bool agent_maintenance_is_endless(const struct local_check *);

struct agent_ops {
	/* checkd is to run this, or no longer. */
	void	(*check_set)(const struct msg_check *, void *arg);
	void	(*check_remove)(const char *id, void *arg);
	/*
	 * While `staging` is set: what a request will leave on disk for an ID.
	 * The row is borrowed; NULL means that the file is removed.
	 */
	void	(*stage_service)(const char *id, const struct local_service *,
		    void *arg);
	void	(*stage_check)(const char *id, const struct local_check *,
		    void *arg);
	void	(*stage_tokens)(const char *text, void *arg);
	/* Removes a file that is no longer needed.  No request waits for it. */
	void	(*drop_service)(const char *id, void *arg);
	void	(*drop_check)(const char *id, void *arg);
	/* Last state of a check; ttl_ns 0: it does not expire by itself. */
	void	(*save_state)(const char *id, const char *status,
		    const char *output, int64_t ttl_ns, void *arg);
	void	(*drop_state)(const char *id, void *arg);
	/* Optional.  A check has stayed critical, so its service is gone. */
	void	(*reaped)(const struct local_service *,
		    const struct local_check *, void *arg);
	/* Optional.  An override is new or has changed; see overrides.h. */
	void	(*overridden)(const struct override *, void *arg);
	/* Optional.  A local caller has set a maintenance; "" is the node's. */
	void	(*maintained)(const char *service_id, void *arg);
	/* Optional.  A full sync has found maintenance requests, or none. */
	void	(*compared)(bool found, void *arg);
	/* Something is out of sync, or a deadline moved. */
	void	(*changed)(void *arg);
	/*
	 * Resolves the token of a registration as rights_follow() does; "" is
	 * the default token.  The owner calls admission_review() and
	 * agent_aliases() when the result may have changed.  NULL: every token
	 * may do everything.
	 */
	enum rights_found (*token)(const char *secret, const struct acl **,
		    void *arg);
	/* The owner has caused the line.  It is NULL for the agent's own. */
	void	(*log)(bool warning, const char *owner, const char *text,
		    void *arg);
	void	*arg;
};

struct agent {
	struct agent_ops	 ops;
	struct tokens		*tokens;
	struct rng		 rng;
	struct conf_agent	 conf;
	struct conf_catalog	 cat;
	struct local_services	 services;
	struct local_checks	 checks;
	size_t			 nservices, nchecks;	/* with deleted ones */
	struct service_checks	 service_checks; /* the same, by service */
	struct live_checks	 live_checks;	/* those not deleted */
	struct service_names	 service_names;	/* services by name */
	struct check_deadlines	 deadlines;	/* checks by due_at */
	struct alias_index	*aliases;
	struct fair_queue	*unsynced;	/* of struct unsynced */
	struct limit		*service_limit, *check_limit;
	bool			 node_in_sync;
	uint64_t		 node_refused;	/* as a service's */
	struct untold		 node_untold;
	uint64_t		 node_gen;
	char			*by;		/* who asked for what is being done
						   now; NULL: nobody, or unknown */
	bool			 staging;	/* see api/change.c */
	uint64_t		 wake_at;	/* no later than due */
	uint64_t		 reap_at;
	uint64_t		 gen;
	uint64_t		 service_gen;	/* the latest of any service */
	struct remembered_states remembered;	/* states found on disk */
	struct overrides	 overrides;	/* see overrides.h */
	enum files_pass		 files_pass;
	struct lost_files	 lost;		/* see lost.h */
	struct parked_ids	 parked_ids;	/* see parked.h */
	struct parked_services	 parked_services;
	struct intmap		 file_ports;	/* see agent_sidecar.c */
	struct admissions	 admissions;
	bool			 exposes_checks, exposed_stale;	/* See exposed.h. */
	bool			 restarts_stale;	/* See restart.h. */
	bool			 had_gateway;	/* since it was started */
	struct ports		*ports;		/* see agent_ports.h */
	struct reserved_ids	*reserved_ids;
	const struct acl	*registrar;	/* while the API registers */
	char			*spare_token;	/* for what is being added; borrowed */
	bool			 bars_scripts;	/* That caller may send none. */
	struct agent_containers	*containers;	/* NULL: not followed */
	/* Optional.  It is called when a service has a new version. */
	void			(*on_version)(const char *id, void *arg);
	void			*on_version_arg;
};

int local_service_cmp(const struct local_service *,
    const struct local_service *);
int local_check_cmp(const struct local_check *, const struct local_check *);
RB_PROTOTYPE(local_services, local_service, entry, local_service_cmp)
RB_PROTOTYPE(local_checks, local_check, entry, local_check_cmp)

/* One of the agent's own tokens, for a request that is sent at once. */
char *agent_token(const struct agent *, enum own_token);
/* That of a service or check, or else the default one. */
char *agent_token_of(const struct agent *, const char *own);
/* Returns which of the agent's tokens registers the check if it has none. */
enum own_token agent_check_fallback(const struct local_check *);
/* Returns the token that registers the check.  It is borrowed. */
char *agent_check_token(const struct agent *, const struct local_check *);

/* NULL for unknown and for deleted ones. */
struct local_service *agent_service_find(struct agent *, const char *id);
struct local_check *agent_check_find(struct agent *, const char *id);
/* Sets a row's Interval and Timeout to those that the check is defined with. */
void agent_check_timing(const struct local_check *, struct health_check *);
/* These also find what is deleted and not yet forgotten. */
struct local_service *agent_service_any(struct agent *, const char *id);
struct local_check *agent_check_any(struct agent *, const char *id);
/*
 * Returns the next service with that name in the order of IDs, including
 * deleted ones.  Begin with NULL.
 */
struct local_service *agent_service_named(struct agent *, const char *name,
    struct local_service *);
/*
 * The next check of a service after that one, deleted ones too; begin with NULL.
 * "" has the node's.
 */
struct local_check *agent_check_of(struct agent *, const char *service_id,
    struct local_check *);
/* The same without the deleted ones, of which there can be very many. */
struct local_check *agent_live_check_of(struct agent *, const char *service_id,
    struct local_check *);

/* For Agent.Stats. */
struct agent_counts {
	size_t	 services, checks;
	size_t	 ttls, monitors;	/* of the checks */
	size_t	 refused;	/* by the servers, for want of a right; the node
				   counts, too */
	size_t	 endless;	/* maintenance modes that end by hand alone */
};
void agent_count(struct agent *, struct agent_counts *);

/* These record whether the servers have the item. */
void agent_service_synced(struct agent *, struct local_service *, bool);
void agent_check_synced(struct agent *, struct local_check *, bool);
/* Call this after a change to ttl_at, defer_at or until. */
void agent_check_schedule(struct agent *, struct local_check *);
/* why NULL: they have taken it. */
void agent_untold_set(struct untold *, const char *why, uint64_t now);

/* Orders IDs so that those which differ only in case are neighbours. */
int agent_id_cmp(const char *, const char *);
/* Logs a line that is charged to an owner (agent_owner.h), if there is one. */
void agent_log(struct agent *, const char *owner, bool warning,
    const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* agent_run() is to be called by then. */
void agent_wake_by(struct agent *, uint64_t at);

/*
 * These change only the tables.  The caller updates the owner (agent_owner.h)
 * and records the change (touch.h).
 */
void agent_service_put(struct agent *, struct local_service *);
/* Takes what svc holds, whose id is the same. */
void agent_service_replace(struct agent *, struct local_service *,
    const struct node_service *svc);
void agent_check_put(struct agent *, struct local_check *);
/* Takes what chk holds, whose id is the same. */
void agent_check_replace(struct agent *, struct local_check *,
    const struct health_check *chk);
void agent_service_unlink(struct agent *, struct local_service *);
void agent_check_unlink(struct agent *, struct local_check *);
void agent_check_set_live(struct agent *, struct local_check *, bool);
/* Returns the check with the earliest deadline, or NULL. */
struct local_check *agent_check_first_due(struct agent *);

#endif
