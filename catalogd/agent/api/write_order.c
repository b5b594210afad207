/*
 * A ring of the most recent writes; see write_order.h.
 */
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/api/write_order.h"

#define TICK_MS	10	/* The kernel's times are no more exact than this. */

struct applied_write {
	uint64_t	key, received_ms;
};

struct write_order {
	size_t			next;
	uint64_t		evicted_ms;	/* the latest that has left */
	struct applied_write	ring[WRITE_ORDER_MAX];
};

struct write_order *
write_order_new(void)
{
	return xcalloc(1, sizeof(struct write_order));
}

static uint64_t
key_of(enum write_kind kind, const char *id)
{
	id = str_or(id, "");
	return hash_bytes(id, strlen(id), 0) + kind;
}

static bool
has_later(const struct write_order *o, uint64_t key, uint64_t ms)
{
	for (size_t i = 0; i < NELEM(o->ring); i++)
		if (o->ring[i].key == key && o->ring[i].received_ms > ms)
			return true;
	return false;
}

static bool
is_superseded(const struct write_order *o, const struct write_target *t,
    uint64_t ms)
{
	return o->evicted_ms > ms || has_later(o, key_of(t->kind, t->id), ms) ||
	    has_later(o, key_of(WRITE_SERVICE, t->service_id), ms) ||
	    (t->kind == WRITE_STATUS &&
	    has_later(o, key_of(WRITE_CHECK, t->id), ms));
}

static void
record(struct write_order *o, const struct write_target *t, uint64_t ms)
{
	struct applied_write	*w = &o->ring[o->next];

	if (w->received_ms > o->evicted_ms)
		o->evicted_ms = w->received_ms;
	*w = (struct applied_write){ key_of(t->kind, t->id), ms };
	o->next = (o->next + 1) % NELEM(o->ring);
}

int
write_order_run(struct api_request *r, const struct write_target *t,
    int (*apply)(struct api_request *))
{
	struct agent	*a = r->api->agent;
	const uint64_t	 ms = r->caller->received_ms;
	int		 rc;

	if (ms == 0)
		return apply(r);
	if (r->caller->abandoned &&
	    is_superseded(r->api->order, t, ms + TICK_MS)) {
		agent_log(a, str_or(a->by, AGENT_OWNER_NODE), false, "dropped "
		    "a write to %.200s, because its client has hung up and a "
		    "later write was applied", str_or(t->id, "this node"));
		return def_error(&r->err, CALL_FAILED, "The request was not "
		    "executed, because a later one has replaced it");
	}
	rc = apply(r);
	/* The removal of an unknown ID may have overtaken its registration. */
	if (rc == 0 ? !a->staging : t->removes && r->err.status != CALL_DENIED)
		record(r->api->order, t, ms);
	return rc;
}
