/*
 * /v1/acl: tokens, policies, roles, binding rules and auth methods.  They are
 * listed, read, written and deleted in the same way, so one table says how their
 * requests and answers differ.  Servers judge who may do it.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/acl/acl.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/response/consul_version.h"
#include "common/types/acl.h"
#include "common/types/errors.h"

#define MISMATCH	" in URL and payload do not match"

struct action {
	const char	*method;
	struct schema	*request, *answer;
};

static const struct kind {
	const char	*name;		/* routes have it as arg */
	const char	*missing;	/* a path without this is refused */
	const char	*blame;		/* begins the error of a bad body */
	const char	*key;		/* its id in a body */
	const char	*key_asked;	/* its id in requests */
	const char	*mismatch;	/* body and path name different ones */
	const char	*new_id;	/* why a new one may not name its id; or
					   NULL: it may */
	const char	*sent, *got;	/* where requests and answers have it */
	bool		 none_is_403;	/* and not 404 */
	struct action	 list, read, set, delete;
} kinds[] = {
	{ "token", "token ID", "Bad request: Token decoding failed: ",
	    "AccessorID", "TokenID", "Token Accessor ID" MISMATCH, NULL,
	    "ACLToken", "Token", true,
	    { "ACL.TokenList", &acl_token_list_schema,
		&acl_tokens_answer_schema },
	    { "ACL.TokenRead", &acl_token_get_schema,
		&acl_token_answer_schema },
	    { "ACL.TokenSet", &acl_token_set_schema, &acl_token_schema },
	    { "ACL.TokenDelete", &acl_token_delete_schema, NULL } },
	{ "policy", "policy ID", "Bad request: Policy decoding failed: ",
	    "ID", "PolicyID", "Policy ID" MISMATCH,
	    "Cannot specify the ID when creating a new policy",
	    "Policy", "Policy", true,
	    { "ACL.PolicyList", &dc_request_schema,
		&acl_policy_list_answer_schema },
	    { "ACL.PolicyRead", &acl_policy_get_schema,
		&acl_policy_answer_schema },
	    { "ACL.PolicySet", &acl_policy_set_schema, &acl_policy_schema },
	    { "ACL.PolicyDelete", &acl_policy_delete_schema, NULL } },
	{ "role", "role ID", "Bad request: Role decoding failed: ",
	    "ID", "RoleID", "Role ID" MISMATCH, "Role ID" MISMATCH,
	    "Role", "Role", false,
	    { "ACL.RoleList", &acl_role_list_schema,
		&acl_roles_answer_schema },
	    { "ACL.RoleRead", &acl_role_get_schema, &acl_role_answer_schema },
	    { "ACL.RoleSet", &acl_role_set_schema, &acl_role_schema },
	    { "ACL.RoleDelete", &acl_role_delete_schema, NULL } },
	{ "binding-rule", "binding rule ID",
	    "Bad request: BindingRule decoding failed: ",
	    "ID", "BindingRuleID", "BindingRule ID" MISMATCH,
	    "BindingRule ID" MISMATCH, "BindingRule", "BindingRule", false,
	    { "ACL.BindingRuleList", &acl_binding_rule_list_schema,
		&acl_binding_rules_answer_schema },
	    { "ACL.BindingRuleRead", &acl_binding_rule_get_schema,
		&acl_binding_rule_answer_schema },
	    { "ACL.BindingRuleSet", &acl_binding_rule_set_schema,
		&acl_binding_rule_schema },
	    { "ACL.BindingRuleDelete", &acl_binding_rule_delete_schema,
		NULL } },
	{ "auth-method", "auth method name",
	    "Bad request: AuthMethod decoding failed: ",
	    "Name", "AuthMethodName", "AuthMethod Name" MISMATCH, NULL,
	    "AuthMethod", "AuthMethod", false,
	    { "ACL.AuthMethodList", &dc_request_schema,
		&acl_auth_methods_answer_schema },
	    { "ACL.AuthMethodRead", &acl_auth_method_get_schema,
		&acl_auth_method_answer_schema },
	    { "ACL.AuthMethodSet", &acl_auth_method_set_schema,
		&acl_auth_method_schema },
	    { "ACL.AuthMethodDelete", &acl_auth_method_delete_schema,
		NULL } },
};

