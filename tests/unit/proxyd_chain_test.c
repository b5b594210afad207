/*
 * The mesh and HTTPS accept the same certificate chains as RPC.  A peer presents
 * random chains of cross-signed roots in a real handshake.
 */
#include <sys/socket.h>

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/pki/peer_chain.h"
#include "common/pki/trust.h"
#include "tests/unit/ca_levels.h"
#include "tests/unit/common_unit.h"

#define ROUNDS	200

/* Each level has a self-signed certificate, and one from the next level. */
struct trial {
	unsigned	shown[LEVELS - 1];	/* the levels that are sent */
	unsigned	length;
	enum flaw	flaw[LEVELS - 1];
	bool		trusted[LEVELS];
};

/* The caller frees the data with OPENSSL_free(). */
static gnutls_datum_t
der_of(X509 *x)
{
	gnutls_datum_t der = { NULL, 0 };

	der.size = (unsigned)i2d_X509(x, &der.data);
	return der;
}

/* gnutls_certificate_set_key() keeps the order of the certificates. */
static void
load_chain(gnutls_certificate_credentials_t peer, STACK_OF(X509) *chain)
{
	gnutls_pcert_st		certs[LEVELS];
	gnutls_privkey_t	key;
	gnutls_datum_t		der = { NULL, 0 };

	der.size = (unsigned)i2d_PrivateKey(keys[0], &der.data);
	ck_assert(!gnutls_privkey_init(&key) && !gnutls_privkey_import_x509_raw(
	    key, &der, GNUTLS_X509_FMT_DER, NULL, 0));
	OPENSSL_free(der.data);
	for (int i = 0; i < sk_X509_num(chain); i++) {
		der = der_of(sk_X509_value(chain, i));
		ck_assert(!gnutls_pcert_import_x509_raw(&certs[i], &der,
		    GNUTLS_X509_FMT_DER, 0));
		OPENSSL_free(der.data);
	}
	ck_assert(!gnutls_certificate_set_key(peer, NULL, 0, certs,
	    sk_X509_num(chain), key));
}

static gnutls_session_t
session_new(unsigned role, gnutls_certificate_credentials_t credentials, int fd)
{
	gnutls_session_t tls;

	ck_assert(!gnutls_init(&tls, role | GNUTLS_NONBLOCK) &&
	    !gnutls_set_default_priority(tls) &&
	    !gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE, credentials));
	gnutls_transport_set_int(tls, fd);
	gnutls_handshake_set_timeout(tls, 0);
	return tls;
}

static unsigned
gnutls_status(const struct trial *t, STACK_OF(X509) *chain)
{
	gnutls_certificate_credentials_t ours, theirs;
	gnutls_session_t		 us, peer;
	gnutls_datum_t			 der;
	unsigned			 status;
	int				 sv[2], rc;

	ck_assert(!gnutls_certificate_allocate_credentials(&ours) &&
	    !gnutls_certificate_allocate_credentials(&theirs) &&
	    !socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sv));
	load_chain(theirs, chain);
	for (unsigned i = 1; i < LEVELS; i++) {
		der = der_of(roots[i]);
		if (t->trusted[i])
			ck_assert(gnutls_certificate_set_x509_trust_mem(ours,
			    &der, GNUTLS_X509_FMT_DER) == 1);
		OPENSSL_free(der.data);
	}
	us = session_new(GNUTLS_CLIENT, ours, sv[0]);
	peer = session_new(GNUTLS_SERVER, theirs, sv[1]);
	while ((rc = gnutls_handshake(us)) == GNUTLS_E_AGAIN)
		ck_assert(!gnutls_error_is_fatal(gnutls_handshake(peer)));
	ck_assert_int_eq(rc, 0);
	ck_assert(!peer_chain_verify(us, GNUTLS_KP_TLS_WWW_CLIENT, &status));
	gnutls_deinit(us);
	gnutls_deinit(peer);
	gnutls_certificate_free_credentials(ours);
	gnutls_certificate_free_credentials(theirs);
	close(sv[0]);
	close(sv[1]);
	return status;
}

