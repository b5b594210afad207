/*
 * The decisions about probes and lost hosts; see reach.h.
 *
 * Each probe is charged to its host, as one share of the time (reach_rules.h).
 * Retries and witnesses may run up a small debt, which delays the next round.
 * A lost host's debt waits until that host has returned.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "dnsd/reach_hosts.h"

#define SPARE_HOSTS	256	/* in the table, beyond one for each member */
#define ROUNDS_MAX	REACH_OPEN_MAX
#define WITNESS_TRY	(REACH_TRIES - 1)	/* and each later one */
/* A host that has never answered gets these at its gossip port, with backoff. */
#define FIRST_TRIES	2
#define FIRST_WAIT_MS	250
#define FIRST_GAP_MS	1000ULL
#define FIRST_DOUBLINGS	6

struct probe {
	struct reach_host	*host;		/* NULL: the id is free */
	uint64_t		 sent_ms;
	bool			 at_service;
	TAILQ_ENTRY(probe)	 entry;
};
TAILQ_HEAD(probe_list, probe);

struct reach {
	struct reach_ops	 ops;
	void			*arg;
	struct reach_rules	 rules;
	struct reach_hosts	 hosts;
	struct reach_host_list	 rounds;
	struct reach_host_list	 lost;		/* by their last try */
	size_t			 nrounds, nlost;
	struct probe		*probe;		/* NULL before the first */
	struct probe_list	 open, unused;	/* open: oldest first */
	uint64_t		 heard_ms;	/* newest answered probe */
	struct in6_addr		 heard;		/* its host, until it is asked */
	uint64_t		 witness_ms;	/* last probe of a witness */
	size_t			 witness;	/* whose turn it is */
};

static uint64_t
later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t
earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t
gap_ms(const struct reach *r)
{
	return later(REACH_GAP_MS, r->rules.share_ms);
}

/* Returns the time after which a try counts as silent. */
static uint64_t
wait_ms(const struct reach_host *h)
{
	return h->known ? earlier(REACH_WAIT_MS + 2 * h->rtt_ms, REACH_OPEN_MS) :
	    FIRST_WAIT_MS;
}

/* ---- probes ---- */

static void
probe_end(struct reach *r, struct probe *p)
{
	r->ops.end((unsigned)(p - r->probe), r->arg);
	p->host = NULL;
	TAILQ_REMOVE(&r->open, p, entry);
	TAILQ_INSERT_HEAD(&r->unused, p, entry);
}

static void
end_probes_of(struct reach *r, const struct reach_host *h)
{
	struct probe	*p, *next;

	TAILQ_FOREACH_SAFE(p, &r->open, entry, next)
		if (p->host == h)
			probe_end(r, p);
}

/* Returns an unused probe, or NULL.  One that is silent already gives way. */
static struct probe *
probe_find_unused(struct reach *r, uint64_t now)
{
	struct probe	*p;

	if (r->probe == NULL) {
		r->probe = xcalloc(REACH_OPEN_MAX, sizeof(*r->probe));
		for (size_t i = 0; i < REACH_OPEN_MAX; i++)
			TAILQ_INSERT_TAIL(&r->unused, &r->probe[i], entry);
	}
	p = TAILQ_FIRST(&r->open);
	if (TAILQ_EMPTY(&r->unused) && now >= p->sent_ms + wait_ms(p->host))
		probe_end(r, p);
	return TAILQ_FIRST(&r->unused);
}

static bool
probe_begin(struct reach *r, struct reach_host *h, bool at_service,
    uint64_t now)
{
	const struct reach_target	*t = &h->target;
	struct probe			*p = probe_find_unused(r, now);

	/* A host that cannot be lost is no reason to disturb its service. */
	at_service = at_service && h->known && t->service_port != 0 &&
	    reach_rules_allow(&r->rules, &t->service);
	if (p == NULL || !r->ops.begin((unsigned)(p - r->probe),
	    at_service ? &t->service : &t->host, at_service ? t->service_port :
	    reach_rules_host_port(&r->rules, &t->host), r->arg))
		return false;
	TAILQ_REMOVE(&r->unused, p, entry);
	*p = (struct probe){ .host = h, .sent_ms = now, .at_service = at_service };
	TAILQ_INSERT_TAIL(&r->open, p, entry);
	h->paid_ms = later(h->paid_ms, now) + r->rules.share_ms;
	if (at_service)
		h->keeps_service = false;
	return true;
}

