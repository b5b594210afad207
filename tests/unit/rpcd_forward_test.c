/*
 * Calls of the agent's own to its servers.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/query/query_wait.h"
#include "common/types/errors.h"
#include "rpcd/reach.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/rpcd_world.h"

/* Returns a socket that is bound to a free port. */
static int
bound_socket(uint16_t *port)
{
	struct sockaddr_in	 addr = {
		.sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) }
	};
	socklen_t		 len = sizeof(addr);
	int			 fd = socket(AF_INET, SOCK_STREAM, 0);

	ck_assert_int_eq(bind(fd, (struct sockaddr *)&addr, len), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&addr, &len), 0);
	*port = ntohs(addr.sin_port);
	return fd;
}

/* A port at which nobody listens. */
static uint16_t
closed_port(void)
{
	uint16_t	 port;

	close(bound_socket(&port));
	return port;
}

START_TEST(echo_comes_back)
{
	struct world	*w = world_new();

	world_call(w, 1, ECHO, CALL_ANY_SERVER, 0, "\x93\1\2\3", 4);
	world_call(w, 2, ECHO, CALL_SERVER, 0, "\xa2hi", 3);
	world_run(w, 2);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	ck_assert_uint_eq(w->answers[1].len, 4);
	ck_assert_mem_eq(w->answers[1].body, "\x93\1\2\3", 4);
	ck_assert_mem_eq(w->answers[2].body, "\xa2hi", 3);
	ck_assert_uint_eq(pool_nconns(w->pool), 1);
	world_free(w);
}
END_TEST

START_TEST(a_request_that_is_too_long_is_refused_and_the_next_is_not)
{
	struct world	*w = world_new();
	size_t		 n = method_limits(method_find(ECHO))->bytes + 1;
	uint8_t		*big = xcalloc(1, n);

	big[0] = 0xc6;		/* bytes, that many */
	big[1] = (uint8_t)((n - 5) >> 24);
	big[2] = (uint8_t)((n - 5) >> 16);
	big[3] = (uint8_t)((n - 5) >> 8);
	big[4] = (uint8_t)(n - 5);
	world_call(w, 1, ECHO, CALL_ANY_SERVER, 0, big, n);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_ERROR);
	ck_assert(strstr(w->answers[1].error, "request too large") != NULL);
	ck_assert_uint_eq(w->nasked, 0);
	world_call(w, 2, ECHO, CALL_ANY_SERVER, 0, "\x2a", 1);
	world_run(w, 2);
	ck_assert_int_eq(w->answers[2].status, CALL_OK);
	ck_assert_uint_eq(pool_nconns(w->pool), 1);
	free(big);
	world_free(w);
}
END_TEST

