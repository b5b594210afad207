/*
 * The proxy engine with real sockets and TLS.  One engine serves the callers
 * "web" and "api", and another one serves "db".  Each has its own event loop.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <openssl/pem.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/pki/x509.h"
#include "common/proxy/balance.h"
#include "common/proxy/engine_int.h"
#include "tests/unit/common_unit.h"

#define INTENTIONS	100	/* the number of db's table */
#define LIMIT	16	/* of db's engine */
#define NEAR_LIMIT 64
#define RECORDS	200
#define SERVICE	"spiffe://test.consul/ns/default/dc/dc1/svc/"
#define FOREIGN	"spiffe://other.consul/ns/default/dc/dc1/svc/"

struct world {
	struct ev	*near_ev, *far_ev;
	struct engine	*near, *far;
	EVP_PKEY	*key;		/* of the CA and of every service */
	X509		*root;
	struct sidecar	 db;
	int		 application;	/* db's listening socket */
	char		*web, *api;	/* the addresses of their upstreams */
};

/* The two ends of a connection through both engines. */
struct pair {
	int client, server;
};

/* Returns the root certificate if uri is NULL. */
static X509 *
issue(const struct world *w, const char *uri)
{
	X509		*cert = X509_new();
	GENERAL_NAMES	*names = GENERAL_NAMES_new();

	ck_assert(X509_set_version(cert, 2) &&
	    ASN1_INTEGER_set(X509_get_serialNumber(cert), 1) &&
	    crt_add_cn(X509_get_subject_name(cert), str_or(uri, "CA")) &&
	    crt_add_cn(X509_get_issuer_name(cert), "CA") &&
	    crt_set_time(X509_getm_notBefore(cert), time(NULL) - 3600) &&
	    crt_set_time(X509_getm_notAfter(cert), time(NULL) + 3600) &&
	    X509_set_pubkey(cert, w->key) && crt_add_basic(cert, uri == NULL));
	if (uri != NULL)
		ck_assert(crt_push_name(names, GEN_URI, uri, strlen(uri)) &&
		    X509_add1_ext_i2d(cert, NID_subject_alt_name, names, 0, 0));
	ck_assert(X509_sign(cert, w->key, EVP_sha256()));
	GENERAL_NAMES_free(names);
	return cert;
}

static char *
pem_of(X509 *cert)
{
	BIO *bio = crt_bio();

	ck_assert(PEM_write_bio_X509(bio, cert));
	return crt_text(bio);
}

static void
sidecar_init(const struct world *w, struct sidecar *s, const char *name,
    const char *uri)
{
	X509	*cert = issue(w, uri);
	BIO	*bio = crt_bio();

	ck_assert(PEM_write_bio_PrivateKey(bio, w->key, NULL, NULL, 0, NULL,
	    NULL));
	*s = (struct sidecar){
		.id = xstrdup(name), .service = xstrdup(name),
		.cert = pem_of(cert), .roots = pem_of(w->root),
		.key = crt_text(bio)
	};
	strs_add(&s->peer_domains, "test.consul");
	X509_free(cert);
}

/* Listens on a free port.  The caller frees the address. */
static int
listen_anywhere(char **address)
{
	struct sockaddr_storage	 ss;
	socklen_t		 len = sizeof(ss);
	char			 text[ADDR_TEXT_MAX];
	int			 fd;

	ck_assert_int_eq(addr_parse("127.0.0.1", 0, &ss), 0);
	ck_assert_int_ne(fd = acceptor_socket(&ss), -1);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&ss, &len), 0);
	*address = xstrdup(addr_text(&ss, text, sizeof(text)));
	return fd;
}

/*
 * Adds a sidecar whose upstream has one instance, at its own address if that is
 * NULL.  Returns the address of the upstream, which the caller frees.
 */
static char *
add_route(struct world *w, const char *id, const char *name, const char *uri,
    const char *destination, const char *at)
{
	struct sidecar		 s;
	struct sidecar_upstream	*upstream;
	struct sidecar_instance	*instance;
	char			*address;
	int			 fd = listen_anywhere(&address);

	sidecar_init(w, &s, name, uri);
	upstream = VEC_ADD(&s.upstreams);
	str_set(&s.id, id);
	str_set(&upstream->name, destination);
	(void)VEC_ADD(&upstream->targets);
	str_set(&upstream->targets.item->service, destination);
	str_set(&upstream->listen, address);
	instance = VEC_ADD(&upstream->targets.item->instances);
	str_set(&instance->address, str_or(at, address));
	instance->weight = 1;
	engine_update(w->near, &s);
	engine_listen(w->near, id, address, fd);
	schema_clear(&sidecar_schema, &s);
	return address;
}

