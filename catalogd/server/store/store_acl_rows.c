/*
 * The rows of access control: where they are found, and what one entry does to
 * them, to be kept or undone as a whole.
 *
 * Policies and roles are linked to by their ids.  A link is stored as it came;
 * whoever reads sees it with the present name, and not at all while there is
 * nothing at its end.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/digest.h"
#include "common/base/progress.h"
#include "common/base/util.h"

static struct schema *const schemas[ACL_KINDS] = {
	[ACL_TOKENS] = &acl_token_schema,
	[ACL_POLICIES] = &acl_policy_schema,
	[ACL_ROLES] = &acl_role_schema,
	[ACL_BINDING_RULES] = &acl_binding_rule_schema,
	[ACL_AUTH_METHODS] = &acl_auth_method_schema,
};

struct schema *
acl_schema(enum acl_kind kind)
{
	return schemas[kind];
}

/* ---- order ---- */

/* The case of letters matters in secrets alone. */
static int
row_cmp(struct acl_row *a, struct acl_row *b)
{
	return a->kind == ACL_TOKENS ? strcmp(a->id, b->id) :
	    strcasecmp(a->id, b->id);
}

static int
name_cmp(struct acl_row *a, struct acl_row *b)
{
	int	 c = strcasecmp(a->name, b->name);

	return c != 0 ? c : row_cmp(a, b);
}

static int
secret_cmp(struct acl_token_row *a, struct acl_token_row *b)
{
	return memcmp(a->digest, b->digest, sizeof(a->digest));
}

#define ORDER(a, b)	((a) < (b) ? -1 : (a) > (b))

