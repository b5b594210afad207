/*
 * The fuzz target for enrollment_verify().
 *
 * An input has five parts, separated by NUL bytes: the caller's certificates,
 * the signing request, the roots, the cross-signed certificates and the
 * signature.  A refused proof must leave no identity, and an accepted one must
 * be valid only for its request and its CA.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/pki/enrollment.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Returns a copy of the next part, which the caller frees. */
static char *
next_part(const uint8_t **data, size_t *size)
{
	char *part = xmemdup_str(*data, *size);
	size_t used = strlen(part);

	if (used < *size)
		used++;
	*data += used;
	*size -= used;
	return part;
}

static bool
is_accepted(const struct enrollment_proof *proof, const char *csr,
    const char *roots, const char *cross_certs)
{
	struct identity id;
	const char *why;

	why = enrollment_verify(proof, csr, roots, cross_certs, &id);
	if (why != NULL &&
	    (*why == '\0' || id.role != IDENTITY_NONE || id.name != NULL))
		abort();
	identity_clear(&id);
	return why == NULL;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct enrollment_proof proof = { .certs = next_part(&data, &size) };
	char *csr = next_part(&data, &size);
	char *roots = next_part(&data, &size);
	char *cross_certs = next_part(&data, &size);
	char *other_csr;

	bytes_set(&proof.signature, data, size);
	xasprintf(&other_csr, "%s\n", csr);
	if (is_accepted(&proof, csr, roots, cross_certs) &&
	    (is_accepted(&proof, other_csr, roots, cross_certs) ||
	    is_accepted(&proof, csr, "", "")))
		abort();
	free(other_csr);
	free(cross_certs);
	free(roots);
	free(csr);
	free(proof.signature.p);
	free(proof.certs);
	return 0;
}
