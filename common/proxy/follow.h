/*
 * A follower keeps the state of one sidecar current.  It repeats one blocking
 * query, called a feed, for each of the CA's roots, the service's certificate,
 * its intentions and every upstream.  The owner makes the requests: catalogd by
 * calls, and "discoctl connect proxy" by HTTP.
 *
 * While a feed fails, its last result stays in force.  If it is denied, that
 * result is dropped, so a sidecar whose token was revoked stops serving.
 */
#ifndef COMMON_PROXY_FOLLOW_H
#define COMMON_PROXY_FOLLOW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/types/connect.h"
#include "common/types/sidecar.h"

/* How long a request may block.  Its timeout must be longer. */
#define FEED_WAIT_MS	300000

enum feed_kind {
	FEED_ROOTS,
	FEED_LEAF,		/* the certificate of the named service */
	FEED_INTENTIONS,	/* those that match it as their destination */
	FEED_SERVICE,		/* the proxies and native instances of one */
	FEED_QUERY		/* the same of a prepared query; never blocks */
};

struct feed;
struct follower;

struct feed_request {
	enum feed_kind	 kind;
	const char	*name;
	const char	*datacenter;	/* empty: this one */
	uint64_t	 index;		/* 0: do not block */
	bool		 allow_stale;
	bool		 consistent;
};

struct follower_ops {
	/*
	 * Starts a request and returns a handle for cancel().  It ends with one
	 * of the feed_*() functions below, which may be called from within.
	 */
	void	*(*fetch)(struct feed *, const struct feed_request *, void *arg);
	void	(*cancel)(void *request, void *arg);
	/*
	 * Called only once the intentions are known.  The state has no roots
	 * until both they and the certificate are known.
	 */
	void	(*changed)(const struct sidecar *, void *arg);
};

/*
 * Copies the settings of the sidecar and this agent's node and datacenter.  No
 * callback is called from within.
 */
struct follower *follower_new(struct ev *, const struct sidecar *,
    const char *node, const char *datacenter, const struct follower_ops *,
    void *arg);
/* Cancels all requests.  Accepts NULL. */
void follower_free(struct follower *);
/* Repeats every request, because a token or a default may have changed. */
void follower_refresh(struct follower *);
/* Returns the state if changed() has been called, and else NULL. */
const struct sidecar *follower_state(const struct follower *);
/* Adds a sentence for each feed that is failing. */
void follower_problems(const struct follower *, struct strs *);

/* The results of a request.  All arguments are borrowed. */
void feed_roots(struct feed *, uint64_t index, const struct ca_roots *);
void feed_leaf(struct feed *, uint64_t index, const struct issued_cert *);
void feed_intentions(struct feed *, uint64_t index,
    const struct intention_vec *, bool default_allow);
/* service is the name that a prepared query resolved to, or NULL. */
void feed_instances(struct feed *, uint64_t index, const char *service,
    const struct check_service_node_vec *);
void feed_failed(struct feed *, const char *error);

#endif