static const struct kind *
kind_of(const struct request *r)
{
	size_t	i;

	for (i = 0; strcmp(kinds[i].name, r->route->arg) != 0; i++)
		;
	return &kinds[i];
}

bool
refuse_without_acls(struct request *r)
{
	if (!r->apid->http.acl)
		reply_text(r, 401, ERR_ACL_DISABLED);
	return !r->apid->http.acl;
}

bool
refuse_nul_in_rules(struct request *r, const void *rules, size_t len)
{
	if (len == 0 || memchr(rules, '\0', len) == NULL)
		return false;
	reply_text(r, 400, "Bad request: the ACL rules contain a NUL byte");
	return true;
}

struct json *
acl_body_tree(struct request *r)
{
	struct json		*tree = body_tree(r);
	const struct json	*j;

	if (tree == NULL || tree->type != JSON_OBJECT)
		return tree;
	for (j = tree->child; j != NULL; j = j->next)
		if (j->type == JSON_STRING &&
		    strcasecmp(j->key, "Rules") == 0 &&
		    refuse_nul_in_rules(r, j->str, j->len)) {
			json_free(tree);
			return NULL;
		}
	return tree;
}

/* ---- structs of whatever kind ---- */

static const struct schema_field *
field_of(const struct schema *s, const char *name)
{
	size_t	i;

	for (i = 0; i < s->nfields; i++)
		if (strcmp(s->fields[i].name, name) == 0)
			return &s->fields[i];
	return NULL;
}

static void *
member(const struct schema *s, void *obj, const char *name)
{
	return (char *)obj + field_of(s, name)->off;
}

/* Sets a text; those that the struct has no place for are not meant for it. */
static void
put_text(const struct schema *s, void *obj, const char *name, const char *text)
{
	if (field_of(s, name) != NULL)
		str_set(member(s, obj, name), text);
}

static void
put_true(const struct schema *s, void *obj, const char *name)
{
	if (field_of(s, name) != NULL)
		*(bool *)member(s, obj, name) = true;
}

static void
free_struct(struct schema *s, void *obj)
{
	schema_clear(s, obj);
	free(obj);
}

/*
 * A request to read, with the options that all have, which are passed through
 * their common form.  NULL: replied 400.
 */
static void *
read_request(struct request *r, struct schema *s)
{
	struct query_head	 h = { 0 };
	struct read_options	 o;
	struct wbuf		 w;
	void			*q;

	if (read_options(r, &o) == -1)
		return NULL;
	FILL_OPTIONS(&h, &o);
	read_options_clear(&o);
	q = xcalloc(1, s->size);
	wb_init(&w, 0);
	schema_encode(&query_head_schema, &h, &w);
	schema_clear(&query_head_schema, &h);
	(void)schema_decode_all(s, w.p, w.len, q, NULL);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return q;
}

/* Takes the request. */
static void
send_request(struct request *r, const struct action *a, void *q,
    answered_fn *fn)
{
	ask_catalogd(r, a->method, a->request, q, fn);
	free_struct(a->request, q);
}

/* ---- answers ---- */

static void
list_shown(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, false);
	reply_rows(r, kind_of(r)->list.answer, body, len);
}

