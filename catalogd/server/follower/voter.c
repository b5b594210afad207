/*
 * The I/O around the follower's core.  See voter.h.
 *
 * After the core has changed the log, nothing but heartbeats reaches it, and
 * nothing is sent, until the change is durable.
 */
#include <bsd/string.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/follower/copy_disk.h"
#include "catalogd/server/follower/voter.h"
#include "catalogd/server/follower/links.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define RELAY_MS	600	/* for a Consul voter to catch up */
/* The call that passes a TimeoutNow on has this term, and no other has. */
#define RELAY_TERM	0

struct voter {
	struct voter_env	 env;
	char			*id, *address;
	struct follower_core	 core;
	struct copy_disk	*disk;
	struct links		*links;
	struct consul_tail	 durable;
	bool			 begun;
	uint64_t		 relay_ms;	/* A TimeoutNow waits until then. */
	uint64_t		 logged_term;	/* Its leader was logged. */
};

static void
note_durable(struct voter *f)
{
	schema_clear(&consul_tail_schema, &f->durable);
	schema_copy(&consul_tail_schema, &f->durable, &f->core.log.tail);
}

static void
note_leader(struct voter *f)
{
	const struct follower_core	*core = &f->core;

	if (f->logged_term == core->log.term ||
	    (core->role != FOLLOWER_CARETAKER && core->leader[0] == '\0'))
		return;
	f->logged_term = core->log.term;
	if (core->role == FOLLOWER_CARETAKER)
		log_info("follower: handing the leadership to %s, because no "
		    "Consul server could be elected",
		    core->caretaker.peer[0].address);
	else
		log_info("follower: following the leader %s in term %llu",
		    core->leader, (unsigned long long)core->log.term);
}

/* Call this after each call of the core. */
static void
proceed(struct voter *f)
{
	struct consul_request	 q;
	struct wbuf		 room;
	const char		*to;

	note_leader(f);
	copy_disk_write(f->disk, &f->core.writes);
	if (copy_disk_is_busy(f->disk))
		return;
	wb_init(&room, 0);
	while ((to = caretaker_next(&f->core, ev_now(f->env.ev), &q,
	    &room)) != NULL)
		links_call(f->links, to, &q);
	wb_free(&room);
}

static void
on_durable(void *arg)
{
	struct voter	*f = arg;

	note_durable(f);
	links_resume(f->links);
	proceed(f);
}

/* Consul 1.8 sends only its address, which may be newer than the log. */
static void
receive(struct voter *f, const struct consul_request *q,
    struct consul_response *a)
{
	struct consul_request	 named = *q;
	const char		*id;

	if (q->type == CONSUL_VOTE && q->id[0] == '\0' &&
	    (id = f->env.identify(q->address, f->env.arg)) != NULL)
		(void)strlcpy(named.id, id, sizeof(named.id));
	follower_core_receive(&f->core, &named, ev_now(f->env.ev), a);
}

static enum link_verdict
on_request(const struct consul_request *q, struct consul_response *a, void *arg)
{
	struct voter	*f = arg;
	bool		 busy = copy_disk_is_busy(f->disk);

	if (f->core.role == FOLLOWER_RETIRED)
		return LINK_CLOSE;
	if (!f->begun || (busy && (!copy_disk_has_term(f->disk) ||
	    !follower_is_heartbeat(&f->core, q))))
		return LINK_LATER;
	if (q->type == CONSUL_TIMEOUT_NOW) {
		f->relay_ms = ev_now(f->env.ev) + RELAY_MS;
		f->env.poll(f->env.arg);
		return LINK_RELAY;
	}
	receive(f, q, a);
	proceed(f);
	return !busy && copy_disk_is_busy(f->disk) ? LINK_HOLD : LINK_RESPOND;
}

static bool
on_response(const char *address, enum consul_rpc type, uint64_t term,
    const struct consul_response *a, void *arg)
{
	struct voter	*f = arg;

	if (type == CONSUL_TIMEOUT_NOW && term == RELAY_TERM) {
		links_end_relay(f->links, a != NULL && !a->failed);
		return true;
	}
	if (a != NULL && copy_disk_is_busy(f->disk))
		return false;
	caretaker_response(&f->core, address, term, a, ev_now(f->env.ev));
	proceed(f);
	return true;
}

static void
on_dial(uint32_t id, const char *address, void *arg)
{
	struct voter	*f = arg;

	f->env.dial(id, address, f->env.arg);
}

/* An error makes a leaving leader remove itself, and a false success does not. */
static void
relay_timeout(struct voter *f, const struct follower_position *p, size_t n)
{
	const struct follower_position	*next;
	struct consul_request		 q;

	next = follower_pick_successor(&f->core, p, n);
	if (next == NULL && ev_now(f->env.ev) < f->relay_ms)
		return;
	f->relay_ms = 0;
	if (next == NULL) {
		links_end_relay(f->links, false);
		return;
	}
	log_info("follower: passing a transfer of the leadership on to %s",
	    next->address);
	follower_make_request(&f->core, CONSUL_TIMEOUT_NOW, &q);
	q.term = RELAY_TERM;
	links_call(f->links, next->address, &q);
}

void
voter_review(struct voter *f, const struct follower_position *p, size_t n)
{
	uint64_t	now = ev_now(f->env.ev);

	if (f->relay_ms != 0)
		relay_timeout(f, p, n);
	if (!f->begun)
		return;
	follower_review_size(&f->core, p, n, now);
	if (copy_disk_is_busy(f->disk))
		return;
	caretaker_review(&f->core, p, n, now);
	proceed(f);
}