static bool
rpc_accepts(const struct trial *t, STACK_OF(X509) *chain)
{
	X509_STORE	*store = X509_STORE_new();
	X509_STORE_CTX	*ctx = X509_STORE_CTX_new();
	bool		 ok;

	trust_set_rules(store);
	for (unsigned i = 1; i < LEVELS; i++)
		if (t->trusted[i])
			ck_assert(X509_STORE_add_cert(store, roots[i]));
	ck_assert(X509_STORE_CTX_init(ctx, store, sk_X509_value(chain, 0),
	    chain) && X509_STORE_CTX_set_purpose(ctx, X509_PURPOSE_SSL_CLIENT));
	ok = X509_verify_cert(ctx) == 1;
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	return ok;
}

/* Returns the status from GnuTLS, after comparing the verdict with RPC's. */
static unsigned
verify(const struct trial *t)
{
	STACK_OF(X509)	*chain = sk_X509_new_null();
	unsigned	 level, status;

	for (unsigned i = 0; i < t->length; i++) {
		level = t->shown[i];
		sk_X509_push(chain, issue(level, level + 1, t->flaw[level]));
	}
	status = gnutls_status(t, chain);
	ck_assert_int_eq(status == 0, rpc_accepts(t, chain));
	sk_X509_pop_free(chain, X509_free);
	return status;
}

START_TEST(a_chain_ends_at_the_first_trusted_root)
{
	struct trial t = { .shown = { 0, 1, 2 }, .length = 3 };

	make_roots();
	ck_assert(verify(&t) & GNUTLS_CERT_SIGNER_NOT_FOUND);
	t.trusted[1] = true;
	ck_assert_uint_eq(verify(&t), 0);
	t.trusted[3] = true;
	t.flaw[2] = EXPIRED;
	ck_assert_uint_eq(verify(&t), 0);
	free_roots();
}
END_TEST

START_TEST(the_status_names_the_flaw_below_that_root)
{
	struct trial t = {
		.shown = { 0, 1, 2 }, .length = 3, .trusted[1] = true
	};

	make_roots();
	t.flaw[0] = EXPIRED;
	ck_assert_uint_eq(verify(&t),
	    GNUTLS_CERT_INVALID | GNUTLS_CERT_EXPIRED);
	t.flaw[0] = SERVER_ONLY;
	ck_assert_uint_eq(verify(&t),
	    GNUTLS_CERT_INVALID | GNUTLS_CERT_PURPOSE_MISMATCH);
	free_roots();
}
END_TEST

/* Draws a trial, and returns true if it has a sound path to a trusted root. */
static bool
draw(struct trial *t, struct rng *rng)
{
	unsigned other;

	*t = (struct trial){ .length = 1 + rng_below(rng, LEVELS - 1) };
	for (unsigned i = 0; i < t->length; i++) {
		other = i == 0 ? 0 : 1 + rng_below(rng, i);
		t->shown[i] = t->shown[other];
		t->shown[other] = i;
		if (rng_below(rng, 4) == 0)
			t->flaw[i] = 1 + rng_below(rng, i == 0 ? 2 : 3);
	}
	for (unsigned i = 1; i < LEVELS; i++)
		t->trusted[i] = rng_below(rng, 3) == 0;
	for (unsigned i = 0; i < t->length && t->flaw[i] == SOUND; i++)
		if (t->trusted[i + 1])
			return true;
	return false;
}

START_TEST(only_a_sound_path_to_a_trusted_root_is_accepted)
{
	struct trial	t;
	struct rng	rng;
	bool		sound;

	make_roots();
	rng_seed(&rng, 1);
	for (int i = 0; i < ROUNDS; i++) {
		sound = draw(&t, &rng);
		ck_assert_msg((verify(&t) == 0) == sound, "round %d", i);
	}
	free_roots();
}
END_TEST

UNIT_MAIN("proxyd_chain", a_chain_ends_at_the_first_trusted_root,
    the_status_names_the_flaw_below_that_root,
    only_a_sound_path_to_a_trusted_root_is_accepted)
