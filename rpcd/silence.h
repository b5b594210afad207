/*
 * Silence: a client's observation that its calls hang and no server responds.
 *
 * A server that is unplugged or frozen causes no error for a long time.  This
 * module finds out within seconds, so that catalogd can release the callers
 * that need no server.  It ends no call, because a server may only be slow.
 */
#ifndef RPCD_SILENCE_H
#define RPCD_SILENCE_H

#include "rpcd/probes.h"

/* A call that does not block is overdue after this time. */
#define SILENCE_OVERDUE_MS	500

struct silence;

/* Reports that the silence has begun or ended.  It must not make a call. */
typedef void silence_fn(bool silent, void *arg);

/* The pool, the servers and the probes must outlive it. */
struct silence *silence_new(struct ev *, struct pool *, struct servers *,
    struct probes *, silence_fn *, void *arg);

/* The silence may be NULL for the following functions. */
void silence_free(struct silence *);
/*
 * Reports an overdue call or probe.  The silence begins three seconds later,
 * unless a server sends a response of any kind.
 */
void silence_suspect(struct silence *);
/* Reports a server that has not been tried yet, which ends the silence. */
void silence_new_server(struct silence *);
bool silence_observed(const struct silence *);

#endif
