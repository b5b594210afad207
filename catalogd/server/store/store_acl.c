/*
 * The tables of access control: their entries, and reading them.  What is
 * refused, and in which words, is as in Consul.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_rule_history.h"
#include "common/acl/acl.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"

void
store_entry_acl(struct wbuf *w, enum store_entry type, struct schema *s,
    const void *obj)
{
	wb_u8(w, (uint8_t)type);
	schema_encode_lean(s, obj, w);
}

/* ---- reading ---- */

static const void *
view(const struct store *s, struct acl_row *row)
{
	return row != NULL ? acl_view(s, row) : NULL;
}

const struct acl_token *
store_acl_token(const struct store *s, const char *secret)
{
	return view(s, acl_find(s, ACL_TOKENS, secret));
}

const struct acl_token *
store_acl_accessor(const struct store *s, const char *accessor)
{
	return view(s, acl_find_name(s, ACL_TOKENS, accessor));
}

const struct acl_policy *
store_acl_policy(const struct store *s, const char *id)
{
	return view(s, acl_find(s, ACL_POLICIES, id));
}

const struct acl_policy *
store_acl_policy_named(const struct store *s, const char *name)
{
	return view(s, acl_find_name(s, ACL_POLICIES, name));
}

const struct acl_role *
store_acl_role(const struct store *s, const char *id)
{
	return view(s, acl_find(s, ACL_ROLES, id));
}

const struct acl_role *
store_acl_role_named(const struct store *s, const char *name)
{
	return view(s, acl_find_name(s, ACL_ROLES, name));
}

const struct acl_binding_rule *
store_acl_binding_rule(const struct store *s, const char *id)
{
	return view(s, acl_find(s, ACL_BINDING_RULES, id));
}

const struct acl_auth_method *
store_acl_auth_method(const struct store *s, const char *name)
{
	return view(s, acl_find(s, ACL_AUTH_METHODS, name));
}

uint64_t
store_acl_changed(const struct store *s)
{
	return s->acl.changed;
}

/* ---- policies and roles ---- */

/* An id that Consul could not look up; from: what stands before its words. */
static char *
check_id(const char *id, const char *from)
{
	struct id_error	 why;
	const char	*bad;
	char		*err;

	if ((bad = store_id_error(id, &why)) == NULL)
		return NULL;
	xasprintf(&err, "%sindex error: %s", from, bad);
	return err;
}

/* Has another one this name already? */
static char *
check_name(const struct store *s, enum acl_kind kind, const char *id,
    const char *name)
{
	const struct acl_row	*row = acl_find_name(s, kind, name);
	char			*err;

	if (row == NULL || strcasecmp(row->id, id) == 0)
		return NULL;
	xasprintf(&err, "A %s with name \"%s\" already exists",
	    kind == ACL_POLICIES ? "policy" : "role", name);
	return err;
}

static char *
set_policy(struct store *s, uint64_t index, struct acl_policy *p)
{
	const struct acl_row	*row;
	const struct acl_policy	*was;
	char			*err;

	if (str_empty(p->id))
		return xstrdup("Missing ACL Policy ID");
	if (str_empty(p->name))
		return xstrdup("Missing ACL Policy Name");
	if ((err = check_id(p->id, "")) != NULL)
		return err;
	row = acl_find(s, ACL_POLICIES, p->id);
	was = row != NULL ? row->obj : NULL;
	if (was != NULL && strcmp(p->id, ACL_POLICY_MANAGEMENT) == 0 &&
	    p->datacenters.n > 0)
		return xstrdup("Changing the Datacenters of the builtin "
		    "global-management policy is not permitted");
	if ((err = check_name(s, ACL_POLICIES, p->id, p->name)) != NULL)
		return err;
	p->create_index = was != NULL ? was->create_index : index;
	p->modify_index = index;
	acl_put(s, ACL_POLICIES, p);
	return NULL;
}

