/*
 * One answer for many clients.  Most of what a read costs is making JSON, so the
 * last answers are kept, each with its question and with catalogd's message.
 *
 * That is enough to recognise one: a handler that asks catalogd once makes its
 * answer of these two alone.  ?index and ?wait are left out of the question,
 * since they change when an answer comes and not what it says.  Whoever has
 * another token asks another question.
 *
 * A large message that is still the same does not even come: the call says by which
 * number catalogd knows the one that is here (delta.c).
 *
 * After a change the message is another one.  Then the answer to the one before
 * still has the text of all rows that are as they were: response_rows.c.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/caller.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/http/response.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/response_cache.h"
#include "apid/rpc/response_cache_int.h"
#include "common/base/util.h"

#define SAME_MAX (16u << 20)	/* bytes of texts and messages together */
#define UNUSED_MS 30000		/* then an answer is forgotten */

/* Answers of /v1/acl have secrets, which are not kept. */
static bool
can_share(const struct request *r)
{
	return r->method == M_GET && r->state == NULL && r->give == NULL &&
	    strncmp(r->path, "/v1/acl/", 8) != 0;
}

static bool
is_timing(const struct param *p)
{
	return strcmp(p->key, "index") == 0 || strcmp(p->key, "wait") == 0;
}

static void
put(struct wbuf *w, const char *s)
{
	wb_bytes(w, s, strlen(s) + 1);
}

/*
 * Path and parameters, each with its NUL, whether the answer is packed, and the
 * headers that the request has before its handler adds others.
 */
static void
question(const struct request *r, struct wbuf *w)
{
	const struct param *p;
	size_t i;

	wb_reset(w);
	put(w, r->path);
	for (i = 0; i < r->params.n; i++) {
		p = &r->params.item[i];
		if (is_timing(p))
			continue;
		put(w, p->key);
		put(w, p->val);
	}
	wb_u8(w, takes_gzip(r));
	wb_u8(w, client_shows_errors(r));
	wb_bytes(w, r->headers.p, r->headers.len);
}

/* The next parameter from *i on that is part of the question, or NULL. */
static const struct param *
next_param(const struct params *p, size_t *i)
{
	while (*i < p->n && is_timing(&p->item[*i]))
		++*i;
	return *i < p->n ? &p->item[(*i)++] : NULL;
}

bool
same_asked(const struct request *a, const struct request *b)
{
	const struct param *pa, *pb;
	size_t i = 0, k = 0;

	if (!can_share(a) || !can_share(b) || strcmp(a->path, b->path) != 0 ||
	    !asker_same(&a->asker, &b->asker) ||
	    takes_gzip(a) != takes_gzip(b) ||
	    client_shows_errors(a) != client_shows_errors(b))
		return false;
	do {
		pa = next_param(&a->params, &i);
		pb = next_param(&b->params, &k);
		if (pa == NULL || pb == NULL)
			return pa == pb;
	} while (strcmp(pa->key, pb->key) == 0 && strcmp(pa->val, pb->val) == 0);
	return false;
}

/* ---- what is kept ---- */

