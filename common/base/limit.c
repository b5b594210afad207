/*
 * The shared limits; see limit.h.  A limit is a budget of its owners, and a
 * second one of their members that counts the same amounts.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define SIDECAR		"-sidecar-proxy"
#define OWNERS_PART	32	/* The last 1/32 is kept for smaller owners. */
#define DIGITS_MAX	20	/* the decimal digits of a size_t */
#define RUNS_MAX	65536	/* Further calls join the newest run. */

static const struct row {
	const char				*name;
	enum { ADDRESS, EVENT, NODE, PAIR, SERVICE, TOKEN } owner;
	enum { TOTAL, QUOTA, EACH, MEMBERS }	 size;
	enum { ROTATE, REFUSE, WAIT, EVICT }	 action;
	enum { QUIET, WARNS }			 signal;
	const char				*key;
} rows[LIMIT_IDS] = {
#define LIMIT(name, ...)	{ #name, __VA_ARGS__ },
#define TURNS(name, owner)	{ #name, owner, TOTAL, ROTATE, QUIET, NULL },
#include "common/base/limit.def"
};

struct limit {
	const struct row	*row;
	uint64_t		 size, refusals;
	struct budget		*owners, *members;
	struct fair_queue	*queue;
	TAILQ_HEAD(shares, limit_share) held;	/* the oldest first */
	bool			 muted;

	/* A rate has one share for each run of calls by the same owner. */
	size_t			 runs;
	double			 per_second;
	double			 earned;	/* the fraction of a call */
	uint64_t		 earned_ms;
};

static void (*notify)(const char *, const char *);

static void	release_calls(struct limit *, uint64_t);

struct limit *
limit_new(enum limit_id id, uint64_t size)
{
	struct limit *l = xcalloc(1, sizeof(*l));

	l->row = &rows[id];
	l->owners = budget_new(0);
	l->members = budget_new(0);
	l->queue = fair_queue_new();
	TAILQ_INIT(&l->held);
	limit_resize(l, size);
	return l;
}

void
limit_free(struct limit *l)
{
	if (l == NULL)
		return;
	release_calls(l, UINT64_MAX);
	budget_free(l->owners);
	budget_free(l->members);
	fair_queue_free(l->queue);
	free(l);
}

void
limit_resize(struct limit *l, uint64_t size)
{
	l->size = size;
	budget_set_limit(l->owners, size);
	budget_set_limit(l->members, size);
}

struct fair_queue *
limit_turns_new(enum limit_id id)
{
	if (rows[id].action != ROTATE && rows[id].action != WAIT)
		fatalx("the limit %s has no queue", rows[id].name);
	return fair_queue_new();
}

/* ---- the condition ---- */

void
limits_notify(void (*fn)(const char *, const char *))
{
	notify = fn;
}

void
limit_mute(struct limit *l, bool muted)
{
	l->muted = muted;
}

static void
set_condition(const struct limit *l)
{
	uint64_t	 used;
	const char	*owner = limit_largest(l, &used), *key = l->row->key;
	char		*text;

	if (notify == NULL || l->row->signal == QUIET || l->muted ||
	    owner == NULL || l->size == 0)
		return;
	xasprintf(&text, "Its largest user is %.512s, with %.0f%% of it. %s%s.",
	    owner, 100.0 * (double)used / (double)l->size,
	    key != NULL ? "To raise it, increase " : "The limit is fixed",
	    str_or(key, ""));
	notify(l->row->name, text);
	free(text);
}

void
limit_refuse(struct limit *l)
{
	l->refusals++;
	set_condition(l);
}

/* ---- amounts ---- */

/*
 * Returns an allocated key for a member.  It begins with the digits of the
 * owner's length, so that members of different owners never have the same key.
 * Every RPC needs several keys, and asprintf() would double their cost.
 */
static char *
member_key(const char *owner, const char *member)
{
	size_t	 len = strlen(owner), size = strlen(member) + 1;
	char	*key = xmalloc(DIGITS_MAX + 1 + len + size), *p = key;

	for (size_t n = len; n > 0; n /= 10)
		*p++ = (char)('0' + n % 10);
	*p++ = ' ';
	memcpy(p, owner, len + 1);
	memcpy(p + len, member, size);
	return key;
}

/* Returns a share that is not held, and that the caller must clear. */
static struct limit_share
describe(const struct limit *l, const char *owner, const char *member,
    uint64_t amount)
{
	struct limit_share	s = { .amount = amount };
	size_t			len = strlen(owner), n = strlen(SIDECAR);

	if (l->row->owner == SERVICE && len > n &&
	    strcmp(owner + len - n, SIDECAR) == 0)
		len -= n;
	s.owner = xstrndup(owner, len);
	if (member != NULL)
		s.key = member_key(s.owner, member);
	return s;
}

