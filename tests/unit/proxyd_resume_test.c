/*
 * Session resumption in the mesh.  One end of each connection is our layer, and
 * the other a plain GnuTLS session that reports what was negotiated.
 */
#include <gnutls/gnutls.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/pki/x509.h"
#include "common/proxy/mtls.h"
#include "common/proxy/session_cache.h"
#include "tests/unit/common_unit.h"

#define SERVICE		"spiffe://test.consul/ns/default/dc/dc1/svc/"
#define LONG_S		7200
#define SHORT_S		100	/* less than a session lasts */
#define TICKET_S	600	/* the lifetime of both ends' tickets */
#define USUAL		"NORMAL"
#define ONLY_TLS12	"NORMAL:-VERS-TLS1.3"
#define NO_EXCHANGE	"NORMAL:-ECDHE-PSK:-DHE-PSK:+PSK"

struct world {
	struct ev			*ev;
	EVP_PKEY			*key;	/* of every certificate */
	char				*key_pem, *root, *ours;
	struct mtls_keys		*keys;
	bool				 we_accept, allow, silent;

	/* The other end */
	gnutls_certificate_credentials_t credentials;
	gnutls_anti_replay_t		 anti_replay;
	gnutls_datum_t			 ticket_key, session;
	const char			*priorities, *sni;
};

struct result {
	struct world	*world;
	char		 checked[16];	/* the name that our end was shown */
	bool		 secured, closed;
	bool		 resumed, exchanged, early, ticket;
};

static time_t	 ahead_s;
static int	 exponent_bits;	/* 0: the keys are not RSA keys */
static int	 extra_names;	/* of 100 bytes, in each leaf */

static EVP_PKEY *
new_key(void)
{
	EVP_PKEY_CTX	*ctx;
	EVP_PKEY	*key = NULL;
	BIGNUM		*exponent;

	if (exponent_bits == 0)
		return crt_key_new();
	ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_RSA, NULL);
	exponent = BN_new();
	ck_assert(BN_one(exponent) && BN_set_bit(exponent, exponent_bits - 1) &&
	    EVP_PKEY_keygen_init(ctx) > 0 &&
	    EVP_PKEY_CTX_set1_rsa_keygen_pubexp(ctx, exponent) > 0 &&
	    EVP_PKEY_keygen(ctx, &key) > 0);
	BN_free(exponent);
	EVP_PKEY_CTX_free(ctx);
	return key;
}

static time_t
clock_ahead(time_t *out)
{
	time_t now = time(NULL) + ahead_s;

	if (out != NULL)
		*out = now;
	return now;
}

/* Returns a root certificate if uri is NULL. */
static char *
issue(const struct world *w, const char *uri, const char *ca, int life_s)
{
	X509		*cert = X509_new();
	GENERAL_NAMES	*names = GENERAL_NAMES_new();
	BIO		*bio = crt_bio();
	char		 name[100];

	ck_assert(X509_set_version(cert, 2) &&
	    ASN1_INTEGER_set(X509_get_serialNumber(cert), 1) &&
	    crt_add_cn(X509_get_subject_name(cert), str_or(uri, ca)) &&
	    crt_add_cn(X509_get_issuer_name(cert), ca) &&
	    crt_set_time(X509_getm_notBefore(cert), time(NULL) - 3600) &&
	    crt_set_time(X509_getm_notAfter(cert), time(NULL) + life_s) &&
	    X509_set_pubkey(cert, w->key) && crt_add_basic(cert, uri == NULL));
	memset(name, 'a', sizeof(name));
	for (int i = 0; i < extra_names; i++)
		ck_assert(crt_push_name(names, GEN_DNS, name, sizeof(name)));
	if (uri != NULL)
		ck_assert(crt_push_name(names, GEN_URI, uri, strlen(uri)) &&
		    X509_add1_ext_i2d(cert, NID_subject_alt_name, names, 0, 0));
	ck_assert(X509_sign(cert, w->key, EVP_sha256()) &&
	    PEM_write_bio_X509(bio, cert));
	GENERAL_NAMES_free(names);
	X509_free(cert);
	return crt_text(bio);
}

