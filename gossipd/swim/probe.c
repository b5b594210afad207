/*
 * Failure detection: probes one member at a time, and answers the probes of
 * others (gossip.md 9.3 to 9.5).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "gossipd/swim/swim_int.h"

#define VSN_TCP_PING	3	/* from this pmax on members answer TCP pings */
#define VSN_NACK	4	/* from this pmax on members send nacks */
#define STRANGERS_PER_S	100	/* answers to non-members */
/*
 * A nack is sent before the whole probe timeout is over, as Lifeguard has it.
 * The asker asked one probe timeout into its probe interval, which is twice as
 * long: a nack after the full timeout would come just too late, and lower the
 * asker's health for nothing.
 */
#define NACK_AFTER(ns)	((ns) / 5 * 4)

static void
probe_drop(struct swim *s)
{
	struct probe	*p = &s->probe;
	size_t		 i;

	ident_unref(s->idents, p->id);
	for (i = 0; i < PROBE_VIA; i++)
		ident_unref(s->idents, p->via[i]);
	memset(p, 0, sizeof(*p));
}

static void
probe_end(struct swim *s, uint64_t now, int delta)
{
	int		 health = (int)s->health + delta;
	int		 max = (int)s->conf.awareness_max - 1;

	s->health = (unsigned)(health < 0 ? 0 : health > max ? max : health);
	swim_observe(s, METRIC_PROBE,
	    (double)(now - s->probe.start) / NS_PER_MS);
	probe_drop(s);
}

void
swim_probe_clear(struct swim *s)
{
	struct relay	*y;

	probe_drop(s);
	while ((y = TAILQ_FIRST(&s->relays)) != NULL) {
		TAILQ_REMOVE(&s->relays, y, link);
		free(y);
	}
	s->nrelays = 0;
}

/* The next member that is alive or suspect; NULL: there is none. */
static struct sview *
next_target(struct swim *s, uint64_t now)
{
	struct sview	*v;
	uint32_t	 tries, max = s->n;

	for (tries = 0; tries < max; tries++) {
		if (s->next >= s->n) {
			swim_reap(s, now);
			s->next = 0;
			if (s->n == 0)
				return NULL;
		}
		v = &s->view[s->list[s->next++]];
		if (v->id != s->self &&
		    (v->state == SWIM_ALIVE || v->state == SWIM_SUSPECT))
			return v;
	}
	return NULL;
}

struct ml_ping
swim_ping_of(const struct swim *s, uint32_t seq, struct span node)
{
	struct ml_ping	p = {
		.node = node, .seq = seq,
		.src_addr = gaddr_ip(&s->self->addr),
		.src_node = ident_name_span(s->self),
		.src_port = s->self->addr.port
	};

	return p;
}

static struct wbuf *
accusation(struct swim *s, const struct sview *v)
{
	struct wbuf	*w = swim_msg(s, ML_SUSPECT);
	struct ml_claim	 c = {
		.from = ident_name_span(s->self), .inc = v->inc,
		.node = ident_name_span(v->id)
	};

	body_encode(&ml_claim_body, &c, w);
	return w;
}

void
swim_accuse(struct swim *s, const struct sview *v, const struct gaddr *to)
{
	struct wbuf	*w = accusation(s, v);

	swim_send(s, to, w->p, w->len);
}

/* Pings a suspect and accuses it in the same packet, so that it can refute. */
static void
ping_suspect(struct swim *s, const struct sview *v)
{
	struct wbuf	*w;

	compound_reset(&s->parts);
	(void)compound_add(&s->parts, s->msg.p, s->msg.len);
	w = accusation(s, v);
	(void)compound_add(&s->parts, w->p, w->len);
	wb_reset(&s->packet);
	compound_encode(&s->parts, &s->packet);
	s->ops.send(s->arg, &v->id->addr, v->id->vsn[VSN_PMAX] >= 5,
	    s->packet.p, s->packet.len);
}

/* Writes the ping of the probe into s->msg. */
static void
put_ping(struct swim *s)
{
	struct ml_ping	 ping = swim_ping_of(s, s->probe.seq,
			    ident_name_span(s->probe.id));

	body_encode(&ml_ping_body, &ping, swim_msg(s, ML_PING));
}

static void
probe_start(struct swim *s, uint64_t now)
{
	struct probe	*p = &s->probe;
	struct sview	*v;

	if ((v = next_target(s, now)) == NULL)
		return;
	if (s->health > 0)
		swim_observe(s, METRIC_DEGRADED_PROBE, 1);
	p->phase = PROBE_DIRECT;
	p->id = ident_ref(v->id);
	p->inc = v->inc;
	p->seq = ++s->seq;
	p->start = now;
	p->direct_until = now + s->conf.probe_timeout_ns;
	p->until = now + s->conf.probe_interval_ns * (s->health + 1);
	if (p->direct_until > p->until)
		p->direct_until = p->until;
	put_ping(s);
	if (v->state == SWIM_ALIVE || !s->conf.buddy)
		swim_send_filled(s, &v->id->addr);
	else
		ping_suspect(s, v);
}