static char *
add_caller(struct world *w, const char *name, const char *uri)
{
	return add_route(w, name, name, uri, "db", w->db.listen);
}

static void
on_bind(const struct sidecar_socket *request, void *arg)
{
	(void)arg;
	ck_abort_msg("%s has lost its socket for %s", request->id,
	    request->address);
}

/* Fills a table with intentions that deny one caller or none. */
static void
deny_caller(struct engine *engine, uint64_t table, const char *name)
{
	struct sidecar_rows	 change = {
		.table = table, .intentions.set = true, .default_allow = true
	};
	struct intention	*deny;

	if (name != NULL) {
		deny = VEC_ADD(&change.intentions);
		str_set(&deny->source_name, name);
		str_set(&deny->action, "deny");
	}
	engine_change_table(engine, &change);
	schema_clear(&sidecar_rows_schema, &change);
}

/* Nothing has a deadline, and db allows every service. */
static void
setup(struct world *w)
{
	int fd;

	*w = (struct world){
		.near_ev = ev_new(), .far_ev = ev_new(), .key = crt_key_new()
	};
	w->root = issue(w, NULL);
	w->near = engine_new(w->near_ev, NEAR_LIMIT, on_bind, NULL);
	w->far = engine_new(w->far_ev, LIMIT, on_bind, NULL);
	sidecar_init(w, &w->db, "db", SERVICE "db");
	w->application = listen_anywhere(&w->db.target);
	fd = listen_anywhere(&w->db.listen);
	w->db.intention_table = INTENTIONS;
	deny_caller(w->far, INTENTIONS, NULL);
	engine_update(w->far, &w->db);
	engine_listen(w->far, "db", w->db.listen, fd);
	w->web = add_caller(w, "web", SERVICE "web");
	w->api = add_caller(w, "api", SERVICE "api");
}

static void
teardown(struct world *w)
{
	engine_free(w->near);
	engine_free(w->far);
	ev_free(w->near_ev);
	ev_free(w->far_ev);
	schema_clear(&sidecar_schema, &w->db);
	X509_free(w->root);
	EVP_PKEY_free(w->key);
	free(w->web);
	free(w->api);
}

static void
run_both(struct world *w)
{
	unit_loop(w->near_ev, 1);
	unit_loop(w->far_ev, 1);
}

static int
dial(const char *address)
{
	struct sockaddr_storage	 to;
	int			 fd = socket(AF_INET, SOCK_STREAM, 0);

	ck_assert_int_eq(addr_parse(address, 0, &to), 0);
	ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, addr_len(&to)), 0);
	return fd;
}

static bool
is_quiet(int fd)
{
	char c;

	return recv(fd, &c, 1, MSG_DONTWAIT | MSG_PEEK) == -1 &&
	    errno == EAGAIN;
}

/* Returns the next byte, or -1 if the connection was closed. */
static int
next_byte(struct world *w, int fd)
{
	uint8_t c;

	while (is_quiet(fd))
		run_both(w);
	return recv(fd, &c, 1, MSG_DONTWAIT) == 1 ? c : -1;
}

/* The server is -1 if the connection was closed before it reached db. */
static struct pair
call(struct world *w, const char *upstream)
{
	struct pair pair = { .client = dial(upstream) };

	while ((pair.server = accept(w->application, NULL, NULL)) == -1 &&
	    is_quiet(pair.client))
		run_both(w);
	return pair;
}

static bool
carries(struct world *w, struct pair pair)
{
	return send(pair.client, "x", 1, MSG_NOSIGNAL) == 1 &&
	    next_byte(w, pair.server) == 'x';
}

START_TEST(a_silent_caller_is_closed_at_the_deadline)
{
	struct world	 w;
	struct pair	 before;

	setup(&w);
	before = call(&w, w.web);
	w.db.handshake_ms = 20;
	engine_update(w.far, &w.db);
	ck_assert_int_eq(next_byte(&w, dial(w.db.listen)), -1);
	ck_assert_uint_eq(engine_load(w.far).conns, 1);
	ck_assert_int_eq(accept(w.application, NULL, NULL), -1);
	ck_assert(carries(&w, before));
	teardown(&w);
}
END_TEST