static void
load_keys(struct world *w)
{
	struct strs	 domains = { 0 };
	const char	*error = "";

	strs_add(&domains, "test.consul");
	mtls_keys_unref(w->keys);
	w->keys = mtls_keys_new(w->ours, w->key_pem, w->root, &domains, &error);
	ck_assert_msg(w->keys != NULL, "%s", error);
	strs_clear(&domains);
}

static int
never_replayed(void *arg, time_t expiry, const gnutls_datum_t *key,
    const gnutls_datum_t *data)
{
	(void)arg;
	(void)expiry;
	(void)key;
	(void)data;
	return 0;
}

static void
setup(struct world *w, bool we_accept, int root_s, int peer_s)
{
	BIO	*bio = crt_bio();
	char	*peer;

	ahead_s = 0;
	gnutls_global_set_time_function(clock_ahead);
	*w = (struct world){
		.ev = ev_new(), .key = new_key(), .we_accept = we_accept,
		.allow = true, .priorities = USUAL, .sni = "peer"
	};
	ck_assert(PEM_write_bio_PrivateKey(bio, w->key, NULL, NULL, 0, NULL,
	    NULL));
	w->key_pem = crt_text(bio);
	w->root = issue(w, NULL, "CA", root_s);
	w->ours = issue(w, SERVICE "ours", "CA", LONG_S);
	peer = issue(w, SERVICE "peer", "CA", peer_s);
	load_keys(w);
	ck_assert(!gnutls_certificate_allocate_credentials(&w->credentials) &&
	    !gnutls_certificate_set_x509_key_mem(w->credentials,
	    &(gnutls_datum_t){ (uint8_t *)peer, (unsigned)strlen(peer) },
	    &(gnutls_datum_t){ (uint8_t *)w->key_pem,
	    (unsigned)strlen(w->key_pem) }, GNUTLS_X509_FMT_PEM) &&
	    !gnutls_session_ticket_key_generate(&w->ticket_key) &&
	    !gnutls_anti_replay_init(&w->anti_replay));
	gnutls_anti_replay_set_add_function(w->anti_replay, never_replayed);
	free(peer);
}

static void
teardown(struct world *w)
{
	mtls_keys_unref(w->keys);
	gnutls_certificate_free_credentials(w->credentials);
	gnutls_anti_replay_deinit(w->anti_replay);
	gnutls_free(w->ticket_key.data);
	gnutls_free(w->session.data);
	EVP_PKEY_free(w->key);
	free(w->key_pem);
	free(w->root);
	free(w->ours);
	ev_free(w->ev);
}

static bool
on_check(const struct identity *id, void *arg)
{
	struct result *r = arg;

	(void)snprintf(r->checked, sizeof(r->checked), "%s", id->name);
	return r->world->allow;
}

static void
on_secured(struct stream *s, void *arg)
{
	struct result *r = arg;

	r->secured = true;
	if (!r->world->silent)
		stream_write(s, "x", 1);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	(void)s;
	(void)arg;
	ck_assert_msg(n == 1 && *p == 'y', "early data has arrived");
	return n;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct result *r = arg;

	(void)s;
	(void)why;
	r->closed = true;
}

/* The peer uses early data wherever our end lets it. */
static gnutls_session_t
peer_new(struct world *w, int fd)
{
	gnutls_session_t tls;

	ck_assert(!gnutls_init(&tls, GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL |
	    GNUTLS_ENABLE_EARLY_DATA | (w->we_accept ? GNUTLS_CLIENT |
	    GNUTLS_FORCE_CLIENT_CERT : GNUTLS_SERVER)) &&
	    !gnutls_priority_set_direct(tls, w->priorities, NULL) &&
	    !gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE,
	    w->credentials));
	gnutls_transport_set_int(tls, fd);
	gnutls_handshake_set_timeout(tls, 0);
	if (!w->we_accept) {
		ck_assert(!gnutls_session_ticket_enable_server(tls,
		    &w->ticket_key));
		gnutls_db_set_cache_expiration(tls, TICKET_S);
		gnutls_anti_replay_enable(tls, w->anti_replay);
	} else if (w->session.data != NULL) {
		ck_assert(!gnutls_session_set_data(tls, w->session.data,
		    w->session.size));
		(void)gnutls_record_send_early_data(tls, "early", 5);
	}
	return tls;
}

/*
 * A calling peer keeps the true time, so that it offers an expired ticket and
 * our end has to refuse it.  GnuTLS 3.8 would otherwise discard the ticket, and
 * then fail because it has no key for its early data.
 */
