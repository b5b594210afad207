/*
 * The rule for gossip between two public addresses.  See outsiders.h.
 */
#include "common/sockaddr/special.h"
#include "gossipd/outsiders.h"

bool
outsiders_restricted(const struct pool *p, const struct gaddr *from)
{
	const struct conf_gossip	*c = &p->g->conf;

	/* The operator may have listed that network. */
	return (p->wan ? c->wan.private_only : c->lan.private_only) &&
	    (p->allowed.n == 0 || !pool_allowed(p, from));
}

static bool
is_private(const struct gaddr *a)
{
	struct sockaddr_storage	ss;

	return gaddr_to_sockaddr(a, &ss) == 0 && !addr_is_public(&ss);
}

static enum outsider_verdict
judge_ping(struct rbuf *r)
{
	struct ml_ping	ping;
	struct gaddr	advertised;

	body_decode(&ml_ping_body, r, &ping);
	if (!rb_ok(r))
		return OUTSIDER_REFUSED;
	advertised = gaddr_of(ping.src_addr, 0);
	return is_private(&advertised) ? OUTSIDER_ACCEPTED : OUTSIDER_REFUSED;
}

/*
 * A state does not name its sender.  The sender is the live member at the
 * source address if there is one.  Otherwise it can be any live member.
 */
static enum outsider_verdict
judge_state(const struct gaddr *from, struct rbuf *r)
{
	enum outsider_verdict	verdict = OUTSIDER_REFUSED;
	struct ml_header	h;
	struct swim_said	member;

	body_decode(&ml_header_body, r, &h);
	if (rb_ok(r) && h.nodes == 0)
		return OUTSIDER_LOOKS;
	for (uint64_t i = 0; rb_ok(r) && i < h.nodes; i++) {
		if (!swim_state_member(r, &member) ||
		    member.state != SWIM_ALIVE)
			continue;
		if (gaddr_same_ip(&member.addr, from))
			return OUTSIDER_REFUSED;
		if (is_private(&member.addr))
			verdict = OUTSIDER_ACCEPTED;
	}
	return verdict;
}

enum outsider_verdict
outsiders_judge(const struct gaddr *from, const uint8_t *msg, size_t n)
{
	struct rbuf	r;

	rb_init(&r, msg, n);
	switch (rb_u8(&r)) {
	case ML_PING:
		return judge_ping(&r);
	case ML_PUSHPULL:
		return judge_state(from, &r);
	case ML_ACK:
	case ML_NACK:
		/*
		 * A probe of a routed member can leave from the public address,
		 * and the reply then returns there.  It counts only if it has
		 * the probe's sequence number.
		 */
		return OUTSIDER_ACCEPTED;
	default:
		return OUTSIDER_REFUSED;
	}
}