START_TEST(at_the_limit_the_oldest_handshake_gives_way)
{
	struct world	 w;
	int		 silent[LIMIT];
	size_t		 i;

	setup(&w);
	for (i = 0; i < LIMIT; i++) {
		silent[i] = dial(w.db.listen);
		while (engine_load(w.far).conns == i)
			run_both(&w);
	}
	ck_assert(carries(&w, call(&w, w.web)));
	ck_assert_int_eq(next_byte(&w, silent[0]), -1);
	ck_assert(is_quiet(silent[1]));
	ck_assert_uint_eq(engine_load(w.far).conns, LIMIT);
	ck_assert_uint_eq(engine_load(w.far).refused, 1);
	teardown(&w);
}
END_TEST

START_TEST(the_address_with_the_most_handshakes_gives_way)
{
	struct world		 w;
	struct sockaddr_storage	 from, to;
	int			 silent[LIMIT];

	setup(&w);
	ck_assert_int_eq(addr_parse("127.0.0.2", 0, &from), 0);
	ck_assert_int_eq(addr_parse(w.db.listen, 0, &to), 0);
	silent[0] = socket(AF_INET, SOCK_STREAM, 0);
	ck_assert_int_eq(bind(silent[0], (struct sockaddr *)&from,
	    addr_len(&from)), 0);
	ck_assert_int_eq(connect(silent[0], (struct sockaddr *)&to,
	    addr_len(&to)), 0);
	for (size_t i = 0; i < LIMIT; i++) {
		if (i > 0)
			silent[i] = dial(w.db.listen);
		while (engine_load(w.far).conns == i)
			run_both(&w);
	}
	ck_assert(carries(&w, call(&w, w.web)));
	ck_assert(is_quiet(silent[0]));
	ck_assert_int_eq(next_byte(&w, silent[1]), -1);
	teardown(&w);
}
END_TEST

START_TEST(the_most_called_service_of_an_address_gives_way)
{
	struct world	w;
	struct sidecar	ads;
	int		fd, silent[LIMIT];

	setup(&w);
	sidecar_init(&w, &ads, "ads", SERVICE "ads");
	fd = listen_anywhere(&ads.listen);
	ads.intention_table = INTENTIONS;
	engine_update(w.far, &ads);
	engine_listen(w.far, "ads", ads.listen, fd);
	for (size_t i = 0; i < LIMIT; i++) {
		silent[i] = dial(i == 0 ? w.db.listen : ads.listen);
		while (engine_load(w.far).conns == i)
			run_both(&w);
	}
	ck_assert(carries(&w, call(&w, w.web)));
	ck_assert(is_quiet(silent[0]));
	ck_assert_int_eq(next_byte(&w, silent[1]), -1);
	schema_clear(&sidecar_schema, &ads);
	teardown(&w);
}
END_TEST

START_TEST(loopback_aliases_count_as_one_address)
{
	struct world		 w;
	struct sockaddr_storage	 from, to;
	char			 alias[20];
	int			 fd;

	setup(&w);
	ck_assert_int_eq(addr_parse(w.db.listen, 0, &to), 0);
	for (size_t i = 0; i < 4; i++) {
		(void)snprintf(alias, sizeof(alias), "127.1.0.%zu", 1 + i);
		ck_assert_int_eq(addr_parse(alias, 0, &from), 0);
		fd = socket(AF_INET, SOCK_STREAM, 0);
		ck_assert(!bind(fd, (struct sockaddr *)&from, addr_len(&from)) &&
		    !connect(fd, (struct sockaddr *)&to, addr_len(&to)));
		while (engine_load(w.far).conns == i)
			run_both(&w);
	}
	ck_assert_uint_eq(limit_used_by(w.far->handshakes, "loopback", NULL),
	    4);
	from = (struct sockaddr_storage){ .ss_family = AF_INET6 };
	ck_assert_int_eq(inet_pton(AF_INET6, "::ffff:127.1.0.1",
	    &((struct sockaddr_in6 *)&from)->sin6_addr), 1);
	ck_assert(addr_is_loopback_alias(&from));
	teardown(&w);
}
END_TEST