static void
one_shown(struct request *r, const uint8_t *body, size_t len)
{
	const struct kind	*k = kind_of(r);
	struct schema		*s = k->read.answer;
	struct jw		*jw;
	void			*a = xcalloc(1, s->size), *thing;

	if (decoded(r, s, body, len, a) == -1) {
		free(a);
		return;
	}
	thing = *(void **)member(s, a, k->got);
	if (thing != NULL || k->none_is_403)
		meta_headers(r, body, len, false);
	if (thing != NULL) {
		jw = json_of(r);
		schema_json_encode(field_of(s, k->got)->sub, thing, jw);
		reply_json(r, jw);
	} else if (consul_version_has(r->apid->agent.version,
	    CONSUL_ACL_READ_404))
		reply_text(r, 404, "Requested %s does not exist: "
		    ERR_ACL_NOT_FOUND, k->name);
	else if (k->none_is_403)
		reply_text(r, 403, ERR_ACL_NOT_FOUND);
	else
		reply_empty(r, 404);
	free_struct(s, a);
}

#define ACL_TOKEN_EXPANDED(F, T)					\
	ACL_EXPANSION(F, T)						\
	ACL_TOKEN(F, T)
SCHEMA_DECLARE(acl_token_expanded, ACL_TOKEN_EXPANDED)
SCHEMA_DEFINE(acl_token_expanded, ACL_TOKEN_EXPANDED)

/* The JSON has the fields of the token and of its expansion in one object. */
static void
reply_expanded(struct request *r, const struct acl_token_answer *a,
    const uint8_t *body, size_t len)
{
	struct acl_token_expanded	 shown;
	struct wbuf			 w;

	wb_init(&w, 0);
	schema_encode(&acl_token_schema, a->acl, &w);
	if (decoded(r, &acl_token_expanded_schema, w.p, w.len, &shown) == 0) {
		struct acl_token_expanded	 both = shown;
		struct jw			*jw = json_of(r);

		both.all_policies = a->all_policies;
		both.all_roles = a->all_roles;
		both.default_policy = a->default_policy;
		both.down_policy = a->down_policy;
		both.resolved_by = a->resolved_by;
		schema_json_encode(&acl_token_expanded_schema, &both, jw);
		meta_headers(r, body, len, false);
		reply_json(r, jw);
		schema_clear(&acl_token_expanded_schema, &shown);
	}
	wb_free(&w);
}

static void
expanded_shown(struct request *r, const uint8_t *body, size_t len)
{
	struct acl_token_answer	a;

	if (decoded(r, &acl_token_answer_schema, body, len, &a) == -1)
		return;
	if (a.acl == NULL)
		one_shown(r, body, len);
	else if (str_empty(a.default_policy))
		reply_text(r, 501, "the servers do not support ?expanded; "
		    "upgrade them");
	else
		reply_expanded(r, &a, body, len);
	schema_clear(&acl_token_answer_schema, &a);
}

static void
warn_of_rules(struct request *r, const uint8_t *body, size_t len)
{
	struct acl_policy	 p;
	char			*warning;

	if (schema_decode_all(&acl_policy_schema, body, len, &p, NULL) == -1)
		return;
	warning = acl_rules_warning(str_or(p.rules, ""), ACL_SYNTAX_CURRENT);
	if (warning != NULL)
		add_header(r, "X-Disco-Warning", "%s", warning);
	free(warning);
	schema_clear(&acl_policy_schema, &p);
}

static void
written_shown(struct request *r, const uint8_t *body, size_t len)
{
	if (kind_of(r)->set.answer == &acl_policy_schema)
		warn_of_rules(r, body, len);
	reply_struct(r, kind_of(r)->set.answer, body, len);
}

/* A server returns false or an empty string if it had nothing to delete. */
static bool
was_deleted(const uint8_t *body, size_t len)
{
	struct rbuf	rb;
	size_t		n = 0;

	rb_init(&rb, body, len);
	if (mp_peek(&rb) == MP_BOOL)
		return mp_get_bool(&rb);
	return mp_get_raw(&rb, &n) != NULL && n > 0;
}

static void
deleted_shown(struct request *r, const uint8_t *body, size_t len)
{
	if (consul_version_has(r->apid->agent.version, CONSUL_ACL_DELETE_404) &&
	    !was_deleted(body, len))
		reply_text(r, 404, "Cannot find %s to delete",
		    kind_of(r)->name);
	else
		reply_bool(r, true);
}

