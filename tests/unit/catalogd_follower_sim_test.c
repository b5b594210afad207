/*
 * The follower's core, the caretaker and the takeover's decision, in a seeded
 * simulation with a model of Consul's servers that shares only the wire format.
 *
 * Messages are lost, delayed and reordered.  Servers crash, are cut off, are
 * replaced and put back, and Consul changes its members and compacts its log.
 * Its leaders also restore backups, and often fail before that is committed.
 * The rules are:
 *
 *	No term has two leaders.
 *	Every leader, and the one founder, has every committed entry.
 *	Logs with the same entry at an index are the same up to there.
 *	Consul commits nothing after the takeover that the founder lacks.
 *	When the faults end, Consul commits again or disco takes over.
 *
 * SEED selects the first run, and RUNS their number.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/follower/core.h"
#include "common/base/util.h"
#include "common/takeover/decide.h"
#include "tests/unit/common_unit.h"

#define HOSTS		5
#define NOBODY		HOSTS
#define LOG_MAX		256
#define TERMS_MAX	4096
#define FLYING_MAX	64
#define TIMEOUT_MS	1000
#define TICK_MS		50
#define FAULTY_TICKS	600
#define CALM_TICKS	2400
#define BIT(i)		(1U << (i))
#define EACH(i, set) \
	for (unsigned i = 0; i < HOSTS; i++) if (((set) & BIT(i)) != 0)
#define ALL		(BIT(HOSTS) - 1)

/* A configuration has members, and a command has a number of its own. */
struct entry {
	uint16_t	term, command;
	uint8_t		type, members, voters, unused;
};

/* What a server of either kind has on its disk.  Index 1 is entry[0]. */
struct state {
	struct entry	entry[LOG_MAX];
	unsigned	n, snapshot;
	unsigned	compacted;	/* the last snapshot that is no restore */
	uint64_t	term, vote;
};

struct host {
	bool			 follows, cut_off;
	struct state		 files;		/* Consul's own */
	struct state		 copy;		/* the follower's */
	struct follower_core	 core;
	struct takeover_vote	 vote;
	/* These are the volatile state of a Consul server. */
	enum { FOLLOWER, CANDIDATE, LEADER } role;
	unsigned		 leader, granted, commit;
	unsigned		 next[HOSTS], match[HOSTS];
	uint64_t		 timer;
	unsigned		 life;
};

struct message {
	unsigned	 from, to, life;	/* of the request's sender */
	struct wbuf	 request, response;
};

struct totals {
	unsigned	handovers, promotions, snapshots, put_back, takeovers;
	unsigned	rewinds;
};

static struct world {
	struct host	 host[HOSTS];
	struct message	 flying[FLYING_MAX];
	unsigned	 nflying, commands, founder;
	uint8_t		 leader_of[TERMS_MAX];
	struct state	 committed, imported;
	struct rng	 rng;
	uint64_t	 now, seed;
	bool		 calm;
} *w;
static struct totals totals;

static char ids[HOSTS][2] = { "a", "b", "c", "d", "e" };
static char addresses[HOSTS][4] = { "a:1", "b:1", "c:1", "d:1", "e:1" };

static void
require(bool ok, const char *what)
{
	const struct state	*s;

	if (ok)
		return;
	EACH(i, ALL) {
		s = w->host[i].follows ? &w->host[i].copy : &w->host[i].files;
		printf("# %s (%s%s), term %llu:", ids[i], w->host[i].follows ?
		    "follower" : "Consul", w->host[i].vote.fenced ? ", fenced" :
		    "", (unsigned long long)s->term);
		for (const struct entry *e = s->entry; e < s->entry + s->n; e++)
			printf(e->members != 0 ? " %u(%#x,%#x)" : " %u",
			    e->term,
			    e->members, e->voters);
		putchar('\n');
	}
	fflush(stdout);
	ck_abort_msg("SEED=%llu: %s", (unsigned long long)w->seed, what);
}

static bool
one_in(unsigned n)
{
	return rng_below(&w->rng, n) == 0;
}

static bool
is_majority(unsigned set, unsigned voters)
{
	return 2 * __builtin_popcount(set & voters) >
	    __builtin_popcount(voters);
}

