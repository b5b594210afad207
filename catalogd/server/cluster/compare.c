/*
 * The log entries and the worker process of the comparison.  See compare.h.
 */
#include "catalogd/server/cluster/compare.h"

#include <sys/resource.h>
#include <sys/sysinfo.h>

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "catalogd/server/raft/fork_worker.h"
#include "catalogd/server/cluster/autopilot.h"
#include "catalogd/server/cluster/autopilot_int.h"
#include "catalogd/server/cluster/compare_rounds.h"
#include "catalogd/server/core/propose.h"
#include "common/base/log.h"
#include "common/base/version.h"
#include "common/privsep/condition.h"

/*
 * Fields of ENTRY_NOTE that the store skips, in every version.  The salt is
 * secret, because any caller can read a hash.  A note without a salt starts no
 * round.  Each note repeats the verdict, so that the next leader knows it.
 */
#define COMPARE_NOTE(F, T)						\
	F(T, UINT, , round, "CompareRound", 0, NULL)			\
	F(T, UINT, , salt, "CompareSalt", S_OPT|S_SECRET, NULL)		\
	F(T, STR, , groups, "CompareGroups", S_OPT, NULL)
SCHEMA_DECLARE(compare_note, COMPARE_NOTE)
SCHEMA_DEFINE(compare_note, COMPARE_NOTE)

/* What the worker writes to its pipe. */
struct hash_result {
	struct store_digest	digest;
	uint64_t		cost_ms;
};

struct compare {
	struct compare_ops	 ops;
	uint64_t		 round;		/* of the last note with a salt */
	uint64_t		 index;		/* of the last note */
	char			*groups;	/* NULL unless servers differ */
	struct worker		*worker;
	uint64_t		 worker_round;
	int			 fd;		/* the worker's pipe */
	bool			 hashed;	/* the result is for that round */
	struct hash_result	 result;
	/* The rest is used only by the leader. */
	struct rounds		 rounds;
	uint64_t		 term;
	bool			 announced;	/* the log awaits a verdict */
};

void
compare_init(struct server *srv, const struct compare_ops *ops)
{
	srv->membership->compare = xcalloc(1, sizeof(struct compare));
	srv->membership->compare->ops = *ops;
}

void
compare_free(struct server *srv)
{
	struct compare	*c = srv->membership->compare;

	if (c->worker != NULL)
		close(c->fd);
	worker_forget(c->worker);
	free(c->groups);
	free(c);
}

/* ---- on every server ---- */

static _Noreturn void
run_worker(const struct store *store, uint64_t salt, int fd)
{
	struct hash_result	result = { .digest = store_digest(store, salt) };

	result.cost_ms = (uint64_t)clock() / (CLOCKS_PER_SEC / 1000);
	_exit(write(fd, &result, sizeof(result)) != sizeof(result));
}

static void
on_worker_ended(int status, void *arg)
{
	struct compare	*c = arg;

	if (read(c->fd, &c->result, sizeof(c->result)) == sizeof(c->result))
		c->hashed = c->worker_round == c->round;
	else
		log_warnx("compare: the process that hashes the data ended "
		    "with wait status %d", status);
	close(c->fd);
	c->worker = NULL;
}

/* Returns true if the host might not hold the pages that a fork can copy. */
static bool
is_memory_short(void)
{
	struct sysinfo	host;
	struct rusage	self;
	uint64_t	peak;

	if (sysinfo(&host) == -1 || getrusage(RUSAGE_SELF, &self) == -1)
		return false;
	peak = (uint64_t)self.ru_maxrss * 1024 / host.mem_unit;
	return peak > host.totalram / 2 && host.freeram < peak / 4;
}

/* Returns true during a snapshot, a backup, a restore or an earlier round. */
static bool
is_busy(const struct server *srv)
{
	return worker_count() > 0 || srv->restoring;
}

static void
start_worker(struct server *srv, uint64_t salt)
{
	struct compare	*c = srv->membership->compare;
	pid_t		 pid;
	int		 fds[2];

	if (is_memory_short()) {
		log_warnx("compare: this server's data is not compared, because "
		    "catalogd has used over half of the host's memory");
		return;
	}
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) == -1) {
		log_warn("compare: cannot create a pipe");
		return;
	}
	if ((pid = fork_alone(&fds[1], 1)) == 0)
		run_worker(srv->store, salt, fds[1]);
	if (pid == -1) {
		log_warn("compare: cannot start a process");
		close(fds[0]);
	} else {
		c->fd = fds[0];
		c->worker_round = c->round;
		c->worker = worker_watch(srv->ev, pid, on_worker_ended, c);
	}
	close(fds[1]);
}

static void
apply_compare_note(struct server *srv, const struct compare_note *note)
{
	struct compare	*c = srv->membership->compare;
	bool		 current = srv->started && replica_current(srv->replica);

	c->index = store_applied(srv->store);
	str_set(&c->groups, str_empty(note->groups) ? NULL : note->groups);
	if (note->salt != 0) {
		c->round = note->round;
		c->hashed = false;
		if (current && !is_busy(srv))
			start_worker(srv, note->salt);
	} else if (current && c->groups != NULL)
		c->ops.save(srv);
}