/* ---- hosts ---- */

static void
set_lost(struct reach *r, struct reach_host *h, bool lost)
{
	if (h->lost == lost)
		return;
	h->lost = lost;
	if (lost) {
		h->lost_ms = h->began_ms;
		TAILQ_INSERT_TAIL(&r->lost, h, by_loss);
		r->nlost++;
	} else {
		TAILQ_REMOVE(&r->lost, h, by_loss);
		r->nlost--;
	}
	r->ops.changed(&h->target.host, lost, r->arg);
}

/* Returns the least time between the first tries of two rounds. */
static uint64_t
pause_ms(const struct reach_host *h)
{
	return h->known ? REACH_GAP_MS :
	    FIRST_GAP_MS << earlier(h->silent_rounds, FIRST_DOUBLINGS);
}

/* Ends the round, if there is one, and sets the time of the next. */
static void
round_end(struct reach *r, struct reach_host *h)
{
	if (h->in_round) {
		TAILQ_REMOVE(&r->rounds, h, by_round);
		r->nrounds--;
	}
	h->in_round = false;
	h->due_ms = later(h->began_ms + pause_ms(h),
	    h->lost ? h->tried_ms + r->rules.share_ms : h->paid_ms);
}

static void
host_free(struct reach *r, struct reach_host *h)
{
	end_probes_of(r, h);
	round_end(r, h);
	set_lost(r, h, false);
	reach_hosts_remove(&r->hosts, h);
}

/* Returns the entry of an address, or NULL if that must get no probe. */
static struct reach_host *
host_use(struct reach *r, const struct in6_addr *a)
{
	struct reach_hosts	*t = &r->hosts;
	struct reach_host	*h = reach_hosts_find(t, a);

	if (h != NULL) {
		TAILQ_REMOVE(&t->by_use, h, by_use);
		TAILQ_INSERT_TAIL(&t->by_use, h, by_use);
		return h->barred ? NULL : h;
	}
	h = reach_hosts_add(t, a);
	if (reach_rules_host_port(&r->rules, a) != 0)
		return h;
	/* The entry saves later answers from checking the rules. */
	h->barred = true;
	h->due_ms = REACH_NEVER;
	return NULL;
}

static void
trim_hosts(struct reach *r)
{
	while (r->hosts.n > (size_t)r->rules.members + SPARE_HOSTS)
		host_free(r, TAILQ_FIRST(&r->hosts.by_use));
}

/* ---- rounds ---- */

static bool
is_witnessed(const struct reach *r, const struct reach_host *h)
{
	/* In a pool of two, it makes no difference which one is cut off. */
	return r->heard_ms > h->began_ms || r->rules.members <= 2;
}

/* Returns false if the host, which may be NULL, cannot be a witness now. */
static bool
try_witness(struct reach *r, struct reach_host *h, uint64_t now)
{
	if (h == NULL || h->in_round || h->lost ||
	    h->paid_ms > now + r->rules.share_ms ||
	    !probe_begin(r, h, h->keeps_service, now))
		return false;
	r->witness_ms = now;
	h->due_ms = later(h->due_ms, h->paid_ms);
	return true;
}

/*
 * Probes a witness, unless one got a probe for this round just now.  The host
 * that has answered last comes first, because those of the rules may all be in
 * the rack that has failed.
 */
