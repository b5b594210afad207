/*
 * The configured rate limits.  See rate_limit.h.
 */
#include <string.h>

#include "catalogd/calls/rate_limit.h"
#include "common/base/util.h"
#include "common/privsep/loop_report.h"
#include "common/privsep/metric.h"

#define BURST_S		10	/* of request_limits, as in Consul */
#define BURST_MAX	1e15	/* so that it converts to an integer */

/* A negative rate disables the limit. */
static void
configure(struct limit **l, enum limit_id id, double rate, double burst,
    uint64_t now_ms)
{
	if (!(rate >= 0)) {
		limit_free(*l);
		*l = NULL;
		return;
	}
	if (*l == NULL)
		*l = limit_new(id, 0);
	limit_set_rate(*l, rate < BURST_MAX ? rate : BURST_MAX, burst < 0 ? 0 :
	    (uint64_t)(burst < BURST_MAX ? burst : BURST_MAX), now_ms);
}

void
rate_limits_configure(struct rate_limits *l, const struct conf_rates *conf,
    uint64_t now_ms)
{
	double	 reads = conf->counting ? conf->read_rate : -1;
	double	 writes = conf->counting ? conf->write_rate : -1;

	configure(&l->agent, LIMIT_rpc_rate, conf->rpc_rate,
	    (double)conf->rpc_burst, now_ms);
	configure(&l->reads, LIMIT_read_rate, reads, reads * BURST_S, now_ms);
	configure(&l->writes, LIMIT_write_rate, writes, writes * BURST_S,
	    now_ms);
	configure(&l->joins, LIMIT_join_rate, writes, writes * BURST_S,
	    now_ms);
	l->enforcing = conf->enforcing;
}

void
rate_limits_clear(struct rate_limits *l)
{
	limit_free(l->agent);
	limit_free(l->reads);
	limit_free(l->writes);
	limit_free(l->joins);
	*l = (struct rate_limits){ 0 };
}

bool
rate_limits_enabled(const struct rate_limits *l)
{
	return l->agent != NULL || l->reads != NULL || l->writes != NULL;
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
	if (l->agent == NULL || limit_take_call(l->agent, owner, now_ms))
		return true;
	metric_count(METRIC_CLIENT_RPC_EXCEEDED);
	return false;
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
	struct limit	*b = l->reads;

	if (is_join(m))
		b = l->joins;
	else if (method_class(m, false) == METHOD_CLASS_WRITE)
		b = l->writes;
	if (b == NULL || rate_limits_exempt(m))
		return true;
	limit_mute(b, !l->enforcing);
	return limit_take_call(b, owner, now_ms);
}

void
rate_limits_report(struct rate_limits *l, uint64_t now_ms,
    struct loop_report *r)
{
	struct limit *all[] = { l->agent, l->reads, l->writes, l->joins };

	for (size_t i = 0; i < NELEM(all); i++)
		if (all[i] != NULL) {
			limit_refill(all[i], now_ms);
			loop_report_shared(r, all[i]);
		}
}
