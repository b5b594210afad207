/*
 * What a token may do.  See acl.h.
 *
 * A token holds references to the indexes of its policies, and a lookup searches
 * each of them.  An exact rule decides before a prefix, and a longer prefix
 * before a shorter one.  Among rules for the same name, the level decides.
 *
 * Where the store ignores the case of names, a permission must hold twice: for
 * the name as it is spelled, and with the name and all rules in lower case.  So
 * another spelling never escapes a rule, and never gains a permission either.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/acl/index.h"
#include "common/acl/mesh_rule.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"

const char *const acl_resource_names[ACL_RESOURCES] = {
	"acl", "agent", "event", "intention", "key", "keyring", "node",
	"operator", "query", "service", "session", "mesh"
};
const char *const acl_access_names[MAY_WRITE + 1] = {
	"read", "list", "write"
};

/* The rules of a token for one resource, as they are spelled or in lower case. */
struct view {
	const struct acl	*acl;
	enum acl_resource	 resource;
	bool			 folded;
};

/* The rule that decides, and the part that it came from. */
struct verdict {
	const struct acl_entry	*entry;		/* NULL: there is no rule */
	size_t			 part;
	struct acl_grant	 grant;
	bool			 exact;
};

int
acl_resource_find(const char *word)
{
	int	 i;

	for (i = 0; i < ACL_RESOURCES; i++)
		if (strcmp(acl_resource_names[i], word) == 0)
			return i;
	return -1;
}

/* Spelled in any way, as Consul's API takes them. */
int
acl_access_find(const char *word)
{
	int	 i;

	for (i = 0; i <= MAY_WRITE; i++)
		if (strcasecmp(acl_access_names[i], word) == 0)
			return i;
	return -1;
}

/* ---- asking ---- */

static bool
grants(struct acl_grant g, enum acl_access access)
{
	switch ((enum acl_level)g.level) {
	case LEVEL_WRITE:
		return true;
	case LEVEL_LIST:
		return access != MAY_WRITE;
	case LEVEL_READ:
		return access == MAY_READ;
	case LEVEL_NONE:
	case LEVEL_DENY:
		break;
	}
	return false;
}

static bool
decide(struct view w, enum acl_access access, struct verdict v)
{
	if (v.entry != NULL)
		return grants(v.grant, access);
	if (w.acl->otherwise == ACL_DEFAULT_DENY || w.resource == ACL_ACL)
		return false;
	return w.acl->otherwise == ACL_DEFAULT_ALLOW || access != MAY_WRITE ||
	    w.resource == ACL_AGENT;
}

static const struct acl_index *
index_of(struct view w, size_t part)
{
	const struct acl_index	*x = w.acl->part[part].rules->index;

	return w.folded && x->folded != NULL ? x->folded->index : x;
}

/* Returns what a service's policy implies for intentions that lead to it. */
static struct acl_grant
implied(struct acl_grant g)
{
	g.level = !g.odd && (g.level == LEVEL_READ || g.level == LEVEL_WRITE) ?
	    LEVEL_READ : LEVEL_DENY;
	return g;
}

static bool
grant_equal(struct acl_grant a, struct acl_grant b)
{
	return a.level == b.level && a.odd == b.odd;
}

/* Returns the rule that decides for a name, or only among prefix rules. */
static struct verdict
lookup(struct view w, const char *name, bool with_exact)
{
	const struct acl_entry	*e;
	struct verdict		 v = { 0 };
	struct acl_grants	 have = { 0 }, before;
	size_t			 best = 0, rank, intentions_part = 0;
	bool			 exact;

	for (size_t i = 0; i < w.acl->nparts; i++) {
		exact = with_exact;
		e = acl_index_match(index_of(w, i), w.resource, name, &exact);
		if (e == NULL || (rank = 1 + e->len + exact) < best)
			continue;
		if (rank > best) {
			best = rank;
			v = (struct verdict){ .entry = e, .exact = exact };
			have = (struct acl_grants){ 0 };
		}
		before = have;
		acl_grants_merge(&have, exact ? e->exact : e->prefix);
		if (!grant_equal(have.policy, before.policy))
			v.part = i;
		if (!grant_equal(have.intentions, before.intentions))
			intentions_part = i;
	}
	if (w.resource != ACL_INTENTION)
		v.grant = have.policy;
	else if (have.intentions.level == LEVEL_NONE)
		v.grant = implied(have.policy);
	else {
		v.grant = have.intentions;
		v.part = intentions_part;
	}
	return v;
}

