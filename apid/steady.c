/*
 * The life of a steady call.
 *
 *	FRESH -> (the turn of the loop ends) SENT -> answered
 *					      |  ^
 *					      |  | the daemon is there again
 *					      v  |
 *					     PARKED -> (AWAY_MAX_MS) failed
 *
 * Clients often ask the same at the same time: all who watch a service, once it
 * has changed.  So reads are asked for at the end of the turn in which they came,
 * and who has the same question follows the first.  Nobody gets an answer from
 * before his question, as he could if he joined one that was asked already.
 *
 * A call for a daemon that is away begins parked.  One that was sent when the
 * daemon died is asked again if it only reads.  A write may have been done, so
 * it fails; clients know what that means from a server that was lost.
 *
 * What catalogd cannot pass on, because rpcd has just died, comes back as an
 * error that says so.  It is asked again, too, if all was well a moment ago.
 *
 * A message that same.c has kept need not come again: the call says its number,
 * and gets what has changed since.  A blocking read does not hold the message
 * while it waits: if it is gone by then, the read is asked once more, for all
 * of it.
 *
 * A question whose answer may be large begins when it is its turn (turns.h).
 *
 * A read that itself kills the daemon would do so for ever: after HASTY_MAX
 * deaths at once it fails.
 */
#include <bsd/sys/queue.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "apid/apid.h"
#include "common/delta.h"
#include "common/log.h"
#include "common/util.h"

#define AWAY_MAX_MS	5000	/* sessions of 10 s are renewed after 5 */
#define PARKED_BYTES_MAX (64u << 20)	/* of requests that wait */
#define RETRY_MS	50
#define HASTY_MS	1000	/* a death so soon may be the call's doing */
#define HASTY_MAX	3

struct steady {
	TAILQ_ENTRY(steady)	 entry;		/* in apid->fresh or ->parked, or
						   followers */
	struct apid		*apid;
	struct asker		 asker;
	enum proc		 peer;
	const char		*method;
	struct schema		*schema;
	struct wbuf		 body;
	uint64_t		 timeout_ms;
	uint64_t		 began_ms, sent_ms, failed_ms;
	unsigned		 hasty;
	uint64_t		 question;	/* its hash; 0: no read */
	bool			 fresh;		/* not asked yet */
	bool			 blocks;	/* until there is news, or no read */
	bool			 over;		/* answers are being given */
	struct turn		 turn;
	struct steady		*leader;	/* whose answer it will have */
	TAILQ_HEAD(, steady)	 followers;	/* who have this one's */
	steady_alike_fn		*alike;		/* NULL: has no followers */
	struct call		*call;		/* NULL: parked, or not its turn */
	struct shared		*known;		/* held: the answer, if catalogd
						   answers with this number: */
	uint64_t		 number;
	bool			 forgotten;	/* it is not known any more */
	bool			 expired;	/* no memory to wait */
	enum call_status	 status;	/* it failed with, and why */
	char			*error;
	call_fn			*fn;
	void			*arg;
};

static void	send_call(struct steady *);

static struct calls *
calls_of(const struct steady *s)
{
	return s->peer == PROC_CATALOGD ? s->apid->catalogd :
	    s->peer == PROC_GOSSIPD ? s->apid->gossipd : s->apid->discod;
}

static bool
is_away(const struct steady *s)
{
	return (s->apid->away & 1u << s->peer) != 0;
}

static void
steady_free(struct steady *s)
{
	asker_clear(&s->asker);
	wb_free(&s->body);
	shared_drop(s->known);
	free(s->error);
	free(s);
}

static void
end(struct steady *s, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	struct steady	*f;
	struct apid	*a = s->apid;

	s->over = true;
	a->crowd = !TAILQ_EMPTY(&s->followers);
	a->same.given = NULL;
	if (s->fn != NULL)
		s->fn(status, error, body, len, s->arg);
	while ((f = TAILQ_FIRST(&s->followers)) != NULL) {
		TAILQ_REMOVE(&s->followers, f, entry);
		f->fn(status, error, body, len, f->arg);
		steady_free(f);
	}
	a->crowd = false;
	a->same.given = NULL;
	a->same.said.body = NULL;
	a->same.said.message = NULL;
	turn_end(a, &s->turn, len);
	steady_free(s);
}

/* ---- parked ---- */

static void
unpark(struct steady *s)
{
	TAILQ_REMOVE(&s->apid->parked, s, entry);
	s->apid->nparked--;
	s->apid->parked_bytes -= s->body.len;
}

static void	park(struct steady *, enum call_status, const char *error);

/*
 * Looks at all that are parked.  A callback may cancel others, so the next one
 * is always the first.
 */
