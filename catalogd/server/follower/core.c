/*
 * The rules of a follower in Consul's Raft.  See core.h.
 */
#include <bsd/string.h>

#include <string.h>
#include <strings.h>

#include "catalogd/server/follower/core.h"
#include "common/base/crc64.h"
#include "common/base/util.h"

#define REFUSE_MS	2000	/* The leader has not begun to send by then. */
#define ASK_AGAIN_MS	60000	/* It doubles while the log stays long. */
#define DOUBLINGS_MAX	4
/* A voter that is this close to the follower counts as current. */
#define TRAILING_MAX	1000

void
follower_core_init(struct follower_core *f, const char *id, const char *address,
    uint64_t timeout_ms, struct consul_copy *log, uint64_t seed)
{
	*f = (struct follower_core){
		.id = id, .address = address, .timeout_ms = timeout_ms,
		.entries_max = FOLLOWER_ENTRIES_MAX, .log = *log,
		.commit = log->snapshot.index
	};
	memset(log, 0, sizeof(*log));
	rng_seed(&f->rng, seed);
}

static void
drop_spare(struct follower_core *f)
{
	f->rewinding = false;
	copy_clear(&f->spare);
}

void
follower_core_clear(struct follower_core *f)
{
	drop_spare(f);
	copy_clear(&f->log);
}

uint64_t
follower_vote_for(const char *address)
{
	return crc64_ecma((const uint8_t *)address, strlen(address)) | 1;
}

int
follower_compare(const struct follower_core *f, uint64_t term, uint64_t index)
{
	const struct consul_tail	*own = &f->log.tail;

	if (term != own->term)
		return term > own->term ? 1 : -1;
	return (index > own->index) - (index < own->index);
}

const struct raft_server *
follower_find_server(const struct follower_core *f, const char *id,
    const char *address)
{
	return str_empty(id) ? tail_at(&f->log.tail, address) :
	    tail_find(&f->log.tail, id);
}

const struct follower_position *
follower_find_position(const struct follower_core *f,
    const struct raft_server *s, const struct follower_position *p, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (follower_find_server(f, p[i].id, p[i].address) == s)
			return &p[i];
	return NULL;
}

bool
follower_hears_leader(const struct follower_core *f, uint64_t now, uint64_t ms)
{
	return f->leader[0] != '\0' && f->contact_ms != 0 &&
	    now - f->contact_ms < ms;
}

void
follower_enter_term(struct follower_core *f, uint64_t term)
{
	f->log.term = term;
	f->log.vote = 0;
	f->writes.term = true;
	f->role = FOLLOWER_FOLLOWING;
	f->leader[0] = '\0';
	f->refuse_ms = 0;
	drop_spare(f);
}

void
follower_make_request(const struct follower_core *f, enum consul_rpc type,
    struct consul_request *q)
{
	*q = (struct consul_request){ .type = type, .term = f->log.term };
	(void)strlcpy(q->id, f->id, sizeof(q->id));
	(void)strlcpy(q->address, f->address, sizeof(q->address));
}

/* ---- the snapshot of a restore that has failed ---- */

/* Returns true if no log can have both this entry and the snapshot's last. */
static bool
refutes_snapshot(const struct follower_core *f, uint64_t index, uint64_t term)
{
	const struct log_snapshot	*s = &f->log.snapshot;

	return index != 0 && (index == s->index ? term != s->term :
	    index < s->index && term > s->term);
}

/*
 * The snapshot also stands for committed entries.  They all precede the
 * conflict, so the spare log must reach that before it replaces the snapshot.
 */
static void
review_spare(struct follower_core *f)
{
	struct consul_copy	old = f->log;

	if (refutes_snapshot(f, f->spare.tail.index, f->spare.tail.term)) {
		f->log = f->spare;
		f->log.term = old.term;
		f->log.vote = old.vote;
		f->log.origin = old.origin;
		f->writes.rewound = f->log.tail.index;
		f->commit = f->log.snapshot.index;
		f->spare = old;
	} else if (f->spare.tail.index < old.snapshot.index)
		return;
	drop_spare(f);
}

/* ---- requests of a leader ---- */

/* Returns false if the request comes from a deposed leader. */
static bool
accept_leader(struct follower_core *f, const struct consul_request *q,
    uint64_t now)
{
	if (q->term < f->log.term) {
		caretaker_note_outdated(f, q->address, now);
		return false;
	}
	if (q->term > f->log.term)
		follower_enter_term(f, q->term);
	f->role = FOLLOWER_FOLLOWING;
	(void)strlcpy(f->leader, q->address, sizeof(f->leader));
	f->contact_ms = now;
	return true;
}

bool
follower_is_heartbeat(const struct follower_core *f,
    const struct consul_request *q)
{
	return q->type == CONSUL_APPEND && q->term == f->log.term &&
	    q->index == 0 && q->nentries == 0;
}

