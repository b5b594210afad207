/*
 * See replicate_diff.h.
 */
#include "catalogd/server/acl/replicate_diff.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_acl_hash.h"
#include "common/base/util.h"

SCHEMA_DEFINE(follow_ask, FOLLOW_ASK)
SCHEMA_DEFINE(follow_row, FOLLOW_ROW)
SCHEMA_DEFINE(follow_list, FOLLOW_LIST)
SCHEMA_DEFINE(follow_things, FOLLOW_THINGS)

/* ---- rows ---- */

static int
row_cmp(const void *a, const void *b)
{
	const struct follow_row *x = a, *y = b;

	return strcmp(x->id, y->id);
}

static void
rows_sort(struct follow_row_vec *v)
{
	if (v->n > 1)
		qsort(v->item, v->n, sizeof(*v->item), row_cmp);
}

static struct follow_row *
row_find(const struct follow_row_vec *v, const char *id)
{
	struct follow_row key = { .id = (char *)(uintptr_t)id };

	return v->n == 0 ? NULL :
	    bsearch(&key, v->item, v->n, sizeof(*v->item), row_cmp);
}

static struct follow_row_vec *
rows_of(enum followed what, struct follow_list *l)
{
	return what == FOLLOW_POLICIES ? &l->policies :
	    what == FOLLOW_ROLES ? &l->roles : &l->tokens;
}

/* Legacy tokens have no accessor until the primary gives them one. */
void
follow_take(enum followed what, struct follow_list *l,
    struct follow_row_vec *rows)
{
	struct follow_row_vec *from = rows_of(what, l);
	struct follow_row *row;
	size_t n = 0;

	for (size_t i = 0; i < from->n; i++) {
		row = &from->item[i];
		if (what == FOLLOW_TOKENS)
			str_set(&row->id, row->accessor);
		if (str_empty(row->id))
			schema_clear(&follow_row_schema, row);
		else
			from->item[n++] = *row;
	}
	from->n = n;
	*rows = *from;
	memset(from, 0, sizeof(*from));
	rows_sort(rows);
}

/* These three return a row that borrows from the object. */
static struct follow_row
policy_row(const struct acl_policy *p)
{
	return (struct follow_row){
		.id = p->id, .name = p->name, .description = p->description,
		.datacenters = p->datacenters, .hash = p->hash
	};
}

static struct follow_row
role_row(const struct acl_role *r)
{
	return (struct follow_row){
		.id = r->id, .name = r->name, .description = r->description,
		.services = r->service_identities, .nodes = r->node_identities,
		.templated = r->templated, .hash = r->hash
	};
}

static struct follow_row
token_row(const struct acl_token *t)
{
	return (struct follow_row){
		.id = t->accessor, .created = t->created, .name = t->name,
		.description = t->description,
		.services = t->service_identities, .nodes = t->node_identities,
		.templated = t->templated, .hash = t->hash
	};
}

static bool
add_policy(const struct acl_policy *p, void *arg)
{
	struct follow_row_vec *v = arg;

	*(struct follow_row *)VEC_ADD(v) = policy_row(p);
	return true;
}

static bool
add_role(const struct acl_role *r, void *arg)
{
	struct follow_row_vec *v = arg;

	*(struct follow_row *)VEC_ADD(v) = role_row(r);
	return true;
}

static bool
add_token(const struct acl_token *t, void *arg)
{
	struct follow_row_vec *v = arg;

	if (!t->local && !str_empty(t->accessor))
		*(struct follow_row *)VEC_ADD(v) = token_row(t);
	return true;
}

static void
rows_here(enum followed what, const struct store *s, struct follow_row_vec *v)
{
	memset(v, 0, sizeof(*v));
	if (what == FOLLOW_POLICIES)
		store_each_acl_policy(s, add_policy, v);
	else if (what == FOLLOW_ROLES)
		store_each_acl_role(s, add_role, v);
	else
		store_each_acl_token(s, add_token, v);
	rows_sort(v);
}

static uint64_t
mix_text(uint64_t h, const char *s)
{
	s = str_or(s, "");
	return hash_bytes(s, strlen(s) + 1, h);
}

static uint64_t
mix_list(uint64_t h, const struct strs *l)
{
	for (size_t i = 0; i < l->n; i++)
		h = mix_text(h, l->item[i]);
	return hash_bytes(&l->n, sizeof(l->n), h);
}

/*
 * Consul's hash joins the fields without separators, so it misses an edit that
 * moves text from one field to the next.  This digest keeps them apart.  A list
 * lacks the rules, but those are equal if the hash and all other fields are.
 */
