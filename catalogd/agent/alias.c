/*
 * Alias checks.  See alias.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <bsd/sys/queue.h>

#include "catalogd/agent/agent_int.h"
#include "catalogd/agent/alias.h"
#include "common/base/duration.h"
#include "common/types/errors.h"
#include "common/types/names.h"

#define BLOCK_NS	(60 * NS_PER_S)
#define ANSWER_MS	90000
#define GAP_MS		1000	/* the node's checks may be many and lively */
#define RETRY_MIN_MS	1000
#define RETRY_MAX_MS	60000

#define FAILURE		"Failure checking aliased node or service: "
#define WITHHELD	"The output is withheld until a server confirms the " \
			"token of this check."

/* ---- the verdict ---- */

void
alias_begin(struct alias_sum *s, const char *service)
{
	s->service = str_or(service, "");
	s->status = HEALTH_PASSING;
	s->text = NULL;
	s->found = false;
}

static bool
alias_covers(const struct alias_sum *s, const struct health_check *c)
{
	return str_empty(c->service_id) ||
	    strcmp(c->service_id, s->service) == 0;
}

void
alias_add(struct alias_sum *s, const struct health_check *c)
{
	const char	*id = str_or(c->service_id, "");
	const char	*status = str_or(c->status, "");

	if (!alias_covers(s, c))
		return;
	s->found |= *id != '\0';
	if (strcmp(s->status, HEALTH_CRITICAL) == 0)
		return;
	if (strcmp(status, HEALTH_CRITICAL) == 0)
		s->status = HEALTH_CRITICAL;
	else if (strcmp(status, HEALTH_WARNING) == 0)
		s->status = HEALTH_WARNING;
	else {
		if (s->text == NULL)
			s->text = xstrdup("All checks passing.");
		return;
	}
	free(s->text);
	xasprintf(&s->text, "Aliased check \"%s\" failing: %s",
	    str_or(c->name, ""), str_or(c->output, ""));
}

void
alias_end(struct alias_sum *s, bool exists, const char *node)
{
	if (*s->service != '\0' && !s->found && !exists) {
		free(s->text);
		xasprintf(&s->text,
		    "Service %s could not be found on node %s", s->service,
		    node);
		s->status = HEALTH_CRITICAL;
	}
	if (s->text == NULL)
		s->text = xstrdup("No checks found.");
}

bool
alias_is_remote(const struct agent *a, const struct local_check *c)
{
	return c->kind == CHECK_ALIAS && !str_empty(c->def.alias_node) &&
	    strcasecmp(c->def.alias_node, a->conf.node_name) != 0;
}

/* ---- this node's ---- */

/* What one of them shows, while all are looked at. */
struct own_alias {
	struct local_check	*check;
	const char		*status;
	char			*text;		/* NULL: not yet looked at */
	enum rights_found	 token;
	const struct acl	*acl;		/* held; NULL: no restriction */
};

/*
 * Returns false if the alias must keep its state until its token is resolved.
 * After a restart it follows the status meanwhile, so that a healthy instance
 * stays in service even if no server can be reached.
 */
static bool
own_alias_init(struct agent *a, struct local_check *c, struct own_alias *al)
{
	const struct acl	*acl = NULL;

	*al = (struct own_alias){ c, HEALTH_PASSING, NULL, RIGHTS_KNOWN, NULL };
	if (c->source == AGENT_FILE || a->ops.token == NULL)
		return true;
	al->token = a->ops.token(str_or(c->token, ""), &acl, a->ops.arg);
	if (al->token == RIGHTS_ASKING)
		return c->restored;
	c->restored = false;
	if (al->token == RIGHTS_KNOWN)
		al->acl = acl_hold(acl);
	return true;
}

/*
 * Returns true if c was registered with a proxy for that service.  Its token
 * then had service:write for it.
 */
