/*
 * Path checks.  See path.h.
 */
#include <stdlib.h>
#include <string.h>

#include "gossipd/swim/swim_int.h"

#define PROBES_PER_CHECK 5
#define REST_ROUNDS	2	/* between the checks of a known fault */
#define PAD_TRIAL	256	/* as long a header as the final padding has */
#define PRECISE_MS	1000	/* a round trip that can rule out a skew */
/*
 * In a pool larger than CROWD a check ends after CROWD_ROUNDS.  Otherwise all
 * members would end up checking the one that has a fault.
 */
#define CROWD		64
#define CROWD_ROUNDS	64

static void
path_end(struct swim *s, struct path *p)
{
	ident_unref(s->idents, p->result.id);
	memset(p, 0, sizeof(*p));
}

void
swim_path_clear(struct swim *s)
{
	size_t	i;

	for (i = 0; s->paths != NULL && i < PATHS_MAX; i++)
		path_end(s, &s->paths[i]);
	free(s->paths);
}

/* The padding is random, or compression would remove it. */
static void
put_ping(struct swim *s, const struct path *p, uint32_t seq, size_t pad)
{
	struct ml_ping	ping;
	struct rng	rng;

	rng_seed(&rng, seq);
	wb_reset(&s->payload);
	while (pad-- > 0)
		wb_u8(&s->payload, (uint8_t)rng_next(&rng));
	ping = swim_ping_of(s, seq, ident_name_span(p->result.id));
	ping.pad = span_of(s->payload.p, s->payload.len);
	body_encode(&ml_ping_body, &ping, swim_msg(s, ML_PING));
}

static void
send_padded_ping(struct swim *s, const struct path *p, uint32_t seq,
    size_t packet)
{
	size_t	size = packet - s->conf.overhead;

	put_ping(s, p, seq, PAD_TRIAL);
	if (s->msg.len < size)
		put_ping(s, p, seq, PAD_TRIAL + size - s->msg.len);
	swim_send(s, &p->result.id->addr, s->msg.p, s->msg.len);
}

static void
send_large_pings(struct swim *s, struct path *p)
{
	size_t	full = s->conf.route_max == NULL ? 0 :
		    s->conf.route_max(&p->result.id->addr);

	p->full_sent = full > s->conf.packet_max;
	if (p->full_sent)
		send_padded_ping(s, p, p->seq + 2, full);
	if (!p->full_sent || p->streak > 0 || p->result.fault != PATH_FINE)
		send_padded_ping(s, p, p->seq, s->conf.packet_max);
}

/* The large, the small and the full ping have the numbers seq to seq + 2. */
static void
round_begin(struct swim *s, uint64_t now, struct path *p)
{
	p->seq = (uint32_t)rng_next(&s->rng);
	p->large_sent = p->udp_acked;
	p->udp_acked = p->large_acked = p->tcp_acked = false;
	p->full_sent = p->full_acked = false;
	p->sent_ms = s->conf.wall_ms();
	if (p->large_sent)
		send_large_pings(s, p);
	put_ping(s, p, p->seq + 1, 1);
	swim_send(s, &p->result.id->addr, s->msg.p, s->msg.len);
	if (!p->large_sent)
		s->ops.tcp_ping(s->arg, p->result.id, p->seq + 1,
		    now + s->conf.probe_interval_ns);
}

static void
count_fault(struct swim *s, uint64_t now, struct path *p, enum path_fault fault)
{
	if (p->suspected != fault)
		p->streak = 0;
	p->suspected = fault;
	if (++p->streak < PATH_ROUNDS || p->result.fault == fault)
		return;
	p->result.fault = fault;
	/* The probes have already logged that UDP is blocked. */
	if (fault == PATH_NO_LARGE)
		swim_tell(s, now, SWIM_WARN, "member %s: replies to small UDP "
		    "packets, but not to those of %zu bytes; check the MTU",
		    ident_name(p->result.id), s->conf.packet_max);
}

/* Evaluates a round.  Returns false if the check is over. */
static bool
round_end(struct swim *s, uint64_t now, struct path *p)
{
	/*
	 * If no ping reaches this node at all, its address explains the missing
	 * replies better than a filter for UDP does.
	 */
	bool	only_tcp = p->tcp_acked && s->pings != p->pings_before;

	p->reached |= p->udp_acked || p->tcp_acked;
	if (!p->udp_acked && !only_tcp) {
		p->streak = 0;
		if (++p->silent == PATH_ROUNDS && !p->reached)
			reach_blocked(s, p->result.id->num);
		return p->silent < PATH_ROUNDS;
	}
	p->silent = 0;
	if (!p->udp_acked) {
		count_fault(s, now, p, PATH_NO_UDP);
		return true;
	}
	if (p->large_acked && p->full_sent && !p->full_acked) {
		if (p->result.fault != PATH_NO_FULL)
			p->result.fault = PATH_FINE;
		count_fault(s, now, p, PATH_NO_FULL);
		return true;
	}
	if (p->large_acked || p->result.fault == PATH_NO_UDP)
		p->result.fault = PATH_FINE;
	if (p->large_sent && !p->large_acked) {
		count_fault(s, now, p, PATH_NO_LARGE);
		return true;
	}
	p->streak = 0;
	return !p->large_sent || p->result.skew_ms != 0;
}

static bool
may_continue(const struct swim *s, const struct path *p)
{
	const struct sview	*v = swim_view_at(s, p->result.id->num);

	return v != NULL && !s->leaving &&
	    (v->state == SWIM_ALIVE || v->state == SWIM_SUSPECT) &&
	    gaddr_same(&v->id->addr, &p->result.id->addr) &&
	    (p->rounds < CROWD_ROUNDS || swim_size(s) <= CROWD);
}

