/*
 * ACL.Token*, and how the first token is made.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/bootstrap_reset.h"
#include "catalogd/server/acl/templated.h"
#include "catalogd/server/acl/validate.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_acl_hash.h"
#include "catalogd/server/store/store_token_index.h"
#include "common/base/log.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"

/* ---- the first one ---- */

/* May there be a first token?  *given: the index that allows another one. */
static bool
bootstrap_allowed(struct server *srv, uint64_t *given, struct reply *r)
{
	uint64_t done = store_acl_reset_index(srv->store);

	*given = 0;
	if (done == 0)
		return true;
	if (!bootstrap_reset_await(srv, r))
		return false;
	if ((*given = bootstrap_reset_index(srv)) == 0)
		reply_error(r, ERR_ACL_BOOTSTRAPPED " (reset index: "
		    "%llu)", (unsigned long long)done);
	else if (*given != done)
		reply_error(r, "Invalid bootstrap reset index (specified %llu, "
		    "reset index: %llu)", (unsigned long long)*given,
		    (unsigned long long)done);
	return r->error == NULL;
}

/* Validates the secret that the caller chose, if it chose one. */
static bool
secret_fits(const struct server *srv, const char *secret, struct reply *r)
{
	if (str_empty(secret))
		return true;
	if (!uuid_valid(secret) ||
	    strncmp(secret, ACL_RESERVED, strlen(ACL_RESERVED)) == 0)
		reply_error(r, "Invalid Token: BootstrapSecret is not a valid "
		    "UUID, or is a reserved one");
	else if (!acl_token_id_free(srv, secret))
		reply_error(r, "Invalid Token: BootstrapSecret is already in "
		    "use");
	return r->error == NULL;
}

static void
bootstrap_entry(struct server *srv, char *chosen, uint64_t reset,
    struct wbuf *entry)
{
	char accessor[37], secret[37], policy[] = ACL_POLICY_MANAGEMENT;
	char text[] = "Bootstrap Token (Global Management)";
	char type[] = "management";	/* for the legacy API */
	struct acl_link link = { .id = policy };
	struct acl_bootstrap b = { .reset_index = reset };

	acl_id_make(srv, accessor, acl_token_id_free);
	acl_id_make(srv, secret, acl_token_id_free);
	b.token = (struct acl_token){
		.accessor = accessor, .description = text,
		.secret = str_empty(chosen) ? secret : chosen,
		.policies = { .item = &link, .n = 1, .set = true },
		.type = type, .created = gotime_of(ev_wall_ns())
	};
	acl_token_hash(&b.token);
	store_entry_acl(entry, ENTRY_ACL_BOOTSTRAP, &acl_bootstrap_schema, &b);
	free(b.token.hash.p);
}

static void
acl_bootstrap_tokens_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_bootstrap_request *req = arg;
	uint64_t given;

	if (!acl_primary(srv)) {
		reply_error(r, ERR_ACL_DISABLED);
		return;
	}
	if (bootstrap_allowed(srv, &given, r) &&
	    secret_fits(srv, req->secret, r)) {
		bootstrap_reset_remove(srv);
		bootstrap_entry(srv, req->secret, given, entry);
		r->author = xstrdup(given == 0 ? "the bootstrap" :
		    "the bootstrap, after a reset by " BOOTSTRAP_RESET_FILE);
	}
}

/* ---- reading ---- */

/* Servers without tokens of their own have them all from the primary. */
static bool
enter_tokens(struct server *srv, void *req, bool here, struct reply *r)
{
	(void)acl_enter(srv, req, here, r);
	return r->error == NULL && !acl_for_other_dc(srv, req) &&
	    !acl_local_tokens(srv) && acl_enter_primary(srv, req, here, r);
}

/* Returns NULL for an unknown or invalid ID. */
static const struct acl_token *
stored_token(const struct server *srv, const char *accessor)
{
	struct id_error e;

	return store_id_error(accessor, &e) != NULL ? NULL :
	    store_acl_accessor(srv->store, accessor);
}

/* A local token stays valid after token replication is turned off. */
static bool
has_local_token(const struct server *srv, const char *accessor)
{
	const struct acl_token *t = stored_token(srv, accessor);

	return t != NULL && t->local;
}

static bool
by_accessor(const struct acl_token_get *req)
{
	return strcmp(str_or(req->id_type, ""), "accessor") == 0;
}

static bool
enter_token_read(struct server *srv, void *arg, bool here, struct reply *r)
{
	const struct acl_token_get *req = arg;

	if (by_accessor(req) && has_local_token(srv, req->id))
		return acl_enter(srv, arg, here, r);
	return enter_tokens(srv, arg, here, r);
}

