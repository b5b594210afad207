/*
 * A follower behind its connections, on a disk that forgets what was not synced:
 * whatever it has answered survives a power cut at that moment.  This also has
 * the rules that the simulation's model of Consul does not reach.
 */
#include <sys/socket.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/follower/copy_disk.h"
#include "catalogd/server/follower/voter.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/forgetful_disk.h"

#define LEADER	"b:1"
#define OTHER	"c:1"
#define MOVED	"e:1"

/* This is what a power cut must leave. */
struct promise {
	uint64_t	term, vote, snapshot, index, last_term;
};

static struct {
	char		 top[32], *dir;
	struct ev	*ev;
	struct voter	*voter;
	int		 peer;		/* the leader's end */
	uint32_t	 dial;
	char		 dialed[16];
	bool		 moved;
} t;

static void
on_dial(uint32_t id, const char *address, void *arg)
{
	(void)arg;
	t.dial = id;
	(void)snprintf(t.dialed, sizeof(t.dialed), "%s", address);
}

static void
on_poll(void *arg)
{
	(void)arg;
}

/* Gossip has the voter b at a new address, and the non-voter d at that of b. */
static const char *
on_identify(const char *address, void *arg)
{
	(void)arg;
	if (!t.moved)
		return NULL;
	return strcmp(address, MOVED) == 0 ? "b" :
	    strcmp(address, LEADER) == 0 ? "d" : NULL;
}

static int
make_pair(int *own)
{
	int	fd[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    fd),
	    0);
	*own = fd[0];
	return fd[1];
}

static void
open_voter(struct consul_copy *copy)
{
	const struct voter_env	env = {
		.ev = t.ev, .id = "a", .address = "a:1", .dir = t.dir,
		.shown = t.dir, .timeout_ms = 3600000, .dial = on_dial,
		.poll = on_poll, .identify = on_identify
	};
	char			err[256] = "";

	t.voter = voter_open(&env, copy, err, sizeof(err));
	ck_assert_msg(t.voter != NULL, "%s", err);
	voter_accept(t.voter, make_pair(&t.peer), LEADER);
	voter_begin(t.voter);
}

static void
close_voter(void)
{
	voter_free(t.voter);
	close(t.peer);
}

static void
put_servers(struct wbuf *w)
{
	struct raft_server_vec	servers = { 0 };

	(void)consul_servers_add(&servers, "a", "a:1", true);
	(void)consul_servers_add(&servers, "b", LEADER, true);
	(void)consul_servers_add(&servers, "c", OTHER, true);
	(void)consul_servers_add(&servers, "d", "d:1", false);
	consul_servers_encode(&servers, w);
	consul_servers_clear(&servers);
}

/* Returns a log of Consul's with one entry, in term 1. */
static struct consul_copy
first_entry(uint64_t origin)
{
	struct consul_copy	copy = {
		.term = 1, .vote = COPY_VOTE_UNKNOWN, .origin = origin
	};
	struct wbuf		conf = { 0 };

	put_servers(&conf);
	copy_append(&copy, &(struct consul_record){ 1, 1, CONSUL_CONFIGURATION,
	    conf.p, NULL, conf.len, 0 });
	wb_free(&conf);
	return copy;
}

static void
open_from_consul(uint64_t origin)
{
	struct consul_copy	copy = first_entry(origin);

	open_voter(&copy);
}