static void
path_tick(struct swim *s, uint64_t now, struct path *p)
{
	if (!may_continue(s, p) ||
	    (p->rest == 0 && !round_end(s, now, p))) {
		path_end(s, p);
		return;
	}
	if (p->rest > 0)
		p->rest--;
	else if (p->result.fault != PATH_FINE ||
	    (p->result.skew_ms != 0 && p->streak == 0))
		p->rest = REST_ROUNDS;
	if (p->rest == 0) {
		p->rounds++;
		round_begin(s, now, p);
	}
}

void
swim_path_tick(struct swim *s, uint64_t now)
{
	size_t	i;

	if (s->paths == NULL)
		return;
	/* A node that reaches no member is cut off, whatever its address is. */
	if (s->nalive == 0 || ++s->unanswered > UNPROBED_ROUNDS / 2)
		s->unprobed = 0;
	else if (++s->unprobed == UNPROBED_ROUNDS)
		swim_note(s, SWIM_WARN, "no member has probed this node for %d "
		    "probe intervals; check that its advertised address is "
		    "reachable, and that its name and node ID are unique",
		    UNPROBED_ROUNDS);
	for (i = 0; i < PATHS_MAX; i++)
		if (s->paths[i].result.id != NULL)
			path_tick(s, now, &s->paths[i]);
}

void
swim_path_probed(struct swim *s, struct ident *id, bool by_udp)
{
	struct path	*unused = NULL;
	size_t		 i;

	s->unanswered = 0;
	if (s->paths == NULL || (by_udp && s->probes++ % PROBES_PER_CHECK != 0))
		return;
	/* Two spokes need no path, and their checks would displace others. */
	if (!by_udp && hub_is_between(s, id->num))
		return;
	for (i = 0; i < PATHS_MAX; i++) {
		if (s->paths[i].result.id == NULL)
			unused = &s->paths[i];
		else if (s->paths[i].result.id->num == id->num)
			return;
	}
	if (unused != NULL)
		*unused = (struct path){ .result.id = ident_ref(id), .rest = 1,
		    .pings_before = s->pings, .udp_acked = by_udp,
		    .reached = by_udp };
}

/*
 * The member read its clock after the ping was sent and before now, so a delay
 * can only make the difference look smaller.
 */
static void
compare_clocks(struct swim *s, uint64_t now, struct path *p, int64_t theirs_ms)
{
	int64_t	ours_ms = s->conf.wall_ms(), skew_ms;

	skew_ms = theirs_ms > ours_ms ? theirs_ms - ours_ms :
	    theirs_ms < p->sent_ms ? theirs_ms - p->sent_ms : 0;
	if (ours_ms < p->sent_ms)
		return;
	if (llabs(skew_ms) < PATH_SKEW_MS) {
		if (ours_ms - p->sent_ms < PRECISE_MS)
			p->result.skew_ms = 0;
		return;
	}
	if (p->result.skew_ms == 0)
		swim_tell(s, now, SWIM_WARN, "member %s: its clock is %lld s "
		    "%s this node's", ident_name(p->result.id),
		    llabs(skew_ms) / 1000, skew_ms > 0 ? "ahead of" : "behind");
	p->result.skew_ms = skew_ms;
}

static struct path *
path_of_seq(struct swim *s, uint32_t seq)
{
	struct path	*p;
	size_t		 i;

	for (i = 0; s->paths != NULL && i < PATHS_MAX; i++) {
		p = &s->paths[i];
		if (p->result.id != NULL && p->rest == 0 && seq - p->seq <= 2)
			return p;
	}
	return NULL;
}

void
swim_path_acked(struct swim *s, uint64_t now, const struct ml_ack *ack)
{
	struct path	*p = path_of_seq(s, ack->seq);

	if (p == NULL)
		return;
	p->udp_acked = true;
	p->large_acked |= ack->seq != p->seq + 1;
	p->full_acked |= ack->seq == p->seq + 2;
	if (ack->wall_ms > 0)
		compare_clocks(s, now, p, ack->wall_ms);
}

void
swim_path_tcp_acked(struct swim *s, uint32_t seq)
{
	struct path	*p = path_of_seq(s, seq);

	if (p != NULL)
		p->tcp_acked = true;
}

/* Datagrams from before the fault prove nothing, so only a streak counts. */
void
swim_path_heard(struct swim *s, const struct gaddr *from)
{
	struct path	*p;
	size_t		 i;

	for (i = 0; s->paths != NULL && i < PATHS_MAX; i++) {
		p = &s->paths[i];
		if (p->result.id != NULL &&
		    gaddr_same(&p->result.id->addr, from))
			p->result.heard = p->streak > 0 &&
			    p->suspected == PATH_NO_UDP;
	}
}

const struct path_result *
swim_path_result(const struct swim *s, size_t i)
{
	static const struct path_result	none;

	return s->paths != NULL && s->paths[i].result.id != NULL &&
	    may_continue(s, &s->paths[i]) ? &s->paths[i].result : &none;
}

bool
swim_is_unprobed(const struct swim *s)
{
	return s->nalive > 0 && s->unprobed >= UNPROBED_ROUNDS;
}

void
swim_count_ping(struct swim *s)
{
	s->pings++;
	s->unprobed = 0;
}

uint64_t
swim_pings(const struct swim *s)
{
	return s->pings;
}