static int
peer_handshake(const struct world *w, gnutls_session_t tls)
{
	time_t	saved_s = ahead_s;
	int	status;

	if (w->we_accept)
		ahead_s = 0;
	status = gnutls_handshake(tls);
	ahead_s = saved_s;
	return status;
}

/* Runs until the peer has our first byte, or one end has given up. */
static void
converse(struct world *w, gnutls_session_t tls, struct result *r)
{
	ssize_t	status;
	char	byte;

	while ((status = peer_handshake(w, tls)) == GNUTLS_E_AGAIN &&
	    !r->closed)
		unit_loop(w->ev, 1);
	if (status != 0)
		return;
	r->resumed = gnutls_session_is_resumed(tls);
	r->exchanged = gnutls_group_get(tls) != GNUTLS_GROUP_INVALID;
	r->early = gnutls_session_get_flags(tls) & GNUTLS_SFLAGS_EARLY_DATA;
	(void)gnutls_record_send(tls, "y", 1);
	do
		unit_loop(w->ev, 1);
	while (gnutls_record_recv(tls, &byte, 1) == GNUTLS_E_AGAIN &&
	    !(w->silent && r->secured));
	/* Our end reads the peer's tickets, one in each turn. */
	for (int i = 0; i < 4; i++)
		unit_loop(w->ev, 1);
	r->ticket = gnutls_session_get_flags(tls) &
	    GNUTLS_SFLAGS_SESSION_TICKET;
}

static struct result
meet(struct world *w)
{
	static const struct stream_ops	 ops = {
		.data = on_data, .closed = on_closed
	};
	struct result			 r = { .world = w };
	struct stream			*s;
	gnutls_session_t		 tls;
	int				 sv[2];

	ck_assert(!socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sv));
	s = stream_new(w->ev, sv[0], &ops, &r);
	if (w->we_accept)
		mtls_accept(s, w->keys, on_check, &r, on_secured);
	else
		mtls_connect(s, w->keys, w->sni, on_check, &r, on_secured);
	converse(w, tls = peer_new(w, sv[1]), &r);
	if (w->we_accept && r.secured && w->session.data == NULL)
		ck_assert(!gnutls_session_get_data2(tls, &w->session));
	gnutls_deinit(tls);
	stream_free(s);
	close(sv[1]);
	return r;
}

static void
assert_full(struct world *w)
{
	struct result r = meet(w);

	ck_assert(r.secured && !r.resumed && r.exchanged);
}

/* In these tests, our end connects in round 0 and accepts in round 1. */

START_TEST(resumes_with_a_key_exchange_and_without_early_data)
{
	struct world	w;
	struct result	r;

	setup(&w, _i, LONG_S, LONG_S);
	assert_full(&w);
	for (int i = 0; i < 2; i++) {
		r = meet(&w);
		ck_assert(r.secured && r.resumed && r.exchanged && !r.early);
		ck_assert_str_eq(r.checked, "peer");
	}
	teardown(&w);
}
END_TEST

START_TEST(does_not_resume_without_a_key_exchange)
{
	struct world w;

	for (int old = 0; old < 2; old++) {
		setup(&w, _i, LONG_S, LONG_S);
		w.priorities = old ? ONLY_TLS12 : NO_EXCHANGE;
		assert_full(&w);
		assert_full(&w);
		teardown(&w);
	}
}
END_TEST

START_TEST(a_key_beyond_the_limits_is_refused)
{
	struct world w;

	for (int i = 0; i < 4; i++) {
		exponent_bits = i < 2 ? 64 : 65;
		setup(&w, _i, LONG_S, LONG_S);
		w.priorities = i % 2 == 0 ? ONLY_TLS12 : USUAL;
		ck_assert(meet(&w).secured == (i < 2));
		teardown(&w);
	}
	exponent_bits = 0;
}
END_TEST

START_TEST(a_certificate_beyond_the_limit_is_refused)
{
	struct world w;

	for (extra_names = 140; extra_names <= 170; extra_names += 30) {
		setup(&w, _i, LONG_S, LONG_S);
		ck_assert(meet(&w).secured == (extra_names == 140));
		teardown(&w);
	}
	extra_names = 0;
}
END_TEST

