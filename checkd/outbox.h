/*
 * The results that wait while catalogd is behind.  Their owners take turns, and
 * a check waits only once, so catalogd gets its newest result.
 */
#ifndef CHECKD_OUTBOX_H
#define CHECKD_OUTBOX_H

#include "checkd/poller.h"

struct outbox;

struct outbox *outbox_new(struct ev *, bool (*congested)(void *), void *arg);
/* No item may be waiting.  NULL is allowed. */
void outbox_free(struct outbox *);
/*
 * Calls the item when the link has room, which may be within this call.  Use
 * poller_forget() to cancel it.
 */
void outbox_add(struct outbox *, struct poll_item *);

#endif