static bool
reaches(unsigned a, unsigned b)
{
	return !w->host[a].cut_off && !w->host[b].cut_off;
}

/* ---- logs ---- */

static unsigned
term_at(const struct state *s, uint64_t index)
{
	return index == 0 || index > s->n ? 0 : s->entry[index - 1].term;
}

static unsigned
conf_index(const struct state *s, unsigned index)
{
	while (index > 0 && s->entry[index - 1].type != CONSUL_CONFIGURATION)
		index--;
	return index;
}

static struct entry
conf_of(const struct state *s)
{
	unsigned	index = conf_index(s, s->n);

	return index == 0 ? (struct entry){ 0 } : s->entry[index - 1];
}

static bool
extends(const struct state *a, const struct state *b)
{
	return a->n >= b->n &&
	    memcmp(a->entry, b->entry, b->n * sizeof(a->entry[0])) == 0;
}

static void
put_conf(struct wbuf *out, struct entry e)
{
	struct raft_server_vec	servers = { 0 };

	EACH(i, e.members)
		(void)consul_servers_add(&servers, ids[i], addresses[i],
		    (e.voters & BIT(i)) != 0);
	consul_servers_encode(&servers, out);
	consul_servers_clear(&servers);
}

static void
put_entry(struct wbuf *out, const struct state *s, unsigned index)
{
	struct entry		e = s->entry[index - 1];
	struct wbuf		data = { 0 };
	struct consul_record	x = { index, e.term, e.type, NULL, NULL, 0, 0 };

	if (e.type == CONSUL_CONFIGURATION)
		put_conf(&data, e);
	else if (e.type == CONSUL_COMMAND)
		wb_u16(&data, e.command);
	x.data = data.p;
	x.len = data.len;
	consul_record_put(out, &x);
	wb_free(&data);
}

static struct entry
get_entry(struct rbuf *r)
{
	struct raft_server_vec	servers = { 0 };
	struct consul_record	x;
	struct entry		e = { 0 };
	unsigned		bit;

	consul_record_get(r, &x);
	e.term = (uint16_t)x.term;
	e.type = (uint8_t)x.type;
	if (e.type == CONSUL_COMMAND && x.len == 2)
		e.command = (uint16_t)(x.data[0] << 8 | x.data[1]);
	if (e.type == CONSUL_CONFIGURATION)
		(void)consul_servers_decode(x.data, x.len, &servers);
	for (size_t i = 0; i < servers.n; i++) {
		bit = BIT((unsigned)(servers.item[i].id[0] - 'a'));
		e.members |= (uint8_t)bit;
		e.voters |= (uint8_t)(servers.item[i].voter ? bit : 0);
	}
	consul_servers_clear(&servers);
	return e;
}

/* A snapshot's contents are the entries that it covers. */
static struct log_snapshot
snapshot_of(const struct state *s, struct wbuf *conf)
{
	unsigned	at = conf_index(s, s->snapshot);

	put_conf(conf, s->entry[at - 1]);
	return (struct log_snapshot){
		s->snapshot, term_at(s, s->snapshot), at, conf->p, conf->len,
		(const uint8_t *)s->entry, s->snapshot * sizeof(s->entry[0])
	};
}

static void
load_copy(const struct state *s, struct consul_copy *c)
{
	struct log_snapshot	snapshot;
	struct consul_record	x;
	struct wbuf		b = { 0 };
	struct rbuf		r;

	*c = (struct consul_copy){ .term = s->term, .vote = s->vote };
	if (s->snapshot > 0) {
		snapshot = snapshot_of(s, &b);
		(void)copy_set_snapshot(c, &snapshot);
	}
	for (unsigned i = s->snapshot + 1; i <= s->n; i++) {
		wb_reset(&b);
		put_entry(&b, s, i);
		rb_init(&r, b.p, b.len);
		consul_record_get(&r, &x);
		copy_append(c, &x);
	}
	wb_free(&b);
}

