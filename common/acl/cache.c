/*
 * The index of shared rules; see cache.h.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl_int.h"
#include "common/acl/cache.h"
#include "common/base/util.h"

/* About what malloc adds to each allocation. */
#define OVERHEAD 16

RB_HEAD(member_tree, acl_member);

struct acl_member {
	RB_ENTRY(acl_member)	 entry;
	uint8_t			 key[ACL_KEY_LEN];
	struct acl_cache	*cache;		/* NULL once that is freed */
	struct member_tree	*tree;
	void			*object;
	size_t			 size;
};

struct acl_cache {
	struct member_tree	 rules, rulesets;
	size_t			 size;
};

static int
member_cmp(const struct acl_member *a, const struct acl_member *b)
{
	return memcmp(a->key, b->key, ACL_KEY_LEN);
}

RB_GENERATE_INTERNAL(member_tree, acl_member, entry, member_cmp,
    static __attribute__((unused)))

struct acl_cache *
acl_cache_new(void)
{
	return xcalloc(1, sizeof(struct acl_cache));
}

void
acl_cache_free(struct acl_cache *c)
{
	struct acl_member	*m;

	RB_FOREACH(m, member_tree, &c->rules)
		m->cache = NULL;
	RB_FOREACH(m, member_tree, &c->rulesets)
		m->cache = NULL;
	free(c);
}

size_t
acl_cache_size(const struct acl_cache *c)
{
	return c->size;
}

static void *
find(struct member_tree *tree, const uint8_t key[ACL_KEY_LEN])
{
	struct acl_member	 wanted, *m;

	memcpy(wanted.key, key, ACL_KEY_LEN);
	m = RB_FIND(member_tree, tree, &wanted);
	return m != NULL ? m->object : NULL;
}

static struct acl_member *
add(struct acl_cache *c, struct member_tree *tree,
    const uint8_t key[ACL_KEY_LEN], void *object, size_t size)
{
	struct acl_member	*m = xmalloc(sizeof(*m));

	*m = (struct acl_member){ .cache = c, .tree = tree, .object = object,
	    .size = sizeof(*m) + size };
	memcpy(m->key, key, ACL_KEY_LEN);
	RB_INSERT(member_tree, tree, m);
	c->size += m->size;
	return m;
}

void
acl_member_free(struct acl_member *m)
{
	if (m != NULL && m->cache != NULL) {
		RB_REMOVE(member_tree, m->tree, m);
		m->cache->size -= m->size;
	}
	free(m);
}

static size_t
rules_size(const struct acl_rules *r)
{
	size_t	 size = sizeof(*r) + OVERHEAD;

	for (size_t i = 0; i < r->n; i++)
		size += sizeof(r->rule[i]) + strlen(r->rule[i].name) + OVERHEAD;
	return size;
}

/* Parsed rules that are members themselves are counted only once. */
static size_t
ruleset_size(const struct acl_ruleset *s)
{
	size_t	 size = 0;

	for (; s != NULL; s = s->folded) {
		size += sizeof(*s) + s->tables_size + OVERHEAD;
		for (size_t i = 0; i < s->nparts; i++) {
			size += sizeof(s->part[i]) + strlen(s->part[i].name) +
			    OVERHEAD;
			if (s->part[i].rules->member == NULL)
				size += rules_size(s->part[i].rules);
		}
	}
	return size;
}

struct acl_rules *
acl_cache_find_rules(struct acl_cache *c, const uint8_t key[ACL_KEY_LEN])
{
	struct acl_rules	*r = find(&c->rules, key);

	return r != NULL ? acl_rules_hold(r) : NULL;
}

struct acl *
acl_cache_find_acl(struct acl_cache *c, const uint8_t key[ACL_KEY_LEN],
    const char *accessor)
{
	struct acl_ruleset	*s = find(&c->rulesets, key);

	return s != NULL ? acl_of_ruleset(accessor, s) : NULL;
}

void
acl_cache_add_rules(struct acl_cache *c, const uint8_t key[ACL_KEY_LEN],
    struct acl_rules *r)
{
	r->member = add(c, &c->rules, key, r, rules_size(r));
}

void
acl_cache_add_acl(struct acl_cache *c, const uint8_t key[ACL_KEY_LEN],
    struct acl *a)
{
	a->set->member = add(c, &c->rulesets, key, a->set,
	    ruleset_size(a->set));
}