static uint64_t
fields_digest(const struct follow_row *r)
{
	const size_t counts[] = { r->services.n, r->nodes.n, r->templated.n };
	uint64_t h = hash_bytes(counts, sizeof(counts), 1);

	h = mix_text(mix_text(h, r->name), r->description);
	for (size_t i = 0; i < r->services.n; i++)
		h = mix_list(mix_text(h, r->services.item[i].service),
		    &r->services.item[i].datacenters);
	for (size_t i = 0; i < r->nodes.n; i++)
		h = mix_text(mix_text(h, r->nodes.item[i].node),
		    r->nodes.item[i].datacenter);
	for (size_t i = 0; i < r->templated.n; i++)
		h = mix_list(h, &r->templated.item[i].datacenters);
	return mix_list(h, &r->datacenters);
}

/*
 * A token's hash covers neither its secret nor its expiry, so only the creation
 * time shows that it was recreated.  A missing hash matches any.
 */
static bool
same(const struct follow_row *listed, const struct follow_row *stored)
{
	const struct bytes *a = &listed->hash, *b = &stored->hash;

	if (gotime_ns(&listed->created) != gotime_ns(&stored->created) ||
	    fields_digest(listed) != fields_digest(stored))
		return false;
	return a->n == 0 || (a->n == b->n && memcmp(a->p, b->p, a->n) == 0);
}

void
follow_compare(enum followed what, const struct store *s,
    const struct follow_row_vec *rows, struct strs *want, struct strs *gone)
{
	struct follow_row_vec here;
	size_t i = 0, j = 0;
	int c;

	rows_here(what, s, &here);
	while (i < rows->n || j < here.n) {
		c = i == rows->n ? 1 : j == here.n ? -1 :
		    row_cmp(&rows->item[i], &here.item[j]);
		if (c < 0 || (c == 0 && !same(&rows->item[i], &here.item[j])))
			strs_add(want, rows->item[i].id);
		if (c > 0)
			strs_add(gone, here.item[j].id);
		i += c <= 0;
		j += c >= 0;
	}
	free(here.item);
}

/* ---- things ---- */

static size_t
count(enum followed what, const struct follow_things *t)
{
	return what == FOLLOW_POLICIES ? t->policies.n :
	    what == FOLLOW_ROLES ? t->roles.n : t->tokens.n;
}

static struct follow_row
row_at(enum followed what, const struct follow_things *t, size_t i)
{
	return what == FOLLOW_POLICIES ? policy_row(&t->policies.item[i]) :
	    what == FOLLOW_ROLES ? role_row(&t->roles.item[i]) :
	    token_row(&t->tokens.item[i]);
}

void
follow_update(enum followed what, struct follow_row_vec *rows,
    const struct strs *asked, const struct follow_things *t)
{
	struct follow_row *row, fetched;
	size_t n = 0;

	/* An accessor is the mark of those that did not come. */
	for (size_t i = 0; i < rows->n; i++)
		str_set(&rows->item[i].accessor, NULL);
	for (size_t i = 0; i < asked->n; i++)
		if ((row = row_find(rows, asked->item[i])) != NULL)
			str_set(&row->accessor, "asked");
	for (size_t i = 0; i < count(what, t); i++) {
		fetched = row_at(what, t, i);
		if ((row = row_find(rows, str_or(fetched.id, ""))) == NULL)
			continue;
		schema_clear(&follow_row_schema, row);
		schema_copy(&follow_row_schema, row, &fetched);
	}
	for (size_t i = 0; i < rows->n; i++)
		if (rows->item[i].accessor == NULL)
			rows->item[n++] = rows->item[i];
		else
			schema_clear(&follow_row_schema, &rows->item[i]);
	rows->n = n;
}

bool
follow_has_links(const struct follow_things *t)
{
	size_t n = 0;

	for (size_t i = 0; i < t->roles.n; i++)
		n += t->roles.item[i].policies.n;
	for (size_t i = 0; i < t->tokens.n; i++)
		n += t->tokens.item[i].policies.n + t->tokens.item[i].roles.n;
	return n > 0;
}

void
follow_replaced(const struct store *s, const struct follow_things *t,
    struct strs *gone)
{
	const struct acl_token *fetched, *stored;

	for (size_t i = 0; i < t->tokens.n; i++) {
		fetched = &t->tokens.item[i];
		if (str_empty(fetched->accessor))
			continue;
		stored = store_acl_accessor(s, fetched->accessor);
		if (stored != NULL && !stored->local &&
		    strcmp(stored->secret, str_or(fetched->secret, "")) != 0)
			strs_add(gone, fetched->accessor);
	}
}

