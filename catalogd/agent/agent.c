/*
 * This node's own services and checks.  See agent.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/admission.h"
#include "catalogd/agent/agent_int.h"
#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/agent_ports.h"
#include "catalogd/agent/alias.h"
#include "catalogd/agent/parked.h"
#include "catalogd/agent/reserved_ids.h"
#include "common/base/duration.h"
#include "common/base/log_output.h"
#include "common/base/rng.h"
#include "common/schema/walk.h"
#include "common/types/names.h"

#define LOG_LINE_MAX	512
#define EXPIRED		"TTL expired"

int
agent_id_cmp(const char *a, const char *b)
{
	int	c = strcasecmp(a, b);

	return c != 0 ? c : strcmp(a, b);
}

int
local_service_cmp(const struct local_service *a, const struct local_service *b)
{
	return agent_id_cmp(a->svc.id, b->svc.id);
}

int
local_check_cmp(const struct local_check *a, const struct local_check *b)
{
	return agent_id_cmp(a->chk.check_id, b->chk.check_id);
}

RB_GENERATE(local_services, local_service, entry, local_service_cmp)
RB_GENERATE(local_checks, local_check, entry, local_check_cmp)

static int
of_service_cmp(const struct local_check *a, const struct local_check *b)
{
	int	c = strcmp(str_or(a->chk.service_id, ""),
		    str_or(b->chk.service_id, ""));

	return c != 0 ? c : local_check_cmp(a, b);
}
/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(service_checks, local_check, of_service, of_service_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(live_checks, local_check, live, of_service_cmp,
    static __attribute__((unused)))

static int
name_cmp(const struct local_service *a, const struct local_service *b)
{
	int	c = strcmp(str_or(a->svc.service, ""),
		    str_or(b->svc.service, ""));

	return c != 0 ? c : local_service_cmp(a, b);
}
RB_GENERATE_INTERNAL(service_names, local_service, by_name, name_cmp,
    static __attribute__((unused)))

static int
due_cmp(const struct local_check *a, const struct local_check *b)
{
	if (a->due_at != b->due_at)
		return a->due_at < b->due_at ? -1 : 1;
	return local_check_cmp(a, b);
}
RB_GENERATE_INTERNAL(check_deadlines, local_check, by_due, due_cmp,
    static __attribute__((unused)))

static int
remembered_cmp(const struct remembered *a, const struct remembered *b)
{
	return strcmp(a->id, b->id);
}
RB_GENERATE_INTERNAL(remembered_states, remembered, entry, remembered_cmp,
    static __attribute__((unused)))

void
agent_say(struct agent *a, bool warning, const char *fmt, ...)
{
	char	 line[LOG_LINE_MAX];
	va_list	 ap;

	va_start(ap, fmt);
	/* A long name may cut the line; that is all it does. */
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	a->ops.log(warning, NULL, line, a->ops.arg);
}

void
agent_log(struct agent *a, const char *owner, bool warning, const char *fmt,
    ...)
{
	char	 line[LOG_LINE_MAX];
	va_list	 ap;

	va_start(ap, fmt);
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	a->ops.log(warning, owner, line, a->ops.arg);
}

struct agent *
agent_new(const struct agent_ops *ops, struct tokens *tokens, uint64_t seed)
{
	struct agent	*a = xcalloc(1, sizeof(*a));

	a->ops = *ops;
	a->tokens = tokens;
	rng_seed(&a->rng, seed);
	RB_INIT(&a->services);
	RB_INIT(&a->checks);
	RB_INIT(&a->service_checks);
	RB_INIT(&a->live_checks);
	RB_INIT(&a->service_names);
	RB_INIT(&a->deadlines);
	RB_INIT(&a->remembered);
	RB_INIT(&a->parked_ids);
	RB_INIT(&a->parked_services);
	alias_init(a);
	a->unsynced = fair_queue_new();
	a->service_budget = budget_new(0);
	a->check_budget = budget_new(0);
	a->reserved_ids = reserved_ids_new();
	a->wake_at = AGENT_NEVER;
	a->reap_at = AGENT_NEVER;
	return a;
}

static void
service_free(struct agent *a, struct local_service *s)
{
	schema_clear(&node_service_schema, &s->svc);
	agent_defaults_free(a, s);
	agent_portless_free(s);
	free(s->untold.why);
	free(s->token);
	free(s->by);
	free(s->owner);
	free(s);
}

