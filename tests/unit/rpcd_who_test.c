/*
 * rpcd: which connections come from servers of the cluster, by address and by
 * certificate, and that they alone speak raft.
 */
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "rpcd/incoming.h"
#include "rpcd/outgoing.h"
#include "rpcd/relay.h"
#include "rpcd/serve.h"
#include "tests/unit/common_unit.h"

static char	 dir[64];

/* ---- addresses ---- */

static void
tell(struct known *k, const char *name, const char *ip, const char *role,
    const char *dc, bool wan, uint64_t status)
{
	struct member	 m;

	memset(&m, 0, sizeof(m));
	str_set(&m.name, name);
	str_set(&m.addr, ip);
	m.wan = wan;
	m.status = status;
	strmap_put(&m.tags, "role", role);
	strmap_put(&m.tags, "dc", dc);
	known_member(k, &m);
	schema_clear(&member_schema, &m);
}

static bool
at(const struct known *k, const char *ip, bool own, uint64_t now)
{
	struct sockaddr_storage	 ss;

	ck_assert_int_eq(addr_parse(ip, 8300, &ss), 0);
	return known_at(k, &ss, own, now);
}

START_TEST(servers_of_both_pools_are_known_and_clients_are_not)
{
	struct known	*k = known_new("dc1");

	tell(k, "s1", "10.0.0.2", "consul", "dc1", false, MEMBER_ALIVE);
	tell(k, "c1", "10.0.0.3", "node", "dc1", false, MEMBER_ALIVE);
	tell(k, "s2.dc2", "10.0.2.2", "consul", "dc2", true, MEMBER_ALIVE);
	ck_assert(at(k, "10.0.0.2", true, 1));
	ck_assert(!at(k, "10.0.0.3", false, 1));
	ck_assert(at(k, "10.0.2.2", false, 1));
	ck_assert(!at(k, "10.0.2.2", true, 1));
	ck_assert(!at(k, "10.0.0.4", false, 1));
	ck_assert_str_eq(known_datacenter(k, 1), "dc2");
	ck_assert_ptr_null(known_datacenter(k, 2));
	known_free(k);
}
END_TEST

START_TEST(failed_server_stays_known_and_one_that_left_does_not)
{
	struct known	*k = known_new("dc1");

	tell(k, "s1", "10.0.0.2", "consul", "dc1", false, MEMBER_FAILED);
	ck_assert(at(k, "10.0.0.2", true, 1));
	tell(k, "s1", "10.0.0.2", "consul", "dc1", false, MEMBER_LEFT);
	ck_assert(!at(k, "10.0.0.2", true, 1));
	/* It returns at another address: the old one is nobody's. */
	tell(k, "s1", "10.0.0.2", "consul", "dc1", false, MEMBER_ALIVE);
	tell(k, "s1", "10.0.0.9", "consul", "dc1", false, MEMBER_ALIVE);
	ck_assert(at(k, "10.0.0.9", true, 1));
	ck_assert(!at(k, "10.0.0.2", true, 1));
	/* A new list without it. */
	known_begin(k);
	known_end(k);
	ck_assert(!at(k, "10.0.0.9", true, 1));
	known_free(k);
}
END_TEST

START_TEST(address_that_the_log_names_is_known_before_gossip)
{
	struct known		*k = known_new("dc1");
	struct sockaddr_storage	 ss;
	char			 ip[32];
	int			 i;

	ck_assert_int_eq(addr_parse("10.0.0.2:8300", 0, &ss), 0);
	known_dialled(k, &ss, 1000);
	ck_assert(at(k, "10.0.0.2", true, 1000 + KNOWN_DIALLED_MS - 1));
	ck_assert(!at(k, "10.0.0.2", true, 1000 + KNOWN_DIALLED_MS));
	/* It is dialled again; so are more than there are places for. */
	known_dialled(k, &ss, 2000000);
	for (i = 0; i < 200; i++) {
		(void)snprintf(ip, sizeof(ip), "10.0.1.%d:8300", i);
		ck_assert_int_eq(addr_parse(ip, 0, &ss), 0);
		known_dialled(k, &ss, 2000001 + (uint64_t)i);
	}
	ck_assert(!at(k, "10.0.0.2", true, 2000300));
	ck_assert(at(k, "10.0.1.199", true, 2000300));
	known_free(k);
}
END_TEST

/* ---- connections ---- */