static void
ask_witness(struct reach *r, const struct reach_host *suspect, uint64_t now)
{
	const struct reach_rules	*rules = &r->rules;
	struct reach_host		*h = reach_hosts_find(&r->hosts, &r->heard);

	if (r->witness_ms > suspect->began_ms &&
	    now < r->witness_ms + REACH_WAIT_MS)
		return;
	r->heard = (struct in6_addr){ 0 };
	if (h != NULL && !h->barred && try_witness(r, h, now))
		return;
	for (size_t n = 0; n < rules->nwitnesses; n++) {
		h = host_use(r, &rules->witness[r->witness++ % rules->nwitnesses]);
		if (try_witness(r, h, now))
			return;
	}
}

static bool
try_host(struct reach *r, struct reach_host *h, uint64_t now)
{
	/* The single tries of a lost host alternate, too. */
	const unsigned	turn = h->tries + (h->lost && h->tries == 0 ?
			    h->silent_rounds : 0);

	if (h->tries == 0)
		h->began_ms = now;
	if (!probe_begin(r, h, turn % 2 == 1, now))
		return false;
	h->tries++;
	h->tried_ms = now;
	h->witnessed = is_witnessed(r, h);
	if (h->lost) {
		TAILQ_REMOVE(&r->lost, h, by_loss);
		TAILQ_INSERT_TAIL(&r->lost, h, by_loss);
	} else if (h->tries >= WITNESS_TRY && h->tries < REACH_TRIES_MAX &&
	    !h->witnessed)
		ask_witness(r, h, now);
	return true;
}

/* Takes the round's next step if it is due.  Returns the time of the next. */
static uint64_t
round_run(struct reach *r, struct reach_host *h, uint64_t now)
{
	const bool	single = h->lost && h->tries == 0;

	if (h->tries > 0 && now < h->tried_ms + wait_ms(h))
		return h->tried_ms + wait_ms(h);
	if (h->tries >= REACH_TRIES && h->witnessed)
		set_lost(r, h, true);
	if (h->tries < (h->known ? REACH_TRIES_MAX : FIRST_TRIES) &&
	    try_host(r, h, now) && !single)
		return now + wait_ms(h);
	round_end(r, h);
	h->silent_rounds++;
	return REACH_NEVER;
}

static void
round_begin(struct reach *r, struct reach_host *h, const struct reach_target *t)
{
	if (!h->keeps_service)
		h->target = *t;
	h->in_round = true;
	h->tries = 0;
	h->due_ms = REACH_NEVER;
	TAILQ_INSERT_TAIL(&r->rounds, h, by_round);
	r->nrounds++;
	r->ops.wake(r->arg);
}

void
reach_want(struct reach *r, const struct reach_target *t, uint64_t now)
{
	struct reach_host	*h = reach_hosts_find(&r->hosts, &t->host);

	if ((h != NULL && now < h->due_ms) || !r->rules.enabled ||
	    r->nrounds == ROUNDS_MAX)
		return;
	if ((h = host_use(r, &t->host)) != NULL && r->ops.delegate != NULL) {
		/* Half a gap, because the round may not be due yet there. */
		h->due_ms = now + gap_ms(r) / 2;
		r->ops.delegate(t, r->arg);
	} else if (h != NULL)
		round_begin(r, h, t);
	trim_hosts(r);
}

/* This process may have been slow, so one late answer has little weight. */
static void
note_round_trip(struct reach_host *h, uint64_t ms)
{
	if (!h->known || h->lost)
		h->rtt_ms = earlier(ms, REACH_OPEN_MS);
	else if (ms > h->rtt_ms)
		h->rtt_ms += (earlier(ms, wait_ms(h)) - h->rtt_ms + 3) / 4;
	else
		h->rtt_ms -= (h->rtt_ms - ms + 3) / 4;
}

void
reach_answered(struct reach *r, unsigned id, uint64_t now)
{
	const struct probe	*p = &r->probe[id];
	struct reach_host	*h = p->host;

	note_round_trip(h, now - p->sent_ms);
	r->heard_ms = later(r->heard_ms, p->sent_ms);
	r->heard = h->target.host;
	/* The port of the next query's service may be closed to this agent. */
	if (p->at_service)
		h->keeps_service = IN6_ARE_ADDR_EQUAL(&h->target.service,
		    &h->target.host);
	h->known = true;
	end_probes_of(r, h);
	set_lost(r, h, false);
	round_end(r, h);
}