static void
check_free(struct local_check *c)
{
	schema_clear(&health_check_schema, &c->chk);
	schema_clear(&check_def_schema, &c->def);
	agent_past_free(c);
	free(c->untold.why);
	free(c->token);
	free(c->by);
	free(c->owner);
	free(c);
}

void
agent_free(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;

	if (a == NULL)
		return;
	ports_free(a->ports);
	a->ports = NULL;
	while ((s = RB_MIN(local_services, &a->services)) != NULL)
		agent_service_forget(a, s);
	while ((c = RB_MIN(local_checks, &a->checks)) != NULL)
		agent_check_forget(a, c);
	agent_remember_end(a);
	admission_restore_end(a);
	agent_containers_free(a);
	parked_clear(a);
	fair_queue_free(a->unsynced);
	budget_free(a->service_budget);
	budget_free(a->check_budget);
	reserved_ids_free(a->reserved_ids);
	alias_clear(a);
	value_clear(K_INTMAP, NULL, &a->file_ports);
	free(a->node_untold.why);
	schema_clear(&conf_agent_schema, &a->conf);
	schema_clear(&conf_catalog_schema, &a->cat);
	free(a);
}

/* Which addresses are this host's decides which ports can conflict. */
static void
update_ports(struct agent *a)
{
	struct local_service *s;

	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted)
			agent_ports_update(a, s);
}

void
agent_configure(struct agent *a, const struct conf_agent *conf,
    const struct conf_catalog *cat)
{
	struct conf_agent	 next;
	const bool		 readdressed = !strs_equal(&cat->host_addresses,
				    &a->cat.host_addresses);

	schema_copy(&conf_agent_schema, &next, conf);
	/* Consul's agents always carry it. */
	if (strmap_get(&next.node_meta, "consul-network-segment") == NULL)
		strmap_put(&next.node_meta, "consul-network-segment", "");
	next.tagged_addresses.set = true;
	if (!schema_equal(&conf_agent_schema, &a->conf, &next)) {
		a->node_in_sync = false;
		a->node_gen++;
	}
	schema_clear(&conf_agent_schema, &a->conf);
	schema_clear(&conf_catalog_schema, &a->cat);
	a->conf = next;
	schema_copy(&conf_catalog_schema, &a->cat, cat);
	if (readdressed)
		update_ports(a);
	alias_service_changed(a, "");
	a->ops.changed(a->ops.arg);
}

/* Members of requests are not const, and nobody changes them. */
char *
agent_token(const struct agent *a, enum own_token which)
{
	return (char *)(uintptr_t)(a->tokens == NULL ? "" :
	    tokens_get(a->tokens, which));
}

char *
agent_token_of(const struct agent *a, const char *own)
{
	return str_empty(own) ? agent_token(a, TOKEN_DEFAULT) :
	    (char *)(uintptr_t)own;
}

struct local_service *
agent_service_any(struct agent *a, const char *id)
{
	struct local_service	 key;

	memset(&key, 0, sizeof(key));
	key.svc.id = (char *)(uintptr_t)str_or(id, "");
	return RB_FIND(local_services, &a->services, &key);
}

struct local_check *
agent_check_any(struct agent *a, const char *id)
{
	struct local_check	 key;

	memset(&key, 0, sizeof(key));
	key.chk.check_id = (char *)(uintptr_t)str_or(id, "");
	return RB_FIND(local_checks, &a->checks, &key);
}

struct local_service *
agent_service_find(struct agent *a, const char *id)
{
	struct local_service	*s = agent_service_any(a, id);

	return s != NULL && !s->deleted ? s : NULL;
}

struct local_check *
agent_check_find(struct agent *a, const char *id)
{
	struct local_check	*c = agent_check_any(a, id);

	return c != NULL && !c->deleted ? c : NULL;
}

void
agent_service_put(struct agent *a, struct local_service *s)
{
	RB_INSERT(local_services, &a->services, s);
	a->nservices++;
	s->out.service = s;
	if (!s->deleted)
		agent_own_service(a, s);
	RB_INSERT(service_names, &a->service_names, s);
}

void
agent_service_replace(struct agent *a, struct local_service *s,
    const struct node_service *svc)
{
	RB_REMOVE(service_names, &a->service_names, s);
	schema_clear(&node_service_schema, &s->svc);
	s->svc = *svc;
	agent_own_service(a, s);
	RB_INSERT(service_names, &a->service_names, s);
}

