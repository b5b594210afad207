/*
 * ACL.Policy* and ACL.Role*: what tokens are linked to.  The primary datacenter
 * writes them, and the others follow (replicate.c).
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/templated.h"
#include "catalogd/server/acl/validate.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_acl_hash.h"
#include "common/base/log.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"

#define NAME_RULE	"Only alphanumeric characters, '-' and '_' are allowed"

static void
policies_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_index(srv->store)->acl_policies;
	depends_on(d, WATCH_ACL_POLICIES, "");
}

static void
roles_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_index(srv->store)->acl_roles;
	depends_on(d, WATCH_ACL_ROLES, "");
}

/* ---- policies: reading ---- */

static void
acl_policy_read_depends(struct server *srv, const void *arg, struct depends *d)
{
	const struct acl_policy_get *req = arg;

	d->index = store_index(srv->store)->acl_policies;
	depends_on(d, WATCH_ACL_POLICIES,
	    str_empty(req->id) ? req->name : req->id);
}

static void
acl_policy_read_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_policy_get *req = arg;
	struct acl_policy_answer a = { 0 };
	const struct acl_policy *p;
	struct acl_policy shown;

	if (str_empty(req->id))
		p = store_acl_policy_named(srv->store, str_or(req->name, ""));
	else if (acl_id_fits(req->id, "policy", r))
		p = store_acl_policy(srv->store, req->id);
	else
		return;
	if (p != NULL) {
		shown = *p;
		a.policy = &shown;
	}
	META_PUT(&a, meta);
	reply_schema(r, &acl_policy_answer_schema, &a);
}

const struct acl_policy *
acl_policies_find(const struct acl_policy_vec *v, const char *id)
{
	for (size_t i = 0; i < v->n; i++)
		if (strcmp(v->item[i].id, str_or(id, "")) == 0)
			return &v->item[i];
	return NULL;
}

/* Replies with those that are stored, or are among the synthetic ones. */
static void
reply_policies(struct server *srv, const struct strs *ids,
    const struct acl_policy_vec *synthetic, const struct query_meta *meta,
    struct reply *r)
{
	struct acl_policies_answer a = { .policies.set = true };
	const struct acl_policy *p;

	for (size_t i = 0; i < ids->n; i++) {
		if (!acl_id_fits(ids->item[i], "policy", r))
			break;
		if ((p = store_acl_policy(srv->store, ids->item[i])) != NULL ||
		    (p = acl_policies_find(synthetic, ids->item[i])) != NULL)
			*(struct acl_policy *)VEC_ADD(&a.policies) = *p;
	}
	META_PUT(&a, meta);
	if (r->error == NULL)
		reply_schema(r, &acl_policies_answer_schema, &a);
	free(a.policies.item);
}

static void
acl_policy_batch_read_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_policy_batch *req = arg;
	const struct acl_policy_vec none = { 0 };

	reply_policies(srv, &req->ids, &none, meta, r);
}

static bool
list_policy(const struct acl_policy *p, void *arg)
{
	struct acl_policy_list_answer *a = arg;

	*(struct acl_policy_stub *)VEC_ADD(&a->policies) =
	    (struct acl_policy_stub){
		.id = p->id, .name = p->name, .description = p->description,
		.datacenters = p->datacenters, .hash = p->hash,
		.create_index = p->create_index,
		.modify_index = p->modify_index
	};
	return true;
}

static void
acl_policy_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct acl_policy_list_answer a = { 0 };

	(void)req;
	store_each_acl_policy(srv->store, list_policy, &a);
	META_PUT(&a, meta);
	reply_schema(r, &acl_policy_list_answer_schema, &a);
	free(a.policies.item);
}

/* ---- what an agent asks about a token that somebody gave it ---- */

static const struct acl_token *
token_of(const struct server *srv, const char *secret)
{
	return store_acl_token(srv->store, str_or(secret, ACL_SECRET_ANONYMOUS));
}

/* Without token replication, a stored global token is an outdated copy. */
static bool
has_current_token(const struct server *srv, const char *secret)
{
	const struct acl_token *t = token_of(srv, secret);

	return t != NULL && (t->local || srv->conf.acl.replicate_tokens);
}

