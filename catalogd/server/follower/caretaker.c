/*
 * The caretaker: a follower that wins an election only to hand the leadership to
 * a Consul server, its heir.  See core.h.
 *
 * It copies its log to the voters and to the heir, and sends TimeoutNow once the
 * heir and a majority have all of it.  It never reports an entry as committed.
 * If the heir has no vote, it first appends a no-op, and when a majority has
 * that, a configuration in which the heir votes.  The no-op also replaces the
 * entries of an heir that is ahead.
 */
#include <bsd/string.h>

#include <string.h>
#include <strings.h>

#include "catalogd/server/follower/core.h"
#include "common/base/util.h"

#define STAND_MS	500	/* the longest random wait before standing */
#define RETRY_MS	250	/* after a failed request */
#define ELECTION_MIN_MS	1000
#define PATIENCE	5	/* heartbeat timeouts, for two elections */
#define BATCH_ENTRIES	64
#define BATCH_BYTES	(4u << 20)
#define BYTES_PER_MS	256	/* the slowest transfer that is waited for */

static bool
is_voter(const struct follower_core *f, const char *id)
{
	const struct raft_server	*s = tail_find(&f->log.tail, id);

	return s != NULL && s->voter;
}

/* Returns true if most voters have voted for this server, or have its log. */
static bool
has_majority(const struct follower_core *f)
{
	const struct caretaker_peer	*p;
	size_t				 n = is_voter(f, f->id);

	for (size_t i = 0; i < f->caretaker.n; i++) {
		p = &f->caretaker.peer[i];
		n += is_voter(f, p->id) && (f->role == FOLLOWER_CANDIDATE ?
		    p->granted : p->match == f->log.tail.index);
	}
	return 2 * n > tail_count_voters(&f->log.tail);
}

static bool
is_replicated(const struct follower_core *f)
{
	return f->caretaker.peer[0].match == f->log.tail.index &&
	    has_majority(f);
}

static void
step_down(struct follower_core *f, uint64_t now)
{
	f->role = FOLLOWER_FOLLOWING;
	f->caretaker.stand_ms = now + 1 + rng_below(&f->rng, STAND_MS);
}

/* ---- the only entries that a follower creates ---- */

static void
append_own(struct follower_core *f, uint64_t type, const struct wbuf *data)
{
	const struct consul_record	x = {
		.index = f->log.tail.index + 1, .term = f->log.term,
		.type = type, .data = data->p, .len = data->len
	};

	copy_append(&f->log, &x);
	f->writes.first = x.index;
}

static void
promote_heir(struct follower_core *f)
{
	const struct caretaker_peer	*heir = &f->caretaker.peer[0];
	const struct raft_server	*s, *listed;
	struct raft_server_vec		 servers = { 0 };
	struct wbuf			 w;

	for (size_t i = 0; i < f->log.tail.servers.n; i++) {
		s = &f->log.tail.servers.item[i];
		if (strcasecmp(s->id, heir->id) != 0)
			(void)consul_servers_add(&servers, s->id, s->address,
			    s->voter);
	}
	/* A new address may still be listed for another server. */
	listed = tail_find(&f->log.tail, heir->id);
	(void)consul_servers_add(&servers, heir->id,
	    listed != NULL ? listed->address : heir->address, true);
	wb_init(&w, 0);
	consul_servers_encode(&servers, &w);
	append_own(f, CONSUL_CONFIGURATION, &w);
	wb_free(&w);
	consul_servers_clear(&servers);
}

/* Takes the step that the last response has made possible. */
static void
advance(struct follower_core *f, uint64_t now)
{
	const struct wbuf	nothing = { 0 };
	bool			heir_votes;

	heir_votes = is_voter(f, f->caretaker.peer[0].id);
	if (f->role == FOLLOWER_CANDIDATE && has_majority(f)) {
		f->role = FOLLOWER_CARETAKER;
		f->caretaker.deadline_ms = now + f->timeout_ms;
		if (f->caretaker.needs_no_op)
			append_own(f, CONSUL_NO_OP, &nothing);
	} else if (f->role == FOLLOWER_CARETAKER && !heir_votes &&
	    is_replicated(f))
		promote_heir(f);
}