struct local_service *
agent_service_named(struct agent *a, const char *name, struct local_service *s)
{
	char			 first[] = "";
	struct local_service	 key = {
		.svc = { .id = first, .service = (char *)(uintptr_t)name }
	};

	s = s != NULL ? RB_NEXT(service_names, &a->service_names, s) :
	    RB_NFIND(service_names, &a->service_names, &key);
	return s != NULL && strcmp(str_or(s->svc.service, ""), name) == 0 ? s :
	    NULL;
}

static void
set_live(struct agent *a, struct local_check *c, bool live)
{
	if (live && !c->is_live)
		RB_INSERT(live_checks, &a->live_checks, c);
	else if (!live && c->is_live)
		RB_REMOVE(live_checks, &a->live_checks, c);
	c->is_live = live;
}

void
agent_check_put(struct agent *a, struct local_check *c)
{
	RB_INSERT(local_checks, &a->checks, c);
	a->nchecks++;
	c->out.check = c;
	agent_own_check(a, c);
	RB_INSERT(service_checks, &a->service_checks, c);
}

void
agent_check_replace(struct agent *a, struct local_check *c,
    const struct health_check *chk)
{
	alias_service_changed(a, c->chk.service_id);
	set_live(a, c, false);	/* until agent_check_touch() */
	RB_REMOVE(service_checks, &a->service_checks, c);
	schema_clear(&health_check_schema, &c->chk);
	c->chk = *chk;
	RB_INSERT(service_checks, &a->service_checks, c);
}

static void
set_duration(char **text, int64_t ns)
{
	char	buf[40];

	str_set(text, ns != 0 ? dur_format(ns, buf, sizeof(buf)) : NULL);
}

void
agent_check_timing(const struct local_check *c, struct health_check *row)
{
	set_duration(&row->interval, c->def.interval);
	set_duration(&row->timeout, c->def.timeout);
}

/* Returns a key that sorts before all checks of the service. */
static struct local_check
first_check_key(const char *service_id)
{
	return (struct local_check){ .chk.check_id = (char *)(uintptr_t)"",
	    .chk.service_id = (char *)(uintptr_t)service_id };
}

static struct local_check *
if_check_of(struct local_check *c, const char *service_id)
{
	return c != NULL && strcmp(str_or(c->chk.service_id, ""),
	    service_id) == 0 ? c : NULL;
}

struct local_check *
agent_check_of(struct agent *a, const char *service_id, struct local_check *c)
{
	struct local_check	 key;

	if (c != NULL)
		c = RB_NEXT(service_checks, &a->service_checks, c);
	else {
		key = first_check_key(service_id);
		c = RB_NFIND(service_checks, &a->service_checks, &key);
	}
	return if_check_of(c, service_id);
}

struct local_check *
agent_live_check_of(struct agent *a, const char *service_id,
    struct local_check *c)
{
	struct local_check	 key;

	if (c != NULL)
		c = RB_NEXT(live_checks, &a->live_checks, c);
	else {
		key = first_check_key(service_id);
		c = RB_NFIND(live_checks, &a->live_checks, &key);
	}
	return if_check_of(c, service_id);
}

void
agent_service_synced(struct agent *a, struct local_service *s, bool synced)
{
	s->in_sync = synced;
	if (synced)
		fair_queue_remove(&s->out.item);
	else
		fair_queue_add(a->unsynced, &s->out.item, s->owner, &s->out);
}

void
agent_check_synced(struct agent *a, struct local_check *c, bool synced)
{
	c->in_sync = synced;
	if (synced)
		fair_queue_remove(&c->out.item);
	else
		fair_queue_add(a->unsynced, &c->out.item, c->owner, &c->out);
}

bool
agent_service_withheld(const struct local_service *s)
{
	return s->admission.state == WITHHELD;
}

bool
agent_check_withheld(const struct local_check *c)
{
	return c->admission.state == WITHHELD;
}

bool
agent_check_failing(const struct local_check *c)
{
	return !c->deleted && !agent_check_withheld(c) && c->found &&
	    strcmp(str_or(c->chk.status, ""), HEALTH_CRITICAL) == 0;
}