/* The primary datacenter has the tokens that are not here. */
static bool
enter_resolve(struct server *srv, void *req, const char *secret, bool here,
    struct reply *r)
{
	(void)acl_enter(srv, req, here, r);
	return r->error == NULL && here && !acl_primary(srv) &&
	    !has_current_token(srv, secret) &&
	    acl_enter_primary(srv, req, here, r);
}

static bool
enter_policy_resolve(struct server *srv, void *arg, bool here, struct reply *r)
{
	struct acl_policy_batch *req = arg;

	return enter_resolve(srv, arg, req->token, here, r);
}

static bool
enter_role_resolve(struct server *srv, void *arg, bool here, struct reply *r)
{
	struct acl_role_batch *req = arg;

	return enter_resolve(srv, arg, req->token, here, r);
}

static bool
token_has_policy(const struct server *srv, const struct acl_token *t,
    const char *id)
{
	const struct acl_role *role;

	if (acl_links_have(&t->policies, id))
		return true;
	for (size_t i = 0; i < t->roles.n; i++) {
		role = store_acl_role(srv->store, t->roles.item[i].id);
		if (role != NULL && acl_links_have(&role->policies, id))
			return true;
	}
	return false;
}

static const struct acl_token *
known_token(const struct server *srv, const char *secret, struct reply *r)
{
	const struct acl_token *t = token_of(srv, secret);

	if (t != NULL && !acl_expired(t))
		return t;
	reply_error(r, ERR_ACL_NOT_FOUND);
	return NULL;
}

static bool
policy_resolve_judge(struct server *srv, const struct acl *acl,
    const void *arg, struct reply *r)
{
	const struct acl_policy_batch *req = arg;
	struct acl_policies_answer synthetic = { 0 };
	const struct acl_token *t;
	bool linked = true;

	(void)acl;
	if ((t = known_token(srv, req->token, r)) == NULL)
		return false;
	templated_add_policies(srv, t, &synthetic.policies);
	for (size_t i = 0; i < req->ids.n && linked; i++)
		linked = token_has_policy(srv, t, req->ids.item[i]) ||
		    acl_policies_find(&synthetic.policies,
		    req->ids.item[i]) != NULL;
	schema_clear(&acl_policies_answer_schema, &synthetic);
	return linked;
}

static void
acl_policy_resolve_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_policy_batch *req = arg;
	const struct acl_token *t = known_token(srv, req->token, r);
	struct acl_policies_answer synthetic = { 0 };

	if (t == NULL)
		return;
	templated_add_policies(srv, t, &synthetic.policies);
	reply_policies(srv, &req->ids, &synthetic.policies, meta, r);
	schema_clear(&acl_policies_answer_schema, &synthetic);
}

/* ---- policies: writing ---- */

static bool
policy_id_free(const struct server *srv, const char *id)
{
	return store_acl_policy(srv->store, id) == NULL;
}

/* Returns how errors call a built-in policy, or NULL for any other. */
static const char *
builtin_name(const char *id)
{
	if (strcmp(str_or(id, ""), ACL_POLICY_MANAGEMENT) == 0)
		return "global-management";
	return strcmp(str_or(id, ""), ACL_POLICY_READ_ONLY) == 0 ?
	    "global-read-only" : NULL;
}

static bool
takes_reserved_name(const struct acl_policy *p)
{
	return acl_policy_name_is_reserved(p->name) &&
	    strcmp(str_or(p->id, ""), ACL_POLICY_READ_ONLY) != 0;
}

static void
policy_create(struct server *srv, struct acl_policy *p, struct reply *r)
{
	char id[37];

	if (store_acl_policy_named(srv->store, p->name) != NULL) {
		reply_error(r, "Invalid Policy: A Policy with Name \"%s\" "
		    "already exists", p->name);
		return;
	}
	acl_id_make(srv, id, policy_id_free);
	str_set(&p->id, id);
}