/* Returns the log that takes the leader's entries. */
static struct consul_copy *
target_log(struct follower_core *f)
{
	return f->rewinding ? &f->spare : &f->log;
}

/*
 * An entry within the snapshot counts as present unless it proves a conflict.
 * A leader that lacks the snapshot commits nothing with that answer, because
 * every entry of its own term is such a proof.
 */
static bool
match_entry(struct follower_core *f, uint64_t index, uint64_t term)
{
	const struct consul_copy	*c;

	f->rewinding |= refutes_snapshot(f, index, term);
	c = target_log(f);
	return index <= c->snapshot.index ||
	    (index <= c->tail.index && copy_term(c, index) == term);
}

/* Returns false if the leader must begin at an earlier index. */
static bool
store_entries(struct follower_core *f, const struct consul_request *q)
{
	struct consul_record	x;
	struct rbuf		r;
	uint64_t		known = q->index + q->nentries;

	rb_init(&r, q->data, q->len);
	for (size_t i = 0; i < q->nentries; i++) {
		consul_record_get(&r, &x);
		if (match_entry(f, x.index, x.term))
			continue;
		if (x.index > target_log(f)->tail.index + 1)
			return false;
		copy_append(target_log(f), &x);
		if (f->rewinding)
			review_spare(f);
		else if (f->writes.first == 0)
			f->writes.first = x.index;
	}
	if (q->commit < known)
		known = q->commit;
	if (known > f->commit)
		f->commit = known;
	return true;
}

static void
on_append(struct follower_core *f, const struct consul_request *q, uint64_t now,
    struct consul_response *a)
{
	a->last_index = f->log.tail.index;
	if (!accept_leader(f, q, now))
		return;
	if (f->first_commit == 0)
		f->first_commit = q->commit;
	/* The leader still has its first entry, and will send no snapshot. */
	if (q->index == 0 && q->nentries > 0)
		f->refuse_ms = 0;
	a->no_backoff = true;
	if (q->index > 0 && now < f->refuse_ms)
		a->last_index = 0;
	else {
		a->ok = match_entry(f, q->index, q->log_term) &&
		    store_entries(f, q);
		a->last_index = target_log(f)->tail.index;
	}
}

static void
on_snapshot(struct follower_core *f, const struct consul_request *q,
    uint64_t now, struct consul_response *a)
{
	const struct log_snapshot	s = {
		.index = q->index, .term = q->log_term, .conf = q->conf,
		.conf_len = q->conf_len, .conf_index = q->conf_index,
		.data = q->data, .data_len = q->len
	};

	if (!(a->ok = accept_leader(f, q, now)))
		return;
	f->refuse_ms = 0;
	if (s.index <= f->log.snapshot.index) {
		if (!match_entry(f, s.index, s.term)) {
			(void)copy_set_snapshot(&f->spare, &s);
			review_spare(f);
		}
		return;
	}
	drop_spare(f);
	if (copy_set_snapshot(&f->log, &s))
		f->writes.compacted = true;
	else
		f->writes.replaced = true;
	if (s.index > f->commit)
		f->commit = s.index;
}

/* ---- requests of a candidate ---- */

/* A newer log may have promoted the candidate. */
static bool
is_eligible(const struct follower_core *f, const struct consul_request *q)
{
	const struct raft_server	*s;

	s = follower_find_server(f, q->id, q->address);
	return (s != NULL && s->voter) ||
	    follower_compare(f, q->log_term, q->index) > 0;
}

static void
on_vote(struct follower_core *f, const struct consul_request *q, uint64_t now,
    struct consul_response *a)
{
	uint64_t	vote = follower_vote_for(q->address);
	bool		current;

	current = follower_compare(f, q->log_term, q->index) >= 0;
	if (q->term < f->log.term || !is_eligible(f, q))
		return;
	/* A candidate has waited for a whole timeout. */
	if (!q->transfer && follower_hears_leader(f, now, f->timeout_ms / 2) &&
	    strcmp(f->leader, q->address) != 0)
		return;
	if (q->type == CONSUL_PRE_VOTE) {
		a->ok = current;
		return;
	}
	if (q->term > f->log.term)
		follower_enter_term(f, q->term);
	if (!current || (f->log.vote != 0 && f->log.vote != vote))
		return;
	f->writes.term |= f->log.vote != vote;
	f->log.vote = vote;
	f->caretaker.stand_ms = now + f->timeout_ms;
	a->ok = true;
}

void
follower_core_receive(struct follower_core *f, const struct consul_request *q,
    uint64_t now, struct consul_response *a)
{
	memset(a, 0, sizeof(*a));
	if (q->type == CONSUL_APPEND)
		on_append(f, q, now, a);
	else if (q->type == CONSUL_SNAPSHOT)
		on_snapshot(f, q, now, a);
	else
		on_vote(f, q, now, a);
	a->term = q->type == CONSUL_PRE_VOTE && a->ok ? q->term : f->log.term;
}