static void
on_parked_timer(void *arg)
{
	struct apid	*a = arg;
	struct steady	*s;
	uint64_t	 now = ev_now(a->ev);
	size_t		 n = a->nparked;

	while (n-- > 0 && (s = TAILQ_FIRST(&a->parked)) != NULL) {
		unpark(s);
		if (s->expired || now - s->failed_ms >= AWAY_MAX_MS)
			end(s, s->status, s->error, NULL, 0);
		else if (is_away(s))
			park(s, s->status, s->error);
		else
			send_call(s);
	}
	if (a->nparked > 0)
		ev_timer_set(a->parked_timer, RETRY_MS);
}

static void
park(struct steady *s, enum call_status status, const char *error)
{
	struct apid	*a = s->apid;

	s->call = NULL;
	s->status = status;
	if (error != s->error)
		str_set(&s->error, error);
	TAILQ_INSERT_TAIL(&a->parked, s, entry);
	a->nparked++;
	a->parked_bytes += s->body.len;
	if (a->parked_bytes > PARKED_BYTES_MAX)
		s->expired = true;
	if (a->parked_timer == NULL)
		a->parked_timer = ev_timer_new(a->ev, on_parked_timer, a);
	if (!ev_timer_pending(a->parked_timer))
		ev_timer_set(a->parked_timer, RETRY_MS);
}

void
steady_link(struct apid *a, enum proc peer, bool up)
{
	if (!up) {
		a->away |= 1u << peer;
		return;
	}
	a->away &= ~(1u << peer);
	if (a->nparked > 0)
		ev_timer_set(a->parked_timer, 0);
}

/* ---- sent ---- */

/*
 * Was it certainly not done, and will that soon be otherwise?  Another datacenter
 * to which there is no path may not exist, so that is said at once.
 */
static bool
is_unsent(const struct steady *s, enum call_status status, const char *error)
{
	return status == CALL_ERROR && s->apid->served_ms != 0 &&
	    ev_now(s->apid->ev) - s->apid->served_ms < 2 * AWAY_MAX_MS &&
	    strcmp(error, "No known Consul servers") == 0;
}

/* Takes a failure, and says whether the call is asked again. */
static bool
may_repeat(struct steady *s, enum call_status status, const char *error)
{
	uint64_t	 now = ev_now(s->apid->ev);

	if (!is_unsent(s, status, error) &&
	    (!method_find(s->method)->read ||
	    (status != CALL_LOST && status != CALL_BUSY)))
		return false;
	if (s->failed_ms == 0 || now - s->sent_ms >= HASTY_MS) {
		s->failed_ms = now;
		s->hasty = 0;
	}
	if (status == CALL_LOST && is_away(s) && ++s->hasty > HASTY_MAX)
		return false;
	return now - s->failed_ms < AWAY_MAX_MS;
}

/* Holds the message that is kept, if it has that number. */
static bool
find_known(struct steady *s, uint64_t number)
{
	struct shared	*m = same_message(s->apid, s->question);

	if (m == NULL || m->number != number) {
		shared_drop(m);
		return false;
	}
	shared_drop(s->known);
	s->known = m;
	return true;
}

/* Puts in place of the known message the one that differs from it by that. */
static bool
change_known(struct steady *s, const uint8_t *delta, size_t len)
{
	struct wbuf	 w;

	wb_init(&w, CALL_BODY_MAX);
	spare_reserve(&s->apid->same.message, &w, s->known->len + len);
	if (delta_apply(s->known->p, s->known->len, delta, len, &w) == -1) {
		log_warnx("%s: what has changed does not fit what was known",
		    s->method);
		wb_free(&w);
		return false;
	}
	shared_drop(s->known);
	s->known = shared_new(&w);
	return true;
}

/*
 * Makes the message of the known one, if it has not come whole.  Another client
 * may have had the same just before.  False: what was known is gone.
 */
static bool
make_message(struct steady *s, const uint8_t **body, size_t *len)
{
	struct calls	*calls = s->apid->catalogd;
	uint64_t	 number = calls_number(calls);
	uint64_t	 before = calls_before(calls);

	if (before == 0 && (s->number == 0 || s->number != number))
		return true;
	if (!find_known(s, number)) {
		if (s->known == NULL &&
		    (before == 0 || !find_known(s, before)))
			return false;
		if (before != 0 && !change_known(s, *body, *len))
			return false;
	}
	*body = s->known->p;
	*len = s->known->len;
	return true;
}