/* Returns the rules that decide for a resource; see mesh_rule.h. */
static struct view
view_of(const struct acl *a, enum acl_resource resource)
{
	struct view	 w = { .acl = a, .resource = resource };

	if (resource == ACL_MESH && lookup(w, "", false).entry == NULL)
		w.resource = ACL_OPERATOR;
	return w;
}

/* A search for a rule that grants an access, or for one that refuses it. */
struct search {
	const char	*prefix;	/* of the rule's name */
	enum acl_access	 access;
	bool		 granted;
};

/* Returns false if these rules cannot match, whatever other parts contain. */
static bool
may_match(struct view w, struct search s, struct acl_grants g)
{
	if (g.policy.level == LEVEL_NONE)
		return false;
	if (w.resource != ACL_INTENTION)
		return grants(g.policy, s.access) == s.granted;
	return grants(implied(g.policy), s.access) == s.granted ||
	    (g.intentions.level != LEVEL_NONE &&
	    grants(g.intentions, s.access) == s.granted);
}

/* Returns the first matching rule of a part that no other part overrides. */
static struct verdict
search_part(struct view w, struct search s, size_t part)
{
	const struct acl_index	*x = index_of(w, part);
	const struct acl_entry	*e = acl_index_seek(x, w.resource, s.prefix);
	const struct acl_entry	*end = acl_index_end(x, w.resource);
	struct verdict		 v;
	size_t			 len = strlen(s.prefix);

	for (; e < end && strncmp(e->name, s.prefix, len) == 0; e++)
		for (int exact = 0; exact < 2; exact++) {
			if (!may_match(w, s, exact ? e->exact : e->prefix))
				continue;
			v = lookup(w, e->name, exact);
			if (grants(v.grant, s.access) == s.granted)
				return v;
		}
	return (struct verdict){ 0 };
}

/* Returns a matching rule, or else the one that covers the prefix. */
static struct verdict
search(struct view w, struct search s)
{
	struct verdict	 v;

	for (size_t i = 0; i < w.acl->nparts; i++)
		if ((v = search_part(w, s, i)).entry != NULL)
			return v;
	return lookup(w, s.prefix, false);
}

static struct verdict
judge(struct view w, enum acl_access access, const char *name)
{
	/* Reading an intention to all services needs one, and writing it all. */
	if (w.resource == ACL_INTENTION && strcmp(name, "*") == 0)
		return search(w, (struct search){ "", access,
		    access == MAY_READ });
	return lookup(w, name, true);
}

/*
 * Returns the rule for the name as it is spelled, unless only the rule for the
 * folded name denies the access.
 */
static struct verdict
judge_any_case(struct view w, enum acl_access access, const char *name)
{
	struct verdict	 v = judge(w, access, name), other;
	char		*lower = NULL;

	if (!decide(w, access, v))
		return v;
	if (acl_needs_folding(w.resource, name))
		name = lower = acl_fold_name(w.resource, name);
	else if (!w.acl->capitals)
		return v;
	w.folded = true;
	other = judge(w, access, name);
	free(lower);
	return decide(w, access, other) ? v : other;
}

bool
acl_allows(const struct acl *a, enum acl_resource resource,
    enum acl_access access, const char *name)
{
	struct view	 w = view_of(a, resource);

	return a->manager ||
	    decide(w, access, judge_any_case(w, access, str_or(name, "")));
}

static bool
allows_prefix(struct view w, enum acl_access access, const char *prefix)
{
	return w.acl->manager || (decide(w, access, lookup(w, prefix, false)) &&
	    decide(w, access, search(w, (struct search){ prefix, access,
	    false })));
}