START_TEST(some_methods_are_for_servers_alone)
{
	struct world	*w = world_new();
	struct known	*k = known_new("dc1");
	struct sockaddr_storage	 ss;

	serve_set_known(w->serve, k);
	world_call(w, 1, SERVERS_ALONE, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	ck_assert(strstr(w->answers[1].error, "can't find method") != NULL);
	ck_assert_uint_eq(w->nasked, 0);
	ck_assert_int_eq(addr_parse("127.0.0.1", 8300, &ss), 0);
	known_dialled(k, &ss, ev_now(w->ev));
	world_call(w, 2, SERVERS_ALONE, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 2);
	ck_assert_uint_eq(w->nasked, 1);
	world_free(w);
	known_free(k);
}
END_TEST

static void
load_tls(struct rpc_tls *t)
{
	const char	*names[] = { "ca.pem", "server.pem", "server.key" };
	struct conf_tls	 c = { .verify_outgoing = true };
	char		**to[] = { &c.ca, &c.cert, &c.key };
	char		 dir[64], *path, err[256];
	size_t		 i;

	unit_certs_make(dir, sizeof(dir));
	for (i = 0; i < NELEM(names); i++) {
		xasprintf(&path, "%s/%s", dir, names[i]);
		*to[i] = file_read(path, 1 << 20, NULL);
		free(path);
	}
	unit_dir_remove(dir);
	ck_assert_msg(rpc_tls_load(t, &c, "dc1", "consul", err,
	    sizeof(err)) == 0, "%s", err);
	schema_clear(&conf_tls_schema, &c);
}

START_TEST(after_a_reload_calls_leave_the_connection_in_clear)
{
	struct rpc_tls	 tls = { 0 };
	struct world	*w;

	/* Before there is a clock: making keys takes longer than a handshake may. */
	load_tls(&tls);
	w = world_new();
	world_call(w, 1, ECHO, CALL_ANY_SERVER, 0, "\x2a", 1);
	world_run(w, 1);
	ck_assert_uint_eq(pool_nconns(w->pool), 1);
	w->tls = tls;
	world_call(w, 2, ECHO, CALL_ANY_SERVER, 0, "\x2a", 1);
	world_call(w, 3, ECHO, CALL_ANY_SERVER, 0, "\x2a", 1);
	world_run(w, 3);
	ck_assert_int_eq(w->answers[3].status, CALL_OK);
	ck_assert_uint_eq(pool_nconns(w->pool), 2);
	world_free(w);
	rpc_tls_clear(&tls);
}
END_TEST

START_TEST(five_megabytes_cross_the_window_both_ways)
{
	struct world	*w = world_new();
	size_t		 i, n = 5u << 20;
	uint8_t		*big = xmalloc(n + 5);

	big[0] = 0xdb;
	big[1] = 0;
	big[2] = 0x50;
	big[3] = big[4] = 0;
	for (i = 0; i < n; i++)
		big[5 + i] = (uint8_t)(i * 31 + i / 257);
	world_call(w, 1, ECHO_WRITE, CALL_ANY_SERVER, 0, big, n + 5);
	world_run(w, 1);
	ck_assert_uint_eq(w->answers[1].len, n + 5);
	ck_assert_mem_eq(w->answers[1].body, big, n + 5);
	free(big);
	world_free(w);
}
END_TEST

START_TEST(more_calls_at_once_than_the_backlog)
{
	struct world	*w = world_new();
	uint32_t	 i;

	for (i = 0; i < ANSWERS_MAX; i++)
		world_call(w, i, ECHO, CALL_ANY_SERVER, 0, "\x2a", 1);
	world_run(w, ANSWERS_MAX);
	for (i = 0; i < ANSWERS_MAX; i++)
		ck_assert_int_eq(w->answers[i].status, CALL_OK);
	ck_assert_uint_eq(pool_nconns(w->pool), 1);
	world_free(w);
}
END_TEST

START_TEST(errors_get_this_hops_prefix)
{
	struct world	*w = world_new();

	world_call(w, 1, FAIL, CALL_ANY_SERVER, 0, "\x80", 1);
	world_call(w, 2, "Status.Unknown", CALL_ANY_SERVER, 0, "\x80", 1);
	world_call(w, 3, "Agent.Services", CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 3);
	ck_assert_str_eq(w->answers[1].error,
	    "rpc error making call: it failed");
	ck_assert_str_eq(w->answers[2].error,
	    "rpc error making call: rpc: can't find method Status.Unknown");
	ck_assert_str_eq(w->answers[3].error,
	    "rpc error making call: rpc: can't find service Agent.Services");
	ck_assert_uint_eq(w->nasked, 1);
	world_free(w);
}
END_TEST

START_TEST(no_server_and_no_connection_have_their_words)
{
	struct world	*w = world_new();
	uint16_t	 port = closed_port();
	char		 want[160];

	servers_begin(w->servers);
	servers_end(w->servers);
	world_call(w, 1, ECHO, CALL_ANY_SERVER, 0, "\x80", 1);
	ck_assert_str_eq(w->answers[1].error, "No known Consul servers");
	world_server(w, NULL, "dead", port);
	world_call(w, 2, ECHO_WRITE, CALL_LEADER, 0, "\x80", 1);
	world_run(w, 2);
	(void)snprintf(want, sizeof(want), "rpc error getting client: failed "
	    "to get conn: dial tcp <nil>->127.0.0.1:%u: connect: connection "
	    "refused", port);
	ck_assert_str_eq(w->answers[2].error, want);
	world_free(w);
}
END_TEST

START_TEST(another_server_is_asked_when_one_cannot_be_dialled)
{
	struct world	*w = world_new();

	servers_begin(w->servers);
	servers_end(w->servers);
	world_server(w, NULL, "dead", closed_port());
	world_server(w, NULL, "good", w->port);
	world_call(w, 1, ECHO_WRITE, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	ck_assert_str_eq(servers_first(w->servers)->name, "good");
	world_free(w);
}
END_TEST

START_TEST(call_for_a_datacenter_goes_to_a_server_of_it)
{
	struct world	*w = world_new();

	world_call(w, 1, ECHO, CALL_DC, 0, "\x80", 1);
	ck_assert_str_eq(w->answers[1].error, "No path to datacenter");
	/* Nothing was sent, so that even a write is tried elsewhere. */
	world_server(w, "dc2", "dead.dc2", closed_port());
	world_server(w, "dc2", "good.dc2", w->port);
	world_call(w, 2, ECHO_WRITE, CALL_DC, 0, "\x2a", 1);
	world_call(w, 3, FAIL, CALL_DC, 0, "\x80", 1);
	world_run(w, 3);
	ck_assert_int_eq(w->answers[2].status, CALL_OK);
	ck_assert_mem_eq(w->answers[2].body, "\x2a", 1);
	ck_assert_str_eq(w->answers[3].error,
	    "rpc error making call: it failed");
	world_free(w);
}
END_TEST

START_TEST(whence_a_call_comes_is_said_to_disco_alone)
{
	struct world	*w = world_new();

	world_call(w, 1, ECHO, CALL_SERVER, CALL_VIA_SERVER, "\x80", 1);
	world_run(w, 1);
	ck_assert_uint_eq(w->flags, CALL_VIA_SERVER | CALL_NOT_SERVER);
	world_call(w, 2, ECHO, CALL_SERVER, 0, "\x80", 1);
	world_run(w, 2);
	ck_assert_uint_eq(w->flags, CALL_NOT_SERVER);
	w->consul = true;
	world_server(w, NULL, "s1", w->port);
	world_call(w, 3, ECHO, CALL_SERVER, CALL_VIA_DC, "\x80", 1);
	world_run(w, 3);
	ck_assert_uint_eq(w->flags, CALL_NOT_SERVER);
	world_free(w);
}
END_TEST

/* Returns the witness that catalogd gets with a read from this address. */
static struct witness
witness_through(const char *role, const char *dc, bool to_consul)
{
	struct world	*w = world_new();
	struct known	*known = known_new("dc1");
	struct member	 m = { .status = MEMBER_ALIVE };
	struct witness	 got;

	str_set(&m.name, "sender");
	str_set(&m.addr, "127.0.0.1");
	m.wan = strcmp(dc, "dc1") != 0;
	strmap_put(&m.tags, "role", role);
	strmap_put(&m.tags, "dc", dc);
	known_member(known, &m);
	serve_set_known(w->serve, known);
	w->consul = to_consul;
	world_server(w, NULL, "s1", w->port);
	w->to_send = (struct witness){
		.server = UINT64_MAX, .leader = 2, .term = 3
	};
	world_call(w, 1, ECHO, CALL_SERVER, CALL_VIA_SERVER, "\x80", 1);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	got = w->witness;
	world_free(w);
	known_free(known);
	schema_clear(&member_schema, &m);
	return got;
}

START_TEST(witness_passes_only_between_disco_servers_of_a_datacenter)
{
	struct witness	got = witness_through("consul", "dc1", false);

	ck_assert(got.server == UINT64_MAX && got.leader == 2 && got.term == 3);
	ck_assert_uint_eq(witness_through("node", "dc1", false).term, 0);
	ck_assert_uint_eq(witness_through("consul", "dc2", false).term, 0);
	ck_assert_uint_eq(witness_through("consul", "dc1", true).term, 0);
}
END_TEST

START_TEST(client_leaves_a_part_of_the_budget_to_others)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .watch_memory = READS(5) };
	uint32_t		 i;

	serve_set_limits(w->serve, &l);
	forward_set_hold(w->forward, 50);
	for (i = 1; i <= 5; i++)
		world_call(w, i, SILENT, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	ck_assert_str_eq(w->answers[5].error, ERR_CALL_PREFIX ERR_OVERLOADED);
	while (w->nasked < 4)
		unit_loop(w->ev, 10);
	ck_assert_uint_eq(w->nasked, 4);
	/* What is cancelled makes room. */
	forward_cancel(w->forward, 2);
	world_run(w, 1);
	ck_assert_uint_eq(w->ncancelled, 1);
	world_call(w, 6, ECHO, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 2);
	ck_assert_int_eq(w->answers[6].status, CALL_OK);
	world_free(w);
}
END_TEST

static uint64_t
refusals(const struct world *w)
{
	struct loop_report	 r = { 0 };
	uint64_t		 n = 0;
	size_t			 i;

	serve_report(w->serve, &r);
	for (i = 0; i < r.limits.n; i++)
		n += r.limits.item[i].exceeded;
	schema_clear(&loop_report_schema, &r);
	return n;
}

START_TEST(refused_write_is_retried_and_runs_once)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .watch_memory = 8 };

	serve_set_limits(w->serve, &l);
	world_call(w, 1, SILENT_WRITE, CALL_ANY_SERVER, 0, "\x80", 1);
	world_await_call(w);
	forward_set_hold(w->forward, 30000);
	world_call(w, 2, ECHO_WRITE, CALL_ANY_SERVER, 0, "\x80", 1);
	while (refusals(w) == 0)
		unit_loop(w->ev, 10);
	call_answer(w->catalogd_end, w->asked, NULL, 0);
	world_run(w, 2);
	ck_assert_int_eq(w->answers[2].status, CALL_OK);
	ck_assert_uint_eq(w->nasked, 2);
	world_free(w);
}
END_TEST

