/*
 * Client connections and waiting requests.  Private to apid/http.
 *
 * conn.c enforces the timeouts and the connection limit per address, and
 * suspends requests whose response is not ready.
 */
#ifndef APID_HTTP_CONN_INT_H
#define APID_HTTP_CONN_INT_H

#include <bsd/sys/queue.h>
#include <microhttpd.h>
#include <stdbool.h>
#include <stdint.h>

#include "apid/http/peer.h"
#include "apid/http/request.h"
#include "apid/http/server.h"
#include "common/net/conn_limit.h"

/* The parts of a request's life, for the timeouts of http_config. */
enum conn_phase {
	PHASE_IDLE, PHASE_HEAD, PHASE_BODY, PHASE_HANDLER, PHASE_RESPONSE
};

struct conn {
	struct apid		*apid;
	struct listener		*listener;
	struct https_handshake	*handshake;	/* NULL without TLS */
	struct request		*r;		/* current request, or NULL */
	const char		*uri;		/* of the latest request */
	size_t			 uri_len;	/* before it was decoded */
	char			*query;		/* in its head, or NULL */
	struct peer		*peer;		/* NULL on the Unix socket */
	int			 fd;
	char			 query_first;	/* see hide_query() */
	bool			 apart;		/* The peer is in tls_peers. */
	struct limit_share	 origin;	/* in the server's limit */
	struct limit_share	 share;		/* in its address's limit */
	uint64_t		 token_hash;	/* of the owner's token, or 0 */
	bool			 gone;		/* conn_cut() was called */

	bool			 waiting;	/* for a complete request */
	uint64_t		 since_ms;
	TAILQ_ENTRY(conn)	 entry;

	enum conn_phase		 phase;
	uint64_t		 head_ms;	/* the start of the request */
	struct ev_timer		*timeout;	/* of the phase, or NULL */

	struct ev_timer		*excess;	/* set if over the limit */
	bool			 candidate;	/* ... and not admitted */
	TAILQ_ENTRY(conn)	 candidate_entry;

	bool			 quiet;		/* idle, and not watched yet */
	uint64_t		 quiet_ms;
	TAILQ_ENTRY(conn)	 quiet_entry;
	struct ev_io		*watch;		/* detects a hang-up */
};

/* The state of server.c and conn.c.  Each queue has its oldest entry first. */
struct http_server {
	SLIST_HEAD(, listener)	 listeners;
	int			 parked[LISTENERS_MAX];	/* HTTPS sockets that
						   wait for a certificate */
	size_t			 nparked;
	struct peers		*peers;		/* connections per address */
	struct peers		*tls_peers;	/* those that count apart */
	struct limit		*origins;	/* see conn_has_room() */
	struct handshakes	*handshakes;	/* NULL before HTTPS listens */
	TAILQ_HEAD(, conn)	 waiting, candidates, quiet;
	struct ev_timer		*waiting_timer, *quiet_timer;
	size_t			 nconns, conns_max, ncandidates;
	uint64_t		 salt;		/* for digests of tokens */
	struct limit		*bodies;	/* bytes of request bodies */
};

/* Runs the library.  Do not call this from one of its callbacks. */
void listener_run(struct listener *);
/* libmicrohttpd's callback for new and closed connections; arg: a listener. */
void conn_notify(void *arg, struct MHD_Connection *, void **ctx,
    enum MHD_ConnectionNotificationCode);
/*
 * Returns true if the agent accepts another TCP connection from this address.
 * A local user can connect from any loopback address, so all but the usual one
 * share a budget with the rest of the clients.
 */
bool conn_has_room(struct apid *, const struct sockaddr *);
/* Returns how many connections of this kind an address may have, or 0. */
size_t conn_address_limit(const struct conn *);
/* Returns our state for the library's connection, or NULL. */
struct conn *conn_of(struct MHD_Connection *);
/* Starts and stops the time limit for receiving a complete request. */
void conn_await_request(struct conn *);
void conn_request_came(struct conn *);
/* Starts the configured timeout of a phase.  The connection may be NULL. */
void conn_enter(struct conn *, enum conn_phase);
/*
 * Returns true if the request has waited in the kernel, as during a pause, and
 * the client has closed the connection meanwhile.  It may have written again.
 * Also returns when the request arrived, on the monotonic clock.
 */
bool conn_is_abandoned(const struct conn *, uint64_t *received_ms);
/* Charges a connection within the limit to the token of its request. */
void conn_own(struct conn *);
/*
 * Returns true if the connection may serve its request: it is within the limit,
 * or was admitted with the same token.  Otherwise conn_admit() decides.
 */
bool conn_is_admitted(struct conn *);
/*
 * Admits a connection beyond the limit, unless its token has that many at the
 * address.  The accessor is that of the request's token, which must be valid.
 */
bool conn_admit(struct conn *, const char *accessor);
/* Call this when the request has ended. */
void conn_request_ended(struct conn *);
/* Writes a few bytes past the library.  Close the connection afterwards. */
void conn_send_last(struct MHD_Connection *, const char *text);
/* Shuts the socket down.  The library frees the request later. */
void conn_cut(struct conn *);

/* Call this each time the library polls a request that has no response. */
void request_wait(struct request *);
/* Takes the request out of its listener's count of pending requests. */
void request_wait_end(struct request *);
/* Marks the response as complete, and wakes the connection to send it. */
void request_answered(struct request *, unsigned status);

#endif
