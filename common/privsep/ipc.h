/*
 * A link between two processes of the suite: framed messages over a
 * Unix-domain socketpair, with descriptor passing.
 *
 * Frame: type u32, id u32, length u32, flags u32 in host order, then the body.
 * A body above IPC_CHUNK travels as several frames, all but the last with
 * IPC_MORE; the descriptor comes with the first, marked IPC_FD.  What arrives is
 * checked against imsg.def (direction, size, descriptor) before the handler sees
 * it.  A peer that breaks these rules, or those of a body, has a bug or is not
 * itself any more: its link ends here, and discod starts it again.  A link is
 * always read.
 *
 * Messages arrive in the order in which they were sent, except that any message
 * can overtake a long ANSWER on a congested link.  Above IPC_BULK_BYTES, its
 * frames are marked IPC_BULK, and other messages travel between them.
 */
#ifndef COMMON_PRIVSEP_IPC_H
#define COMMON_PRIVSEP_IPC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/privsep/proc.h"
#include "common/schema/schema.h"
#include "common/base/refbuf.h"

#define IPC_CHUNK 65536
#define IPC_BULK_BYTES (1u << 20)

enum imsg_type {
#define IMSG(name, value, ...) IMSG_##name = value,
#include "common/privsep/imsg.def"
#undef IMSG
	IMSG_MAX_ = 128
};

struct ipc;

struct imsg {
	enum imsg_type	 type;
	uint32_t	 id;		/* pairs a request with its answer */
	const uint8_t	*body;		/* valid during the handler */
	size_t		 len;
	int		 fd;		/* -1, or the handler's to close; also
					   -1 if this process has too many */
	struct ipc	*link;		/* it came over */
	struct shared	*shared;	/* holds the body of a bulk message, so
					   that it need not be copied; or NULL */
};

/* m == NULL: the other end is gone; the handler frees the link. */
typedef void ipc_fn(struct ipc *, const struct imsg *m, void *arg);

/* Takes fd.  self and peer are what the check uses. */
struct ipc *ipc_new(struct ev *, int fd, enum proc self, enum proc peer,
    ipc_fn *, void *arg);
void ipc_free(struct ipc *);		/* closes; NULL is fine; no callback */
enum proc ipc_self(const struct ipc *);
enum proc ipc_peer(const struct ipc *);
/*
 * Queues a message; takes fd (-1: none).  Never blocks, never fails: a link
 * that is broken drops it and reports through the handler.  A NULL link drops.
 * So is dropped, with a line in the log, what is longer than that type may be:
 * input can decide how long a body gets.  Whoever owes somebody an answer asks
 * ipc_fits() first.
 */
void ipc_send(struct ipc *, enum imsg_type, uint32_t id, const void *body,
    size_t len, int fd);
/* The same without a descriptor, for a head below IPC_CHUNK and a body. */
void ipc_send_parts(struct ipc *, enum imsg_type, uint32_t id, const void *head,
    size_t head_len, const void *body, size_t len);
/* Has a message of that type room for so many bytes? */
bool ipc_fits(const struct ipc *, enum imsg_type, size_t len);
/*
 * Like ipc_send_parts(), but the body is not copied.  It is in the shared
 * buffer, which is held until it has been sent.
 */
void ipc_send_shared(struct ipc *, enum imsg_type, uint32_t id,
    const void *head, size_t head_len, struct shared *, const uint8_t *body,
    size_t len);
/* The same with a body made by schema. */
void ipc_send_schema(struct ipc *, enum imsg_type, uint32_t id,
    struct schema *, const void *obj);
/*
 * A new link is read from the start.  A child that is not READY yet turns
 * that off and on again; nobody else does, for two that stop reading each
 * other would hang.
 */
void ipc_read(struct ipc *, bool on);
/* Bytes queued and not yet sent. */
size_t ipc_queued(const struct ipc *);
/* Of those, what is not lent and so takes memory of the queue's own. */
size_t ipc_held(const struct ipc *);
/* Writes what is queued, blocking, up to ms; for the last words of a process.*/
void ipc_flush(struct ipc *, unsigned ms);

/*
 * The message breaks the rules: says so in the log and ends its link once the
 * handler has returned.  why NULL: it is not for this process.
 */
void imsg_fault(const struct imsg *, const char *why);
/* Reads the whole body.  False: that is a fault; nothing is to be cleared. */
bool imsg_read(const struct imsg *, struct schema *, void *obj);
/* How the peer broke the rules, or NULL: it did not. */
const char *ipc_fault(const struct ipc *);

/* "CALL", or "?" */
const char *imsg_name(enum imsg_type);
enum imsg_verdict {
	IMSG_CHECK_OK,
	IMSG_CHECK_FORBIDDEN,	/* wrong type, sender, receiver or descriptor */
	IMSG_CHECK_TOO_SHORT,
	IMSG_CHECK_TOO_LONG
};
/* Checks a message against imsg.def.  *why is a constant, or NULL if it passes. */
enum imsg_verdict imsg_check(enum imsg_type, enum proc from, enum proc to,
    size_t len, int has_fd, const char **why);
/* Of the tables that processes share, and the version: SETUP carries it. */
uint64_t imsg_hash(void);

#endif