START_TEST(delay_after_refusals_doubles_and_has_jitter)
{
	static const uint64_t	 range[][2] = { { 0, 437 }, { 219, 438 },
	    { 438, 876 }, { 876, 1752 }, { 1752, 3504 }, { 1752, 3504 } };
	struct rng		 rng;
	uint64_t		 ms, least, most;
	unsigned		 n, i;

	rng_seed(&rng, 1);
	for (n = 0; n < NELEM(range); n++) {
		least = UINT64_MAX;
		most = 0;
		for (i = 0; i < 50000; i++) {
			ms = forward_delay_ms(7000, n, &rng);
			least = ms < least ? ms : least;
			most = ms > most ? ms : most;
		}
		ck_assert_uint_eq(least, range[n][0]);
		ck_assert_uint_eq(most, range[n][1]);
	}
}
END_TEST

/* Consul carries it out all the same, and calls a reset an error. */
START_TEST(cancel_does_not_reset_a_stream_of_consuls)
{
	struct world	*w = world_new();

	w->consul = true;
	world_server(w, NULL, "s1", w->port);
	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, "\x80", 1);
	world_call(w, 2, ECHO, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	forward_cancel(w->forward, 1);
	world_call(w, 3, ECHO, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 2);
	ck_assert(w->answers[3].there);
	ck_assert(!w->answers[1].there);
	ck_assert_uint_eq(w->ncancelled, 0);
	world_free(w);
}
END_TEST

