/*
 * Anti-entropy.  See sync.h; the rules are those of Consul 1.8.  Here is when
 * there is a run, and what it reads; sync_compare.c and sync_push.c have the rest.
 */
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/refusal.h"
#include "catalogd/agent/sync_int.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/types/errors.h"

#define INTERVAL_MS	60000
#define RETRY_MS	15000
#define SCALE_FROM	128	/* nodes; beyond it the spread grows */
#define STALE_MAX_NS	(2 * NS_PER_S)

struct sync *
sync_new(struct agent *a, const struct sync_ops *ops, uint64_t seed)
{
	struct sync	*s = xcalloc(1, sizeof(*s));

	s->agent = a;
	s->ops = *ops;
	s->up_at = AGENT_NEVER;
	rng_seed(&s->rng, seed);
	return s;
}

void
sync_sent_clear(struct sync *s)
{
	size_t	 i;

	for (i = 0; i < s->nsent; i++)
		free(s->sent[i].id);
	free(s->sent);
	s->sent = NULL;
	s->nsent = 0;
	free(s->id);
	s->id = NULL;
}

void
sync_free(struct sync *s)
{
	if (s == NULL)
		return;
	sync_sent_clear(s);
	schema_clear(&indexed_node_service_list_schema, &s->remote);
	free(s->owner);
	free(s);
}

void
sync_say(struct sync *s, bool warning, const char *fmt, ...)
{
	char	 line[LOG_LINE_MAX];
	va_list	 ap;

	va_start(ap, fmt);
	/* A long name may cut the line; that is all it does. */
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	s->ops.log(warning, s->phase == PUSH ? s->owner : NULL, line,
	    s->ops.arg);
}

/* ---- when ---- */

/* Up to ms, more in a large cluster, so that servers are not stormed. */
uint64_t
sync_stagger(struct sync *s, uint64_t ms)
{
	double	 scale = 1;

	if (s->members > SCALE_FROM)
		scale += ceil(log2((double)s->members) - log2(SCALE_FROM));
	return (uint64_t)(rng_double(&s->rng) * scale * (double)ms);
}

void
sync_changed(struct sync *s)
{
	s->changed = true;
}

void
sync_push(struct sync *s)
{
	s->wanted = s->changed;
}

bool
sync_busy(const struct sync *s)
{
	return !s->stopped && (s->phase != IDLE ||
	    (s->changed && (!s->failed || s->wanted)));
}

void
sync_server_up(struct sync *s, uint64_t now)
{
	uint64_t	 at = now + sync_stagger(s, SERVER_UP_MS);

	if (s->phase != IDLE)
		s->up_at = at < s->up_at ? at : s->up_at;
	else if (at < s->full_at)
		s->full_at = at;
}

void
sync_full(struct sync *s, uint64_t now)
{
	if (s->phase != IDLE)
		s->again = true;
	else if (now < s->full_at)
		s->full_at = now;
}

void
sync_members(struct sync *s, size_t n)
{
	s->members = n;
}

void
sync_stop(struct sync *s)
{
	s->stopped = true;
}

void
sync_done(struct sync *s, uint64_t now)
{
	s->phase = IDLE;
	sync_sent_clear(s);
	schema_clear(&indexed_node_service_list_schema, &s->remote);
	if (s->full)
		s->full_at = now + INTERVAL_MS + sync_stagger(s, INTERVAL_MS);
	s->full = false;
	if (s->again)
		s->full_at = now;
	s->up_at = AGENT_NEVER;
	s->again = false;
}

void
sync_failed(struct sync *s, const char *error, uint64_t now)
{
	uint64_t	 at = now + RETRY_MS + sync_stagger(s, RETRY_MS);

	if (s->up_at < at)
		at = s->up_at;
	s->up_at = AGENT_NEVER;
	sync_say(s, true, "anti-entropy: failed to sync %s: %s",
	    s->full ? "remote state" : "changes", error);
	s->failed |= s->phase != PUSH;
	s->phase = IDLE;
	sync_sent_clear(s);
	schema_clear(&indexed_node_service_list_schema, &s->remote);
	if (s->again)
		s->full_at = now;
	else if (s->full || at < s->full_at)
		s->full_at = at;
	s->full = s->again = false;
}

/* ---- reading ---- */

