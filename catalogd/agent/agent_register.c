/*
 * How services and checks come to be and go: definitions in files and over the
 * API, what a former run left on disk, maintenance.  agent.c has what becomes
 * of them after that.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/admission.h"
#include "catalogd/agent/agent_int.h"
#include "catalogd/agent/agent_judge.h"
#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/agent_ports.h"
#include "catalogd/agent/alias.h"
#include "catalogd/agent/namesake.h"
#include "catalogd/agent/parked.h"
#include "common/base/duration.h"
#include "common/response/consul_version.h"
#include "common/types/limits.h"
#include "common/types/names.h"

#define NODE_MAINT_DEFAULT						\
	"Maintenance mode is enabled for this node, but no reason was "	\
	"provided. This is a default message."
#define SERVICE_MAINT_DEFAULT						\
	"Maintenance mode is enabled for this service, but no reason "	\
	"was provided. This is a default message."

#define MAINT_MAX_NS	(10LL * 365 * 86400 * NS_PER_S)

/* ---- adding ---- */

/* One check to be added: chk and def are taken. */
struct add {
	struct health_check	 chk;
	struct check_def	 def;
	const char		*token;
	enum agent_source	 source;
	bool			 found;		/* that state is a run's */
	bool			 inherited;	/* see admission.h */
	uint64_t		 left_ms;	/* of a TTL that goes on; 0 */
};

static void
add_clear(struct add *n)
{
	schema_clear(&health_check_schema, &n->chk);
	schema_clear(&check_def_schema, &n->def);
}

static bool
check_unchanged(const struct local_check *c, const struct add *n)
{
	const struct health_check	*x = &c->chk, *y = &n->chk;

	return schema_equal(&check_def_schema, &c->def, &n->def) &&
	    strcmp(str_or(x->name, ""), str_or(y->name, "")) == 0 &&
	    strcmp(str_or(x->notes, ""), str_or(y->notes, "")) == 0 &&
	    strcmp(str_or(x->service_id, ""), str_or(y->service_id, "")) == 0 &&
	    strcmp(str_or(c->token, ""), str_or(n->token, "")) == 0;
}

/*
 * Which state a check begins with: the one it has.  Registered again, it is not
 * to go out of rotation until its next run.
 */
static void
check_initial(struct agent *a, struct local_check *old, struct add *n)
{
	const struct remembered	*r;
	enum check_kind		 kind = check_def_kind(&n->def);

	if (str_empty(n->chk.status))
		str_set(&n->chk.status, HEALTH_CRITICAL);
	str_set(&n->chk.output, "");
	if (old != NULL && !old->deleted) {
		str_set(&n->chk.status, old->chk.status);
		str_set(&n->chk.output, old->chk.output);
		n->found = old->found;
		return;
	}
	if (kind != CHECK_TTL && !check_kind_probed(kind))
		return;
	if ((r = agent_remembered(a, n->chk.check_id)) != NULL) {
		str_set(&n->chk.status, r->status);
		str_set(&n->chk.output, r->output);
		n->found = true;
		n->left_ms = r->left_ms;
	}
}

static void
check_begin(struct agent *a, struct local_check *c, uint64_t left_ms,
    uint64_t now)
{
	int64_t	 reap = c->def.deregister_critical_service_after;

	c->reap_ms = reap > 0 ? (uint64_t)(reap / NS_PER_MS) : 0;
	if (c->reap_ms != 0 && a->reap_at == AGENT_NEVER) {
		a->reap_at = now + AGENT_REAP_EVERY_MS;
		agent_wake_by(a, a->reap_at);
	}
	if (c->kind == CHECK_TTL) {
		/* What was promised before a restart is not more by it. */
		c->ttl_at = now + (uint64_t)(c->def.ttl / NS_PER_MS);
		if (left_ms > 0 && now + left_ms < c->ttl_at)
			c->ttl_at = now + left_ms;
		agent_check_schedule(a, c);
	} else if (c->kind == CHECK_DOCKER && !a->cat.has_dockd)
		str_set(&c->chk.output, "Docker checks from the API need "
		    "containers.engine or DOCKER_HOST on this agent");
	agent_probe_start(a, c);
}

/* A TTL check starts its time anew; a restart of this process will know. */
static void
ttl_start(struct agent *a, struct local_check *c, bool update, uint64_t now)
{
	c->ttl_at = now + (uint64_t)(c->def.ttl / NS_PER_MS);
	agent_check_schedule(a, c);
	/* Without a state on disk it is critical after a restart anyway. */
	if (!update && strcmp(c->chk.status, HEALTH_CRITICAL) == 0)
		return;
	a->ops.save_state(c->chk.check_id, c->chk.status,
	    str_or(c->chk.output, ""), c->def.ttl, a->ops.arg);
}

