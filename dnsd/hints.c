/*
 * The table of hints; see hints.h.
 */
#include <stdlib.h>

#include "common/base/buf.h"
#include "dnsd/hints.h"

static int
key_cmp(const void *a, const void *b)
{
	const uint64_t	x = *(const uint64_t *)a & ~HINT_MASK;
	const uint64_t	y = *(const uint64_t *)b & ~HINT_MASK;

	return (x > y) - (x < y);
}

void
hint_table_set(struct hint_table *t, const uint8_t *list, size_t len)
{
	struct rbuf	r;

	free(t->word);
	t->word = NULL;
	if ((t->n = len / HINT_BYTES) == 0)
		return;
	t->word = xcalloc(t->n, sizeof(*t->word));
	rb_init(&r, list, len);
	for (size_t i = 0; i < t->n; i++)
		t->word[i] = rb_u64(&r);
	qsort(t->word, t->n, sizeof(*t->word), key_cmp);
}

enum hint
hint_table_find(const struct hint_table *t, uint64_t key)
{
	const uint64_t	*word;

	if (key == 0 || t->n == 0)
		return HINT_NONE;
	word = bsearch(&key, t->word, t->n, sizeof(key), key_cmp);
	return word == NULL ? HINT_NONE : (enum hint)(*word & HINT_MASK);
}