static bool
is_sidecar_of(struct agent *a, const struct local_check *c, const char *service)
{
	const struct local_service *s;

	s = agent_service_find(a, c->chk.service_id);
	return s != NULL && !str_empty(service) &&
	    strcmp(str_or(s->svc.kind, ""), "connect-proxy") == 0 &&
	    strcmp(str_or(s->token, ""), str_or(c->token, "")) == 0 &&
	    strcmp(str_or(s->svc.proxy.destination_service_name, ""),
	    service) == 0;
}

/*
 * Returns true if the alias may see the checks of a service, or those of the
 * node if service is empty.  A sidecar outlives its token as its parent does.
 */
static bool
own_alias_sees(struct agent *a, const struct own_alias *al, const char *service)
{
	if (al->token == RIGHTS_REFUSED)
		return is_sidecar_of(a, al->check, service);
	if (al->acl == NULL)
		return true;
	return str_empty(service) ?
	    acl_allows(al->acl, ACL_NODE, MAY_READ, a->conf.node_name) :
	    acl_allows(al->acl, ACL_SERVICE, MAY_READ, service);
}

/* Finishes a sum.  A hidden service gives the same result as a missing one. */
static void
own_alias_end(struct agent *a, const struct own_alias *al, struct alias_sum *s)
{
	const struct local_service *target = agent_service_find(a, s->service);
	bool visible;

	if (*s->service == '\0')
		visible = own_alias_sees(a, al, "");
	else
		visible = target != NULL &&
		    own_alias_sees(a, al, target->svc.service);
	alias_end(s, visible, a->conf.node_name);
	if (al->token == RIGHTS_ASKING)
		str_set(&s->text, WITHHELD);
	else if (!visible && al->token == RIGHTS_REFUSED)
		str_set(&s->text, FAILURE ERR_ACL_NOT_FOUND);
	else if (!visible && *s->service == '\0')
		str_set(&s->text, FAILURE ERR_PERMISSION_DENIED);
	if (!visible)
		s->status = HEALTH_CRITICAL;
}

static int
badness(const char *status)
{
	return strcmp(status, HEALTH_CRITICAL) == 0 ? 2 :
	    strcmp(status, HEALTH_WARNING) == 0;
}

/* Both are in the order of their ids; one does not look at itself. */
static bool
own_alias_look(struct agent *a, struct own_alias *all, struct own_alias *al)
{
	struct own_alias	*other = all;
	struct local_check	*c;
	struct health_check	 shown;
	struct alias_sum	 s;

	alias_begin(&s, al->check->def.alias_service);
	RB_FOREACH(c, local_checks, &a->checks) {
		shown = c->chk;
		if (other->check == c) {
			shown.status = (char *)(uintptr_t)other->status;
			shown.output = other->text;
			other++;
		}
		if (!c->deleted && c != al->check &&
		    alias_covers(&s, &shown) &&
		    own_alias_sees(a, al, c->chk.service_name))
			alias_add(&s, &shown);
	}
	own_alias_end(a, al, &s);
	if (al->text != NULL && badness(s.status) <= badness(al->status)) {
		free(s.text);
		return false;
	}
	free(al->text);
	al->status = s.status;
	al->text = s.text;
	return badness(s.status) > 0;
}

/*
 * An alias may be of another, or of one that is of it.  So all begin as passing
 * and are looked at until none gets worse: two that show each other are no
 * worse than what else they see, and recover with it.
 */
void
agent_aliases(struct agent *a, uint64_t now)
{
	struct own_alias	*all = NULL;
	struct local_check	*c;
	size_t			 i, n = 0;
	bool			 worse;

	RB_FOREACH(c, local_checks, &a->checks) {
		if (c->deleted || c->kind != CHECK_ALIAS ||
		    alias_is_remote(a, c))
			continue;
		/* One more than there are: the end. */
		all = xreallocarray(all, n + 2, sizeof(*all));
		if (own_alias_init(a, c, &all[n]))
			n++;
		memset(&all[n], 0, sizeof(*all));
	}
	do {
		worse = false;
		for (i = 0; i < n; i++)
			worse |= own_alias_look(a, all, &all[i]);
	} while (worse);
	for (i = 0; i < n; i++) {
		agent_set_state(a, all[i].check, all[i].status, all[i].text,
		    now);
		free(all[i].text);
		acl_drop(all[i].acl);
	}
	free(all);
}