static int
expiry_cmp(struct acl_token_row *a, struct acl_token_row *b)
{
	const struct gotime	*ta = &a->t.expires, *tb = &b->t.expires;
	int			 c = ORDER(a->t.local, b->t.local);

	if (c == 0)
		c = ORDER(ta->sec, tb->sec);
	if (c == 0)
		c = ORDER(ta->nsec, tb->nsec);
	return c != 0 ? c : secret_cmp(a, b);
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
#define TREE static __attribute__((unused))
RB_GENERATE_INTERNAL(acl_tree, acl_row, entry, row_cmp, TREE)
RB_GENERATE_INTERNAL(acl_name_tree, acl_row, name_entry, name_cmp, TREE)
RB_GENERATE_INTERNAL(acl_secret_tree, acl_token_row, secret_entry, secret_cmp,
    TREE)
RB_GENERATE_INTERNAL(acl_expiry_tree, acl_token_row, expiry_entry, expiry_cmp,
    TREE)

static struct acl_token_row *
token_row(struct acl_row *row)
{
	return (struct acl_token_row *)(void *)row;
}

/* The macros want heads that are not const. */
static struct acl_tables *
tables(const struct store *s)
{
	return (struct acl_tables *)(uintptr_t)&s->acl;
}

/* ---- finding ---- */

static void
digest(const char *secret, uint8_t out[32])
{
	digest_sha256(secret, strlen(secret), out);
}

struct acl_row *
acl_find(const struct store *s, enum acl_kind kind, const char *id)
{
	struct acl_token_row	 secret, *t;
	struct acl_row		 want;

	if (kind == ACL_TOKENS) {
		digest(str_or(id, ""), secret.digest);
		t = RB_FIND(acl_secret_tree, &tables(s)->secrets, &secret);
		return t != NULL ? &t->row : NULL;
	}
	want.kind = kind;
	want.id = str_or(id, "");
	return RB_FIND(acl_tree, &tables(s)->rows[kind], &want);
}

struct acl_row *
acl_find_name(const struct store *s, enum acl_kind kind, const char *name)
{
	struct acl_row	 want, *row;

	if (str_empty(name))
		return NULL;
	want.kind = kind;
	want.id = "";
	want.name = name;
	row = RB_NFIND(acl_name_tree, &tables(s)->names[kind], &want);
	return row != NULL && strcasecmp(row->name, name) == 0 ? row : NULL;
}

/* ---- links ---- */

/* An object's links to policies, or to roles; NULL: it has no such links. */
static struct acl_link_vec *
links_of(enum acl_kind kind, void *obj, enum acl_kind to)
{
	struct acl_token	*t = obj;
	struct acl_role		*r = obj;

	if (kind == ACL_TOKENS)
		return to == ACL_POLICIES ? &t->policies : &t->roles;
	return kind == ACL_ROLES && to == ACL_POLICIES ? &r->policies : NULL;
}

static void
links_clear(struct acl_link_vec *v)
{
	for (size_t i = 0; i < v->n; i++)
		schema_clear(&acl_link_schema, &v->item[i]);
	free(v->item);
	memset(v, 0, sizeof(*v));
}

static bool
links_right(const struct store *s, const struct acl_link_vec *v,
    enum acl_kind to)
{
	const struct acl_row	*row;

	for (size_t i = 0; i < v->n; i++)
		if ((row = acl_find(s, to, v->item[i].id)) == NULL ||
		    strcmp(row->name, str_or(v->item[i].name, "")) != 0)
			return false;
	return true;
}

static struct acl_link_vec
links_now(const struct store *s, const struct acl_link_vec *v,
    enum acl_kind to)
{
	struct acl_link_vec	 now = { .set = true };
	const struct acl_row	*row;
	struct acl_link		*l;

	for (size_t i = 0; i < v->n; i++) {
		if ((row = acl_find(s, to, v->item[i].id)) == NULL)
			continue;
		l = VEC_ADD(&now);
		l->id = xstrdup(v->item[i].id);
		l->name = xstrdup(row->name);
	}
	return now;
}

static void
shown_free(struct acl_row *row)
{
	struct acl_link_vec	*v;

	if (row->shown == NULL)
		return;
	for (enum acl_kind to = ACL_POLICIES; to <= ACL_ROLES; to++)
		if ((v = links_of(row->kind, row->shown, to)) != NULL &&
		    v->item != links_of(row->kind, row->obj, to)->item)
			links_clear(v);
	free(row->shown);
	row->shown = NULL;
}

const void *
acl_view(const struct store *s, struct acl_row *row)
{
	const struct acl_link_vec	*v;
	size_t				 size = schemas[row->kind]->size;

	if (row->seen == s->acl.links)
		return row->shown != NULL ? row->shown : row->obj;
	row->seen = s->acl.links;
	shown_free(row);
	for (enum acl_kind to = ACL_POLICIES; to <= ACL_ROLES; to++) {
		v = links_of(row->kind, row->obj, to);
		if (v == NULL || links_right(s, v, to))
			continue;
		if (row->shown == NULL)
			row->shown = memcpy(xmalloc(size), row->obj, size);
		*links_of(row->kind, row->shown, to) = links_now(s, v, to);
	}
	return row->shown != NULL ? row->shown : row->obj;
}

void
acl_encode(const struct store *s, struct acl_row *row, struct wbuf *w)
{
	schema_encode(schemas[row->kind], acl_view(s, row), w);
}

/* ---- rows ---- */

static void
row_name(struct acl_row *row)
{
	const struct acl_token		*t = row->obj;
	const struct acl_policy		*p = row->obj;
	const struct acl_role		*r = row->obj;
	const struct acl_binding_rule	*b = row->obj;
	const struct acl_auth_method	*m = row->obj;

	row->name = "";
	switch (row->kind) {
	case ACL_TOKENS:
		row->id = str_or(t->secret, "");
		row->name = str_or(t->accessor, "");
		break;
	case ACL_POLICIES:
		row->id = str_or(p->id, "");
		row->name = str_or(p->name, "");
		break;
	case ACL_ROLES:
		row->id = str_or(r->id, "");
		row->name = str_or(r->name, "");
		break;
	case ACL_BINDING_RULES:
		row->id = str_or(b->id, "");
		break;
	case ACL_AUTH_METHODS:
		row->id = str_or(m->name, "");
		break;
	case ACL_KINDS:
		break;
	}
}

static struct acl_row *
row_new(enum acl_kind kind, void *obj)
{
	size_t			 size = schemas[kind]->size;
	struct acl_token_row	*t;
	struct acl_row		*row;

	if (kind == ACL_TOKENS) {
		t = xcalloc(1, sizeof(*t));
		row = &t->row;
		row->obj = &t->t;
		digest(str_or(((struct acl_token *)obj)->secret, ""),
		    t->digest);
	} else {
		row = xcalloc(1, sizeof(*row) + size);
		row->obj = row + 1;
	}
	row->kind = kind;
	memcpy(row->obj, obj, size);
	memset(obj, 0, size);
	row_name(row);
	return row;
}

static void
row_free(struct acl_row *row)
{
	if (row == NULL)
		return;
	shown_free(row);
	schema_clear(schemas[row->kind], row->obj);
	free(row);
}

static bool
expires(const struct acl_token *t)
{
	return t->expires.sec != 0 || t->expires.nsec != 0;
}

static void
row_link(struct store *s, struct acl_row *row)
{
	struct acl_token_row	*t = token_row(row);

	RB_INSERT(acl_tree, &s->acl.rows[row->kind], row);
	RB_INSERT(acl_name_tree, &s->acl.names[row->kind], row);
	if (row->kind != ACL_TOKENS)
		return;
	RB_INSERT(acl_secret_tree, &s->acl.secrets, t);
	if (expires(&t->t))
		RB_INSERT(acl_expiry_tree, &s->acl.expiring, t);
	token_index_add(s, t);
}

static void
row_unlink(struct store *s, struct acl_row *row)
{
	struct acl_token_row	*t = token_row(row);

	RB_REMOVE(acl_tree, &s->acl.rows[row->kind], row);
	RB_REMOVE(acl_name_tree, &s->acl.names[row->kind], row);
	if (row->kind != ACL_TOKENS)
		return;
	RB_REMOVE(acl_secret_tree, &s->acl.secrets, t);
	if (expires(&t->t))
		RB_REMOVE(acl_expiry_tree, &s->acl.expiring, t);
	token_index_remove(s, t);
}

/* ---- steps ---- */

/* Of all stores of this process, so that none has a number of another. */
static uint64_t
next_number(void)
{
	static uint64_t	 last;

	return ++last;
}

static void
step(struct store *s, struct acl_row *gone, struct acl_row *came)
{
	struct acl_step	*x = VEC_ADD(&s->acl.steps);

	progress();
	x->gone = gone;
	x->came = came;
	if (gone != NULL)
		row_unlink(s, gone);
	if (came != NULL)
		row_link(s, came);
	s->acl.links = next_number();
}

void
acl_put(struct store *s, enum acl_kind kind, void *obj)
{
	struct acl_row	*row = row_new(kind, obj);

	step(s, acl_find(s, kind, row->id), row);
}

void
acl_remove(struct store *s, struct acl_row *row)
{
	step(s, row, NULL);
}

static bool
is_of_method(const struct acl_row *row, const char *method, bool local)
{
	const struct acl_token		*t = row->obj;
	const struct acl_binding_rule	*r = row->obj;

	return row->kind == ACL_TOKENS ? t->local == local &&
	    strcmp(str_or(t->auth_method, ""), method) == 0 :
	    strcasecmp(str_or(r->auth_method, ""), method) == 0;
}

void
acl_remove_of_method(struct store *s, enum acl_kind kind, const char *method,
    bool local)
{
	struct acl_row	*row, *next;

	for (row = RB_MIN(acl_tree, &s->acl.rows[kind]); row != NULL;
	    row = next) {
		next = RB_NEXT(acl_tree, NULL, row);
		if (is_of_method(row, method, local))
			acl_remove(s, row);
	}
}

static void
steps_clear(struct store *s)
{
	free(s->acl.steps.item);
	memset(&s->acl.steps, 0, sizeof(s->acl.steps));
}

void
acl_undo(struct store *s)
{
	struct acl_step	*x;

	while (s->acl.steps.n > 0) {
		x = &s->acl.steps.item[--s->acl.steps.n];
		if (x->came != NULL)
			row_unlink(s, x->came);
		if (x->gone != NULL)
			row_link(s, x->gone);
		row_free(x->came);
	}
	steps_clear(s);
	s->acl.links = next_number();
}

#define COPY_LABELS(to, from) do {					\
	(to).description = (from)->description;				\
	(to).hash = (from)->hash;					\
	(to).modify_index = (from)->modify_index;			\
} while (0)