static void
ask(struct sync *s, enum phase phase)
{
	struct node_request	 r;
	struct agent		*a = s->agent;
	const char		*method = "Health.NodeChecks";

	s->phase = phase;
	memset(&r, 0, sizeof(r));
	r.datacenter = a->conf.datacenter;
	r.node = a->conf.node_name;
	r.token = agent_token(a, TOKEN_AGENT);
	r.allow_stale = true;
	r.max_stale_duration = STALE_MAX_NS;
	if (phase == READ_SERVICES)
		method = s->old_method ? "Catalog.NodeServices" :
		    "Catalog.NodeServiceList";
	s->ops.call(method, &node_request_schema, &r, s->ops.arg);
}

/* The old method answers a map; the rest of us works on a list. */
static int
decode_services(struct sync *s, const uint8_t *p, size_t len, const char **err)
{
	struct indexed_node_services	 old;
	struct node_service		*svc;
	struct node_services		*ns;
	size_t				 i;

	if (!s->old_method)
		return schema_decode_all(&indexed_node_service_list_schema, p,
		    len, &s->remote, err);
	if (schema_decode_all(&indexed_node_services_schema, p, len, &old,
	    err) == -1)
		return -1;
	memset(&s->remote, 0, sizeof(s->remote));
	if ((ns = old.node_services) != NULL) {
		s->remote.node_services.node = ns->node;
		ns->node = NULL;
		for (i = 0; i < ns->services.n; i++) {
			svc = VEC_ADD(&s->remote.node_services.services);
			*svc = ns->services.item[i].val;
			memset(&ns->services.item[i].val, 0, sizeof(*svc));
		}
	}
	schema_clear(&indexed_node_services_schema, &old);
	return 0;
}

/* ---- the machine ---- */

enum sync_heard
sync_heard(const struct sync *s)
{
	return s->heard;
}

/* A server that refuses or does not know a method is there. */
static enum sync_heard
heard(const char *error)
{
	return error == NULL || err_is_denial(error) ||
	    err_is_response_too_large(error) ||
	    err_is_unimplemented(error) ? SYNC_ANSWERED : SYNC_ALONE;
}

void
sync_answer(struct sync *s, const char *error, const uint8_t *p, size_t len,
    uint64_t now)
{
	struct indexed_health_checks	 checks;
	const char			*why = NULL;

	s->heard = heard(error);
	switch (s->phase) {
	case IDLE:
		return;
	case PUSH:
		sync_told(s, error, now);
		return;
	case READ_SERVICES:
		if (!s->old_method && err_is_unknown_method(error)) {
			s->old_method = true;
			ask(s, READ_SERVICES);
			return;
		}
		if (error == NULL && decode_services(s, p, len, &why) == -1)
			error = why;
		if (error == NULL)
			ask(s, READ_CHECKS);
		break;
	case READ_CHECKS:
		if (error == NULL && schema_decode_all(
		    &indexed_health_checks_schema, p, len, &checks,
		    &why) == -1)
			error = why;
		if (error != NULL)
			break;
		sync_compare(s->agent, &s->remote.node_services,
		    &checks.checks);
		schema_clear(&indexed_health_checks_schema, &checks);
		s->changed = s->wanted = s->failed = false;
		s->unread = 0;
		s->began_ms = now;
		sync_next(s, now);
		break;
	}
	if (error != NULL && (why != NULL || err_is_denial(error) ||
	    err_is_response_too_large(error)))
		sync_unread(s, error, now);
	else if (error != NULL)
		sync_failed(s, error, now);
}

uint64_t
sync_run(struct sync *s, uint64_t now)
{
	if (s->stopped || s->phase != IDLE || s->members == 0)
		return AGENT_NEVER;
	/*
	 * While full runs fail there is hardly anybody to tell, and nobody has
	 * looked at what the servers have: who waits has it tried.
	 */
	if (now >= s->full_at || (s->changed && s->wanted && s->failed)) {
		s->wanted = false;
		s->full = true;
		ask(s, READ_SERVICES);
		return AGENT_NEVER;
	}
	if (s->changed && !s->failed) {
		s->changed = s->wanted = false;
		s->began_ms = now;
		sync_next(s, now);
		if (s->phase != IDLE)
			return AGENT_NEVER;
	}
	return s->full_at;
}
