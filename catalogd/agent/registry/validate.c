/*
 * Validation of definitions; see validate.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/validate.h"
#include "common/types/names.h"

struct verdict {
	struct agent		*agent;
	enum def_place		 place;
	const char		*kind, *name;	/* e.g. "service" and "web" */
	struct agent_error	*err;
	bool			 refused;
};

/*
 * discod has warned of what is in files.  It starts with a definition that
 * exceeds the servers' limits, but that one is not registered.
 */
static void
on_fault(const struct def_fault *f, void *arg)
{
	struct verdict	*v = arg;

	if (!f->refused && v->place == DEF_API && !v->agent->staging)
		agent_log(v->agent, str_or(v->agent->by, AGENT_OWNER_NODE),
		    true, "%s %s: %s", v->kind, v->name, f->why);
	if ((!f->refused && f->rule != DEF_LIMITS) || v->refused)
		return;
	v->refused = true;
	if (f->rule == DEF_SCRIPTS && v->agent->cat.script_checks_http)
		(void)def_error(v->err, CALL_FAILED, "Scripts are disabled on "
		    "this agent from remote calls; another host needs ACLs "
		    "that deny by default, a client certificate that HTTPS "
		    "verifies, or its network in "
		    "http_config.allow_write_http_from; that list must also "
		    "have 127.0.0.0/8, ::1/128 and every other network that "
		    "writes to this agent, because it blocks all others");
	else
		(void)def_fault_error(v->err, f);
}

static bool
scripts_allowed(const struct agent *a, enum def_place place)
{
	if (place == DEF_API && a->bars_scripts)
		return false;
	return a->cat.script_checks_http ||
	    (place == DEF_FILE && a->cat.script_checks_files);
}

static int
validate_definition(struct agent *a, const struct service_def *d,
    enum def_place place, struct agent_error *err)
{
	struct verdict	 v = { a, place, "service", str_or(d->name, ""), err,
			    false };

	service_def_judge(d, place, scripts_allowed(a, place), on_fault, &v);
	return v.refused ? -1 : 0;
}

int
agent_validate_check(struct agent *a, const struct check_def *d, enum def_place place,
    struct agent_error *err)
{
	struct verdict	 v = { a, place, "check", str_or(d->name, ""), err,
			    false };

	check_def_judge(d, place, scripts_allowed(a, place), on_fault, &v);
	return v.refused ? -1 : 0;
}

int
agent_validate_maintenance_id(const char *id, const char *service_id,
    struct agent_error *err)
{
	size_t	 n = strlen(SERVICE_MAINTENANCE);

	if (strncasecmp(id, SERVICE_MAINTENANCE, n) != 0 ||
	    strcmp(id + n, str_or(service_id, "")) == 0)
		return 0;
	return def_error(err, CALL_INVALID, "the check ID \"%s\" is reserved "
	    "for the maintenance mode of the service \"%s\"", id, id + n);
}

/* Authorizes a service and its checks, whose IDs may be another service's. */
static int
authorize_all(struct agent *a, const struct acl *acl,
    const struct node_service *svc, const struct check_def **defs, size_t n,
    struct agent_error *err)
{
	struct health_check	 chk;
	struct strs		 ids = { 0 };
	size_t			 i;
	int			 rc;

	if ((rc = judge_service(a, acl, svc, err)) == 0)
		rc = namesakes_admit_service(a, acl, svc->id, err);
	for (i = 0; i < n && rc == 0; i++) {
		memset(&chk, 0, sizeof(chk));
		service_check_resolve(svc, defs[i], i, n, &chk);
		rc = judge_check_id(a, acl, chk.check_id, svc->id, err);
		if (rc == 0)
			rc = agent_validate_maintenance_id(chk.check_id, svc->id,
			    err);
		strs_add(&ids, chk.check_id);
		schema_clear(&health_check_schema, &chk);
	}
	if (rc == 0)
		rc = namesakes_admit_checks(a, acl, ids.item, ids.n, err);
	strs_clear(&ids);
	return rc == 0 ? agent_admit_service(a, acl, svc, defs, n, err) : rc;
}

static int
admit_ports(struct agent *a, const struct acl *acl,
    const struct node_service *svc, const struct check_def **defs, size_t n,
    uint64_t now, struct agent_error *err)
{
	int rc = agent_ports_admit(a, svc, NULL, NULL, acl, now, err);

	for (size_t i = 0; i < n && rc == 0 && a->ports != NULL; i++) {
		struct health_check chk = { 0 };

		service_check_resolve(svc, defs[i], i, n, &chk);
		rc = agent_ports_admit(a, svc, chk.check_id, defs[i], acl,
		    now, err);
		schema_clear(&health_check_schema, &chk);
	}
	return rc;
}

int
agent_validate_service(struct agent *a, const struct service_def *d,
    const struct acl *acl, uint64_t now, struct agent_error *err)
{
	const struct check_def	**defs;
	struct node_service	  svc;
	size_t			  ndefs;
	int			  rc;

	rc = validate_definition(a, d, acl == NULL ? DEF_FILE : DEF_API, err);
	if (rc == -1 || acl == NULL)
		return rc;
	ndefs = service_def_checks(d, &defs);
	service_def_resolve(d, &svc);
	rc = authorize_all(a, acl, &svc, defs, ndefs, err);
	if (rc == 0)
		rc = admit_ports(a, acl, &svc, defs, ndefs, now, err);
	schema_clear(&node_service_schema, &svc);
	free(defs);
	return rc;
}

int
agent_validate_stored_service(struct agent *a, const struct node_service *svc,
    struct agent_error *err)
{
	struct verdict	 v = { a, DEF_DISK, "service", "", err, false };

	node_service_judge(svc, DEF_DISK, on_fault, &v);
	return v.refused ? -1 : 0;
}