void
agent_service_touch(struct agent *a, struct local_service *s)
{
	agent_service_synced(a, s, false);
	s->failures = 0;
	if (a->by != NULL)
		str_set(&s->by, a->by);
	a->service_gen = s->gen = s->version = ++a->gen;
	agent_ports_update(a, s);
	alias_service_changed(a, s->svc.id);
	a->ops.changed(a->ops.arg);
}

void
agent_check_touch(struct agent *a, struct local_check *c)
{
	set_live(a, c, !c->deleted);
	agent_own_check(a, c);
	agent_check_synced(a, c, false);
	c->failures = 0;
	if (a->by != NULL)
		str_set(&c->by, a->by);
	c->gen = ++a->gen;
	alias_check_changed(a, c);
	a->ops.changed(a->ops.arg);
}

void
agent_wake_by(struct agent *a, uint64_t at)
{
	if (at < a->wake_at) {
		a->wake_at = at;
		a->ops.changed(a->ops.arg);
	}
}

static void
unschedule(struct agent *a, struct local_check *c)
{
	if (c->scheduled)
		RB_REMOVE(check_deadlines, &a->deadlines, c);
	c->scheduled = false;
}

void
agent_check_schedule(struct agent *a, struct local_check *c)
{
	unschedule(a, c);
	c->due_at = c->ttl_at < c->defer_at ? c->ttl_at : c->defer_at;
	if (c->until < c->due_at)
		c->due_at = c->until;
	if (c->due_at == AGENT_NEVER)
		return;
	RB_INSERT(check_deadlines, &a->deadlines, c);
	c->scheduled = true;
	agent_wake_by(a, c->due_at);
}

/* ---- states remembered from disk ---- */

void
agent_remember(struct agent *a, const char *id, const char *status,
    const char *output, uint64_t left_ms)
{
	struct remembered	*r;

	if (str_empty(id) || !check_status_valid(status) ||
	    agent_remembered(a, id) != NULL)
		return;
	r = xcalloc(1, sizeof(*r));
	r->id = xstrdup(id);
	r->status = xstrdup(status);
	r->output = xstrdup(str_or(output, ""));
	r->left_ms = left_ms;
	RB_INSERT(remembered_states, &a->remembered, r);
}

void
agent_remember_end(struct agent *a)
{
	struct remembered	*r, *next;

	RB_FOREACH_SAFE(r, remembered_states, &a->remembered, next) {
		RB_REMOVE(remembered_states, &a->remembered, r);
		free(r->id);
		free(r->status);
		free(r->output);
		free(r);
	}
}

const struct remembered *
agent_remembered(struct agent *a, const char *id)
{
	struct remembered	 key = { .id = (char *)(uintptr_t)id };

	return RB_FIND(remembered_states, &a->remembered, &key);
}

struct remembered *
agent_remembered_next(struct agent *a, struct remembered *r)
{
	return r == NULL ? RB_MIN(remembered_states, &a->remembered) :
	    RB_NEXT(remembered_states, &a->remembered, r);
}

/* ---- the state of a check ---- */

void
agent_past_free(struct local_check *c)
{
	size_t	 i;

	for (i = 0; c->past != NULL && i < c->past->n; i++) {
		free(c->past->change[i].status);
		free(c->past->change[i].output);
	}
	free(c->past);
	c->past = NULL;
}

static void
past_add(struct local_check *c, const char *status, const char *output,
    uint64_t now)
{
	struct check_past	*p = c->past;

	if (p == NULL)
		p = c->past = xcalloc(1, sizeof(*p));
	if (p->n == AGENT_PAST_MAX) {
		free(p->change[0].status);
		free(p->change[0].output);
		memmove(&p->change[0], &p->change[1],
		    (AGENT_PAST_MAX - 1) * sizeof(p->change[0]));
		p->n--;
	}
	p->change[p->n].at_ms = now;
	p->change[p->n].status = xstrdup(status);
	p->change[p->n++].output = xstrndup(output, AGENT_PAST_OUTPUT);
}

static void
set_critical(struct local_check *c, bool critical, uint64_t now)
{
	if (critical && !c->critical)
		c->critical_ms = now;
	c->critical = critical;
}

static uint64_t
defer_ms(struct agent *a)
{
	uint64_t	 ms = (uint64_t)(a->cat.check_update_interval /
			    NS_PER_MS);

	return ms / 2 + (uint64_t)(rng_double(&a->rng) * (double)ms);
}