START_TEST(cancel_reaches_the_other_catalogd)
{
	struct world	*w = world_new();

	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, "\x80", 1);
	world_call(w, 2, ECHO, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	ck_assert(w->answers[2].there);
	forward_cancel(w->forward, 1);
	world_run(w, 1);
	ck_assert_uint_eq(w->ncancelled, 1);
	ck_assert(!w->answers[1].there);
	world_free(w);
}
END_TEST

START_TEST(deadline_answers_for_the_server)
{
	struct world	*w = world_new();
	struct msg_call	 m;
	char		 method[] = SILENT;

	memset(&m, 0, sizeof(m));
	m.method = method;
	m.target = CALL_ANY_SERVER;
	m.timeout_ms = 50;
	forward_call(w->forward, 1, &m, (const uint8_t *)"\x80", 1);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_TIMEOUT);
	world_free(w);
}
END_TEST

START_TEST(catalogd_away_is_no_leader_after_a_while)
{
	struct world	*w = world_new();
	uint64_t	 began;

	forward_set_hold(w->forward, 1);
	calls_link(w->calls, NULL);
	serve_catalog_up(w->serve, false);
	began = ev_now(w->ev);
	world_call(w, 1, ECHO_WRITE, CALL_ANY_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	ck_assert_str_eq(w->answers[1].error,
	    "rpc error making call: No cluster leader");
	ck_assert_uint_ge(ev_now(w->ev) - began, 1900);
	world_free(w);
}
END_TEST

START_TEST(requests_held_meanwhile_are_served)
{
	struct world	*w = world_new();

	calls_link(w->calls, NULL);
	serve_catalog_up(w->serve, false);
	world_call(w, 1, ECHO_WRITE, CALL_ANY_SERVER, 0, "\x05", 1);
	unit_loop(w->ev, 200);
	ck_assert_uint_eq(w->nanswers, 0);
	calls_link(w->calls, w->rpcd_end);
	serve_catalog_up(w->serve, true);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	world_free(w);
}
END_TEST

START_TEST(lost_write_is_not_repeated)
{
	struct world	*w = world_new();

	world_call(w, 1, SILENT_WRITE, CALL_ANY_SERVER, 0, "\x05", 1);
	world_await_call(w);
	calls_link(w->calls, NULL);
	calls_link(w->calls, w->rpcd_end);
	world_run(w, 1);
	ck_assert_str_eq(w->answers[1].error, "rpc error making call: EOF");
	ck_assert_uint_eq(w->nasked, 1);
	world_free(w);
}
END_TEST

START_TEST(lost_read_is_repeated)
{
	struct world	*w = world_new();

	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, "\x05", 1);
	world_await_call(w);
	calls_link(w->calls, NULL);
	calls_link(w->calls, w->rpcd_end);
	unit_loop(w->ev, 700);
	while (w->nasked < 2 && w->nanswers == 0)
		unit_loop(w->ev, 10);
	ck_assert_uint_eq(w->nasked, 2);
	ck_assert_uint_eq(w->nanswers, 0);
	world_free(w);
}
END_TEST