static void
note_leader(unsigned i, const struct state *s)
{
	require(s->term < TERMS_MAX, "the terms have run away");
	require(w->leader_of[s->term] == 0 || w->leader_of[s->term] == i + 1,
	    "a term has two leaders");
	/* A late vote can elect a leader that is deposed already. */
	if (w->leader_of[s->term] == 0 && s->term >= w->committed.term)
		require(extends(s, &w->committed),
		    "a leader lacks a committed entry");
	w->leader_of[s->term] = (uint8_t)(i + 1);
}

/* ---- the network ---- */

static bool
send_request(unsigned from, unsigned to, const struct consul_request *q)
{
	struct message	*m = &w->flying[w->nflying];

	if (w->nflying == FLYING_MAX)
		return false;
	*m = (struct message){ .from = from, .to = to, .life = w->host[from].life };
	consul_request_put(&m->request, q);
	if (q->type == CONSUL_SNAPSHOT)
		wb_bytes(&m->request, q->data, q->len);
	w->nflying++;
	return true;
}

/* ---- a follower ---- */

/* Stores only what the core has reported as changed. */
static void
store_writes(struct host *h)
{
	const struct consul_copy	*c = &h->core.log;
	const struct follower_writes	*change = &h->core.writes;
	uint64_t			 first = change->first;
	struct rbuf			 r;

	if (change->term) {
		h->copy.term = c->term;
		h->copy.vote = c->vote;
	}
	if (change->compacted || change->replaced || change->rewound != 0) {
		if (c->snapshot.index != 0)
			memcpy(h->copy.entry, c->snapshot.data,
			    c->snapshot.data_len);
		h->copy.snapshot = (unsigned)c->snapshot.index;
		totals.snapshots++;
	}
	if (change->replaced || change->rewound != 0)
		h->copy.n = h->copy.snapshot;
	if (change->rewound != 0) {
		first = c->snapshot.index + 1;
		totals.rewinds++;
	}
	for (uint64_t i = first; i != 0 && i <= c->tail.index; i++) {
		require(i <= LOG_MAX, "the log is full");
		rb_init(&r, copy_entry(c, i)->p, copy_entry(c, i)->len);
		h->copy.entry[i - 1] = get_entry(&r);
		h->copy.n = (unsigned)i;
	}
	memset(&h->core.writes, 0, sizeof(h->core.writes));
}

static unsigned
count_committed(const struct state *s)
{
	unsigned	n = s->n < w->committed.n ? s->n : w->committed.n;

	while (term_at(s, n) != term_at(&w->committed, n))
		n--;
	require(memcmp(s->entry, w->committed.entry,
	    n * sizeof(s->entry[0])) == 0,
	    "a committed entry follows a wrong one");
	return n;
}

static void
follower_proceed(unsigned i)
{
	struct host		*h = &w->host[i];
	struct consul_request	 q;
	struct wbuf		 room = { 0 };
	const char		*to;
	unsigned		 had = count_committed(&h->copy);

	totals.promotions += h->core.role == FOLLOWER_CARETAKER &&
	    h->core.writes.first == h->core.log.tail.conf_index;
	store_writes(h);
	require(count_committed(&h->copy) >= had ||
	    h->copy.term < w->committed.term,
	    "a follower has dropped a committed entry");
	if (h->core.role == FOLLOWER_CARETAKER)
		note_leader(i, &h->copy);
	while ((to = caretaker_next(&h->core, w->now, &q, &room)) != NULL) {
		require(q.commit == 0, "a caretaker has committed");
		totals.handovers += q.type == CONSUL_TIMEOUT_NOW &&
		    h->core.role == FOLLOWER_CARETAKER;
		(void)send_request(i, (unsigned)(to[0] - 'a'), &q);
	}
	wb_free(&room);
}

static void
restart(unsigned i)
{
	struct host		*h = &w->host[i];
	struct consul_copy	 c;

	h->life++;
	h->role = FOLLOWER;
	h->leader = NOBODY;
	h->commit = h->files.compacted;
	h->timer = w->now + TIMEOUT_MS + rng_below(&w->rng, TIMEOUT_MS);
	h->vote.ready = false;
	follower_core_clear(&h->core);
	if (!h->follows)
		return;
	load_copy(&h->copy, &c);
	follower_core_init(&h->core, ids[i], addresses[i], TIMEOUT_MS, &c,
	    rng_next(&w->rng));
	h->core.entries_max = 8;
	if (h->vote.fenced)
		h->core.role = FOLLOWER_RETIRED;
}

