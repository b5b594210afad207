/*
 * The gossip of hints (common/types/hint.h), which are opaque words here.
 *
 * Hints are soft state.  A query has all hints of its author, and replaces the
 * earlier ones.  A receiver drops them after HINTS_LIFE_NS unless the author
 * repeats them, so any message may be lost.  No state exchange has them.
 *
 * Each member limits its own traffic.  Beyond the limit, it still uses what it
 * hears, but does not pass it on.  Consul and earlier versions have no such
 * limit, so the query's flag and filter make them drop it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/types/hint.h"
#include "gossipd/serf/serf_int.h"

#define HINTS_QUERY	"_disco_hints"
#define REPEAT_NS	(10 * NS_PER_S)
#define GAP_NS		(50 * NS_PER_MS)	/* between reports or queries */
/* How far a member may be ahead of its limit.  Its own hints come first. */
#define FORWARD_AHEAD_NS (2 * NS_PER_S)
#define OWN_AHEAD_NS	(4 * NS_PER_S)
#define QUEUED_MAX	64	/* queries; older ones would arrive too late */
#define AUTHORS_MAX	4096
#define KEPT_BYTES_MAX	((size_t)16384 * HINT_BYTES)

struct author {
	RB_ENTRY(author)	 by_num;
	TAILQ_ENTRY(author)	 by_age;
	uint32_t		 num;		/* of its name */
	uint64_t		 ltime;		/* of its last query */
	uint64_t		 until;
	size_t			 len;
	uint8_t			 list[];
};

struct hints {
	RB_HEAD(author_tree, author) authors;
	TAILQ_HEAD(, author)	 oldest;
	size_t			 n, bytes;	/* of those */
	struct wbuf		 own;
	uint64_t		 send_at, report_at;	/* or SWIM_NEVER */
	uint64_t		 sent_at, reported_at;
	uint64_t		 paid_at;	/* see broadcast() */
};

static int
author_cmp(const struct author *a, const struct author *b)
{
	return (a->num > b->num) - (a->num < b->num);
}
RB_GENERATE_INTERNAL(author_tree, author, by_num, author_cmp,
    static __attribute__((unused)))

static struct author *
author_find(struct hints *h, uint32_t num)
{
	struct author	key = { .num = num };

	return RB_FIND(author_tree, &h->authors, &key);
}

static void
author_free(struct hints *h, struct author *a)
{
	RB_REMOVE(author_tree, &h->authors, a);
	TAILQ_REMOVE(&h->oldest, a, by_age);
	h->n--;
	h->bytes -= a->len;
	free(a);
}

void
serf_hints_start(struct serf *s)
{
	struct hints	*h = s->hints = xcalloc(1, sizeof(*h));

	RB_INIT(&h->authors);
	TAILQ_INIT(&h->oldest);
	wb_init(&h->own, 0);
	h->send_at = h->report_at = SWIM_NEVER;
}

void
serf_hints_stop(struct serf *s)
{
	struct hints	*h = s->hints;
	struct author	*a, *next;

	if (h == NULL)
		return;
	TAILQ_FOREACH_SAFE(a, &h->oldest, by_age, next)
		author_free(h, a);
	wb_free(&h->own);
	free(h);
}

/* ---- the list ---- */

static void
list_changed(struct hints *h)
{
	h->report_at = h->reported_at + GAP_NS;
}

static bool
is_list(struct span list)
{
	return list.n % HINT_BYTES == 0 && list.n / HINT_BYTES <= HINTS_OWN_MAX;
}

void
serf_hints_write(const struct serf *s, struct wbuf *w)
{
	const struct author	*a;

	wb_bytes(w, s->hints->own.p, s->hints->own.len);
	TAILQ_FOREACH(a, &s->hints->oldest, by_age)
		wb_bytes(w, a->list, a->len);
}

static void
drop(struct hints *h, struct author *a)
{
	if (a->len > 0)
		list_changed(h);
	author_free(h, a);
}

/* Drops the lists that have expired, and the oldest beyond the limits. */
static void
trim(struct hints *h, uint64_t now)
{
	struct author	*a, *next;

	TAILQ_FOREACH_SAFE(a, &h->oldest, by_age, next) {
		if (now < a->until && h->n <= AUTHORS_MAX &&
		    h->bytes <= KEPT_BYTES_MAX)
			break;
		drop(h, a);
	}
}

void
serf_hints_forget(struct serf *s, const struct serf_member *m)
{
	struct author	*a;

	if (s->hints != NULL && (a = author_find(s->hints, m->id->num)) != NULL)
		drop(s->hints, a);
}