/* A check from the API has already overwritten the parked one's file. */
static void
replace_parked(struct agent *a, const struct add *n)
{
	struct parked	*p = parked_find(a, n->chk.check_id);

	if (p == NULL)
		return;
	if (n->source != AGENT_REMOTE)
		a->ops.drop_check(p->chk.check_id, a->ops.arg);
	parked_remove(a, p);
	parked_free(p);
}

/* Takes what n holds. */
static struct local_check *
check_add(struct agent *a, struct add *n, uint64_t now)
{
	struct local_check	*c = agent_check_any(a, n->chk.check_id);
	enum agent_source	 source = n->source;
	uint64_t		 left_ms;
	bool			 found;

	replace_parked(a, n);
	check_def_raise(&n->def);
	agent_check_bind(a, &n->chk);
	str_set(&n->chk.node, a->conf.node_name);
	if (c != NULL && !c->deleted && check_unchanged(c, n)) {
		if (c->source == AGENT_REMOTE && n->source == AGENT_FILE)
			a->ops.drop_check(c->chk.check_id, a->ops.arg);
		if (c->source != n->source)
			alias_check_changed(a, c);
		c->source = n->source;
		c->inherited = n->inherited;
		c->seen = true;
		admission_check(a, c);
		/* Its source or its registrar decides what it may reach. */
		if (a->ports != NULL)
			agent_probe_send(a, c, true);
		/* Who registers it again has another go at it. */
		if (n->source == AGENT_REMOTE)
			c->critical_ms = now;
		if (c->kind == CHECK_TTL && n->source == AGENT_REMOTE)
			ttl_start(a, c, false, now);
		add_clear(n);
		return c;
	}
	check_initial(a, c, n);
	if (c == NULL) {
		c = xcalloc(1, sizeof(*c));
		c->chk = n->chk;
		agent_check_put(a, c);
	} else {
		/* A request can renew an inherited use of a port. */
		if (!c->deleted)
			agent_probe_stop(a, c, a->registrar != NULL);
		else {
			/* Any token may take the ID of a deleted check. */
			agent_past_free(c);
			agent_untold_set(&c->untold, NULL, now);
		}
		if (c->source == AGENT_REMOTE && n->source == AGENT_FILE)
			a->ops.drop_check(c->chk.check_id, a->ops.arg);
		agent_check_replace(a, c, &n->chk);
		schema_clear(&check_def_schema, &c->def);
	}
	c->def = n->def;
	str_set(&c->token, n->token);
	c->source = source;
	c->inherited = n->inherited;
	found = n->found;
	left_ms = n->left_ms;
	memset(n, 0, sizeof(*n));
	c->kind = check_def_kind(&c->def);
	c->deleted = false;
	c->seen = true;
	c->critical = false;
	c->restored = false;
	c->found = found;
	c->ttl_at = c->defer_at = c->until = AGENT_NEVER;
	admission_new_check(a, c);
	agent_check_touch(a, c);
	check_begin(a, c, left_ms, now);
	if (c->kind == CHECK_TTL && source == AGENT_REMOTE && left_ms == 0)
		ttl_start(a, c, false, now);
	return c;
}

/* ---- staging ---- */

/* Clears n.  svc is the service that the check will belong to, or NULL. */
static void
stage_check(struct agent *a, struct add *n, const struct node_service *svc,
    uint64_t until)
{
	struct local_check	 c = { .token = (char *)(uintptr_t)n->token,
				    .until = until };

	check_def_raise(&n->def);
	check_initial(a, agent_check_any(a, n->chk.check_id), n);
	str_set(&n->chk.node, a->conf.node_name);
	c.chk = n->chk;
	c.def = n->def;
	c.kind = check_def_kind(&c.def);
	if (svc != NULL)
		c.chk.service_name = svc->service;
	a->ops.stage_check(c.chk.check_id, &c, a->ops.arg);
	add_clear(n);
}

static void
stage_check_removal(struct agent *a, const struct local_check *c)
{
	if (!c->deleted && c->source == AGENT_REMOTE)
		a->ops.stage_check(c->chk.check_id, NULL, a->ops.arg);
}

/* ---- judging ---- */

struct verdict {
	struct agent		*agent;
	enum def_place		 place;
	const char		*kind, *name;	/* "service", its name */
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
	(void)def_fault_error(v->err, f);
}

static bool
scripts_allowed(const struct agent *a, enum def_place place)
{
	return a->cat.script_checks_http ||
	    (place == DEF_FILE && a->cat.script_checks_files);
}

