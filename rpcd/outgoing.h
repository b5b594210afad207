/*
 * A connection to a server, from the dial to its type byte: TCP, TLS if the
 * server has it, the byte.  Then the owner takes the stream.
 */
#ifndef RPCD_OUTGOING_H
#define RPCD_OUTGOING_H

#include <stdint.h>
#include <sys/socket.h>

#include "common/base/rng.h"
#include "common/net/ev.h"
#include "common/net/stream.h"
#include "common/privsep/condition.h"
#include "rpcd/servers.h"
#include "rpcd/tls.h"

/* A connection has ended before the server sent anything.  why is borrowed. */
typedef void dial_failed_fn(const struct server_id *, enum condition_kind,
    const char *why, void *arg);

/* How to dial: the same for all outgoing connections. */
struct dialler {
	struct ev		*ev;
	struct sockaddr_storage	 local;		/* port 0 */
	bool			 has_local;
	/*
	 * Where others know this server, used for those of its datacenter when
	 * there is no local: they tell a server by its address.
	 */
	struct sockaddr_storage	 home;		/* port 0; no family: none */
	const struct rpc_tls	*tls;
	/* A server did not take our certificate; NULL: that is nobody's matter. */
	void			(*refused)(const char *server, enum tls_refusal,
				    void *);
	void			*arg;
	dial_failed_fn		*failed;	/* may be NULL */
	void			*failed_arg;
};

/* Tells that, if it is why a connection ended.  True: nothing was done on it. */
bool dialler_refused(const struct dialler *, struct stream *,
    const char *server);
/*
 * Reports a connection that the server has accepted, but that has ended before
 * any response.  why is the stream's reason.
 */
void dialler_unanswered(const struct dialler *, struct stream *,
    const struct server_id *, const char *why);

/*
 * A disco server with too many connections or handshakes closes a new one
 * before its first byte of TLS.  The dial is then repeated this many times.
 */
#define REDIALS_MAX	3
/* Returns the random delay before a redial: 0.5 to 1 s, doubled each time. */
uint32_t outgoing_backoff_ms(unsigned redials, struct rng *);

struct outgoing;

/*
 * The type byte is on its way: give the stream other callbacks.  stream NULL:
 * it failed, and why says so in Consul's words ("dial tcp ...").  The struct
 * outgoing is freed.
 */
typedef void outgoing_fn(struct stream *, const char *why, void *arg);

/* The callback never comes from within. */
struct outgoing *outgoing_new(const struct dialler *, const struct server_id *,
    uint8_t type, outgoing_fn *, void *arg);
void outgoing_free(struct outgoing *);	/* no callback; NULL is fine */

#endif