/* Returns true if a step replaces a row and changes only its labels. */
static bool
grants_the_same(const struct acl_step *x)
{
	union {
		struct acl_token	 token;
		struct acl_policy	 policy;
		struct acl_role		 role;
	} copy, *old;

	if (x->gone == NULL || x->came == NULL)
		return false;
	old = x->gone->obj;
	memcpy(&copy, x->came->obj, schemas[x->came->kind]->size);
	if (x->came->kind == ACL_TOKENS)
		COPY_LABELS(copy.token, &old->token);
	else if (x->came->kind == ACL_POLICIES) {
		COPY_LABELS(copy.policy, &old->policy);
		copy.policy.name = old->policy.name;
	} else {
		COPY_LABELS(copy.role, &old->role);
		copy.role.name = old->role.name;
	}
	return schema_equal(schemas[x->came->kind], &copy, old);
}

/* Reports one side of a step.  A token's ID is its secret, and stays out. */
static void
report_row(const struct acl_step *x, const struct acl_row *row,
    struct changes *ch)
{
	static const enum watch_kind	 watches[ACL_KINDS] = {
		WATCH_ACL_TOKENS, WATCH_ACL_POLICIES, WATCH_ACL_ROLES,
		WATCH_ACL_BINDING_RULES, WATCH_ACL_AUTH_METHODS
	};
	const char			*id;

