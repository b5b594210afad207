/*
 * What a token may do.  See acl.h.
 *
 * Rules are merged when the token's policies are known: of all rules for one
 * name one remains.  What is left is a table for each resource, in the order of
 * names, in which each entry knows the longest shorter one that it begins with.
 * So one binary search and a few steps up find the rule that decides.
 *
 * Where the store ignores the case of names, a permission must hold twice: for
 * the name as it is spelled, and with the name and all rules in lower case.  So
 * another spelling never escapes a rule, and never gains a permission either.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/acl/acl_int.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"

const char *const acl_resource_names[ACL_RESOURCES] = {
	"acl", "agent", "event", "intention", "key", "keyring", "node",
	"operator", "query", "service", "session"
};
const char *const acl_access_names[MAY_WRITE + 1] = {
	"read", "list", "write"
};

/* A rule's decision, and the number of the part that it came from. */
struct verdict {
	struct acl_grant	 grant;
	unsigned		 part;
};

struct acl_entry {
	const char	*name;		/* a rule's, which its part holds */
	uint32_t	 len;
	/* The longest other entry that this name begins with, or NOBODY. */
	uint32_t	 up;
	struct verdict	 exact;		/* for this very name */
	struct verdict	 prefix;	/* for names that begin so */
	/* That of the nearest entry upwards, this one included. */
	struct verdict	 below;
};
#define NOBODY UINT32_MAX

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

/* Do things of this kind have names that rules begin with? */
static bool
has_names(enum acl_resource r)
{
	return r != ACL_ACL && r != ACL_KEYRING && r != ACL_OPERATOR;
}

/* ---- case ---- */

/* Returns true if the name has capitals that the store would ignore. */
static bool
needs_folding(enum acl_resource r, const char *name)
{
	if (r != ACL_NODE && r != ACL_SERVICE && r != ACL_INTENTION &&
	    r != ACL_SESSION && r != ACL_QUERY)
		return false;
	for (; *name != '\0'; name++)
		if (isupper((unsigned char)*name))
			return true;
	return false;
}

/* Returns the name as the store compares it.  The caller frees it. */
static char *
fold_name(enum acl_resource r, const char *name)
{
	char	*copy = xstrdup(name), *p;

	if (needs_folding(r, name))
		for (p = copy; *p != '\0'; p++)
			*p = (char)tolower((unsigned char)*p);
	return copy;
}

/* Returns a copy with folded names.  The caller drops it. */
static struct acl_rules *
fold_rules(const struct acl_rules *from)
{
	struct acl_rules	*to = xcalloc(1, sizeof(*to));
	const struct acl_rule	*r;

	to->refs = 1;
	to->rule = xcalloc(from->n + 1, sizeof(*to->rule));
	for (; to->n < from->n; to->n++) {
		r = &from->rule[to->n];
		to->rule[to->n] = *r;
		to->rule[to->n].name = fold_name(r->resource, r->name);
	}
	return to;
}

static bool
has_capitals(const struct acl_ruleset *a)
{
	const struct acl_rules	*rules;
	size_t			 i, k;

	for (i = 0; i < a->nparts; i++) {
		rules = a->part[i].rules;
		for (k = 0; k < rules->n; k++)
			if (needs_folding(rules->rule[k].resource,
			    rules->rule[k].name))
				return true;
	}
	return false;
}

/* ---- merging ---- */

/* One rule of one part, on its way into a table. */
struct pick {
	const struct acl_rule	*rule;
	unsigned		 part;
	size_t			 order;
};

static int
pick_cmp(const void *va, const void *vb)
{
	const struct pick	*a = va, *b = vb;
	int			 c;

	if (a->rule->resource != b->rule->resource)
		return a->rule->resource < b->rule->resource ? -1 : 1;
	if ((c = strcmp(a->rule->name, b->rule->name)) != 0)
		return c;
	return a->order < b->order ? -1 : a->order > b->order;
}

static int
precedence(struct acl_grant g)
{
	return g.odd ? LEVEL_NONE : g.level;
}