/*
 * Status at once, output alone with delay: it changes with every probe of
 * some checks and nobody waits for it.  The first one is waited for: it is why
 * a check that began as critical is so.
 */
static bool
set_state(struct agent *a, struct local_check *c, const char *status,
    const char *output, uint64_t now)
{
	bool	 same = strcmp(str_or(c->chk.status, ""), status) == 0;
	bool	 first = !c->found;

	c->found = true;
	set_critical(c, strcmp(status, HEALTH_CRITICAL) == 0, now);
	if (a->cat.discard_check_output)
		output = "";
	if (same && strcmp(str_or(c->chk.output, ""), output) == 0)
		return false;
	str_set(&c->chk.output, output);
	alias_check_changed(a, c);
	if (same && !first && a->cat.check_update_interval > 0) {
		/* One that is on its way has the old output: send again. */
		if (!c->in_sync)
			c->gen = ++a->gen;
		else if (c->defer_at == AGENT_NEVER) {
			c->defer_at = now + defer_ms(a);
			agent_check_schedule(a, c);
		}
		return false;
	}
	str_set(&c->chk.status, status);
	if (!same)
		past_add(c, status, output, now);
	if (!same && check_kind_probed(c->kind))
		a->ops.save_state(c->chk.check_id, status, output, 0,
		    a->ops.arg);
	agent_check_touch(a, c);
	return !same;
}

/* What checkd found is in its own log. */
void
agent_set_state(struct agent *a, struct local_check *c, const char *status,
    const char *output, uint64_t now)
{
	if (set_state(a, c, status, output, now) && !check_kind_probed(c->kind))
		agent_log(a, c->owner, false, "check %s: %s%s%.*s",
		    c->chk.check_id, status, *output == '\0' ? "" : LOG_OUTPUT,
		    check_reason_len(output), output);
}

/* ---- adding and removing ---- */

static void
probe_msg(struct agent *a, const struct local_check *c, struct msg_check *m)
{
	check_def_msg(&c->def, c->chk.check_id, c->chk.status,
	    a->cat.check_output_max_size, m);
	str_set(&m->owner, c->owner);
	str_set(&m->service_id, c->chk.service_id);
	/* The labels of an image can aim a container's check anywhere. */
	m->trusted = c->source == AGENT_FILE;
	m->failing = c->found && strcmp(str_or(c->chk.status, ""),
	    HEALTH_PASSING) != 0;
}

void
agent_probe_send(struct agent *a, const struct local_check *c, bool changed)
{
	struct msg_check	 m;

	if (agent_check_withheld(c) || !check_kind_probed(c->kind))
		return;
	probe_msg(a, c, &m);
	if (changed)
		agent_ports_update_check(a, c, &m);
	ports_exempt_check(a->ports, &m);
	a->ops.check_set(&m, a->ops.arg);
	schema_clear(&msg_check_schema, &m);
}

void
agent_probe_start(struct agent *a, struct local_check *c)
{
	if (agent_check_withheld(c) || !check_kind_probed(c->kind))
		ports_remove(a->ports, c->chk.check_id, true, false);
	if (agent_check_withheld(c))
		return;
	alias_start(a, c);
	agent_probe_send(a, c, true);
}

void
agent_probe_pause(struct agent *a, struct local_check *c, bool keep_port)
{
	if (check_kind_probed(c->kind))
		a->ops.check_remove(c->chk.check_id, a->ops.arg);
	if (!keep_port)
		ports_remove(a->ports, c->chk.check_id, true, false);
	alias_stop(a, c);
}

void
agent_probe_stop(struct agent *a, struct local_check *c, bool keep_port)
{
	agent_probe_pause(a, c, keep_port);
	c->ttl_at = AGENT_NEVER;
	c->defer_at = AGENT_NEVER;
	c->until = AGENT_NEVER;
	unschedule(a, c);
}

void
agent_check_drop(struct agent *a, struct local_check *c)
{
	agent_probe_stop(a, c, false);
	if (c->source == AGENT_REMOTE)
		a->ops.drop_check(c->chk.check_id, a->ops.arg);
	a->ops.drop_state(c->chk.check_id, a->ops.arg);
	if (a->cat.acl.enabled && !agent_check_withheld(c))
		reserved_ids_add(a->reserved_ids, ID_OF_CHECK, c->chk.check_id,
		    c->chk.service_name);
	admission_end(a, &c->admission);
	c->deleted = true;
	agent_check_touch(a, c);
}

