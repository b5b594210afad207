/*
 * See store_acl_hash.h.  What is hashed are the texts of all fields that a user can
 * change, one after the other.
 */
#include "catalogd/server/store/store_acl_hash.h"

#include <string.h>

#include "catalogd/server/store/blake2b.h"
#include "common/base/util.h"
#include "common/base/buf.h"

static void
add(struct wbuf *w, const char *s)
{
	wb_bytes(w, str_or(s, ""), strlen(str_or(s, "")));
}

static void
add_strs(struct wbuf *w, const struct strs *s)
{
	for (size_t i = 0; i < s->n; i++)
		add(w, s->item[i]);
}

static void
add_links(struct wbuf *w, const struct acl_link_vec *v)
{
	for (size_t i = 0; i < v->n; i++)
		add(w, v->item[i].id);
}

static void
add_identities(struct wbuf *w, const struct acl_service_identity_vec *services,
    const struct acl_node_identity_vec *nodes)
{
	for (size_t i = 0; i < services->n; i++) {
		add(w, services->item[i].service);
		add_strs(w, &services->item[i].datacenters);
	}
	for (size_t i = 0; i < nodes->n; i++) {
		add(w, nodes->item[i].node);
		add(w, nodes->item[i].datacenter);
	}
}

static void
add_templated(struct wbuf *w, const struct acl_templated_vec *v)
{
	for (size_t i = 0; i < v->n; i++) {
		add(w, v->item[i].id);
		add(w, v->item[i].name);
		add(w, acl_templated_variable(&v->item[i]));
		add_strs(w, &v->item[i].datacenters);
	}
}

static void
finish(struct wbuf *w, struct bytes *hash)
{
	uint8_t	 out[BLAKE2B_LEN];

	blake2b(w->p, w->len, out);
	bytes_set(hash, out, sizeof(out));
	wb_free(w);
}

void
acl_token_hash(struct acl_token *t)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	add(&w, t->name);
	add(&w, t->description);
	add(&w, t->type);
	add(&w, t->rules);
	add(&w, t->local ? "local" : "global");
	add_links(&w, &t->policies);
	add_links(&w, &t->roles);
	add_identities(&w, &t->service_identities, &t->node_identities);
	add_templated(&w, &t->templated);
	finish(&w, &t->hash);
}

void
acl_policy_hash(struct acl_policy *p)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	add(&w, p->name);
	add(&w, p->description);
	add(&w, p->rules);
	add_strs(&w, &p->datacenters);
	finish(&w, &p->hash);
}

void
acl_role_hash(struct acl_role *r)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	add(&w, r->name);
	add(&w, r->description);
	add_links(&w, &r->policies);
	add_identities(&w, &r->service_identities, &r->node_identities);
	add_templated(&w, &r->templated);
	finish(&w, &r->hash);
}