static void
merge(struct verdict *have, struct acl_grant g, unsigned part)
{
	if (precedence(g) > precedence(have->grant)) {
		have->grant = g;
		have->part = part;
	}
}

/* What a service's rule says about intentions that lead to it. */
static struct verdict
intentions_of(const struct verdict *service, const struct verdict *intentions)
{
	struct verdict	 v = *service;

	if (intentions->grant.level != LEVEL_NONE)
		return *intentions;
	if (v.grant.level == LEVEL_NONE)
		return v;
	v.grant.level = !v.grant.odd && (v.grant.level == LEVEL_READ ||
	    v.grant.level == LEVEL_WRITE) ? LEVEL_READ : LEVEL_DENY;
	return v;
}

/* Puts an entry behind those of lesser names. */
static void
append(struct acl_table *t, const char *name, const struct verdict *exact,
    const struct verdict *prefix)
{
	struct acl_entry	*e = &t->entry[t->n], *up;
	size_t			 at = t->n == 0 ? NOBODY : t->n - 1;

	e->name = name;
	e->len = strlen(name);
	while (at != NOBODY && (t->entry[at].len > e->len ||
	    memcmp(t->entry[at].name, name, t->entry[at].len) != 0))
		at = t->entry[at].up;
	e->up = at;
	e->exact = *exact;
	e->prefix = e->below = *prefix;
	if (prefix->grant.level == LEVEL_NONE && at != NOBODY) {
		up = &t->entry[at];
		e->below = up->below;
	}
	t->n++;
}

/* All rules for one name; the count. */
static size_t
merge_name(struct acl_ruleset *a, const struct pick *p, size_t n)
{
	const struct acl_rule	*first = p->rule, *r;
	struct verdict		 v[2] = { 0 }, to[2] = { 0 };
	size_t			 i;
	bool			 seen[2] = { 0 };

	for (i = 0; i < n; i++) {
		r = p[i].rule;
		if (r->resource != first->resource ||
		    strcmp(r->name, first->name) != 0)
			break;
		/* The first one stands, even if nothing gives it precedence. */
		if (!seen[r->prefix] && has_names(r->resource)) {
			seen[r->prefix] = true;
			v[r->prefix].grant = r->grant;
			to[r->prefix].grant = r->intentions;
			v[r->prefix].part = to[r->prefix].part = p[i].part;
			continue;
		}
		merge(&v[r->prefix], r->grant, p[i].part);
		merge(&to[r->prefix], r->intentions, p[i].part);
	}
	append(&a->table[first->resource], first->name, &v[0], &v[1]);
	if (first->resource == ACL_SERVICE) {
		to[0] = intentions_of(&v[0], &to[0]);
		to[1] = intentions_of(&v[1], &to[1]);
		append(&a->table[ACL_INTENTION], first->name, &to[0], &to[1]);
	}
	return i;
}