START_TEST(client_that_goes_away_cancels_its_calls)
{
	struct world	*w = world_new();

	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, "\x80", 1);
	world_await_call(w);
	forward_free(w->forward);
	pool_free(w->pool);
	w->forward = NULL;
	w->pool = NULL;
	while (w->ncancelled == 0 || serve_nconns(w->serve) > 0)
		unit_loop(w->ev, 10);
	ck_assert_uint_eq(w->ncancelled, 1);
	ck_assert_uint_eq(serve_nconns(w->serve), 0);
	world_free(w);
}
END_TEST

/* Replaces all servers with one that accepts connections and never reads. */
static int
frozen_server(struct world *w, const char *dc, const char *name, uint16_t *port)
{
	int	 fd = bound_socket(port);

	ck_assert_int_eq(listen(fd, 4), 0);
	servers_begin(w->servers);
	servers_end(w->servers);
	world_server(w, dc, name, *port);
	return fd;
}

/* Runs the loop until the first call has been written to a frozen server. */
static int
await_request(struct world *w, int listener)
{
	struct pollfd	 p = { listener, POLLIN, 0 };
	char		 buf[64];

	while (poll(&p, 1, 0) == 0)
		unit_loop(w->ev, 10);
	p.fd = accept(listener, NULL, NULL);
	while (recv(p.fd, buf, sizeof(buf), MSG_PEEK | MSG_DONTWAIT) < 32)
		unit_loop(w->ev, 10);
	return p.fd;
}

static void
suspect_server(struct world *w, const char *dc, const char *name, uint16_t port)
{
	w->suspect = true;
	world_server(w, dc, name, port);
	w->suspect = false;
	forward_fail_over(w->forward);
}

static void
check_fail_over(const char *dc, enum call_target target)
{
	struct world	*w = world_new();
	uint16_t	 port;
	int		 listener = frozen_server(w, dc, "frozen", &port), fd;

	world_call(w, 1, ECHO, target, 0, "\x80", 1);
	world_call(w, 2, ECHO_WRITE, target, 0, "\x80", 1);
	fd = await_request(w, listener);
	/* Without another server, there is nowhere to go. */
	suspect_server(w, dc, "frozen", port);
	ck_assert(!servers_have_better(w->servers, dc, "frozen"));
	world_server(w, dc, "good", w->port);
	forward_fail_over(w->forward);
	world_call(w, 3, ECHO_WRITE, target, 0, "\x80", 1);
	world_run(w, 2);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	ck_assert_int_eq(w->answers[3].status, CALL_OK);
	ck_assert(!w->answers[2].there);
	pool_drop(w->pool, "frozen", "it failed");
	ck_assert_str_eq(w->answers[2].error, "rpc error making call: EOF");
	ck_assert_uint_eq(w->nasked, 2);
	close(fd);
	close(listener);
	world_free(w);
}

