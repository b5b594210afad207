/*
 * Writing tokens, those of before Consul 1.4 among them.  What is refused, and
 * in which words, is as in Consul.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/acl/acl.h"
#include "common/codec/msgpack.h"
#include "catalogd/server/store/store_acl_hash.h"
#include "common/base/util.h"
#include "common/types/errors.h"

/* How tokens are set. */
struct how {
	uint64_t	 index;
	bool		 cas;		/* only what has not changed since */
	bool		 missing;	/* links may lead nowhere */
	bool		 no_empty;	/* it must have some right */
	bool		 replicated;
	bool		 old;		/* of before Consul 1.4 */
};

char *
acl_links_resolve(const struct store *s, struct acl_link_vec *v,
    enum acl_kind to, const char *of, bool missing, size_t *nvalid)
{
	const struct acl_row	*row;
	char			*err;

	for (size_t i = 0; i < v->n; i++) {
		if (str_empty(v->item[i].id)) {
			xasprintf(&err, "Encountered a %s with %s linked by "
			    "Name in the state store", of,
			    to == ACL_POLICIES ? "policies" : "roles");
			return err;
		}
		if ((row = acl_find(s, to, v->item[i].id)) != NULL) {
			str_set(&v->item[i].name, row->name);
			(*nvalid)++;
		} else if (!missing) {
			xasprintf(&err, "No such %s with ID: %s",
			    to == ACL_POLICIES ? "policy" : "role",
			    v->item[i].id);
			return err;
		}
	}
	return NULL;
}

bool
acl_token_is_new(const struct acl_token *t)
{
	return t->policies.n > 0 || t->roles.n > 0 ||
	    t->service_identities.n > 0 || t->node_identities.n > 0 ||
	    t->templated.n > 0 || str_empty(t->type) || t->expires.sec != 0 ||
	    t->lasts != 0;
}

/* Does somebody's write since that index forbid this one? */
static bool
is_late(const struct acl_token *t, const struct acl_token *was)
{
	return was == NULL ? t->modify_index != 0 :
	    t->modify_index != was->modify_index;
}

static char *
check_keys(const struct store *s, const struct acl_token *t,
    const struct acl_token *was, const struct how *h)
{
	const struct acl_row	*row;

	if (h->old && was != NULL && acl_token_is_new(was))
		return xstrdup("failed inserting acl token: cannot use legacy "
		    "endpoint to modify a non-legacy token");
	if (was != NULL && !str_empty(was->accessor) &&
	    strcmp(str_or(t->accessor, ""), was->accessor) != 0)
		return xstrdup("The ACL Token AccessorID field is immutable");
	/* Two writers may have been told that it is free. */
	row = acl_find_name(s, ACL_TOKENS, t->accessor);
	if (row != NULL && row->obj != was)
		return xstrdup("Invalid Token: AccessorID is already in use");
	return NULL;
}

static char *
check_links(const struct store *s, struct acl_token *t, const struct how *h)
{
	char	*err;
	size_t	 n = 0;

	if ((err = acl_links_resolve(s, &t->policies, ACL_POLICIES, "Token",
	    h->missing, &n)) != NULL ||
	    (err = acl_links_resolve(s, &t->roles, ACL_ROLES, "Token",
	    h->missing, &n)) != NULL)
		return err;
	if (!str_empty(t->auth_method) && !h->replicated &&
	    acl_find(s, ACL_AUTH_METHODS, t->auth_method) == NULL) {
		xasprintf(&err, "No such auth method with Name: %s",
		    t->auth_method);
		return err;
	}
	if ((err = acl_identities_check("Token", &t->service_identities,
	    &t->node_identities)) != NULL)
		return err;
	if (h->no_empty && n == 0 && t->service_identities.n == 0 &&
	    t->node_identities.n == 0 && t->templated.n == 0)
		return xstrdup("Token has no privileges");
	return NULL;
}

static char *
set(struct store *s, struct acl_token *t, const struct how *h)
{
	const struct acl_row	*row;
	const struct acl_token	*was;
	char			*err;

	if (str_empty(t->secret))
		return xstrdup("Missing ACL Token SecretID");
	if (!h->old && str_empty(t->accessor))
		return xstrdup("Missing ACL Token AccessorID");
	if (h->replicated && t->local)
		return xstrdup("Cannot replicate local tokens");
	row = acl_find(s, ACL_TOKENS, t->secret);
	was = row != NULL ? row->obj : NULL;
	if (h->cas && is_late(t, was))
		return NULL;
	if (h->old && was != NULL)
		str_set(&t->accessor, was->accessor);
	if ((err = check_keys(s, t, was, h)) != NULL ||
	    (err = check_links(s, t, h)) != NULL)
		return err;
	t->create_index = was != NULL ? was->create_index : h->index;
	t->modify_index = h->index;
	if (t->hash.n == 0)
		acl_token_hash(t);
	acl_put(s, ACL_TOKENS, t);
	return NULL;
}

