/*
 * Certificate verification for checks.  OpenSSL verifies the chain, and this
 * file overrules it where a check would otherwise differ from Consul's.
 */
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "checkd/verify.h"

#define KEY_SECURITY_BITS_MIN	80	/* that of RSA with 1024 bits */

/*
 * OpenSSL refuses a wildcard right below a top-level domain ("*.internal"), and
 * does not let one match an underscore.  Go does both.
 */
static bool
has_wildcard_for(X509 *cert, const char *name)
{
	const char	*dot = strchr(name, '.');
	char		*pattern;
	bool		 found;

	if (dot == NULL)
		return false;
	xasprintf(&pattern, "*%s", dot);
	found = X509_check_host(cert, pattern, 0, X509_CHECK_FLAG_NO_WILDCARDS |
	    X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1;
	free(pattern);
	return found;
}

static bool
is_valid_for(X509 *cert, const char *name)
{
	int	 rc;

	if (str_empty(name))
		return false;
	/* It returns -2 if the name is not an address. */
	if ((rc = X509_check_ip_asc(cert, name, 0)) != -2)
		return rc == 1;
	return X509_check_host(cert, name, 0, 0, NULL) == 1 ||
	    has_wildcard_for(cert, name);
}

/* Go looks only at the extended key usage.  Without one, all bits are set. */
static bool
may_serve(X509 *cert)
{
	return (X509_get_extended_key_usage(cert) &
	    (XKU_SSL_SERVER | XKU_ANYEKU)) != 0;
}

/*
 * TLS 1.0 needs OpenSSL's security level 0, at which it accepts any key and
 * any digest.  Returns the error for those that can be forged, or X509_V_OK.
 */
static int
weakness(X509_STORE_CTX *ctx, X509 *cert)
{
	const EVP_PKEY	*key = X509_get0_pubkey(cert);
	int		 depth = X509_STORE_CTX_get_error_depth(ctx);
	int		 digest = NID_undef;

	if (key == NULL || EVP_PKEY_security_bits(key) < KEY_SECURITY_BITS_MIN)
		return depth == 0 ? X509_V_ERR_EE_KEY_TOO_SMALL :
		    X509_V_ERR_CA_KEY_TOO_SMALL;
	/* The signature on a trusted certificate proves nothing. */
	if (depth == sk_X509_num(X509_STORE_CTX_get0_chain(ctx)) - 1)
		return X509_V_OK;
	(void)X509_get_signature_info(cert, &digest, NULL, NULL, NULL);
	return digest == NID_md5 || digest == NID_md4 || digest == NID_md2 ?
	    X509_V_ERR_CA_MD_TOO_WEAK : X509_V_OK;
}

bool
verify_certificate(bool ok, X509_STORE_CTX *ctx, const char *name,
    const char *alias)
{
	X509	*cert = X509_STORE_CTX_get_current_cert(ctx);
	int	 error = X509_STORE_CTX_get_error(ctx);

	if (ok)
		error = weakness(ctx, cert);
	else if (error == X509_V_ERR_HOSTNAME_MISMATCH ||
	    error == X509_V_ERR_IP_ADDRESS_MISMATCH) {
		if (is_valid_for(cert, name) || is_valid_for(cert, alias))
			error = X509_V_OK;
	} else if (error == X509_V_ERR_INVALID_PURPOSE && may_serve(cert))
		error = X509_V_OK;
	else
		return false;
	X509_STORE_CTX_set_error(ctx, error);
	return error == X509_V_OK;
}
