/*
 * The tree of keys beside a plain list: the same keys, order, maxima.
 */
#include <sys/mman.h>

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/trie.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define KEYS 400

struct item { struct trie_leaf leaf; char key[16]; bool in; };

/* Short keys of few letters, so that many begin alike. */
static void
make_key(struct rng *rng, char *key)
{
	static const char letters[] = "ab/\xc3\x01";
	unsigned i, n = rng_below(rng, 7);

	for (i = 0; i < n; i++)
		key[i] = letters[rng_below(rng, 5)];
	key[n] = '\0';
}

static int
by_key(const void *a, const void *b)
{
	return strcmp((*(struct item *const *)a)->key,
	    (*(struct item *const *)b)->key);
}

static size_t
listed(struct item *items, const char *prefix, struct item **out)
{
	size_t i, n = 0;

	for (i = 0; i < KEYS; i++)
		if (items[i].in &&
		    strncmp(items[i].key, prefix, strlen(prefix)) == 0)
			out[n++] = &items[i];
	qsort(out, n, sizeof(*out), by_key);
	return n;
}

static void
ck_prefix(struct trie *t, struct item *items, const char *prefix)
{
	struct item *want[KEYS];
	struct trie_leaf *l;
	uint64_t max = 0;
	size_t i, n;

	n = listed(items, prefix, want);
	l = trie_first(t, prefix);
	for (i = 0; i < n; i++) {
		ck_assert_ptr_eq(l, &want[i]->leaf);
		max = l->index > max ? l->index : max;
		l = trie_next(l, prefix);
	}
	ck_assert_ptr_null(l);
	ck_assert_uint_eq(trie_prefix_index(t, prefix), max);
	ck_assert_uint_eq(trie_count(t), listed(items, "", want));
}

static void
change_one(struct trie *t, struct item *items, struct rng *rng, uint64_t index)
{
	struct item *x = &items[rng_below(rng, KEYS)];

	if (x->in && rng_below(rng, 2) == 0) {
		trie_remove(t, &x->leaf);
		x->in = false;
	} else if (x->in) {
		trie_set_index(&x->leaf, index);
	} else {
		make_key(rng, x->key);
		if (trie_find(t, x->key) != NULL)
			return;
		x->leaf.key = x->key;
		x->leaf.index = index;
		trie_insert(t, &x->leaf);
		x->in = true;
		ck_assert_ptr_eq(trie_find(t, x->key), &x->leaf);
	}
}

START_TEST(is_what_a_list_would_be)
{
	static struct item items[KEYS];
	struct trie t;
	struct rng rng;
	char key[16];
	uint64_t i;

	rng_seed(&rng, 7);
	trie_init(&t);
	for (i = 1; i < 20000; i++) {
		change_one(&t, items, &rng, i);
		if (i % 16 != 0)
			continue;
		make_key(&rng, key);
		ck_prefix(&t, items, key);
	}
	ck_prefix(&t, items, "");
	for (i = 0; i < KEYS; i++)
		if (items[i].in)
			trie_remove(&t, &items[i].leaf);
	ck_assert_ptr_null(t.root);
}
END_TEST

START_TEST(steps_past_what_begins_alike)
{
	static const char *const keys[] = {
		"a", "a/", "a/b", "a/c/d", "a/c/e", "b"
	};
	struct trie_leaf l[6], *p;
	struct trie t;
	size_t i;

	trie_init(&t);
	for (i = 0; i < 6; i++) {
		l[i].key = keys[i];
		l[i].index = i + 1;
		trie_insert(&t, &l[i]);
	}
	ck_assert_ptr_eq(trie_next_past(&l[1], 2, ""), &l[5]);
	ck_assert_ptr_null(trie_next_past(&l[1], 2, "a"));
	ck_assert_ptr_eq(trie_next_past(&l[2], 3, "a/"), &l[3]);
	ck_assert_ptr_null(trie_next_past(&l[3], 4, "a/"));
	ck_assert_ptr_eq(trie_next_past(&l[0], 1, ""), &l[5]);
	ck_assert_ptr_null(trie_next_past(&l[5], 1, ""));
	for (i = 0; i < 6; i++) {
		p = trie_first(&t, "");
		trie_remove(&t, p);
	}
}
END_TEST

START_TEST(what_begins_alike_is_cut_out_at_once)
{
	static const char *const prefixes[] = { "a", "/", "b\xc3", "\x01", "" };
	static struct item items[KEYS];
	struct trie t, out;
	struct rng rng;
	size_t i, j;

	rng_seed(&rng, 11);
	trie_init(&t);
	for (i = 1; i < 2000; i++)
		change_one(&t, items, &rng, i);
	for (i = 0; i < NELEM(prefixes); i++) {
		trie_cut(&t, prefixes[i], &out);
		for (j = 0; j < KEYS; j++)
			if (items[j].in && strncmp(items[j].key, prefixes[i],
			    strlen(prefixes[i])) == 0) {
				items[j].in = false;
				ck_assert_uint_gt(trie_count(&out), 0);
				trie_remove(&out, &items[j].leaf);
			}
		ck_assert_ptr_null(out.root);
		ck_assert_uint_eq(trie_count(&out), 0);
		ck_prefix(&t, items, "");
		ck_prefix(&t, items, "b");
	}
	ck_assert_ptr_null(t.root);
}
END_TEST

START_TEST(counting_reads_no_key)
{
	const size_t size = KEYS * sizeof(struct item);
	struct item *items = mmap(NULL, size, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct item *all[KEYS];
	struct trie t, out;
	struct rng rng;
	size_t n;

	ck_assert_ptr_ne(items, MAP_FAILED);
	rng_seed(&rng, 13);
	trie_init(&t);
	for (uint64_t i = 1; i < 2000; i++)
		change_one(&t, items, &rng, i);
	n = listed(items, "", all);
	ck_assert_int_eq(mprotect(items, size, PROT_NONE), 0);
	ck_assert_uint_eq(trie_count(&t), n);
	ck_assert_int_eq(mprotect(items, size, PROT_READ | PROT_WRITE), 0);
	trie_cut(&t, "", &out);
	for (size_t i = 0; i < n; i++)
		trie_remove(&out, &all[i]->leaf);
	munmap(items, size);
}
END_TEST

UNIT_MAIN("catalogd_trie", is_what_a_list_would_be, counting_reads_no_key,
    what_begins_alike_is_cut_out_at_once,
    steps_past_what_begins_alike)