void
compare_applied(struct server *srv, const uint8_t *entry, size_t len)
{
	struct compare_note	note;

	if (entry[0] != ENTRY_NOTE || schema_decode_all(&compare_note_schema,
	    entry + 1, len - 1, &note, NULL) == -1)
		return;
	if (note.round != 0)
		apply_compare_note(srv, &note);
	schema_clear(&compare_note_schema, &note);
}

void
compare_invalidate(struct server *srv)
{
	srv->membership->compare->hashed = false;
	srv->membership->compare->worker_round = 0;
}

void
compare_publish(const struct server *srv, struct disco_server *is)
{
	struct compare	*c = srv->membership->compare;

	is->compares = true;
	is->round = c->worker == NULL ? c->round : 0;
	if (c->hashed)
		is->digest = (struct bytes){ (uint8_t *)&c->result.digest,
		    sizeof(c->result.digest), true };
}

/* ---- on the leader ---- */

static struct rounds_server
result_of(const struct disco_server *is)
{
	struct rounds_server	s = { str_or(is->name, ""), is->round, NULL };

	if (is->digest.n == sizeof(*s.digest))
		s.digest = (const void *)is->digest.p;
	return s;
}

/* Lists the servers that can be compared, the leader first, and counts them. */
static size_t
list_servers(struct server *srv, struct rounds_server *list)
{
	struct replica_server	 s[REPLICA_SERVERS_MAX];
	struct disco_server	 own = { .name = srv->agent.node_name }, *is;
	size_t			 all = replica_servers(srv->replica, s, NELEM(s));
	size_t			 n = 0;
	int64_t			 since_ns;

	compare_publish(srv, &own);
	list[n++] = result_of(&own);
	for (size_t i = 0; i < all; i++) {
		if (s[i].self || !membership_healthy(srv, &s[i], &since_ns))
			continue;
		is = &membership_ident(srv, s[i].node_id)->is;
		if (is->compares && is->raft_id == s[i].id &&
		    is->cluster == replica_cluster(srv->replica) &&
		    str_equal(is->version, DISCO_VERSION))
			list[n++] = result_of(is);
	}
	return n;
}

static void
propose_note(struct server *srv, uint64_t salt)
{
	const struct compare	*c = srv->membership->compare;
	struct compare_note	 note = { c->rounds.round, salt, c->groups };
	struct wbuf		 w;

	wb_init(&w, 0);
	wb_u8(&w, ENTRY_NOTE);
	schema_encode(&compare_note_schema, &note, &w);
	server_propose(srv, &w);
	wb_free(&w);
}

static void
begin_round(struct server *srv)
{
	struct rng	secret;

	rng_seed_os(&secret);
	rounds_begin(&srv->membership->compare->rounds,
	    rng_next(&srv->rng) | 1, ev_now(srv->ev));
	propose_note(srv, rng_next(&secret) | 1);
}

/* Records the verdict in the log if it is new.  NULL means equal data. */
static void
set_groups(struct server *srv, const char *groups)
{
	struct compare	*c = srv->membership->compare;

	c->announced = false;
	if (strcmp(str_or(c->groups, ""), str_or(groups, "")) == 0)
		return;
	str_set(&c->groups, groups);
	propose_note(srv, 0);
}

static void
take_step(struct server *srv, const struct rounds_view *v)
{
	struct compare	*c = srv->membership->compare;
	char		*groups = NULL;

	switch (rounds_next(&c->rounds, v)) {
	case ROUNDS_WAIT:
		break;
	case ROUNDS_DUE:
		log_info("compare: the servers' data will be compared");
		c->announced = true;
		break;
	case ROUNDS_BEGIN:
		if (!is_busy(srv) && replica_can_store(srv->replica))
			begin_round(srv);
		break;
	case ROUNDS_EQUAL:
		if (v->n > 1 && (c->announced || v->differ))
			log_info("compare: %zu servers hold the same data; "
			    "hashing it took %llu ms", v->n,
			    (unsigned long long)v->cost_ms);
		set_groups(srv, NULL);
		break;
	case ROUNDS_MISMATCH:
		groups = rounds_describe(&c->rounds, v);
		log_warnx("compare: the hashes do not match; comparing again. "
		    "%s", groups);
		c->announced = true;
		break;
	case ROUNDS_DIFFER:
		groups = rounds_describe(&c->rounds, v);
		log_errorx("compare: the servers hold different data; run "
		    "\"discoctl doctor\". %s", groups);
		set_groups(srv, groups);
		break;
	}
	free(groups);
}

void
compare_review(struct server *srv)
{
	struct compare		*c = srv->membership->compare;
	struct rounds_server	 list[REPLICA_SERVERS_MAX + 1];
	const struct rounds_view v = {
		.servers = list, .n = list_servers(srv, list),
		.now_ms = ev_now(srv->ev), .cost_ms = c->result.cost_ms,
		.written = c->index != store_applied(srv->store),
		.differ = c->groups != NULL
	};

	if (c->term != srv->membership->leader_term) {
		c->term = srv->membership->leader_term;
		c->rounds = (struct rounds){ 0 };
	}
	take_step(srv, &v);
}

bool
compare_differs(const struct server *srv)
{
	return srv->membership->compare->groups != NULL &&
	    server_established(srv);
}

void
compare_report(const struct server *srv)
{
	if (compare_differs(srv))
		condition_set(CONDITION_SERVERS_DIFFER, "", "%s",
		    srv->membership->compare->groups);
}
