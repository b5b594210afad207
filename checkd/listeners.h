/*
 * Watches on this host's listening TCP sockets.  The kernel sends no event when
 * one opens or closes, so they are polled through sock_diag(7).
 */
#ifndef CHECKD_LISTENERS_H
#define CHECKD_LISTENERS_H

#include "common/net/ev.h"

struct listeners;
struct listener_watch;

/* The listener has closed, returned or been replaced.  Do not free a watch here. */
typedef void listener_fn(void *arg);

/*
 * Call this before the sandbox closes.  It returns NULL and sets errno if the
 * kernel lacks the interface.
 */
struct listeners *listeners_new(struct ev *, listener_fn *);
/* Free the watches first.  The argument may be NULL. */
void listeners_free(struct listeners *);

/*
 * Makes *watch follow the listener that the connected socket has reached.
 * *watch starts as NULL, and is NULL if that listener is not found on this host.
 *
 * Returns true if the connection ends in this network namespace.  A listener that
 * only reserves a port for DNAT, as Docker's does, is watched too.
 */
bool listeners_watch(struct listeners *, struct listener_watch **watch, int fd,
    void *arg);
/* Frees *watch, if there is one, and sets it to NULL. */
void listeners_unwatch(struct listeners *, struct listener_watch **watch);

#endif
