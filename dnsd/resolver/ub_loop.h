/*
 * libunbound on our event loop: no thread, no second loop.
 */
#ifndef DNSD_RESOLVER_UB_LOOP_H
#define DNSD_RESOLVER_UB_LOOP_H

#include "common/net/ev.h"

struct ub_event_base;

typedef void ub_loop_error_fn(void *arg);

/*
 * Returns a base for ub_ctx_create_ub_event(); free it after the context.
 * libunbound ignores ICMP errors on its UDP sockets, so they are reported to
 * the function, unless that is NULL.
 */
struct ub_event_base *ub_loop_new(struct ev *, ub_loop_error_fn *, void *arg);
void ub_loop_free(struct ub_event_base *);

#endif