/* ---- requests ---- */

void
ep_acl_list(struct request *r)
{
	static const struct { const char *param, *field; } only[] = {
		{ "policy", "Policy" }, { "role", "Role" },
		{ "authmethod", "AuthMethod" }, { "servicename", "ServiceName" }
	};
	const struct action	*a = &kind_of(r)->list;
	void			*q;
	size_t			 i;

	if (refuse_without_acls(r) || (q = read_request(r, a->request)) == NULL)
		return;
	for (i = 0; i < NELEM(only); i++)
		put_text(a->request, q, only[i].field,
		    params_get(&r->params, only[i].param));
	put_true(a->request, q, "IncludeLocal");
	put_true(a->request, q, "IncludeGlobal");
	send_request(r, a, q, list_shown);
}

static bool
wants_expanded(const struct request *r, const struct kind *k)
{
	return k->read.request == &acl_token_get_schema &&
	    params_flag(&r->params, "expanded");
}

/* Takes the request. */
static void
send_read(struct request *r, const struct kind *k, void *q)
{
	bool	expanded = wants_expanded(r, k);

	if (expanded)
		put_true(k->read.request, q, "Expanded");
	send_request(r, &k->read, q, expanded ? expanded_shown : one_shown);
}

static void
read_one(struct request *r, const struct kind *k)
{
	const struct action	*a = &k->read;
	void			*q = read_request(r, a->request);

	if (q == NULL)
		return;
	put_text(a->request, q, k->key_asked, r->tail);
	put_text(a->request, q, "TokenIDType", "accessor");
	send_read(r, k, q);
}

/* Returns a request to write, which the caller frees. */
static void *
write_request(struct request *r, struct schema *s)
{
	void		*q = xcalloc(1, s->size);
	const char	*dc = params_get(&r->params, "dc");

	put_text(s, q, "Datacenter", !str_empty(dc) ? dc :
	    r->apid->agent.datacenter);
	put_text(s, q, "Token", token_of(r));
	return q;
}

static void
delete_one(struct request *r, const struct kind *k)
{
	void	*q = write_request(r, k->delete.request);

	put_text(k->delete.request, q, k->key_asked, r->tail);
	send_request(r, &k->delete, q, deleted_shown);
}

/* Is it the length of a life, and neither text nor number?  Then it is none. */
static bool
is_no_ttl(const struct json *j)
{
	return (strcasecmp(j->key, "ExpirationTTL") == 0 ||
	    strcasecmp(j->key, "MaxTokenTTL") == 0) &&
	    j->type != JSON_STRING && j->type != JSON_NUMBER;
}

/*
 * Whoever writes back what he has read sends its hash, which is made anew.  What
 * an auth method's configuration holds is up to its type, but it is an object.
 * -1: replied 400.
 */
static int
check_members(struct request *r, struct json *tree)
{
	struct json	*j;

	if (tree->type != JSON_OBJECT)
		return 0;
	for (j = tree->child; j != NULL; j = j->next)
		if (is_no_ttl(j) ||
		    (j->type == JSON_STRING && strcasecmp(j->key, "Hash") == 0))
			j->type = JSON_NULL;
		else if (strcasecmp(j->key, "Config") == 0 &&
		    j->type != JSON_OBJECT && j->type != JSON_NULL) {
			reply_text(r, 400, "%sjson: cannot unmarshal %s into "
			    "Go struct field .Config of type "
			    "map[string]interface {}", r->blame,
			    json_type_name(j->type));
			return -1;
		}
	return 0;
}

/* Reads the thing that the body is into q, a request to set it.  -1: replied. */
static int
read_thing(struct request *r, const struct kind *k, void *q)
{
	struct schema	*s = k->set.request;
	struct json	*tree;

	r->blame = k->blame;
	if ((tree = acl_body_tree(r)) == NULL)
		return -1;
	if (check_members(r, tree) == -1) {
		json_free(tree);
		return -1;
	}
	return tree_json(r, tree, field_of(s, k->sent)->sub, SJ_STRICT |
	    SJ_FOLD | SJ_DURNUM, member(s, q, k->sent));
}