START_TEST(attempts_beyond_the_limit_wait_for_their_own_service)
{
	struct world	 w;
	char		*at, *ads, *web;
	int		 silent = listen_anywhere(&at), fd = -1;

	setup(&w);
	engine_free(w.near);
	w.near = engine_new(w.near_ev, 1024, on_bind, NULL);
	ads = add_route(&w, "ads", "ads", SERVICE "ads", "db", at);
	web = add_route(&w, "web", "web", SERVICE "web", "db", at);
	for (size_t i = 0; i < ENGINE_DIALS_MAX; i++) {
		(void)dial(ads);
		while ((fd = accept(silent, NULL, NULL)) == -1)
			run_both(&w);
	}
	(void)dial(ads);
	while (engine_load(w.near).conns == ENGINE_DIALS_MAX)
		run_both(&w);
	ck_assert_int_eq(accept(silent, NULL, NULL), -1);
	(void)dial(web);
	while (accept(silent, NULL, NULL) == -1)
		run_both(&w);
	close(fd);
	while (accept(silent, NULL, NULL) == -1)
		run_both(&w);
	free(at);
	free(ads);
	free(web);
	teardown(&w);
}
END_TEST

START_TEST(one_service_leaves_room_for_another)
{
	struct world	 w;
	unsigned	 held = 0;

	setup(&w);
	while (call(&w, w.web).server != -1)
		held++;
	ck_assert_uint_eq(held, LIMIT * 7 / 8);
	ck_assert(carries(&w, call(&w, w.api)));
	teardown(&w);
}
END_TEST

START_TEST(an_instance_cannot_be_the_callers_own_upstream)
{
	struct world	 w;
	char		*upstream;

	setup(&w);
	upstream = add_route(&w, "web2", "web", SERVICE "web", "ads", NULL);
	ck_assert_int_eq(next_byte(&w, dial(upstream)), -1);
	ck_assert_uint_eq(engine_load(w.near).refused, 0);
	free(upstream);
	teardown(&w);
}
END_TEST

START_TEST(a_stalled_destination_leaves_its_caller_room_for_another)
{
	struct world	 w;
	char		*silent, *upstream;

	setup(&w);
	(void)listen_anywhere(&silent);
	upstream = add_route(&w, "web2", "web", SERVICE "web", "ads", silent);
	for (int i = 0; i < NEAR_LIMIT; i++)
		(void)dial(upstream);
	while (engine_load(w.near).refused < NEAR_LIMIT / 8)
		run_both(&w);
	ck_assert(carries(&w, call(&w, w.web)));
	free(upstream);
	free(silent);
	teardown(&w);
}
END_TEST

START_TEST(an_agent_certificate_is_refused)
{
	struct world	 w;
	char		*upstream;

	setup(&w);
	upstream = add_caller(&w, "agent",
	    "spiffe://test.consul/agent/client/dc/dc1/id/web");
	ck_assert_int_eq(call(&w, upstream).server, -1);
	free(upstream);
	teardown(&w);
}
END_TEST

START_TEST(a_caller_must_be_of_a_known_trust_domain)
{
	struct world	 w;
	char		*upstream;

	setup(&w);
	upstream = add_caller(&w, "foreign", FOREIGN "web");
	ck_assert_int_eq(call(&w, upstream).server, -1);
	strs_add(&w.db.peer_domains, "OTHER.consul");
	engine_update(w.far, &w.db);
	ck_assert(carries(&w, call(&w, upstream)));
	free(upstream);
	teardown(&w);
}
END_TEST

START_TEST(an_upstream_of_another_trust_domain_is_refused)
{
	struct world	 w;
	struct sidecar	 foreign;

	setup(&w);
	sidecar_init(&w, &foreign, "db", FOREIGN "db");
	str_set(&w.db.cert, foreign.cert);
	engine_update(w.far, &w.db);
	ck_assert_int_eq(call(&w, w.web).server, -1);
	schema_clear(&sidecar_schema, &foreign);
	teardown(&w);
}
END_TEST

START_TEST(a_deny_applies_before_a_new_certificate_is_there)
{
	struct world	w;
	struct pair	web, api;

	setup(&w);
	web = call(&w, w.web);
	api = call(&w, w.api);
	deny_caller(w.far, ++w.db.intention_table, "web");
	str_set(&w.db.roots, NULL);
	str_set(&w.db.cert, NULL);
	engine_update(w.far, &w.db);
	ck_assert_int_eq(next_byte(&w, web.client), -1);
	ck_assert_int_eq(call(&w, w.web).server, -1);
	ck_assert(carries(&w, api));
	ck_assert(carries(&w, call(&w, w.api)));
	teardown(&w);
}
END_TEST

