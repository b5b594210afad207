/*
 * The structs that the files of the proxy engine share.
 *
 *	engine.c	sidecars and their listeners
 *	engine_tables.c	their intentions, and the instances of upstreams
 *	conn.c		the limit on connections, and their common steps
 *	inbound.c	from a caller's proxy to the local application
 *	exposed.c	from anyone to one path of the local application
 *	outbound.c	from the local application to an upstream
 *	redirect.c	the same for a transparent sidecar
 *	path.c		whether those connections arrive
 *	traffic.c	their counters
 *	metrics_*.c	the ports that serve those to Prometheus
 */
#ifndef COMMON_PROXY_ENGINE_INT_H
#define COMMON_PROXY_ENGINE_INT_H

#include <bsd/sys/queue.h>

#include "common/base/addr.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/net/handshakes.h"
#include "common/net/stream.h"
#include "common/proxy/balance.h"
#include "common/proxy/engine.h"
#include "common/proxy/host_cache.h"
#include "common/proxy/listen_table.h"
#include "common/proxy/table.h"

/*
 * The unfinished attempts of one service to one address.  Further ones wait
 * here, because the peer learns the caller's name only during the handshake.
 */
#define ENGINE_DIALS_MAX	128

struct engine_conn {
	TAILQ_ENTRY(engine_conn) entry;
	struct engine_sidecar	*sidecar;
	struct stream		*net;		/* with TLS */
	struct stream		*local;		/* to the application */
	struct relay		*relay;		/* has taken both streams */
	char			 peer[ADDR_TEXT_MAX];	/* of net */
	struct limit_share	 share;	/* counts in handshakes, then conns */
	struct traffic_cluster	*cluster;	/* counts the relay, or NULL */
	struct traffic_cluster	*admitter;	/* counts it for its limit */

	/* Inbound */
	bool			 denied;
	char			*caller;	/* NULL until it is verified */

	/* Exposed */
	char			*exposed_at;	/* the listener's address */
	struct gate		*gate;	/* NULL until the first bytes arrive */

	/* Outbound */
	char			*listen;	/* identifies the upstream */
	struct handshake	 attempt;	/* waits to begin the next one */
	struct sidecar_instance	 instance;	/* of the current attempt */
	char			*service;	/* that the instance must be */
	struct host_wait	 lookup;	/* of the instance's host name */
	struct strs		 addresses;	/* its result */
	size_t			 next_address;
	uint16_t		 named_port;	/* for those addresses */
	uint64_t		 secured_ms;	/* when the handshake ended */
	struct limit_share	 dial;		/* of the current attempt */
	struct ev_timer		*dial_timer;	/* ends the wait for `dial` */
	uint64_t		 dial_ms;	/* when the attempt began */
	uint64_t		 timeout_ms;	/* less the wait; 0: none */
	unsigned		 attempts;
	bool			 connected;	/* the current attempt is */
	/* Borrows net, if the peer was asked to confirm and does not. */
	struct stream		*unconfirmed;
	uint16_t		 source_port;	/* local port; detects loops */

	/* Redirected */
	struct ev_timer		*wait_timer;	/* waits for an upstream */
	bool			 passes;	/* It bypasses the mesh. */
};
TAILQ_HEAD(engine_conn_list, engine_conn);

/* The instances of each target of an upstream.  NULL means unknown. */
struct target_tables {
	struct instance_table	*of[UPSTREAM_TARGETS_MAX];
	size_t			 n;		/* 0: it cannot be served yet */
};

/* The steps of a connection, in their order. */
enum path_stage {
	PATH_CHOICE, PATH_ADDRESS, PATH_CONNECT, PATH_HANDSHAKE, PATH_RESPONSE
};

struct engine_path {
	struct sidecar_path	 status;
	struct traffic_cluster	*cluster;
	char			*address;	/* of the last failure */
	struct stream		*retry;		/* to that address, or NULL */
	uint64_t		 failed_ms, retried_ms;
	enum path_stage		 stage;		/* of the last failure */
};

struct engine_listener {
	struct listen_entry	 at;		/* in the table while open */
	TAILQ_ENTRY(engine_listener) entry;
	struct engine_sidecar	*sidecar;
	char			*address;
	int			 fd;		/* -1: not bound yet */
	bool			 requested;	/* bind() has yet to reply */
	char			*problem;	/* why it could not be bound */
	struct acceptor		*acceptor;	/* NULL: it is not open */
	/* In the sidecar's state; NULL for the listener of its callers. */
	const struct sidecar_upstream *upstream;
	/* This also points into the sidecar's state, or is NULL. */
	const struct sidecar_exposed *exposed;
	uint64_t		 mode;	/* the permissions of a Unix socket */
	const struct target_tables *tables;	/* the sidecar holds them */
	struct balance		 balance;
	struct engine_path	 path;
};
TAILQ_HEAD(engine_listener_list, engine_listener);

struct engine_sidecar {
	TAILQ_ENTRY(engine_sidecar) entry;
	RB_ENTRY(engine_sidecar) by_id;
	struct engine		*engine;
	struct sidecar		 state;
	struct target_tables	*tables;	/* by upstream */
	struct instance_table	*intentions;	/* NULL: it has no access */
	struct mtls_keys	*keys;		/* NULL: it has no listeners */
	struct engine_listener_list listeners;
	struct engine_conn_list	 conns;
	struct sidecar_status	 status;	/* the counters and the error */
	LIST_HEAD(, traffic_cluster) clusters;
	struct metrics_port	*metrics;	/* or NULL */
	LIST_ENTRY(engine_sidecar) metrics_entry;
	const char		*metrics_fault;	/* why it has none, or NULL */
	uint64_t		 log_ms;	/* when the interval began */
	unsigned		 log_lines;	/* in this interval */
	bool			 listed;	/* during engine_retain() */
};
TAILQ_HEAD(engine_sidecar_list, engine_sidecar);

