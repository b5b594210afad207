/*
 * A leaf and several CAs that can sign each other, for tests of certificate chains.
 */
#ifndef CA_LEVELS_H
#define CA_LEVELS_H

#include <time.h>

#include "common/pki/x509.h"
#include "tests/unit/common_unit.h"

#define LEVELS	6	/* level 0 is the leaf, and the others are CAs */

enum flaw { SOUND, EXPIRED, FORGED, NOT_A_CA, SERVER_ONLY };

static EVP_PKEY	*keys[LEVELS];
static X509	*roots[LEVELS];

static inline X509 *
issue(unsigned level, unsigned by, enum flaw flaw)
{
	static const int	 server_only = NID_server_auth;
	X509			*x = X509_new();
	char			 name[] = { (char)('a' + level), '\0' };
	char			 issuer[] = { (char)('a' + by), '\0' };

	ck_assert(X509_set_version(x, X509_VERSION_3) &&
	    ASN1_INTEGER_set(X509_get_serialNumber(x), 1 + level) &&
	    crt_add_cn(X509_get_subject_name(x), name) &&
	    crt_add_cn(X509_get_issuer_name(x), issuer) &&
	    crt_set_time(X509_getm_notBefore(x), time(NULL) - 7200) &&
	    crt_set_time(X509_getm_notAfter(x),
	    time(NULL) + (flaw == EXPIRED ? -3600 : 3600)) &&
	    X509_set_pubkey(x, keys[level]) &&
	    crt_add_basic(x, level > 0 && flaw != NOT_A_CA) &&
	    crt_add_purposes(x, &server_only, flaw == SERVER_ONLY) &&
	    crt_add_key_ids(x, by == level ? NULL : roots[by]) &&
	    X509_sign(x, keys[flaw == FORGED ? level : by], EVP_sha256()));
	return x;
}

static inline void
make_roots(void)
{
	for (unsigned i = 0; i < LEVELS; i++) {
		keys[i] = crt_key_new();
		roots[i] = issue(i, i, SOUND);
	}
}

static inline void
free_roots(void)
{
	for (unsigned i = 0; i < LEVELS; i++) {
		EVP_PKEY_free(keys[i]);
		X509_free(roots[i]);
	}
}

#endif
