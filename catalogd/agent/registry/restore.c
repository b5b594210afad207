/*
 * Restoring from disk; see restore.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/add.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/displace.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/restore.h"
#include "catalogd/agent/registry/second_id.h"
#include "catalogd/agent/registry/validate.h"
#include "common/types/names.h"

int
agent_restore_service(struct agent *a, struct node_service *svc,
    const char *token, bool may_expose, struct agent_error *err)
{
	int	rc = agent_validate_stored_service(a, svc, err);

	if (rc == 0)
		node_service_defaults(svc);
	if (rc == -1 || namesakes_admit_stored_service(a, svc, err) == -1) {
		schema_clear(&node_service_schema, svc);
		return -1;
	}
	if (agent_service_find(a, svc->id) != NULL ||
	    namesake_overrules_service(a, svc)) {
		/* A definition in a file overrides one stored by the API. */
		a->ops.drop_service(svc->id, a->ops.arg);
		schema_clear(&node_service_schema, svc);
		return 0;
	}
	(void)agent_service_add(a, svc, token, AGENT_REMOTE, !may_expose);
	return 0;
}

/*
 * A file overrides a stored check, except that of another service.  A check of
 * the node stays too if it has taken the ID since the files were last applied.
 */
static bool
is_overridden(struct agent *a, const struct new_check *n)
{
	const struct local_check	*c = agent_check_find(a, n->chk.check_id);

	if (c != NULL && (c->source != AGENT_FILE || !displace_is_needed(c, n)))
		return true;
	if (c != NULL && str_empty(n->chk.service_id) &&
	    overrides_find(a, ID_OF_CHECK, c->chk.check_id) == NULL)
		return true;
	if ((c = second_id_find(a, &n->chk)) == NULL)
		c = second_id_find_first(a, &n->chk);
	return c != NULL && c->source == AGENT_FILE;
}

int
agent_restore_check(struct agent *a, struct health_check *chk,
    struct check_def *def, const char *token, uint64_t left_ms, uint64_t now,
    struct agent_error *err)
{
	struct local_service	*s;
	struct local_check	*c;
	struct check_def	 named;
	struct new_check	 n;
	uint64_t		 until = left_ms == 0 ? 0 : now + left_ms;
	char			 file[PERSIST_NAME_LEN];
	bool			 maint;
	int			 rc = 0;

	memset(&n, 0, sizeof(n));
	n.chk = *chk;
	n.def = *def;
	memset(chk, 0, sizeof(*chk));
	memset(def, 0, sizeof(*def));
	if (is_overridden(a, &n)) {
		a->ops.drop_check(n.chk.check_id, a->ops.arg);
		new_check_clear(&n);
		return 0;
	}
	if (!str_empty(n.chk.check_id) &&
	    agent_containers_awaits(a, n.chk.service_id) &&
	    agent_service_find(a, n.chk.service_id) == NULL) {
		parked_add(a, &n.chk, &n.def, token, until);
		new_check_clear(&n);
		return 0;
	}
	/* The definition of a service's check lacks the ID and the name. */
	named = n.def;
	named.id = n.chk.check_id;
	named.name = n.chk.name;
	maint = check_def_empty(&n.def);
	if (str_empty(n.chk.check_id))
		rc = def_error(err, CALL_INVALID, "missing check ID");
	else if ((rc = namesakes_admit_stored_check(a, &n.chk, err)) == 0 &&
	    !maint)
		rc = agent_validate_check(a, &named, DEF_DISK, err);
	if (!str_empty(n.chk.check_id) && !str_empty(n.chk.service_id) &&
	    agent_service_find(a, n.chk.service_id) == NULL) {
		rc = def_error(err, CALL_FAILED, "its service does not exist");
		if (a->cat.acl.enabled)
			parked_add(a, &n.chk, &n.def, token, until);
	} else if (rc == -1) {
		persist_name(str_or(n.chk.check_id, ""), file);
		lost_add(a, ID_OF_CHECK, file, err->text);
		lost_identify(a, &n.chk);
	}
	if (rc == -1) {
		new_check_clear(&n);
		return -1;
	}
	/* The service's ID can have a new owner since the agent was down. */
	s = agent_service_find(a, n.chk.service_id);
	n.inherited = s != NULL &&
	    agent_check_loses_service(a, &n.chk, token, s->svc.service, s->token);
	if (n.inherited && s->source != AGENT_REMOTE) {
		agent_log_left_behind(a, &n.chk, s->svc.service);
		a->ops.drop_check(n.chk.check_id, a->ops.arg);
		a->ops.drop_state(n.chk.check_id, a->ops.arg);
		new_check_clear(&n);
		return 0;
	}
	n.token = token;
	n.source = AGENT_REMOTE;
	/* It starts as critical, so that no unhealthy instance gets traffic. */
	str_set(&n.chk.status, HEALTH_CRITICAL);
	displace_for_stored(a, &n, now);
	c = agent_check_add(a, &n, now);
	c->restored = true;
	if (maint && until > 0)
		agent_maintenance_until(a, c, until);
	return 0;
}

void
agent_unpark(struct agent *a, struct parked *p, uint64_t now)
{
	uint64_t		 left_ms = p->until > now ? p->until - now : 1;
	char			*id = xstrdup(p->chk.check_id);
	struct agent_error	 err;

	parked_remove(a, p);
	if (agent_restore_check(a, &p->chk, &p->def, p->token,
	    p->until == 0 ? 0 : left_ms, now, &err) == -1)
		agent_log(a, NULL, true, "check %s: not restored: %s", id,
		    err.text);
	parked_free(p);
	free(id);
}