/* ---- standing for election ---- */

/* A leader that has removed itself is still reported for some seconds. */
static bool
reports_leader(const struct follower_core *f, const struct follower_position *p)
{
	if (str_empty(p->leader))
		return false;
	return strcmp(p->leader, f->leader) != 0 ||
	    strcmp(p->leader, p->address) == 0 ||
	    tail_at(&f->log.tail, p->leader) != NULL;
}

/* Returns 0 for a server that cannot be the heir, and more for a better one. */
static int
rank(const struct follower_core *f, const struct follower_position *p)
{
	const struct consul_tail	*tail = &f->log.tail;
	const struct raft_server	*s;

	if (!p->consul)
		return 0;
	s = follower_find_server(f, p->id, p->address);
	if (s != NULL && strcasecmp(s->id, f->id) != 0)
		return s->voter ? 3 : 2;
	return p->welcome && s == NULL && !str_empty(p->id) &&
	    tail_at(tail, p->address) == NULL &&
	    tail->servers.n < TAKEOVER_SERVERS_MAX;
}

static bool
has_leader(const struct follower_core *f, const struct follower_position *p,
    size_t n, uint64_t now)
{
	for (size_t i = 0; i < n; i++)
		if (p[i].consul && reports_leader(f, &p[i]))
			return true;
	return follower_hears_leader(f, now, FOLLOWER_QUIET_MS);
}

/*
 * Returns NULL while a Consul voter can be expected to win unaided.  One that
 * has stored its own removal never stands.
 */
static const struct follower_position *
choose_heir(const struct follower_core *f, const struct follower_position *p,
    size_t n, uint64_t now)
{
	const struct follower_position	*heir = NULL;
	int				 best = 0, r;

	for (size_t i = 0; i < n; i++) {
		r = rank(f, &p[i]);
		if (r == 3 && now < f->caretaker.patience_ms &&
		    follower_compare(f, p[i].term, p[i].index) >= 0)
			return NULL;
		if (r > best || (r == best && heir != NULL &&
		    p[i].index > heir->index)) {
			best = r;
			heir = &p[i];
		}
	}
	return heir;
}

static void
add_peer(struct follower_core *f, const char *id, const char *address,
    uint64_t last)
{
	struct caretaker_peer	*p = &f->caretaker.peer[f->caretaker.n++];

	if (last > f->log.tail.index)
		last = f->log.tail.index;
	*p = (struct caretaker_peer){ .next = last + 1 };
	(void)strlcpy(p->id, id, sizeof(p->id));
	(void)strlcpy(p->address, address, sizeof(p->address));
}

/*
 * Returns a server's current address.  Returns NULL if another server has taken
 * its last known one, because that server's vote would then count twice.
 */
static const char *
locate(const struct follower_core *f, const struct raft_server *s,
    const struct follower_position *p, size_t n)
{
	const struct follower_position	*at;

	if ((at = follower_find_position(f, s, p, n)) != NULL)
		return at->address;
	for (size_t i = 0; i < n; i++)
		if (strcmp(p[i].address, s->address) == 0)
			return NULL;
	return strcmp(s->address, f->address) != 0 ? s->address : NULL;
}