START_TEST(a_sidecar_follows_only_its_own_table_of_intentions)
{
	struct world	w;
	struct pair	web, api;

	setup(&w);
	web = call(&w, w.web);
	api = call(&w, w.api);
	deny_caller(w.far, INTENTIONS, "web");
	ck_assert_int_eq(next_byte(&w, web.client), -1);

	/* The next catalogd gives the number to another service. */
	engine_end_tables(w.far);
	deny_caller(w.far, INTENTIONS, "api");
	w.db.interim = true;
	engine_update(w.far, &w.db);
	ck_assert_int_eq(call(&w, w.web).server, -1);
	ck_assert(carries(&w, api));
	teardown(&w);
}
END_TEST

/* Gives a caller's upstream a table.  With 0, its instances are unknown. */
static void
use_table(struct world *w, const char *name, const char *address,
    uint64_t table)
{
	struct sidecar		 s = { 0 };
	struct sidecar_upstream	*upstream = VEC_ADD(&s.upstreams);

	str_set(&s.id, name);
	str_set(&s.service, name);
	str_set(&upstream->name, "db");
	(void)VEC_ADD(&upstream->targets);
	str_set(&upstream->targets.item->service, "db");
	str_set(&upstream->listen, address);
	upstream->targets.item->table = table;
	engine_update(w->near, &s);
	schema_clear(&sidecar_schema, &s);
}

/* A NULL address removes the row. */
static void
put_row(struct world *w, uint64_t table, const char *key, const char *address,
    uint64_t weight)
{
	struct sidecar_rows	 change = { .table = table };
	struct sidecar_instance	*row = VEC_ADD(&change.rows);

	bytes_set(&row->key, key, strlen(key));
	str_set(&row->address, address);
	row->weight = weight;
	engine_change_table(w->near, &change);
	schema_clear(&sidecar_rows_schema, &change);
}

START_TEST(a_row_reaches_only_the_sidecars_that_have_its_table)
{
	struct world w;

	setup(&w);
	put_row(&w, 1, "a", w.db.listen, 1);
	use_table(&w, "web", w.web, 1);
	use_table(&w, "api", w.api, 1);
	ck_assert(carries(&w, call(&w, w.web)));
	put_row(&w, 1, "a", NULL, 0);
	ck_assert_int_eq(call(&w, w.web).server, -1);
	ck_assert_int_eq(call(&w, w.api).server, -1);

	use_table(&w, "api", w.api, 0);
	put_row(&w, 1, "a", w.db.listen, 1);
	ck_assert(carries(&w, call(&w, w.web)));
	ck_assert_int_eq(call(&w, w.api).server, -1);

	/* A new owner has another table with the same number. */
	engine_end_tables(w.near);
	put_row(&w, 1, "a", NULL, 0);
	use_table(&w, "web", w.web, 0);
	ck_assert(carries(&w, call(&w, w.web)));
	use_table(&w, "web", w.web, 1);
	ck_assert_int_eq(call(&w, w.web).server, -1);
	teardown(&w);
}
END_TEST

/* The order in which a plain listener gets them is that of the attempts. */
START_TEST(attempts_take_turns_by_service)
{
	struct world	 w;
	char		*at, *ads, *shop, hello[2000];
	int		 listener = listen_anywhere(&at), fd;
	ssize_t		 n;
	bool		 found = false;

	setup(&w);
	ads = add_route(&w, "ads", "ads", SERVICE "ads", "many", at);
	shop = add_route(&w, "shop", "shop", SERVICE "shop", "single", at);
	run_both(&w);
	for (int i = 0; i < 30; i++)
		(void)dial(ads);
	(void)dial(shop);
	for (int i = 0; i < 2; i++) {
		while ((fd = accept(listener, NULL, NULL)) == -1)
			run_both(&w);
		while ((n = recv(fd, hello, sizeof(hello), MSG_DONTWAIT)) <= 0)
			run_both(&w);
		found |= memmem(hello, (size_t)n, "single.", 7) != NULL;
	}
	ck_assert(found);
	free(ads);
	free(shop);
	free(at);
	teardown(&w);
}
END_TEST