/* An empty list is kept too, because an older query may still arrive. */
static void
keep(struct serf *s, uint32_t num, const struct sf_query *q)
{
	struct hints	*h = s->hints;
	struct author	*a = xcalloc(1, sizeof(*a) + q->payload.n);

	a->num = num;
	a->ltime = q->ltime;
	a->until = s->now + HINTS_LIFE_NS;
	if ((a->len = q->payload.n) > 0) {
		memcpy(a->list, q->payload.p, a->len);
		list_changed(h);
	}
	RB_INSERT(author_tree, &h->authors, a);
	TAILQ_INSERT_TAIL(&h->oldest, a, by_age);
	h->n++;
	h->bytes += a->len;
	trim(h, s->now);
}

/* ---- sending ---- */

/*
 * Queues the message in s->msg.  paid_at becomes the time at which the limit
 * will have covered all of its transmissions.
 */
static void
broadcast(struct serf *s, uint32_t author)
{
	struct hints	*h = s->hints;
	struct bcast	*queue = swim_bcast(s->swim);
	const uint64_t	 bytes = (s->msg.len + PART_COST) *
			    swim_retransmit_limit(s->conf.swim.retransmit_mult,
			    serf_count_all(s));

	if (h->paid_at < s->now)
		h->paid_at = s->now;
	h->paid_at += bytes * NS_PER_S / HINTS_BYTES_PER_S;
	swim_broadcast_as(s->swim, BC_HINT, author, s->msg.p, s->msg.len);
	bcast_prune(queue, BC_HINT, QUEUED_MAX);
}

void
serf_hints_set(struct serf *s, uint64_t now, struct span list)
{
	struct hints	*h = s->hints;

	s->now = now;
	if (!is_list(list) || span_same(list, span_of(h->own.p, h->own.len)))
		return;
	wb_reset(&h->own);
	wb_bytes(&h->own, list.p, list.n);
	h->send_at = h->sent_at + GAP_NS;
	list_changed(h);
}

static void
send_own(struct serf *s)
{
	struct hints			*h = s->hints;
	const struct span		 nobody = span_str("");
	const struct serf_question	 ask = {
		.name = span_str(HINTS_QUERY), .nodes = &nobody, .nnodes = 1,
		.payload = span_of(h->own.p, h->own.len), .timeout_ns = 1
	};

	if (h->paid_at > s->now + OWN_AHEAD_NS) {
		h->send_at = h->paid_at - OWN_AHEAD_NS;
		return;
	}
	h->sent_at = s->now;
	h->send_at = h->own.len > 0 ? s->now + REPEAT_NS : SWIM_NEVER;
	if (s->count[MEMBER_ALIVE] > 1 &&
	    serf_query_write(s, &ask, SF_FLAG_NO_BROADCAST) != NULL)
		broadcast(s, swim_self(s->swim)->num);
}

bool
serf_hints_query(struct serf *s, const struct sf_query *q, struct span message)
{
	const struct serf_member	*m;
	struct author			*old;

	if (s->hints == NULL || !span_is(q->name, HINTS_QUERY))
		return false;
	m = serf_member_find(s, q->src_node);
	if (m == NULL || m->status != MEMBER_ALIVE || !serf_is_sealed(s) ||
	    m->id->num == swim_self(s->swim)->num || !is_list(q->payload))
		return true;
	if ((old = author_find(s->hints, m->id->num)) != NULL) {
		if (q->ltime <= old->ltime)
			return true;
		drop(s->hints, old);
	}
	keep(s, m->id->num, q);
	if (s->hints->paid_at <= s->now + FORWARD_AHEAD_NS &&
	    message.n <= SERF_QUERY_MAX) {
		wb_bytes(serf_msg(s, SF_QUERY), message.p + 1, message.n - 1);
		broadcast(s, m->id->num);
	}
	return true;
}

/* ---- the clock ---- */

void
serf_hints_tick(struct serf *s)
{
	struct hints	*h = s->hints;

	if (h == NULL)
		return;
	trim(h, s->now);
	if (s->now >= h->send_at)
		send_own(s);
	if (s->now >= h->report_at) {
		h->report_at = SWIM_NEVER;
		h->reported_at = s->now;
		s->ops.hints(s->arg);
	}
}

uint64_t
serf_hints_next(const struct serf *s)
{
	const struct hints	*h = s->hints;
	const struct author	*a;
	uint64_t		 at;

	if (h == NULL)
		return SWIM_NEVER;
	at = h->send_at < h->report_at ? h->send_at : h->report_at;
	if ((a = TAILQ_FIRST(&h->oldest)) != NULL && a->until < at)
		at = a->until;
	return at < s->now ? s->now : at;
}