static void
load(struct rpc_tls *t, const char *cert, bool verify_in, bool verify_name)
{
	struct conf_tls	 c = { .verify_incoming = verify_in,
			    .verify_name = verify_name };
	const char	*name[] = { "ca.pem", cert, cert };
	const char	*end[] = { "", ".pem", ".key" };
	char		**to[] = { &c.ca, &c.cert, &c.key };
	char		*path, err[256];
	size_t		 i;

	for (i = 0; i < NELEM(name) && cert != NULL; i++) {
		xasprintf(&path, "%s/%s%s", dir, name[i], end[i]);
		*to[i] = file_read(path, 1 << 20, NULL);
		ck_assert(*to[i] != NULL);
		free(path);
	}
	ck_assert_msg(rpc_tls_load(t, &c, "dc1", "consul.", err,
	    sizeof(err)) == 0, "%s", err);
	schema_clear(&conf_tls_schema, &c);
}

struct world {
	struct ev	*ev;
	struct outgoing	*outgoing;
	struct stream	*stream;
	int		 handed;	/* the type, or -1: closed */
	struct relays	*relays;
	int		 relayed;	/* catalogd's end of the relay */
};

static const char *
on_hand(struct stream *s, uint8_t type, const char *from, struct relay **relay,
    void *arg)
{
	struct world	*w = arg;

	(void)from;
	(void)relay;
	stream_free(s);
	w->handed = type;
	ev_stop(w->ev);
	return NULL;
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	(void)s;
	(void)p;
	(void)arg;
	return n;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct world	*w = arg;

	(void)s;
	(void)why;
	if (w->handed == 0)
		w->handed = -1;
	ev_stop(w->ev);
}

static const struct stream_ops stream_ops = {
	.data = on_data, .closed = on_closed
};

static void
on_outgoing(struct stream *s, const char *why, void *arg)
{
	struct world	*w = arg;

	ck_assert_msg(s != NULL, "%s", why);
	w->outgoing = NULL;
	w->stream = s;
	stream_set_ops(s, &stream_ops, w);
}

/* Returns a listening socket on loopback, and gives the server its address. */
static int
listen_as(struct server_id *id)
{
	struct sockaddr_in	*sin = (struct sockaddr_in *)&id->addr;
	socklen_t		 len = sizeof(*sin);
	int			 fd;

	sin->sin_family = AF_INET;
	sin->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)sin, len), 0);
	ck_assert_int_eq(listen(fd, 8), 0);
	getsockname(fd, (struct sockaddr *)sin, &len);
	return fd;
}

static const struct who {
	const char	*server, *client;	/* certificates; NULL: no TLS */
	bool		 verify_name, known;
	int		 type, handed;
} whos[] = {
	{ NULL, NULL, false, true, RPC_TYPE_RAFT, RPC_TYPE_RAFT },
	{ NULL, NULL, false, false, RPC_TYPE_RAFT, -1 },
	/* Agents exchange snapshots for their users. */
	{ NULL, NULL, false, false, RPC_TYPE_SNAPSHOT, RPC_TYPE_SNAPSHOT },
	{ "server", "server", true, false, RPC_TYPE_RAFT, RPC_TYPE_RAFT },
	{ "server", "client", true, false, RPC_TYPE_RAFT, -1 },
	{ "server", "client", true, true, RPC_TYPE_RAFT, -1 },
	{ "server", "elsewhere", true, true, RPC_TYPE_RAFT, -1 },
	{ "server", "client", true, false, RPC_TYPE_SNAPSHOT,
	    RPC_TYPE_SNAPSHOT },
	/* Names were never asked for: the address counts. */
	{ "server", "client", false, false, RPC_TYPE_RAFT, -1 },
	{ "server", "client", false, true, RPC_TYPE_RAFT, RPC_TYPE_RAFT },
};

/* server_cas names the file of the only CAs that certify servers, or is NULL. */
static void
connect_as(const struct who *who, const char *server_cas)
{
	struct world		 w = { .ev = ev_new() };
	struct rpc_tls		 server = { 0 }, client = { 0 };
	struct server_id	 id = { .use_tls = true };
	struct dialler		 dialler = { .ev = w.ev, .tls = &client };
	struct calls		*calls = calls_new(w.ev);
	struct known		*k = known_new("dc1");
	struct serve		*serve;
	char			*path, *pem;

	log_init("test");
	log_set_level(LOG_L_ERR);
	load(&server, who->server, true, who->verify_name);
	load(&client, who->client, false, false);
	if (server_cas != NULL) {
		xasprintf(&path, "%s/%s", dir, server_cas);
		pem = file_read(path, 1 << 20, NULL);
		rpc_tls_set_server_cas(&server, pem);
		free(pem);
		free(path);
	}
	if (who->server == NULL)
		ck_assert_ptr_null(server.set);
	if (who->known)
		tell(k, "s2", "127.0.0.1", "consul", "dc1", false,
		    MEMBER_ALIVE);
	serve = serve_new(w.ev, calls, &server);
	serve_set_known(serve, k);
	serve_set_hand(serve, on_hand, &w);
	serve_listen(serve, listen_as(&id));
	w.outgoing = outgoing_new(&dialler, &id, (uint8_t)who->type,
	    on_outgoing, &w);
	unit_await(w.ev);
	ck_assert_int_eq(w.handed, who->handed);
	/* Passed on, it still counts for its address. */
	ck_assert_uint_eq(serve_nconns(serve), who->handed > 0);
	outgoing_free(w.outgoing);
	stream_free(w.stream);
	serve_free(serve);
	calls_free(calls);
	known_free(k);
	rpc_tls_clear(&server);
	rpc_tls_clear(&client);
	ev_free(w.ev);
}