START_TEST(upstreams_share_the_sample_of_a_lost_table)
{
	struct world w;

	setup(&w);
	put_row(&w, 1, "a", w.db.listen, 1);
	for (int table = 1; table >= 0; table--) {
		use_table(&w, "web", w.web, (uint64_t)table);
		use_table(&w, "api", w.api, (uint64_t)table);
	}
	ck_assert_ptr_eq(TAILQ_FIRST(&w.near->sidecars)->tables->of[0],
	    TAILQ_NEXT(TAILQ_FIRST(&w.near->sidecars), entry)->tables->of[0]);
	put_row(&w, 1, "a", NULL, 0);
	ck_assert(carries(&w, call(&w, w.web)));
	teardown(&w);
}
END_TEST

START_TEST(a_service_retries_only_a_few_paths_at_once)
{
	struct engine_sidecar	*sidecar;
	struct engine_listener	*listener;
	struct world		 w;
	char			 id[10];
	int			 retries[2] = { 0 };

	setup(&w);
	for (int i = 0; i < 20; i++) {
		(void)snprintf(id, sizeof(id), "%d", i);
		free(add_route(&w, id, "web", SERVICE "web", "db", w.db.listen));
	}
	TAILQ_FOREACH(sidecar, &w.near->sidecars, entry)
		engine_path_failed(TAILQ_FIRST(&sidecar->listeners),
		    PATH_CONNECT, w.db.listen, "refused");
	engine_review_paths(w.near);
	TAILQ_FOREACH(sidecar, &w.near->sidecars, entry) {
		listener = TAILQ_FIRST(&sidecar->listeners);
		retries[strcmp(sidecar->state.service, "api") == 0] +=
		    listener->path.retry != NULL;
	}
	ck_assert_int_eq(retries[0], 8);
	ck_assert_int_eq(retries[1], 1);

	/* Two more reviews reach the other 13, although all keep failing. */
	for (int i = 0; i < 2; i++) {
		TAILQ_FOREACH(sidecar, &w.near->sidecars, entry)
			engine_path_failed(TAILQ_FIRST(&sidecar->listeners),
			    PATH_HANDSHAKE, w.db.listen, "this ends the retry");
		TAILQ_FOREACH(sidecar, &w.near->sidecars, entry)
			engine_path_failed(TAILQ_FIRST(&sidecar->listeners),
			    PATH_CONNECT, w.db.listen, "refused");
		engine_review_paths(w.near);
	}
	TAILQ_FOREACH(sidecar, &w.near->sidecars, entry)
		ck_assert(TAILQ_FIRST(&sidecar->listeners)->path.retried_ms > 0);
	teardown(&w);
}
END_TEST

/* A reset, without a FIN before it, leaves no socket in TIME_WAIT. */
START_TEST(a_failed_handshake_ends_with_a_reset)
{
	struct world	 w;
	char		*at, *ads, bytes[2000];
	int		 listener = listen_anywhere(&at), fd;
	ssize_t		 n;

	setup(&w);
	ads = add_route(&w, "ads", "ads", SERVICE "ads", "db", at);
	(void)dial(ads);
	while ((fd = accept(listener, NULL, NULL)) == -1)
		run_both(&w);
	ck_assert_int_eq(send(fd, "not TLS", 7, 0), 7);
	while ((n = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0 ||
	    (n == -1 && errno == EAGAIN))
		run_both(&w);
	ck_assert(n == -1 && errno == ECONNRESET);
	free(ads);
	free(at);
	teardown(&w);
}
END_TEST

START_TEST(an_unused_upstream_frees_its_failures)
{
	struct engine_listener	*listener;
	struct world		 w;

	setup(&w);
	listener = TAILQ_FIRST(&TAILQ_FIRST(&w.near->sidecars)->listeners);
	balance_avoid(&listener->balance, "192.0.2.1:1",
	    ev_now(w.near_ev) - BALANCE_AVOID_MS);
	engine_review_paths(w.near);
	ck_assert(RB_EMPTY(&listener->balance.failures));
	teardown(&w);
}
END_TEST

START_TEST(a_lost_table_is_not_copied_whole)
{
	const struct engine_sidecar	*sidecar;
	struct world			 w;
	char				 key[16];

	setup(&w);
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(key, sizeof(key), "%d", i);
		put_row(&w, 1, key, w.db.listen, 1);
	}
	use_table(&w, "web", w.web, 1);
	use_table(&w, "web", w.web, 0);
	use_table(&w, "api", w.api, 1);
	engine_change_table(w.near,
	    &(struct sidecar_rows){ .table = 1, .last = true });
	ck_assert(carries(&w, call(&w, w.web)));
	ck_assert(carries(&w, call(&w, w.api)));
	TAILQ_FOREACH(sidecar, &w.near->sidecars, entry)
		ck_assert_uint_le(instance_table_list(sidecar->tables->of[0])->n,
		    BALANCE_SAMPLE);
	teardown(&w);
}
END_TEST