static int
service_judge(struct agent *a, const struct service_def *d,
    enum def_place place, struct agent_error *err)
{
	struct verdict	 v = { a, place, "service", str_or(d->name, ""), err,
			    false };

	service_def_judge(d, place, scripts_allowed(a, place), on_fault, &v);
	return v.refused ? -1 : 0;
}

static int
check_judge(struct agent *a, const struct check_def *d, enum def_place place,
    struct agent_error *err)
{
	struct verdict	 v = { a, place, "check", str_or(d->name, ""), err,
			    false };

	check_def_judge(d, place, scripts_allowed(a, place), on_fault, &v);
	return v.refused ? -1 : 0;
}

/* On another service, such a check would block that one's maintenance mode. */
static int
validate_maintenance_id(const char *id, const char *service_id,
    struct agent_error *err)
{
	size_t	 n = strlen(SERVICE_MAINTENANCE);

	if (strncasecmp(id, SERVICE_MAINTENANCE, n) != 0 ||
	    strcmp(id + n, str_or(service_id, "")) == 0)
		return 0;
	return def_error(err, CALL_INVALID, "the check ID \"%s\" is reserved "
	    "for the maintenance mode of the service \"%s\"", id, id + n);
}

/* ---- services ---- */

/*
 * When an ID passes to a service with another name, a check from the API stays
 * only if it has the token of that service.  Any other token was authorized
 * for the old name alone, and cannot be resolved here without a server.
 */
static bool
check_loses_service(const struct agent *a, const struct health_check *chk,
    const char *check_token, const char *name, const char *token)
{
	return a->cat.acl.enabled && !str_empty(chk->service_name) &&
	    strcmp(chk->service_name, name) != 0 &&
	    strcmp(str_or(check_token, ""), str_or(token, "")) != 0;
}

static bool
is_left_behind(const struct agent *a, const struct local_check *c,
    const struct node_service *svc, const char *token)
{
	return !c->deleted && c->source == AGENT_REMOTE &&
	    check_loses_service(a, &c->chk, c->token, svc->service, token);
}

static void
log_left_behind(struct agent *a, const struct health_check *chk,
    const char *name)
{
	agent_log(a, name, true, "check %s: deregistered: it belongs to the "
	    "service %s, and the ID %s now belongs to %s, which has another "
	    "token", chk->check_id, chk->service_name, chk->service_id, name);
}

/*
 * Updates the checks of a service that has changed.  Call it after the checks
 * that came with the service are added: dropping one removes its file.
 */
static void
rebind_checks(struct agent *a, struct local_service *s)
{
	struct local_check	*c;
	const struct acl	*registrar = a->registrar;
	bool			 new_owner;

	/* The request gives no privilege to the checks that it leaves alone. */
	a->registrar = NULL;
	for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;) {
		if (is_left_behind(a, c, &s->svc, s->token)) {
			log_left_behind(a, &c->chk, s->svc.service);
			agent_check_drop(a, c);
		} else if (!c->deleted) {
			new_owner = strcmp(c->owner, s->owner) != 0;
			agent_check_bind(a, &c->chk);
			admission_check(a, c);
			agent_check_touch(a, c);
			/* checkd decides by the owner what it may reach. */
			if (new_owner && check_kind_probed(c->kind))
				agent_probe_start(a, c);
		}
	}
	a->registrar = registrar;
}

/* Restores or drops the parked checks of an ID that has a service again. */
static void
settle_parked(struct agent *a, const struct local_service *s, bool replace,
    uint64_t now)
{
	const struct acl	*registrar = a->registrar;
	struct parked		*p;

	/* As in rebind_checks(), they get no privilege from the request. */
	a->registrar = NULL;
	while ((p = parked_of(a, s->svc.id, NULL)) != NULL) {
		if (check_loses_service(a, &p->chk, p->token, s->svc.service,
		    s->token)) {
			log_left_behind(a, &p->chk, s->svc.service);
			parked_drop(a, p);
		} else if (replace)
			parked_drop(a, p);
		else
			agent_unpark(a, p, now);
	}
	a->registrar = registrar;
}

/* Takes svc. */
static struct local_service *
service_add(struct agent *a, struct node_service *svc, const char *token,
    enum agent_source source)
{
	struct local_service	*s = agent_service_any(a, svc->id);