/* ---- another node's ---- */

struct alias {
	TAILQ_ENTRY(alias)	 entry;
	struct aliases		*as;
	char			*check_id, *node, *service, *token;
	void			*call;
	uint64_t		 index, at;
	unsigned		 failures;
	bool			 seen;
	bool			 told;		/* its check has a verdict */
	struct health_check_vec	 checks;	/* while services are asked */
};

struct aliases {
	struct agent		*agent;
	struct alias_ops	 ops;
	uint64_t		 gen;		/* of the agent, when looked */
	TAILQ_HEAD(, alias)	 all;
};

struct aliases *
aliases_new(struct agent *a, const struct alias_ops *ops)
{
	struct aliases	*as = xcalloc(1, sizeof(*as));

	as->agent = a;
	as->ops = *ops;
	TAILQ_INIT(&as->all);
	return as;
}

static void
checks_clear(struct health_check_vec *v)
{
	size_t	 i;

	for (i = 0; i < v->n; i++)
		schema_clear(&health_check_schema, &v->item[i]);
	free(v->item);
	memset(v, 0, sizeof(*v));
}

static void
alias_free(struct alias *al)
{
	TAILQ_REMOVE(&al->as->all, al, entry);
	if (al->call != NULL)
		al->as->ops.cancel(al->call, al->as->ops.route);
	checks_clear(&al->checks);
	free(al->check_id);
	free(al->node);
	free(al->service);
	free(al->token);
	free(al);
}

void
aliases_free(struct aliases *as)
{
	struct alias	*al;

	if (as == NULL)
		return;
	while ((al = TAILQ_FIRST(&as->all)) != NULL)
		alias_free(al);
	free(as);
}

static uint64_t
alias_now(struct alias *al)
{
	return al->as->ops.now(al->as->ops.arg);
}

static void
alias_failed(struct alias *al, const char *error)
{
	uint64_t	 ms = RETRY_MIN_MS;
	unsigned	 i;
	char		*text;

	for (i = 0; i < al->failures && ms < RETRY_MAX_MS; i++)
		ms *= 2;
	al->failures++;
	al->index = 0;
	checks_clear(&al->checks);
	al->at = alias_now(al) + (ms < RETRY_MAX_MS ? ms : RETRY_MAX_MS);
	al->as->ops.changed(al->as->ops.arg);
	/* Once is a server, or a daemon of ours, that was started again. */
	if (al->failures < 2)
		return;
	xasprintf(&text, FAILURE "%s", error);
	agent_alias_set(al->as->agent, al->check_id, HEALTH_CRITICAL, text,
	    alias_now(al));
	free(text);
}

static void
alias_verdict(struct alias *al, bool exists)
{
	struct alias_sum	 s;
	size_t			 i;

	alias_begin(&s, al->service);
	for (i = 0; i < al->checks.n; i++)
		alias_add(&s, &al->checks.item[i]);
	alias_end(&s, exists, al->node);
	agent_alias_set(al->as->agent, al->check_id, s.status, s.text,
	    alias_now(al));
	al->told = true;
	free(s.text);
	checks_clear(&al->checks);
	al->failures = 0;
	al->at = alias_now(al) + GAP_MS;
	al->as->ops.changed(al->as->ops.arg);
}

static bool
has_service_check(const struct alias *al)
{
	size_t	 i;

	for (i = 0; i < al->checks.n; i++)
		if (strcmp(str_or(al->checks.item[i].service_id, ""),
		    al->service) == 0)
			return true;
	return false;
}

static void ask(struct alias *, const char *, uint64_t, call_fn *);

