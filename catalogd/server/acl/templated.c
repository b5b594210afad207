/*
 * Validation of templated policies, and their synthetic policies.  See
 * templated.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/templated.h"
#include "catalogd/server/store/store_acl_hash.h"
#include "common/base/digest.h"

/* Per token or role.  It bounds the search for duplicates. */
#define TEMPLATED_MAX	256

static void
validate_one(struct acl_templated *p, bool local, struct reply *r)
{
	const struct acl_template *t = acl_template_find(p->name);
	const char *why;

	if (t == NULL) {
		reply_error(r, "no such ACL templated policy with Name \"%s\"",
		    str_or(p->name, ""));
		return;
	}
	if (local && p->datacenters.n > 0)
		why = "a local token cannot have a list of datacenters";
	else
		why = acl_template_check(t, acl_templated_variable(p));
	if (why != NULL)
		reply_error(r, "invalid templated policy \"%s\": %s", t->name,
		    why);
	str_set(&p->id, t->id);
}

static void
remove_duplicates(struct acl_templated_vec *v)
{
	size_t kept = 0, j;

	for (size_t i = 0; i < v->n; i++) {
		for (j = 0; j < kept; j++)
			if (schema_equal(&acl_templated_schema, &v->item[j],
			    &v->item[i]))
				break;
		if (j == kept)
			v->item[kept++] = v->item[i];
		else
			schema_clear(&acl_templated_schema, &v->item[i]);
	}
	v->n = kept;
	v->set = kept > 0;
}

bool
templated_validate(struct acl_templated_vec *v, bool local, struct reply *r)
{
	if (v->n > TEMPLATED_MAX)
		reply_error(r, "too many templated policies (limit: %d)",
		    TEMPLATED_MAX);
	for (size_t i = 0; i < v->n && r->error == NULL; i++)
		validate_one(&v->item[i], local, r);
	if (r->error != NULL)
		return false;
	remove_duplicates(v);
	return true;
}

/* Returns a UUID that differs for any two entries that grant differently. */
static char *
synthetic_id(const struct acl_templated *p)
{
	uint8_t hash[DIGEST_SHA256_LEN];
	char hex[2 * DIGEST_SHA256_LEN + 1], *id;
	struct wbuf w;

	wb_init(&w, 0);
	schema_encode(&acl_templated_schema, p, &w);
	digest_sha256(w.p, w.len, hash);
	wb_free(&w);
	hex_encode(hash, sizeof(hash), hex);
	xasprintf(&id, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
	    hex + 16, hex + 20);
	return id;
}

void
templated_add_links(const struct acl_templated_vec *v,
    struct acl_link_vec *links)
{
	struct acl_link *link;

	for (size_t i = 0; i < v->n; i++) {
		if (acl_template_find(v->item[i].name) == NULL)
			continue;
		link = VEC_ADD(links);
		link->id = synthetic_id(&v->item[i]);
		link->name = xstrdup(v->item[i].name);
	}
}

/*
 * A token from Consul can have any text in its variable.  Another agent parses
 * the synthetic policy, so only a plain name gets into it.
 */
static const char *
plain_variable(const struct acl_templated *p)
{
	const char *variable = str_or(acl_templated_variable(p), "");

	return acl_node_identity_fits(variable) ? variable : NULL;
}

static void
add_policies(const struct acl_templated_vec *v, struct acl_policy_vec *out)
{
	const struct acl_template *t;
	struct acl_policy *p;

	for (size_t i = 0; i < v->n; i++) {
		if ((t = acl_template_find(v->item[i].name)) == NULL)
			continue;
		p = VEC_ADD(out);
		p->id = synthetic_id(&v->item[i]);
		p->name = xstrdup(t->name);
		p->description = xstrdup(t->description);
		p->rules = acl_template_text(t, plain_variable(&v->item[i]));
		strs_copy(&p->datacenters, &v->item[i].datacenters);
		acl_policy_hash(p);
	}
}

void
templated_add_policies(const struct server *srv, const struct acl_token *t,
    struct acl_policy_vec *out)
{
	const struct acl_role *role;

	add_policies(&t->templated, out);
	for (size_t i = 0; i < t->roles.n; i++) {
		role = store_acl_role(srv->store, t->roles.item[i].id);
		if (role != NULL)
			add_policies(&role->templated, out);
	}
}
