/*
 * A yamux session on a connection: carries bytes between the two, pings, and
 * notices a peer that is gone or does not read.
 */
#ifndef RPCD_MUX_H
#define RPCD_MUX_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/net/stream.h"
#include "rpcd/yamux.h"

struct mux;

/*
 * The session is over; free mux and stream.  Never called from within a
 * function of mux or yamux.
 */
typedef void mux_dead_fn(const char *why, void *arg);

/* arg is also that of the yamux_ops. */
struct mux *mux_new(struct ev *, struct stream *, bool client,
    const struct yamux_ops *, mux_dead_fn *, void *arg);
void mux_free(struct mux *);		/* not the stream; NULL is fine */
struct yamux *mux_yamux(struct mux *);
/* The stream's callbacks must call both, or the session stalls. */
size_t mux_data(struct mux *, const uint8_t *, size_t);
void mux_drained(struct mux *);
/* After anything was done to the session from outside its callbacks. */
void mux_flush(struct mux *);
/* Sends the next ping now, unless one is waiting for its response. */
void mux_ping(struct mux *);
void mux_fail(struct mux *, const char *why);
/* Bytes on their way out. */
size_t mux_queued(struct mux *);

#endif