static void
policy_update(struct server *srv, struct acl_policy *p, struct reply *r)
{
	const char *builtin = builtin_name(p->id);
	const struct acl_policy *old;

	if (!uuid_valid(p->id))
		reply_error(r, "Policy ID invalid UUID");
	else if ((old = store_acl_policy(srv->store, p->id)) == NULL)
		reply_error(r, "cannot find policy %s", p->id);
	else if (strcmp(old->name, p->name) != 0 &&
	    store_acl_policy_named(srv->store, p->name) != NULL)
		reply_error(r, "Invalid Policy: A policy with name \"%s\" "
		    "already exists", p->name);
	else if (builtin == NULL)
		str_set(&p->id, old->id);	/* in its case */
	else if (p->datacenters.set)
		reply_error(r, "Changing the Datacenters of the builtin "
		    "%s policy is not permitted", builtin);
	else if (strcmp(str_or(p->rules, ""), str_or(old->rules, "")) != 0)
		reply_error(r, "Changing the Rules for the builtin "
		    "%s policy is not permitted", builtin);
}

struct naming {
	const struct server	*srv;
	const char		*policy;
	bool			 found;
};

static bool
found_one(const struct node *n, const struct node_service *s, void *arg)
{
	(void)n;
	(void)s;
	((struct naming *)arg)->found = true;
	return false;
}

/* A name may be misspelled, or that of something that comes later. */
static void
look_for(enum acl_resource resource, const char *name, void *arg)
{
	struct naming *x = arg;

	if (resource != ACL_NODE && resource != ACL_SERVICE)
		return;
	x->found = resource == ACL_NODE &&
	    store_node(x->srv->store, name) != NULL;
	if (resource == ACL_SERVICE)
		store_each_service(x->srv->store, NULL, name, found_one, x);
	if (!x->found)
		log_warnx("acl: policy %s refers to %s \"%s\", which is not "
		    "registered in this datacenter", x->policy,
		    acl_resource_names[resource], name);
}

bool
acl_denials_fit(const char *rules, const char *stored, enum acl_syntax syntax,
    struct reply *r)
{
	char *why;

	if (str_empty(rules) || str_equal(rules, stored) ||
	    (why = acl_rules_lost_denial(rules, syntax)) == NULL)
		return true;
	reply_error(r, "%s", why);
	free(why);
	return false;
}

static bool
rules_fit(const struct server *srv, const struct acl_policy *p,
    struct reply *r)
{
	struct naming x = { .srv = srv, .policy = p->name };
	const struct acl_policy *old = store_acl_policy(srv->store, p->id);
	struct acl_rules *rules;
	enum acl_syntax syntax = p->syntax == 1 ? ACL_SYNTAX_OLD :
	    ACL_SYNTAX_CURRENT;
	char *why = NULL;

	rules = acl_rules_parse(str_or(p->rules, ""), syntax, &why);
	if (rules == NULL)
		reply_error(r, "%s", str_or(why, "Failed to parse ACL rules"));
	else if (acl_denials_fit(p->rules, old != NULL ? old->rules : NULL,
	    syntax, r)) {
		if (p->datacenters.n == 0 ||
		    strs_has(&p->datacenters, srv->agent.datacenter))
			acl_rules_each_name(rules, look_for, &x);
		why = acl_rules_warning(str_or(p->rules, ""), syntax);
		if (why != NULL)
			log_warnx("acl: policy %s: %s", p->name, why);
	}
	free(why);
	acl_rules_drop(rules);
	return r->error == NULL;
}

static void
acl_policy_set_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_policy_set *req = arg;
	struct acl_policy *p = &req->policy;
	struct acl_policies_set e = {
		.policies = { .item = p, .n = 1, .set = true }
	};
	bool create = str_empty(p->id);

	if (str_empty(p->name))
		reply_error(r, "Invalid Policy: no Name is set");
	else if (!acl_policy_name_fits(p->name))
		reply_error(r, "Invalid Policy: invalid Name. " NAME_RULE);
	else if (takes_reserved_name(p))
		reply_error(r, "Invalid Policy: invalid Name. Names that begin "
		    "with '" ACL_BUILTIN_PREFIX "' are reserved");
	else if (create)
		policy_create(srv, p, r);
	else
		policy_update(srv, p, r);
	if (r->error != NULL || !rules_fit(srv, p, r))
		return;
	acl_policy_hash(p);
	store_entry_acl(entry, ENTRY_ACL_POLICIES, &acl_policies_set_schema,
	    &e);
}

