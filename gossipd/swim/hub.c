/*
 * The rules for gossip through servers.  See hub.h.
 */
#include "common/types/names.h"
#include "gossipd/swim/swim_int.h"
#include "gossipd/swim/tags.h"

#define SERVERS_MAX	32	/* further servers are treated as clients */
#define SWEEP_ROUNDS	5	/* gossip rounds in which a hub reaches all */
#define SWEEPS		2	/* for which it keeps a message */
#define CUT_OFF_ROUNDS	5	/* probe intervals without a ping */
#define DELAYS_MAX	10	/* probe intervals by which a death is delayed */
#define SYNCS_PER_S	16	/* state exchanges of a hub with suspects */

struct hubs {
	/* The other servers in the table, except those that have left. */
	uint32_t	server[SERVERS_MAX];
	uint32_t	n;
	uint32_t	sweep;		/* the last member in a hub's sweep */
	struct rate	syncs;
	uint64_t	pings;		/* swim.pings at the last tick */
	unsigned	unprobed;	/* ticks since it has changed */
	bool		is_server;
	bool		tagged, server_tagged;
};

/* ---- the servers ---- */

struct hubs *
hubs_new(void)
{
	return xcalloc(1, sizeof(struct hubs));
}

static bool
is_up(const struct sview *v)
{
	return v != NULL &&
	    (v->state == SWIM_ALIVE || v->state == SWIM_SUSPECT);
}

static bool
is_server(const struct swim *s, uint32_t num)
{
	for (uint32_t i = 0; i < s->hubs->n; i++)
		if (s->hubs->server[i] == num)
			return true;
	return false;
}

size_t
hub_count(const struct swim *s)
{
	size_t	n = s->hubs->is_server;

	for (uint32_t i = 0; i < s->hubs->n; i++)
		n += is_up(&s->view[s->hubs->server[i]]);
	return n;
}

/* While no server is up, the last setting stays in force. */
static void
read_tags(struct swim *s)
{
	struct hubs	*h = s->hubs;

	if (hub_count(s) == 0)
		return;
	h->server_tagged = false;
	for (uint32_t i = 0; i < h->n; i++)
		h->server_tagged |= tag_has(
		    ident_meta(s->view[h->server[i]].id), TAG_RELAY);
}

void
hub_member_removed(struct swim *s, uint32_t num)
{
	struct hubs	*h = s->hubs;

	for (uint32_t i = 0; i < h->n; i++)
		if (h->server[i] == num) {
			h->server[i] = h->server[--h->n];
			read_tags(s);
			return;
		}
}

void
hub_member_changed(struct swim *s, const struct sview *v)
{
	struct hubs	*h = s->hubs;
	bool		 server = tag_is(ident_meta(v->id), "role", "consul");

	if (v->id == s->self) {
		h->is_server = server;
		h->tagged = tag_has(ident_meta(v->id), TAG_RELAY);
	} else if (server && v->state != SWIM_LEFT) {
		if (h->n < SERVERS_MAX && !is_server(s, v->id->num))
			h->server[h->n++] = v->id->num;
		read_tags(s);
	} else
		hub_member_removed(s, v->id->num);
}

/* A client that starts during an outage has no server in its table. */
void
hub_heard_of_failed(struct swim *s, struct span meta)
{
	if (s->hubs->n == 0 && !s->hubs->is_server &&
	    tag_is(meta, "role", "consul") && tag_has(meta, TAG_RELAY))
		s->hubs->server_tagged = true;
}

/* The failed hubs are a spoke's only way back into the pool. */
bool
hub_keeps(const struct swim *s, const struct sview *v)
{
	return hub_is_spoke(s) && is_server(s, v->id->num) && hub_count(s) == 0;
}

bool
hub_rules_apply(const struct swim *s)
{
	return s->hubs->tagged || s->hubs->server_tagged;
}

bool
hub_is_hub(const struct swim *s)
{
	return hub_rules_apply(s) && s->hubs->is_server;
}

bool
hub_is_spoke(const struct swim *s)
{
	return hub_rules_apply(s) && !s->hubs->is_server;
}

bool
hub_is_between(const struct swim *s, uint32_t num)
{
	return hub_is_spoke(s) && !is_server(s, num);
}

size_t
hub_pick(struct swim *s, uint32_t except, size_t max, struct ident **out)
{
	const struct hubs	*h = s->hubs;
	uint32_t		 up[SERVERS_MAX], nup = 0, i;
	size_t			 n = 0;

	if (!hub_rules_apply(s))
		return 0;
	for (i = 0; i < h->n; i++)
		if (h->server[i] != except && is_up(&s->view[h->server[i]]))
			up[nup++] = h->server[i];
	while (n < max && nup > 0) {
		i = rng_below(&s->rng, nup);
		out[n++] = s->view[up[i]].id;
		up[i] = up[--nup];
	}
	return n;
}

/* ---- probes ---- */

/* SWIM's timeouts leave only 100 ms for the round trip of a nack. */
uint64_t
hub_probe_grace_ns(const struct swim *s)
{
	return hub_rules_apply(s) ? s->conf.probe_interval_ns : 0;
}

/* A request lasts up to two intervals, and each spoke sends one per interval. */
size_t
hub_relays_max(const struct swim *s)
{
	return RELAYS_MAX + (hub_is_hub(s) ? 2 * swim_size(s) : 0);
}

