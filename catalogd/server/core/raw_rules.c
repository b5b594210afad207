/*
 * NUL bytes in the ACL rules of a request.  See raw_rules.h.
 */
#include <string.h>

#include "catalogd/server/core/raw_rules.h"
#include "common/schema/schema.h"

#define RAW_RULES(F, T)							\
	F(T, BYTES, , rules, "Rules", 0, NULL)
SCHEMA_DECLARE(raw_rules, RAW_RULES)
SCHEMA_DEFINE(raw_rules, RAW_RULES)

#define RAW_POLICY_SET(F, T)						\
	F(T, STRUCT, raw_rules, object, "Policy", 0, NULL)
SCHEMA_DECLARE(raw_policy_set, RAW_POLICY_SET)
SCHEMA_DEFINE(raw_policy_set, RAW_POLICY_SET)

#define RAW_LEGACY_SET(F, T)						\
	F(T, STRUCT, raw_rules, object, "ACL", 0, NULL)
SCHEMA_DECLARE(raw_legacy_set, RAW_LEGACY_SET)
SCHEMA_DEFINE(raw_legacy_set, RAW_LEGACY_SET)

bool
raw_rules_have_nul(const struct method *m, const uint8_t *body, size_t len)
{
	struct raw_rules	 req;	/* the only member of both requests */
	struct schema		*s;
	bool			 found;

	if (m->id == METHOD_acl_policy_set)
		s = &raw_policy_set_schema;
	else if (m->id == METHOD_acl_apply)
		s = &raw_legacy_set_schema;
	else
		return false;
	if (schema_decode_all(s, body, len, &req, NULL) == -1)
		return true;	/* rules that cannot be checked are refused */
	found = req.rules.n > 0 &&
	    memchr(req.rules.p, '\0', req.rules.n) != NULL;
	schema_clear(s, &req);
	return found;
}
