/*
 * The tables of this node's services and checks; see agent.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/types/names.h"

#define LOG_LINE_MAX	512
#define UNTOLD_MAX	512	/* bytes of a server's error that are kept */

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

/* Only an administrator of the node can have created either kind of check. */
enum own_token
agent_check_fallback(const struct local_check *c)
{
	return str_empty(c->chk.service_id) && (c->source == AGENT_FILE ||
	    strcmp(c->chk.check_id, NODE_MAINTENANCE) == 0) ?
	    TOKEN_AGENT : TOKEN_DEFAULT;
}

char *
agent_check_token(const struct agent *a, const struct local_check *c)
{
	return str_empty(c->token) ? agent_token(a, agent_check_fallback(c)) :
	    c->token;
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
	RB_INSERT(service_names, &a->service_names, s);
}

void
agent_service_replace(struct agent *a, struct local_service *s,
    const struct node_service *svc)
{
	RB_REMOVE(service_names, &a->service_names, s);
	schema_clear(&node_service_schema, &s->svc);
	s->svc = *svc;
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

void
agent_check_set_live(struct agent *a, struct local_check *c, bool live)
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
	RB_INSERT(service_checks, &a->service_checks, c);
}

void
agent_check_replace(struct agent *a, struct local_check *c,
    const struct health_check *chk)
{
	agent_check_set_live(a, c, false);	/* until agent_check_touch() */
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

struct local_check *
agent_check_first_due(struct agent *a)
{
	return RB_MIN(check_deadlines, &a->deadlines);
}

void
agent_service_unlink(struct agent *a, struct local_service *s)
{
	agent_service_synced(a, s, true);
	RB_REMOVE(local_services, &a->services, s);
	a->nservices--;
	RB_REMOVE(service_names, &a->service_names, s);
}

void
agent_check_unlink(struct agent *a, struct local_check *c)
{
	agent_check_synced(a, c, true);
	unschedule(a, c);
	RB_REMOVE(local_checks, &a->checks, c);
	a->nchecks--;
	agent_check_set_live(a, c, false);
	RB_REMOVE(service_checks, &a->service_checks, c);
}

void
agent_untold_set(struct untold *u, const char *why, uint64_t now)
{
	char	*old = u->why;

	if (why != NULL && old != NULL && strncmp(old, why, UNTOLD_MAX) == 0)
		return;
	u->why = why == NULL ? NULL : strndup(why, UNTOLD_MAX);
	if (old == NULL)
		u->since_ms = now;
	free(old);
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