/* Fills in what the servers that this one can reach would report. */
static size_t
canvass(unsigned self, struct takeover_peer *peers, struct follower_position *p)
{
	const struct state	*s;
	struct host		*h;
	size_t			 n = 0;

	EACH(i, ALL) {
		h = &w->host[i];
		s = h->follows ? &h->copy : &h->files;
		h->vote.tail = h->core.log.tail;
		peers[i] = (struct takeover_peer){ .address = addresses[i],
		    .kind = TAKEOVER_SILENT, .gone = true, .vote = h->vote };
		if (i == self || !reaches(self, i))
			continue;
		peers[i].kind = h->follows ? TAKEOVER_STANDBY : TAKEOVER_CONSUL;
		if (!h->follows && h->leader != NOBODY)
			peers[i].leader = addresses[h->leader];
		if (!h->vote.fenced)
			p[n++] = (struct follower_position){ ids[i],
			    addresses[i],
			    peers[i].leader, term_at(s, s->n), s->n,
			    !h->follows, false };
	}
	return n;
}

static void
found(unsigned i)
{
	require(w->founder == NOBODY, "there are two founders");
	require(extends(&w->host[i].copy, &w->committed),
	    "the founder lacks a committed entry");
	w->founder = i;
	w->imported = w->host[i].copy;
	totals.takeovers++;
}

static void
follower_tick(unsigned i)
{
	struct host			*h = &w->host[i];
	struct takeover_peer		 peers[HOSTS];
	struct follower_position	 p[HOSTS];
	size_t				 n = canvass(i, peers, p);
	struct takeover_decision	 d = takeover_decide(&h->vote, peers,
					    HOSTS);
	/* Until the faults end, most runs have data that disco cannot import. */
	bool				 blocked = !w->calm && w->seed % 4 != 0;

	for (size_t k = 0; k < n; k++)
		p[k].welcome = blocked;
	h->vote.ready = d.consul_gone && !blocked &&
	    !follower_hears_leader(&h->core, w->now, FOLLOWER_QUIET_MS);
	if (d.action == TAKEOVER_FENCE) {
		h->vote.fenced = true;
		h->core.role = FOLLOWER_RETIRED;
	} else if (d.action == TAKEOVER_DELEGATE)
		h->vote.successor = ids[d.subject[0] - 'a'];
	else if (d.action == TAKEOVER_FOUND)
		found(i);
	follower_review_size(&h->core, p, n, w->now);
	if (h->copy.n < LOG_MAX - 2)
		caretaker_review(&h->core, p, n, w->now);
	follower_proceed(i);
}

static void
replace(unsigned i)
{
	struct host	*h = &w->host[i];

	h->follows = h->vote.follower = true;
	h->copy = h->files;
	h->copy.vote = h->copy.n > 0 || h->copy.term > 0 ? COPY_VOTE_UNKNOWN :
	    0;
	restart(i);
}

/* The rule cannot judge a configuration that a snapshot has hidden. */
static bool
hides_configuration(const struct host *h)
{
	unsigned	last = conf_index(&h->copy, h->copy.snapshot);

	return last > 0 && conf_index(&h->copy, last - 1) > h->files.n;
}

static void
put_back(unsigned i)
{
	struct host			*h = &w->host[i];
	struct takeover_peer		 peers[HOSTS];
	struct follower_position	 p[HOSTS];
	struct consul_copy		 old;
	size_t				 n = canvass(i, peers, p);

	load_copy(&h->files, &old);
	if (!h->vote.fenced && !hides_configuration(h) &&
	    follower_release_obstacle(&h->core, &old.tail, p, n) == NULL) {
		h->follows = h->vote.follower = false;
		totals.put_back++;
	}
	copy_clear(&old);
	restart(i);
}

/* ---- a Consul server ---- */

static struct consul_request
request_of(unsigned i, enum consul_rpc type, uint64_t index)
{
	const struct state	*s = &w->host[i].files;
	struct consul_request	 q = {
		.type = type, .term = s->term, .index = index,
		.log_term = term_at(s, index)
	};

	memcpy(q.address, addresses[i], sizeof(addresses[i]));
	return q;
}

