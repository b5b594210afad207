/*
 * The configured rate limits.  See rate_limit.h.
 */
#include <string.h>

#include "catalogd/rate_limit.h"
#include "common/privsep/condition.h"
#include "common/privsep/loop_report.h"

#define BURST_S		10	/* of request_limits, as in Consul */
#define BURST_MAX	1e15	/* so that it converts to an integer */

static void
bucket_clear(struct rate_bucket *b)
{
	rate_budget_free(b->calls);
	b->calls = NULL;
}

/* A negative rate disables the bucket. */
static void
bucket_configure(struct rate_bucket *b, const char *name, double rate,
    double burst, uint64_t now_ms)
{
	if (!(rate >= 0)) {
		bucket_clear(b);
		return;
	}
	if (b->calls == NULL)
		b->calls = rate_budget_new();
	b->name = name;
	b->burst = burst < 0 ? 0 :
	    (uint64_t)(burst < BURST_MAX ? burst : BURST_MAX);
	rate_budget_set(b->calls, rate < BURST_MAX ? rate : BURST_MAX, b->burst,
	    now_ms);
}

static bool
bucket_take(struct rate_bucket *b, bool enforcing, const char *owner,
    uint64_t now_ms)
{
	if (b->calls == NULL || rate_budget_take(b->calls, owner, now_ms))
		return true;
	b->exceeded++;
	if (enforcing)
		condition_set_budget(b->name,
		    rate_budget_recent(b->calls, now_ms));
	return false;
}

void
rate_limits_configure(struct rate_limits *l, const struct conf_rates *conf,
    uint64_t now_ms)
{
	double	 reads = conf->counting ? conf->read_rate : -1;
	double	 writes = conf->counting ? conf->write_rate : -1;

	bucket_configure(&l->agent, "rpc_rate", conf->rpc_rate,
	    (double)conf->rpc_burst, now_ms);
	bucket_configure(&l->reads, "read_rate", reads, reads * BURST_S,
	    now_ms);
	bucket_configure(&l->writes, "write_rate", writes, writes * BURST_S,
	    now_ms);
	bucket_configure(&l->joins, "join_rate", writes, writes * BURST_S,
	    now_ms);
	l->enforcing = conf->enforcing;
}

void
rate_limits_clear(struct rate_limits *l)
{
	bucket_clear(&l->agent);
	bucket_clear(&l->reads);
	bucket_clear(&l->writes);
	bucket_clear(&l->joins);
}

bool
rate_limits_enabled(const struct rate_limits *l)
{
	return l->agent.calls != NULL || l->reads.calls != NULL ||
	    l->writes.calls != NULL;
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
rate_limits_send(struct rate_limits *l, const char *owner, uint64_t now_ms)
{
	return bucket_take(&l->agent, true, owner, now_ms);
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
    const char *owner, uint64_t now_ms)
{
	struct rate_bucket	*b = &l->reads;

	if (is_join(m))
		b = &l->joins;
	else if (method_class(m, false) == METHOD_CLASS_WRITE)
		b = &l->writes;
	return b->calls == NULL || rate_limits_exempt(m) ||
	    bucket_take(b, l->enforcing, owner, now_ms);
}

static void
bucket_report(struct rate_bucket *b, uint64_t now_ms, struct loop_report *r)
{
	if (b->calls != NULL)
		loop_report_limit(r, b->name,
		    budget_used(rate_budget_recent(b->calls, now_ms)), b->burst,
		    b->exceeded);
}

void
rate_limits_report(struct rate_limits *l, uint64_t now_ms,
    struct loop_report *r)
{
	bucket_report(&l->agent, now_ms, r);
	bucket_report(&l->reads, now_ms, r);
	bucket_report(&l->writes, now_ms, r);
	bucket_report(&l->joins, now_ms, r);
}
