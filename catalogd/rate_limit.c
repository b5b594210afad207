/*
 * The configured rate limits.  See rate_limit.h.
 */
#include <string.h>

#include "catalogd/rate_limit.h"
#include "common/privsep/loop_report.h"

#define BURST_S		10	/* of request_limits, as in Consul */
#define BURST_MAX	1e15	/* so that it converts to an integer */

static void
bucket_fill(struct rate_bucket *b, uint64_t now_ms)
{
	b->tokens += (double)(now_ms - b->filled_ms) * b->rate / 1000;
	if (b->tokens > b->burst)
		b->tokens = b->burst;
	b->filled_ms = now_ms;
}

static void
bucket_configure(struct rate_bucket *b, bool enabled, double rate, double burst,
    uint64_t now_ms)
{
	bucket_fill(b, now_ms);
	b->rate = rate < BURST_MAX ? rate : BURST_MAX;
	b->burst = burst < BURST_MAX ? burst : BURST_MAX;
	if (!b->enabled || b->tokens > b->burst)
		b->tokens = b->burst;
	b->enabled = enabled && rate >= 0;
}

static bool
bucket_take(struct rate_bucket *b, uint64_t now_ms)
{
	if (!b->enabled)
		return true;
	bucket_fill(b, now_ms);
	if (b->tokens < 1) {
		b->exceeded++;
		return false;
	}
	b->tokens--;
	return true;
}

void
rate_limits_configure(struct rate_limits *l, const struct conf_rates *conf,
    uint64_t now_ms)
{
	bucket_configure(&l->agent, true, conf->rpc_rate,
	    (double)conf->rpc_burst, now_ms);
	bucket_configure(&l->reads, conf->counting, conf->read_rate,
	    conf->read_rate * BURST_S, now_ms);
	bucket_configure(&l->writes, conf->counting, conf->write_rate,
	    conf->write_rate * BURST_S, now_ms);
	bucket_configure(&l->joins, conf->counting, conf->write_rate,
	    conf->write_rate * BURST_S, now_ms);
	l->enforcing = conf->enforcing;
}

static bool
in_service(const struct method *m, const char *prefix)
{
	return strncmp(m->name, prefix, strlen(prefix)) == 0;
}

bool
rate_limits_exempt(const struct method *m)
{
	return in_service(m, "Status.") || in_service(m, "Operator.") ||
	    m->id == METHOD_phase_get || m->id == METHOD_acl_token_read ||
	    m->id == METHOD_acl_policy_resolve ||
	    m->id == METHOD_acl_role_resolve;
}

bool
rate_limits_send(struct rate_limits *l, uint64_t now_ms)
{
	return bucket_take(&l->agent, now_ms);
}

/*
 * Returns true if a peer without a certificate can cause the call.  The method
 * decides, because the leader receives many of them from other servers.
 */
static bool
is_join(const struct method *m)
{
	return (m->door & METHOD_FROM_STRANGER) != 0 ||
	    m->id == METHOD_ticket_use || m->id == METHOD_auto_config_authorize;
}

bool
rate_limits_receive(struct rate_limits *l, const struct method *m,
    uint64_t now_ms)
{
	struct rate_bucket	*b = &l->reads;

	if (is_join(m))
		b = &l->joins;
	else if (method_class(m, false) == METHOD_CLASS_WRITE)
		b = &l->writes;
	return !b->enabled || rate_limits_exempt(m) || bucket_take(b, now_ms);
}

static void
bucket_report(struct rate_bucket *b, const char *name, uint64_t now_ms,
    struct loop_report *r)
{
	if (!b->enabled)
		return;
	bucket_fill(b, now_ms);
	loop_report_limit(r, name, (uint64_t)(b->burst - b->tokens),
	    (uint64_t)b->burst, b->exceeded);
}

void
rate_limits_report(struct rate_limits *l, uint64_t now_ms,
    struct loop_report *r)
{
	bucket_report(&l->agent, "rpc_rate", now_ms, r);
	bucket_report(&l->reads, "read_rate", now_ms, r);
	bucket_report(&l->writes, "write_rate", now_ms, r);
	bucket_report(&l->joins, "join_rate", now_ms, r);
}