/* Who has a secret may read what belongs to it. */
static bool
token_read_judge(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct acl_token_get *get = req;

	(void)srv;
	return (!by_accessor(get) && !get->expanded) ||
	    may(acl, ACL_ACL, MAY_READ, "", r);
}

static void
tokens_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_index(srv->store)->acl_tokens;
	depends_on(d, WATCH_ACL_TOKENS, "");
}

/* A secret never names a watch, so an unknown one watches the table. */
void
acl_depends_on_secret(const struct server *srv, const char *secret,
    struct depends *d)
{
	const struct acl_token *t = store_acl_token(srv->store,
	    str_or(secret, ""));

	d->index = store_index(srv->store)->acl_tokens;
	depends_on(d, WATCH_ACL_TOKENS, t != NULL ? t->accessor : "");
}

static void
acl_token_read_depends(struct server *srv, const void *arg, struct depends *d)
{
	const struct acl_token_get *req = arg;
	uint64_t policies = store_index(srv->store)->acl_policies;
	uint64_t roles = store_index(srv->store)->acl_roles;

	if (req->check)
		tokens_depends(srv, req, d);
	else if (by_accessor(req)) {
		d->index = store_index(srv->store)->acl_tokens;
		depends_on(d, WATCH_ACL_TOKENS, req->id);
	} else
		acl_depends_on_secret(srv, req->id, d);
	if (!req->expanded && !req->check)
		return;
	depends_on(d, WATCH_ACL_POLICIES, "");
	depends_on(d, WATCH_ACL_ROLES, "");
	if (d->index < policies)
		d->index = policies;
	if (d->index < roles)
		d->index = roles;
}

static bool
sees_secrets(const struct reply *r)
{
	return r->acl != NULL && acl_allows(r->acl, ACL_ACL, MAY_WRITE, NULL);
}

/* Appends a copy of each linked policy that is not in the list yet. */
static void
expand_policies(const struct server *srv, const struct acl_link_vec *links,
    struct acl_policy_vec *out)
{
	const struct acl_policy *p;

	for (size_t i = 0; i < links->n; i++) {
		p = store_acl_policy(srv->store, links->item[i].id);
		if (p != NULL && acl_policies_find(out, p->id) == NULL)
			schema_copy(&acl_policy_schema, VEC_ADD(out), p);
	}
}

static void
expand(const struct server *srv, const struct acl_token *t,
    struct acl_token_answer *a)
{
	const struct acl_role *role;

	expand_policies(srv, &t->policies, &a->all_policies);
	for (size_t i = 0; i < t->roles.n; i++) {
		role = store_acl_role(srv->store, t->roles.item[i].id);
		if (role == NULL)
			continue;
		schema_copy(&acl_role_schema, VEC_ADD(&a->all_roles), role);
		expand_policies(srv, &role->policies, &a->all_policies);
	}
	templated_add_policies(srv, t, &a->all_policies);
	str_set(&a->default_policy,
	    srv->conf.acl.default_allow ? "allow" : "deny");
	str_set(&a->down_policy, srv->conf.acl.down_policy);
	str_set(&a->resolved_by, srv->agent.node_name);
}

/* Fills in a response, which owns everything that it gets. */
static void
show_token(const struct server *srv, const struct acl_token_get *req,
    const struct acl_token *t, bool secret, struct acl_token_answer *a)
{
	a->acl = xcalloc(1, sizeof(*a->acl));
	schema_copy(&acl_token_schema, a->acl, t);
	if (!secret) {
		str_set(&a->acl->secret, SECRET_HIDDEN);
		a->redacted = true;
	}
	if (req->expanded)
		expand(srv, t, a);
	else if (!by_accessor(req) && !req->as_stored)
		templated_add_links(&t->templated, &a->acl->policies);
}

/* A fingerprint covers the secret, so only its holder learns anything here. */
static void
check_cached(const struct server *srv, const struct acl_token_check_vec *cached,
    struct bytes *changed)
{
	const struct acl_token *t;
	uint8_t flags[ACL_CHECK_MAX];

	if (srv->rights == NULL || cached->n == 0 || cached->n > ACL_CHECK_MAX)
		return;
	for (size_t i = 0; i < cached->n; i++) {
		t = store_acl_accessor(srv->store,
		    str_or(cached->item[i].accessor, ""));
		flags[i] = t == NULL || rights_fingerprint(srv->rights, t) !=
		    cached->item[i].fingerprint;
	}
	bytes_set(changed, flags, cached->n);
}

