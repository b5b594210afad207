/*
 * The destinations of a transparent sidecar; see follow_int.h.
 *
 * A destination is a virtual upstream.  It exists while an intention allows it
 * by name, or from its first use until it is idle.  The sidecar's size
 * therefore does not depend on that of the catalog.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/proxy/describe.h"
#include "common/proxy/follow_int.h"

/*
 * Beyond this many, the least recently used destination is evicted. Each keeps
 * two requests open, and by default the agent allows 200 for a token.
 */
#define DESTINATIONS_MAX	80
/* Two responses can disagree about an address for a moment after a restore. */
#define DISAGREE_MS		1000

struct destination {
	TAILQ_ENTRY(destination) entry;
	struct sidecar_upstream	 upstream;
	struct feed		*lookup;	/* its FEED_ADDRESS feed */
	uint64_t		 used_ms;
	bool			 obsolete;	/* the next review removes it */
};

struct destinations {
	TAILQ_HEAD(destination_list, destination) list;	/* newest use first */
	size_t			 n;
	struct virtual_response	 policy;	/* for the follower's service */
	struct ev_timer		*timer;		/* for the next review */
	bool			 known;		/* The policy has been read. */
	bool			 failing;	/* The policy's feed fails. */
};

/* ---- destinations ---- */

static struct destination *
find(const struct follower *f, const char *address)
{
	struct destination *d;

	TAILQ_FOREACH(d, &f->destinations->list, entry)
		if (strcmp(d->upstream.listen, address) == 0)
			break;
	return d;
}

static bool
is_allowed(const struct follower *f, const struct destination *d)
{
	const struct virtual_address_vec *allowed;

	allowed = &f->destinations->policy.addresses;
	for (size_t i = 0; i < allowed->n; i++)
		if (str_equal(allowed->item[i].address, d->upstream.listen))
			return true;
	return false;
}

static void
forget(struct follower *f, struct destination *d)
{
	struct feed *feed, *next;

	TAILQ_FOREACH_SAFE(feed, &f->feeds, entry, next)
		if (feed->upstream == &d->upstream)
			follower_remove_feed(f, feed);
	TAILQ_REMOVE(&f->destinations->list, d, entry);
	f->destinations->n--;
	schema_clear(&sidecar_upstream_schema, &d->upstream);
	free(d);
}

/* It takes the settings of a listed upstream of the same service. */
static void
set_service(struct follower *f, struct destination *d, const char *service)
{
	const struct sidecar_upstream *listed;

	d->upstream.name = xstrdup(service);
	d->upstream.connect_ms = SIDECAR_UPSTREAM_MS;
	for (size_t i = 0; i < f->state.upstreams.n; i++) {
		listed = &f->state.upstreams.item[i];
		if (listed->is_query || !str_empty(listed->datacenter) ||
		    strcasecmp(str_or(listed->name, ""), service) != 0)
			continue;
		d->upstream.own_timeout = listed->own_timeout;
		d->upstream.connect_ms = listed->connect_ms;
		d->upstream.max_conns = listed->max_conns;
		d->upstream.is_http = listed->is_http;
		d->upstream.own_protocol = listed->own_protocol;
		d->upstream.prefer_local = listed->prefer_local;
	}
	follower_add_feed(f, FEED_CHAIN, &d->upstream, NULL);
}

static void
make_room(struct follower *f)
{
	struct destinations	*all = f->destinations;
	struct destination	*d;

	if (all->n < DESTINATIONS_MAX)
		return;
	TAILQ_FOREACH_REVERSE(d, &all->list, destination_list, entry)
		if (!is_allowed(f, d)) {
			forget(f, d);
			return;
		}
}

/* The service is NULL if it has yet to be looked up. */
static struct destination *
add(struct follower *f, const char *address, const char *service)
{
	struct destination *d = xcalloc(1, sizeof(*d));

	make_room(f);
	TAILQ_INSERT_TAIL(&f->destinations->list, d, entry);
	f->destinations->n++;
	d->upstream.listen = xstrdup(address);
	d->upstream.is_virtual = true;
	follower_add_feed(f, FEED_ADDRESS, &d->upstream, NULL);
	d->lookup = TAILQ_LAST(&f->feeds, feed_list);
	if (!str_empty(service))
		set_service(f, d, service);
	follower_mark_changed(f);
	return d;
}

/*
 * Connections may be waiting while the instances are still being read.  During
 * an outage, none is idle, because it could not be looked up again.
 */
static bool
is_idle(const struct follower *f, const struct destination *d)
{
	const struct upstream_target_vec *targets = &d->upstream.targets;

	return targets->n > 0 &&
	    (targets->item[0].instances.set || targets->item[0].failed) &&
	    !f->destinations->failing && !is_allowed(f, d) &&
	    ev_now(f->group->ev) - d->used_ms >= f->state.idle_ms;
}