static void
clear(struct limit_share *s)
{
	free(s->owner);
	free(s->key);
	s->owner = s->key = NULL;
}

/* Returns true if nothing is charged to the share's member. */
static bool
is_unused_member(const struct limit *l, const struct limit_share *s)
{
	return budget_used_by(l->members, s->key) == 0;
}

static bool
has_room(const struct limit *l, const struct limit_share *s)
{
	switch (l->row->size) {
	case EACH:
		return budget_used_by(l->owners, s->owner) + s->amount <=
		    l->size;
	case MEMBERS:
		return !is_unused_member(l, s) ||
		    budget_used_by(l->owners, s->owner) < l->size;
	case QUOTA:
		budget_set_quota(l->owners, l->size);
		break;
	case TOTAL:
		break;
	}
	return budget_admits(l->owners, s->owner, s->amount) ||
	    (s->key != NULL && budget_admits(l->members, s->key, s->amount) &&
	    limit_used(l) + s->amount <= l->size - l->size / OWNERS_PART);
}

/* With MEMBERS, an owner is charged 1 for each member that uses anything. */
static void
charge(struct limit *l, const struct limit_share *s)
{
	budget_charge(l->owners, s->owner,
	    l->row->size == MEMBERS ? is_unused_member(l, s) : s->amount);
	if (s->key != NULL)
		budget_charge(l->members, s->key, s->amount);
}

static void
discharge(struct limit *l, const struct limit_share *s)
{
	if (s->key != NULL)
		budget_release(l->members, s->key, s->amount);
	budget_release(l->owners, s->owner,
	    l->row->size == MEMBERS ? is_unused_member(l, s) : s->amount);
}

bool
limit_allows(const struct limit *l, const char *owner, const char *member,
    uint64_t amount)
{
	struct limit_share	s = describe(l, owner, member, amount);
	bool			room = has_room(l, &s);

	clear(&s);
	return room;
}

bool
limit_admits(struct limit *l, const char *owner, const char *member,
    uint64_t amount)
{
	if (limit_allows(l, owner, member, amount))
		return true;
	limit_refuse(l);
	return false;
}

void
limit_add(struct limit *l, const char *owner, const char *member,
    uint64_t amount)
{
	struct limit_share s = describe(l, owner, member, amount);

	charge(l, &s);
	clear(&s);
}

void
limit_subtract(struct limit *l, const char *owner, const char *member,
    uint64_t amount)
{
	struct limit_share s = describe(l, owner, member, amount);

	discharge(l, &s);
	clear(&s);
}

/* ---- shares ---- */

bool
limit_is_held(const struct limit_share *s)
{
	return s->limit != NULL && s->turn.client == NULL;
}

void
limit_release(struct limit_share *s)
{
	if (limit_is_held(s)) {
		discharge(s->limit, s);
		TAILQ_REMOVE(&s->limit->held, s, entry);
	}
	fair_queue_remove(&s->turn);
	s->limit = NULL;
	clear(s);
}

/* The names may be borrowed from the share itself. */
static void
assign(struct limit *l, struct limit_share *s, const char *owner,
    const char *member, uint64_t amount)
{
	struct limit_share next = describe(l, owner, member, amount);

	limit_release(s);
	s->limit = l;
	s->owner = next.owner;
	s->key = next.key;
	s->amount = amount;
}

static void
begin_holding(struct limit_share *s)
{
	charge(s->limit, s);
	TAILQ_INSERT_TAIL(&s->limit->held, s, entry);
}

void
limit_hold(struct limit *l, struct limit_share *s, const char *owner,
    const char *member, uint64_t amount)
{
	assign(l, s, owner, member, amount);
	begin_holding(s);
}

bool
limit_take(struct limit *l, struct limit_share *s, const char *owner,
    const char *member, uint64_t amount)
{
	if (!limit_admits(l, owner, member, amount))
		return false;
	limit_hold(l, s, owner, member, amount);
	return true;
}

void
limit_adjust(struct limit_share *s, uint64_t amount)
{
	discharge(s->limit, s);
	s->amount = amount;
	charge(s->limit, s);
}

/* ---- waiting ---- */

void
limit_wait(struct limit *l, struct limit_share *s, const char *owner,
    const char *member, uint64_t amount)
{
	assign(l, s, owner, member, amount);
	fair_queue_add(l->queue, &s->turn, str_or(s->key, s->owner), s);
}