static void
enter_term(struct host *h, uint64_t term)
{
	h->files.term = term;
	h->files.vote = 0;
	h->role = FOLLOWER;
	h->leader = NOBODY;
}

static void
advance_commit(unsigned i)
{
	struct host	*h = &w->host[i];
	struct state	*s = &h->files, prefix;
	unsigned	 holders;

	h->match[i] = s->n;
	for (unsigned n = s->n; n > h->commit && term_at(s, n) == s->term;
	    n--) {
		holders = 0;
		EACH(k, ALL)
			holders |= h->match[k] >= n ? BIT(k) : 0;
		if (is_majority(holders, conf_of(s).voters))
			h->commit = n;
	}
	prefix = *s;
	prefix.n = h->commit;
	require(extends(&prefix, &w->committed) ||
	    extends(&w->committed, &prefix), "a committed entry has changed");
	if (prefix.n > w->committed.n)
		w->committed = prefix;
	require(w->founder == NOBODY || extends(&w->imported, &w->committed),
	    "Consul has committed after the takeover");
	if ((conf_of(s).voters & BIT(i)) == 0 &&
	    h->commit >= conf_index(s, s->n)) {
		h->role = FOLLOWER;
		h->leader = NOBODY;
	}
}

static void
append(unsigned i, struct entry e)
{
	struct state	*s = &w->host[i].files;

	require(s->n < LOG_MAX, "the log is full");
	e.term = (uint16_t)s->term;
	s->entry[s->n++] = e;
	advance_commit(i);
}

static void
count_vote(unsigned i, unsigned from)
{
	struct host	*h = &w->host[i];

	h->granted |= BIT(from);
	if (!is_majority(h->granted, conf_of(&h->files).voters))
		return;
	note_leader(i, &h->files);
	h->role = LEADER;
	h->leader = i;
	h->timer = w->now + TIMEOUT_MS;
	h->granted = BIT(i);
	EACH(k, ALL) {
		h->next[k] = h->files.n + 1;
		h->match[k] = 0;
	}
	append(i, (struct entry){ .type = CONSUL_NO_OP });
}

static void
stand(unsigned i, bool transfer)
{
	struct host		*h = &w->host[i];
	struct consul_request	 q;

	enter_term(h, h->files.term + 1);
	h->files.vote = i + 1;
	h->role = CANDIDATE;
	h->granted = 0;
	h->timer = w->now + TIMEOUT_MS + rng_below(&w->rng, TIMEOUT_MS);
	q = request_of(i, CONSUL_VOTE, h->files.n);
	q.transfer = transfer;
	EACH(k, conf_of(&h->files).voters & ~BIT(i))
		(void)send_request(i, k, &q);
	count_vote(i, i);
}

static void
replicate(unsigned i, unsigned to)
{
	const struct host	*h = &w->host[i];
	struct consul_request	 q = request_of(i, CONSUL_APPEND,
	    h->next[to] - 1);
	struct log_snapshot	 s;
	struct wbuf		 b = { 0 };

	if (h->next[to] <= h->files.snapshot) {
		s = snapshot_of(&h->files, &b);
		q = request_of(i, CONSUL_SNAPSHOT, s.index);
		q.conf = s.conf;
		q.conf_len = s.conf_len;
		q.conf_index = s.conf_index;
		q.data = s.data;
		q.len = s.data_len;
	} else {
		while (q.index + q.nentries < h->files.n && q.nentries < 3)
			put_entry(&b, &h->files,
			    (unsigned)(q.index + ++q.nentries));
		q.data = b.p;
		q.len = b.len;
		q.commit = h->commit;
	}
	(void)send_request(i, to, &q);
	wb_free(&b);
}