static bool
want_relay(struct swim *s, const struct sview *v, uint64_t now)
{
	for (unsigned i = 0; i < s->probe.relays && i < PROBE_VIA; i++)
		if (s->probe.via[i] == v->id)
			return false;
	return swim_want_alive(s, v, now) && v->id->num != s->probe.id->num;
}

static void
request_ping(struct swim *s, struct ident *helper, bool nack)
{
	struct probe		*p = &s->probe;
	struct ml_indirect	 m = {
		.nack = nack && helper->vsn[VSN_PMAX] >= VSN_NACK,
		.node = ident_name_span(p->id), .seq = p->seq,
		.target = gaddr_ip(&p->id->addr), .port = p->id->addr.port,
		.src_addr = gaddr_ip(&s->self->addr),
		.src_node = ident_name_span(s->self),
		.src_port = s->self->addr.port
	};

	if (p->relays < PROBE_VIA)
		p->via[p->relays] = ident_ref(helper);
	p->relays++;
	p->want_nacks += m.nack;
	body_encode(&ml_indirect_body, &m, swim_msg(s, ML_INDIRECT));
	swim_send_filled(s, &helper->addr);
}

/* No direct ack came: asks others to ping the member, and tries TCP. */
static void
probe_indirect(struct swim *s, uint64_t now)
{
	struct probe	*p = &s->probe;
	struct ident	*hub[HUB_HELPERS];
	struct sview	*v[16];
	size_t		 i, n = hub_pick(s, p->id->num, HUB_HELPERS, hub);

	p->phase = PROBE_INDIRECT;
	if (n > 0)
		p->until += hub_probe_grace_ns(s);
	for (i = 0; i < n; i++)
		request_ping(s, hub[i], true);
	n = s->conf.indirect;
	n = swim_random(s, n < NELEM(v) ? n : NELEM(v), v, want_relay, now);
	for (i = 0; i < n; i++)
		request_ping(s, v[i]->id, !hub_is_between(s, v[i]->id->num));
	if (p->id->vsn[VSN_PMAX] >= VSN_TCP_PING)
		s->ops.tcp_ping(s->arg, p->id, p->seq, p->until);
}

/* For the log: what was tried, and this node's own health. */
static void
probe_reason(const struct swim *s, uint64_t now, char *buf, size_t len)
{
	const struct probe	*p = &s->probe;
	struct sockaddr_storage	 ss;
	char			 at[ADDR_TEXT_MAX] = "?";
	struct wbuf		 w;
	unsigned		 i;

	wb_init(&w, len);
	if (gaddr_to_sockaddr(&p->id->addr, &ss) == 0)
		(void)addr_text(&ss, at, sizeof(at));
	wb_printf(&w, "no ack from %s in %llu ms", at,
	    (unsigned long long)((p->direct_until - p->start) / NS_PER_MS));
	for (i = 0; i < p->relays && i < PROBE_VIA; i++)
		wb_printf(&w, "%s%s", i == 0 ? ", nor through " : ", ",
		    ident_name(p->via[i]));
	if (p->want_nacks > 0)
		wb_printf(&w, " (%u of %u nacks)", p->nacks, p->want_nacks);
	wb_printf(&w, ", nor by TCP in %llu ms; local health %u",
	    (unsigned long long)((now - p->start) / NS_PER_MS), s->health);
	(void)snprintf(buf, len, "%.*s", (int)w.len, (const char *)w.p);
	wb_free(&w);
}

static void
probe_fail(struct swim *s, uint64_t now)
{
	struct probe	*p = &s->probe;
	struct sview	*v = swim_view(s, ident_name_span(p->id));
	struct ml_claim	 c = { .from = ident_name_span(s->self) };
	char		 why[512] = "";
	int		 delta = 1;

	if (p->tcp_acked) {
		swim_tell(s, now, SWIM_WARN, "member %s: answers by TCP but "
		    "not by UDP: is UDP blocked?", ident_name(p->id));
		reach_probed(s, p->id->num, true);
		swim_path_probed(s, p->id, false);
		probe_end(s, now, -1);
		return;
	}
	if (hub_probe_is_inconclusive(s)) {
		probe_end(s, now, 0);
		return;
	}
	if (p->want_nacks > 0)
		delta = p->want_nacks > p->nacks ?
		    (int)(p->want_nacks - p->nacks) : 0;
	if (v != NULL) {
		if (s->ops.note != NULL)
			probe_reason(s, now, why, sizeof(why));
		/*
		 * With the incarnation that was probed: a newer one may have
		 * begun since.
		 */
		c.inc = p->inc;
		c.node = ident_name_span(v->id);
		swim_suspect(s, now, &c, why);
	}
	probe_end(s, now, delta);
}

