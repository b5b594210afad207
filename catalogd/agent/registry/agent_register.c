/*
 * The registration of definitions; see agent_register.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/add.h"
#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/displace.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/restore.h"
#include "catalogd/agent/registry/second_id.h"
#include "catalogd/agent/registry/touch.h"
#include "catalogd/agent/registry/validate.h"
#include "common/model/check_id.h"
#include "common/model/sidecar_def.h"
#include "common/response/consul_version.h"

/* ---- services ---- */

static bool
is_left_behind(const struct agent *a, const struct local_check *c,
    const struct node_service *svc, const char *token)
{
	return !c->deleted && c->source == AGENT_REMOTE &&
	    agent_check_loses_service(a, &c->chk, c->token, svc->service,
	    token);
}

static bool
is_maintenance(const struct health_check *chk)
{
	return !str_empty(check_id_reserved_for(chk->check_id));
}

/* Returns true if a request removes the check, unless it adds it again. */
static bool
is_replaced(const struct local_check *c, const struct service_def *d,
    bool replace)
{
	return replace ? !is_maintenance(&c->chk) :
	    service_def_replaces(d, &c->chk);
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
			agent_log_left_behind(a, &c->chk, s->svc.service);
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
		if (agent_check_loses_service(a, &p->chk, p->token,
		    s->svc.service, s->token)) {
			agent_log_left_behind(a, &p->chk, s->svc.service);
			parked_drop(a, p);
		} else if (replace && !is_maintenance(&p->chk))
			parked_drop(a, p);
		else
			agent_unpark(a, p, now);
	}
	a->registrar = registrar;
}

/*
 * The order is for a crash in between: the service is never restored with fewer
 * checks than its old or its new registration has.  The exception is a check
 * that must not pass to the new service, which is removed first.
 */