void *
limit_next(struct limit *l, bool (*fits)(const void *))
{
	struct fair_item	*turn = fair_queue_first(l->queue);
	struct limit_share	*s;

	for (; turn != NULL; turn = fair_queue_next_client(turn)) {
		s = turn->arg;
		if (fits != NULL ? fits(s->arg) : has_room(l, s)) {
			fair_queue_end_turn(turn);
			fair_queue_remove(turn);
			begin_holding(s);
			return s->arg;
		}
		/* If an owner that uses nothing is refused, so is any other. */
		if (fits == NULL && budget_used_by(l->owners, s->owner) == 0)
			break;
	}
	if (fair_queue_length(l->queue) > 0)
		set_condition(l);
	return NULL;
}

void *
limit_waiting(const struct limit *l, const struct limit_share *after)
{
	const struct fair_item *turn = after == NULL ?
	    fair_queue_first(l->queue) : fair_queue_next(&after->turn);

	return turn == NULL ? NULL : ((struct limit_share *)turn->arg)->arg;
}

/* ---- eviction ---- */

void *
limit_victim(struct limit *l)
{
	const char		*owner = budget_to_evict(l->owners);
	const char		*key = budget_to_evict(l->members);
	struct limit_share	*s, *victim = NULL;
	int			 rank, best = -1;

	/* The largest member ranks above the rest of its owner. */
	TAILQ_FOREACH(s, &l->held, entry) {
		if (owner != NULL && strcmp(s->owner, owner) != 0)
			rank = 0;
		else
			rank = key == NULL || str_equal(s->key, key) ? 2 : 1;
		if (s->pinned || rank <= best)
			continue;
		victim = s;
		if ((best = rank) == 2)
			break;
	}
	if (victim == NULL)
		return NULL;
	limit_refuse(l);
	return victim->arg;
}

void *
limit_oldest(const struct limit *l)
{
	return TAILQ_EMPTY(&l->held) ? NULL : TAILQ_FIRST(&l->held)->arg;
}

/* ---- rates ---- */

static void
release_calls(struct limit *l, uint64_t calls)
{
	struct limit_share *run, *next;

	for (run = TAILQ_FIRST(&l->held); l->runs > 0 && run != NULL &&
	    calls > 0; run = next) {
		if (run->amount > calls) {
			limit_adjust(run, run->amount - calls);
			return;
		}
		next = TAILQ_NEXT(run, entry);
		calls -= run->amount;
		limit_release(run);
		free(run);
		l->runs--;
	}
}

void
limit_refill(struct limit *l, uint64_t now_ms)
{
	uint64_t calls = limit_used(l);

	l->earned += (double)(now_ms - l->earned_ms) * l->per_second / 1000;
	l->earned_ms = now_ms;
	if (l->earned >= (double)calls)
		l->earned = 0;
	else {
		calls = (uint64_t)l->earned;
		l->earned -= (double)calls;
	}
	release_calls(l, calls);
}

void
limit_set_rate(struct limit *l, double per_second, uint64_t burst,
    uint64_t now_ms)
{
	limit_refill(l, now_ms);
	l->per_second = per_second;
	limit_resize(l, burst);
	if (limit_used(l) > budget_limit_for(burst))
		release_calls(l, limit_used(l) - budget_limit_for(burst));
}

void
limit_add_calls(struct limit *l, const char *owner, uint64_t calls)
{
	struct limit_share *run = TAILQ_LAST(&l->held, shares);

	if (run != NULL &&
	    (strcmp(run->owner, owner) == 0 || l->runs >= RUNS_MAX))
		limit_adjust(run, run->amount + calls);
	else {
		limit_hold(l, xcalloc(1, sizeof(*run)), owner, NULL, calls);
		l->runs++;
	}
}

bool
limit_take_call(struct limit *l, const char *owner, uint64_t now_ms)
{
	limit_refill(l, now_ms);
	if (!limit_admits(l, owner, NULL, 1))
		return false;
	limit_add_calls(l, owner, 1);
	return true;
}

/* ---- figures ---- */

const char *
limit_name(const struct limit *l)
{
	return l->row->name;
}

uint64_t
limit_size(const struct limit *l)
{
	return l->size;
}

uint64_t
limit_used(const struct limit *l)
{
	return budget_used(l->owners);
}

uint64_t
limit_used_by(const struct limit *l, const char *owner, const char *member)
{
	struct limit_share	s = describe(l, owner, member, 0);
	uint64_t		used;

	used = member != NULL ? budget_used_by(l->members, s.key) :
	    budget_used_by(l->owners, s.owner);
	clear(&s);
	return used;
}

const char *
limit_largest(const struct limit *l, uint64_t *amount)
{
	return budget_largest(l->owners, amount);
}

uint64_t
limit_refusals(const struct limit *l)
{
	return l->refusals;
}