char *
acl_identities_check(const char *of, const struct acl_service_identity_vec *s,
    const struct acl_node_identity_vec *n)
{
	const char	*what = NULL;
	char		*err;

	for (size_t i = 0; i < s->n && what == NULL; i++)
		if (str_empty(s->item[i].service))
			what = "service identity name";
	for (size_t i = 0; i < n->n && what == NULL; i++)
		if (str_empty(n->item[i].node))
			what = "node identity name";
		else if (str_empty(n->item[i].datacenter))
			what = "node identity datacenter";
	if (what == NULL)
		return NULL;
	xasprintf(&err, "Encountered a %s with an empty %s in the state store",
	    of, what);
	return err;
}

static char *
set_role(struct store *s, uint64_t index, struct acl_role *r, bool missing)
{
	const struct acl_row	*row;
	const struct acl_role	*was;
	size_t			 n = 0;
	char			*err;

	if (str_empty(r->id))
		return xstrdup("Missing ACL Role ID");
	if (str_empty(r->name))
		return xstrdup("Missing ACL Role Name");
	if ((err = check_id(r->id, "failed acl role lookup: ")) != NULL ||
	    (err = check_name(s, ACL_ROLES, r->id, r->name)) != NULL ||
	    (err = acl_links_resolve(s, &r->policies, ACL_POLICIES, "Role",
	    missing, &n)) != NULL ||
	    (err = acl_identities_check("Role", &r->service_identities,
	    &r->node_identities)) != NULL)
		return err;
	row = acl_find(s, ACL_ROLES, r->id);
	was = row != NULL ? row->obj : NULL;
	r->create_index = was != NULL ? was->create_index : index;
	r->modify_index = index;
	acl_put(s, ACL_ROLES, r);
	return NULL;
}

/* ---- auth methods and their rules ---- */

static char *
set_rule(struct store *s, uint64_t index, struct acl_binding_rule *r)
{
	const struct acl_row		*row;
	const struct acl_binding_rule	*was;
	char				*err;

	if (str_empty(r->id))
		return xstrdup("Missing ACL Binding Rule ID");
	if (str_empty(r->auth_method))
		return xstrdup("Missing ACL Binding Rule Auth Method");
	if ((err = check_id(r->id, "failed acl binding rule lookup: ")) != NULL)
		return err;
	if (acl_find(s, ACL_AUTH_METHODS, r->auth_method) == NULL)
		return xstrdup("failed inserting acl binding rule: auth method "
		    "not found");
	row = acl_find(s, ACL_BINDING_RULES, r->id);
	was = row != NULL ? row->obj : NULL;
	r->create_index = was != NULL ? was->create_index : index;
	r->modify_index = index;
	acl_put(s, ACL_BINDING_RULES, r);
	return NULL;
}

static char *
set_method(struct store *s, uint64_t index, struct acl_auth_method *m)
{
	const struct acl_row		*row;
	const struct acl_auth_method	*was;

	if (str_empty(m->name))
		return xstrdup("Missing ACL Auth Method Name");
	if (str_empty(m->type))
		return xstrdup("Missing ACL Auth Method Type");
	row = acl_find(s, ACL_AUTH_METHODS, m->name);
	was = row != NULL ? row->obj : NULL;
	m->create_index = was != NULL ? was->create_index : index;
	m->modify_index = index;
	acl_put(s, ACL_AUTH_METHODS, m);
	return NULL;
}

/*
 * With its rules and the tokens that it made.  Tokens that were replicated from
 * a method of that name in another datacenter stay.
 */
static void
remove_method(struct store *s, struct acl_row *row)
{
	const struct acl_auth_method	*m = row->obj;
	bool				 local;

	local = strcmp(str_or(m->token_locality, ""), "global") != 0;
	acl_remove_of_method(s, ACL_BINDING_RULES, row->id, local);
	acl_remove_of_method(s, ACL_TOKENS, row->id, local);
	acl_remove(s, row);
}

/* ---- entries ---- */