char *
acl_tokens_set(struct store *s, uint64_t index, struct acl_tokens_set *e)
{
	const struct how	 h = { .index = index, .cas = e->cas,
				    .missing = e->missing_links,
				    .no_empty = e->no_empty,
				    .replicated = e->replicated };
	char			*err = NULL;

	for (size_t i = 0; i < e->tokens.n && err == NULL; i++)
		err = set(s, &e->tokens.item[i], &h);
	return err;
}

static char *
remove_token(struct store *s, struct acl_row *row)
{
	if (row == NULL)
		return NULL;
	if (strcmp(row->name, ACL_TOKEN_ANONYMOUS) == 0)
		return xstrdup("Deletion of the builtin anonymous token is not "
		    "permitted");
	acl_remove(s, row);
	return NULL;
}

char *
acl_tokens_delete(struct store *s, const struct acl_tokens_delete *e)
{
	char	*err = NULL;

	for (size_t i = 0; i < e->ids.n && err == NULL; i++)
		err = remove_token(s, acl_find_name(s, ACL_TOKENS,
		    e->ids.item[i]));
	return err;
}

/* ---- the first token ---- */

static bool
links_management(const struct acl_link_vec *policies)
{
	for (size_t i = 0; i < policies->n; i++)
		if (strcmp(str_or(policies->item[i].id, ""),
		    ACL_POLICY_MANAGEMENT) == 0)
			return true;
	return false;
}

static bool
is_management(const struct store *s, const struct acl_token *t)
{
	const struct acl_role	*role;

	for (size_t i = 0; i < t->roles.n; i++) {
		role = store_acl_role(s, str_or(t->roles.item[i].id, ""));
		if (role != NULL && links_management(&role->policies))
			return true;
	}
	return links_management(&t->policies) ||
	    strcmp(str_or(t->type, ""), "management") == 0;
}

struct manager_search {
	const struct store	*store;
	uint64_t		 index;	/* of the oldest one so far, or 0 */
};

static bool
note_manager(const struct acl_token *t, void *arg)
{
	struct manager_search	*x = arg;
	uint64_t		 index = t->create_index;

	if (is_management(x->store, t) && (x->index == 0 || index < x->index))
		x->index = index != 0 ? index : 1;
	return true;
}

uint64_t
store_acl_reset_index(const struct store *s)
{
	struct manager_search	 x = { s, s->index.acl_bootstrap };

	if (x.index == 0)
		store_each_acl_token(s, note_manager, &x);
	return x.index;
}

static char *
bootstrap(struct store *s, struct acl_token *t, uint64_t reset,
    const struct how *h)
{
	char	*err, *why;

	if (s->index.acl_bootstrap != 0 && reset == 0)
		return xstrdup(ERR_ACL_BOOTSTRAPPED);
	if (s->index.acl_bootstrap != 0 && reset != s->index.acl_bootstrap)
		return xstrdup("Invalid ACL bootstrap reset index");
	if ((why = set(s, t, h)) != NULL) {
		xasprintf(&err, "failed inserting bootstrap token: %s", why);
		free(why);
		return err;
	}
	s->index.acl_bootstrap = h->index;
	return NULL;
}

char *
acl_bootstrap(struct store *s, uint64_t index, struct acl_bootstrap *e)
{
	const struct how	 h = { .index = index };

	return bootstrap(s, &e->token, e->reset_index, &h);
}

/* ---- legacy ---- */

struct acl_token
acl_token_of_old(struct old_acl *o)
{
	struct acl_token	 t = { .secret = o->id, .description = o->name,
				    .type = o->type, .rules = o->rules,
				    .create_index = o->create_index,
				    .modify_index = o->modify_index };

	memset(o, 0, sizeof(*o));
	return t;
}

char *
acl_old(struct store *s, uint64_t index, struct old_acl_set *e,
    struct store_answer *a)
{
	const struct how	 h = { .index = index, .old = true };
	const char		*op = str_or(e->op, "");
	struct acl_token	 t;
	char			*err;

	if (strcmp(op, "bootstrap-init") == 0) {
		mp_bool(&a->body, s->index.acl_bootstrap == 0);
		return NULL;
	}
	if (strcmp(op, "delete") == 0) {
		mp_str(&a->body, "");
		return remove_token(s, acl_find(s, ACL_TOKENS, e->acl.id));
	}
	if (strcmp(op, "set") != 0 && strcmp(op, "force-set") != 0 &&
	    strcmp(op, "bootstrap-now") != 0) {
		xasprintf(&err, "Invalid ACL operation '%s'", op);
		return err;
	}
	e->acl.create_index = e->acl.modify_index = index;
	if (*op == 'b')
		schema_encode(&old_acl_schema, &e->acl, &a->body);
	else
		mp_str(&a->body, str_or(e->acl.id, ""));
	t = acl_token_of_old(&e->acl);
	err = *op == 'b' ? bootstrap(s, &t, 0, &h) : set(s, &t, &h);
	schema_clear(&acl_token_schema, &t);
	return err;
}
