/*
 * Maintenance mode; see maintenance.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/add.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/restart.h"
#include "common/base/duration.h"
#include "common/types/limits.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

void
agent_maintenance_until(struct agent *a, struct local_check *c, uint64_t until)
{
	c->until = until;
	agent_check_schedule(a, c);
}

/*
 * A request for a restart changes no other maintenance, and any other
 * maintenance replaces that of a restart.
 */
static bool
is_restart(const char *reason)
{
	return str_equal(reason, RESTART_NOTES);
}

/*
 * Starts maintenance mode.  If it is already on, the request sets only its end,
 * which may be never, unless a restart has begun it.
 */
static void
maintenance_on(struct agent *a, struct local_service *s, const char *id,
    const struct agent_maintenance *m, const char *token, uint64_t now)
{
	const char		*reason = m->reason;
	int64_t			 lasts = m->lasts;
	uint64_t		 until = lasts <= 0 ? AGENT_NEVER :
				    now + (uint64_t)(lasts / NS_PER_MS);
	struct local_check	*c, extended;
	struct new_check	 n;

	if ((c = agent_check_find(a, id)) != NULL && !is_restart(c->chk.notes)) {
		extended = *c;
		extended.until = until;
		if (until == c->until)
			return;
		if (a->staging)
			a->ops.stage_check(id, &extended, a->ops.arg);
		else
			agent_maintenance_until(a, c, until);
		return;
	}
	memset(&n, 0, sizeof(n));
	maintenance_check_init(&n.chk, s == NULL ? NULL : s->svc.id, reason);
	/* After a reboot, only checks with its token are synced with a service. */
	if (s != NULL && (str_empty(token) || is_restart(reason)))
		token = s->token;
	n.token = token;
	n.source = AGENT_REMOTE;
	if (a->staging) {
		agent_stage_check(a, &n, s == NULL ? NULL : &s->svc, until);
		return;
	}
	c = agent_check_add(a, &n, now);
	lost_check_registered(a, c);
	agent_maintenance_until(a, c, until);
	agent_log(a, c->owner, false, "%s %s: entered maintenance mode",
	    s != NULL ? "service" : "node",
	    s != NULL ? s->svc.id : a->conf.node_name);
}

void
agent_maintenance_off(struct agent *a, struct local_check *c)
{
	bool	 node = strcmp(c->chk.check_id, NODE_MAINTENANCE) == 0;

	agent_log(a, c->owner, false, "%s %s: left maintenance mode",
	    node ? "node" : "service",
	    node ? a->conf.node_name : str_or(c->chk.service_id, ""));
	agent_check_drop(a, c);
}

int
agent_maintenance(struct agent *a, const struct agent_maintenance *m,
    const char *token, uint64_t now, struct agent_error *err)
{
	struct local_service	*s = NULL;
	struct local_check	*c;
	char			*id = NULL;

	if (!str_empty(m->service_id) &&
	    (s = agent_service_find(a, m->service_id)) == NULL)
		return def_error(err, CALL_NOT_FOUND,
		    "No service registered with ID \"%s\"", m->service_id);
	if (m->lasts < 0 || m->lasts > MAINTENANCE_MAX_NS)
		return def_error(err, CALL_INVALID,
		    "Invalid maintenance duration");
	if (s != NULL && m->enable && strlen(SERVICE_MAINTENANCE) +
	    strlen(s->svc.id) > LIMITS_NAME_MAX)
		return def_error(err, CALL_INVALID, "the service's ID is too "
		    "long for maintenance mode (limit: %zu bytes)",
		    LIMITS_NAME_MAX - strlen(SERVICE_MAINTENANCE));
	if (s != NULL && m->until_healthy) {
		if (!a->staging)
			restart_await(a, s, now);
		return 0;
	}
	/* The wait of one restart must not end the maintenance of the next. */
	if (s != NULL && !a->staging)
		restart_cancel(a, s);
	id = maintenance_check_id(s == NULL ? NULL : s->svc.id);
	if ((c = agent_check_find(a, id)) == NULL && s != NULL)
		c = lost_placeholder(a, id, s->svc.id);
	if (c != NULL && is_restart(m->reason) && !is_restart(c->chk.notes)) {
		free(id);
		return 0;
	}
	if (m->enable)
		maintenance_on(a, s, id, m, token, now);
	else if (c != NULL && a->staging)
		agent_stage_check_removal(a, c);
	else if (c != NULL)
		agent_maintenance_off(a, c);
	free(id);
	if (a->staging)
		return 0;
	alias_update_stale(a, now);
	if (a->ops.maintained != NULL && !m->requested &&
	    !is_restart(m->reason))
		a->ops.maintained(s == NULL ? "" : s->svc.id, a->ops.arg);
	return 0;
}