static void
acl_token_read_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_token_get *req = arg;
	struct acl_token_answer a = { 0 };
	const struct acl_token *t;

	if (!by_accessor(req))
		t = store_acl_token(srv->store, str_or(req->id, ""));
	else if (acl_id_fits(req->id, "token", r))
		t = store_acl_accessor(srv->store, req->id);
	else
		return;
	if (t != NULL && !acl_expired(t))
		show_token(srv, req, t, !by_accessor(req) || sees_secrets(r),
		    &a);
	if (req->check)
		check_cached(srv, &req->cached, &a.changed);
	str_set(&a.source_dc, req->datacenter);
	META_PUT(&a, meta);
	reply_schema(r, &acl_token_answer_schema, &a);
	a.consistency_level = NULL;	/* borrowed */
	schema_clear(&acl_token_answer_schema, &a);
}

/* For other datacenters, which have expired ones until they are deleted. */
static void
acl_token_batch_read_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_token_batch *req = arg;
	struct acl_token_batch_answer a = { .tokens.set = true };
	char hidden[] = SECRET_HIDDEN;
	bool open = sees_secrets(r);
	const struct acl_token *t;
	struct acl_token *shown;

	for (size_t i = 0; i < req->accessors.n; i++) {
		if (!acl_id_fits(req->accessors.item[i], "token", r))
			break;
		t = store_acl_accessor(srv->store, req->accessors.item[i]);
		if (t == NULL)
			continue;
		shown = VEC_ADD(&a.tokens);
		*shown = *t;
		if (!open) {
			shown->secret = hidden;
			a.redacted = true;
		}
	}
	META_PUT(&a, meta);
	if (r->error == NULL)
		reply_schema(r, &acl_token_batch_answer_schema, &a);
	free(a.tokens.item);
}

struct listing {
	const struct acl_token_list	*req;
	struct acl_tokens_answer	 a;
	bool				 secrets;
};

/* Neither local nor global ones asked for: both. */
static bool
is_listed(const struct acl_token *t, const struct acl_token_list *req)
{
	if (req->local != req->global && t->local != req->local)
		return false;
	/* The index also has the links to a policy or role that is gone. */
	if (!str_empty(req->policy) && !acl_links_have(&t->policies, req->policy))
		return false;
	if (!str_empty(req->role) && !acl_links_have(&t->roles, req->role))
		return false;
	return !acl_expired(t);
}

static bool
list_token(const struct acl_token *t, void *arg)
{
	struct listing *l = arg;

	if (!is_listed(t, l->req))
		return true;
	*(struct acl_token_stub *)VEC_ADD(&l->a.tokens) =
	    (struct acl_token_stub){
		.accessor = t->accessor, .description = t->description,
		.secret = l->secrets ? t->secret : NULL,
		.name = t->name, .templated = t->templated,
		.policies = t->policies, .roles = t->roles,
		.service_identities = t->service_identities,
		.node_identities = t->node_identities, .local = t->local,
		.auth_method = t->auth_method, .expires = t->expires,
		.created = t->created, .hash = t->hash,
		.create_index = t->create_index,
		.modify_index = t->modify_index, .legacy = !str_empty(t->rules)
	};
	return true;
}

static void
acl_token_list_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct acl_token_list *req = arg;
	struct listing l = {
		.req = req, .a.tokens.set = true, .secrets = sees_secrets(r)
	};
	const char *const values[] = {
		[TOKEN_KEY_POLICY] = req->policy, [TOKEN_KEY_ROLE] = req->role,
		[TOKEN_KEY_METHOD] = req->auth_method,
		[TOKEN_KEY_SERVICE] = req->service
	};
	enum token_key key = 0;
	size_t filters = 0;

	for (enum token_key k = 0; k < NELEM(values); k++)
		if (!str_empty(values[k])) {
			key = k;
			filters++;
		}
	if (filters > 1) {
		reply_error(r, "can only filter by one of policy, role, or "
		    "methodName at a time");
		return;
	}
	if (filters == 0)
		store_each_acl_token(srv->store, list_token, &l);
	else
		store_each_acl_token_with(srv->store, key, values[key],
		    list_token, &l);
	META_PUT(&l.a, meta);
	reply_schema(r, &acl_tokens_answer_schema, &l.a);
	free(l.a.tokens.item);
}

/* The primary datacenter's list is not to have its own local tokens. */
static bool
list_only_global(struct acl_token_list *req)
{
	req->local = false;
	req->global = true;
	return true;
}

static bool
enter_token_list(struct server *srv, void *arg, bool here, struct reply *r)
{
	return enter_tokens(srv, arg, here, r) && list_only_global(arg);
}

static bool
list_at_primary(struct server *srv, void *arg, bool here, struct reply *r)
{
	return acl_enter_primary(srv, arg, here, r) && list_only_global(arg);
}

/* ---- writing ---- */