	if (s == NULL) {
		s = xcalloc(1, sizeof(*s));
		s->svc = *svc;
		s->source = source;
		str_set(&s->token, token);
		agent_service_put(a, s);
		agent_service_touch(a, s);
	} else {
		if (s->source == AGENT_REMOTE && source == AGENT_FILE)
			a->ops.drop_service(s->svc.id, a->ops.arg);
		s->source = source;
		agent_defaults_keep(a, s, svc);
		if (s->deleted || strcmp(str_or(s->token, ""),
		    str_or(token, "")) != 0 ||
		    !schema_equal(&node_service_schema, &s->svc, svc)) {
			agent_service_replace(a, s, svc);
			if (s->deleted)
				agent_untold_set(&s->untold, NULL, 0);
			s->deleted = false;
			agent_service_touch(a, s);
		} else
			schema_clear(&node_service_schema, svc);
	}
	memset(svc, 0, sizeof(*svc));
	str_set(&s->token, token);
	s->seen = true;
	admission_service(a, s);
	/* The source or the registrar can change while the rest stays. */
	agent_ports_update(a, s);
	return s;
}

/* A service, and the checks that come with it: they may have ids of others. */
static int
judge_all(struct agent *a, const struct acl *acl,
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
			rc = validate_maintenance_id(chk.check_id, svc->id,
			    err);
		strs_add(&ids, chk.check_id);
		schema_clear(&health_check_schema, &chk);
	}
	if (rc == 0)
		rc = namesakes_admit_checks(a, acl, ids.item, ids.n, err);
	strs_clear(&ids);
	return rc == 0 ? agent_admit_service(a, acl, svc, defs, n, err) : rc;
}

/*
 * The order is for a crash in between: the service is never restored with fewer
 * checks than its old or its new registration has.  The exception is a check
 * that must not pass to the new service, which is removed first.
 */
static void
stage_service(struct agent *a, const struct node_service *svc, char *token,
    const struct check_def **defs, size_t ndefs, bool replace)
{
	struct local_service	 s = { .svc = *svc, .token = token };
	struct local_check	*c;
	struct parked		*p;
	struct add		 n;
	size_t			 i;

	for (p = NULL; (p = parked_of(a, svc->id, p)) != NULL;)
		if (replace || check_loses_service(a, &p->chk, p->token,
		    svc->service, token))
			a->ops.stage_check(p->chk.check_id, NULL, a->ops.arg);
	for (c = NULL; (c = agent_check_of(a, svc->id, c)) != NULL;)
		c->seen = !replace && !is_left_behind(a, c, svc, token);
	for (i = 0; i < ndefs; i++) {
		n = (struct add){ .token = token };
		schema_copy(&check_def_schema, &n.def, defs[i]);
		service_check_resolve(svc, defs[i], i, ndefs, &n.chk);
		if ((c = agent_check_any(a, n.chk.check_id)) != NULL)
			c->seen = true;
		stage_check(a, &n, svc, AGENT_NEVER);
	}
	for (c = NULL; (c = agent_check_of(a, svc->id, c)) != NULL;)
		if (!c->seen && is_left_behind(a, c, svc, token))
			stage_check_removal(a, c);
	a->ops.stage_service(svc->id, &s, a->ops.arg);
	for (c = NULL; (c = agent_check_of(a, svc->id, c)) != NULL;)
		if (!c->seen && !is_left_behind(a, c, svc, token))
			stage_check_removal(a, c);
}

/* Returns the token that a definition is registered with. */
static char *
token_for(const struct agent *a, char *own, enum agent_source source)
{
	char	*files = agent_token(a, TOKEN_FILES);

	if (source == AGENT_CONTAINER)
		return a->cat.container_token;
	return str_empty(own) && source == AGENT_FILE && !str_empty(files) ?
	    files : own;
}

