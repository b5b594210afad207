/*
 * Calls from the network to this node: accepts connections, reads requests,
 * has catalogd answer them.
 */
#ifndef RPCD_SERVE_H
#define RPCD_SERVE_H

#include <stddef.h>
#include <stdint.h>

#include "common/privsep/call.h"
#include "common/net/ev.h"
#include "common/net/relay.h"
#include "rpcd/known.h"
#include "rpcd/tls.h"

struct admission_call;
struct forward;
struct serve;

/* 0: the default. */
struct serve_limits {
	uint64_t	 handshake_ms;
	uint64_t	 left_ms;	/* a client closed during its call */
	size_t		 conns_per_ip;
	size_t		 memory;	/* requests and answers, of all */
	size_t		 watch_memory;	/* see admission_set_memory() */
	bool		 private_only;	/* see config_keep_private() */
};

/* calls: those on the link to catalogd. */
struct serve *serve_new(struct ev *, struct calls *, const struct rpc_tls *);
void serve_free(struct serve *);
void serve_set_limits(struct serve *, const struct serve_limits *);
/*
 * If verify_incoming is set, closes the connections without a client
 * certificate, except those for enrollment.  Call this after a reload.
 */
void serve_end_unverified(struct serve *);
/* Where servers are known to be; without it no address is a server's. */
void serve_set_known(struct serve *, const struct known *);
/*
 * Makes this a follower, which relays all calls but those about its own state.
 * The struct forward must outlive the calls.
 */
void serve_set_relay(struct serve *, struct forward *);
/* A listening socket; takes it. */
void serve_listen(struct serve *, int fd);
/* Is catalogd there?  While it is not, requests wait a little. */
void serve_catalog_up(struct serve *, bool up);
/*
 * Takes connections of types that are not RPC, on servers.  NULL: passed on;
 * *relay is what carries the bytes, if that stays here.  Else why not.
 */
typedef const char *serve_hand_fn(struct stream *, uint8_t type,
    const char *from, struct relay **relay, void *arg);
void serve_set_hand(struct serve *, serve_hand_fn *, void *arg);
/*
 * Charges a request to the budget of the call's address and class, until
 * admission_end().  Returns false if there is no room.
 */
bool serve_admit(struct serve *, struct admission_call *,
    const struct method *, const uint8_t *body, size_t len);
/* Takes no new connections. */
void serve_stop_listening(struct serve *);
size_t serve_nconns(const struct serve *);
/* Adds the use of the connection and memory limits to a report. */
void serve_report(const struct serve *, struct loop_report *);

#endif
