/*
 * Accessors that identify the subject of a token.  See subject.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/subject.h"
#include "catalogd/server/store/store_token_index.h"
#include "common/base/digest.h"
#include "common/model/owner.h"

/* The first two groups of a UUID.  The rest has 74 random bits. */
#define PREFIX_LEN	OWNER_SUBJECT_LEN

static void
make_prefix(const char *issuer, const char *subject,
    char prefix[PREFIX_LEN + 1])
{
	uint8_t hash[DIGEST_SHA256_LEN];
	char *both;

	xasprintf(&both, "%s/%s", issuer, subject);
	digest_sha256(both, strlen(both), hash);
	free(both);
	hex_encode(hash, 4, prefix);
	prefix[8] = '-';
	hex_encode(hash + 4, 2, prefix + 9);
}

bool
subject_admit(struct server *srv, const char *issuer, const char *subject,
    struct acl_token *t, struct reply *r)
{
	char prefix[PREFIX_LEN + 1], accessor[37];
	struct subject_use u;

	make_prefix(issuer, subject, prefix);
	u = store_acl_subject_use(srv->store, prefix);
	if (!quota_has_room(srv, USE_SUBJECT_TOKENS, u.tokens) ||
	    !quota_has_room(srv, USE_SUBJECT_BYTES, u.bytes)) {
		reply_error(r, "this subject has too many tokens (limit: %zu, "
		    "with %zu bytes of descriptions); log out, or delete "
		    "tokens whose accessor begins with %s",
		    quota_max(srv, USE_SUBJECT_TOKENS),
		    quota_max(srv, USE_SUBJECT_BYTES), prefix);
		return false;
	}
	uuid_make(accessor);
	memcpy(accessor, prefix, PREFIX_LEN);
	str_set(&t->accessor, accessor);
	return true;
}
