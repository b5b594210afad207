/*
 * Inside serve*.c: what they share.
 *
 *	serve.c		connections, their memory, listening
 *	serve_who.c	which of them come from servers
 *	serve_call.c	requests and answers, of a stream or a plain connection
 */
#ifndef RPCD_SERVE_I_H
#define RPCD_SERVE_I_H

#include <bsd/sys/queue.h>

#include "common/net/acceptor.h"
#include "common/net/conn_limit.h"
#include "common/net/stream.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/privsep/read_order.h"
#include "rpcd/admission.h"
#include "rpcd/incoming.h"
#include "rpcd/mux.h"
#include "rpcd/rpc_stream.h"
#include "rpcd/serve.h"

struct client;

/*
 * What a stream, or a plain connection, is called for.  It has one call at a
 * time, so this struct serves for one after the other.
 */
struct serve_call {
	TAILQ_ENTRY(serve_call)	 entry;		/* of its client */
	TAILQ_ENTRY(serve_call)	 held;		/* while catalogd is away */
	struct client		*client;
	struct yamux_stream	*stream;	/* NULL: plain */
	struct rpc_reader	 reader;
	struct wbuf		 ahead;		/* came during a call */
	size_t			 ahead_off;	/* of it, already read */
	struct rpc_header	 header;	/* of the call */
	struct call		*call;		/* catalogd has it */
	struct link_call	*relayed;	/* another server has it */
	const struct method	*method;	/* NULL: only Consul has it */
	struct admission_call	 admission;
	uint64_t		 held_ms;
	uint64_t		 start_ms;	/* when the request arrived */
	bool			 busy;		/* a request is being served */
	bool			 is_held;
	bool			 fin;		/* nothing more will come */
};
TAILQ_HEAD(serve_calls, serve_call);

struct client {
	TAILQ_ENTRY(client)	 link;
	struct serve		*serve;
	struct peer		*peer;
	struct incoming		*incoming;	/* until the type is known */
	struct stream		*stream;	/* from then on */
	struct mux		*mux;		/* NULL: plain, or no type */
	struct serve_call	*plain;
	bool			 anybody;	/* came without a certificate */
	bool			 certified;	/* presented a certificate */
	struct sockaddr_storage	 addr;
	char			 text[ADDR_TEXT_MAX];
	char			 ip[ADDR_TEXT_MAX];	/* without the port */
	struct serve_calls	 calls;		/* of each stream */
	size_t			 ncalls;
	size_t			 nadmitted;	/* of those */
	struct read_order	 read_order;	/* of its unsent responses */
	size_t			 buffered;	/* requests, partly read */
	size_t			 accounted;	/* of serve->memory */
	bool			 doomed;	/* to be closed next turn */
	/*
	 * Another process has it.  It counts for its address as long as its
	 * bytes pass through here, or for HANDED_MS.
	 */
	struct relay		*relay;
	bool			 relayed;	/* counted in nrelayed */
	struct ev_timer		*handed;
	bool			 grpc;		/* in serve->grpc_clients */
	TAILQ_ENTRY(client)	 grpc_link;
};
TAILQ_HEAD(clients, client);

struct listener {
	TAILQ_ENTRY(listener)	 entry;
	struct acceptor		*acceptor;
	int			 fd;
};
TAILQ_HEAD(listeners, listener);

struct serve {
	struct ev		*ev;
	struct calls		*calls;
	const struct rpc_tls	*tls;
	const struct known	*known;		/* NULL: no server */
	struct forward		*relay;		/* NULL: no follower */
	struct handshakes	*handshakes;
	struct serve_limits	 limits;
	struct listeners	 listeners;
	struct clients		 clients;
	struct clients		 grpc_clients;	/* of those, by age */
	size_t			 nclients, nrelayed, clients_max;
	uint64_t		 clients_refused;
	struct peers		*peers;
	struct admission	 admission;
	size_t			 memory;
	size_t			 memory_max;	/* the limit, or widened */
	uint64_t		 memory_exceeded;	/* refusals, closes */
	struct serve_calls	 held;		/* by age */
	struct ev_timer		*hold_timer;
	uint64_t		 full_warn_ms;	/* when to say it again */
	uint64_t		 public_warn_ms; /* likewise */
	bool			 up;
	serve_hand_fn		*hand;		/* NULL: nobody */
	void			*hand_arg;
};

/* serve.c */
/* Counts its memory anew; when all is full the largest client is closed. */
void client_account(struct client *);
/*
 * Returns true, and counts it, if the buffers have no room for the response to
 * a read.  The caller must then send an error in its place.
 */
bool client_refuse_response(struct client *, uint64_t token, size_t len);
void client_drop(struct client *);
/* A plain connection waits for a request, for so long. */
void client_wait(struct client *);
/* Logs a line about the client, unless there are too many from its address. */
void client_log(struct client *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Logs that the client was refused, once a minute for its address. */
void client_log_refusal(struct client *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* serve_who.c */
/*
 * Does the connection come from a server of the cluster, in whichever
 * datacenter?  Asked anew each time, for gossip may learn of it later.
 */
bool client_is_server(const struct client *);
/* From one of this datacenter, and so perhaps of the same log? */
bool client_is_own_server(const struct client *);
/*
 * Returns true if this is a follower and the client is one of its Raft peers.
 * A peer sends a request here only if it takes the follower for the leader, so
 * it would send the relayed request back again.
 */
bool client_would_loop(const struct client *);

/* serve_call.c */
struct serve_call *serve_call_new(struct client *, struct yamux_stream *);
/* Frees it and forgets its call; the stream is not touched. */
void serve_call_free(struct serve_call *);
void serve_call_close(struct serve_call *);
/* Takes bytes of its stream, in order.  It may be freed by then. */
void serve_call_data(struct serve_call *, const uint8_t *, size_t);
/* Serves the whole message that is in its reader.  It may be freed by then. */
void serve_call_request(struct serve_call *);
void serve_call_hold_expired(void *serve);	/* a timer's */

#endif
