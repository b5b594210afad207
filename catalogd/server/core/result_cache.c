/*
 * One answer for many callers: the answer of a read is kept for others that ask
 * the same, as long as nothing has changed that it was made of.
 *
 * A list of one service's instances is made of what the service's own index
 * counts: its rows, their nodes and checks.  It may be sorted by coordinates.
 * Any other answer holds until the next entry of the log.
 *
 * Only a few answers are kept, those asked for last, and not for long.  A large
 * one is kept while it is being sent to somebody, which costs nothing.
 *
 * Each has a number, by which apid says that it has it already.  The first is
 * random, so that no number means another answer after a restart.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/server/core/state.h"
#include "common/base/bufcache.h"
#include "common/base/rng.h"
#include "common/base/siphash.h"

#define KEPT_MAX 256
#define KEPT_BYTES_MAX (16u << 20)
#define UNUSED_MS 5000
#define SENDING_MS 50		/* how often large ones are looked at */

struct kept {
	RB_ENTRY(kept)		 by_question;
	TAILQ_ENTRY(kept)	 by_use;
	const struct method	*method;
	bool			 lean;
	uint8_t			*body;
	size_t			 len;
	struct result_basis	 basis;
	struct shared		*answer;
	struct listed		 listed;	/* its rows */
	const struct acl	*acl;		/* held: whoever asked may see it */
	bool			 large;		/* more than may be kept */
	uint64_t		 used_ms;
};
RB_HEAD(kept_tree, kept);
TAILQ_HEAD(kept_list, kept);

struct share {
	struct server		*srv;
	struct kept_tree	 by_question;
	struct kept_list	 by_use;	/* the latest first */
	size_t			 n, nlarge, bytes;
	uint64_t		 number;	/* of the last answer */
	struct ev_timer		*timer;		/* while there are any */
	struct shared		*given;		/* to a caller, just now */
	struct wbuf		 asked;		/* the question of now */
	struct spare		 spare;		/* of an answer that went */
	uint64_t		 spare_ms;
};

static int
kept_cmp(const struct kept *a, const struct kept *b)
{
	if (a->method != b->method)
		return a->method < b->method ? -1 : 1;
	if (a->lean != b->lean)
		return a->lean ? 1 : -1;
	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return a->len == 0 ? 0 : memcmp(a->body, b->body, a->len);
}

RB_GENERATE_INTERNAL(kept_tree, kept, by_question, kept_cmp, TREE_STATIC)

/* What c asks, whenever it is to be answered.  Good until the next call. */
static struct rbuf
question_of(const struct server_call *c)
{
	struct wbuf *asked = &c->srv->share->asked;
	struct rbuf r;

	wb_reset(asked);
	if ((c->head.min_query_index > 0 || c->head.max_query_time != 0) &&
	    query_encode(c->schema, c->req, asked))
		rb_init(&r, asked->p, asked->len);
	else
		rb_init(&r, c->body, c->len);
	return r;
}

uint64_t
share_request_hash(const struct server_call *c)
{
	struct rbuf asked = question_of(c);

	return (siphash_private(asked.p, asked.n) + c->method->id) |
	    UINT64_C(1) << 63;
}

bool
share_same_request(const struct server_call *a, const struct server_call *b)
{
	struct rbuf asked = question_of(a);
	size_t len = asked.n;
	char *first = xmemdup_str(asked.p, len);
	bool same;

	asked = question_of(b);
	same = a->method == b->method && a->lean == b->lean && asked.n == len &&
	    memcmp(first, asked.p, len) == 0;
	free(first);
	return same;
}

static struct kept *
find(const struct server_call *c)
{
	struct rbuf asked = question_of(c);
	struct kept key;

	key.method = c->method;
	key.lean = c->lean;
	key.body = (uint8_t *)(uintptr_t)asked.p;
	key.len = asked.n;
	return RB_FIND(kept_tree, &c->srv->share->by_question, &key);
}

static size_t
bytes_of(const struct kept *k)
{
	return sizeof(*k) + k->len + k->listed.n * sizeof(*k->listed.item) +
	    (k->large ? 0 : k->answer->cap + k->answer->delta.cap);
}

/* The next version of a large answer is made in its memory. */
static void
drop_answer(struct share *s, struct shared *answer)
{
	if (answer->holders == 1) {
		spare_keep(&s->spare, answer->p, answer->cap);
		s->spare_ms = ev_now(s->srv->ev);
		answer->p = NULL;
	}
	shared_forget(answer);
}

void
share_reserve(struct server *srv, struct wbuf *body, size_t n)
{
	spare_reserve(&srv->share->spare, body, n);
}

static void
forget(struct share *s, struct kept *k)
{
	RB_REMOVE(kept_tree, &s->by_question, k);
	TAILQ_REMOVE(&s->by_use, k, by_use);
	s->n--;
	s->nlarge -= k->large;
	s->bytes -= bytes_of(k);
	drop_answer(s, k->answer);
	acl_drop(k->acl);
	free(k->listed.item);
	free(k->body);
	free(k);
}

/* Forgets the large ones that nobody is being sent any more. */
static void
forget_sent(struct share *s)
{
	struct kept *k, *next;

	if (s->nlarge == 0)
		return;
	TAILQ_FOREACH_SAFE(k, &s->by_use, by_use, next)
		if (k->large && !shared_needed(k->answer))
			forget(s, k);
}