static void
stand(struct follower_core *f, const struct follower_position *heir,
    const struct follower_position *p, size_t n, uint64_t now)
{
	const struct consul_tail	*tail = &f->log.tail;
	const struct raft_server	*s, *own;
	const char			*address;

	own = follower_find_server(f, heir->id, heir->address);
	follower_enter_term(f, f->log.term + 1);
	f->log.vote = follower_vote_for(f->address);
	f->role = FOLLOWER_CANDIDATE;
	f->caretaker.deadline_ms = now + ELECTION_MIN_MS + f->timeout_ms / 4;
	f->caretaker.n = 0;
	f->caretaker.patience_ms = now + PATIENCE * f->timeout_ms;
	f->caretaker.needs_no_op = own == NULL || !own->voter ||
	    follower_compare(f, heir->term, heir->index) > 0;
	f->outdated.step = OUTDATED_NONE;
	add_peer(f, own != NULL ? own->id : heir->id, heir->address,
	    heir->index);
	for (size_t i = 0; i < tail->servers.n; i++) {
		s = &tail->servers.item[i];
		if (s->voter && s != own && strcasecmp(s->id, f->id) != 0 &&
		    (address = locate(f, s, p, n)) != NULL)
			add_peer(f, s->id, address, tail->index);
	}
	advance(f, now);
}

void
caretaker_review(struct follower_core *f, const struct follower_position *p,
    size_t n, uint64_t now)
{
	struct caretaker		*c = &f->caretaker;
	const struct follower_position	*heir = NULL;

	if (f->role != FOLLOWER_FOLLOWING) {
		if (f->role != FOLLOWER_RETIRED && now >= c->deadline_ms)
			step_down(f, now);
		return;
	}
	if (c->patience_ms == 0 || has_leader(f, p, n, now))
		c->patience_ms = now + PATIENCE * f->timeout_ms;
	else if (is_voter(f, f->id))
		heir = choose_heir(f, p, n, now);
	if (now < c->stand_ms)
		return;
	if (heir == NULL)
		c->stand_ms = 0;
	else if (c->stand_ms == 0)
		step_down(f, now);
	else {
		c->stand_ms = 0;
		stand(f, heir, p, n, now);
	}
}

/* ---- a leader of an older term ---- */

/*
 * A Consul server raises its term while it leaves, and a follower inherits that
 * term.  A leader that meets it steps down, but gains only one term with each
 * election.  So it gets the term in a vote request that cannot win, and then
 * TimeoutNow.
 */
void
caretaker_note_outdated(struct follower_core *f, const char *address,
    uint64_t now)
{
	struct outdated_leader	*o = &f->outdated;

	if (f->role != FOLLOWER_FOLLOWING || f->leader[0] != '\0' ||
	    now < o->again_ms)
		return;
	(void)strlcpy(o->address, address, sizeof(o->address));
	o->step = OUTDATED_NEEDS_TERM;
	o->again_ms = now + f->timeout_ms;
}

static const char *
update_outdated(struct follower_core *f, struct consul_request *q)
{
	struct outdated_leader	*o = &f->outdated;
	bool			 first = o->step == OUTDATED_NEEDS_TERM;

	if (f->leader[0] != '\0')
		o->step = OUTDATED_NONE;
	if (o->step == OUTDATED_NONE || o->step == OUTDATED_CALLED)
		return NULL;
	follower_make_request(f, first ? CONSUL_VOTE : CONSUL_TIMEOUT_NOW, q);
	q->transfer = true;
	o->step = first ? OUTDATED_CALLED : OUTDATED_NONE;
	return o->address;
}

/* ---- requests and responses ---- */

static void
make_snapshot(struct follower_core *f, uint64_t now, struct consul_request *q)
{
	const struct log_snapshot	*s = &f->log.snapshot;

	follower_make_request(f, CONSUL_SNAPSHOT, q);
	q->index = s->index;
	q->log_term = s->term;
	q->conf = s->conf;
	q->conf_len = s->conf_len;
	q->conf_index = s->conf_index;
	q->data = s->data;
	q->len = s->data_len;
	f->caretaker.deadline_ms = now + f->timeout_ms + q->len / BYTES_PER_MS;
}

static void
make_append(const struct follower_core *f, uint64_t next,
    struct consul_request *q, struct wbuf *room)
{
	const struct log_entry	*e;