void
reach_failed(struct reach *r, unsigned id, bool local_cause)
{
	struct reach_host	*h = r->probe[id].host;

	probe_end(r, &r->probe[id]);
	if (local_cause)
		round_end(r, h);
}

uint64_t
reach_run(struct reach *r, uint64_t now)
{
	const uint64_t		 life_ms = gap_ms(r) + REACH_STALE_MS;
	struct reach_host	*h, *next;
	struct probe		*p;
	uint64_t		 at = REACH_NEVER;

	while ((p = TAILQ_FIRST(&r->open)) != NULL &&
	    now >= p->sent_ms + REACH_OPEN_MS)
		probe_end(r, p);
	TAILQ_FOREACH_SAFE(h, &r->rounds, by_round, next)
		at = earlier(at, round_run(r, h, now));
	while ((h = TAILQ_FIRST(&r->lost)) != NULL &&
	    now >= h->tried_ms + life_ms) {
		set_lost(r, h, false);
		round_end(r, h);
	}
	if (h != NULL)
		at = earlier(at, h->tried_ms + life_ms);
	if ((p = TAILQ_FIRST(&r->open)) != NULL)
		at = earlier(at, p->sent_ms + REACH_OPEN_MS);
	return at;
}

/* ---- verdicts ---- */

size_t
reach_count_lost(const struct reach *r)
{
	return r->nlost;
}

bool
reach_is_lost(const struct reach *r, const struct in6_addr *a)
{
	return reach_lost_since(r, a) != REACH_NEVER;
}

uint64_t
reach_lost_since(const struct reach *r, const struct in6_addr *a)
{
	const struct reach_host	*h = reach_hosts_find(&r->hosts, a);

	return h != NULL && h->lost ? h->lost_ms : REACH_NEVER;
}

void
reach_each_lost(const struct reach *r,
    void (*fn)(const struct in6_addr *, void *), void *arg)
{
	const struct reach_host	*h;

	TAILQ_FOREACH(h, &r->lost, by_loss)
		fn(&h->target.host, arg);
}

void
reach_adopt(struct reach *r, const struct in6_addr *a, bool lost)
{
	struct reach_host	*h = reach_hosts_find(&r->hosts, a);

	/* The rules may reach this worker later than the verdict. */
	if (h == NULL && lost)
		h = reach_hosts_add(&r->hosts, a);
	if (h != NULL) {
		set_lost(r, h, lost);
		h->barred = false;
		h->due_ms = 0;
	}
	trim_hosts(r);
}

void
reach_forget(struct reach *r)
{
	while (r->hosts.n > 0)
		host_free(r, TAILQ_FIRST(&r->hosts.by_use));
}

/* ---- life ---- */

void
reach_configure(struct reach *r, const struct dns_peers *m)
{
	struct reach_host	*h, *next;

	reach_rules_set(&r->rules, m);
	TAILQ_FOREACH_SAFE(h, &r->hosts.by_use, by_use, next)
		if (h->barred ||
		    reach_rules_host_port(&r->rules, &h->target.host) == 0)
			host_free(r, h);
}

struct reach *
reach_new(const struct reach_ops *ops, void *arg, uint64_t seed)
{
	struct reach	*r = xcalloc(1, sizeof(*r));

	r->ops = *ops;
	r->arg = arg;
	reach_hosts_init(&r->hosts, seed);
	TAILQ_INIT(&r->rounds);
	TAILQ_INIT(&r->lost);
	TAILQ_INIT(&r->open);
	TAILQ_INIT(&r->unused);
	return r;
}

void
reach_free(struct reach *r)
{
	if (r == NULL)
		return;
	reach_forget(r);
	reach_rules_clear(&r->rules);
	free(r->probe);
	free(r);
}