static void
on_timer(void *arg)
{
	struct share *s = arg;
	uint64_t now = ev_now(s->srv->ev);
	struct kept *k;

	forget_sent(s);
	while ((k = TAILQ_LAST(&s->by_use, kept_list)) != NULL &&
	    now - k->used_ms >= UNUSED_MS)
		forget(s, k);
	if (k == NULL || now - s->spare_ms >= UNUSED_MS)
		spare_free(&s->spare);
	if (s->nlarge > 0)
		ev_timer_set(s->timer, SENDING_MS);
	else if (k != NULL)
		ev_timer_set(s->timer, k->used_ms + UNUSED_MS - now);
}

void
share_init(struct server *srv)
{
	struct share *s = xcalloc(1, sizeof(*s));

	s->srv = srv;
	s->number = rng_next(&srv->rng);
	RB_INIT(&s->by_question);
	TAILQ_INIT(&s->by_use);
	s->timer = ev_timer_new(srv->ev, on_timer, s);
	srv->share = s;
}

void
share_clear(struct server *srv)
{
	struct kept *k;

	while ((k = TAILQ_FIRST(&srv->share->by_use)) != NULL)
		forget(srv->share, k);
}

void
share_free(struct server *srv)
{
	share_clear(srv);
	ev_timer_free(srv->share->timer);
	wb_free(&srv->share->asked);
	spare_free(&srv->share->spare);
	free(srv->share);
}

struct result_basis
share_basis(const struct server *srv, const struct query_meta *meta,
    const struct depends *d)
{
	struct result_basis b = { .meta = *meta };

	b.rows = d->exact ? d->index : store_applied(srv->store);
	b.coordinates = store_index(srv->store)->coordinates;
	return b;
}

static bool
basis_same(const struct result_basis *a, const struct result_basis *b)
{
	return a->rows == b->rows && a->coordinates == b->coordinates &&
	    a->meta.index == b->meta.index &&
	    a->meta.acl_version == b->meta.acl_version &&
	    a->meta.last_contact == b->meta.last_contact &&
	    a->meta.known_leader == b->meta.known_leader;
}

struct shared *
share_take(const struct server_call *c, const struct result_basis *now)
{
	struct share *s = c->srv->share;
	struct kept *k;

	/* The question has the token, whose rights may be others now. */
	if ((k = find(c)) == NULL || !basis_same(&k->basis, now) ||
	    k->acl != c->acl)
		return NULL;
	k->used_ms = ev_now(c->srv->ev);
	TAILQ_REMOVE(&s->by_use, k, by_use);
	TAILQ_INSERT_HEAD(&s->by_use, k, by_use);
	return shared_hold(k->answer);
}

const struct listed *
share_before(const struct server_call *c)
{
	const struct kept *k = find(c);

	return k != NULL && k->acl == c->acl && k->listed.n > 0 ? &k->listed :
	    NULL;
}

/* Who has the last answer is sent the difference, unless it is much. */
static void
note_delta(struct reply *r)
{
	if (r->delta_base == 0 || r->delta.err)
		return;
	r->shared->before = r->delta_base;
	r->shared->delta = r->delta;
	wb_init(&r->delta, 0);
}

void
share_keep(const struct server_call *c, const struct result_basis *basis,
    struct reply *r)
{
	struct share *s = c->srv->share;
	struct shared *answer = r->shared;
	struct rbuf asked;
	struct kept *k;

	note_delta(r);
	forget_sent(s);		/* each new answer puts the timer off */
	if ((k = find(c)) != NULL)
		forget(s, k);
	k = xcalloc(1, sizeof(*k));
	k->large = answer->cap > KEPT_BYTES_MAX;
	k->method = c->method;
	k->lean = c->lean;
	asked = question_of(c);
	k->body = (uint8_t *)xmemdup_str(asked.p, asked.n);
	k->len = asked.n;
	k->basis = *basis;
	k->answer = shared_keep(answer);
	k->listed = r->listed;
	k->listed.answer = answer;
	memset(&r->listed, 0, sizeof(r->listed));
	answer->number = ++s->number;
	k->acl = c->acl == NULL ? NULL : acl_hold(c->acl);
	k->used_ms = ev_now(c->srv->ev);
	RB_INSERT(kept_tree, &s->by_question, k);
	TAILQ_INSERT_HEAD(&s->by_use, k, by_use);
	s->n++;
	s->nlarge += k->large;
	s->bytes += bytes_of(k);
	while (s->n > KEPT_MAX || s->bytes > KEPT_BYTES_MAX)
		forget(s, TAILQ_LAST(&s->by_use, kept_list));
	if (s->nlarge > 0)
		ev_timer_set(s->timer, SENDING_MS);
	else if (!ev_timer_pending(s->timer))
		ev_timer_set(s->timer, UNUSED_MS);
}

void
share_give(struct server *srv, struct shared *answer)
{
	srv->share->given = answer;
}

struct shared *
server_shared(const struct server *srv, const uint8_t *body)
{
	struct shared *given = srv->share->given;

	return given != NULL && given->p == body ? given : NULL;
}