	if (row == NULL)
		return;
	id = row->kind == ACL_TOKENS ? row->name : row->id;
	changes_add(ch, watches[row->kind], "");
	changes_add(ch, watches[row->kind], id);
	changes_add(ch, watches[row->kind], row->name);
	if (row->kind <= ACL_ROLES && !grants_the_same(x))
		changes_add(ch, WATCH_PERMISSIONS, id);
}

void
acl_commit(struct store *s, uint64_t index, struct changes *ch)
{
	uint64_t	*const at[ACL_KINDS] = {
		&s->index.acl_tokens, &s->index.acl_policies,
		&s->index.acl_roles, &s->index.acl_binding_rules,
		&s->index.acl_auth_methods
	};
	const struct acl_step	*x;
	enum acl_kind		 kind;

	if (s->acl.steps.n == 0)
		return;
	for (size_t i = 0; i < s->acl.steps.n; i++) {
		x = &s->acl.steps.item[i];
		kind = (x->came != NULL ? x->came : x->gone)->kind;
		if (*at[kind] < index)
			*at[kind] = index;
		report_row(x, x->gone, ch);
		report_row(x, x->came, ch);
		row_free(x->gone);
	}
	steps_clear(s);
	s->acl.changed = next_number();
}

void
acl_clear(struct store *s)
{
	struct acl_row	*row;

	for (enum acl_kind k = 0; k < ACL_KINDS; k++)
		while ((row = RB_ROOT(&s->acl.rows[k])) != NULL) {
			progress();
			row_unlink(s, row);
			row_free(row);
		}
}

/* ---- snapshots ---- */

/* A row of a snapshot keeps its indexes, and its links are not looked at. */
void
acl_restore(struct store *s, enum acl_kind kind, void *obj, uint64_t index)
{
	struct changes	 ch = { 0 };

	acl_put(s, kind, obj);
	acl_commit(s, index, &ch);
	changes_clear(&ch);
}