START_TEST(read_leaves_a_suspect_and_a_sent_write_does_not)
{
	check_fail_over(NULL, CALL_ANY_SERVER);
	check_fail_over("dc2", CALL_DC);
}
END_TEST

START_TEST(unsent_write_leaves_a_suspect)
{
	struct world	*w = world_new();
	uint16_t	 port;
	int		 listener = frozen_server(w, NULL, "frozen", &port);

	world_server(w, NULL, "good", w->port);
	world_call(w, 1, ECHO_WRITE, CALL_ANY_SERVER, 0, "\x80", 1);
	suspect_server(w, NULL, "frozen", port);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	close(listener);
	world_free(w);
}
END_TEST

START_TEST(write_for_a_silent_leader_comes_back_unsent)
{
	struct world	*w = world_new();
	uint16_t	 port;
	int		 listener = frozen_server(w, NULL, "s1", &port);

	world_call(w, 1, ECHO_WRITE, CALL_SERVER, CALL_VIA_SERVER, "\x80", 1);
	world_run(w, 1);
	ck_assert(err_is_not_executed(w->answers[1].error));
	close(listener);
	world_free(w);
}
END_TEST

/* Returns the wait time with which a moved query reaches the second server. */
static int64_t
wait_after_move(int64_t wait_ns, uint64_t history_id)
{
	struct world	*w = world_new();
	struct query_head head = { .min_query_index = 7,
			    .max_query_time = wait_ns,
			    .history_id = history_id };
	struct wbuf	 body;
	uint16_t	 port;
	int		 listener = frozen_server(w, NULL, "frozen", &port);

	world_server(w, NULL, "good", w->port);
	wb_init(&body, 0);
	schema_encode(&query_head_schema, &head, &body);
	world_call(w, 1, ECHO, CALL_ANY_SERVER, 0, body.p, body.len);
	unit_loop(w->ev, 100);
	suspect_server(w, NULL, "frozen", port);
	world_run(w, 1);
	ck_assert_int_eq(schema_decode_all(&query_head_schema,
	    w->answers[1].body, w->answers[1].len, &head, NULL), 0);
	ck_assert_uint_eq(head.min_query_index, 7);
	wait_ns = head.max_query_time;
	schema_clear(&query_head_schema, &head);
	wb_free(&body);
	close(listener);
	world_free(w);
	return wait_ns;
}

START_TEST(moved_query_waits_only_for_the_rest_of_its_time)
{
	int64_t	left_ns = wait_after_move(600 * NS_PER_S, 0);

	ck_assert_int_gt(left_ns, 300 * NS_PER_S);
	ck_assert_int_le(left_ns, 600 * NS_PER_S - 50 * NS_PER_MS);
}
END_TEST

/* Its index may come from before a restore. */
START_TEST(moved_query_of_the_agent_itself_waits_briefly)
{
	ck_assert_int_eq(wait_after_move(600 * NS_PER_S, HISTORY_ID_UNKNOWN),
	    10 * NS_PER_S);
}
END_TEST

/* Waits for the stand-in's nth call, and responds with an index or an error. */
static void
respond(struct world *w, size_t nth, uint64_t index, const char *error)
{
	struct query_meta	meta = { .index = index };

	while (w->nasked < nth)
		unit_loop(w->ev, 10);
	if (error != NULL)
		call_error(w->catalogd_end, w->asked, "%s", error);
	else
		call_answer_schema(w->catalogd_end, w->asked,
		    &query_meta_schema, &meta);
}

