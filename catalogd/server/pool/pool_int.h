/*
 * What the files gossip*.c share.
 *
 *	pool.c		the link to gossipd, the life of a call
 *	keyring.c	Internal.KeyringOperation
 *	keyring_rotate.c		Internal.KeyringRotate
 *	ticket_join.c		Ticket.Join
 *	auto_config.c	AutoConfig.InitialConfiguration
 *	datacenter_map.c		Catalog. and Coordinate.ListDatacenters
 */
#ifndef CATALOGD_SERVER_POOL_POOL_INT_H
#define CATALOGD_SERVER_POOL_POOL_INT_H

#include <bsd/sys/queue.h>

#include "catalogd/acl/rights.h"
#include "catalogd/server/core/datacenters.h"
#include "catalogd/server/pool/pool.h"

enum step { STEP_START, STEP_WAN, STEP_LAN, STEP_END };

/* How a method is answered with gossipd's help. */
struct gossip_method {
	/*
	 * Takes the next step.  True: it waits for an answer; false: it is
	 * done.
	 */
	bool		(*run)(struct gossip_call *);
	/* Takes gossipd's answer, or an error. */
	void		(*got)(struct gossip_call *, const char *error,
			    const uint8_t *, size_t);
	/* Reads the request, if that is no keyring_request; or NULL. */
	void		(*take)(struct gossip_call *, const uint8_t *, size_t);
	bool		 alone;		/* goes on without gossipd */
	bool		 keyring;	/* its body is a keyring_request */
};
#define BY_POOLS(id, ...) extern const struct gossip_method id##_method;
#include "common/privsep/method.def"

struct key_part;

struct gossip_call {
	TAILQ_ENTRY(gossip_call)	 entry;
	struct gossip			*g;
	const struct gossip_method	*method;
	call_fn				*fn;
	void				*arg;
	struct ev_timer			*soon;	/* starts it */
	struct call			*call;	/* gossipd is asked */
	enum step			 step;
	char				*error;
	struct wbuf			 reply;
	struct keyring_request		 keyring;
	bool				 admin;	/* root's, who needs no token */
	bool				 from_client; /* CALL_NOT_SERVER */
	struct rights_wait		*judging;
	struct keyring_responses	 keys;
	struct key_part			*part;	/* other datacenters */
	size_t				 npart, nopen;
	unsigned			 via;	/* CALL_VIA_ flags it came with */
	void				*sent_on; /* another server has it */
	char				*from;	/* a guest's address */
	struct guest			*guest;	/* ticket_join.c */
	struct newcomer			*newcomer; /* auto_config.c */
};

struct gossip {
	struct ev			*ev;
	struct calls			*calls;
	struct datacenters		*dcs;
	char				*node_name;
	char				*primary; /* datacenter, or NULL */
	const struct conf_catalog	*conf;	/* lent */
	bool				 wan;	/* in the WAN pool, too */
	struct gossip_remote		 remote;
	struct rights			*rights; /* NULL: ACLs are off */
	TAILQ_HEAD(, gossip_call)	 open;
	struct rotation			*rotation;
};

/* Goes on with a call after an answer.  May free it. */
void gossip_run(struct gossip_call *);
/* Calls gossipd for this step.  got() takes the answer. */
void gossip_step(struct gossip_call *, const char *method, struct schema *,
    const void *obj, uint64_t timeout_ms);

/* The servers' own token, for hosts that have none yet. */
char *gossip_admin_token(const struct gossip_call *);
/* Calls a method of the servers.  fn has the call as its argument, and asks
 * gossip_answered() first: false is the end of the call. */
void gossip_ask_servers(struct gossip_call *, const char *method,
    struct schema *, const void *obj, call_fn *fn);
bool gossip_answered(struct gossip_call *, enum call_status, const char *error);

/* keyring.c */
void keyring_drop(struct gossip_call *);	/* ends its open calls */
/* For the history: what was done, and for whom. */
void keyring_report(const struct gossip *, const struct keyring_request *,
    const char *why);

/* ticket_join.c */
void ticket_join_drop(struct gossip_call *);

/* auto_config.c */
void auto_config_drop(struct gossip_call *);

/* keyring_rotate.c */
struct rotation *rotation_new(struct gossip *);
void rotation_free(struct rotation *);		/* after all calls */

#endif