static uint64_t
failures_of(const struct engine *engine)
{
	struct proxy_status	 status;
	uint64_t		 failures;

	engine_status(engine, &status);
	failures = status.failures;
	schema_clear(&proxy_status_schema, &status);
	return failures;
}

START_TEST(a_failed_instance_is_avoided_across_changes)
{
	struct world	 w;
	char		*closed;
	uint64_t	 began_ms, table;

	setup(&w);
	close(listen_anywhere(&closed));
	began_ms = ev_now(w.near_ev);
	for (table = 1; table <= 2; table++) {
		put_row(&w, table, "bad", closed, 1ull << 50);
		put_row(&w, table, "good", w.db.listen, 1);
		use_table(&w, "web", w.web, table);
		ck_assert(carries(&w, call(&w, w.web)));
		put_row(&w, table, "bad", closed, 1ull << 51);
		ck_assert(carries(&w, call(&w, w.web)));
	}
	ck_assert_uint_ge(failures_of(w.near), 1);
	ck_assert_uint_le(failures_of(w.near),
	    1 + (ev_now(w.near_ev) - began_ms) / BALANCE_AVOID_MS);
	free(closed);
	teardown(&w);
}
END_TEST

/* Gives web's upstream a first target of unknown instances, and a second. */
static void
use_failover(struct world *w, bool failed, const char *second)
{
	struct sidecar		 s = { 0 };
	struct sidecar_upstream	*upstream = VEC_ADD(&s.upstreams);
	struct upstream_target	*target = VEC_ADD(&upstream->targets);

	str_set(&s.id, "web");
	str_set(&s.service, "web");
	str_set(&upstream->name, "db");
	str_set(&upstream->listen, w->web);
	str_set(&target->service, "new");
	target->failed = failed;
	target = VEC_ADD(&upstream->targets);
	str_set(&target->service, second);
	target->table = 1;
	engine_update(w->near, &s);
	schema_clear(&sidecar_schema, &s);
}

START_TEST(a_peer_must_prove_the_name_of_the_chosen_target)
{
	struct world w;

	setup(&w);
	put_row(&w, 1, "a", w.db.listen, 1);
	/* The former target stays while the first one is being read. */
	use_failover(&w, false, "spare");
	ck_assert(carries(&w, call(&w, w.web)));
	use_failover(&w, true, "spare");
	ck_assert_int_eq(call(&w, w.web).server, -1);
	use_failover(&w, true, "db");
	ck_assert(carries(&w, call(&w, w.web)));
	teardown(&w);
}
END_TEST

START_TEST(a_revoked_sidecar_closes_its_outbound_connections)
{
	struct world	 w;
	struct pair	 web, api;
	char		 name[] = "web";

	setup(&w);
	web = call(&w, w.web);
	api = call(&w, w.api);
	engine_update(w.near, &(struct sidecar){
		.id = name, .service = name, .revoked = true
	});
	ck_assert_int_eq(next_byte(&w, web.client), -1);
	ck_assert_int_eq(next_byte(&w, web.server), -1);
	ck_assert(carries(&w, api));
	teardown(&w);
}
END_TEST

START_TEST(a_response_arrives_although_the_request_was_cut_off)
{
	static const char	 block[65536];
	struct world		 w;
	struct pair		 pair;

	setup(&w);
	pair = call(&w, w.web);
	while (send(pair.client, block, sizeof(block), MSG_DONTWAIT) > 0)
		run_both(&w);
	ck_assert_int_eq(send(pair.server, "!", 1, 0), 1);
	close(pair.server);
	ck_assert_int_eq(next_byte(&w, pair.client), '!');
	ck_assert_int_eq(next_byte(&w, pair.client), -1);
	while (engine_load(w.near).conns + engine_load(w.far).conns > 0)
		run_both(&w);
	teardown(&w);
}
END_TEST

