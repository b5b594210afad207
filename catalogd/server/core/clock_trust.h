/*
 * Decides how far the wall clock can be trusted.  This is a pure core.
 *
 * The trusted time advances with the monotonic clock, and follows small steps
 * of the wall clock at once.  It follows a large step only after that has
 * lasted for CLOCK_DOUBT_NS.  A long stop of the server looks like such a step.
 */
#ifndef CATALOGD_SERVER_CORE_CLOCK_TRUST_H
#define CATALOGD_SERVER_CORE_CLOCK_TRUST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/duration.h"

/* The largest step that is small.  It covers a reboot. */
#define CLOCK_STEP_NS	((int64_t)10 * 60 * NS_PER_S)
#define CLOCK_DOUBT_NS	((int64_t)24 * 3600 * NS_PER_S)

struct clock_trust {
	int64_t	trusted_ns;	/* since 1970 */
	/* The smallest lead of the wall clock during a doubt, or else 0. */
	int64_t	lead_ns;	/* negative if it is behind */
	int64_t	doubt_ns;	/* the running time that the doubt has lasted */
};

/* Starts from a time that is taken to be right. */
void clock_trust_init(struct clock_trust *, int64_t trusted_ns);
/* Accounts for the monotonic time since the last call, and the wall clock. */
void clock_trust_advance(struct clock_trust *, int64_t elapsed_ns,
    int64_t wall_ns);

/* The saved form is one line with the three fields in seconds. */
#define CLOCK_TRUST_TEXT_MAX	64
void clock_trust_format(const struct clock_trust *, char *buf, size_t len);
/* Returns false, and changes nothing, if the text is invalid. */
bool clock_trust_parse(struct clock_trust *, const char *text);

#endif