/*
 * A member that was away when it was pinged first may be back: asked once more, it
 * answers by UDP, too, unless that is blocked.
 */
void
swim_tcp_acked(struct swim *s, uint32_t seq)
{
	swim_path_tcp_acked(s, seq);
	if (s->probe.phase == PROBE_IDLE || s->probe.seq != seq)
		return;
	s->probe.tcp_acked = true;
	put_ping(s);
	swim_send_filled(s, &s->probe.id->addr);
}

/* ---- answering ---- */

/* Is there a member of that name, at this address? */
static bool
is_member(const struct swim *s, struct span name, const struct gaddr *at)
{
	const struct sview	*v = swim_view(s, name);

	return v != NULL && gaddr_same(&v->id->addr, at);
}

/* Where an answer goes. */
struct asker { struct gaddr at; bool member; };

/*
 * Answer to the claimed address only if it is a member's or the packet's
 * source, else to the source: nobody can make us send to third parties.
 */
static struct asker
asker_of(const struct swim *s, const struct gaddr *from, struct span src,
    uint16_t port, struct span name)
{
	struct asker	a = { .at = gaddr_of(src, port) };
	struct gaddr	same_port = *from;

	same_port.port = port;
	if (a.at.len == 0 || port == 0)
		a.at = *from;
	a.member = is_member(s, name, &a.at);
	if (!a.member && !gaddr_same(&a.at, &same_port)) {
		a.at = *from;
		a.member = is_member(s, name, &a.at);
	}
	return a;
}

/* True: may answer.  Answers to non-members, which may join, are limited. */
static bool
take_answer(struct swim *s, uint64_t now, bool member)
{
	return member || rate_take(&s->strangers, now, STRANGERS_PER_S);
}

/*
 * Sends s->msg, to members with broadcasts beside it.  Others could get a large
 * packet for a small one, and use up the transmissions that our news have.
 */
static void
send_answer(struct swim *s, const struct gaddr *to, bool member)
{
	if (member)
		swim_send_filled(s, to);
	else
		swim_send(s, to, s->msg.p, s->msg.len);
}

static void
send_ack(struct swim *s, const struct asker *to, const struct ml_ack *ack)
{
	body_encode(&ml_ack_body, ack, swim_msg(s, ML_ACK));
	send_answer(s, &to->at, to->member);
}

void
swim_on_ping(struct swim *s, uint64_t now, const struct gaddr *from,
    struct rbuf *r)
{
	struct ml_ping	p;
	struct ml_ack	ack = { 0 };
	struct asker	to;

	body_decode(&ml_ping_body, r, &p);
	if (!rb_ok(r) || (p.node.n > 0 && !swim_is_self(s, p.node)))
		return;
	swim_count_ping(s);
	to = asker_of(s, from, p.src_addr, p.src_port, p.src_node);
	if (!take_answer(s, now, to.member))
		return;
	if (!to.member && swim_size(s) == 1 && s->ops.met != NULL &&
	    rate_take(&s->met, now, 1))
		s->ops.met(s->arg, &to.at);
	wb_reset(&s->payload);
	if (to.member)
		s->ops.ack_write(s->arg, &s->payload);
	if (s->payload.len > 0)
		ack.payload = span_of(s->payload.p, s->payload.len);
	if (to.member && p.pad.n > 0 && s->conf.wall_ms != NULL)
		ack.wall_ms = s->conf.wall_ms();
	ack.seq = p.seq;
	send_ack(s, &to, &ack);
}

void
swim_on_indirect(struct swim *s, uint64_t now, const struct gaddr *from,
    struct rbuf *r)
{
	struct ml_indirect	 m;
	struct ml_ping		 ping;
	struct gaddr		 target;
	struct asker		 to;
	struct relay		*y;
	bool			 known;

	body_decode(&ml_indirect_body, r, &m);
	if (!rb_ok(r))
		return;
	target = gaddr_of(m.target, m.port != 0 ? m.port : s->self->addr.port);
	to = asker_of(s, from, m.src_addr, m.src_port, m.src_node);
	known = is_member(s, m.node, &target);
	/*
	 * Only a member may ask, or anybody about a member: else this would
	 * help to scan a network.
	 */
	if (target.len == 0 || (!known && !to.member) ||
	    s->nrelays >= (to.member ? hub_relays_max(s) : RELAYS_MAX / 2) ||
	    !take_answer(s, now, to.member))
		return;
	y = xcalloc(1, sizeof(*y));
	y->target = known ? idents_find(s->idents, m.node) : IDENT_NONE;
	y->requester = idents_find(s->idents, m.src_node);
	y->seq = ++s->seq;
	y->their_seq = m.seq;
	y->to = to.at;
	y->member = to.member;
	y->nack = m.nack;
	y->until = now + s->conf.probe_timeout_ns + hub_probe_grace_ns(s);
	y->nack_at = now + NACK_AFTER(s->conf.probe_timeout_ns);
	TAILQ_INSERT_TAIL(&s->relays, y, link);
	s->nrelays++;
	ping = swim_ping_of(s, y->seq, m.node);
	body_encode(&ml_ping_body, &ping, swim_msg(s, ML_PING));
	send_answer(s, &target, known);
}

