/*
 * The cache of parsed policies; see cache.h.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/acl/cache.h"
#include "common/acl/index.h"
#include "common/base/util.h"

/* About what malloc adds to each allocation. */
#define OVERHEAD ((size_t)16)

RB_HEAD(member_tree, acl_member);

struct acl_member {
	RB_ENTRY(acl_member)	 entry;
	uint8_t			 key[ACL_KEY_LEN];
	struct acl_cache	*cache;		/* NULL once that is freed */
	struct acl_rules	*rules;
	size_t			 size;
};

struct acl_cache {
	struct member_tree	 members;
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

	RB_FOREACH(m, member_tree, &c->members)
		m->cache = NULL;
	free(c);
}

size_t
acl_cache_size(const struct acl_cache *c)
{
	return c->size;
}

static size_t
rules_size(const struct acl_rules *r)
{
	size_t	 size = 0;

	for (; r != NULL; r = r->index->folded) {
		size += sizeof(*r) + sizeof(*r->index) + 3 * OVERHEAD;
		for (size_t i = 0; i < r->n; i++)
			size += sizeof(r->rule[i]) + sizeof(struct acl_entry) +
			    strlen(r->rule[i].name) + OVERHEAD;
	}
	return size;
}

size_t
acl_private_size(const struct acl *a)
{
	size_t	 size;

	if (a == NULL)
		return 0;
	size = sizeof(*a) + strlen(a->accessor) + 2 * OVERHEAD;
	for (size_t i = 0; i < a->nparts; i++) {
		size += sizeof(a->part[i]) + strlen(a->part[i].name) + OVERHEAD;
		if (a->part[i].rules->member == NULL)
			size += rules_size(a->part[i].rules);
	}
	return size;
}

struct acl_rules *
acl_cache_find(struct acl_cache *c, const uint8_t key[ACL_KEY_LEN])
{
	struct acl_member	 wanted, *m;

	memcpy(wanted.key, key, ACL_KEY_LEN);
	m = RB_FIND(member_tree, &c->members, &wanted);
	return m != NULL ? acl_rules_hold(m->rules) : NULL;
}

void
acl_cache_add(struct acl_cache *c, const uint8_t key[ACL_KEY_LEN],
    struct acl_rules *r)
{
	struct acl_member	*m = xmalloc(sizeof(*m));

	acl_index_build(r);
	*m = (struct acl_member){ .cache = c, .rules = r,
	    .size = sizeof(*m) + rules_size(r) };
	memcpy(m->key, key, ACL_KEY_LEN);
	RB_INSERT(member_tree, &c->members, m);
	c->size += m->size;
	r->member = m;
}

void
acl_member_free(struct acl_member *m)
{
	if (m != NULL && m->cache != NULL) {
		RB_REMOVE(member_tree, &m->cache->members, m);
		m->cache->size -= m->size;
	}
	free(m);
}