/* Takes catalogd's message.  False: it is asked for again. */
static bool
take_message(struct steady *s, const uint8_t **body, size_t *len)
{
	struct same	*same = &s->apid->same;

	if (!make_message(s, body, len)) {
		s->forgotten = true;
		return false;
	}
	same->said.number = calls_number(s->apid->catalogd);
	same->said.question = s->question;
	same->said.body = *body;
	same->said.message = s->known;
	return true;
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct steady	*s = arg;

	if (status == CALL_OK && s->peer == PROC_CATALOGD) {
		s->apid->served_ms = ev_now(s->apid->ev);
		if (!take_message(s, &body, &len)) {
			send_call(s);
			return;
		}
	}
	if (status != CALL_OK && may_repeat(s, status, str_or(error, "")))
		park(s, status, error);
	else
		end(s, status, error, body, len);
}

/* A blocking read waits for as long as is left of its time. */
static void
shorten_wait(struct steady *s, uint64_t passed_ms)
{
	size_t		 off = schema_offset(s->schema, "MaxQueryTime");
	void		*obj;
	int64_t		*wait;

	if (off == SIZE_MAX)
		return;
	obj = xcalloc(1, s->schema->size);
	if (schema_decode_all(s->schema, s->body.p, s->body.len, obj, NULL) ==
	    0) {
		wait = (int64_t *)((char *)obj + off);
		if (*wait > 0) {
			*wait -= (int64_t)passed_ms * NS_PER_MS;
			if (*wait < NS_PER_MS)
				*wait = NS_PER_MS;
		}
		wb_reset(&s->body);
		schema_encode_lean(s->schema, obj, &s->body);
		schema_clear(s->schema, obj);
	}
	free(obj);
}

/* The number of the answer that the last one to ask this got, or 0. */
static uint64_t
known_number(struct steady *s)
{
	shared_drop(s->known);
	s->known = s->forgotten ? NULL : same_message(s->apid, s->question);
	s->number = s->known == NULL ? 0 : s->known->number;
	if (s->blocks) {
		shared_drop(s->known);
		s->known = NULL;
	}
	return s->number;
}

static void
send_call(struct steady *s)
{
	struct msg_call	 m = { .method = (char *)(uintptr_t)s->method,
			    .flags = CALL_LEAN, .target = CALL_ANY_SERVER };
	uint64_t	 before = s->sent_ms == 0 ? s->began_ms : s->sent_ms;
	uint64_t	 passed;

	/* The others judge nobody, so they do not get secrets. */
	if (s->peer == PROC_CATALOGD) {
		m.token = s->asker.token;
		m.flags |= s->asker.admin ? CALL_ADMIN : 0;
		m.by = s->asker.user;
		m.known = known_number(s);
	}
	s->sent_ms = ev_now(s->apid->ev);
	passed = s->sent_ms - s->began_ms;
	if (s->sent_ms > before)
		shorten_wait(s, s->sent_ms - before);
	m.timeout_ms = s->timeout_ms > passed ? s->timeout_ms - passed : 1;
	s->call = call_start(calls_of(s), &m, s->body.p, s->body.len,
	    m.timeout_ms, on_answer, s);
}

/* The call goes out, or waits for its daemon. */
static void
begin(struct steady *s)
{
	if (!is_away(s)) {
		send_call(s);
		return;
	}
	s->failed_ms = ev_now(s->apid->ev);
	park(s, CALL_LOST, NULL);
}

static struct steady *
steady_of(struct turn *t)
{
	return (struct steady *)((char *)t - offsetof(struct steady, turn));
}

/* May both have one answer?  Who has left has no arg to compare any more. */
static bool
is_alike(const struct steady *a, const struct steady *b)
{
	return a->question == b->question && a->alike == b->alike &&
	    a->fn != NULL && b->fn != NULL && a->method == b->method &&
	    a->body.len == b->body.len &&
	    memcmp(a->body.p, b->body.p, a->body.len) == 0 &&
	    asker_same(&a->asker, &b->asker) && a->alike(a->arg, b->arg);
}

/* f gets the answer to s, and so do those who have followed it. */
static void
follow(struct steady *f, struct steady *s)
{
	struct steady	*next;

	TAILQ_FOREACH(next, &f->followers, entry)
		next->leader = s;
	TAILQ_CONCAT(&s->followers, &f->followers, entry);
	f->leader = s;
	TAILQ_INSERT_TAIL(&s->followers, f, entry);
}

/* Whoever waits with the same question has come before it is asked. */
static void
gather(struct steady *s)
{
	struct steady	*f;
	struct turn	*t, *next;

	TAILQ_FOREACH_SAFE(t, &s->apid->turns.waiting, entry, next) {
		f = steady_of(t);
		if (!is_alike(f, s))
			continue;
		turn_leave(s->apid, t);
		follow(f, s);
	}
}

static void
on_turn(struct turn *t)
{
	struct steady	*s = steady_of(t);

	s->began_ms = ev_now(s->apid->ev);
	if (s->alike != NULL)
		gather(s);
	begin(s);
}

/*
 * May the call begin, or has it to wait until fewer large answers are under way?
 * A blocking read begins at once: nobody knows when its answer comes.
 */