static void
merge_all(struct acl_ruleset *a)
{
	struct pick	*pick;
	size_t		 n = 0, i, k, count[ACL_RESOURCES] = { 0 };

	for (i = 0; i < a->nparts; i++)
		n += a->part[i].rules->n;
	pick = xreallocarray(NULL, n + 1, sizeof(*pick));
	for (n = i = 0; i < a->nparts; i++)
		for (k = 0; k < a->part[i].rules->n; k++, n++) {
			pick[n].rule = &a->part[i].rules->rule[k];
			pick[n].part = (unsigned)i;
			pick[n].order = n;
			count[pick[n].rule->resource]++;
		}
	count[ACL_INTENTION] = count[ACL_SERVICE];
	a->tables_size = (n + count[ACL_SERVICE]) * sizeof(struct acl_entry);
	a->table[0].entry = xcalloc(1, a->tables_size + 1);
	for (i = 1; i < ACL_RESOURCES; i++)
		a->table[i].entry = a->table[i - 1].entry + count[i - 1];
	qsort(pick, n, sizeof(*pick), pick_cmp);
	for (i = 0; i < n; i += merge_name(a, pick + i, n - i))
		continue;
	free(pick);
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
otherwise(const struct acl_ruleset *a, enum acl_resource resource)
{
	return a->otherwise == ACL_DEFAULT_ALLOW && resource != ACL_ACL;
}

/* How many entries have names before this one, or the same. */
static size_t
count_up_to(const struct acl_table *t, const char *name)
{
	size_t	 low = 0, high = t->n, mid;

	while (low < high) {
		mid = low + (high - low) / 2;
		if (strcmp(t->entry[mid].name, name) <= 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

/* The entry with the longest name that this one begins with, or NULL. */
static const struct acl_entry *
find(const struct acl_table *t, const char *name)
{
	const struct acl_entry	*e;
	size_t			 n = count_up_to(t, name), same = 0;

	if (n == 0)
		return NULL;
	/*
	 * An entry that `name` begins with stands before it, and whatever is
	 * between them begins so, too: it is this last one or above it.
	 */
	e = &t->entry[n - 1];
	while (same < e->len && e->name[same] == name[same])
		same++;
	while (e->len > same) {
		if (e->up == NOBODY)
			return NULL;
		e = &t->entry[e->up];
	}
	return e;
}

/*
 * The rule for all names, if it says anything.  The table's first entry has the
 * least name.
 */
static const struct acl_entry *
catch_all(const struct acl_table *t)
{
	return t->n > 0 && t->entry[0].len == 0 &&
	    t->entry[0].prefix.grant.level != LEVEL_NONE ? t->entry : NULL;
}

static bool
refuses(const struct verdict *v, enum acl_access access)
{
	return v->grant.level != LEVEL_NONE && !grants(v->grant, access);
}

/* An entry with its verdict that counts here; both NULL: no rule decides. */
struct found {
	const struct acl_entry	*at;
	const struct verdict	*verdict;
};

/* Of all rules one that grants it, or else the one for all names. */
static struct found
find_some(const struct acl_table *t, enum acl_access access)
{
	const struct acl_entry	*e;

	for (e = t->entry; e < t->entry + t->n; e++) {
		if (grants(e->prefix.grant, access))
			return (struct found){ e, &e->prefix };
		if (grants(e->exact.grant, access))
			return (struct found){ e, &e->exact };
	}
	e = catch_all(t);
	return (struct found){ e, e != NULL ? &e->prefix : NULL };
}

/* Of all rules one that refuses it, or else the one for all names. */
static struct found
find_all(const struct acl_table *t, enum acl_access access)
{
	const struct acl_entry	*e;

	for (e = t->entry; e < t->entry + t->n; e++) {
		if (refuses(&e->prefix, access))
			return (struct found){ e, &e->prefix };
		if (refuses(&e->exact, access))
			return (struct found){ e, &e->exact };
	}
	e = catch_all(t);
	return (struct found){ e, e != NULL ? &e->prefix : NULL };
}

/* The rule that decides. */
static struct found
judge(const struct acl_ruleset *a, enum acl_resource resource,
    enum acl_access access, const char *name)
{
	const struct acl_table	*t = &a->table[resource];
	const struct acl_entry	*e;

	/* An intention may lead to all services. */
	if (resource == ACL_INTENTION && strcmp(name, "*") == 0)
		return access == MAY_READ ? find_some(t, access) :
		    find_all(t, access);
	if ((e = find(t, name)) == NULL)
		return (struct found){ 0 };
	if (e->exact.grant.level != LEVEL_NONE && name[e->len] == '\0')
		return (struct found){ e, &e->exact };
	if (e->below.grant.level != LEVEL_NONE)
		return (struct found){ e, &e->below };
	return (struct found){ 0 };
}

static bool
decide(const struct acl_ruleset *a, enum acl_resource resource,
    enum acl_access access, struct found f)
{
	return f.at != NULL ? grants(f.verdict->grant, access) :
	    otherwise(a, resource);
}

/*
 * Returns the rule for the name as it is spelled, unless only the rule for the
 * folded name denies the access.  Sets *a to the owner of the returned rule.
 */
static struct found
judge_any_case(const struct acl_ruleset **a, enum acl_resource resource,
    enum acl_access access, const char *name)
{
	const struct acl_ruleset *folded = (*a)->folded;
	struct found		 f = judge(*a, resource, access, name), other;
	char			*lower = NULL;

	if (!decide(*a, resource, access, f))
		return f;
	if (needs_folding(resource, name))
		name = lower = fold_name(resource, name);
	else if (folded == NULL)
		return f;
	if (folded == NULL)
		folded = *a;
	other = judge(folded, resource, access, name);
	free(lower);
	if (decide(folded, resource, access, other))
		return f;
	*a = folded;
	return other;
}

bool
acl_allows(const struct acl *acl, enum acl_resource resource,
    enum acl_access access, const char *name)
{
	const struct acl_ruleset	*a = acl->set;
	struct found			 f;

	if (a->manager)
		return true;
	f = judge_any_case(&a, resource, access, name == NULL ? "" : name);
	return decide(a, resource, access, f);
}

static bool
allows_prefix(const struct acl_ruleset *a, enum acl_resource resource,
    enum acl_access access, const char *prefix)
{
	const struct acl_table	*t = &a->table[resource];
	const struct acl_entry	*above, *e;
	size_t			 len = strlen(prefix);

	if (a->manager)
		return true;
	above = find(t, prefix);
	if (above != NULL && refuses(&above->below, access))
		return false;
	/* Those that begin so stand together; one may be called just so. */
	e = t->entry + count_up_to(t, prefix);
	if (above != NULL && above->len == len)
		e = above;
	for (; e < t->entry + t->n && strncmp(e->name, prefix, len) == 0; e++)
		if (refuses(&e->prefix, access) || refuses(&e->exact, access))
			return false;
	return (above != NULL && above->below.grant.level != LEVEL_NONE) ||
	    otherwise(a, resource);
}

bool
acl_allows_key_prefix(const struct acl *a, const char *prefix)
{
	return allows_prefix(a->set, ACL_KEY, MAY_WRITE, prefix);
}

bool
acl_reads_prefix(const struct acl *acl, enum acl_resource resource,
    const char *prefix)
{
	const struct acl_ruleset	*a = acl->set;
	char				*lower = fold_name(resource, prefix);
	bool				 allowed;

	allowed = allows_prefix(a, resource, MAY_READ, prefix) &&
	    allows_prefix(a->folded != NULL ? a->folded : a, resource, MAY_READ,
	    lower);
	free(lower);
	return allowed;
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

void
acl_each_rule(const struct acl *a, acl_rule_fn *fn, void *arg)
{
	const struct acl_table	*t;
	const struct verdict	*v;
	size_t			 i, k;

	for (i = 0; i < 2 * ACL_RESOURCES; i++) {
		t = &a->set->table[i / 2];
		for (k = 0; k < t->n; k++) {
			v = i % 2 == 0 ? &t->entry[k].exact :
			    &t->entry[k].prefix;
			if (v->grant.level != LEVEL_NONE)
				fn((enum acl_resource)(i / 2), i % 2 == 1,
				    t->entry[k].name, level_name(v->grant),
				    arg);
		}
	}
}

static bool
grant_equal(struct acl_grant a, struct acl_grant b)
{
	return a.level == b.level && a.odd == b.odd;
}

static bool
rules_equal(const struct acl_rules *a, const struct acl_rules *b)
{
	const struct acl_rule	*x, *y;
	size_t			 i;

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
acl_equal(const struct acl *x, const struct acl *y)
{
	const struct acl_ruleset	*a = x->set, *b = y->set;
	size_t				 i;

	if (a == b)
		return true;
	if (a->manager != b->manager || a->otherwise != b->otherwise ||
	    a->nparts != b->nparts)
		return false;
	for (i = 0; i < a->nparts; i++)
		if (!rules_equal(a->part[i].rules, b->part[i].rules))
			return false;
	return true;
}

char *
acl_explain(const struct acl *acl, enum acl_resource resource,
    enum acl_access access, const char *name)
{
	const struct acl_ruleset *a = acl->set;
	struct found	 f = judge_any_case(&a, resource, access,
			    str_or(name, ""));
	const char	*word = acl_resource_names[resource];
	struct wbuf	 w;
	bool		 prefix;

	wb_init(&w, 0);
	if (f.at == NULL) {
		wb_str(&w, a->manager ?
		    "a management token is allowed to do everything" :
		    otherwise(a, resource) ?
		    "no rule matches, and the default is to allow" :
		    "no rule matches, and the default is to deny");
		return wb_detach_str(&w);
	}
	wb_printf(&w, "policy %s sets ", a->part[f.verdict->part].name);
	prefix = f.verdict != &f.at->exact;
	while (prefix && f.at->prefix.grant.level == LEVEL_NONE)
		f.at = &a->table[resource].entry[f.at->up];
	if (resource == ACL_INTENTION) {
		wb_str(&w, "intentions of ");
		word = "service";
	}
	wb_str(&w, word);
	if (has_names(resource)) {
		wb_str(&w, prefix ? "_prefix " : " ");
		go_quote(&w, f.at->name);
	}
	wb_printf(&w, " to %s", level_name(f.verdict->grant));
	return wb_detach_str(&w);
}

/* ---- life ---- */

/* Do the rules grant everything, as those of the management policy do? */
static bool
grants_everything(const struct acl_ruleset *a)
{
	size_t	 r;

	for (r = 0; r < ACL_RESOURCES; r++)
		if (catch_all(&a->table[r]) == NULL || !grants(
		    find_all(&a->table[r], MAY_WRITE).verdict->grant,
		    MAY_WRITE))
			return false;
	return true;
}

static struct acl_ruleset *
compile(const struct acl_part *parts, size_t n, enum acl_default otherwise_,
    bool fold)
{
	struct acl_ruleset	*s = xcalloc(1, sizeof(*s));
	size_t			 i;

	s->otherwise = otherwise_;
	s->part = xcalloc(n + 1, sizeof(*s->part));
	s->nparts = n;
	for (i = 0; i < n; i++) {
		s->part[i].name = xstrdup(str_or(parts[i].name, ""));
		s->part[i].rules = fold ? fold_rules(parts[i].rules) :
		    acl_rules_hold(parts[i].rules);
	}
	merge_all(s);
	s->manager = grants_everything(s);
	return s;
}

static void
ruleset_free(struct acl_ruleset *s)
{
	size_t	 i;

	if (s == NULL)
		return;
	acl_member_free(s->member);
	free(s->table[0].entry);
	for (i = 0; i < s->nparts; i++) {
		free((char *)(uintptr_t)s->part[i].name);
		acl_rules_drop(s->part[i].rules);
	}
	ruleset_free(s->folded);
	free(s->part);
	free(s);
}

struct acl *
acl_of_ruleset(const char *accessor, struct acl_ruleset *s)
{
	size_t		 size = strlen(str_or(accessor, "")) + 1;
	struct acl	*a = xmalloc(sizeof(*a) + size);

	a->set = s;
	a->refs = 1;
	memcpy(a->accessor, str_or(accessor, ""), size);
	s->refs++;
	return a;
}

struct acl *
acl_new(const char *accessor, const struct acl_part *parts, size_t n,
    enum acl_default otherwise_)
{
	struct acl_ruleset	*s = compile(parts, n, otherwise_, false);

	if (has_capitals(s))
		s->folded = compile(parts, n, otherwise_, true);
	return acl_of_ruleset(accessor, s);
}

struct acl *
acl_new_manager(const char *accessor)
{
	struct acl	*a = acl_new(accessor, NULL, 0, ACL_DEFAULT_ALLOW);

	a->set->manager = true;
	return a;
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
	if (--mine->set->refs == 0)
		ruleset_free(mine->set);
	free(mine);
}

const char *
acl_accessor(const struct acl *a)
{
	return a->accessor;
}

bool
acl_is_manager(const struct acl *a)
{
	return a->set->manager;
}

enum acl_default
acl_default_of(const struct acl *a)
{
	return a->set->otherwise;
}
