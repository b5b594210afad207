/*
 * /v1/disco/acl/explain/: "discoctl acl explain" for the web UI.  The servers
 * return the token with its roles and policies in one response.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/explain.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/acl/explain.h"
#include "common/base/util.h"
#include "common/types/acl.h"

/* Returns the struct as the API would show it.  The caller frees the tree. */
static struct json *
tree_of(struct schema *s, const void *obj)
{
	struct jw	*jw = jw_new(false);
	struct json	*tree;
	const char	*text;
	char		 err[256];
	size_t		 len;

	schema_json_encode(s, obj, jw);
	text = jw_text(jw, &len);
	tree = json_parse(text, len, err, sizeof(err));
	jw_free(jw);
	return tree;
}

/* A link to a deleted policy or role grants nothing. */
static struct json *
read_linked(enum acl_linked kind, const char *id, void *arg)
{
	const struct acl_token_answer	*a = arg;
	const struct acl_policy_vec	*policies = &a->all_policies;
	const struct acl_role_vec	*roles = &a->all_roles;

	for (size_t i = 0; kind == ACL_LINKED_POLICY && i < policies->n; i++)
		if (strcmp(str_or(policies->item[i].id, ""), id) == 0)
			return tree_of(&acl_policy_schema, &policies->item[i]);
	for (size_t i = 0; kind == ACL_LINKED_ROLE && i < roles->n; i++)
		if (strcmp(str_or(roles->item[i].id, ""), id) == 0)
			return tree_of(&acl_role_schema, &roles->item[i]);
	return json_new(JSON_OBJECT, NULL, 0, NULL, 0);
}

/* Returns false after replying. */
static bool
read_permission(struct request *r, struct acl_permission *p)
{
	p->name = str_or(params_get(&r->params, "name"), "");
	if (acl_permission_parse(str_or(params_get(&r->params, "permission"),
	    ""), p))
		return true;
	reply_text(r, 400, "Bad request: ?permission must be a resource and an "
	    "access level, such as key:write");
	return false;
}

static void
reply_verdict(struct request *r, struct acl_token_answer *a,
    const struct acl_permission *p)
{
	const char			*dc = params_get(&r->params, "dc");
	const struct acl_explain_source	 source = {
		.datacenter = str_empty(dc) ? r->apid->agent.datacenter : dc,
		.read = read_linked,
		.arg = a,
		.otherwise = strcmp(a->default_policy, "allow") == 0 ?
		    ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY
	};
	struct json	*token = tree_of(&acl_token_schema, a->acl);
	struct jw	*jw;
	char		*why = NULL;
	int		 allowed = -1;

	if (token != NULL)
		allowed = acl_explain_token(token, &source, p, &why);
	if (allowed == -1)
		reply_text(r, 500, "%s", str_or(why, "cannot read the token"));
	else {
		jw = json_of(r);
		jw_obj(jw);
		jw_key(jw, "Allowed");
		jw_bool(jw, allowed == 1);
		jw_key(jw, "Reason");
		jw_str(jw, why);
		jw_end_obj(jw);
		reply_json(r, jw);
	}
	free(why);
	json_free(token);
}

static void
on_token(struct request *r, const uint8_t *body, size_t len)
{
	struct acl_token_answer	a;
	struct acl_permission	p;

	if (!read_permission(r, &p) ||
	    decoded(r, &acl_token_answer_schema, body, len, &a) == -1)
		return;
	if (a.acl == NULL)
		reply_text(r, 404, "no token has this accessor ID");
	else if (str_empty(a.default_policy))
		reply_text(r, 501, "the servers are too old to explain a "
		    "token; use \"discoctl acl explain\"");
	else
		reply_verdict(r, &a, &p);
	schema_clear(&acl_token_answer_schema, &a);
}

void
ep_acl_explain(struct request *r)
{
	struct acl_token_get	q = { .expanded = true };
	struct acl_permission	p;
	struct read_options	o;

	if (refuse_without_acls(r) || !require_name(r, "accessor ID") ||
	    !read_permission(r, &p) || read_options_at_once(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	read_options_clear(&o);
	str_set(&q.id, r->tail);
	str_set(&q.id_type, "accessor");
	ask_catalogd(r, "ACL.TokenRead", &acl_token_get_schema, &q, on_token);
	schema_clear(&acl_token_get_schema, &q);
}