static const struct {
	uint64_t	 first, second;	/* indexes; 0: there is no such call */
	const char	*error;		/* of the second call */
	uint64_t	 result;	/* 0: the error */
} went_back[] = {
	{ 700, 0, NULL, 700 },
	{ 600, 800, NULL, 800 },
	{ 600, 5, NULL, 5 },		/* after a restore */
	{ 600, 1, "it failed", 600 },
	{ 600, 1, ERR_ACL_NOT_FOUND, 0 }
};

static void
check_going_back(size_t i)
{
	struct world	*w = world_new();
	struct query_head head = { .min_query_index = 700,
			    .allow_stale = true };
	struct query_meta meta;
	struct wbuf	 body;

	world_server(w, NULL, "s2", w->port);
	wb_init(&body, 0);
	schema_encode(&query_head_schema, &head, &body);
	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, body.p, body.len);
	respond(w, 1, went_back[i].first, NULL);
	if (went_back[i].second != 0)
		respond(w, 2, went_back[i].second, went_back[i].error);
	world_run(w, 1);
	if (went_back[i].result == 0)
		ck_assert(err_is_denial(w->answers[1].error));
	else {
		ck_assert_int_eq(schema_decode_all(&query_meta_schema,
		    w->answers[1].body, w->answers[1].len, &meta, NULL), 0);
		ck_assert_uint_eq(meta.index, went_back[i].result);
		schema_clear(&query_meta_schema, &meta);
	}
	query_ask_leader(body.p, body.len);
	ck_assert_int_eq(schema_decode_all(&query_head_schema, body.p, body.len,
	    &head, NULL), 0);
	ck_assert(!head.allow_stale && head.min_query_index == 0);
	schema_clear(&query_head_schema, &head);
	wb_free(&body);
	world_free(w);
}

START_TEST(leader_replaces_a_stale_response_that_goes_back)
{
	for (size_t i = 0; i < NELEM(went_back); i++)
		check_going_back(i);
}
END_TEST

/* The ping would follow three seconds after the failure. */
START_TEST(any_response_ends_the_outage_of_a_server)
{
	struct world		*w = world_new();
	struct reach		*reach = reach_new(w->ev, w->pool, w->servers);
	const struct dialler	*d = pool_dialler(w->pool);
	size_t			 asked;

	world_call(w, 1, ECHO, CALL_SERVER, 0, "\x80", 1);
	world_run(w, 1);
	asked = w->nasked;
	d->failed(servers_first(w->servers), CONDITION_RPC_UNREACHABLE,
	    "refused", d->failed_arg);
	reach_report(reach);
	(void)unit_loop(w->ev, 3500);
	ck_assert_uint_eq(w->nasked, asked);
	reach_free(reach);
	world_free(w);
}
END_TEST

UNIT_MAIN("rpcd_forward",
    echo_comes_back,
    a_request_that_is_too_long_is_refused_and_the_next_is_not,
    some_methods_are_for_servers_alone,
    after_a_reload_calls_leave_the_connection_in_clear,
    five_megabytes_cross_the_window_both_ways,
    more_calls_at_once_than_the_backlog,
    errors_get_this_hops_prefix,
    no_server_and_no_connection_have_their_words,
    another_server_is_asked_when_one_cannot_be_dialled,
    call_for_a_datacenter_goes_to_a_server_of_it,
    whence_a_call_comes_is_said_to_disco_alone,
    witness_passes_only_between_disco_servers_of_a_datacenter,
    client_leaves_a_part_of_the_budget_to_others,
    refused_write_is_retried_and_runs_once,
    delay_after_refusals_doubles_and_has_jitter,
    cancel_does_not_reset_a_stream_of_consuls,
    cancel_reaches_the_other_catalogd,
    deadline_answers_for_the_server,
    catalogd_away_is_no_leader_after_a_while,
    requests_held_meanwhile_are_served,
    lost_write_is_not_repeated,
    lost_read_is_repeated,
    read_leaves_a_suspect_and_a_sent_write_does_not,
    unsent_write_leaves_a_suspect,
    write_for_a_silent_leader_comes_back_unsent,
    moved_query_waits_only_for_the_rest_of_its_time,
    moved_query_of_the_agent_itself_waits_briefly,
    leader_replaces_a_stale_response_that_goes_back,
    client_that_goes_away_cancels_its_calls,
    any_response_ends_the_outage_of_a_server)