static void
relay_drop(struct swim *s, struct relay *y)
{
	TAILQ_REMOVE(&s->relays, y, link);
	s->nrelays--;
	free(y);
}

void
swim_on_ack(struct swim *s, uint64_t now, struct rbuf *r)
{
	struct probe	*p = &s->probe;
	struct ml_ack	 ack;
	struct asker	 to;
	struct relay	*y;

	body_decode(&ml_ack_body, r, &ack);
	if (!rb_ok(r))
		return;
	if (p->phase != PROBE_IDLE && ack.seq == p->seq) {
		if (p->phase == PROBE_DIRECT && now <= p->direct_until &&
		    s->ops.ack_read != NULL)
			s->ops.ack_read(s->arg, p->id, now - p->start,
			    ack.payload);
		reach_probed(s, p->id->num, p->phase == PROBE_DIRECT ||
		    gaddr_same(s->from, &p->id->addr));
		swim_path_probed(s, p->id, p->phase == PROBE_DIRECT);
		probe_end(s, now, -1);
		return;
	}
	swim_path_acked(s, now, &ack);
	TAILQ_FOREACH(y, &s->relays, link)
		if (y->seq == ack.seq)
			break;
	if (y == NULL)
		return;
	if (now <= y->until) {
		to.at = y->to;
		to.member = y->member;
		send_ack(s, &to, &(struct ml_ack){ .seq = y->their_seq });
		if (y->member)
			reach_relayed(s, now, y->target, y->requester);
	}
	relay_drop(s, y);
}

void
swim_on_nack(struct swim *s, struct rbuf *r)
{
	struct ml_nack	nack;

	body_decode(&ml_nack_body, r, &nack);
	if (rb_ok(r) && s->probe.phase == PROBE_INDIRECT &&
	    nack.seq == s->probe.seq)
		s->probe.nacks++;
}

static void
relays_expire(struct swim *s, uint64_t now)
{
	struct relay	*y, *next;
	struct ml_nack	 nack;

	TAILQ_FOREACH_SAFE(y, &s->relays, link, next) {
		if (now < y->nack_at)
			break;
		if (y->nack && now >= y->nack_at) {
			y->nack = false;
			nack.seq = y->their_seq;
			body_encode(&ml_nack_body, &nack, swim_msg(s, ML_NACK));
			send_answer(s, &y->to, y->member);
		}
		if (now >= y->until)
			relay_drop(s, y);
	}
}

/* ---- the clock ---- */

void
swim_probe_tick(struct swim *s, uint64_t now)
{
	struct probe	*p = &s->probe;

	relays_expire(s, now);
	if (p->phase == PROBE_DIRECT && now >= p->direct_until)
		probe_indirect(s, now);
	if (p->phase == PROBE_INDIRECT && now >= p->until)
		probe_fail(s, now);
	if (now < s->probe_at)
		return;
	s->probe_at += s->conf.probe_interval_ns;
	if (s->probe_at <= now)
		s->probe_at = now + s->conf.probe_interval_ns;
	swim_path_tick(s, now);
	reach_tick(s);
	hub_tick(s);
	if (p->phase == PROBE_IDLE)
		probe_start(s, now);
}

uint64_t
swim_probe_next(const struct swim *s)
{
	const struct probe	*p = &s->probe;
	const struct relay	*y;
	uint64_t		 at = s->probe_at, until;

	if (p->phase != PROBE_IDLE) {
		until = p->phase == PROBE_DIRECT ? p->direct_until : p->until;
		at = until < at ? until : at;
	}
	/* Relays are in order of time, and so are their nacks. */
	if ((y = TAILQ_FIRST(&s->relays)) != NULL && y->until < at)
		at = y->until;
	while (y != NULL && !y->nack)
		y = TAILQ_NEXT(y, link);
	if (y != NULL && y->nack_at < at)
		at = y->nack_at;
	return at;
}

void
swim_probe_shift(struct swim *s, uint64_t by)
{
	struct relay	*y;

	if (s->probe.phase != PROBE_IDLE) {
		s->probe.direct_until += by;
		s->probe.until += by;
	}
	TAILQ_FOREACH(y, &s->relays, link) {
		y->nack_at += by;
		y->until += by;
	}
}