void
acl_each_stored(const struct store *s, enum acl_kind kind,
    void (*fn)(struct schema *, const void *, void *), void *arg)
{
	struct acl_row	*row;

	RB_FOREACH(row, acl_tree, &tables(s)->rows[kind])
		fn(schemas[kind], row->obj, arg);
}

/* ---- walks ---- */

#define EACH(kind, type)						\
	struct acl_row	*row;						\
									\
	RB_FOREACH(row, acl_tree, &tables(s)->rows[kind])		\
		if (!store_visit(s) ||					\
		    !fn((const struct type *)acl_view(s, row), arg))	\
			return;

void
store_each_acl_token(const struct store *s, store_acl_token_fn *fn, void *arg)
{
	EACH(ACL_TOKENS, acl_token)
}

void
store_each_acl_policy(const struct store *s, store_acl_policy_fn *fn,
    void *arg)
{
	EACH(ACL_POLICIES, acl_policy)
}

void
store_each_acl_role(const struct store *s, store_acl_role_fn *fn, void *arg)
{
	EACH(ACL_ROLES, acl_role)
}

void
store_each_acl_binding_rule(const struct store *s,
    store_acl_binding_rule_fn *fn, void *arg)
{
	EACH(ACL_BINDING_RULES, acl_binding_rule)
}

void
store_each_acl_auth_method(const struct store *s,
    store_acl_auth_method_fn *fn, void *arg)
{
	EACH(ACL_AUTH_METHODS, acl_auth_method)
}

void
acl_each_accessor(const struct store *s, const char *prefix,
    store_acl_token_fn *fn, void *arg)
{
	struct acl_row	 want = { .kind = ACL_TOKENS, .id = "",
			    .name = prefix };
	struct acl_row	*row;
	size_t		 len = strlen(prefix);

	for (row = RB_NFIND(acl_name_tree, &tables(s)->names[ACL_TOKENS],
	    &want); row != NULL && strncasecmp(row->name, prefix, len) == 0;
	    row = RB_NEXT(acl_name_tree, NULL, row))
		if (!fn(acl_view(s, row), arg))
			return;
}

static bool
each_id(const struct acl_link_vec *links, store_name_fn *fn, void *arg)
{
	for (size_t i = 0; i < links->n; i++)
		if (!fn(str_or(links->item[i].id, ""), arg))
			return false;
	return true;
}

bool
store_each_acl_link(const struct store *s, const char *secret,
    store_name_fn *fn, void *arg)
{
	const struct acl_row	*row = acl_find(s, ACL_TOKENS, secret);
	const struct acl_token	*t;

	if (row == NULL)
		return true;
	t = row->obj;
	if (!each_id(&t->policies, fn, arg) || !each_id(&t->roles, fn, arg))
		return false;
	for (size_t i = 0; i < t->roles.n; i++) {
		row = acl_find(s, ACL_ROLES, t->roles.item[i].id);
		if (row != NULL && !each_id(
		    &((const struct acl_role *)row->obj)->policies, fn, arg))
			return false;
	}
	return true;
}

void
store_each_acl_expiring(const struct store *s, bool local,
    store_acl_token_fn *fn, void *arg)
{
	struct acl_token_row	 want, *t;

	memset(&want, 0, sizeof(want));
	want.t.local = local;
	for (t = RB_NFIND(acl_expiry_tree, &tables(s)->expiring, &want);
	    t != NULL && t->t.local == local;
	    t = RB_NEXT(acl_expiry_tree, NULL, t))
		if (!fn(acl_view(s, &t->row), arg))
			return;
}

void
store_each_acl_unnamed(const struct store *s, store_acl_token_fn *fn,
    void *arg)
{
	struct acl_row	*row;

	RB_FOREACH(row, acl_name_tree, &tables(s)->names[ACL_TOKENS])
		if (*row->name != '\0' || !fn(acl_view(s, row), arg))
			return;
}
