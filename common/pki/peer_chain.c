/*
 * Verification of a peer's certificate chain with GnuTLS.  See peer_chain.h.
 *
 * GnuTLS looks for a trusted CA only at the end of the chain, and tries only
 * the first with the right subject.  A cross-signed root makes a chain continue
 * past that CA, so a chain that GnuTLS rejects is tried with each CA in turn.
 */
#include "common/pki/peer_chain.h"

#include <gnutls/x509.h>
#include <stdbool.h>

#include "common/base/log.h"

#define CHAIN_MAX	16	/* GnuTLS's own limit on certificates */
/* This is the minimum key strength that the priority NORMAL accepts. */
#define VERIFY_FLAGS	GNUTLS_PROFILE_TO_VFLAGS(GNUTLS_PROFILE_LOW)
#define WRONG_ISSUER							\
	(GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNATURE_FAILURE)
/* These come from the session, so another chain does not change them. */
#define OCSP_FAULTS							\
	(GNUTLS_CERT_REVOKED | GNUTLS_CERT_MISSING_OCSP_STATUS |	\
	GNUTLS_CERT_INVALID_OCSP_STATUS |				\
	GNUTLS_CERT_REVOCATION_DATA_SUPERSEDED)

struct chain {
	gnutls_x509_crt_t	cert[CHAIN_MAX];
	unsigned		count;
	unsigned		linked;	/* the length of the path from the leaf */
	gnutls_typed_vdata_st	purpose;
};

static bool
import_chain(struct chain *c, gnutls_session_t session)
{
	const gnutls_datum_t	*der;
	unsigned		 n = 0;

	der = gnutls_certificate_get_peers(session, &n);
	if (der == NULL || n == 0 || n > CHAIN_MAX)
		return false;
	for (unsigned i = 0; i < n; i++) {
		if (gnutls_x509_crt_init(&c->cert[c->count++]) != 0)
			fatalx("out of memory");
		if (gnutls_x509_crt_import(c->cert[i], &der[i],
		    GNUTLS_X509_FMT_DER) != 0)
			return false;
	}
	return true;
}

/* Moves the first issuer of the path's last certificate behind it. */
static bool
extend_path(struct chain *c)
{
	gnutls_x509_crt_t	last = c->cert[c->linked - 1], issuer;
	unsigned		i = c->linked;

	while (i < c->count &&
	    gnutls_x509_crt_check_issuer(last, c->cert[i]) == 0)
		i++;
	if (i == c->count)
		return false;
	for (issuer = c->cert[i]; i > c->linked; i--)
		c->cert[i] = c->cert[i - 1];
	c->cert[c->linked++] = issuer;
	return true;
}

/* Returns the status of the path up to the first certificate from this CA. */
static unsigned
verify_with(struct chain *c, gnutls_x509_crt_t ca)
{
	gnutls_x509_trust_list_t	list;
	unsigned			i = 0, status;

	while (i < c->linked &&
	    gnutls_x509_crt_check_issuer(c->cert[i], ca) == 0)
		i++;
	if (i == c->linked)
		return GNUTLS_CERT_SIGNER_NOT_FOUND;
	if (gnutls_x509_trust_list_init(&list, 1) != 0)
		fatalx("out of memory");
	if (gnutls_x509_trust_list_add_cas(list, &ca, 1, 0) != 1 ||
	    gnutls_x509_trust_list_verify_crt2(list, c->cert, i + 1,
	    &c->purpose, 1, VERIFY_FLAGS, &status, NULL) != 0)
		status = GNUTLS_CERT_SIGNER_NOT_FOUND;
	gnutls_x509_trust_list_deinit(list, 0);
	return status;
}

/* Replaces *status if a trusted CA has signed a certificate of the path. */
static void
verify_with_each(struct chain *c, gnutls_certificate_credentials_t credentials,
    unsigned *status)
{
	gnutls_x509_trust_list_t	cas;
	gnutls_x509_trust_list_iter_t	iter = NULL;
	gnutls_x509_crt_t		ca;
	unsigned			result;

	c->linked = 1;
	while (extend_path(c))
		continue;
	gnutls_certificate_get_trust_list(credentials, &cas);
	while (*status != 0 &&
	    gnutls_x509_trust_list_iter_get_ca(cas, &iter, &ca) == 0) {
		result = verify_with(c, ca);
		if ((result & WRONG_ISSUER) == 0)
			*status = result;
		gnutls_x509_crt_deinit(ca);
	}
	gnutls_x509_trust_list_iter_deinit(iter);
}

int
peer_chain_verify(gnutls_session_t session, const char *purpose,
    unsigned *status)
{
	struct chain	 c = { .purpose = {
		GNUTLS_DT_KEY_PURPOSE_OID, (unsigned char *)purpose, 0
	} };
	void		*credentials;

	if (gnutls_certificate_verify_peers(session, &c.purpose, 1, status) < 0)
		return -1;
	if (*status == 0 || (*status & OCSP_FAULTS) != 0)
		return 0;
	if (import_chain(&c, session) && gnutls_credentials_get(session,
	    GNUTLS_CRD_CERTIFICATE, &credentials) == 0)
		verify_with_each(&c, credentials, status);
	for (unsigned i = 0; i < c.count; i++)
		gnutls_x509_crt_deinit(c.cert[i]);
	return 0;
}
