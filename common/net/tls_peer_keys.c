/*
 * The limit on a peer's public keys; see tls_peer_keys.h.
 */
#include <gnutls/x509.h>
#include <stdbool.h>

#include "common/net/tls_peer_keys.h"

/* GnuTLS puts a zero before a number whose first bit is set. */
static bool
has_at_most(const gnutls_datum_t *number, unsigned bits)
{
	return number->size == 0 ||
	    number->size - (number->data[0] == 0) <= bits / 8;
}

static bool
is_bounded_rsa(gnutls_x509_crt_t cert)
{
	gnutls_datum_t	modulus, exponent;
	bool		bounded;

	if (gnutls_x509_crt_get_pk_rsa_raw(cert, &modulus, &exponent) < 0)
		return false;
	bounded = has_at_most(&modulus, TLS_MODULUS_BITS_MAX) &&
	    has_at_most(&exponent, TLS_EXPONENT_BITS_MAX);
	gnutls_free(modulus.data);
	gnutls_free(exponent.data);
	return bounded;
}

/* A curve fixes the size of its keys.  DSA has no such bound, and is obsolete. */
static bool
is_bounded(const gnutls_datum_t *der)
{
	gnutls_x509_crt_t	cert;
	int			algorithm;
	bool			bounded = false;

	if (gnutls_x509_crt_init(&cert) < 0)
		return false;
	if (gnutls_x509_crt_import(cert, der, GNUTLS_X509_FMT_DER) >= 0) {
		algorithm = gnutls_x509_crt_get_pk_algorithm(cert, NULL);
		bounded = algorithm == GNUTLS_PK_RSA ||
		    algorithm == GNUTLS_PK_RSA_PSS ? is_bounded_rsa(cert) :
		    algorithm != GNUTLS_PK_DSA;
	}
	gnutls_x509_crt_deinit(cert);
	return bounded;
}

int
tls_peer_keys_check(gnutls_session_t session, unsigned message_type,
    const gnutls_datum_t *message)
{
	const gnutls_datum_t	*chain;
	unsigned		 n = 0;

	if (message_type == GNUTLS_HANDSHAKE_CERTIFICATE_PKT &&
	    message->size > TLS_CHAIN_BYTES_MAX)
		return GNUTLS_E_HANDSHAKE_TOO_LARGE;
	if (message_type != GNUTLS_HANDSHAKE_CERTIFICATE_VERIFY &&
	    message_type != GNUTLS_HANDSHAKE_SERVER_KEY_EXCHANGE)
		return 0;
	chain = gnutls_certificate_get_peers(session, &n);
	for (unsigned i = 0; chain != NULL && i < n; i++)
		if (!is_bounded(&chain[i]))
			return GNUTLS_E_UNSUPPORTED_CERTIFICATE_TYPE;
	return 0;
}