void
agent_replace_files_token(struct agent *a, const char *secret)
{
	const char		*old = agent_token(a, TOKEN_FILES);
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		if (s->source == AGENT_FILE && !s->deleted &&
		    strcmp(str_or(s->token, ""), old) == 0) {
			str_set(&s->token, secret);
			agent_service_touch(a, s);
		}
	RB_FOREACH(c, local_checks, &a->checks)
		if (c->source == AGENT_FILE && !c->deleted &&
		    strcmp(str_or(c->token, ""), old) == 0) {
			str_set(&c->token, secret);
			agent_check_touch(a, c);
			alias_check_changed(a, c);
		}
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

/* acl: the caller's; NULL: a file's definition; see admission.h. */
static int
service_def_admit(struct agent *a, const struct service_def *d,
    const struct acl *acl, uint64_t now, struct agent_error *err)
{
	const struct check_def	**defs;
	struct node_service	  svc;
	size_t			  ndefs;
	int			  rc;

	rc = service_judge(a, d, acl == NULL ? DEF_FILE : DEF_API, err);
	if (rc == -1 || acl == NULL)
		return rc;
	ndefs = service_def_checks(d, &defs);
	service_def_resolve(d, &svc);
	rc = judge_all(a, acl, &svc, defs, ndefs, err);
	if (rc == 0)
		rc = admit_ports(a, acl, &svc, defs, ndefs, now, err);
	schema_clear(&node_service_schema, &svc);
	free(defs);
	return rc;
}

static void
drop_container_checks(struct agent *a, const struct local_service *s)
{
	struct local_check	*c = NULL;

	while ((c = agent_check_of(a, s->svc.id, c)) != NULL)
		if (!c->deleted && c->source == AGENT_CONTAINER)
			agent_check_drop(a, c);
}

enum {
	ADD_REPLACE = 1,	/* removes the service's other checks */
	ADD_SIDECAR = 2		/* it comes from a sidecar_service */
};

static void
service_def_add(struct agent *a, const struct service_def *d,
    enum agent_source source, unsigned flags, uint64_t now)
{
	char			 *token = token_for(a, d->token, source);
	bool			  replace = (flags & ADD_REPLACE) != 0;
	const struct check_def	**defs;
	struct node_service	  svc;
	struct local_service	 *s;
	struct local_check	 *c;
	struct add		  n;
	size_t			  i, ndefs;
	uint64_t		  gen;

	ndefs = service_def_checks(d, &defs);
	service_def_resolve(d, &svc);
	svc.sidecar = (flags & ADD_SIDECAR) != 0;
	if (a->staging) {
		stage_service(a, &svc, token, defs, ndefs, replace);
		schema_clear(&node_service_schema, &svc);
		free(defs);
		return;
	}
	namesakes_displace_services(a, &svc);
	s = agent_service_any(a, svc.id);
	/* A container's checks must not pass to another owner of the ID. */
	if (s != NULL && s->source == AGENT_CONTAINER && source != s->source)
		drop_container_checks(a, s);
	gen = s == NULL ? 0 : s->gen;
	s = service_add(a, &svc, token, source);
	if (replace)
		for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
			c->seen = false;
	for (i = 0; i < ndefs; i++) {
		memset(&n, 0, sizeof(n));
		schema_copy(&check_def_schema, &n.def, defs[i]);
		service_check_resolve(&s->svc, defs[i], i, ndefs, &n.chk);
		n.token = token;
		n.source = source;
		namesakes_displace_checks(a, &n.chk);
		(void)check_add(a, &n, now);
	}
	if (replace)
		for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
			if (!c->seen && !c->deleted)
				agent_check_drop(a, c);
	if (gen != 0 && s->gen != gen)
		rebind_checks(a, s);
	/* agent_containers_set() does this after the containers' own checks. */
	if (source != AGENT_CONTAINER)
		settle_parked(a, s, replace, now);
	free(defs);
	if (source == AGENT_REMOTE)
		alias_update_stale(a, now);
}

/* ---- containers ---- */

void
agent_add_container_service(struct agent *a, const struct service_def *d,
    uint64_t now)
{
	service_def_add(a, d, AGENT_CONTAINER, 0, now);
}

struct local_check *
agent_add_container_check(struct agent *a, struct health_check *chk,
    uint64_t now)
{
	struct add	 n = { .chk = *chk, .source = AGENT_CONTAINER,
			    .token = a->cat.container_token };

	return check_add(a, &n, now);
}

/* ---- files ---- */

void
agent_files_begin(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		s->seen = s->source != AGENT_FILE;
	RB_FOREACH(c, local_checks, &a->checks)
		c->seen = c->source != AGENT_FILE;
}

int
agent_file_service(struct agent *a, const struct service_def *d, uint64_t now,
    struct agent_error *err)
{
	if (service_def_admit(a, d, NULL, now, err) == -1)
		return -1;
	service_def_add(a, d, AGENT_FILE, 0, now);
	return 0;
}

int
agent_file_sidecar(struct agent *a, const struct service_def *d, uint64_t now,
    struct agent_error *err)
{
	struct service_def	 sidecar;
	struct local_service	*s;
	int			 rc;

	if ((rc = agent_sidecar_def(a, d, AGENT_FILE, &sidecar, err)) != 1)
		return rc;
	s = agent_service_find(a, sidecar.id);
	if (s != NULL && s->source == AGENT_FILE && s->seen && !s->svc.sidecar)
		rc = def_error(err, CALL_INVALID, "a file defines another "
		    "service with the ID %s; remove one of them", sidecar.id);
	else if ((rc = service_def_admit(a, &sidecar, NULL, now, err)) == 0)
		service_def_add(a, &sidecar, AGENT_FILE, ADD_SIDECAR, now);
	schema_clear(&service_def_schema, &sidecar);
	return rc;
}

/* A check by itself, from a file or the API.  acl as above. */
static int
check_def_add(struct agent *a, const struct check_def *d,
    const struct acl *acl, uint64_t now, struct agent_error *err)
{
	enum agent_source	 source = acl == NULL ? AGENT_FILE :
				    AGENT_REMOTE;
	const char		*token = token_for(a, d->token, source);
	char			*id = str_empty(d->id) ? d->name : d->id;
	struct local_service	*s = NULL;
	struct add		 n;

	if (check_judge(a, d, source == AGENT_FILE ? DEF_FILE : DEF_API,
	    err) == -1 || (acl != NULL &&
	    judge_check(a, acl, id, d->service_id, err) == -1))
		return -1;
	if (acl != NULL &&
	    (validate_maintenance_id(id, d->service_id, err) == -1 ||
	    namesakes_admit_checks(a, acl, &id, 1, err) == -1))
		return -1;
	if (!str_empty(d->service_id) &&
	    (s = agent_service_find(a, d->service_id)) == NULL)
		return def_error(err, consul_version_has(a->conf.version,
		    CONSUL_UNKNOWN_ID_404) ? CALL_NOT_FOUND : CALL_FAILED,
		    "ServiceID \"%s\" does not exist", d->service_id);
	if (acl != NULL && agent_ports_admit(a,
	    s == NULL ? NULL : &s->svc, id, d, acl, now, err) == -1)
		return -1;
	memset(&n, 0, sizeof(n));
	schema_copy(&check_def_schema, &n.def, d);
	str_set(&n.chk.check_id, id);
	str_set(&n.chk.name, d->name);
	str_set(&n.chk.status, d->status);
	str_set(&n.chk.notes, d->notes);
	str_set(&n.chk.service_id, d->service_id);
	/* Consul shows no type for those in files. */
	str_set(&n.chk.type, source == AGENT_FILE ? "" : check_def_type(d));
	n.token = token;
	n.source = source;
	if (acl != NULL && agent_admit_checks(a, acl,
	    agent_owner_of_id(a, d->service_id), agent_check_gain(a, &n.chk,
	    s == NULL ? NULL : &s->svc, d), err) == -1) {
		add_clear(&n);
		return -1;
	}
	if (a->staging) {
		stage_check(a, &n, s == NULL ? NULL : &s->svc, AGENT_NEVER);
		return 0;
	}
	namesakes_displace_checks(a, &n.chk);
	a->registrar = acl;
	(void)check_add(a, &n, now);
	a->registrar = NULL;
	if (source == AGENT_REMOTE)
		alias_update_stale(a, now);
	return 0;
}

int
agent_file_check(struct agent *a, const struct check_def *d, uint64_t now,
    struct agent_error *err)
{
	return check_def_add(a, d, NULL, now, err);
}

void
agent_drop_unseen(struct agent *a, uint64_t now)
{
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		if (!s->seen && !s->deleted)
			agent_service_drop(a, s);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->seen && !c->deleted)
			agent_check_drop(a, c);
	alias_update_stale(a, now);
}