START_TEST(servers_alone_speak_raft)
{
	connect_as(&whos[_i], NULL);
}
END_TEST

/* In the second case, the CA that the handshake trusts stands for Connect's. */
START_TEST(a_follower_takes_only_its_configured_cas_word)
{
	struct who	who = {
		"server", "server", true, true, RPC_TYPE_RAFT, RPC_TYPE_RAFT
	};

	connect_as(&who, "both-cas.pem");
	who.handed = -1;
	connect_as(&who, "other-ca.pem");
}
END_TEST

static const char *
on_hand_relay(struct stream *s, uint8_t type, const char *from,
    struct relay **relay, void *arg)
{
	struct world	*w = arg;

	(void)type;
	(void)from;
	w->relayed = relay_fd(w->relays, s, relay);
	ck_assert_ptr_nonnull(*relay);
	return NULL;
}

static void
on_outgoing_stop(struct stream *s, const char *why, void *arg)
{
	struct world	*w = arg;

	on_outgoing(s, why, w);
	ev_stop(w->ev);
}

static void
on_timer(void *ev)
{
	ev_stop(ev);
}

static void
run_briefly(struct world *w)
{
	struct ev_timer	*timer = ev_timer_new(w->ev, on_timer, w->ev);

	ev_timer_set(timer, 50);
	unit_await(w->ev);
	ev_timer_free(timer);
}

static const struct reload {
	int	type;
	bool	verified;	/* verify_incoming was set from the start */
	bool	stays;
} reloads[] = {
	{ RPC_TYPE_PLAIN, false, false }, { RPC_TYPE_PLAIN, true, true },
	{ RPC_TYPE_MULTIPLEX, false, false },
	{ RPC_TYPE_SNAPSHOT, false, false }, { RPC_TYPE_SNAPSHOT, true, true },
	{ RPC_TYPE_GRPC, false, false }, { RPC_TYPE_GRPC, true, true },
	{ RPC_TYPE_ANYBODY, false, true }
};

/* The reload comes during the handshake, or after it. */
START_TEST(verify_incoming_closes_unverified_connections)
{
	const struct reload	*t = &reloads[_i / 2];
	struct world		 w = { .ev = ev_new(), .relayed = -1 };
	struct rpc_tls		 server = { 0 }, client = { 0 };
	struct server_id	 id = { .use_tls = true };
	struct dialler		 dialler = { .ev = w.ev, .tls = &client };
	struct calls		*calls = calls_new(w.ev);
	struct serve		*serve = serve_new(w.ev, calls, &server);

	log_init("test");
	log_set_level(LOG_L_ERR);
	load(&server, "server", t->verified, false);
	load(&client, "client", false, false);
	w.relays = relays_new(w.ev, 60000, true);
	serve_set_hand(serve, on_hand_relay, &w);
	serve_listen(serve, listen_as(&id));
	w.outgoing = outgoing_new(&dialler, &id, (uint8_t)t->type,
	    on_outgoing_stop, &w);
	unit_await(w.ev);
	if (_i % 2 == 1)
		run_briefly(&w);
	load(&server, "server", true, false);
	serve_end_unverified(serve);
	do
		run_briefly(&w);
	while (!t->stays && w.handed == 0);
	ck_assert_int_eq(w.handed, t->stays ? 0 : -1);
	stream_free(w.stream);
	serve_free(serve);
	relays_free(w.relays);
	if (w.relayed != -1)
		close(w.relayed);
	calls_free(calls);
	rpc_tls_clear(&server);
	rpc_tls_clear(&client);
	ev_free(w.ev);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("rpcd_who");
	int	 rc;

	unit_certs_make(dir, sizeof(dir));
	tcase_add_test(tc, servers_of_both_pools_are_known_and_clients_are_not);
	tcase_add_test(tc, failed_server_stays_known_and_one_that_left_does_not);
	tcase_add_test(tc, address_that_the_log_names_is_known_before_gossip);
	tcase_add_loop_test(tc, servers_alone_speak_raft, 0, NELEM(whos));
	tcase_add_test(tc, a_follower_takes_only_its_configured_cas_word);
	tcase_add_loop_test(tc, verify_incoming_closes_unverified_connections,
	    0, 2 * NELEM(reloads));
	rc = unit_case_run("rpcd_who", tc);
	unit_dir_remove(dir);
	return rc;
}