/* Adds, promotes or removes one server, as autopilot and a leave do. */
static void
change_members(unsigned i, unsigned k)
{
	struct host	*h = &w->host[i];
	struct entry	 e = conf_of(&h->files);

	if (h->commit < conf_index(&h->files, h->files.n) ||
	    term_at(&h->files, h->commit) != h->files.term)
		return;
	if ((e.members & BIT(k)) == 0)
		e.members |= (uint8_t)BIT(k);
	else if ((e.voters & BIT(k)) == 0 && h->match[k] >= h->commit &&
	    one_in(2))
		e.voters |= (uint8_t)BIT(k);
	else if (e.voters != BIT(k) && (k == i || one_in(2))) {
		e.members &= (uint8_t)~BIT(k);
		e.voters &= (uint8_t)~BIT(k);
	} else
		return;
	h->match[k] = 0;
	h->next[k] = h->files.n + 1;
	append(i, e);
}

/*
 * A restore is a snapshot that is not committed yet.  It skips some indexes if
 * the backup is ahead of the log.
 */
static void
restore(unsigned i)
{
	struct host	*h = &w->host[i];

	if (h->commit < conf_index(&h->files, h->files.n))
		return;
	do
		append(i, (struct entry){ .command = (uint16_t)++w->commands });
	while (one_in(2));
	h->files.snapshot = h->files.n;
	EACH(k, conf_of(&h->files).members)
		if (w->host[k].follows && !one_in(4)) {
			replicate(i, k);
			restart(i);
			return;
		}
}

/* Some runs keep all five voters, so that three can outvote a restore. */
static void
administer(unsigned i)
{
	if (w->seed % 8 == 3 || (w->seed % 3 == 0 && one_in(2)))
		restore(i);
	else
		change_members(i, rng_below(&w->rng, HOSTS));
}

static void
consul_tick(unsigned i)
{
	struct host	*h = &w->host[i];
	struct entry	 conf = conf_of(&h->files);

	if (w->now >= h->timer && h->role == LEADER) {
		/* A leader needs a lease from a majority. */
		if (!is_majority(h->granted, conf.voters))
			restart(i);
		h->granted = BIT(i);
		h->timer = w->now + TIMEOUT_MS;
	} else if (w->now >= h->timer) {
		h->leader = NOBODY;
		if ((conf.voters & BIT(i)) != 0)
			stand(i, false);
	}
	if (h->role != LEADER)
		return;
	EACH(k, conf.members & ~BIT(i))
		replicate(i, k);
	if (h->files.n < LOG_MAX / 2 && one_in(10))
		append(i, (struct entry){ .command = (uint16_t)++w->commands });
	else if (h->files.n < LOG_MAX / 2 && !w->calm && one_in(15))
		administer(i);
	else if (one_in(40) && h->commit >= h->files.snapshot)
		h->files.snapshot = h->files.compacted = h->commit;
}

/* Unlike Consul, the model can undo a restore. */
static void
consul_truncate(struct state *s, unsigned n)
{
	s->n = n;
	s->snapshot = s->compacted;
}

static bool
consul_store(struct state *s, const struct consul_request *q)
{
	struct entry	e;
	struct rbuf	r;

	if (q->type == CONSUL_SNAPSHOT) {
		if (term_at(s, q->index) != q->log_term)
			consul_truncate(s, (unsigned)q->index);
		memcpy(s->entry, q->data, q->len);
		return true;
	}
	if (term_at(s, q->index) != q->log_term)
		return false;
	rb_init(&r, q->data, q->len);
	for (unsigned n = (unsigned)q->index + 1; r.n > 0; n++) {
		e = get_entry(&r);
		if (term_at(s, n) != e.term) {
			s->entry[n - 1] = e;
			consul_truncate(s, n);
		}
	}
	return true;
}

static void
consul_receive(unsigned i, unsigned from, const struct consul_request *q,
    struct consul_response *a)
{
	struct host	*h = &w->host[i];
	struct state	*s = &h->files;
	bool		 vote = q->type == CONSUL_VOTE;