static int
given_cmp(const struct given *a, const struct given *b)
{
	return a->hash < b->hash ? -1 : a->hash > b->hash;
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(given_tree, given, by_hash, given_cmp,
    static __attribute__((unused)))

struct same *
same_new(void)
{
	struct same	*s = xcalloc(1, sizeof(*s));

	RB_INIT(&s->by_hash);
	TAILQ_INIT(&s->by_use);
	return s;
}

static struct given *
find(struct same *s, uint64_t hash)
{
	struct given key;

	key.hash = hash;
	return RB_FIND(given_tree, &s->by_hash, &key);
}

static size_t
bytes_of(const struct given *g)
{
	return sizeof(*g) + g->question.cap + g->message->cap +
	    g->answer->len + g->plain.cap + g->rows.n * sizeof(*g->rows.item);
}

/* The next version of a large message is made in its memory. */
static void
drop_message(struct same *s, struct shared *m)
{
	if (m->holders == 1) {
		spare_keep(&s->message, m->p, m->cap);
		m->p = NULL;
	}
	shared_drop(m);
}

/* The same of a text, but only if a timer will free it. */
void
same_take_text(struct apid *a, uint8_t *text, size_t cap)
{
	if (a->same->forget != NULL && ev_timer_pending(a->same->forget))
		spare_keep(&a->same->text, text, cap);
	else
		free(text);
}

void
same_reserve_message(struct apid *a, struct wbuf *w, size_t len)
{
	spare_reserve(&a->same->message, w, len);
}

static void
forget(struct apid *a, struct given *g)
{
	if (g == NULL)
		return;
	RB_REMOVE(given_tree, &a->same->by_hash, g);
	TAILQ_REMOVE(&a->same->by_use, g, by_use);
	a->same->n--;
	if (a->same->numbered[g->asked % SAME_SLOTS] == g)
		a->same->numbered[g->asked % SAME_SLOTS] = NULL;
	a->same->bytes -= bytes_of(g);
	response_unref(a, g->answer);
	asker_clear(&g->asker);
	wb_free(&g->question);
	drop_message(a->same, g->message);
	wb_free(&g->plain);
	free(g->rows.item);
	free(g);
}

static void
free_spare(struct same *s)
{
	spare_free(&s->message);
	spare_free(&s->text);
}

void
same_forget(struct apid *a)
{
	while (a->same->n > 0)
		forget(a, TAILQ_FIRST(&a->same->by_use));
	free_spare(a->same);
	response_forget_brief(a);
}

static void
on_timer(void *arg)
{
	struct apid *a = arg;
	struct given *g;

	while ((g = TAILQ_FIRST(&a->same->by_use)) != NULL &&
	    ev_now(a->ev) - g->used_ms >= UNUSED_MS)
		forget(a, g);
	free_spare(a->same);
	if (a->same->bytes > 0)
		ev_timer_set(a->same->forget, UNUSED_MS);
}

/*
 * Forgets those that were used longest ago, until the rest is not too much.  The
 * newest stays in any case: a crowd may wait for it.
 */
static void
make_fit(struct apid *a)
{
	struct same *s = a->same;

	while (s->n > SAME_SLOTS || (s->bytes > SAME_MAX && s->n > 1))
		forget(a, TAILQ_FIRST(&s->by_use));
}

/* Notes by which number catalogd knows the message, which it has just sent. */
static void
note_number(struct same *s, struct given *g, const uint8_t *body)
{
	if (s->said.number == 0 || s->said.body != body)
		return;
	if (s->numbered[g->asked % SAME_SLOTS] == g)
		s->numbered[g->asked % SAME_SLOTS] = NULL;
	g->message->number = s->said.number;
	g->asked = s->said.question;
	s->numbered[g->asked % SAME_SLOTS] = g;
}

struct shared *
same_message(const struct apid *a, uint64_t question)
{
	const struct given *g = a->same->numbered[question % SAME_SLOTS];

	return g != NULL && question != 0 && g->asked == question ?
	    shared_hold(g->message) : NULL;
}

/* Keeps the reply that fn has just made.  NULL: it is none to be kept. */
static struct given *
keep(struct request *r, answered_fn *fn, const uint8_t *body, size_t len,
    uint64_t hash)
{
	struct apid *a = r->apid;
	struct same *s = a->same;
	struct given *g;
	struct wbuf w;

	if (!r->answered || r->status != 200 || r->give != NULL ||
	    (len + r->answer.len > SAME_MAX && !s->crowd) ||
	    response_share(r) == NULL)
		return NULL;
	forget(a, find(s, hash));
	s->n++;
	g = xcalloc(1, sizeof(*g));
	g->hash = hash;
	RB_INSERT(given_tree, &s->by_hash, g);
	TAILQ_INSERT_TAIL(&s->by_use, g, by_use);
	g->answer = r->response;
	g->answer->refs++;
	g->fn = fn;
	asker_copy(&g->asker, &r->asker);
	wb_bytes(&g->question, s->asked.p, s->asked.len);
	if (s->said.message != NULL && s->said.message->p == body)
		g->message = shared_hold(s->said.message);
	else {
		wb_init(&w, 0);
		wb_bytes(&w, body, len);
		g->message = shared_new(&w);
	}
	g->rows = r->rows;
	g->plain = r->plain;
	memset(&r->rows, 0, sizeof(r->rows));
	wb_init(&r->plain, 0);
	g->used_ms = ev_now(a->ev);
	s->bytes += bytes_of(g);
	note_number(s, g, body);
	make_fit(a);
	if (s->forget == NULL)
		s->forget = ev_timer_new(a->ev, on_timer, a);
	if (!ev_timer_pending(s->forget))
		ev_timer_set(s->forget, UNUSED_MS);
	return g;
}

/* ---- replies ---- */

void
same_set_coalesced(struct apid *a, bool coalesced)
{
	response_unref(a, a->same->source);
	a->same->source = NULL;
	a->same->crowd = coalesced;
	a->same->given = NULL;
}

bool
same_is_coalesced(const struct apid *a)
{
	return a->same->crowd;
}

struct response *
same_source(struct apid *a, const uint8_t *body, size_t len)
{
	struct same *s = a->same;
	struct shared *holder = s->said.body == body ? s->said.holder : NULL;

	if (!s->crowd)
		return response_source(a, holder, body, len);
	if (s->source == NULL)
		s->source = response_source(a, holder, body, len);
	s->source->refs++;
	return s->source;
}

void
same_set_origin(struct apid *a, const struct same_origin *origin)
{
	a->same->said = origin != NULL ? *origin : (struct same_origin){ 0 };
}

static void
give(struct request *r, struct given *g)
{
	/* The headers that r has are dropped: the kept answer has the same. */
	r->response = g->answer;
	r->response->refs++;
	g->used_ms = ev_now(r->apid->ev);
	TAILQ_REMOVE(&r->apid->same->by_use, g, by_use);
	TAILQ_INSERT_TAIL(&r->apid->same->by_use, g, by_use);
	reply_done(r, 200);
}

/* Was the question of now, asked.p, the one that was answered with that? */
static bool
is_same(const struct given *g, const struct request *r, answered_fn *fn)
{
	const struct wbuf *asked = &r->apid->same->asked;

	return g != NULL && g->fn == fn && g->question.len == asked->len &&
	    memcmp(g->question.p, asked->p, asked->len) == 0 &&
	    asker_same(&g->asker, &r->asker);
}

void
same_answer(struct request *r, answered_fn *fn, const uint8_t *body, size_t len)
{
	struct apid *a = r->apid;
	struct same *s = a->same;
	struct given *g;
	uint64_t hash;

	if (!can_share(r)) {
		fn(r, body, len);
		return;
	}
	/* Those in a crowd were compared when they joined it: coalesce.c. */
	if (s->crowd && s->body == body && s->given != NULL) {
		give(r, s->given);
		return;
	}
	question(r, &s->asked);
	hash = asker_hash(&r->asker, hash_bytes(s->asked.p, s->asked.len, 0));
	if (!is_same(g = find(s, hash), r, fn))
		g = NULL;
	if (g != NULL && g->message->len == len && (g->message->p == body ||
	    len == 0 || memcmp(g->message->p, body, len) == 0)) {
		note_number(s, g, body);
		give(r, g);
	} else {
		r->before = g;
		fn(r, body, len);
		r->before = NULL;
		g = keep(r, fn, body, len, hash);
	}
	s->body = body;
	s->given = g;
}
