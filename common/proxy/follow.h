/*
 * A follower keeps the state of one sidecar current.  It has one feed for each
 * of the service's certificate, intentions and protocol, the discovery chain of
 * every upstream, and every target of those chains.  A group of followers shares
 * the feed of the CA's roots, and those with the same token share the requests
 * for intentions and chains.  The intentions of a service are in one table,
 * which a state names only if its own token has read them.
 *
 * A feed repeats a blocking query by the rules of common/query/query_loop.h.
 * The owner makes the requests: catalogd by calls, and "discoctl connect proxy"
 * by HTTP.
 *
 * While a feed fails, its last result stays in force.  If it is denied, that
 * result is dropped.  A sidecar whose token was deleted, or cannot obtain the
 * certificate, is revoked.
 */
#ifndef COMMON_PROXY_FOLLOW_H
#define COMMON_PROXY_FOLLOW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/types/chain.h"
#include "common/types/connect.h"
#include "common/types/sidecar.h"
#include "common/types/virtual.h"

enum feed_kind {
	FEED_ROOTS,
	FEED_LEAF,		/* the certificate of the named service */
	FEED_INTENTIONS,	/* those that match it as their destination */
	FEED_CHAIN,		/* the discovery chain of one */
	FEED_SERVICE,		/* the proxies and native instances of one */
	FEED_PROTOCOL,		/* the chain of one, only for its protocol */
	FEED_QUERY,		/* instances of a prepared query; never blocks */
	/* Only a transparent sidecar has these. */
	FEED_POLICY,		/* the mesh entry, and the allowed callees */
	FEED_ADDRESS		/* the service at an address; never blocks */
};

struct feed;
struct follower;
struct followers;

struct feed_request {
	enum feed_kind	 kind;
	const char	*name;
	const char	*datacenter;	/* empty: this one */
	const struct upstream_target *target;	/* of a FEED_SERVICE */
	const char	*filter;	/* the text for that target, or NULL */
	const char	*caller;	/* the follower's service, or NULL */
	const char	*token;		/* the follower's; NULL for the roots */
	uint64_t	 index;		/* 0: do not block */
	uint64_t	 history_id;	/* as in QUERY_OPTIONS */
	uint64_t	 wait_ms;	/* to block at the servers */
	bool		 allow_stale;
	bool		 consistent;
};

struct follower_ops {
	/*
	 * Starts a request and returns a handle for cancel().  It ends with one
	 * of the feed_*() functions below, which may be called from within.
	 * The owner applies the filter of a target.
	 */
	void	*(*fetch)(struct feed *, const struct feed_request *, void *arg);
	void	(*cancel)(void *request);
	/*
	 * Optional; replaces fetch() for FEED_SERVICE.  The owner keeps a table
	 * of the instances current until unsubscribe().  It calls feed_table(),
	 * feed_confirmed() and feed_failed() any number of times, but not from
	 * within.  The request is valid for as long as the subscription.
	 */
	void	*(*subscribe)(struct feed *, const struct feed_request *,
		    void *arg);
	void	(*unsubscribe)(void *subscription);
	/*
	 * Called only once the intentions are known, or the sidecar is revoked.
	 * The state has no roots until both they and the certificate are known.
	 */
	void	(*changed)(const struct sidecar *, void *arg);
	/* Reports a change of a table of intentions. */
	void	(*intentions)(const struct sidecar_rows *, void *arg);
	/*
	 * Optional.  While it returns true, changes wait.  The services then
	 * take turns, and each sidecar reports only its newest state.
	 */
	bool	(*congested)(void *arg);
};

/* The average time until congested() is called again. */
#define FOLLOW_CONGESTED_MS	5

/* Copies this agent's node and datacenter. */
struct followers *followers_new(struct ev *, const char *node,
    const char *datacenter, const struct follower_ops *, void *arg);
/* The group must have no followers. */
void followers_free(struct followers *);
/* Repeats every request, because a token or a default may have changed. */
void followers_refresh(struct followers *);
/* Reports every table of intentions again, for an engine that is new. */
void followers_resend(struct followers *);

/* Copies the settings and the token.  No callback runs from within. */
struct follower *follower_new(struct followers *, const struct sidecar *,
    const char *token);
/*
 * The same for a sidecar that is registered again.  It frees the former
 * follower, which may be NULL, and loses no deny or revocation that this one
 * has yet to report.  Callbacks can run from within.
 */
struct follower *follower_replace(struct followers *, struct follower *former,
    const struct sidecar *, const char *token);
/* Reports any lost table, and cancels all requests.  Accepts NULL. */
void follower_free(struct follower *);
/*
 * Revokes the sidecar while the owner knows that its token is too weak.  Its
 * denied requests are not repeated meanwhile.
 */
void follower_set_allowed(struct follower *, bool allowed);
/* Changes the phase, and calls changed() from within even during an outage. */
void follower_set_phase(struct follower *, enum sidecar_phase);
/*
 * Records a connection of a transparent sidecar to a virtual address.  A later
 * state has an upstream for it, and loses that if no service has the address.
 * The follower may be NULL.  No callback except cancel() runs from within.
 */
void follower_use(struct follower *, const char *address);
/* Returns the state if changed() has been called, and else NULL. */
const struct sidecar *follower_state(const struct follower *);
/* Adds the feeds' problems and the validity of the certificate to a status. */
void follower_status(const struct follower *, struct sidecar_status *);
/* Adds a sentence for each feed that is failing. */
void follower_problems(const struct follower *, struct strs *);

/*
 * The results of a request.  All arguments are borrowed.  The roots, the
 * intentions and a chain have their index, and any history ID.
 */
void feed_roots(struct feed *, const struct ca_roots *);
void feed_leaf(struct feed *, uint64_t index, const struct issued_cert *);
void feed_intentions(struct feed *, const struct indexed_intentions *,
    bool default_allow);
void feed_chain(struct feed *, const struct chain_response *);
/* service is the name that a prepared query resolved to, or NULL. */
void feed_instances(struct feed *, uint64_t index, const char *service,
    const struct check_service_node_vec *);
void feed_virtual(struct feed *, const struct virtual_response *);
void feed_failed(struct feed *, const char *error);
/* Returns a number for a new table, which is unique in the feed's group. */
uint64_t feed_table_number(struct feed *);
/* Names the table of a subscription.  With 0, it keeps the rows that it had. */
void feed_table(struct feed *, uint64_t table);
/*
 * Calls changed() now for each follower in the feed's group that has lost a
 * table.  The owner must call it before it changes the rows of any table.
 */
void feed_report_losses(struct feed *);
/* Reports that a subscription is not failing. */
void feed_confirmed(struct feed *);

#endif