bool
acl_allows_key_prefix(const struct acl *a, const char *prefix)
{
	return allows_prefix((struct view){ .acl = a, .resource = ACL_KEY },
	    MAY_WRITE, prefix);
}

bool
acl_writes_all(const struct acl *a, enum acl_resource resource)
{
	return allows_prefix(view_of(a, resource), MAY_WRITE, "");
}

bool
acl_reads_prefix(const struct acl *a, enum acl_resource resource,
    const char *prefix)
{
	struct view	 w = view_of(a, resource);
	char		*lower = acl_fold_name(resource, prefix);
	bool		 allowed = allows_prefix(w, MAY_READ, prefix);

	w.folded = true;
	allowed = allowed && allows_prefix(w, MAY_READ, lower);
	free(lower);
	return allowed;
}

void
acl_use_mesh_rule(struct acl *a)
{
	a->uses_mesh_rule = true;
}

enum acl_resource
acl_mesh_resource(const struct acl *a)
{
	return a->uses_mesh_rule ? ACL_MESH : ACL_OPERATOR;
}

/* ---- telling ---- */

static const char *
level_name(struct acl_grant g)
{
	static const char *const	 names[] = {
		[LEVEL_NONE] = "nothing", [LEVEL_READ] = "read",
		[LEVEL_LIST] = "list", [LEVEL_WRITE] = "write",
		[LEVEL_DENY] = "deny"
	};

	return names[g.level];
}

/* Returns the least name of a rule after this one, which can be NULL. */
static const char *
next_name(struct view w, const char *after)
{
	const struct acl_entry	*e, *end;
	const char		*least = NULL;

	for (size_t i = 0; i < w.acl->nparts; i++) {
		e = acl_index_seek(index_of(w, i), w.resource,
		    str_or(after, ""));
		end = acl_index_end(index_of(w, i), w.resource);
		if (e < end && after != NULL && strcmp(e->name, after) == 0)
			e++;
		if (e < end && (least == NULL || strcmp(e->name, least) < 0))
			least = e->name;
	}
	return least;
}

void
acl_each_rule(const struct acl *a, acl_rule_fn *fn, void *arg)
{
	struct view	 w = { .acl = a };
	struct verdict	 v;
	const char	*name = NULL;
	bool		 exact;

	for (int i = 0; i < 2 * ACL_RESOURCES; i++) {
		w.resource = (enum acl_resource)(i / 2);
		exact = i % 2 == 0;
		while ((name = next_name(w, name)) != NULL) {
			v = lookup(w, name, exact);
			if (v.entry != NULL && v.exact == exact &&
			    v.entry->len == strlen(name))
				fn(w.resource, !exact, name,
				    level_name(v.grant), arg);
		}
	}
}

static bool
rules_equal(const struct acl_rules *a, const struct acl_rules *b)
{
	const struct acl_rule	*x, *y;
	size_t			 i;

	if (a == b)
		return true;
	if (a->n != b->n)
		return false;
	for (i = 0; i < a->n; i++) {
		x = &a->rule[i];
		y = &b->rule[i];
		if (x->resource != y->resource || x->prefix != y->prefix ||
		    !grant_equal(x->grant, y->grant) ||
		    !grant_equal(x->intentions, y->intentions) ||
		    strcmp(x->name, y->name) != 0)
			return false;
	}
	return true;
}

bool
acl_equal(const struct acl *a, const struct acl *b)
{
	size_t	 i;

	if (a == b)
		return true;
	if (a->manager != b->manager || a->otherwise != b->otherwise ||
	    a->nparts != b->nparts || a->uses_mesh_rule != b->uses_mesh_rule)
		return false;
	for (i = 0; i < a->nparts; i++)
		if (!rules_equal(a->part[i].rules, b->part[i].rules))
			return false;
	return true;
}

char *
acl_explain(const struct acl *a, enum acl_resource resource,
    enum acl_access access, const char *name)
{
	struct view	 view = view_of(a, resource);
	struct verdict	 v = judge_any_case(view, access, str_or(name, ""));
	const char	*word = acl_resource_names[view.resource];
	struct wbuf	 w;

