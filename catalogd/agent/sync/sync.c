/*
 * Anti-entropy.  See sync.h; the rules are those of Consul 1.8.  Here is when
 * there is a run, and what it reads; sync_compare.c and sync_push.c have the rest.
 */
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/sync/refusal.h"
#include "catalogd/agent/sync/sync_int.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "common/schema/walk.h"
#include "common/types/errors.h"

#define INTERVAL_MS	60000
#define RETRY_MS	15000
#define REPAIR_GAP_MS	5000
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
sync_write_clear(struct write *w)
{
	for (size_t i = 0; i < w->nsent; i++)
		free(w->sent[i].id);
	free(w->sent);
	free(w->id);
	free(w->service_id);
	free(w->owner);
	memset(w, 0, sizeof(*w));
}

void
sync_free(struct sync *s)
{
	if (s == NULL)
		return;
	for (size_t i = 0; i < SYNC_SLOTS; i++)
		sync_write_clear(&s->writes[i]);
	value_clear(K_BYTES, NULL, &s->services);
	free(s->sent_ahead);
	free(s);
}

void
sync_say(struct sync *s, const char *owner, bool warning, const char *fmt, ...)
{
	char	 line[LOG_LINE_MAX];
	va_list	 ap;

	va_start(ap, fmt);
	/* A long name may cut the line; that is all it does. */
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	s->ops.log(warning, owner, line, s->ops.arg);
}