/* Why the body may not have its id; NULL: it may, or has that of the path. */
static const char *
settle_id(const struct request *r, const struct kind *k, void *thing,
    bool create)
{
	char	**id = member(k->set.answer, thing, k->key);

	if (str_empty(*id))
		str_set(id, r->tail);
	else if (create)
		return k->new_id;
	else if (strcmp(*id, r->tail) != 0)
		return k->mismatch;
	return NULL;
}

static void
write_one(struct request *r, const struct kind *k, bool create)
{
	struct schema	*s = k->set.request;
	void		*q = write_request(r, s);
	const char	*why = NULL;

	if (read_thing(r, k, q) == 0)
		why = settle_id(r, k, member(s, q, k->sent), create);
	if (why != NULL)
		reply_text(r, 400, "Bad request: %s", why);
	if (r->answered) {
		free_struct(s, q);
		return;
	}
	if (create)
		put_true(s, q, "Create");
	send_request(r, &k->set, q, written_shown);
}

void
ep_acl_create(struct request *r)
{
	if (!refuse_without_acls(r))
		write_one(r, kind_of(r), true);
}

void
ep_acl_one(struct request *r)
{
	const struct kind	*k = kind_of(r);

	if (refuse_without_acls(r))
		return;
	if (r->method == M_PUT)
		write_one(r, k, false);
	else if (*r->tail == '\0')
		reply_text(r, 400, "Bad request: Missing %s", k->missing);
	else if (r->method == M_GET)
		read_one(r, k);
	else
		delete_one(r, k);
}

/* Policies and roles can be read by name. */
void
ep_acl_by_name(struct request *r)
{
	const struct kind	*k = kind_of(r);
	const struct action	*a = &k->read;
	void			*q;

	if (refuse_without_acls(r))
		return;
	if (*r->tail == '\0') {
		reply_text(r, 400, "Bad request: Missing %s Name", k->name);
		return;
	}
	if ((q = read_request(r, a->request)) == NULL)
		return;
	put_text(a->request, q, "PolicyName", r->tail);
	put_text(a->request, q, "RoleName", r->tail);
	send_request(r, a, q, one_shown);
}

/* ---- tokens alone ---- */

void
ep_acl_token_self(struct request *r)
{
	const struct action	*a = &kind_of(r)->read;
	void			*q;

	if (refuse_without_acls(r) || (q = read_request(r, a->request)) == NULL)
		return;
	put_text(a->request, q, "TokenID", token_of(r));
	put_text(a->request, q, "TokenIDType", "secret");
	put_true(a->request, q, "DiscoAsStored");
	send_read(r, kind_of(r), q);
}

/* PUT /v1/acl/token/ID/clone; the body may have another description. */
static void
clone_token(struct request *r, const char *id, size_t len)
{
	const struct kind	*k = kind_of(r);
	struct schema		*s = k->set.request;
	struct action		 clone = { "ACL.TokenClone", s, NULL };
	struct acl_token_set	*q = write_request(r, s);

	if (read_thing(r, k, q) == -1) {
		free_struct(s, q);
		return;
	}
	free(q->acl.accessor);
	q->acl.accessor = xstrndup(id, len);
	q->create = true;
	send_request(r, &clone, q, written_shown);
}

void
ep_acl_token(struct request *r)
{
	static const char	 clone[] = "/clone";
	size_t			 len = strlen(r->tail), n = sizeof(clone) - 1;

	if (r->method != M_PUT || len < n ||
	    strcmp(r->tail + len - n, clone) != 0)
		ep_acl_one(r);
	else if (!refuse_without_acls(r))
		clone_token(r, r->tail, len - n);
}