static void
review(void *arg)
{
	struct follower			*f = arg;
	struct destinations		*all = f->destinations;
	const struct virtual_address	*allowed;
	struct destination		*d, *next;

	TAILQ_FOREACH_SAFE(d, &all->list, entry, next) {
		if (!d->obsolete && !is_idle(f, d))
			continue;
		if (d->upstream.name != NULL)
			log_info("%s: no longer following %s at %s",
			    f->state.id, d->upstream.name, d->upstream.listen);
		forget(f, d);
		follower_mark_changed(f);
	}
	for (size_t i = 0; i < all->policy.addresses.n; i++) {
		allowed = &all->policy.addresses.item[i];
		if (!str_empty(allowed->address) &&
		    find(f, allowed->address) == NULL)
			(void)add(f, allowed->address, allowed->service);
	}
	ev_timer_set(all->timer, f->state.idle_ms / 2 + 1);
}

/* The first lookup reports nothing, so that it works without a leader. */
static void
report_calls(struct follower *f, struct destination *d)
{
	if (d->used_ms == 0 || d->upstream.name == NULL ||
	    d->lookup->request.caller != NULL)
		return;
	d->lookup->request.caller = f->state.service;
	follow_feed_refresh(d->lookup);
}

void
follower_use(struct follower *f, const char *address)
{
	struct destination *d;

	if (f == NULL || f->destinations == NULL)
		return;
	if ((d = find(f, address)) == NULL)
		d = add(f, address, NULL);
	d->used_ms = ev_now(f->group->ev);
	TAILQ_REMOVE(&f->destinations->list, d, entry);
	TAILQ_INSERT_HEAD(&f->destinations->list, d, entry);
	report_calls(f, d);
}

/* ---- results ---- */

static void
set_policy(struct destinations *all, const struct virtual_response *response)
{
	struct virtual_response policy = *response;	/* borrowed */

	if (policy.addresses.n > VIRTUAL_ALLOWED_MAX)
		policy.addresses.n = VIRTUAL_ALLOWED_MAX;
	schema_clear(&virtual_response_schema, &all->policy);
	schema_copy(&virtual_response_schema, &all->policy, &policy);
	all->known = true;
	all->failing = false;
	ev_timer_set(all->timer, 0);
}

/* Its feed is still running, so the destination cannot be freed here. */
static void
retire(struct follower *f, struct destination *d)
{
	d->obsolete = true;
	ev_timer_set(f->destinations->timer,
	    is_allowed(f, d) ? DISAGREE_MS : 0);
}

void
destinations_result(struct feed *feed, const struct virtual_response *response)
{
	struct follower		*f = feed->follower;
	struct destination	*d;
	const char		*service = NULL;

	if (feed->request.kind == FEED_POLICY) {
		set_policy(f->destinations, response);
		return;
	}
	d = find(f, feed->upstream->listen);
	if (response->addresses.n > 0)
		service = response->addresses.item[0].service;
	if (d->upstream.name == NULL && !str_empty(service))
		set_service(f, d, service);
	else if (str_empty(service) || !str_equal(d->upstream.name, service))
		retire(f, d);
	report_calls(f, d);
}

void
destinations_failed(struct feed *feed)
{
	struct follower *f = feed->follower;

	if (feed->request.kind == FEED_POLICY)
		f->destinations->failing = true;
	else if (feed->upstream->name == NULL)
		retire(f, find(f, feed->upstream->listen));
}

/* ---- the follower ---- */

void
destinations_start(struct follower *f)
{
	struct destinations *all;

	if (str_empty(f->state.outbound))
		return;
	f->destinations = all = xcalloc(1, sizeof(*all));
	TAILQ_INIT(&all->list);
	all->timer = ev_timer_new(f->group->ev, review, f);
	follower_add_feed(f, FEED_POLICY, NULL, NULL);
}

void
destinations_inherit(struct follower *f, const struct follower *former)
{
	const struct destination *d;

	if (f->destinations == NULL || former->destinations == NULL ||
	    !former->destinations->known)
		return;
	set_policy(f->destinations, &former->destinations->policy);
	TAILQ_FOREACH(d, &former->destinations->list, entry)
		if (!d->obsolete)
			add(f, d->upstream.listen, d->upstream.name)->used_ms =
			    d->used_ms;
}

void
destinations_stop(struct follower *f)
{
	struct destinations	*all = f->destinations;
	struct destination	*d, *next;

	if (all == NULL)
		return;
	TAILQ_FOREACH_SAFE(d, &all->list, entry, next)
		forget(f, d);
	ev_timer_free(all->timer);
	schema_clear(&virtual_response_schema, &all->policy);
	free(all);
	f->destinations = NULL;
}

/* Nothing may pass through before the mesh entry is known. */
void
destinations_describe(const struct follower *f, struct sidecar *state)
{
	const struct destinations	*all = f->destinations;
	const struct destination	*d;

	state->upstreams = (struct sidecar_upstream_vec){
		.set = f->state.upstreams.set
	};
	for (size_t i = 0; i < f->state.upstreams.n; i++)
		*(struct sidecar_upstream *)VEC_ADD(&state->upstreams) =
		    f->state.upstreams.item[i];
	if (all == NULL || !all->known) {
		state->outbound = NULL;
		return;
	}
	state->mesh_only = all->policy.mesh_only;
	TAILQ_FOREACH(d, &all->list, entry)
		*(struct sidecar_upstream *)VEC_ADD(&state->upstreams) =
		    d->upstream;
}