	*a = (struct consul_response){ .term = s->term, .last_index = s->n };
	if (q->type == CONSUL_TIMEOUT_NOW) {
		stand(i, true);
		a->term = 0;
		return;
	}
	if (q->term < s->term ||
	    (vote && !q->transfer && h->leader != NOBODY && h->leader != from))
		return;
	if (q->term > s->term)
		enter_term(h, a->term = q->term);
	if (!vote) {
		h->role = FOLLOWER;
		h->leader = from;
		a->ok = consul_store(s, q);
	} else if ((a->ok = (s->vote == 0 || s->vote == from + 1) &&
	    (q->log_term > term_at(s, s->n) ||
	    (q->log_term == term_at(s, s->n) && q->index >= s->n))))
		s->vote = from + 1;
	if (!vote || a->ok)
		h->timer = w->now + TIMEOUT_MS + rng_below(&w->rng, TIMEOUT_MS);
}

static void
consul_response(unsigned i, unsigned from, const struct consul_request *q,
    const struct consul_response *a)
{
	struct host	*h = &w->host[i];
	unsigned	 last = (unsigned)(q->index + q->nentries);

	/* A deposed leader keeps its term. */
	if (a->term > h->files.term && q->type == CONSUL_VOTE)
		enter_term(h, a->term);
	else if (a->term > h->files.term && h->role == LEADER) {
		h->role = FOLLOWER;
		h->leader = NOBODY;
	}
	if (q->term != h->files.term)
		return;
	if (q->type == CONSUL_VOTE && h->role == CANDIDATE && a->ok)
		count_vote(i, from);
	if (q->type == CONSUL_VOTE || h->role != LEADER)
		return;
	h->granted |= BIT(from);
	if (!a->ok) {
		if (h->next[from] > 1)
			h->next[from]--;
		if (h->next[from] > a->last_index + 1)
			h->next[from] = (unsigned)a->last_index + 1;
		return;
	}
	h->next[from] = last + 1;
	if (h->match[from] < last)
		h->match[from] = last;
	advance_commit(i);
}

/* ---- the runs ---- */

/* Returns false if the request gets no response. */
static bool
serve(struct message *m, const struct consul_request *q)
{
	struct host		*h = &w->host[m->to];
	struct consul_response	 a = { .failed = true };

	if (!h->follows)
		consul_receive(m->to, m->from, q, &a);
	else if (h->core.role == FOLLOWER_RETIRED)
		return false;
	else if (q->type != CONSUL_TIMEOUT_NOW) {
		follower_core_receive(&h->core, q, w->now, &a);
		if (!w->calm && one_in(300)) {
			restart(m->to);
			return false;
		}
		follower_proceed(m->to);
		/* The others must often elect a leader without this restore. */
		if (!w->calm && q->type == CONSUL_SNAPSHOT &&
		    q->index > w->committed.n && !one_in(4))
			h->cut_off = w->host[m->from].cut_off = true;
	}
	consul_response_put(&m->response, q->type, &a);
	return true;
}

static void
deliver(unsigned at)
{
	struct message		 m = w->flying[at];
	struct host		*sender = &w->host[m.from];
	struct consul_request	 q;
	struct consul_response	 a;
	struct rbuf		 r;
	bool			 ok = reaches(m.from, m.to) &&
				    (w->calm || !one_in(20));

	w->flying[at] = w->flying[--w->nflying];
	rb_init(&r, m.request.p, m.request.len);
	consul_request_get(&r, &q);
	require(rb_done(&r), "a request is invalid");
	if (ok && m.response.len == 0 && (ok = serve(&m, &q)) &&
	    w->nflying < FLYING_MAX) {
		w->flying[w->nflying++] = m;
		return;
	}
	rb_init(&r, m.response.p, m.response.len);
	consul_response_get(&r, &a);
	if (m.life == sender->life && sender->follows) {
		caretaker_response(&sender->core, addresses[m.to],
		    q.type == CONSUL_TIMEOUT_NOW ? sender->core.log.term :
		    q.term,
		    ok ? &a : NULL, w->now);
		follower_proceed(m.from);
	} else if (m.life == sender->life && ok)
		consul_response(m.from, m.to, &q, &a);
	wb_free(&m.request);
	wb_free(&m.response);
}

static void
tick(void)
{
	w->now += TICK_MS;
	EACH(i, ALL & ~BIT(w->founder))
		(w->host[i].follows ? follower_tick : consul_tick)(i);
	while (w->nflying > 0 && (w->calm || !one_in(12)))
		deliver(rng_below(&w->rng, w->nflying));
}

