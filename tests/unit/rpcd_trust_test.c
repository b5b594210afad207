/*
 * Which path rpcd verifies when a peer's chain offers several.
 */
#include <openssl/err.h>

#include "common/base/rng.h"
#include "common/pki/trust.h"
#include "tests/unit/ca_levels.h"

#define ROOT	(LEVELS - 1)	/* the only trusted CA */
#define ROUNDS	400

static int
verify_as_sent(X509_STORE_CTX *ctx, void *unused)
{
	(void)unused;
	return X509_verify_cert(ctx);
}

static bool
accepts(int (*verify)(X509_STORE_CTX *, void *), STACK_OF(X509) *chain)
{
	X509_STORE	*store = X509_STORE_new();
	X509_STORE_CTX	*ctx = X509_STORE_CTX_new();
	bool		 ok;

	trust_set_rules(store);
	ck_assert(X509_STORE_add_cert(store, roots[ROOT]) &&
	    X509_STORE_CTX_init(ctx, store, sk_X509_value(chain, 0), chain) &&
	    X509_STORE_CTX_set_purpose(ctx, X509_PURPOSE_SSL_CLIENT));
	ERR_clear_error();
	ok = verify(ctx, NULL) == 1;
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	return ok;
}

/*
 * Adds a leaf and cross-signed CAs, of which about a third are flawed if that
 * is asked for.  Returns true if the chain has a sound path to the root.
 */
static bool
draw(STACK_OF(X509) *chain, struct rng *rng, bool flawed)
{
	bool		sound[LEVELS][LEVELS] = { { false } };
	bool		leads[LEVELS] = { [ROOT] = true };
	unsigned	length = 3 + rng_below(rng, 8), level, by;
	enum flaw	flaw;

	for (unsigned i = 0; i < length; i++) {
		level = i == 0 ? 0 : 1 + rng_below(rng, ROOT - 1);
		by = i == 0 ? 1 : level + 1 + rng_below(rng, ROOT - level);
		flaw = flawed && i > 0 && rng_below(rng, 3) == 0 ?
		    EXPIRED + rng_below(rng, SERVER_ONLY) : SOUND;
		sk_X509_push(chain, issue(level, by, flaw));
		sound[level][by] |= flaw == SOUND;
	}
	for (level = ROOT; level-- > 0;)
		for (by = level + 1; by < LEVELS; by++)
			leads[level] |= sound[level][by] && leads[by];
	return leads[0];
}

/* Without flaws every path is found, and with them at least the peer's first. */
static void
try_random_chains(bool flawed)
{
	STACK_OF(X509)	*chain;
	struct rng	 rng;
	bool		 sound;

	make_roots();
	rng_seed(&rng, 1);
	for (int i = 0; i < ROUNDS; i++) {
		chain = sk_X509_new_null();
		sound = draw(chain, &rng, flawed);
		if (accepts(trust_verify_peer, chain))
			ck_assert_msg(sound, "round %d is accepted", i);
		else
			ck_assert_msg(flawed ? !accepts(verify_as_sent, chain) :
			    !sound, "round %d is refused", i);
		sk_X509_pop_free(chain, X509_free);
	}
	free_roots();
}

START_TEST(a_path_is_found_among_sound_certificates)
{
	try_random_chains(false);
}
END_TEST

START_TEST(a_flawed_path_is_refused_and_does_not_displace_the_first)
{
	try_random_chains(true);
}
END_TEST

/* Returns a certificate whose key usage cannot be parsed. */
static X509 *
malformed(unsigned level, unsigned by)
{
	X509			*x = issue(level, by, SOUND);
	ASN1_OCTET_STRING	*empty = ASN1_OCTET_STRING_new();
	X509_EXTENSION		*usage;

	usage = X509_EXTENSION_create_by_NID(NULL, NID_key_usage, 0, empty);
	ck_assert(X509_add_ext(x, usage, -1) &&
	    X509_sign(x, keys[by], EVP_sha256()));
	X509_EXTENSION_free(usage);
	ASN1_OCTET_STRING_free(empty);
	return x;
}

START_TEST(an_unused_malformed_certificate_leaves_no_error)
{
	STACK_OF(X509) *chain = sk_X509_new_null();

	make_roots();
	sk_X509_push(chain, issue(0, 1, SOUND));
	sk_X509_push(chain, issue(1, 2, SOUND));
	sk_X509_push(chain, issue(1, ROOT, SOUND));
	sk_X509_push(chain, malformed(3, 1));
	ck_assert(accepts(trust_verify_peer, chain));
	ck_assert_uint_eq(ERR_peek_error(), 0);
	sk_X509_pop_free(chain, X509_free);
	free_roots();
}
END_TEST

UNIT_MAIN("rpcd_trust", a_path_is_found_among_sound_certificates,
    a_flawed_path_is_refused_and_does_not_displace_the_first,
    an_unused_malformed_certificate_leaves_no_error)