static void
begin(void)
{
	(void)snprintf(t.top, sizeof(t.top), "/tmp/disco-follower.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(t.top));
	xasprintf(&t.dir, "%s/consul", t.top);
	t.ev = ev_new();
	forgetful_start(t.top);
	open_from_consul(11);
}

static void
end(void)
{
	close_voter();
	forgetful_stop();
	ev_free(t.ev);
	unit_dir_remove(t.top);
	free(t.dir);
}

/* Runs the loop until the descriptor has something, and reads that. */
static struct rbuf
receive(int fd)
{
	static uint8_t	bytes[1024];
	ssize_t		n = unit_recv(t.ev, fd, bytes, sizeof(bytes));
	struct rbuf	r;

	rb_init(&r, bytes, n > 0 ? (size_t)n : 0);
	return r;
}

static void
send_request(struct consul_request q, const char *from)
{
	struct wbuf	w = { 0 };

	(void)snprintf(q.address, sizeof(q.address), "%s", from);
	consul_request_put(&w, &q);
	if (q.type == CONSUL_SNAPSHOT)
		wb_bytes(&w, q.data, q.len);
	ck_assert_int_eq(fd_write_all(t.peer, w.p, w.len), 0);
	wb_free(&w);
}

static struct consul_response
await_response(void)
{
	struct consul_response	a;
	struct rbuf		r = receive(t.peer);

	consul_response_get(&r, &a);
	ck_assert(rb_done(&r));
	return a;
}

/* Sends entries up to `last`, which all have the request's term. */
static void
send_entries(uint64_t term, uint64_t after, uint64_t after_term, uint64_t last)
{
	struct wbuf	w = { 0 };

	for (uint64_t i = after + 1; i <= last; i++)
		consul_record_put(&w, &(struct consul_record){ i, term,
		    CONSUL_COMMAND, (const uint8_t *)"data", NULL, 4, 0 });
	send_request((struct consul_request){ CONSUL_APPEND, term, .index =
	    after,
	    .log_term = after_term, .data = w.p, .len = w.len,
	    .nentries = (size_t)(last - after) }, LEADER);
	wb_free(&w);
}

static struct consul_response
append(uint64_t term, uint64_t after, uint64_t after_term, uint64_t last)
{
	send_entries(term, after, after_term, last);
	return await_response();
}

static bool
install(uint64_t term, uint64_t index, uint64_t log_term)
{
	struct wbuf	conf = { 0 };

	put_servers(&conf);
	send_request((struct consul_request){ CONSUL_SNAPSHOT, term,
	    .index = index, .log_term = log_term,
	    .data = (const uint8_t *)"state", .len = 5, .conf = conf.p,
	    .conf_len = conf.len, .conf_index = 1 }, LEADER);
	wb_free(&conf);
	return await_response().ok;
}

static struct consul_response
vote(enum consul_rpc type, const char *from, uint64_t term, uint64_t index,
    uint64_t log_term, bool transfer)
{
	send_request((struct consul_request){ type, term, .index = index,
	    .log_term = log_term, .transfer = transfer }, from);
	return await_response();
}

static void
check_disk(const char *top, bool now, void *arg)
{
	const struct promise	*p = arg;
	struct consul_copy	 c;
	char			*dir, err[256];

	xasprintf(&dir, "%s/consul", top);
	ck_assert_msg(copy_disk_look(dir, dir, &c, err, sizeof(err)) == 0, "%s",
	    err);
	ck_assert_uint_ge(c.term, c.tail.term);
	if (now) {
		ck_assert(c.term == p->term && c.vote == p->vote);
		ck_assert_uint_eq(c.snapshot.index, p->snapshot);
		ck_assert(c.tail.index == p->index &&
		    c.tail.term == p->last_term);
		ck_assert_uint_eq(tail_count_voters(&c.tail), 3);
	}
	copy_clear(&c);
	free(dir);
}

#define SURVIVES(...) \
	forgetful_power_cuts(check_disk, &(struct promise){ __VA_ARGS__ })

START_TEST(every_answer_survives_a_power_cut)
{
	uint64_t	other = follower_vote_for(OTHER);

	begin();
	forgetful_power_cuts(NULL, NULL);
	SURVIVES(1, COPY_VOTE_UNKNOWN, 0, 1, 1);
	ck_assert(vote(CONSUL_VOTE, OTHER, 2, 1, 1, false).ok);
	SURVIVES(2, other, 0, 1, 1);
	ck_assert(append(2, 1, 1, 6).ok);
	SURVIVES(2, other, 0, 6, 2);
	ck_assert(append(3, 4, 2, 5).ok);
	SURVIVES(3, 0, 0, 5, 3);
	/* The entries after this snapshot were acknowledged, so they stay. */
	ck_assert(install(3, 3, 2));
	SURVIVES(3, 0, 3, 5, 3);
	ck_assert(append(3, 1, 1, 1).ok && !append(3, 5, 2, 6).ok);
	ck_assert(install(4, 4, 4));
	SURVIVES(4, 0, 4, 4, 4);
	ck_assert(append(4, 4, 4, 5).ok);
	SURVIVES(4, 0, 4, 5, 4);
	end();
}
END_TEST

/* Term 2 commits up to index 4, and its restore at 6 reaches only this server. */
static void
begin_failed_restore(void)
{
	begin();
	ck_assert(append(2, 1, 1, 4).ok && install(2, 6, 2) &&
	    append(2, 6, 2, 7).ok);
	forgetful_power_cuts(NULL, NULL);
}

/* No power cut may leave a shorter log, or a mixture of the two. */
static void
check_rewind(const char *top, bool now, void *arg)
{
	struct consul_copy	 c;
	char			*dir, err[256];

	check_disk(top, now, arg);
	xasprintf(&dir, "%s/consul", top);
	ck_assert_int_eq(copy_disk_look(dir, dir, &c, err, sizeof(err)), 0);
	ck_assert_uint_eq(c.origin, 11);
	ck_assert_uint_eq(c.tail.term,
	    c.snapshot.index == 6 && c.snapshot.term == 2 ? 2 : 3);
	copy_clear(&c);
	free(dir);
}

#define REWINDS(...) \
	forgetful_power_cuts(check_rewind, &(struct promise){ __VA_ARGS__ })

START_TEST(a_failed_restore_gives_way_to_a_snapshot)
{
	for (uint64_t index = 5; index <= 7; index++) {
		begin_failed_restore();
		/* An older snapshot proves no conflict. */
		ck_assert(install(3, 4, 2));
		REWINDS(3, 0, 6, 7, 2);
		ck_assert(install(3, index, 3) && append(3, index, 3, 9).ok);
		REWINDS(3, 0, index, 9, 3);
		end();
	}
}
END_TEST

START_TEST(a_failed_restore_gives_way_to_a_log_without_a_snapshot)
{
	struct consul_copy	first = first_entry(0);

	begin_failed_restore();
	ck_assert_uint_eq(append(3, 4, 2, 5).last_index, 0);
	send_request((struct consul_request){ CONSUL_APPEND, 3, .nentries = 1,
	    .data = first.entry[0].p, .len = first.entry[0].len }, LEADER);
	ck_assert(await_response().ok);
	REWINDS(3, 0, 6, 7, 2);
	ck_assert(append(3, 1, 1, 8).ok && append(3, 8, 3, 9).ok);
	REWINDS(3, 0, 0, 9, 3);
	copy_clear(&first);
	end();
}
END_TEST

static bool
is_readable(int fd)
{
	return recv(fd, &(char){ 0 }, 1, MSG_PEEK) != -1;
}

/* The first sync is that of the staged snapshot, whose failure shows nowhere. */
START_TEST(a_failed_restore_is_undone_whichever_sync_fails)
{
	bool	failed = true;

	for (unsigned syncs = 1; failed; syncs++) {
		begin_failed_restore();
		ck_assert(!append(3, 6, 3, 7).ok && install(3, 4, 2));
		REWINDS(3, 0, 6, 7, 2);
		forgetful_fail_after(syncs);
		send_entries(3, 4, 2, 8);
		while (voter_disk_error(t.voter) == 0 && !is_readable(t.peer))
			(void)unit_loop(t.ev, 5);
		failed = forgetful_repair();
		ck_assert(await_response().ok);
		REWINDS(3, 0, 4, 8, 3);
		end();
	}
}
END_TEST

START_TEST(the_copy_is_kept_unless_consul_has_run)
{
	struct consul_copy	none = { 0 };

	begin();
	ck_assert(append(2, 1, 1, 4).ok && install(2, 2, 2));
	close_voter();
	open_voter(&none);
	ck_assert_uint_eq(voter_tail(t.voter)->index, 4);
	close_voter();
	open_from_consul(11);
	ck_assert_uint_eq(voter_tail(t.voter)->index, 4);
	close_voter();
	open_from_consul(13);
	forgetful_power_cuts(NULL, NULL);
	SURVIVES(1, COPY_VOTE_UNKNOWN, 0, 1, 1);
	end();
}
END_TEST

START_TEST(votes_follow_consuls_rules)
{
	begin();
	/* Consul may have voted in its last term. */
	ck_assert(!vote(CONSUL_VOTE, OTHER, 1, 1, 1, false).ok);
	ck_assert(!vote(CONSUL_VOTE, "d:1", 5, 1, 1, true).ok);
	ck_assert_uint_eq(vote(CONSUL_PRE_VOTE, OTHER, 7, 1, 1, false).term, 7);
	ck_assert(!vote(CONSUL_PRE_VOTE, OTHER, 7, 0, 0, false).ok);
	ck_assert_uint_eq(voter_state(t.voter)->log.term, 1);

	ck_assert(append(2, 1, 1, 2).ok);
	ck_assert(!vote(CONSUL_PRE_VOTE, OTHER, 3, 2, 2, false).ok);
	ck_assert_uint_eq(vote(CONSUL_VOTE, OTHER, 3, 2, 2, false).term, 2);
	ck_assert(vote(CONSUL_VOTE, OTHER, 3, 2, 2, true).ok);
	ck_assert(!vote(CONSUL_VOTE, LEADER, 3, 2, 2, true).ok);
	/* A newer log may have promoted the non-voter. */
	ck_assert(vote(CONSUL_VOTE, "d:1", 4, 3, 2, false).ok);
	end();
}
END_TEST

/* Accepts the follower's call, and gives it a response in that term. */
static enum consul_rpc
serve_call(int *fd, uint64_t term)
{
	struct consul_request	q;
	struct wbuf		w = { 0 };
	struct rbuf		r;

	if (*fd == -1)
		voter_dialed(t.voter, t.dial, make_pair(fd));
	r = receive(*fd);
	consul_request_get(&r, &q);
	ck_assert(rb_done(&r));
	consul_response_put(&w, q.type, &(struct consul_response){ .term =
	    term });
	ck_assert_int_eq(fd_write_all(*fd, w.p, w.len), 0);
	wb_free(&w);
	return q.type;
}

static void
on_review(void *arg)
{
	voter_review(t.voter, arg, 2);
}

START_TEST(timeout_now_is_passed_on_or_refused)
{
	struct follower_position	 p[] = {
		{ "b", LEADER, LEADER, 2, 2, true, false },
		{ "c", OTHER, LEADER, 2, 1, true, false }
	};
	struct ev_timer			*timer;
	int				 fd = -1;

	begin();
	ck_assert(append(2, 1, 1, 2).ok);
	timer = ev_timer_new(t.ev, on_review, p);
	send_request((struct consul_request){ .type = CONSUL_TIMEOUT_NOW },
	    LEADER);
	while (recv(t.peer, &(char){ 0 }, 1, MSG_PEEK) != 1) {
		ev_timer_set(timer, 0);
		(void)unit_loop(t.ev, 20);
	}
	ck_assert(await_response().failed);

	p[1].index = 2;
	send_request((struct consul_request){ .type = CONSUL_TIMEOUT_NOW },
	    LEADER);
	while (t.dial == 0) {
		ev_timer_set(timer, 0);
		(void)unit_loop(t.ev, 20);
	}
	ck_assert_str_eq(t.dialed, OTHER);
	ck_assert_int_eq(serve_call(&fd, 0), CONSUL_TIMEOUT_NOW);
	ck_assert(!await_response().failed);
	ev_timer_free(timer);
	close(fd);
	end();
}
END_TEST

START_TEST(a_leader_of_an_older_term_is_elected_again)
{
	int	fd = -1;

	begin();
	ck_assert(!vote(CONSUL_VOTE, OTHER, 9, 0, 0, false).ok);
	ck_assert_uint_eq(append(2, 1, 1, 2).term, 9);
	ck_assert_str_eq(t.dialed, LEADER);
	ck_assert_int_eq(serve_call(&fd, 9), CONSUL_VOTE);
	ck_assert_int_eq(serve_call(&fd, 0), CONSUL_TIMEOUT_NOW);
	close(fd);
	end();
}
END_TEST

/* Its removal is in its own log alone, so it would never stand. */
START_TEST(a_voter_that_is_ahead_is_not_awaited_for_ever)
{
	const struct follower_position	 ahead = {
		"b", LEADER, NULL, 1, 2, true, false
	};
	struct follower_core		*f = xcalloc(1, sizeof(*f));
	struct consul_copy		 copy = first_entry(0);
	struct consul_request		 q;
	struct wbuf			 room = { 0 };
	uint64_t			 now = 1;

	follower_core_init(f, "a", "a:1", 1000, &copy, 1);
	while (f->role == FOLLOWER_FOLLOWING && now < 10000)
		caretaker_review(f, &ahead, 1, now += 100);
	ck_assert(f->role == FOLLOWER_CANDIDATE && now > 4000);
	ck_assert_str_eq(caretaker_next(f, now, &q, &room), LEADER);
	ck_assert_str_eq(caretaker_next(f, now, &q, &room), OTHER);
	caretaker_response(f, OTHER, 2,
	    &(struct consul_response){ .term = 2, .ok = true }, now);
	ck_assert(f->role == FOLLOWER_CARETAKER && copy_term(&f->log, 2) == 2);
	wb_free(&room);
	follower_core_clear(f);
	free(f);
}
END_TEST

START_TEST(a_candidate_is_recognized_at_a_new_address)
{
	begin();
	ck_assert(!vote(CONSUL_VOTE, MOVED, 2, 1, 1, false).ok);
	t.moved = true;
	ck_assert(!vote(CONSUL_VOTE, LEADER, 2, 1, 1, false).ok);
	ck_assert(vote(CONSUL_VOTE, MOVED, 2, 1, 1, false).ok);
	t.moved = false;
	end();
}
END_TEST

/* The heir b has moved.  Each row has the address at which c is asked. */
static const struct {
	const char			*own, *asked;
	struct follower_position	 other;
} moves[] = {
	{ "a:1", "f:1", { "c", "f:1", NULL, 1, 1, false, false } },
	{ "a:1", OTHER, { "d", "f:1", NULL, 1, 1, false, false } },
	{ "a:1", NULL, { "d", OTHER, NULL, 1, 1, false, false } },
	{ OTHER, NULL, { "d", "f:1", NULL, 1, 1, false, false } }
};

static void
stand_after_move(size_t i)
{
	const struct follower_position	 p[] = {
		{ "b", MOVED, NULL, 0, 0, true, false }, moves[i].other
	};
	struct follower_core		*f = xcalloc(1, sizeof(*f));
	struct consul_copy		 copy = first_entry(0);
	struct consul_request		 q;
	struct wbuf			 room = { 0 };
	uint64_t			 now = 1;

	follower_core_init(f, "a", moves[i].own, 1000, &copy, 1);
	while (f->role == FOLLOWER_FOLLOWING && now < 10000)
		caretaker_review(f, p, NELEM(p), now += 100);
	ck_assert_pstr_eq(caretaker_next(f, now, &q, &room), MOVED);
	ck_assert_pstr_eq(caretaker_next(f, now, &q, &room), moves[i].asked);
	wb_free(&room);
	follower_core_clear(f);
	free(f);
}

START_TEST(the_caretaker_asks_each_voter_where_it_is_now)
{
	for (size_t i = 0; i < NELEM(moves); i++)
		stand_after_move(i);
}
END_TEST

START_TEST(a_retired_follower_and_bad_input_get_no_answer)
{
	begin();
	ck_assert_int_eq(fd_write_all(t.peer, "\x07", 1), 0);
	ck_assert_uint_eq(receive(t.peer).n, 0);
	close(t.peer);
	voter_accept(t.voter, make_pair(&t.peer), LEADER);
	ck_assert(append(2, 1, 1, 2).ok);
	voter_retire(t.voter);
	send_request((struct consul_request){ .type = CONSUL_APPEND, .term =
	    2 },
	    LEADER);
	ck_assert_uint_eq(receive(t.peer).n, 0);
	end();
}
END_TEST

START_TEST(only_open_connections_count_towards_the_limit)
{
	enum { LIMIT = 64 };
	int	fd[LIMIT + 1];

	begin();
	for (size_t i = 0; i <= LIMIT; i++) {
		voter_accept(t.voter, make_pair(&fd[i]), OTHER);
		ck_assert_int_eq(shutdown(fd[i], SHUT_WR), 0);
		ck_assert_uint_eq(receive(fd[i]).n, 0);
		close(fd[i]);
	}
	ck_assert(!is_readable(t.peer));
	/* Beyond the limit, the connections that were idle longest give way. */
	for (size_t i = 0; i <= LIMIT; i++) {
		voter_accept(t.voter, make_pair(&fd[i]), OTHER);
		ck_assert(append(2, 0, 0, 0).ok);
	}
	for (size_t i = 0; i <= LIMIT; i++) {
		ck_assert(is_readable(fd[i]) == (i < 2));
		close(fd[i]);
	}
	end();
}
END_TEST

UNIT_MAIN("catalogd_follower_durable",
    every_answer_survives_a_power_cut,
    a_failed_restore_gives_way_to_a_snapshot,
    a_failed_restore_gives_way_to_a_log_without_a_snapshot,
    a_failed_restore_is_undone_whichever_sync_fails,
    only_open_connections_count_towards_the_limit,
    the_copy_is_kept_unless_consul_has_run,
    votes_follow_consuls_rules,
    timeout_now_is_passed_on_or_refused,
    a_leader_of_an_older_term_is_elected_again,
    a_voter_that_is_ahead_is_not_awaited_for_ever,
    a_candidate_is_recognized_at_a_new_address,
    the_caretaker_asks_each_voter_where_it_is_now,
    a_retired_follower_and_bad_input_get_no_answer)
