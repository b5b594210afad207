/*
 * The tree of trie.h.  An inner node tests one bit, that in which its two
 * halves differ first; everything under it agrees in all bits before.  A key
 * ends with its NUL, which sorts before every other byte.
 */
#include "catalogd/server/store/trie.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"

/* The bit fields keep a node at 40 bytes.  No request holds a longer key. */
struct trie_node {
	struct trie_node	*parent;
	void			*child[2];
	uint64_t		 max;
	uint32_t		 leaves;	/* under it */
	uint32_t		 byte : 29;
	uint32_t		 bit : 3;	/* that is tested; 7 comes first */
};

static bool
is_node(const void *p)
{
	return (uintptr_t)p & 1;
}

static struct trie_node *
as_node(void *p)
{
	return is_node(p) ? (struct trie_node *)((uintptr_t)p - 1) : NULL;
}

static void *
node_ref(struct trie_node *n)
{
	return (void *)((uintptr_t)n + 1);
}

static int
side(const struct trie_node *n, const char *key, size_t len)
{
	return n->byte < len && ((uint8_t)key[n->byte] >> n->bit & 1) != 0;
}

static uint64_t
max_of(void *p)
{
	return is_node(p) ? as_node(p)->max : ((struct trie_leaf *)p)->index;
}

static uint32_t
leaves_of(void *p)
{
	return is_node(p) ? as_node(p)->leaves : p != NULL;
}

static struct trie_leaf *
leftmost(void *p)
{
	struct trie_node *n;

	while ((n = as_node(p)) != NULL)
		p = n->child[0];
	return p;
}

/* The leaf that shares the longest prefix with the key. */
static struct trie_leaf *
nearest(const struct trie *t, const char *key, size_t len)
{
	struct trie_node *n;
	void *p = t->root;

	while ((n = as_node(p)) != NULL)
		p = n->child[side(n, key, len)];
	return p;
}

static void
set_parent(void *p, struct trie_node *parent)
{
	struct trie_node *n = as_node(p);

	if (n != NULL)
		n->parent = parent;
	else
		((struct trie_leaf *)p)->parent = parent;
}

/* The pointer to a child, in its parent or the root. */
static void **
slot_of(struct trie *t, struct trie_node *parent, const void *child)
{
	if (parent == NULL)
		return &t->root;
	return &parent->child[parent->child[1] == child];
}

static void
raise_up(struct trie_node *n)
{
	uint64_t a, b;

	for (; n != NULL; n = n->parent) {
		a = max_of(n->child[0]);
		b = max_of(n->child[1]);
		a = a > b ? a : b;
		if (n->max == a)
			break;
		n->max = a;
	}
}

void
trie_init(struct trie *t)
{
	t->root = NULL;
}

size_t
trie_count(const struct trie *t)
{
	return leaves_of(t->root);
}

struct trie_leaf *
trie_find(const struct trie *t, const char *key)
{
	struct trie_leaf *l;

	if (t->root == NULL)
		return NULL;
	l = nearest(t, key, strlen(key));
	return strcmp(l->key, key) == 0 ? l : NULL;
}

void
trie_insert(struct trie *t, struct trie_leaf *l)
{
	struct trie_node *n, *x;
	const char *key = l->key, *other;
	size_t i, len = strlen(key);
	uint8_t diff;
	void **at;

	l->parent = NULL;
	if (t->root == NULL) {
		t->root = l;
		return;
	}
	other = nearest(t, key, len)->key;
	for (i = 0; key[i] != '\0' && key[i] == other[i]; i++)
		;
	diff = (uint8_t)key[i] ^ (uint8_t)other[i];
	n = xcalloc(1, sizeof(*n));
	n->byte = (uint32_t)i;
	n->bit = (uint32_t)(31 - __builtin_clz(diff));

	/* On every way down the tested bits come in order of their position. */
	at = &t->root;
	while ((x = as_node(*at)) != NULL && (x->byte < n->byte ||
	    (x->byte == n->byte && x->bit > n->bit))) {
		x->leaves++;
		n->parent = x;
		at = &x->child[side(x, key, len)];
	}
	n->child[side(n, key, len)] = l;
	n->child[!side(n, key, len)] = *at;
	n->max = max_of(*at);
	n->leaves = leaves_of(*at) + 1;
	set_parent(*at, n);
	l->parent = n;
	*at = node_ref(n);
	raise_up(n);
}

/* Takes out a leaf or inner node, whose parent goes with it. */
static void
take_out(struct trie *t, void *p, struct trie_node *parent)
{
	void *brother;

	if (parent == NULL) {
		t->root = NULL;
		return;
	}
	brother = parent->child[parent->child[0] == p];
	*slot_of(t, parent->parent, node_ref(parent)) = brother;
	set_parent(brother, parent->parent);
	for (struct trie_node *n = parent->parent; n != NULL; n = n->parent)
		n->leaves -= leaves_of(p);
	raise_up(parent->parent);
	free(parent);
}

void
trie_remove(struct trie *t, struct trie_leaf *l)
{
	take_out(t, l, l->parent);
}

void
trie_set_index(struct trie_leaf *l, uint64_t index)
{
	l->index = index;
	raise_up(l->parent);
}

/* The node or leaf under which all keys with that prefix are. */
static void *
prefix_root(const struct trie *t, const char *prefix)
{
	size_t len = strlen(prefix);
	struct trie_node *n;
	void *p = t->root;

	if (p == NULL)
		return NULL;
	while ((n = as_node(p)) != NULL && n->byte < len)
		p = n->child[side(n, prefix, len)];
	return strncmp(leftmost(p)->key, prefix, len) == 0 ? p : NULL;
}

void
trie_cut(struct trie *t, const char *prefix, struct trie *out)
{
	void *p = prefix_root(t, prefix);

	out->root = p;
	if (p == NULL)
		return;
	take_out(t, p, is_node(p) ? as_node(p)->parent :
	    ((struct trie_leaf *)p)->parent);
	set_parent(p, NULL);
}

uint64_t
trie_prefix_index(const struct trie *t, const char *prefix)
{
	void *p = prefix_root(t, prefix);

	return p == NULL ? 0 : max_of(p);
}

struct trie_leaf *
trie_first(const struct trie *t, const char *prefix)
{
	void *p = prefix_root(t, prefix);

	return p == NULL ? NULL : leftmost(p);
}

/* The first leaf behind everything under p. */
static struct trie_leaf *
behind(void *p, struct trie_node *parent)
{
	for (; parent != NULL; parent = parent->parent) {
		if (parent->child[0] == p)
			return leftmost(parent->child[1]);
		p = node_ref(parent);
	}
	return NULL;
}

static struct trie_leaf *
if_begins(struct trie_leaf *l, const char *prefix)
{
	return l != NULL && strncmp(l->key, prefix, strlen(prefix)) == 0 ? l :
	    NULL;
}

struct trie_leaf *
trie_next(const struct trie_leaf *l, const char *prefix)
{
	return if_begins(behind((void *)(uintptr_t)l, l->parent), prefix);
}

struct trie_leaf *
trie_next_past(const struct trie_leaf *l, size_t n, const char *prefix)
{
	struct trie_node *parent = l->parent;
	void *p = (void *)(uintptr_t)l;

	/* Up to the highest node that tests a bit behind those bytes. */
	while (parent != NULL && parent->byte >= n) {
		p = node_ref(parent);
		parent = parent->parent;
	}
	return if_begins(behind(p, parent), prefix);
}