static void
acl_policy_delete_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_policy_delete *req = arg;
	struct acl_policies_delete e = {
		.ids = { .item = &req->id, .n = 1, .set = true }
	};
	const struct acl_policy *p;

	if (!acl_id_fits(req->id, "policy", r))
		return;
	if ((p = store_acl_policy(srv->store, req->id)) == NULL) {
		mp_str(&r->body, "");
		return;
	}
	if (builtin_name(p->id) != NULL) {
		reply_error(r, "Delete operation not permitted on the builtin "
		    "%s policy", builtin_name(p->id));
		return;
	}
	store_entry_acl(entry, ENTRY_ACL_POLICIES_DELETE,
	    &acl_policies_delete_schema, &e);
}

/* ---- roles: reading ---- */

static void
acl_role_read_depends(struct server *srv, const void *arg, struct depends *d)
{
	const struct acl_role_get *req = arg;

	d->index = store_index(srv->store)->acl_roles;
	depends_on(d, WATCH_ACL_ROLES,
	    str_empty(req->id) ? req->name : req->id);
}

static void
acl_role_read_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_role_get *req = arg;
	struct acl_role_answer a = { 0 };
	const struct acl_role *role;
	struct acl_role shown;

	if (str_empty(req->id))
		role = store_acl_role_named(srv->store, str_or(req->name, ""));
	else if (acl_id_fits(req->id, "role", r))
		role = store_acl_role(srv->store, req->id);
	else
		return;
	if (role != NULL) {
		shown = *role;
		a.role = &shown;
	}
	META_PUT(&a, meta);
	reply_schema(r, &acl_role_answer_schema, &a);
}

static void
reply_roles(struct server *srv, const struct strs *ids, bool synthetic_links,
    const struct query_meta *meta, struct reply *r)
{
	struct acl_roles_answer a = { .roles.set = true };
	const struct acl_role *role;
	struct acl_role *copy;

	for (size_t i = 0; i < ids->n; i++) {
		if (!acl_id_fits(ids->item[i], "role", r))
			break;
		if ((role = store_acl_role(srv->store, ids->item[i])) == NULL)
			continue;
		copy = VEC_ADD(&a.roles);
		schema_copy(&acl_role_schema, copy, role);
		if (synthetic_links)
			templated_add_links(&role->templated, &copy->policies);
	}
	META_PUT(&a, meta);
	if (r->error == NULL)
		reply_schema(r, &acl_roles_answer_schema, &a);
	a.consistency_level = NULL;	/* borrowed */
	schema_clear(&acl_roles_answer_schema, &a);
}

static void
acl_role_batch_read_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_role_batch *req = arg;

	reply_roles(srv, &req->ids, false, meta, r);
}

struct listing {
	const char		*policy;	/* those linked to it; "": all */
	struct acl_roles_answer	 a;
};

static bool
list_role(const struct acl_role *role, void *arg)
{
	struct listing *l = arg;

	if (l->policy[0] == '\0' || acl_links_have(&role->policies, l->policy))
		*(struct acl_role *)VEC_ADD(&l->a.roles) = *role;
	return true;
}

static void
acl_role_list_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_role_list *req = arg;
	struct listing l = { .policy = str_or(req->policy, "") };

	store_each_acl_role(srv->store, list_role, &l);
	META_PUT(&l.a, meta);
	reply_schema(r, &acl_roles_answer_schema, &l.a);
	free(l.a.roles.item);
}

static bool
role_resolve_judge(struct server *srv, const struct acl *acl, const void *arg,
    struct reply *r)
{
	const struct acl_role_batch *req = arg;
	const struct acl_token *t;