void
voter_redirect(struct voter *f, const char *address)
{
	struct consul_request	q;

	follower_make_request(&f->core, CONSUL_APPEND, &q);
	q.term++;
	links_call(f->links, address, &q);
}

/* ---- the lifecycle ---- */

struct voter *
voter_open(const struct voter_env *env, struct consul_copy *copy,
    char *err, size_t errlen)
{
	struct copy_disk	*disk;
	struct voter		*f;
	struct links_ops	 ops = {
		.request = on_request, .response = on_response, .dial = on_dial
	};
	struct rng		 rng;

	if ((disk = copy_disk_open(env->dir, env->shown, copy, err,
	    errlen)) == NULL) {
		copy_clear(copy);
		return NULL;
	}
	ops.arg = f = xcalloc(1, sizeof(*f));
	f->env = *env;
	f->id = xstrdup(env->id);
	f->address = xstrdup(env->address);
	f->disk = disk;
	f->links = links_new(env->ev, &ops);
	rng_seed_os(&rng);
	follower_core_init(&f->core, f->id, f->address, env->timeout_ms, copy,
	    rng_next(&rng));
	copy_disk_start(disk, env->ev, &f->core.log, on_durable, f);
	note_durable(f);
	return f;
}

void
voter_free(struct voter *f)
{
	if (f == NULL)
		return;
	links_free(f->links);
	copy_disk_close(f->disk);
	follower_core_clear(&f->core);
	schema_clear(&consul_tail_schema, &f->durable);
	free(f->id);
	free(f->address);
	free(f);
}

void
voter_begin(struct voter *f)
{
	if (f->begun)
		return;
	f->begun = true;
	links_resume(f->links);
}

void
voter_retire(struct voter *f)
{
	f->core.role = FOLLOWER_RETIRED;
}

bool
voter_is_idle(const struct voter *f)
{
	return !copy_disk_is_busy(f->disk);
}

void
voter_accept(struct voter *f, int fd, const char *from)
{
	links_accept(f->links, fd, from);
}

void
voter_dialed(struct voter *f, uint32_t id, int fd)
{
	links_dialed(f->links, id, fd);
}

/* ---- reports ---- */

const struct follower_core *
voter_state(const struct voter *f)
{
	return &f->core;
}

const struct consul_tail *
voter_tail(const struct voter *f)
{
	return &f->durable;
}

int
voter_disk_error(const struct voter *f)
{
	return copy_disk_error(f->disk);
}

void
voter_last_contact(const struct voter *f, char *text, size_t len)
{
	if (f->core.contact_ms == 0)
		(void)strlcpy(text, "never", len);
	else
		dur_format((int64_t)(ev_now(f->env.ev) - f->core.contact_ms) *
		    NS_PER_MS, text, len);
}

static void
put_number(struct strmap *m, const char *key, uint64_t n)
{
	char	text[24];

	(void)snprintf(text, sizeof(text), "%llu", (unsigned long long)n);
	strmap_put(m, key, text);
}

static void
put_configuration(struct strmap *m, const struct consul_tail *tail)
{
	const struct raft_server	*s;
	struct wbuf			 w;
	char				*text;

	wb_init(&w, 0);
	wb_str(&w, "[");
	for (size_t i = 0; i < tail->servers.n; i++) {
		s = &tail->servers.item[i];
		wb_printf(&w, "%s{Suffrage:%s ID:%s Address:%s}",
		    i > 0 ? " " : "", s->voter ? "Voter" : "Nonvoter", s->id,
		    s->address);
	}
	wb_str(&w, "]");
	text = wb_detach_str(&w);
	strmap_put(m, "raft.latest_configuration", text);
	free(text);
	put_number(m, "raft.latest_configuration_index", tail->conf_index);
}

bool
voter_knows_leader(const struct voter *f)
{
	return follower_hears_leader(&f->core, ev_now(f->env.ev),
	    f->core.timeout_ms);
}

void
voter_metrics(const struct voter *f, struct strmap *m)
{
	put_number(m, "raft.has_leader", voter_knows_leader(f));
	put_number(m, "raft.last_index", f->core.log.tail.index);
	put_number(m, "server.isLeader", 0);
	if (voter_knows_leader(f))
		return;
	put_number(m, "autopilot.healthy", 0);
	put_number(m, "autopilot.failure_tolerance", 0);
}

/* A follower applies nothing, so a committed entry counts as applied. */
void
voter_stats(const struct voter *f, struct strmap *m)
{
	const struct follower_core	*core = &f->core;
	const struct consul_copy	*log = &core->log;
	size_t				 voters = tail_count_voters(&log->tail);
	char				 text[32];

	strmap_put(m, "consul.server", "true");
	strmap_put(m, "consul.bootstrap", "false");
	strmap_put(m, "consul.leader", "false");
	strmap_put(m, "consul.leader_addr",
	    voter_knows_leader(f) ? core->leader : "");
	strmap_put(m, "raft.state", "Follower");
	put_number(m, "raft.term", log->term);
	put_number(m, "raft.last_log_index", log->tail.index);
	put_number(m, "raft.last_log_term", log->tail.term);
	put_number(m, "raft.commit_index", core->commit);
	put_number(m, "raft.applied_index", core->commit);
	put_number(m, "raft.fsm_pending", 0);
	put_number(m, "raft.last_snapshot_index", log->snapshot.index);
	put_number(m, "raft.last_snapshot_term", log->snapshot.term);
	put_number(m, "raft.num_peers", voters > 0 ? voters - 1 : 0);
	put_configuration(m, &log->tail);
	voter_last_contact(f, text, sizeof(text));
	strmap_put(m, "raft.last_contact", text);
	put_number(m, "raft.protocol_version", 3);
}