static bool
is_its_turn(struct steady *s)
{
	if (s->blocks)
		return true;
	s->turn.question = s->question;
	s->turn.go = on_turn;
	return turn_take(s->apid, &s->turn, strcmp(s->method, "KVS.List") == 0
	    || strcmp(s->method, "KVS.ListKeys") == 0);
}

/* ---- fresh ---- */

static struct steady **
fresh_slot(const struct steady *s)
{
	return &s->apid->fresh_by[asker_hash(&s->asker, s->question) %
	    FRESH_SLOTS];
}

static void
fresh_leave(struct steady *s)
{
	s->fresh = false;
	TAILQ_REMOVE(&s->apid->fresh, s, entry);
	if (*fresh_slot(s) == s)
		*fresh_slot(s) = NULL;
}

void
steady_ask(struct apid *a)
{
	struct steady	*s;

	while ((s = TAILQ_FIRST(&a->fresh)) != NULL) {
		fresh_leave(s);
		if (is_its_turn(s))
			begin(s);
	}
}

static void
on_fresh_job(void *arg)
{
	steady_ask(arg);
}

/* Follows one that is fresh, too, or is asked itself when the turn ends. */
static void
fresh_join(struct steady *s)
{
	struct apid	*a = s->apid;
	struct steady	**slot = fresh_slot(s);

	if (*slot != NULL && is_alike(s, *slot)) {
		follow(s, *slot);
		return;
	}
	if (a->fresh_job == NULL) {
		TAILQ_INIT(&a->fresh);
		a->fresh_job = ev_job_new(a->ev, on_fresh_job, a);
	}
	s->fresh = true;
	TAILQ_INSERT_TAIL(&a->fresh, s, entry);
	*slot = s;
	ev_job_set(a->fresh_job);
}

struct steady *
steady_start(struct apid *a, const struct asker *asker, enum proc peer,
    const char *method, struct schema *schema, const void *obj,
    uint64_t timeout_ms, call_fn *fn, void *arg)
{
	return steady_start_shared(a, asker, peer, method, schema, obj,
	    timeout_ms, fn, arg, NULL);
}

/* The hash of what it asks, whenever the answer comes. */
static uint64_t
question_of(const struct steady *s, const void *obj)
{
	uint64_t	 method = hash_bytes(s->method, strlen(s->method), 0);
	uint64_t	 hash;
	struct wbuf	 w;

	wb_init(&w, 0);
	hash = s->blocks && query_encode(s->schema, obj, &w) ?
	    hash_bytes(w.p, w.len, method) :
	    hash_bytes(s->body.p, s->body.len, method);
	wb_free(&w);
	return hash;
}

struct steady *
steady_start_shared(struct apid *a, const struct asker *asker, enum proc peer,
    const char *method, struct schema *schema, const void *obj,
    uint64_t timeout_ms, call_fn *fn, void *arg, steady_alike_fn *alike)
{
	struct steady	*s = xcalloc(1, sizeof(*s));
	size_t		 off = schema_offset(schema, "MinQueryIndex");

	s->apid = a;
	asker_copy(&s->asker, asker);
	s->peer = peer;
	s->method = method;
	s->schema = schema;
	s->timeout_ms = timeout_ms;
	s->began_ms = ev_now(a->ev);
	s->fn = fn;
	s->arg = arg;
	s->alike = alike;
	TAILQ_INIT(&s->followers);
	wb_init(&s->body, 0);
	schema_encode_lean(schema, obj, &s->body);
	s->blocks = off == SIZE_MAX ||
	    *(const uint64_t *)((const char *)obj + off) > 0;
	if (off != SIZE_MAX)
		s->question = question_of(s, obj);
	if (alike != NULL && off != SIZE_MAX)
		fresh_join(s);
	else if (is_its_turn(s))
		begin(s);
	return s;
}

uint64_t
steady_failed_ms(const struct steady *s)
{
	return s->call == NULL ? s->failed_ms : 0;
}

void
steady_cancel(struct steady *s)
{
	struct steady	*leader = s->leader;

	if (!TAILQ_EMPTY(&s->followers)) {
		s->fn = NULL;		/* they still want the answer */
		return;
	}
	if (leader != NULL)
		TAILQ_REMOVE(&leader->followers, s, entry);
	else if (s->fresh)
		fresh_leave(s);
	else if (s->call != NULL)
		call_cancel(s->call);
	else if (!s->turn.waits)
		unpark(s);
	turn_end(s->apid, &s->turn, 0);
	steady_free(s);
	/* The last who wanted it has left. */
	if (leader != NULL && leader->fn == NULL && !leader->over &&
	    TAILQ_EMPTY(&leader->followers))
		steady_cancel(leader);
}
