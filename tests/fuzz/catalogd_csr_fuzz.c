/*
 * catalogd/server/signer: a request for a certificate that is taken can be signed, and
 * what is made can be read; one that is refused says why and leaves nothing.
 */
#include <stdlib.h>

#include "catalogd/server/signer/ca.h"
#include "common/base/util.h"

#define CLUSTER "f1979616-f962-7096-a1a2-ba7692c48296"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
sign(const struct ca_request *r)
{
	static struct ca	 ca;
	struct ca_terms		 t = {
		.cluster = CLUSTER, .serial = 9,
		.now_s = 1766390400, .life_s = 3600
	};
	struct ca_facts		 f;
	char			*cert, err[256];

	if (ca.cert == NULL &&
	    ca_make(CLUSTER, 8, t.now_s, NULL, &ca, err, sizeof(err)) == -1)
		abort();
	if (ca_sign(&ca, r, &t, &cert, err, sizeof(err)) == -1 ||
	    ca_look(cert, &f, err, sizeof(err)) == -1 || f.is_ca ||
	    f.serial != t.serial)
		abort();
	free(cert);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct ca_request	 r;
	char			*pem = xmemdup_str(p, n), err[256] = "";

	if (ca_request_read(pem, &r, err, sizeof(err)) == 0) {
		if (str_empty(r.id.name) || str_empty(r.id.datacenter))
			abort();
		(void)ca_request_check_names(&r, err, sizeof(err));
		sign(&r);
	} else if (*err == '\0' || r.csr != NULL || r.id.name != NULL)
		abort();
	ca_request_clear(&r);
	if (ca_intermediate_read(pem, "a", &r, err, sizeof(err)) == -1 &&
	    r.csr != NULL)
		abort();
	ca_request_clear(&r);
	free(pem);
	return 0;
}