void
agent_service_drop(struct agent *a, struct local_service *s)
{
	struct local_service	*sidecar = agent_sidecar_of(a, s->svc.id);
	struct local_check	*c;

	if (sidecar != NULL)
		agent_service_drop(a, sidecar);
	/* First: a crash shall not leave it behind without its checks. */
	if (s->source == AGENT_REMOTE)
		a->ops.drop_service(s->svc.id, a->ops.arg);
	for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
		if (!c->deleted)
			agent_check_drop(a, c);
	if (a->cat.acl.enabled && !agent_service_withheld(s))
		reserved_ids_add(a->reserved_ids, ID_OF_SERVICE, s->svc.id,
		    s->svc.service);
	admission_end(a, &s->admission);
	s->deleted = true;
	agent_service_touch(a, s);
}

/* Service name and tags are the service's, as the servers will have it. */
void
agent_check_bind(struct agent *a, struct health_check *chk)
{
	struct local_service	*s;

	if (str_empty(chk->service_id) ||
	    (s = agent_service_find(a, chk->service_id)) == NULL)
		return;
	str_set(&chk->service_name, s->svc.service);
	strs_clear(&chk->service_tags);
	/* Stored data can exceed the quota, and these copies multiply it. */
	if (!agent_checks_exceed_quota(a, agent_owner_of(&s->svc)))
		strs_copy(&chk->service_tags, &s->svc.tags);
}

/* ---- checkd and the clock ---- */

void
agent_result(struct agent *a, const struct msg_result *r, uint64_t now)
{
	struct local_check	*c = agent_check_find(a, r->id);

	if (c == NULL || !check_kind_probed(c->kind) ||
	    !check_status_valid(r->status))
		return;
	agent_set_state(a, c, r->status, str_or(r->output, ""), now);
	alias_update_stale(a, now);
}

void
agent_each_probe(struct agent *a, void (*fn)(const struct msg_check *,
    void *arg), void *arg)
{
	struct local_check	*c;
	struct msg_check	 m;

	RB_FOREACH(c, local_checks, &a->checks) {
		if (c->deleted || agent_check_withheld(c) ||
		    !check_kind_probed(c->kind))
			continue;
		probe_msg(a, c, &m);
		ports_exempt_check(a->ports, &m);
		fn(&m, arg);
		schema_clear(&msg_check_schema, &m);
	}
}

void
agent_alias_set(struct agent *a, const char *id, const char *status,
    const char *output, uint64_t now)
{
	struct local_check	*c = agent_check_find(a, id);

	if (c == NULL || c->kind != CHECK_ALIAS)
		return;
	agent_set_state(a, c, status, output, now);
	alias_update_stale(a, now);
}

static void
ttl_expired(struct agent *a, struct local_check *c, uint64_t now)
{
	char	*text = NULL;

	c->ttl_at = AGENT_NEVER;
	agent_log(a, c->owner, true, "check %s: critical: TTL expired",
	    c->chk.check_id);
	/* One that was registered again may say so already. */
	if (strncmp(str_or(c->chk.output, ""), EXPIRED, strlen(EXPIRED)) == 0)
		text = xstrdup(c->chk.output);
	else if (str_empty(c->chk.output))
		text = xstrdup(EXPIRED);
	else
		xasprintf(&text, EXPIRED " (last output before timeout "
		    "follows): %s", c->chk.output);
	(void)set_state(a, c, HEALTH_CRITICAL, text, now);
	a->ops.drop_state(c->chk.check_id, a->ops.arg);
	free(text);
}

/* Services whose check has been critical for longer than it allows. */
static void
reap(struct agent *a, uint64_t now)
{
	struct local_service	*s;
	struct local_check	*c;
	bool			 more = false;

	RB_FOREACH(c, local_checks, &a->checks) {
		if (c->deleted || c->reap_ms == 0)
			continue;
		more = true;
		if (!c->critical || agent_check_withheld(c) ||
		    now - c->critical_ms <= c->reap_ms ||
		    (s = agent_service_find(a, c->chk.service_id)) == NULL)
			continue;
		agent_log(a, s->owner, false, "service %s: deregistered: check "
		    "%s was critical for too long", s->svc.id,
		    c->chk.check_id);
		agent_service_drop(a, s);
	}
	a->reap_at = more ? now + AGENT_REAP_EVERY_MS : AGENT_NEVER;
}