static void
stage_service(struct agent *a, const struct node_service *svc, char *token,
    const struct service_def *d, bool replace)
{
	const struct check_def	**defs;
	const size_t		 ndefs = service_def_checks(d, &defs);
	struct local_service	 s = { .svc = *svc, .token = token,
				    .spare.secret = a->spare_token };
	struct local_check	*c;
	struct parked		*p;
	struct new_check	 n;
	size_t			 i;

	for (p = NULL; (p = parked_of(a, svc->id, p)) != NULL;)
		if ((replace && !is_maintenance(&p->chk)) ||
		    agent_check_loses_service(a, &p->chk, p->token, svc->service,
		    token))
			a->ops.stage_check(p->chk.check_id, NULL, a->ops.arg);
	for (c = NULL; (c = agent_check_of(a, svc->id, c)) != NULL;)
		c->seen = !is_replaced(c, d, replace) &&
		    !is_left_behind(a, c, svc, token);
	for (i = 0; i < ndefs; i++) {
		n = (struct new_check){ .token = token };
		schema_copy(&check_def_schema, &n.def, defs[i]);
		service_check_resolve(svc, defs[i], i, ndefs, &n.chk);
		if ((c = agent_check_any(a, n.chk.check_id)) != NULL)
			c->seen = true;
		agent_stage_check(a, &n, svc, AGENT_NEVER);
	}
	free(defs);
	for (c = NULL; (c = agent_check_of(a, svc->id, c)) != NULL;)
		if (!c->seen && is_left_behind(a, c, svc, token))
			agent_stage_check_removal(a, c);
	a->ops.stage_service(svc->id, &s, a->ops.arg);
	for (c = NULL; (c = agent_check_of(a, svc->id, c)) != NULL;)
		if (!c->seen && !is_left_behind(a, c, svc, token))
			agent_stage_check_removal(a, c);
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

static void
drop_container_checks(struct agent *a, const struct local_service *s)
{
	struct local_check	*c = NULL;

	while ((c = agent_check_of(a, s->svc.id, c)) != NULL)
		if (!c->deleted && c->source == AGENT_CONTAINER)
			agent_check_drop(a, c);
}

/* Takes what n holds.  A file does not add a check that is overridden. */
static void
register_check(struct agent *a, struct new_check *n, uint64_t now)
{
	struct local_check	*c, *displaced;

	if (n->source == AGENT_FILE && overrides_has_check(a, &n->chk)) {
		new_check_clear(n);
		return;
	}
	if (n->source == AGENT_FILE)
		displace_for_file(a, n, now);
	if (a->files_pass != FILES_REFRESH ||
	    agent_check_find(a, n->chk.check_id) == NULL)
		namesakes_displace_checks(a, &n->chk);
	c = agent_check_add(a, n, now);
	lost_check_registered(a, c);
	if ((displaced = second_id_find(a, &c->chk)) != NULL)
		agent_check_drop(a, displaced);
}

/* Calls a function for each check of a definition.  It takes what n holds. */
static void
each_check(struct agent *a, const struct service_def *d, enum agent_source source,
    void (*fn)(struct agent *, struct new_check *n, uint64_t), uint64_t now)
{
	const struct check_def	**defs;
	const size_t		  ndefs = service_def_checks(d, &defs);
	const struct node_service svc = { .service = d->name,
				      .id = str_empty(d->id) ? d->name : d->id };
	struct new_check	  n;

	for (size_t i = 0; i < ndefs; i++) {
		n = (struct new_check){ .source = source,
		    .token = token_for(a, d->token, source) };
		schema_copy(&check_def_schema, &n.def, defs[i]);
		service_check_resolve(&svc, defs[i], i, ndefs, &n.chk);
		fn(a, &n, now);
	}
	free(defs);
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
	struct node_service	  svc;
	struct local_service	 *s;
	struct local_check	 *c;
	uint64_t		  gen;

	service_def_resolve(d, &svc);
	svc.sidecar = (flags & ADD_SIDECAR) != 0;
	if (a->staging) {
		stage_service(a, &svc, token, d, replace);
		schema_clear(&node_service_schema, &svc);
		return;
	}
	s = agent_service_any(a, svc.id);
	if (a->files_pass != FILES_REFRESH || s == NULL || s->deleted)
		namesakes_displace_services(a, &svc);
	else if (svc.enable_tag_override && s->svc.enable_tag_override) {
		/* The catalog may have changed these, which a refresh keeps. */
		strs_clear(&svc.tags);
		strs_copy(&svc.tags, &s->svc.tags);
	}
	/* A container's checks must not pass to another owner of the ID. */
	if (s != NULL && s->source == AGENT_CONTAINER && source != s->source)
		drop_container_checks(a, s);
	gen = s == NULL ? 0 : s->gen;
	s = agent_service_add(a, &svc, token, source, false);
	if (source == AGENT_REMOTE)
		for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
			c->seen = !is_replaced(c, d, replace);
	each_check(a, d, source, register_check, now);
	lost_service_registered(a, s);
	if (source == AGENT_REMOTE)
		for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
			if (!c->seen && !c->deleted)
				agent_check_drop(a, c);
	if (gen != 0 && s->gen != gen)
		rebind_checks(a, s);
	/* agent_containers_set() does this after the containers' own checks. */
	if (source != AGENT_CONTAINER)
		settle_parked(a, s, replace, now);
	if (source == AGENT_REMOTE)
		alias_update_stale(a, now);
}

/* Copies a definition, and gives each of its checks an ID of its own. */
static void
copy_separated(const struct service_def *d, struct service_def *copy)
{
	schema_copy(&service_def_schema, copy, d);
	service_def_separate_checks(copy, NULL);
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
	struct new_check	 n = { .chk = *chk, .source = AGENT_CONTAINER,
			    .token = a->cat.container_token };

	return agent_check_add(a, &n, now);
}

/* ---- files ---- */

void
agent_files_begin(struct agent *a, enum files_pass pass)
{
	struct local_service	*s;
	struct local_check	*c;

	a->files_pass = pass;
	if (pass == FILES_RELOAD)
		overrides_clear(a);
	RB_FOREACH(s, local_services, &a->services)
		s->seen = s->source != AGENT_FILE;
	RB_FOREACH(c, local_checks, &a->checks)
		c->seen = c->source != AGENT_FILE;
}

static bool
is_overridden(struct agent *a, const struct service_def *d)
{
	return overrides_find(a, ID_OF_SERVICE,
	    str_empty(d->id) ? d->name : d->id) != NULL;
}

int
agent_file_service(struct agent *a, const struct service_def *d, uint64_t now,
    struct agent_error *err)
{
	struct service_def	own;
	int			rc;

	if (is_overridden(a, d))
		return 0;
	copy_separated(d, &own);
	if ((rc = agent_validate_service(a, &own, NULL, now, err)) == 0)
		service_def_add(a, &own, AGENT_FILE, 0, now);
	schema_clear(&service_def_schema, &own);
	return rc;
}

/* A service that the API has replaced keeps the checks of its file. */
static void
keep_checks(struct agent *a, const struct service_def *d, uint64_t now)
{
	struct service_def	own;

	if (agent_service_find(a, str_or(d->id, d->name)) == NULL)
		return;
	copy_separated(d, &own);
	each_check(a, &own, AGENT_FILE, register_check, now);
	schema_clear(&service_def_schema, &own);
}

/* Returns true if the API has removed the sidecar, or else its service. */
static bool
is_sidecar_removed(struct agent *a, const struct service_def *d)
{
	const char	*service = str_empty(d->id) ? d->name : d->id;
	char		*id = sidecar_id(service);
	const bool	 removed = agent_service_find(a, id) == NULL &&
			    (overrides_find(a, ID_OF_SERVICE, id) != NULL ||
			    (is_overridden(a, d) &&
			    agent_service_find(a, service) == NULL));

	free(id);
	return removed;
}

int
agent_file_sidecar(struct agent *a, const struct service_def *d, uint64_t now,
    struct agent_error *err)
{
	struct service_def	 sidecar;
	struct local_service	*s;
	int			 rc;

	if (is_overridden(a, d))
		keep_checks(a, d, now);
	if (is_sidecar_removed(a, d))
		return 0;
	if ((rc = agent_sidecar_def(a, d, AGENT_FILE, &sidecar, err)) != 1)
		return rc;
	service_def_separate_checks(&sidecar, d);
	s = agent_service_find(a, sidecar.id);
	if (is_overridden(a, &sidecar)) {
		keep_checks(a, &sidecar, now);
		rc = 0;
	} else if (s != NULL && s->source == AGENT_FILE && s->seen &&
	    !s->svc.sidecar)
		rc = def_error(err, CALL_INVALID, "a file defines another "
		    "service with the ID %s; remove one of them", sidecar.id);
	else if ((rc = agent_validate_service(a, &sidecar, NULL, now,
	    err)) == 0)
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
	struct local_check	*displaced;
	struct new_check	 n;

	if (agent_validate_check(a, d, source == AGENT_FILE ? DEF_FILE :
	    DEF_API, err) == -1 || (acl != NULL &&
	    judge_check(a, acl, id, d->service_id, err) == -1))
		return -1;
	if (acl != NULL &&
	    (agent_validate_maintenance_id(id, d->service_id, err) == -1 ||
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
	if (acl != NULL && agent_admit_check(a, acl, &n.chk,
	    s == NULL ? NULL : &s->svc, d, err) == -1) {
		new_check_clear(&n);
		return -1;
	}
	if (acl != NULL)
		displace_for_request(a, &n, now);
	if (a->staging) {
		displaced = second_id_find(a, &n.chk);
		agent_stage_check(a, &n, s == NULL ? NULL : &s->svc,
		    AGENT_NEVER);
		if (displaced != NULL)
			agent_stage_check_removal(a, displaced);
		return 0;
	}
	a->registrar = acl;
	register_check(a, &n, now);
	a->registrar = NULL;
	if (source == AGENT_REMOTE)
		alias_update_stale(a, now);
	return 0;
}

int
agent_file_check(struct agent *a, const struct check_def *d, uint64_t now,
    struct agent_error *err)
{
	const struct health_check	chk = { .service_id = d->service_id,
	    .check_id = str_empty(d->id) ? d->name : d->id };

	/* Its service may be gone too, which would be an error. */
	if (overrides_has_check(a, &chk))
		return 0;
	return check_def_add(a, d, NULL, now, err);
}

/* ---- the API ---- */

static void
make_room(struct agent *a, struct new_check *n, uint64_t now)
{
	displace_for_request(a, n, now);
	new_check_clear(n);
}

/*
 * The sidecar may be NULL.  Checks are displaced before anything else changes,
 * so that the request's staging and its application displace the same ones.
 */
static void
add_requested(struct agent *a, const struct service_def *service,
    const struct service_def *sidecar, unsigned flags, uint64_t now)
{
	each_check(a, service, AGENT_REMOTE, make_room, now);
	if (sidecar != NULL)
		each_check(a, sidecar, AGENT_REMOTE, make_room, now);
	service_def_add(a, service, AGENT_REMOTE, flags, now);
	if (sidecar != NULL)
		service_def_add(a, sidecar, AGENT_REMOTE, flags | ADD_SIDECAR, now);
}

int
agent_register_service(struct agent *a, const struct agent_register *r,
    const struct acl *acl, uint64_t now, struct agent_error *err)
{
	struct service_def	 service, sidecar;
	int			 rc, found = 0;

	copy_separated(&r->service, &service);
	if ((rc = agent_validate_service(a, &service, acl, now, err)) == 0 &&
	    (found = agent_sidecar_def(a, &service, AGENT_REMOTE, &sidecar,
	    err)) == -1)
		rc = -1;
	if (found == 1) {
		service_def_separate_checks(&sidecar, &service);
		rc = agent_validate_service(a, &sidecar, acl, now, err);
	}
	a->registrar = acl;
	if (rc == 0)
		add_requested(a, &service, found == 1 ? &sidecar : NULL,
		    r->replace_existing_checks ? ADD_REPLACE : 0, now);
	a->registrar = NULL;
	if (found == 1)
		schema_clear(&service_def_schema, &sidecar);
	schema_clear(&service_def_schema, &service);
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
		agent_stage_check_removal(a, c);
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
		agent_stage_check_removal(a, c);
		return;
	}
	agent_check_drop(a, c);
	alias_update_stale(a, now);
}