	(void)acl;
	if ((t = known_token(srv, req->token, r)) == NULL)
		return false;
	for (size_t i = 0; i < req->ids.n; i++)
		if (!acl_links_have(&t->roles, req->ids.item[i]))
			return false;
	return true;
}

static void
acl_role_resolve_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_role_batch *req = arg;

	reply_roles(srv, &req->ids, true, meta, r);
}

/* ---- roles: writing ---- */

static bool
role_id_free(const struct server *srv, const char *id)
{
	return store_acl_role(srv->store, id) == NULL;
}

static void
role_create(struct server *srv, struct acl_role *role, struct reply *r)
{
	char id[37];

	if (store_acl_role_named(srv->store, role->name) != NULL) {
		reply_error(r, "Invalid Role: A Role with Name \"%s\" already "
		    "exists", role->name);
		return;
	}
	acl_id_make(srv, id, role_id_free);
	str_set(&role->id, id);
}

static void
role_update(struct server *srv, struct acl_role *role, struct reply *r)
{
	const struct acl_role *old;

	if (!uuid_valid(role->id))
		reply_error(r, "Role ID invalid UUID");
	else if ((old = store_acl_role(srv->store, role->id)) == NULL)
		reply_error(r, "cannot find role %s", role->id);
	else if (strcmp(old->name, role->name) != 0 &&
	    store_acl_role_named(srv->store, role->name) != NULL)
		reply_error(r, "Invalid Role: A role with name \"%s\" already "
		    "exists", role->name);
	else
		str_set(&role->id, old->id);	/* in its case */
}

static void
acl_role_set_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_role_set *req = arg;
	struct acl_role *role = &req->role;
	struct acl_roles_set e = {
		.roles = { .item = role, .n = 1, .set = true }
	};
	bool create = str_empty(role->id);

	if (str_empty(role->name))
		reply_error(r, "Invalid Role: no Name is set");
	else if (!acl_name_fits(role->name, ACL_ROLE_NAME_MAX))
		reply_error(r, "Invalid Role: invalid Name. " NAME_RULE);
	else if (create)
		role_create(srv, role, r);
	else
		role_update(srv, role, r);
	if (r->error != NULL ||
	    !acl_link_policies(srv, &role->policies, "role", r) ||
	    !acl_check_identities(&role->service_identities,
	    &role->node_identities, "role", false, r) ||
	    !templated_validate(&role->templated, false, r))
		return;
	acl_role_hash(role);
	store_entry_acl(entry, ENTRY_ACL_ROLES, &acl_roles_set_schema, &e);
}

static void
acl_role_delete_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_role_delete *req = arg;
	struct acl_roles_delete e = {
		.ids = { .item = &req->id, .n = 1, .set = true }
	};
	const struct acl_role *role;

	if (!acl_id_fits(req->id, "role", r))
		return;
	if ((role = store_acl_role(srv->store, req->id)) == NULL) {
		mp_str(&r->body, "");
		return;
	}
	store_entry_acl(entry, ENTRY_ACL_ROLES_DELETE, &acl_roles_delete_schema,
	    &e);
}

/* ---- how each is carried out ---- */

READ_METHOD(acl_policy_read, .enter = acl_enter)
TABLE_METHOD(acl_policy_batch_read, policies, .enter = acl_enter)
TABLE_METHOD(acl_policy_list, policies, .enter = acl_enter)
ANSWER_METHOD(acl_policy_resolve, .enter = enter_policy_resolve,
    .judge = policy_resolve_judge)
WRITE_METHOD(acl_policy_set, .enter = acl_enter_primary)
WRITE_METHOD(acl_policy_delete, .enter = acl_enter_primary)
READ_METHOD(acl_role_read, .enter = acl_enter)
TABLE_METHOD(acl_role_batch_read, roles, .enter = acl_enter)
TABLE_METHOD(acl_role_list, roles, .enter = acl_enter)
ANSWER_METHOD(acl_role_resolve, .enter = enter_role_resolve,
    .judge = role_resolve_judge)
WRITE_METHOD(acl_role_set, .enter = acl_enter_primary)
WRITE_METHOD(acl_role_delete, .enter = acl_enter_primary)