void
sync_say_failure(struct sync *s, const char *owner, const char *error)
{
	sync_say(s, owner, true, "anti-entropy: failed to sync %s: %s",
	    s->full ? "remote state" : "changes", error);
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

bool
sync_node_created(struct sync *s, uint64_t index, uint64_t now)
{
	const bool	again = s->node_index != 0 && index > s->node_index;

	if (index > s->node_index)
		s->node_index = index;
	if (again) {
		sync_say(s, NULL, false, "anti-entropy: this node was removed "
		    "from the catalog; registering its services again");
		sync_full(s, now);
	}
	return again;
}

void
sync_repair(struct sync *s)
{
	s->repair = true;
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
	value_clear(K_BYTES, NULL, &s->services);
	if (s->full && !s->repairing)
		s->full_at = now + INTERVAL_MS + sync_stagger(s, INTERVAL_MS);
	s->full = false;
	if (s->again)
		s->full_at = now;
	s->up_at = AGENT_NEVER;
	s->again = false;
}

void
sync_failed(struct sync *s, uint64_t now)
{
	uint64_t	 at = now + RETRY_MS + sync_stagger(s, RETRY_MS);
	const bool	 repair_unread = s->repairing && s->phase != PUSH;

	if (s->up_at < at)
		at = s->up_at;
	s->up_at = AGENT_NEVER;
	s->failure = FAILURE_NONE;
	/* A repair is optional, so its failure must not delay later changes. */
	s->failed |= s->phase != PUSH && !repair_unread;
	s->phase = IDLE;
	value_clear(K_BYTES, NULL, &s->services);
	if (s->again)
		s->full_at = now;
	else if (repair_unread) {
		s->repair = true;
		s->repair_at = at;
	} else if ((s->full && !s->repairing) || at < s->full_at)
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
	/* A repair must see the writes that have just been acknowledged. */
	r.allow_stale = !s->repairing;
	r.max_stale_duration = s->repairing ? 0 : STALE_MAX_NS;
	if (phase == READ_SERVICES)
		method = s->old_method ? "Catalog.NodeServices" :
		    "Catalog.NodeServiceList";
	s->ops.call(0, method, &node_request_schema, &r, s->ops.arg);
}

/* Moves from the start of a map to a field's value.  False: it has none. */
static bool
seek_field(struct rbuf *r, const char *name)
{
	const uint8_t	*key;
	size_t		 len;

	for (size_t n = mp_get_map(r); n > 0 && rb_ok(r); n--) {
		key = mp_get_raw(r, &len);
		if (len == strlen(name) && memcmp(key, name, len) == 0)
			return true;
		mp_skip(r);
	}
	return false;
}

/*
 * Any service's token can add rows to this node, and they can be far larger
 * decoded than encoded.  A row that the agent does not have will be removed, so
 * these two keep only the fields that name it and its owner.
 */
static void
trim_service(struct agent *a, struct node_service *row)
{
	struct node_service	whole = *row;

	if (agent_service_find(a, row->id) != NULL)
		return;
	memset(row, 0, sizeof(*row));
	str_set(&row->id, whole.id);
	str_set(&row->kind, whole.kind);
	str_set(&row->service, whole.service);
	str_set(&row->proxy.destination_service_name,
	    whole.proxy.destination_service_name);
	schema_clear(&node_service_schema, &whole);
}

static void
trim_check(struct agent *a, struct health_check *row)
{
	struct health_check	whole = *row;

	if (agent_check_find(a, row->check_id) != NULL)
		return;
	memset(row, 0, sizeof(*row));
	str_set(&row->check_id, whole.check_id);
	str_set(&row->service_id, whole.service_id);
	str_set(&row->service_name, whole.service_name);
	schema_clear(&health_check_schema, &whole);
}

/* These two return why the response is malformed, or NULL. */
static const char *
read_services(struct sync *s, struct node_service_list *to)
{
	struct node_service	*row;
	struct rbuf		 r, node;
	size_t			 n = 0;

	rb_init(&r, s->services.p, s->services.n);
	if (!seek_field(&r, "NodeServices"))
		return r.err;
	node = r;
	if (seek_field(&node, "Node") && !mp_get_nil(&node)) {
		to->node = xmalloc(sizeof(*to->node));
		if (schema_decode(&node_schema, &node, to->node) == -1)
			return node.err;
	}
	if (seek_field(&r, "Services"))
		n = s->old_method ? mp_get_map(&r) : mp_get_array(&r);
	for (; n > 0 && rb_ok(&r); n--) {
		if (s->old_method)
			mp_skip(&r);	/* the key, which repeats the ID */
		row = VEC_ADD(&to->services);
		if (schema_decode(&node_service_schema, &r, row) == 0)
			trim_service(s->agent, row);
	}
	return r.err;
}

static const char *
read_checks(struct sync *s, const uint8_t *p, size_t len,
    struct health_check_vec *to)
{
	struct health_check	*row;
	struct rbuf		 r;
	size_t			 n = 0;

	rb_init(&r, p, len);
	if (seek_field(&r, "HealthChecks"))
		n = mp_get_array(&r);
	for (; n > 0 && rb_ok(&r); n--) {
		row = VEC_ADD(to);
		if (schema_decode(&health_check_schema, &r, row) == -1)
			continue;
		lost_identify(s->agent, row);
		trim_check(s->agent, row);
	}
	return r.err;
}

/* The services are decoded only now, because the agent's may have changed. */
static const char *
compare(struct sync *s, const uint8_t *p, size_t len)
{
	struct node_service_list	 remote = { 0 };
	struct health_check_vec		 checks = { 0 };
	const char			*why;

	if ((why = read_services(s, &remote)) == NULL &&
	    (why = read_checks(s, p, len, &checks)) == NULL) {
		s->node_index = remote.node != NULL ?
		    remote.node->create_index : 0;
		sync_compare(s->agent, &remote, &checks,
		    s->repairing ? s->read_gen : UINT64_MAX);
	}
	schema_clear(&node_service_list_schema, &remote);
	value_clear(K_LIST, &health_check_schema, &checks);
	value_clear(K_BYTES, NULL, &s->services);
	return why;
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
sync_answer(struct sync *s, size_t slot, const char *error, const uint8_t *p,
    size_t len, uint64_t now)
{
	struct query_meta	 meta;
	const char		*why = NULL;

	/* A late success does not mean that an outage is over. */
	if (s->failure != FAILURE_OUTAGE)
		s->heard = heard(error);
	/* This verifies the structure of a response without decoding rows. */
	if (error == NULL && s->phase != PUSH) {
		if (schema_decode_all(&query_meta_schema, p, len, &meta,
		    &why) == -1)
			error = why;
		schema_clear(&query_meta_schema, &meta);
	}
	switch (s->phase) {
	case IDLE:
		return;
	case PUSH:
		sync_told(&s->writes[slot], error, now);
		return;
	case READ_SERVICES:
		if (!s->old_method && err_is_unknown_method(error)) {
			s->old_method = true;
			ask(s, READ_SERVICES);
			return;
		}
		if (error != NULL)
			break;
		bytes_set(&s->services, p, len);
		ask(s, READ_CHECKS);
		break;
	case READ_CHECKS:
		if (error == NULL)
			error = why = compare(s, p, len);
		if (error != NULL)
			break;
		s->changed = s->wanted = s->failed = false;
		s->unread = 0;
		s->began_ms = now;
		sync_next(s, now);
		break;
	}
	if (error != NULL && (why != NULL || err_is_denial(error) ||
	    err_is_response_too_large(error)))
		sync_unread(s, error, now);
	else if (error != NULL) {
		sync_say_failure(s, NULL, error);
		sync_failed(s, now);
	}
}

static uint64_t
begin_full(struct sync *s, bool repairing)
{
	s->wanted = false;
	s->full = true;
	s->repairing = repairing;
	s->read_gen = s->agent->gen;
	ask(s, READ_SERVICES);
	return AGENT_NEVER;
}

uint64_t
sync_run(struct sync *s, uint64_t now)
{
	if (s->phase == PUSH && s->changed)
		sync_next(s, now);
	if (s->stopped || s->phase != IDLE || s->members == 0)
		return AGENT_NEVER;
	/*
	 * While full runs fail there is hardly anybody to tell, and nobody has
	 * looked at what the servers have: who waits has it tried.
	 */
	if (now >= s->full_at || (s->changed && s->wanted && s->failed))
		return begin_full(s, false);
	if (s->changed && !s->failed) {
		s->changed = s->wanted = false;
		s->began_ms = now;
		sync_next(s, now);
		if (s->phase != IDLE)
			return AGENT_NEVER;
	}
	/* After a failed run, the retry is soon enough. */
	if (!s->repair || s->failed)
		return s->full_at;
	if (now < s->repair_at)
		return s->repair_at < s->full_at ? s->repair_at : s->full_at;
	s->repair = false;
	s->repair_at = now + REPAIR_GAP_MS;
	return begin_full(s, true);
}
