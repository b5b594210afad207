/*
 * CALLs and ANSWERs over a link: one request, one answer, perhaps much later,
 * unless it is cancelled or a side dies.
 *
 * Methods are those of the network RPC ("Catalog.ListNodes") with their bodies;
 * what concerns one node is named Agent., Gossip. or Parent.
 *
 *	caller				callee
 *	call_start() ---- CALL ------> msg handler: call_read()
 *	callback    <--- ANSWER -----  call_answer() / call_error()
 *	call_cancel() --- CANCEL ----> msg handler
 *
 * When the link breaks, every open call is answered with CALL_LOST.  A link
 * does not limit its open calls.  The daemon that accepts outside work does.
 */
#ifndef COMMON_PRIVSEP_CALL_H
#define COMMON_PRIVSEP_CALL_H

#include "common/net/ev.h"
#include "common/privsep/ipc.h"
#include "common/privsep/method.h"
#include "common/types/msg.h"

enum call_status {
	CALL_OK,
	CALL_ERROR,	/* error text as the network has it */
	CALL_LOST,	/* the other side died; a write's outcome is unknown */
	CALL_TIMEOUT,	/* nothing within the deadline */
	CALL_BUSY,	/* it ran, but the link has no room for the response */
	/* Errors of this node's own methods.  Their text decides nothing. */
	CALL_INVALID,		/* the request is wrong */
	CALL_NO_ACLS,		/* it needs ACLs, which are disabled */
	CALL_DENIED,		/* unknown token, or missing permission */
	CALL_NOT_FOUND,
	CALL_UNAVAILABLE,	/* it may work later */
	CALL_FAILED		/* for any other reason; must be the last */
};

/* Returns the HTTP status for an error of an own method, or 0 for any other. */
unsigned call_status_http(enum call_status);

/* CALL_ADDRESS sends the call once to the "ip:port" in the field server. */
enum call_target {
	CALL_HERE, CALL_LEADER, CALL_ANY_SERVER, CALL_SERVER, CALL_DC,
	CALL_ADDRESS
};
/*
 * Flags of msg_call.  The VIAs say whence a server has it: from one of its
 * own, which takes it for the leader, or from one of another datacenter.  They
 * travel in the header of a request; who sets them without need harms himself.
 * LEAN: who calls reads the answer by its schema, and it may leave out what is
 * unset; a server that is asked over the network does not know of that.
 * ADMIN: apid's client has no token, and is root on this node (by the Unix
 * socket): catalogd gives it the rights of one.
 * NOT_SERVER: rpcd has the call from a peer that is not a server.
 * TLS: the host of a CALL_ADDRESS is expected to serve TLS.
 * OTHER_HOST: apid's client uses neither loopback nor the Unix socket.
 * VETTED: such a client has a verified certificate, is in
 * allow_write_http_from, or has connected from the address that it called.
 */
enum {
	CALL_VIA_SERVER = 2, CALL_VIA_DC = 4, CALL_LEAN = 8, CALL_ADMIN = 16,
	CALL_NOT_SERVER = 32, CALL_TLS = 64, CALL_OTHER_HOST = 128,
	CALL_VETTED = 256
};

/*
 * The largest body of an answer in bytes, and so the largest value of
 * limits.response_max_size.  Offsets into a body fit 32 bits.
 */
#define CALL_BODY_MAX (2000u << 20)

/* error: NULL when CALL_OK.  body: of msgpack, good during the callback. */
typedef void call_fn(enum call_status, const char *error, const uint8_t *body,
    size_t len, void *arg);

struct calls;		/* the caller's open calls on one link */
struct call;

struct calls *calls_new(struct ev *);
void calls_free(struct calls *);	/* no callbacks; not from within one */
/* The link came up or went down (NULL: soon answers all open: CALL_LOST). */
void calls_link(struct calls *, struct ipc *);
/*
 * Sends.  The callback comes exactly once, never from within call_start(),
 * unless call_cancel()led before.  timeout_ms 0: for ever.
 */
struct call *call_start(struct calls *, const struct msg_call *,
    const void *body, size_t len, uint64_t timeout_ms, call_fn *, void *arg);
/*
 * A call that is not sent, for the caller has a reason of its own; the callback
 * comes in the same way.  error: NULL for the usual words of that status.
 */
struct call *call_unsent(struct calls *, enum call_status, const char *error,
    call_fn *, void *arg);
void call_cancel(struct call *);
/*
 * Only in a callback: the number that the callee has for this answer, or 0.  If the
 * call said that it is `known`, there is no body.
 */
uint64_t calls_number(const struct calls *);
/*
 * The same: the number of the answer that the call said is `known`, if the body
 * is only what has changed since (common/base/delta.h), or 0.
 */
uint64_t calls_before(const struct calls *);
/*
 * Returns the buffer that holds a very large body, or NULL.  Call it only in a
 * callback, which may take a reference instead of copying the body.
 */
struct shared *calls_shared(const struct calls *, const uint8_t *body);
/* Hand it ANSWER messages; 0, or -1 if nobody waits for it (late: fine). */
int calls_answer(struct calls *, const struct imsg *);

/*
 * Callee: the header and where the body starts.  -1: a fault of the peer, of
 * which discod is told.  The header's strings are the caller's to
 * schema_clear(&msg_call_schema).
 */
int call_read(const struct imsg *, struct msg_call *, const uint8_t **body,
    size_t *len);
/*
 * A process's handlers by method, for a table that method.def fills.  `body` is
 * the request by its schema, cleared afterwards; NULL where there is none.
 */
struct call_handler {
	struct schema	*request;
	void		(*fn)(void *arg, struct ipc *, uint32_t id, void *body);
};
/* Has the handler answer a CALL, or says to the caller why none does. */
void call_handle(const struct call_handler handlers[METHODS], struct ipc *,
    const struct imsg *, void *arg);
void call_answer(struct ipc *, uint32_t id, const void *body, size_t len);
/*
 * The same of a body that others hold, too.  A large one is not copied, and not
 * even sent if the caller has it: its number is the one that the call said is
 * `known`.  If that is the number of the version before, the difference is
 * sent.
 */
void call_answer_shared(struct ipc *, uint32_t id, struct shared *,
    uint64_t known);
/* Like call_answer(), but without a copy if the body's buffer is not NULL. */
void call_answer_relayed(struct ipc *, uint32_t id, struct shared *buffer,
    const uint8_t *body, size_t len);
void call_answer_schema(struct ipc *, uint32_t id, struct schema *,
    const void *obj);
void call_error(struct ipc *, uint32_t id, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void call_deny(struct ipc *, uint32_t id, const char *error);
/* From one status and text to an ANSWER: for those that relay. */
void call_answer_status(struct ipc *, uint32_t id, enum call_status,
    const char *error, const void *body, size_t len);

#endif