/*
 * A spoke requests nacks only from hubs.  Without one, it suspects only those
 * spokes that it used to reach directly.  The others therefore stay alive during
 * an outage of the servers, as degraded mode needs.
 */
bool
hub_probe_is_inconclusive(const struct swim *s)
{
	uint32_t	num = s->probe.id->num;

	return hub_is_between(s, num) && s->probe.nacks == 0 &&
	    !reach_is_direct(s, num);
}

/*
 * After a partition, a spoke and a hub may each list the other as dead, and no
 * third member can correct them.  So a spoke gives a dead hub the occasion to
 * refute, and announces itself if the pings have stopped.
 */
void
hub_tick(struct swim *s)
{
	struct hubs		*h = s->hubs;
	const struct sview	*v;
	const struct wbuf	*w;

	if (!hub_is_spoke(s) || h->n == 0 || s->leaving)
		return;
	h->unprobed = s->pings == h->pings ? h->unprobed + 1 : 0;
	h->pings = s->pings;
	v = &s->view[h->server[rng_below(&s->rng, h->n)]];
	if (v->state == SWIM_DEAD)
		swim_tell_gone(s, v, &v->id->addr);
	if (h->unprobed >= CUT_OFF_ROUNDS) {
		w = swim_alive_msg(s, &s->view[s->self->num]);
		swim_send(s, &v->id->addr, w->p, w->len);
	}
}

/* ---- dissemination ---- */

/*
 * Every node gossips to a hub first.  Spokes cannot pass news on, so a hub also
 * sweeps through all members in order.
 */
size_t
hub_gossip_targets(struct swim *s, struct ident *out[HUB_FANOUT_MAX])
{
	struct hubs		*h = s->hubs;
	const struct sview	*v;
	size_t			 n = hub_pick(s, IDENT_NONE, 1, out), max;

	if (!hub_is_hub(s))
		return n;
	max = n + 1 + swim_count_up(s) / SWEEP_ROUNDS;
	if (max > HUB_FANOUT_MAX)
		max = HUB_FANOUT_MAX;
	for (uint32_t i = 0; i < s->nview && n < max; i++) {
		h->sweep = (h->sweep + 1) % s->nview;
		if (is_up(v = swim_view_at(s, h->sweep)) && v->id != s->self)
			out[n++] = v->id;
	}
	return n;
}

/*
 * During a sweep, a hub's message also travels on the ping and the ack of every
 * probe that it relays.  A spoke makes up for the packets that it sends to
 * other spokes.
 */
unsigned
hub_retransmits(const struct swim *s)
{
	size_t	hubs;

	if (hub_is_spoke(s))
		return s->conf.retransmit_mult;
	if (!hub_is_hub(s) || (hubs = hub_count(s)) == 0)
		return 0;
	return (unsigned)(swim_count_up(s) * SWEEPS *
	    (hubs + 2 * (size_t)HUB_HELPERS) / hubs);
}

/* ---- deaths ---- */

/*
 * Only a hub can know that a member is dead, and even a hub may have been cut
 * off.  So the member must also have had the time to refute a suspicion.
 * Without a hub, a spoke doubts the death of a member whose last reply was
 * relayed, because its refutation could not arrive.  It believes the death of
 * one that has never replied, or it would keep dead teammates after a restart.
 */
bool
hub_doubts_death(const struct swim *s, uint64_t now, const struct ml_claim *c)
{
	const struct sview	*v;

	if (!hub_rules_apply(s) || span_same(c->node, c->from) ||
	    (v = swim_view(s, c->node)) == NULL || v->id == s->self)
		return false;
	if (hub_count(s) == 0)
		return hub_is_between(s, v->id->num) &&
		    reach_is_relayed(s, v->id->num);
	return !is_server(s, idents_find(s->idents, c->from)) ||
	    v->state != SWIM_SUSPECT || v->inc != c->inc ||
	    swim_age_ms(v, now) * NS_PER_MS < swim_suspicion_min(
	    s->conf.suspicion_mult, swim_size(s),
	    s->conf.probe_interval_ns) / 2;
}

/*
 * A hub fetches the suspect's state, because Consul sends a refutation only to
 * random members.  A spoke repeats its accusation to a hub, which replies with
 * the refutation if the spoke has missed one.  If no refutation can reach the
 * spoke, it waits until the hubs are back.
 */
bool
hub_delays_death(struct swim *s, uint64_t now, const struct sview *v,
    unsigned *delays)
{
	struct ident	*hub;

	if (*delays == DELAYS_MAX)
		return false;
	if (hub_is_hub(s)) {
		++*delays;
		if (rate_take(&s->hubs->syncs, now, SYNCS_PER_S)) {
			*delays = DELAYS_MAX;
			s->ops.pushpull(s->arg, v->id);
		}
		return true;
	}
	if (!hub_is_between(s, v->id->num))
		return false;
	if (!reach_is_direct(s, v->id->num) &&
	    (hub_count(s) == 0 || s->hubs->unprobed >= CUT_OFF_ROUNDS))
		return true;
	if (hub_pick(s, IDENT_NONE, 1, &hub) == 0)
		return false;
	++*delays;
	if (rate_take(&s->asks, now, ASKS_PER_S))
		swim_accuse(s, v, &hub->addr);
	return true;
}