void
agent_files_end(struct agent *a, uint64_t now)
{
	agent_drop_unseen(a, now);
}

/* ---- from disk ---- */

static void
maintenance_until(struct agent *a, struct local_check *c, uint64_t until)
{
	c->until = until;
	agent_check_schedule(a, c);
}

int
agent_restore_service(struct agent *a, struct node_service *svc,
    const char *token, struct agent_error *err)
{
	struct verdict	 v = { a, DEF_DISK, "service", "", err, false };

	node_service_judge(svc, DEF_DISK, on_fault, &v);
	if (!v.refused)
		node_service_defaults(svc);
	if (v.refused || namesakes_admit_stored_service(a, svc, err) == -1) {
		schema_clear(&node_service_schema, svc);
		return -1;
	}
	if (agent_service_find(a, svc->id) != NULL ||
	    namesake_overrules_service(a, svc)) {
		/* Files win over what the API left behind. */
		a->ops.drop_service(svc->id, a->ops.arg);
		schema_clear(&node_service_schema, svc);
		return 0;
	}
	(void)service_add(a, svc, token, AGENT_REMOTE);
	return 0;
}

int
agent_restore_check(struct agent *a, struct health_check *chk,
    struct check_def *def, const char *token, uint64_t left_ms, uint64_t now,
    struct agent_error *err)
{
	struct local_service	*s;
	struct local_check	*c;
	struct check_def	 named;
	struct add		 n;
	uint64_t		 until = left_ms == 0 ? 0 : now + left_ms;
	bool			 maint;
	int			 rc = 0;

