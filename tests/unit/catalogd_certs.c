/*
 * See catalogd_certs.h.
 */
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "common/pki/x509.h"
#include "tests/unit/catalogd_certs.h"
#include "tests/unit/common_unit.h"

char *
certs_request(const char *names)
{
	STACK_OF(X509_EXTENSION)	*exts = sk_X509_EXTENSION_new_null();
	EVP_PKEY			*key = crt_key_new();
	X509_REQ			*req = X509_REQ_new();
	BIO				*b = crt_bio();

	if (names != NULL) {
		sk_X509_EXTENSION_push(exts, X509V3_EXT_conf_nid(NULL, NULL,
		    NID_subject_alt_name, names));
		ck_assert(sk_X509_EXTENSION_value(exts, 0) != NULL);
		X509_REQ_add_extensions(req, exts);
	}
	X509_REQ_set_pubkey(req, key);
	X509_REQ_sign(req, key, EVP_sha256());
	PEM_write_bio_X509_REQ(b, req);
	sk_X509_EXTENSION_pop_free(exts, X509_EXTENSION_free);
	X509_REQ_free(req);
	EVP_PKEY_free(key);
	return crt_text(b);
}

static void
push_all(STACK_OF(X509) *to, const char *pem)
{
	BIO	*b = BIO_new_mem_buf(pem, -1);
	X509	*x;

	while ((x = PEM_read_bio_X509(b, NULL, NULL, crt_no_phrase)) != NULL)
		sk_X509_push(to, x);
	BIO_free(b);
}

bool
certs_trusted(const char *pem, const char *root, const char *more, int64_t at)
{
	X509_STORE	*store = X509_STORE_new();
	X509_STORE_CTX	*ctx = X509_STORE_CTX_new();
	STACK_OF(X509)	*shown = sk_X509_new_null();
	X509		*x = crt_read(pem), *r = crt_read(root);
	bool		 ok;

	push_all(shown, pem);
	if (more != NULL)
		push_all(shown, more);
	X509_STORE_add_cert(store, r);
	X509_STORE_CTX_init(ctx, store, x, shown);
	X509_VERIFY_PARAM_set_time(X509_STORE_CTX_get0_param(ctx), (time_t)at);
	ok = X509_verify_cert(ctx) == 1;
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	sk_X509_pop_free(shown, X509_free);
	X509_free(x);
	X509_free(r);
	return ok;
}