static bool
enter_token_set(struct server *srv, void *arg, bool here, struct reply *r)
{
	struct acl_token_set *req = arg;

	if (!req->acl.local)
		return acl_enter_primary(srv, arg, here, r);
	(void)acl_enter(srv, arg, here, r);
	if (r->error == NULL && !acl_for_other_dc(srv, arg) &&
	    !acl_local_tokens(srv))
		reply_error(r, "Local tokens are disabled");
	return false;
}

static void
acl_token_set_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_token_set *req = arg;
	bool create = req->create || str_empty(req->acl.accessor);

	token_write(srv, &req->acl, create ? TOKEN_CREATE : 0, entry, r);
}

/*
 * A token that another datacenter knows as well is the primary's, and so is one
 * that is not here: that one may be there.  Only the leader knows that.
 */
static bool
enter_token(struct server *srv, void *arg, const char *accessor, bool here,
    struct reply *r)
{
	const struct acl_token *t = stored_token(srv, accessor);
	struct id_error e;

	/* The other datacenter could not forward it a second time. */
	if (acl_for_other_dc(srv, arg) && t != NULL && !t->local)
		return acl_enter_primary(srv, arg, here, r);
	(void)acl_enter(srv, arg, here, r);
	if (r->error != NULL || !here || has_local_token(srv, accessor))
		return false;
	if (store_id_error(accessor, &e) != NULL ||
	    strcmp(accessor, ACL_TOKEN_ANONYMOUS) == 0)
		return enter_tokens(srv, arg, here, r);
	return !acl_primary(srv) && acl_enter_primary(srv, arg, here, r);
}

static bool
enter_token_clone(struct server *srv, void *arg, bool here, struct reply *r)
{
	struct acl_token_set *req = arg;

	return enter_token(srv, arg, req->acl.accessor, here, r);
}

static void
acl_token_clone_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_token_set *req = arg;
	const struct acl_token *t;
	struct acl_token shown, copy;

	if (!acl_id_fits(req->acl.accessor, "token", r))
		return;
	t = store_acl_accessor(srv->store, req->acl.accessor);
	if (t == NULL || acl_expired(t))
		reply_error(r, ERR_ACL_NOT_FOUND);
	else if (!str_empty(t->auth_method))
		reply_error(r, "Cannot clone a token created from an auth "
		    "method");
	else if (!str_empty(t->rules))
		reply_error(r, "Cannot clone a legacy ACL with this endpoint");
	if (r->error != NULL)
		return;
	shown = (struct acl_token){
		.description = str_empty(req->acl.description) ?
		    t->description : req->acl.description,
		.policies = t->policies, .roles = t->roles,
		.service_identities = t->service_identities,
		.node_identities = t->node_identities, .local = t->local,
		.templated = t->templated, .expires = t->expires
	};
	schema_copy(&acl_token_schema, &copy, &shown);
	token_write(srv, &copy, TOKEN_CREATE, entry, r);
	schema_clear(&acl_token_schema, &copy);
}

static bool
enter_token_delete(struct server *srv, void *arg, bool here, struct reply *r)
{
	struct acl_token_delete *req = arg;

	return enter_token(srv, arg, req->id, here, r);
}

static void
acl_token_delete_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct acl_token_delete *req = arg;
	struct acl_tokens_delete e = {
		.ids = { .item = &req->id, .n = 1, .set = true }
	};
	const struct acl_token *t;

	if (!uuid_valid(req->id))
		reply_error(r, "Accessor ID is missing or an invalid UUID");
	else if (strcmp(req->id, ACL_TOKEN_ANONYMOUS) == 0)
		reply_error(r, "Delete operation not permitted on the anonymous "
		    "token");
	else if ((t = store_acl_accessor(srv->store, req->id)) == NULL)
		mp_str(&r->body, "");
	else if (strcmp(t->secret, str_or(req->token, "")) == 0)
		reply_error(r, "Deletion of the request's authorization token "
		    "is not permitted");
	else
		store_entry_acl(entry, ENTRY_ACL_TOKENS_DELETE,
		    &acl_tokens_delete_schema, &e);
}

/* ---- how each is carried out ---- */

WRITE_METHOD(acl_bootstrap_tokens, .enter = acl_enter)
WRITE_METHOD(acl_token_set, .enter = enter_token_set)
WRITE_METHOD(acl_token_clone, .enter = enter_token_clone,
    .returned = acl_enter_primary)
WRITE_METHOD(acl_token_delete, .enter = enter_token_delete,
    .returned = acl_enter_primary)
READ_METHOD(acl_token_read, .enter = enter_token_read,
    .returned = acl_enter_primary, .judge = token_read_judge)
TABLE_METHOD(acl_token_list, tokens, .enter = enter_token_list,
    .returned = list_at_primary)
TABLE_METHOD(acl_token_batch_read, tokens, .enter = enter_tokens)
