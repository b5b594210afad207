/*
 * Any bytes as a token: nobody signed it, and its claims have no effect but an
 * answer.  What is no token may be the claims of one.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/jwt.h"
#include "common/base/duration.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
say(const struct json *claims)
{
	static struct str_pair	 values[] = { { (char *)(uintptr_t)"/a/0",
				    (char *)(uintptr_t)"x" } };
	static struct str_pair	 lists[] = { { (char *)(uintptr_t)"a",
				    (char *)(uintptr_t)"x" } };
	const struct strmap	 value = { values, 1, true };
	const struct strmap	 list = { lists, 1, true };
	const struct strs	 audiences = { 0 };
	const struct jwt_terms	 terms = { .audiences = &audiences };
	struct jwt_says		 says;
	char			 why[200] = "";

	if (!jwt_holds(claims, &terms, 1700000000 * NS_PER_S, why,
	    sizeof(why)) && why[0] == '\0')
		abort();
	if (jwt_map(claims, &value, &list, &says, why, sizeof(why)))
		schema_clear(&jwt_says_schema, &says);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char	 pem[] = "-----BEGIN PUBLIC KEY-----\n"
	    "MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\n"
	    "-----END PUBLIC KEY-----\n";
	struct jwt_keys		*keys = jwt_keys_new();
	char			*text = xmemdup_str(data, size), why[200] = "";
	struct jwt		*t;
	struct json		*j;

	if (!jwt_keys_add_pem(keys, pem))
		abort();
	if ((t = jwt_parse(text, why, sizeof(why))) != NULL) {
		/* The corpus has one that is signed: RFC 8037, appendix A. */
		if (jwt_check(t, keys) == JWT_SIGNED &&
		    strcmp(jwt_alg(t), "EdDSA") != 0)
			abort();
		if (jwt_claims(t) != NULL)
			say(jwt_claims(t));
	} else if (why[0] == '\0')
		abort();
	if ((j = json_parse(text, size, why, sizeof(why))) != NULL)
		say(j);
	json_free(j);
	jwt_free(t);
	jwt_keys_free(keys);
	free(text);
	return 0;
}