static void
on_readable(struct ev_io *io, int fd, int events, void *arg)
{
	(void)io;
	(void)fd;
	(void)events;
	ev_stop(arg);
}

START_TEST(a_fast_sender_does_not_stop_the_event_loop)
{
	struct world	 w;
	struct pair	 pair;
	struct ev_io	*io;
	char		 buf[RECORDS];
	ssize_t		 n;

	setup(&w);
	pair = call(&w, w.web);
	ck_assert(carries(&w, pair));
	for (n = 0; n < RECORDS; n++) {
		ck_assert_int_eq(send(pair.client, "x", 1, 0), 1);
		unit_loop(w.near_ev, 1);
	}
	io = ev_io_new(w.far_ev, pair.server, on_readable, w.far_ev);
	ev_io_set(io, EV_READ);
	unit_await(w.far_ev);
	ev_io_free(io);
	n = recv(pair.server, buf, sizeof(buf), MSG_DONTWAIT);
	ck_assert(n > 0 && n < RECORDS);
	for (; n < RECORDS; n++)
		ck_assert_int_eq(next_byte(&w, pair.server), 'x');
	teardown(&w);
}
END_TEST

START_TEST(only_sidecars_with_the_same_certificate_share_keys)
{
	struct world		 w;
	struct engine_sidecar	*first;

	setup(&w);
	str_set(&w.db.id, "db2");
	engine_update(w.far, &w.db);
	first = TAILQ_FIRST(&w.far->sidecars);
	ck_assert_ptr_eq(first->keys, TAILQ_NEXT(first, entry)->keys);
	first = TAILQ_FIRST(&w.near->sidecars);
	ck_assert_ptr_ne(first->keys, TAILQ_NEXT(first, entry)->keys);
	teardown(&w);
}
END_TEST

static void
count_bind(const struct sidecar_socket *request, void *arg)
{
	(void)request;
	++*(int *)arg;
}

START_TEST(a_socket_is_requested_again_only_after_a_failure)
{
	static const char *const ids[] = { "a", "b", "c" };
	struct world		 w;
	struct engine		*engine;
	int			 requests = 0;

	setup(&w);
	engine = engine_new(w.far_ev, LIMIT, count_bind, &requests);
	deny_caller(engine, INTENTIONS, NULL);
	for (int i = 0; i < 3; i++) {
		str_set(&w.db.id, ids[i]);
		engine_update(engine, &w.db);
		while (requests <= i)
			run_both(&w);
		ck_assert_int_eq(requests, i + 1);
	}
	engine_bind_failed(engine, "a", w.db.listen, "in use");
	ev_timer_set(engine->bind_timer, 0);
	while (requests == 3)
		run_both(&w);
	ck_assert_int_eq(requests, 4);
	engine_free(engine);
	teardown(&w);
}
END_TEST

UNIT_MAIN("proxyd_engine", a_silent_caller_is_closed_at_the_deadline,
    at_the_limit_the_oldest_handshake_gives_way,
    attempts_beyond_the_limit_wait_for_their_own_service,
    one_service_leaves_room_for_another, an_agent_certificate_is_refused,
    an_instance_cannot_be_the_callers_own_upstream,
    a_stalled_destination_leaves_its_caller_room_for_another,
    a_caller_must_be_of_a_known_trust_domain,
    an_upstream_of_another_trust_domain_is_refused,
    a_deny_applies_before_a_new_certificate_is_there,
    a_sidecar_follows_only_its_own_table_of_intentions,
    a_lost_table_is_not_copied_whole, attempts_take_turns_by_service,
    upstreams_share_the_sample_of_a_lost_table,
    an_unused_upstream_frees_its_failures,
    a_failed_handshake_ends_with_a_reset,
    loopback_aliases_count_as_one_address,
    the_most_called_service_of_an_address_gives_way,
    a_service_retries_only_a_few_paths_at_once,
    a_row_reaches_only_the_sidecars_that_have_its_table,
    the_address_with_the_most_handshakes_gives_way,
    a_peer_must_prove_the_name_of_the_chosen_target,
    a_failed_instance_is_avoided_across_changes,
    a_revoked_sidecar_closes_its_outbound_connections,
    a_response_arrives_although_the_request_was_cut_off,
    a_fast_sender_does_not_stop_the_event_loop,
    only_sidecars_with_the_same_certificate_share_keys,
    a_socket_is_requested_again_only_after_a_failure)