/* A holder that is not in the list is deleted, and must not be written back. */
static bool
must_yield(const struct follow_row_vec *rows, const char *holder,
    const char *taker)
{
	return strcasecmp(holder, str_or(taker, "")) != 0 &&
	    row_find(rows, holder) != NULL;
}

static void
set_temporary_name(char **name, const char *id)
{
	free(*name);
	xasprintf(name, "renamed-%s", id);
}

static void
free_policy_name(const struct store *s, const struct follow_row_vec *rows,
    const struct acl_policy *taker, struct acl_policy_vec *renamed)
{
	const struct acl_policy *holder;
	struct acl_policy *copy;

	holder = store_acl_policy_named(s, str_or(taker->name, ""));
	if (holder == NULL || !must_yield(rows, holder->id, taker->id))
		return;
	copy = VEC_ADD(renamed);
	schema_copy(&acl_policy_schema, copy, holder);
	set_temporary_name(&copy->name, copy->id);
	acl_policy_hash(copy);
}

static void
free_role_name(const struct store *s, const struct follow_row_vec *rows,
    const struct acl_role *taker, struct acl_role_vec *renamed)
{
	const struct acl_role *holder;
	struct acl_role *copy;

	holder = store_acl_role_named(s, str_or(taker->name, ""));
	if (holder == NULL || !must_yield(rows, holder->id, taker->id))
		return;
	copy = VEC_ADD(renamed);
	schema_copy(&acl_role_schema, copy, holder);
	set_temporary_name(&copy->name, copy->id);
	acl_role_hash(copy);
}

void
follow_free_names(const struct store *s, const struct follow_row_vec *rows,
    const struct follow_things *t, struct follow_things *renamed)
{
	for (size_t i = 0; i < t->policies.n; i++)
		free_policy_name(s, rows, &t->policies.item[i],
		    &renamed->policies);
	for (size_t i = 0; i < t->roles.n; i++)
		free_role_name(s, rows, &t->roles.item[i], &renamed->roles);
}

static size_t
size_at(enum followed what, const struct follow_things *t, size_t i)
{
	struct wbuf w;
	size_t n;

	wb_init(&w, 0);
	if (what == FOLLOW_POLICIES)
		schema_encode(&acl_policy_schema, &t->policies.item[i], &w);
	else if (what == FOLLOW_ROLES)
		schema_encode(&acl_role_schema, &t->roles.item[i], &w);
	else
		schema_encode(&acl_token_schema, &t->tokens.item[i], &w);
	n = w.len;
	wb_free(&w);
	return n;
}

/* Links may come before what they lead to. */
static void
encode(enum followed what, const struct follow_things *t, size_t at, size_t n,
    struct wbuf *entry)
{
	if (what == FOLLOW_POLICIES) {
		struct acl_policies_set e = {
			.policies = { t->policies.item + at, n, true }
		};
		store_entry_acl(entry, ENTRY_ACL_POLICIES,
		    &acl_policies_set_schema, &e);
	} else if (what == FOLLOW_ROLES) {
		struct acl_roles_set e = {
			.roles = { t->roles.item + at, n, true },
			.missing_links = true
		};
		store_entry_acl(entry, ENTRY_ACL_ROLES, &acl_roles_set_schema,
		    &e);
	} else {
		struct acl_tokens_set e = {
			.tokens = { t->tokens.item + at, n, true },
			.missing_links = true, .replicated = true
		};
		store_entry_acl(entry, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
		    &e);
	}
}

bool
follow_entry(enum followed what, const struct follow_things *t, size_t *at,
    size_t bytes, struct wbuf *entry)
{
	size_t end = *at, size = 0;

	while (end < count(what, t) && size < bytes)
		size += size_at(what, t, end++);
	if (end == *at)
		return false;
	encode(what, t, *at, end - *at, entry);
	*at = end;
	return true;
}

void
follow_entry_delete(enum followed what, char *const *ids, size_t n,
    struct wbuf *entry)
{
	struct strs l = { (char **)(uintptr_t)ids, n, true };
	struct acl_policies_delete policies = { .ids = l };
	struct acl_roles_delete roles = { .ids = l };
	struct acl_tokens_delete tokens = { .ids = l };

	if (what == FOLLOW_POLICIES)
		store_entry_acl(entry, ENTRY_ACL_POLICIES_DELETE,
		    &acl_policies_delete_schema, &policies);
	else if (what == FOLLOW_ROLES)
		store_entry_acl(entry, ENTRY_ACL_ROLES_DELETE,
		    &acl_roles_delete_schema, &roles);
	else
		store_entry_acl(entry, ENTRY_ACL_TOKENS_DELETE,
		    &acl_tokens_delete_schema, &tokens);
}