/* ---- questions about the other servers ---- */

/* Returns true if every other voter has reported at least this log. */
static bool
voters_have(const struct follower_core *f, const struct follower_position *p,
    size_t n, uint64_t term, uint64_t index)
{
	const struct raft_server	*s;
	const struct follower_position	*at;

	for (size_t i = 0; i < f->log.tail.servers.n; i++) {
		s = &f->log.tail.servers.item[i];
		if (!s->voter || strcasecmp(s->id, f->id) == 0)
			continue;
		at = follower_find_position(f, s, p, n);
		if (at == NULL || at->term < term ||
		    (at->term == term && at->index < index))
			return false;
	}
	return true;
}

void
follower_review_size(struct follower_core *f, const struct follower_position *p,
    size_t n, uint64_t now)
{
	const struct consul_tail	*tail = &f->log.tail;

	if (f->log.n < f->entries_max && f->log.bytes < FOLLOWER_BYTES_MAX) {
		f->ask_ms = f->asked = 0;
		return;
	}
	/* Several followers reach the limit at the same moment. */
	if (f->ask_ms == 0)
		f->ask_ms = now +
		    rng_below(&f->rng, (uint32_t)f->timeout_ms * 4);
	if (now < f->ask_ms ||
	    !follower_hears_leader(f, now, FOLLOWER_QUIET_MS))
		return;
	/* A voter that stays away must not let the log grow without end. */
	if (f->log.n < 2 * f->entries_max &&
	    f->log.bytes < 2 * (uint64_t)FOLLOWER_BYTES_MAX &&
	    !voters_have(f, p, n, tail->term, tail->index > TRAILING_MAX ?
	    tail->index - TRAILING_MAX : 0))
		return;
	f->refuse_ms = now + REFUSE_MS;
	f->ask_ms = now + ((uint64_t)ASK_AGAIN_MS << f->asked) +
	    rng_below(&f->rng, ASK_AGAIN_MS);
	if (f->asked < DOUBLINGS_MAX)
		f->asked++;
}

const struct follower_position *
follower_pick_successor(const struct follower_core *f,
    const struct follower_position *p, size_t n)
{
	const struct raft_server	*s;

	for (size_t i = 0; i < n; i++) {
		s = follower_find_server(f, p[i].id, p[i].address);
		if (p[i].consul && s != NULL && s->voter &&
		    strcmp(p[i].address, f->leader) != 0 &&
		    follower_compare(f, p[i].term, p[i].index) >= 0)
			return &p[i];
	}
	return NULL;
}

/* Returns the number of voters in a log that are other voters here too. */
static size_t
count_shared_voters(const struct follower_core *f, const struct consul_tail *t)
{
	const struct raft_server	*s, *here;
	size_t				 n = 0;

	for (size_t i = 0; i < t->servers.n; i++) {
		s = &t->servers.item[i];
		here = tail_find(&f->log.tail, s->id);
		n += s->voter && here != NULL && here->voter &&
		    strcasecmp(s->id, f->id) != 0;
	}
	return n;
}

/* Returns true if the voters that are not shared are a majority. */
static bool
is_outvoted(const struct follower_core *f, const struct consul_tail *t)
{
	return 2 * count_shared_voters(f, t) < tail_count_voters(t);
}

/*
 * Checks the configurations that Consul has missed.  It passes through them when
 * it catches up, and a removed server may still have one of them.
 */
static bool
was_outvoted(const struct follower_core *f, uint64_t after)
{
	struct consul_tail	t = { 0 };
	bool			found = false;

	for (uint64_t i = f->log.tail.index; !found && i > 0 &&
	    i >= f->log.snapshot.index; i--) {
		if (copy_servers(&f->log, i, &t) && t.conf_index > after)
			found = tail_find(&t, f->id) != NULL &&
			    is_outvoted(f, &t);
	}
	schema_clear(&consul_tail_schema, &t);
	return found;
}

const char *
follower_release_obstacle(const struct follower_core *f,
    const struct consul_tail *old, const struct follower_position *p, size_t n)
{
	const struct consul_tail	*tail = &f->log.tail;

	if (tail->index == 0 && f->log.vote == 0 && old->index == 0)
		return NULL;
	if (count_shared_voters(f, tail) == 0)
		return "no other voter has the log";
	if (is_outvoted(f, old) || was_outvoted(f, old->conf_index))
		return "so many voters have left that an outdated log could "
		    "win an election";
	if (!voters_have(f, p, n, f->log.term, tail->term == f->log.term ?
	    tail->index : 0))
		return "another voter is down or lacks some of this server's "
		    "entries";
	return NULL;
}
