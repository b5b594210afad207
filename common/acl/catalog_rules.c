/*
 * Encoding of a token's rules for nodes and services.  See catalog_rules.h.
 */
#include <stdlib.h>

#include "common/acl/acl_int.h"
#include "common/acl/catalog_rules.h"
#include "common/base/util.h"
#include "common/codec/json.h"

enum { RULES_DENIED, RULES_DEFAULT_DENY, RULES_DEFAULT_ALLOW };

static void
put_rule(enum acl_resource resource, bool prefix, const char *name,
    const char *level, void *arg)
{
	struct jw	*jw = arg;

	if (resource == ACL_NODE)
		jw_key(jw, prefix ? "node_prefix" : "node");
	else if (resource == ACL_SERVICE)
		jw_key(jw, prefix ? "service_prefix" : "service");
	else
		return;
	jw_obj(jw);
	jw_key(jw, name);
	jw_obj(jw);
	jw_key(jw, "policy");
	jw_str(jw, level);
	jw_end_obj(jw);
	jw_end_obj(jw);
}

void
acl_catalog_encode(const struct acl *acl, struct wbuf *w)
{
	struct jw	*jw;

	if (acl == NULL) {
		wb_u8(w, RULES_DENIED);
		return;
	}
	wb_u8(w, acl_default_of(acl) == ACL_DEFAULT_ALLOW ?
	    RULES_DEFAULT_ALLOW : RULES_DEFAULT_DENY);
	jw = jw_new(false);
	jw_obj(jw);
	acl_each_rule(acl, put_rule, jw);
	jw_end_obj(jw);
	wb_str(w, jw_text(jw, NULL));
	jw_free(jw);
}

struct acl *
acl_catalog_decode(const uint8_t *p, size_t len)
{
	struct acl_part	 part = { .name = "" };
	struct acl	*acl = NULL;
	char		*text, *why = NULL;

	if (len == 0 || p[0] == RULES_DENIED)
		return NULL;
	text = xmemdup_str(p + 1, len - 1);
	part.rules = acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why);
	if (part.rules != NULL)
		acl = acl_new("", &part, 1, p[0] == RULES_DEFAULT_ALLOW ?
		    ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY);
	acl_rules_drop(part.rules);
	free(text);
	free(why);
	return acl;
}