START_TEST(a_resumed_peer_is_authorized_again)
{
	struct world	w;
	struct result	r;

	setup(&w, _i, LONG_S, LONG_S);
	assert_full(&w);
	w.allow = false;
	r = meet(&w);
	ck_assert(r.resumed && !r.secured);
	ck_assert_str_eq(r.checked, "peer");
	teardown(&w);
}
END_TEST

START_TEST(a_session_ends_when_its_certificate_or_root_expires)
{
	struct world	w;
	struct result	r;

	for (int root = 0; root < 2; root++) {
		setup(&w, _i, root ? SHORT_S : LONG_S, root ? LONG_S : SHORT_S);
		assert_full(&w);
		ahead_s = 2 * SHORT_S;
		r = meet(&w);
		ck_assert(r.resumed && !r.secured);
		teardown(&w);
	}
}
END_TEST

START_TEST(a_session_ends_when_its_root_is_removed)
{
	struct world	w;
	struct result	r;

	setup(&w, _i, LONG_S, LONG_S);
	assert_full(&w);
	free(w.root);
	w.root = issue(&w, NULL, "another CA", LONG_S);
	load_keys(&w);
	r = meet(&w);
	ck_assert(!r.resumed && !r.secured);
	teardown(&w);
}
END_TEST

START_TEST(the_same_certificate_elsewhere_cannot_resume)
{
	struct world w;

	setup(&w, _i, LONG_S, LONG_S);
	assert_full(&w);
	load_keys(&w);
	assert_full(&w);
	teardown(&w);
}
END_TEST

START_TEST(a_ticket_expires)
{
	struct world w;

	setup(&w, _i, LONG_S, LONG_S);
	assert_full(&w);
	ahead_s = TICKET_S + 1;
	assert_full(&w);
	teardown(&w);
}
END_TEST

START_TEST(a_session_is_offered_only_to_its_peer_and_until_it_fails)
{
	struct world w;

	setup(&w, false, LONG_S, LONG_S);
	assert_full(&w);
	w.sni = "another";
	assert_full(&w);
	w.allow = false;
	ck_assert(meet(&w).resumed);
	w.allow = true;
	assert_full(&w);
	teardown(&w);
}
END_TEST

START_TEST(a_caller_that_gets_no_data_gets_no_ticket)
{
	struct world	w;
	struct result	r;

	setup(&w, true, LONG_S, LONG_S);
	w.silent = true;
	r = meet(&w);
	ck_assert(r.secured && !r.ticket);
	w.silent = false;
	ck_assert(meet(&w).ticket);
	teardown(&w);
}
END_TEST

START_TEST(the_cache_is_bounded)
{
	static const char	 large[SESSION_CACHE_BYTES + 1];
	struct session_cache	 cache = { 0 };

	for (uint64_t peer = 1; peer <= 1000; peer++) {
		session_cache_put(&cache, peer, &peer, sizeof(peer));
		ck_assert_mem_eq(session_cache_get(&cache, peer)->data, &peer,
		    sizeof(peer));
	}
	ck_assert_uint_eq(cache.n, SESSION_CACHE_ENTRIES);
	session_cache_put(&cache, 1000, large, sizeof(large));
	ck_assert_ptr_null(session_cache_get(&cache, 1000));
	session_cache_clear(&cache);
}
END_TEST

int
main(void)
{
	TCase		*t = unit_case("proxyd_resume");
	const TTest	*both[] = {
		resumes_with_a_key_exchange_and_without_early_data,
		does_not_resume_without_a_key_exchange,
		a_resumed_peer_is_authorized_again,
		a_session_ends_when_its_certificate_or_root_expires,
		a_session_ends_when_its_root_is_removed,
		the_same_certificate_elsewhere_cannot_resume,
		a_ticket_expires, a_key_beyond_the_limits_is_refused,
		a_certificate_beyond_the_limit_is_refused
	};

	for (size_t i = 0; i < NELEM(both); i++)
		tcase_add_loop_test(t, both[i], 0, 2);
	tcase_add_test(t,
	    a_session_is_offered_only_to_its_peer_and_until_it_fails);
	tcase_add_test(t, a_caller_that_gets_no_data_gets_no_ticket);
	tcase_add_test(t, the_cache_is_bounded);
	return unit_case_run("proxyd_resume", t);
}
