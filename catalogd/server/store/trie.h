/*
 * An ordered set of strings, each with an index.  The highest index of all keys
 * with a prefix is found in a time that depends on the prefix alone: this is a
 * crit-bit tree (D. J. Bernstein, A. Langley) whose inner nodes know the
 * highest index under them.
 *
 * A leaf is embedded in its row.  Key and row are the caller's, and the key,
 * which has no NUL in it, must not change while it is in the tree.
 */
#ifndef CATALOGD_TRIE_H
#define CATALOGD_TRIE_H

#include <stddef.h>
#include <stdint.h>

struct trie_node;
struct trie_leaf {
	struct trie_node	*parent;
	const char		*key;
	uint64_t		 index;
};
struct trie {
	void	*root;		/* a leaf, or a node with its lowest bit set */
};

void trie_init(struct trie *);
/* Returns the number of keys, in constant time. */
size_t trie_count(const struct trie *);
struct trie_leaf *trie_find(const struct trie *, const char *key);
/*
 * Inserts a leaf whose key and index are set, and whose key is not there yet.
 */
void trie_insert(struct trie *, struct trie_leaf *);
void trie_remove(struct trie *, struct trie_leaf *);
/* Moves all keys with that prefix to a tree of their own, at no cost for each.*/
void trie_cut(struct trie *, const char *prefix, struct trie *out);
void trie_set_index(struct trie_leaf *, uint64_t index);
/* The highest index of the keys that begin so; 0 when there is none. */
uint64_t trie_prefix_index(const struct trie *, const char *prefix);
/* The first key with that prefix, and the next, in byte order; or NULL. */
struct trie_leaf *trie_first(const struct trie *, const char *prefix);
struct trie_leaf *trie_next(const struct trie_leaf *, const char *prefix);
/* The next key that does not begin with the first n bytes of this one. */
struct trie_leaf *trie_next_past(const struct trie_leaf *, size_t n,
    const char *prefix);

#endif