struct engine {
	struct ev		*ev;
	struct engine_sidecar_list sidecars;	/* path.c reorders them */
	RB_HEAD(engine_ids, engine_sidecar) ids;
	RB_HEAD(engine_tables, engine_table) tables;	/* by number */
	struct handshakes	*queue;		/* of both directions */
	struct limit		*handshakes;	/* limits inbound handshakes */
	struct limit		*conns, *dials, *retries;
	struct listen_table	 open;		/* the open listeners */
	struct relays		*relays;
	struct host_cache	*hosts;		/* or NULL */
	struct engine_load	 load;
	struct metrics_ports	*metrics;
	size_t			 callers;	/* in the sidecars' status */
	/* These are the totals of the sidecars that were removed. */
	uint64_t		 past_connections, past_denied, past_failures;
	uint64_t		 status_version;
	struct rng		 rng;
	struct ev_timer		*bind_timer, *path_timer;
	engine_bind_fn		*bind;
	engine_demand_fn	*demand;	/* or NULL */
	void			*arg;
};

/* Returns the sidecar's listener for an address, or NULL. */
struct engine_listener *engine_find_listener(const struct engine_sidecar *,
    const char *address);
/*
 * Returns true if an upstream listens on the address, so that a connection to it
 * would act as that upstream's service.  The service to except may be NULL.
 */
bool engine_is_upstream(const struct engine *, const struct sockaddr_storage *,
    const char *except);
/* Records an error as the sidecar's last, and logs it at a limited rate. */
void engine_report(struct engine_sidecar *, const char *, ...) LOG_FMT(2, 3);

/* Gives each upstream its tables after the sidecar's state has replaced old. */
void engine_assign_tables(struct engine_sidecar *, const struct sidecar *old);
/* Gives the sidecar the table of intentions that its state names. */
void engine_assign_intentions(struct engine_sidecar *);
void engine_release_tables(struct engine_sidecar *);

/* Begins a new path if the listener's upstream has changed. */
void engine_path_assign(struct engine_listener *);
void engine_path_clear(struct engine_listener *);
/*
 * These record that a connection to an address has failed at a stage, or has
 * passed it.  They accept NULL for a listener that was removed.
 */
void engine_path_failed(struct engine_listener *, enum path_stage,
    const char *address, const char *, ...) LOG_FMT(4, 5);
void engine_path_passed(struct engine_listener *, enum path_stage,
    const char *address);
/* Fills in a status that the caller clears. */
void engine_path_status(const struct engine_listener *, struct sidecar_path *);
/* The callback of path_timer. */
void engine_review_paths(void *engine);

/* Returns a connection without streams, or closes fd and returns NULL. */
struct engine_conn *engine_conn_new(struct engine_sidecar *, int fd);
/* Closes both streams.  The application and a proven peer see a reset. */
void engine_conn_free(struct engine_conn *);
/* Charges a connection to its address, until engine_conn_admit(). */
void engine_conn_begin_handshake(struct engine_conn *,
    const struct sockaddr_storage *peer);
/*
 * Charges the connection to the calling service, which must be proven.  If the
 * limit refuses, it frees the connection and returns false.
 */
bool engine_conn_admit(struct engine_conn *, const char *destination);
/*
 * Applies the listener's own limit on connections, and returns as above.  It
 * accepts NULL for a listener that was removed.
 */
bool engine_conn_enter(struct engine_conn *, struct engine_listener *);
/* Returns the listener's limit, or 0.  *applies is false for HTTP. */
uint64_t engine_listener_limit(const struct engine_listener *, bool *applies);
/* Starts to copy between the streams, until the connection frees itself. */
void engine_conn_relay(struct engine_conn *);
/* The data callback of a stream that is not relayed yet; it consumes nothing. */
size_t engine_conn_hold(struct stream *, const uint8_t *, size_t, void *);

/* These take the descriptor of an accepted connection. */
void engine_inbound(struct engine_sidecar *, int fd,
    const struct sockaddr_storage *);
void engine_exposed(struct engine_listener *, int fd,
    const struct sockaddr_storage *);
void engine_outbound(struct engine_listener *, int fd);
void engine_redirected(struct engine_sidecar *, int fd,
    const struct sockaddr_storage *);
/* The two halves of engine_outbound().  The first returns NULL at the limit. */
struct engine_conn *engine_outbound_accept(struct engine_sidecar *, int fd);
void engine_outbound_start(struct engine_conn *, struct engine_listener *);
/* Applies the sidecar's state to its redirected connections. */
void engine_review_redirected(struct engine_sidecar *);
/* Ends an outbound attempt, if there is one, and lets the next one begin. */
void engine_end_dial(struct engine_conn *);
/* Closes the inbound connections that the sidecar's state denies. */
void engine_reauthorize(struct engine_sidecar *);
/* Shortens the deadline of the callers that are still in their handshake. */
void engine_hurry_handshakes(struct engine_sidecar *);

#endif