/* A service may be there without a check of its own. */
static void
on_services(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct indexed_node_services	 a;
	struct alias			*al = arg;
	const char			*why = error;
	bool				 exists = false;
	size_t				 i;

	al->call = NULL;
	if (status != CALL_OK || schema_decode_all(
	    &indexed_node_services_schema, p, len, &a, &why) == -1) {
		alias_failed(al, str_or(why, "no response"));
		return;
	}
	for (i = 0; a.node_services != NULL &&
	    i < a.node_services->services.n; i++)
		if (strcmp(a.node_services->services.item[i].key,
		    al->service) == 0)
			exists = true;
	schema_clear(&indexed_node_services_schema, &a);
	alias_verdict(al, exists);
}

static void
on_checks(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct indexed_health_checks	 a;
	struct alias			*al = arg;
	const char			*why = error;

	al->call = NULL;
	if (status != CALL_OK || schema_decode_all(
	    &indexed_health_checks_schema, p, len, &a, &why) == -1) {
		alias_failed(al, str_or(why, "no response"));
		return;
	}
	/* An index that went back is another history; zero does not block. */
	if (a.index == 0)
		a.index = 1;
	al->index = a.index < al->index ? 0 : a.index;
	checks_clear(&al->checks);
	al->checks = a.checks;
	memset(&a.checks, 0, sizeof(a.checks));
	schema_clear(&indexed_health_checks_schema, &a);
	if (str_empty(al->service) || has_service_check(al))
		alias_verdict(al, true);
	else
		ask(al, "Catalog.NodeServices", 0, on_services);
}

static void
ask(struct alias *al, const char *method, uint64_t index, call_fn *fn)
{
	struct node_request	 r;
	struct agent		*a = al->as->agent;

	memset(&r, 0, sizeof(r));
	r.datacenter = a->conf.datacenter;
	r.node = al->node;
	r.token = agent_token_of(a, al->token);
	r.allow_stale = true;
	r.min_query_index = index;
	r.max_query_time = BLOCK_NS;
	al->call = al->as->ops.call(method, &node_request_schema, &r,
	    ANSWER_MS, fn, al, al->as->ops.route);
}

/* ---- which there are ---- */

static struct alias *
alias_find(struct aliases *as, const struct local_check *c)
{
	struct alias	*al;

	TAILQ_FOREACH(al, &as->all, entry)
		if (strcmp(al->check_id, c->chk.check_id) == 0 &&
		    strcmp(al->node, c->def.alias_node) == 0 &&
		    strcmp(al->token, str_or(c->token, "")) == 0 &&
		    strcmp(al->service, str_or(c->def.alias_service,
		    "")) == 0)
			return al;
	return NULL;
}

static void
refresh(struct aliases *as)
{
	struct local_check	*c;
	struct alias		*al, *next;

	TAILQ_FOREACH(al, &as->all, entry)
		al->seen = false;
	RB_FOREACH(c, local_checks, &as->agent->checks) {
		if (c->deleted || !alias_is_remote(as->agent, c))
			continue;
		al = alias_find(as, c);
		/* It was gone: a blocking query would tell it late. */
		if (al != NULL && al->told && !c->found) {
			alias_free(al);
			al = NULL;
		}
		if (al == NULL) {
			al = xcalloc(1, sizeof(*al));
			al->as = as;
			al->check_id = xstrdup(c->chk.check_id);
			al->node = xstrdup(c->def.alias_node);
			al->token = xstrdup(str_or(c->token, ""));
			al->service = xstrdup(str_or(c->def.alias_service,
			    ""));
			TAILQ_INSERT_TAIL(&as->all, al, entry);
		}
		al->seen = true;
	}
	TAILQ_FOREACH_SAFE(al, &as->all, entry, next)
		if (!al->seen)
			alias_free(al);
}

uint64_t
aliases_run(struct aliases *as, uint64_t now)
{
	struct alias	*al;
	uint64_t	 next = AGENT_NEVER;

	if (as->gen != as->agent->gen) {
		as->gen = as->agent->gen;
		refresh(as);
	}
	TAILQ_FOREACH(al, &as->all, entry) {
		if (al->call != NULL)
			continue;
		if (al->at <= now)
			ask(al, "Health.NodeChecks", al->index, on_checks);
		else if (al->at < next)
			next = al->at;
	}
	return next;
}
