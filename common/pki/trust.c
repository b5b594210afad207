/*
 * The rules by which a certificate chain is verified.
 */
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "common/pki/trust.h"

/* The type of a certificate in the arguments of is_issuer(). */
#if OPENSSL_VERSION_MAJOR >= 4
typedef const X509 chain_cert;
#else
typedef X509 chain_cert;
#endif

/*
 * OpenSSL takes the first CA whose subject matches and does not try another, so
 * without key identifiers the signature has to decide.  Whether the CA may sign
 * certificates is checked later, with a better message.
 */
static int
is_issuer(X509_STORE_CTX *ctx, chain_cert *cert, chain_cert *issuer)
{
	int	rc = X509_check_issued(issuer, cert);

	(void)ctx;
	if (rc != X509_V_OK && rc != X509_V_ERR_KEYUSAGE_NO_CERTSIGN)
		return 0;
	if (X509_get0_authority_key_id(cert) != NULL &&
	    X509_get0_subject_key_id(issuer) != NULL)
		return 1;
	(void)ERR_set_mark();
	rc = X509_verify(cert, X509_get0_pubkey(issuer));
	(void)ERR_pop_to_mark();
	return rc == 1;
}

static bool
has_any_usage(X509 *cert, bool leaf)
{
	uint32_t	flags = X509_get_extension_flags(cert);
	uint32_t	needed = leaf ? KU_DIGITAL_SIGNATURE : KU_KEY_CERT_SIGN;

	return (flags & EXFLAG_XKUSAGE) != 0 && (flags & EXFLAG_NSCERT) == 0 &&
	    (X509_get_extended_key_usage(cert) & XKU_ANYEKU) != 0 &&
	    (X509_get_key_usage(cert) & needed) != 0;
}

/* OpenSSL calls this for each error, and goes on with the checks after a 1. */
static int
on_verify(int ok, X509_STORE_CTX *ctx)
{
	if (ok != 0 ||
	    X509_STORE_CTX_get_error(ctx) != X509_V_ERR_INVALID_PURPOSE ||
	    !has_any_usage(X509_STORE_CTX_get_current_cert(ctx),
	    X509_STORE_CTX_get_error_depth(ctx) == 0))
		return ok;
	X509_STORE_CTX_set_error(ctx, X509_V_OK);
	return 1;
}

void
trust_set_rules(X509_STORE *store)
{
	(void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
	X509_STORE_set_check_issued(store, is_issuer);
	X509_STORE_set_verify_cb(store, on_verify);
}

static bool
has_trusted_issuer(X509_STORE_CTX *ctx, X509 *cert)
{
	X509	*issuer = NULL;

	if (X509_STORE_CTX_get_get_issuer(ctx)(&issuer, ctx, cert) != 1)
		return false;
	X509_free(issuer);
	return true;
}

/* Moves those that lead to a trusted CA to the front, the nearest first. */
static void
sort_by_distance(X509_STORE_CTX *ctx, STACK_OF(X509) *certs)
{
	X509	*cert, *issuer;
	int	 sorted = 0;

	/* The first round stands for the trusted CAs. */
	for (int round = -1; round < sorted; round++) {
		issuer = round == -1 ? NULL : sk_X509_value(certs, round);
		for (int i = sorted; i < sk_X509_num(certs); i++) {
			cert = sk_X509_value(certs, i);
			if (issuer == NULL ? !has_trusted_issuer(ctx, cert) :
			    X509_check_issued(issuer, cert) != X509_V_OK)
				continue;
			(void)sk_X509_delete(certs, i);
			(void)sk_X509_insert(certs, cert, sorted++);
		}
	}
}

/* A context can verify only once, so this uses another with the same settings. */
static bool
would_verify(X509_STORE_CTX *ctx)
{
	X509_STORE_CTX	*trial = X509_STORE_CTX_new();
	bool		 ok;

	ok = trial != NULL && X509_STORE_CTX_init(trial,
	    X509_STORE_CTX_get0_store(ctx), X509_STORE_CTX_get0_cert(ctx),
	    X509_STORE_CTX_get0_untrusted(ctx)) == 1 &&
	    X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(trial),
	    X509_STORE_CTX_get0_param(ctx)) == 1 &&
	    X509_verify_cert(trial) == 1;
	X509_STORE_CTX_free(trial);
	return ok;
}

int
trust_verify_peer(X509_STORE_CTX *ctx, void *unused)
{
	STACK_OF(X509)	*sent = X509_STORE_CTX_get0_untrusted(ctx), *sorted;
	int		 rc;

	(void)unused;
	/* A leaf with one intermediate has only one path. */
	if (sk_X509_num(sent) <= 2 || (sorted = sk_X509_dup(sent)) == NULL)
		return X509_verify_cert(ctx) == 1;
	/* An error that stayed in the queue would end the connection later. */
	(void)ERR_set_mark();
	/* The peer's order comes first, because the shortest path can be invalid. */
	if (!would_verify(ctx))
		sort_by_distance(ctx, sorted);
	(void)ERR_pop_to_mark();
	X509_STORE_CTX_set0_untrusted(ctx, sorted);
	rc = X509_verify_cert(ctx);
	X509_STORE_CTX_set0_untrusted(ctx, sent);
	sk_X509_free(sorted);
	return rc == 1;
}

bool
trust_allows_purpose(X509 *cert, int purpose)
{
	return X509_check_purpose(cert, purpose, 0) == 1 ||
	    has_any_usage(cert, true);
}