	wb_init(&w, 0);
	if (v.entry == NULL) {
		wb_str(&w, a->manager ?
		    "a management token is allowed to do everything" :
		    decide(view, access, v) ?
		    "no rule matches, and the default is to allow" :
		    "no rule matches, and the default is to deny");
		return wb_detach_str(&w);
	}
	wb_printf(&w, "policy %s sets ", a->part[v.part].name);
	if (resource == ACL_INTENTION) {
		wb_str(&w, "intentions of ");
		word = "service";
	}
	wb_str(&w, word);
	if (acl_has_names(resource)) {
		wb_str(&w, v.exact ? " " : "_prefix ");
		go_quote(&w, v.entry->name);
	}
	wb_printf(&w, " to %s", level_name(v.grant));
	return wb_detach_str(&w);
}

/* ---- life ---- */

/* Do the rules grant everything, as those of the management policy do? */
static bool
grants_everything(const struct acl *a)
{
	struct view	 w;

	for (int r = 0; r < ACL_RESOURCES; r++) {
		w = view_of(a, (enum acl_resource)r);
		if (lookup(w, "", false).entry == NULL ||
		    !allows_prefix(w, MAY_WRITE, ""))
			return false;
	}
	return true;
}

struct acl *
acl_new(const char *accessor, const struct acl_part *parts, size_t n,
    enum acl_default otherwise)
{
	struct acl	*a = xcalloc(1, sizeof(*a) + n * sizeof(a->part[0]));

	a->refs = 1;
	a->accessor = xstrdup(str_or(accessor, ""));
	a->otherwise = otherwise;
	a->nparts = n;
	for (size_t i = 0; i < n; i++) {
		acl_index_build(parts[i].rules);
		a->part[i].name = xstrdup(str_or(parts[i].name, ""));
		a->part[i].rules = acl_rules_hold(parts[i].rules);
		a->capitals |= parts[i].rules->index->folded != NULL;
	}
	a->manager = grants_everything(a);
	return a;
}

struct acl *
acl_new_manager(const char *accessor)
{
	struct acl	*a = acl_new(accessor, NULL, 0, ACL_DEFAULT_ALLOW);

	a->manager = true;
	return a;
}

struct acl *
acl_new_without_default_writes(const struct acl *from)
{
	struct acl	*a;

	if (from->manager || from->otherwise != ACL_DEFAULT_ALLOW)
		return acl_hold(from);
	a = acl_new(from->accessor, from->part, from->nparts, ACL_DEFAULT_READ);
	a->uses_mesh_rule = from->uses_mesh_rule;
	a->expires_ns = from->expires_ns;
	return a;
}

struct acl *
acl_new_unresolved(void)
{
	struct acl	*a = acl_new("", NULL, 0, ACL_DEFAULT_DENY);

	a->unresolved = true;
	return a;
}

bool
acl_is_unresolved(const struct acl *a)
{
	return a->unresolved;
}

struct acl *
acl_hold(const struct acl *a)
{
	struct acl	*mine = (struct acl *)(uintptr_t)a;

	mine->refs++;
	return mine;
}

void
acl_drop(const struct acl *a)
{
	struct acl	*mine = (struct acl *)(uintptr_t)a;

	if (mine == NULL || --mine->refs > 0)
		return;
	for (size_t i = 0; i < mine->nparts; i++) {
		free((char *)(uintptr_t)mine->part[i].name);
		acl_rules_drop(mine->part[i].rules);
	}
	free(mine->accessor);
	free(mine);
}

const char *
acl_accessor(const struct acl *a)
{
	return a->accessor;
}

void
acl_set_expiry(struct acl *a, int64_t ns)
{
	a->expires_ns = ns;
}

int64_t
acl_expiry_ns(const struct acl *a)
{
	return a->expires_ns;
}

bool
acl_is_manager(const struct acl *a)
{
	return a->manager;
}

enum acl_default
acl_default_of(const struct acl *a)
{
	return a->otherwise;
}
