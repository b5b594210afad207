/*
 * See boltdb.h.
 */
#include "catalogd/server/snapshot/boltdb.h"

#include <stdbool.h>
#include <string.h>

#include "common/base/util.h"

#define MAGIC		0xed0cdaedu
#define VERSION		2
#define PAGE_HEAD	16
#define META_LEN	64		/* with its sum */
#define META_SUM	56
#define PAGE_MIN	1024
#define PAGE_MAX	65536
#define ELEMENT		16
#define DEPTH_MAX	32		/* of a tree; 8 hold any log */

enum { IS_BRANCH = 1, IS_LEAF = 2 };
#define IS_BUCKET	1		/* flag of a leaf's element */

struct page {
	const uint8_t	*p;
	size_t		 len;
	unsigned	 flags, count;
};

struct walk {
	const struct bolt *b;
	uint64_t	 left;		/* pages that there can still be */
	bolt_fn		*fn;
	void		*arg;
	const char	*why;
};

static uint64_t
number(const uint8_t *p, size_t n)
{
	uint64_t	v = 0;

	while (n > 0)
		v = v << 8 | p[--n];
	return v;
}

/* ---- meta pages ---- */

/* The transaction of the meta page there; false: it does not check out. */
static bool
read_meta(const uint8_t *file, size_t len, size_t at, struct bolt *b,
    uint64_t *txn)
{
	const uint8_t	*m = file + at + PAGE_HEAD;

	if (len < PAGE_HEAD + META_LEN || at > len - PAGE_HEAD - META_LEN ||
	    number(m, 4) != MAGIC || number(m + 4, 4) != VERSION ||
	    number(m + META_SUM, 8) != hash_bytes(m, META_SUM, 0))
		return false;
	b->p = file;
	b->len = len;
	b->page = (size_t)number(m + 8, 4);
	b->root = number(m + 16, 8);
	b->pages = number(m + 40, 8);
	*txn = number(m + 48, 8);
	return b->page >= PAGE_MIN && b->page <= PAGE_MAX &&
	    (at == 0 || at == b->page);
}

int
bolt_open(struct bolt *b, const uint8_t *p, size_t len, const char **why)
{
	struct bolt	 x;
	uint64_t	 txn, best = 0;
	bool		 found = false;
	size_t		 at;

	/* The second is behind the first page, whose size the first may not
	 * be able to say. */
	for (at = 0; at <= PAGE_MAX; at = at == 0 ? PAGE_MIN : 2 * at)
		if (read_meta(p, len, at, &x, &txn) &&
		    (!found || txn > best)) {
			*b = x;
			best = txn;
			found = true;
		}
	if (!found)
		*why = "not a BoltDB file, or its first pages are damaged";
	else if (b->pages > len / b->page)
		*why = "the file is truncated";
	else
		return 0;
	return -1;
}

/* ---- pages ---- */

static int
damaged(struct walk *w, const char *why)
{
	if (w->why == NULL)
		w->why = why;
	return -1;
}

static int
parse_page(struct walk *w, const uint8_t *p, size_t len, struct page *pg)
{
	if (len < PAGE_HEAD)
		return damaged(w, "a page is too short");
	pg->p = p;
	pg->len = len;
	pg->flags = (unsigned)number(p + 8, 2);
	pg->count = (unsigned)number(p + 10, 2);
	if (pg->flags != IS_BRANCH && pg->flags != IS_LEAF)
		return damaged(w, "a page has the wrong type");
	if (pg->count > (len - PAGE_HEAD) / ELEMENT)
		return damaged(w, "a page has more elements than fit in it");
	return 0;
}

/* No tree has a page twice, so that one that leads in circles ends. */
static int
find_page(struct walk *w, uint64_t id, struct page *pg)
{
	const struct bolt	*b = w->b;
	const uint8_t		*p;
	uint64_t		 more;

	if (id < 2 || id >= b->pages || w->left == 0)
		return damaged(w, "a page reference is invalid");
	w->left--;
	p = b->p + id * b->page;
	more = number(p + 12, 4);
	if (number(p, 8) != id || more >= b->pages - id)
		return damaged(w, "a page has an invalid header");
	return parse_page(w, p, (size_t)(more + 1) * b->page, pg);
}

/* Bytes that an element points to, from where it stands. */
static const uint8_t *
pointed(struct walk *w, const struct page *pg, size_t element, uint64_t pos,
    uint64_t n)
{
	size_t	left = pg->len - element;

	if (pos > left || n > left - pos) {
		(void)damaged(w, "a key or value extends beyond its page");
		return NULL;
	}
	return pg->p + element + pos;
}

static int	walk_page(struct walk *, const struct page *, const char *,
		    unsigned);

static int
walk_id(struct walk *w, uint64_t id, const char *bucket, unsigned depth)
{
	struct page	pg;

	if (depth == DEPTH_MAX)
		return damaged(w, "the tree is too deep");
	return find_page(w, id, &pg) == -1 ? -1 :
	    walk_page(w, &pg, bucket, depth + 1);
}

/* A bucket that was found: calls fn for what is in it. */
static int
walk_bucket(struct walk *w, const uint8_t *p, size_t len, unsigned depth)
{
	struct page	pg;

	if (len < 16)
		return damaged(w, "a bucket is too short");
	if (number(p, 8) != 0)
		return walk_id(w, number(p, 8), NULL, depth);
	return parse_page(w, p + 16, len - 16, &pg) == -1 ? -1 :
	    walk_page(w, &pg, NULL, depth);
}

/* One pair, or, while a bucket is looked for, perhaps that. */
static int
on_leaf(struct walk *w, const struct page *pg, size_t at, const char *bucket,
    unsigned depth)
{
	const uint8_t	*e = pg->p + at, *key, *value;
	size_t		 keylen = (size_t)number(e + 8, 4);
	size_t		 len = (size_t)number(e + 12, 4);
	bool		 is_bucket = (number(e, 4) & IS_BUCKET) != 0;

	key = pointed(w, pg, at, number(e + 4, 4), (uint64_t)keylen + len);
	if (key == NULL)
		return -1;
	value = key + keylen;
	if (bucket == NULL)
		return is_bucket ? 0 : w->fn(key, keylen, value, len, w->arg);
	return is_bucket && keylen == strlen(bucket) &&
	    memcmp(key, bucket, keylen) == 0 ?
	    walk_bucket(w, value, len, depth) : 0;
}

/* bucket: what is looked for; NULL: fn gets everything. */
static int
walk_page(struct walk *w, const struct page *pg, const char *bucket,
    unsigned depth)
{
	size_t		at = PAGE_HEAD;
	unsigned	i;
	int		rc = 0;

	for (i = 0; i < pg->count && rc == 0; i++, at += ELEMENT)
		rc = pg->flags == IS_LEAF ? on_leaf(w, pg, at, bucket, depth) :
		    walk_id(w, number(pg->p + at + 8, 8), bucket, depth);
	return rc;
}

int
bolt_each(const struct bolt *b, const char *bucket, bolt_fn *fn, void *arg,
    const char **why)
{
	struct walk	w = { .b = b, .left = b->pages, .fn = fn, .arg = arg };
	int		rc = walk_id(&w, b->root, bucket, 0);

	if (w.why != NULL)
		*why = w.why;
	return rc;
}