	memset(&n, 0, sizeof(n));
	n.chk = *chk;
	n.def = *def;
	memset(chk, 0, sizeof(*chk));
	memset(def, 0, sizeof(*def));
	if (agent_check_find(a, n.chk.check_id) != NULL ||
	    (!str_empty(n.chk.check_id) && namesake_overrules_check(a, &n.chk))) {
		a->ops.drop_check(n.chk.check_id, a->ops.arg);
		add_clear(&n);
		return 0;
	}
	if (!str_empty(n.chk.check_id) &&
	    agent_containers_awaits(a, n.chk.service_id) &&
	    agent_service_find(a, n.chk.service_id) == NULL) {
		parked_add(a, &n.chk, &n.def, token, until);
		add_clear(&n);
		return 0;
	}
	/* That of a service has its id and name here alone. */
	named = n.def;
	named.id = n.chk.check_id;
	named.name = n.chk.name;
	maint = check_def_empty(&n.def);
	if (str_empty(n.chk.check_id))
		rc = def_error(err, CALL_INVALID, "missing check ID");
	else if ((rc = namesakes_admit_stored_check(a, &n.chk, err)) == 0 &&
	    !maint)
		rc = check_judge(a, &named, DEF_DISK, err);
	if (!str_empty(n.chk.check_id) && !str_empty(n.chk.service_id) &&
	    agent_service_find(a, n.chk.service_id) == NULL) {
		rc = def_error(err, CALL_FAILED, "its service does not exist");
		if (a->cat.acl.enabled)
			parked_add(a, &n.chk, &n.def, token, until);
	}
	if (rc == -1) {
		add_clear(&n);
		return -1;
	}
	/* The service's ID can have a new owner since the agent was down. */
	s = agent_service_find(a, n.chk.service_id);
	n.inherited = s != NULL &&
	    check_loses_service(a, &n.chk, token, s->svc.service, s->token);
	if (n.inherited && s->source != AGENT_REMOTE) {
		log_left_behind(a, &n.chk, s->svc.service);
		a->ops.drop_check(n.chk.check_id, a->ops.arg);
		a->ops.drop_state(n.chk.check_id, a->ops.arg);
		add_clear(&n);
		return 0;
	}
	n.token = token;
	n.source = AGENT_REMOTE;
	/* Critical until known better: nothing unhealthy joins a pool. */
	str_set(&n.chk.status, HEALTH_CRITICAL);
	c = check_add(a, &n, now);
	c->restored = true;
	if (maint && until > 0)
		maintenance_until(a, c, until);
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
		agent_say(a, true, "check %s: not restored: %s", id, err.text);
	parked_free(p);
	free(id);
}

/* ---- the API ---- */

int
agent_register_service(struct agent *a, const struct agent_register *r,
    const struct acl *acl, uint64_t now, struct agent_error *err)
{
	unsigned		 flags = r->replace_existing_checks ?
				    ADD_REPLACE : 0;
	struct service_def	 sidecar;
	int			 rc = 0, found;

	if (service_def_admit(a, &r->service, acl, now, err) == -1 ||
	    (found = agent_sidecar_def(a, &r->service, AGENT_REMOTE, &sidecar,
	    err)) == -1)
		return -1;
	if (found == 1)
		rc = service_def_admit(a, &sidecar, acl, now, err);
	a->registrar = acl;
	if (rc == 0)
		service_def_add(a, &r->service, AGENT_REMOTE, flags, now);
	if (rc == 0 && found == 1)
		service_def_add(a, &sidecar, AGENT_REMOTE, flags | ADD_SIDECAR,
		    now);
	a->registrar = NULL;
	schema_clear(&service_def_schema, &sidecar);
	return rc;
}

int
agent_register_check(struct agent *a, const struct check_def *d,
    const struct acl *acl, uint64_t now, struct agent_error *err)
{
	return check_def_add(a, d, acl, now, err);
}

/* In the order of agent_service_drop().  Accepts NULL. */
static void
stage_service_removal(struct agent *a, const struct local_service *s)
{
	struct local_check	*c = NULL;

	if (s == NULL)
		return;
	stage_service_removal(a, agent_sidecar_of(a, s->svc.id));
	if (s->source == AGENT_REMOTE)
		a->ops.stage_service(s->svc.id, NULL, a->ops.arg);
	while ((c = agent_check_of(a, s->svc.id, c)) != NULL)
		stage_check_removal(a, c);
}

void
agent_deregister_service(struct agent *a, const char *id, uint64_t now)
{
	struct local_service	*s = agent_service_find(a, id);

	if (a->staging) {
		stage_service_removal(a, s);
		return;
	}
	if (s == NULL) {
		agent_log(a, str_or(a->by, AGENT_OWNER_NODE), true,
		    "cannot deregister service %s: it is not registered", id);
		return;
	}
	agent_service_drop(a, s);
	alias_update_stale(a, now);
}

