/*
 * The time that a server trusts.  See clock_trust.h.
 */
#include <stdio.h>
#include <stdlib.h>

#include "catalogd/server/core/clock_trust.h"

/* The year 2223.  In nanoseconds, this leaves 38 years below INT64_MAX. */
#define SECONDS_MAX	INT64_C(8000000000)

static int64_t
clamp_time(int64_t ns)
{
	if (ns > SECONDS_MAX * NS_PER_S)
		return SECONDS_MAX * NS_PER_S;
	return ns > 0 ? ns : 0;
}

void
clock_trust_init(struct clock_trust *c, int64_t trusted_ns)
{
	*c = (struct clock_trust){ .trusted_ns = clamp_time(trusted_ns) };
}

/*
 * Only the lead that was there throughout the doubt is accepted, so a wrong
 * boot just before its end has no effect.
 */
static void
keep_doubting(struct clock_trust *c, int64_t elapsed_ns, int64_t lead_ns)
{
	if (llabs(lead_ns) < llabs(c->lead_ns))
		c->lead_ns = lead_ns;
	c->doubt_ns += elapsed_ns;
	if (c->doubt_ns >= CLOCK_DOUBT_NS)
		clock_trust_init(c, c->trusted_ns + c->lead_ns);
}

void
clock_trust_advance(struct clock_trust *c, int64_t elapsed_ns, int64_t wall_ns)
{
	int64_t	lead_ns;

	wall_ns = clamp_time(wall_ns);
	c->trusted_ns = clamp_time(c->trusted_ns + elapsed_ns);
	lead_ns = wall_ns - c->trusted_ns;
	if (c->lead_ns != 0 && (lead_ns > 0) == (c->lead_ns > 0))
		keep_doubting(c, elapsed_ns, lead_ns);
	else
		c->lead_ns = c->doubt_ns = 0;

	lead_ns = wall_ns - c->trusted_ns;
	if (llabs(lead_ns) <= CLOCK_STEP_NS)
		clock_trust_init(c, wall_ns);
	else if (c->lead_ns == 0)
		c->lead_ns = lead_ns;
}

void
clock_trust_format(const struct clock_trust *c, char *buf, size_t len)
{
	(void)snprintf(buf, len, "%lld %lld %lld\n",
	    (long long)(c->trusted_ns / NS_PER_S),
	    (long long)(c->lead_ns / NS_PER_S),
	    (long long)(c->doubt_ns / NS_PER_S));
}

/* Reads a number of seconds and the character after it, and skips both. */
static bool
take_seconds(const char **text, int64_t min, char after, int64_t *ns)
{
	char		*end;
	long long	 s = strtoll(*text, &end, 10);

	if (end == *text || *end != after || s < min || s > SECONDS_MAX)
		return false;
	*ns = s * NS_PER_S;
	*text = end + 1;
	return true;
}

bool
clock_trust_parse(struct clock_trust *c, const char *text)
{
	struct clock_trust	read;

	if (!take_seconds(&text, 0, ' ', &read.trusted_ns) ||
	    !take_seconds(&text, -SECONDS_MAX, ' ', &read.lead_ns) ||
	    !take_seconds(&text, 0, '\n', &read.doubt_ns))
		return false;
	*c = read;
	return true;
}