	follower_make_request(f, CONSUL_APPEND, q);
	q->index = next - 1;
	q->log_term = copy_term(&f->log, q->index);
	wb_reset(room);
	while (q->nentries < BATCH_ENTRIES && room->len < BATCH_BYTES &&
	    (e = copy_entry(&f->log, next + q->nentries)) != NULL) {
		wb_bytes(room, e->p, e->len);
		q->nentries++;
	}
	q->data = room->p;
	q->len = room->len;
}

/* Returns false if this peer needs no request. */
static bool
make_request(struct follower_core *f, const struct caretaker_peer *p,
    uint64_t now, struct consul_request *q, struct wbuf *room)
{
	if (f->role == FOLLOWER_CANDIDATE) {
		follower_make_request(f, CONSUL_VOTE, q);
		q->index = f->log.tail.index;
		q->log_term = f->log.tail.term;
		q->transfer = true;
		return !p->granted && is_voter(f, p->id);
	}
	if (p->match == f->log.tail.index) {
		follower_make_request(f, CONSUL_TIMEOUT_NOW, q);
		return p == &f->caretaker.peer[0] && is_replicated(f);
	}
	if (p->next <= f->log.snapshot.index)
		make_snapshot(f, now, q);
	else
		make_append(f, p->next, q, room);
	return true;
}

const char *
caretaker_next(struct follower_core *f, uint64_t now, struct consul_request *q,
    struct wbuf *room)
{
	struct caretaker_peer	*p;

	if (f->role == FOLLOWER_FOLLOWING)
		return update_outdated(f, q);
	if (f->role == FOLLOWER_RETIRED)
		return NULL;
	for (size_t i = 0; i < f->caretaker.n; i++) {
		p = &f->caretaker.peer[i];
		if (p->pending || now < p->retry_ms ||
		    !make_request(f, p, now, q, room))
			continue;
		p->pending = true;
		p->sent = q->type;
		p->sent_index = q->index + q->nentries;
		return p->address;
	}
	return NULL;
}

static void
on_replicated(struct follower_core *f, struct caretaker_peer *p,
    const struct consul_response *a, uint64_t now)
{
	if (a->ok) {
		p->match = p->sent_index;
		p->next = p->match + 1;
	} else if (p->sent == CONSUL_APPEND && p->next > 1)
		p->next = a->last_index + 1 < p->next ? a->last_index + 1 :
		    p->next - 1;
	else {
		p->retry_ms = now + RETRY_MS;
		return;
	}
	if (f->caretaker.deadline_ms < now + f->timeout_ms)
		f->caretaker.deadline_ms = now + f->timeout_ms;
}

void
caretaker_response(struct follower_core *f, const char *address, uint64_t term,
    const struct consul_response *a, uint64_t now)
{
	struct caretaker_peer	*p = f->caretaker.peer;
	struct caretaker_peer	*end = p + f->caretaker.n;

	if (f->outdated.step == OUTDATED_CALLED &&
	    strcmp(address, f->outdated.address) == 0) {
		f->outdated.step = a != NULL && a->term == f->log.term ?
		    OUTDATED_MAY_STAND : OUTDATED_NONE;
		return;
	}
	if (term != f->log.term ||
	    (f->role != FOLLOWER_CANDIDATE && f->role != FOLLOWER_CARETAKER))
		return;
	while (p < end && (!p->pending || strcmp(p->address, address) != 0))
		p++;
	if (p == end)
		return;
	p->pending = false;
	if (a != NULL && a->term > f->log.term) {
		follower_enter_term(f, a->term);
		step_down(f, now);
	} else if (a == NULL || a->failed || (p->sent == CONSUL_VOTE &&
	    !a->ok && f->role == FOLLOWER_CANDIDATE))
		p->retry_ms = now + RETRY_MS;
	else if (p->sent == CONSUL_TIMEOUT_NOW)
		step_down(f, now);
	else if (p->sent == CONSUL_VOTE)
		p->granted = a->ok;
	else
		on_replicated(f, p, a, now);
	advance(f, now);
}