static char *
remove_all(struct store *s, enum acl_kind kind, const struct strs *ids)
{
	struct acl_row	*row;

	for (size_t i = 0; i < ids->n; i++) {
		if ((row = acl_find(s, kind, ids->item[i])) == NULL)
			continue;
		if (kind == ACL_POLICIES &&
		    strcmp(row->id, ACL_POLICY_MANAGEMENT) == 0)
			return xstrdup("Deletion of the builtin "
			    "global-management policy is not permitted");
		if (kind == ACL_AUTH_METHODS)
			remove_method(s, row);
		else
			acl_remove(s, row);
	}
	return NULL;
}

/* Each element of a list, until one is refused. */
#define EACH(list, set)							\
	for (size_t i = 0; i < (list).n && err == NULL; i++)		\
		err = set

static char *
put_all(struct store *s, uint64_t index, enum store_entry type,
    union acl_entry *e)
{
	char	*err = NULL;

	if (type == ENTRY_ACL_POLICIES)
		EACH(e->policies.policies, set_policy(s, index,
		    &e->policies.policies.item[i]));
	else if (type == ENTRY_ACL_ROLES)
		EACH(e->roles.roles, set_role(s, index,
		    &e->roles.roles.item[i], e->roles.missing_links));
	else if (type == ENTRY_ACL_BINDING_RULES)
		EACH(e->rules.rules, set_rule(s, index,
		    &e->rules.rules.item[i]));
	else
		EACH(e->methods.methods, set_method(s, index,
		    &e->methods.methods.item[i]));
	return err;
}

static char *
carry_out(struct store *s, uint64_t index, enum store_entry type,
    union acl_entry *e, struct store_answer *a)
{
	switch (type) {
	case ENTRY_ACL_OLD:
		return acl_old(s, index, &e->old, a);
	case ENTRY_ACL_BOOTSTRAP:
		return acl_bootstrap(s, index, &e->bootstrap);
	case ENTRY_ACL_TOKENS:
		return acl_tokens_set(s, index, &e->tokens);
	case ENTRY_ACL_TOKENS_DELETE:
		return acl_tokens_delete(s, &e->tokens_gone);
	case ENTRY_ACL_POLICIES_DELETE:
		return remove_all(s, ACL_POLICIES, &e->policies_gone.ids);
	case ENTRY_ACL_ROLES_DELETE:
		return remove_all(s, ACL_ROLES, &e->roles_gone.ids);
	case ENTRY_ACL_BINDING_RULES_DELETE:
		return remove_all(s, ACL_BINDING_RULES, &e->rules_gone.ids);
	case ENTRY_ACL_AUTH_METHODS_DELETE:
		return remove_all(s, ACL_AUTH_METHODS, &e->methods_gone.names);
	default:
		return put_all(s, index, type, e);
	}
}

/* What the writer of a single row is told: see store_entry_acl(). */
static void
answer(const struct store *s, enum store_entry type, struct wbuf *w)
{
	const struct acl_step	*x = s->acl.steps.item;
	bool			 one = s->acl.steps.n == 1;

	switch (type) {
	case ENTRY_ACL_TOKENS_DELETE:
	case ENTRY_ACL_POLICIES_DELETE:
	case ENTRY_ACL_ROLES_DELETE:
		mp_str(w, one ? x->gone->name : "");
		break;
	case ENTRY_ACL_BINDING_RULES_DELETE:
	case ENTRY_ACL_AUTH_METHODS_DELETE:
		mp_bool(w, true);
		break;
	case ENTRY_ACL_OLD:
		break;
	default:
		if (one)
			acl_encode(s, x->came, w);
		break;
	}
}

void
apply_acl(struct store *s, uint64_t index, enum store_entry type,
    union acl_entry *e, struct store_answer *a, struct changes *ch)
{
	if ((a->error = carry_out(s, index, type, e, a)) != NULL) {
		acl_undo(s);
		return;
	}
	answer(s, type, &a->body);
	acl_describe_steps(s, ch);
	rule_history_acl(s, index, ch);
	acl_commit(s, index, ch);
}
