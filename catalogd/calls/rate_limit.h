/*
 * The configured rate limits: limits.rpc_rate for the calls that this agent
 * makes, and limits.request_limits for those that a server receives.  Each is a
 * token bucket that owners share.  Times are monotonic milliseconds.
 */
#ifndef CATALOGD_RATE_LIMIT_H
#define CATALOGD_RATE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/limit.h"
#include "common/privsep/method.h"
#include "common/types/conf.h"
#include "common/types/msg.h"

/* A limit that is NULL is disabled. */
struct rate_limits {
	struct limit		*agent, *reads, *writes;
	struct limit		*joins;		/* needs no certificate */
	bool			 enforcing;	/* for all but agent */
};

/* A bucket that was disabled starts full.  Others keep their tokens. */
void rate_limits_configure(struct rate_limits *, const struct conf_rates *,
    uint64_t now_ms);
void rate_limits_clear(struct rate_limits *);
/* Returns false if no limit is set, so that a call's owner does not matter. */
bool rate_limits_enabled(const struct rate_limits *);
/*
 * Returns true for the methods that operators and agents need during an
 * overload.  They include token resolution, because its failure would activate
 * acl.down_policy.
 */
bool rate_limits_exempt(const struct method *);
/* Counts a call that this agent makes.  Returns false if it must be refused. */
bool rate_limits_send(struct rate_limits *, const char *owner, uint64_t now_ms);
/*
 * Counts a call that this server has received.  Returns false if it is over the
 * limit, in which case it must be refused if the limits are enforcing.
 */
bool rate_limits_receive(struct rate_limits *, const struct method *,
    const char *owner, uint64_t now_ms);
/* Adds the state of each enabled bucket to a report. */
void rate_limits_report(struct rate_limits *, uint64_t now_ms,
    struct loop_report *);

#endif