static void
disturb(unsigned i)
{
	struct host	*h = &w->host[i];

	if (h->cut_off && one_in(8))
		h->cut_off = false;
	else if (one_in(h->role == LEADER ? 25 : 50))
		h->cut_off = true;
	else if (one_in(h->role == LEADER ? 20 : 60))
		restart(i);
	else if (!h->follows && one_in(60))
		replace(i);
	else if (h->follows && one_in(40))
		put_back(i);
}

/* Consul alone cannot elect a leader either, if it needs that server's vote. */
static bool
has_half_left(unsigned i)
{
	const struct host	*h = &w->host[i];
	const struct state	*s = h->follows ? &h->copy : &h->files;

	return conf_index(s, s->n) > w->committed.n &&
	    (conf_of(s).voters & BIT(i)) == 0;
}

/* A voter that was put back and replaced again at once may have no log. */
static bool
has_empty_voter(void)
{
	EACH(i, ALL)
		EACH(k, conf_of(&w->host[i].copy).voters)
			if (w->host[k].follows && w->host[k].copy.n == 0)
				return true;
	return false;
}

/* The operator finishes a takeover that has begun, or a failed leave. */
static void
calm_down(void)
{
	unsigned	commit = w->committed.n, consul = 0;
	bool		begun = false;

	w->calm = true;
	EACH(i, ALL) {
		w->host[i].cut_off = false;
		if (!w->host[i].follows)
			restart(i);
	}
	for (unsigned t = 0; w->founder == NOBODY && w->committed.n == commit;
	    t++) {
		if (t == CALM_TICKS && has_empty_voter())
			return;
		require(t < CALM_TICKS, "there is no leader after the faults");
		tick();
		EACH(i, ALL) {
			begun |= w->host[i].vote.fenced || has_half_left(i);
			consul |= w->host[i].follows ? 0 : BIT(i);
		}
		EACH(i, begun && t == CALM_TICKS / 2 ? consul : 0)
			replace(i);
	}
}

static void
run(uint64_t seed)
{
	unsigned	servers = BIT(2 + seed % (HOSTS - 1)) - 1;

	w = xcalloc(1, sizeof(*w));
	w->seed = seed;
	w->now = 1;
	w->founder = NOBODY;
	rng_seed(&w->rng, seed * 7);
	EACH(i, ALL) {
		w->host[i].vote.id = ids[i];
		if ((servers & BIT(i)) != 0)
			w->host[i].files = (struct state){ .n = 1, .term = 1,
			    .entry = { { 1, 0, CONSUL_CONFIGURATION,
			    (uint8_t)servers, (uint8_t)servers, 0 } } };
		restart(i);
	}
	for (unsigned t = 0; t < FAULTY_TICKS; t++) {
		disturb(rng_below(&w->rng, HOSTS));
		tick();
	}
	calm_down();
	while (w->nflying > 0) {
		wb_free(&w->flying[--w->nflying].request);
		wb_free(&w->flying[w->nflying].response);
	}
	EACH(i, ALL)
		follower_core_clear(&w->host[i].core);
	free(w);
}

static uint64_t
setting(const char *name, uint64_t fallback)
{
	const char	*text = getenv(name);

	return str_empty(text) ? fallback : strtoull(text, NULL, 10);
}

START_TEST(no_committed_entry_is_lost)
{
	uint64_t	first = setting("SEED", 1), runs = setting("RUNS", 400);

	for (uint64_t seed = first; seed < first + runs; seed++)
		run(seed);
	printf("# %u handovers, %u promotions, %u snapshots, %u servers put "
	    "back, %u takeovers\n", totals.handovers, totals.promotions,
	    totals.snapshots, totals.put_back, totals.takeovers);
	printf("# %u failed restores undone\n", totals.rewinds);
	fflush(stdout);
	ck_assert(runs < 100 || totals.rewinds > 0);
	ck_assert(runs < 100 || (totals.handovers > 0 && totals.promotions >
	    0 &&
	    totals.snapshots > 0 && totals.put_back > 0 && totals.takeovers >
	    0));
}
END_TEST

UNIT_MAIN("catalogd_follower_sim",
    no_committed_entry_is_lost)
