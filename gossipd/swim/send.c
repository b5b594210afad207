/*
 * Sending: messages with broadcasts beside them, gossip, and the choice of who
 * gets it (gossip.md 9.6).
 */
#include "common/base/rng.h"
#include "gossipd/swim/swim_int.h"

#define COMPOUND_HEAD	2	/* room for type and count */
#define QUEUE_MAX	4096	/* broadcasts of a kind; or twice the members */
/*
 * Draws for one choice of random members: where hardly anybody is alive a draw
 * mostly fails, and the table may be large.
 */
#define DRAWS_MAX	3000

struct wbuf *
swim_msg(struct swim *s, enum ml_type type)
{
	wb_reset(&s->msg);
	wb_u8(&s->msg, (uint8_t)type);
	return &s->msg;
}

static void
take_broadcasts(struct swim *s, size_t used)
{
	size_t	room = s->conf.packet_max;

	used += COMPOUND_HEAD + s->conf.overhead;
	if (used < room && !bcast_empty(s->bcast))
		bcast_take(s->bcast, swim_retransmit_limit(
		    s->conf.retransmit_mult, swim_size(s)) +
		    hub_retransmits(s), room - used, &s->parts);
}

static void
observe_user_parts(const struct swim *s)
{
	const uint8_t	*part = s->parts.body.p;

	for (unsigned i = 0; i < s->parts.n; part += s->parts.len[i++])
		if (part[0] == ML_USER)
			swim_observe(s, METRIC_SERF_SENT, s->parts.len[i] - 1);
}

static void
send_parts(struct swim *s, const struct gaddr *to, bool crc)
{
	observe_user_parts(s);
	wb_reset(&s->packet);
	compound_encode(&s->parts, &s->packet);
	s->ops.send(s->arg, to, crc, s->packet.p, s->packet.len);
}

void
swim_send_filled(struct swim *s, const struct gaddr *to)
{
	compound_reset(&s->parts);
	(void)compound_add(&s->parts, s->msg.p, s->msg.len);
	take_broadcasts(s, s->msg.len);
	send_parts(s, to, false);
}

void
swim_send(struct swim *s, const struct gaddr *to, const uint8_t *msg, size_t n)
{
	s->ops.send(s->arg, to, false, msg, n);
}

/*
 * How many broadcasts of a kind may be queued.  Peers prune every 30 s, which
 * is too rarely when somebody floods; and while this node is alone nothing is
 * sent, and so nothing leaves the queue.
 */
static size_t
queue_max(const struct swim *s)
{
	size_t	n = 2 * (size_t)s->n;

	return n > QUEUE_MAX ? n : QUEUE_MAX;
}

static void
enqueue(struct swim *s, enum bcast_kind kind, uint32_t name, bool watched,
    const uint8_t *msg, size_t n)
{
	/*
	 * A message too large for any packet would stay queued for ever;
	 * push/pull brings it.
	 */
	if (n + COMPOUND_HEAD + PART_COST + s->conf.overhead >
	    s->conf.packet_max)
		return;
	bcast_add(s->bcast, kind, name, watched, msg, n);
	bcast_prune(s->bcast, kind, queue_max(s));
}

void
swim_broadcast(struct swim *s, enum bcast_kind kind, bool watched,
    const uint8_t *msg, size_t n)
{
	enqueue(s, kind, BCAST_NAMELESS, watched, msg, n);
}

void
swim_broadcast_as(struct swim *s, enum bcast_kind kind, uint32_t name,
    const uint8_t *msg, size_t n)
{
	enqueue(s, kind, name, false, msg, n);
}

void
swim_queue_claim(struct swim *s, enum ml_type type, uint32_t num,
    const struct ml_claim *c, bool watched)
{
	struct wbuf	*w = swim_msg(s, type);

	body_encode(&ml_claim_body, c, w);
	bcast_add(s->bcast, BC_MEMBER, num, watched, w->p, w->len);
}

struct wbuf *
swim_alive_msg(struct swim *s, const struct sview *v)
{
	struct wbuf	*w = swim_msg(s, ML_ALIVE);
	struct ml_alive	 a = {
		.addr = gaddr_ip(&v->id->addr), .inc = v->inc,
		.meta = ident_meta(v->id), .node = ident_name_span(v->id),
		.port = v->id->addr.port, .vsn = span_of(v->id->vsn, VSN_LEN)
	};

	body_encode(&ml_alive_body, &a, w);
	return w;
}

void
swim_queue_alive(struct swim *s, const struct sview *v)
{
	struct wbuf	*w = swim_alive_msg(s, v);

	bcast_add(s->bcast, BC_MEMBER, v->id->num, false, w->p, w->len);
}

bool
swim_want_alive(struct swim *s, const struct sview *v, uint64_t now)
{
	(void)now;
	return v->id != s->self && v->state == SWIM_ALIVE;
}

static bool
want_gossip(struct swim *s, const struct sview *v, uint64_t now)
{
	if (v->id == s->self || v->state == SWIM_LEFT)
		return false;
	return v->state != SWIM_DEAD || !swim_long_gone(s, v, now);
}

size_t
swim_random(struct swim *s, size_t k, struct sview **out,
    bool (*want)(struct swim *, const struct sview *, uint64_t now),
    uint64_t now)
{
	struct sview	*v;
	size_t		 i, n = 0, tries = 3 * (size_t)s->n;

	for (tries = tries < DRAWS_MAX ? tries : DRAWS_MAX; tries > 0 && n < k;
	    tries--) {
		v = &s->view[s->list[rng_below(&s->rng, s->n)]];
		if (!want(s, v, now))
			continue;
		for (i = 0; i < n && out[i] != v; i++)
			;
		if (i == n)
			out[n++] = v;
	}
	return n;
}

static void
gossip_to(struct swim *s, const struct ident *id)
{
	compound_reset(&s->parts);
	take_broadcasts(s, 0);
	if (s->parts.n > 0)
		send_parts(s, &id->addr, id->vsn[VSN_PMAX] >= 5);
}

void
swim_gossip(struct swim *s, uint64_t now)
{
	struct ident	*first[HUB_FANOUT_MAX];
	struct sview	*v[16];
	size_t		 i, n = hub_gossip_targets(s, first);

	for (i = 0; i < n; i++)
		gossip_to(s, first[i]);
	n = s->conf.gossip_nodes;
	n = swim_random(s, n < NELEM(v) ? n : NELEM(v), v, want_gossip, now);
	for (i = 0; i < n; i++)
		gossip_to(s, v[i]->id);
}
