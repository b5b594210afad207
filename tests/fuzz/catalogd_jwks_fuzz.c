/*
 * Any bytes as the key set of a provider: none of its keys made a signature of
 * zeros.
 */
#include <stdlib.h>

#include "catalogd/acl/jwt.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const algs[] = { "RS256", "PS256", "ES256" };
	static const size_t	 lengths[] = { 256, 256, 64 };
	static const uint8_t	 zeros[256];
	struct jwt_signature	 s = { .kid = "", .text = "x", .len = 1,
				    .sig = zeros };
	struct jwt_keys		*keys;
	char			 why[200] = "";

	keys = jwt_keys_parse((const char *)data, size, why, sizeof(why));
	if (keys == NULL && why[0] == '\0')
		abort();
	for (size_t i = 0; keys != NULL && i < NELEM(algs); i++) {
		s.alg = algs[i];
		s.siglen = lengths[i];
		if (jwt_keys_check(keys, &s) != JWT_NO_KEY)
			abort();
	}
	jwt_keys_free(keys);
	return 0;
}