void
agent_deregister_check(struct agent *a, const char *id, uint64_t now)
{
	struct local_check	*c = agent_check_find(a, id);

	if (c == NULL)
		return;
	if (a->staging) {
		stage_check_removal(a, c);
		return;
	}
	agent_check_drop(a, c);
	alias_update_stale(a, now);
}

int
agent_update_check(struct agent *a, const struct agent_update *u,
    uint64_t now, struct agent_error *err)
{
	struct local_check	*c = agent_check_find(a, u->id);
	const char		*output = str_or(u->output, "");
	size_t			 len = strlen(output), max;
	char			*cut = NULL;

	if (!check_status_valid(u->status))
		return def_error(err, CALL_INVALID,
		    "Invalid check status: '%s'", str_or(u->status, ""));
	if (c == NULL || c->kind != CHECK_TTL)
		return def_error(err, CALL_FAILED, "CheckID \"%s\" does not "
		    "have associated TTL", str_or(u->id, ""));
	max = a->cat.check_output_max_size > 0 ?
	    a->cat.check_output_max_size : CHECK_OUTPUT_MAX;
	if (c->def.output_max_size > 0 &&
	    (uint64_t)c->def.output_max_size < max)
		max = c->def.output_max_size;
	if (len > max) {
		xasprintf(&cut, "%.*s ... (captured %zu of %zu bytes)",
		    (int)max, output, max, len);
		output = cut;
	}
	agent_set_state(a, c, u->status, output, now);
	ttl_start(a, c, true, now);
	free(cut);
	alias_update_stale(a, now);
	return 0;
}

/* Maintenance is on already: only its end changes. */
static void
maintenance_on(struct agent *a, struct local_service *s, const char *id,
    const struct agent_maintenance *m, const char *token, uint64_t now)
{
	const char		*reason = m->reason;
	int64_t			 lasts = m->lasts;
	uint64_t		 until = lasts <= 0 ? AGENT_NEVER :
				    now + (uint64_t)(lasts / NS_PER_MS);
	struct local_check	*c, extended;
	struct add		 n;

	if ((c = agent_check_find(a, id)) != NULL) {
		extended = *c;
		extended.until = until;
		if (lasts > 0 && a->staging)
			a->ops.stage_check(id, &extended, a->ops.arg);
		else if (lasts > 0)
			maintenance_until(a, c, until);
		return;
	}
	memset(&n, 0, sizeof(n));
	str_set(&n.chk.check_id, id);
	str_set(&n.chk.name, s != NULL ? "Service Maintenance Mode" :
	    "Node Maintenance Mode");
	str_set(&n.chk.status, HEALTH_CRITICAL);
	if (str_empty(reason))
		reason = s != NULL ? SERVICE_MAINT_DEFAULT :
		    NODE_MAINT_DEFAULT;
	str_set(&n.chk.notes, reason);
	str_set(&n.chk.type, "maintenance");
	if (s != NULL)
		str_set(&n.chk.service_id, s->svc.id);
	if (str_empty(token) && s != NULL)
		token = s->token;
	n.token = token;
	n.source = AGENT_REMOTE;
	if (a->staging) {
		stage_check(a, &n, s == NULL ? NULL : &s->svc, until);
		return;
	}
	c = check_add(a, &n, now);
	if (lasts > 0)
		maintenance_until(a, c, until);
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
	if (m->lasts < 0 || m->lasts > MAINT_MAX_NS)
		return def_error(err, CALL_INVALID,
		    "Invalid maintenance duration");
	if (s != NULL && m->enable && strlen(SERVICE_MAINTENANCE) +
	    strlen(s->svc.id) > LIMITS_NAME_MAX)
		return def_error(err, CALL_INVALID, "the service's ID is too "
		    "long for maintenance mode (limit: %zu bytes)",
		    LIMITS_NAME_MAX - strlen(SERVICE_MAINTENANCE));
	if (s != NULL)
		xasprintf(&id, SERVICE_MAINTENANCE "%s", s->svc.id);
	else
		id = xstrdup(NODE_MAINTENANCE);
	c = agent_check_find(a, id);
	if (m->enable)
		maintenance_on(a, s, id, m, token, now);
	else if (c != NULL && a->staging)
		stage_check_removal(a, c);
	else if (c != NULL)
		agent_maintenance_off(a, c);
	free(id);
	if (!a->staging)
		alias_update_stale(a, now);
	return 0;
}