static void
run_deadlines(struct agent *a, struct local_check *c, uint64_t now)
{
	if (now >= c->until)
		agent_maintenance_off(a, c);
	if (now >= c->ttl_at)
		ttl_expired(a, c, now);
	if (now >= c->defer_at) {
		c->defer_at = AGENT_NEVER;
		agent_check_touch(a, c);
	}
	agent_check_schedule(a, c);
}

uint64_t
agent_run(struct agent *a, uint64_t now)
{
	struct local_check	*c;

	if (now < a->wake_at)
		return a->wake_at;
	if (now >= a->reap_at)
		reap(a, now);
	while ((c = RB_MIN(check_deadlines, &a->deadlines)) != NULL &&
	    c->due_at <= now)
		run_deadlines(a, c, now);
	a->wake_at = c != NULL && c->due_at < a->reap_at ? c->due_at :
	    a->reap_at;
	alias_update_stale(a, now);
	return a->wake_at;
}

bool
agent_maintenance_is_endless(const struct local_check *c)
{
	const char	*id = c->chk.check_id;

	if (c->deleted || c->until != AGENT_NEVER)
		return false;
	return strcmp(id, NODE_MAINTENANCE) == 0 || strncmp(id,
	    SERVICE_MAINTENANCE, strlen(SERVICE_MAINTENANCE)) == 0;
}

void
agent_count(struct agent *a, struct agent_counts *n)
{
	struct local_service	*s;
	struct local_check	*c;

	memset(n, 0, sizeof(*n));
	n->refused = a->node_refused != 0;
	RB_FOREACH(s, local_services, &a->services) {
		n->services += !s->deleted;
		n->refused += s->refused != 0;
	}
	RB_FOREACH(c, local_checks, &a->checks) {
		n->refused += c->refused != 0;
		if (c->deleted)
			continue;
		n->checks++;
		n->ttls += c->kind == CHECK_TTL;
		n->monitors += c->kind == CHECK_SCRIPT;
		n->endless += agent_maintenance_is_endless(c);
	}
}

/* ---- for sync.c ---- */

void
agent_service_forget(struct agent *a, struct local_service *s)
{
	ports_remove(a->ports, s->svc.id, false, true);
	agent_service_synced(a, s, true);
	RB_REMOVE(local_services, &a->services, s);
	a->nservices--;
	agent_disown_service(a, s);
	RB_REMOVE(service_names, &a->service_names, s);
	service_free(a, s);
}

void
agent_check_forget(struct agent *a, struct local_check *c)
{
	ports_remove(a->ports, c->chk.check_id, true, false);
	agent_check_synced(a, c, true);
	unschedule(a, c);
	if (!c->deleted)
		alias_stop(a, c);
	RB_REMOVE(local_checks, &a->checks, c);
	a->nchecks--;
	agent_disown_check(a, c);
	set_live(a, c, false);
	RB_REMOVE(service_checks, &a->service_checks, c);
	check_free(c);
}

void
agent_service_stray(struct agent *a, const char *id, const char *owner)
{
	struct local_service	*s;

	if (agent_service_any(a, id) != NULL || agent_containers_awaits(a, id))
		return;
	s = xcalloc(1, sizeof(*s));
	s->svc.id = xstrdup(id);
	s->owner = xstrdup(owner);
	s->deleted = true;
	agent_service_put(a, s);
	agent_service_touch(a, s);
}

void
agent_check_stray(struct agent *a, const char *id, const char *owner)
{
	struct local_check	*c;

	if (agent_check_any(a, id) != NULL || agent_containers_awaits(a, id))
		return;
	c = xcalloc(1, sizeof(*c));
	c->chk.check_id = xstrdup(id);
	c->owner = xstrdup(owner);
	c->deleted = true;
	c->kind = CHECK_NONE;
	c->ttl_at = c->defer_at = c->until = AGENT_NEVER;
	agent_check_put(a, c);
	agent_check_touch(a, c);
}

void
agent_service_tags(struct agent *a, struct local_service *s,
    const struct strs *tags)
{
	struct local_check	*c;

	strs_clear(&s->svc.tags);
	strs_copy(&s->svc.tags, tags);
	s->version = ++a->gen;
	agent_own_service(a, s);
	for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
		if (!c->deleted) {
			agent_check_bind(a, &c->chk);
			agent_own_check(a, c);
		}
}
