/*
 * Encodes and replays the sections of the saved cache.  See keep_file.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "dnsd/keep_file.h"
#include "dnsd/view_message.h"

#define MAGIC		"disco views 1\n"
#define MAGIC_LEN	(sizeof(MAGIC) - 1)
#define HEAD_LEN	(MAGIC_LEN + 8 + 4)
#define RECORD_HEAD_LEN	(8 + 4)
#define HASH_LEN	8

enum record_type { RECORD_WHOLE, RECORD_PARTIAL, RECORD_AGE };

struct record {
	enum record_type type;
	uint64_t	 kind;
	char		*name;
	const uint8_t	*raw;		/* points into the file */
	size_t		 len;
	size_t		 section;	/* its offset in the file */
	uint64_t	 age_ms;	/* at the time of reading */
};

struct records {
	struct record	*item;
	size_t		 n;
	bool		 set;		/* for VEC_ADD() */
};

/* The records of one view, from its last whole one on. */
struct chain {
	const struct record	*first, *last;
};

/* ---- writing ---- */

void
keep_begin(struct wbuf *w, uint64_t wall_ms)
{
	wb_bytes(w, MAGIC, MAGIC_LEN);
	wb_u64(w, wall_ms);
	wb_u32(w, 0);
}

void
keep_put(struct wbuf *w, const uint8_t *raw, size_t len, uint64_t age_ms)
{
	if (w->len + RECORD_HEAD_LEN + len + HASH_LEN > KEEP_FILE_MAX)
		return;
	wb_u64(w, age_ms);
	wb_u32(w, (uint32_t)len);
	wb_bytes(w, raw, len);
	/* The head ends with the number of records, which is big-endian. */
	for (uint8_t *digit = w->p + HEAD_LEN - 1; ++*digit == 0; digit--)
		;
}

bool
keep_is_empty(const struct wbuf *w)
{
	return w->len == HEAD_LEN;
}

void
keep_end(struct wbuf *w)
{
	wb_u64(w, hash_bytes(w->p, w->len, 0));
}

void
keep_encode_name(struct wbuf *w, enum view_kind kind, const char *name)
{
	struct msg_view	m = {
		.kind = kind, .name = (char *)(uintptr_t)name, .recall = true
	};

	schema_encode(&msg_view_schema, &m, w);
}

/* ---- reading ---- */

static bool
has_magic(const uint8_t *p, size_t len)
{
	return len >= MAGIC_LEN && memcmp(p, MAGIC, MAGIC_LEN) == 0;
}

/* Returns the length of the section that starts here, or 0 if it is damaged. */
static size_t
section_length(const uint8_t *p, size_t len)
{
	struct rbuf	r;
	uint64_t	hash;

	if (!has_magic(p, len))
		return 0;
	rb_init(&r, p + MAGIC_LEN, len - MAGIC_LEN);
	(void)rb_u64(&r);
	for (uint32_t n = rb_u32(&r); n > 0 && rb_ok(&r); n--) {
		(void)rb_u64(&r);
		(void)rb_bytes(&r, rb_u32(&r));
	}
	hash = rb_u64(&r);
	if (!rb_ok(&r))
		return 0;
	len -= r.n;
	return hash == hash_bytes(p, len - HASH_LEN, 0) ? len : 0;
}

/* Sets the type, kind and name.  Returns false if the message is malformed. */
static bool
identify(struct record *rec)
{
	struct msg_view	m;
	struct rbuf	r;

	rb_init(&r, rec->raw, rec->len);
	if (schema_decode(&msg_view_schema, &r, &m) == -1)
		return false;
	if (m.recall)
		rec->type = RECORD_AGE;
	else
		rec->type = m.partial ? RECORD_PARTIAL : RECORD_WHOLE;
	rec->kind = m.kind;
	rec->name = view_name(&m);
	schema_clear(&msg_view_schema, &m);
	return true;
}

/* Adds the records of an intact section, and returns its age. */
static uint64_t
read_section(struct records *all, const uint8_t *file, size_t offset,
    size_t len, uint64_t wall_ms)
{
	struct record	rec = { .section = offset };
	struct rbuf	r;
	uint64_t	written_ms, age_ms;

	rb_init(&r, file + offset + MAGIC_LEN, len - MAGIC_LEN);
	written_ms = rb_u64(&r);
	age_ms = wall_ms > written_ms ? wall_ms - written_ms : 0;
	for (uint32_t n = rb_u32(&r); n > 0; n--) {
		if (__builtin_add_overflow(rb_u64(&r), age_ms, &rec.age_ms))
			rec.age_ms = KEEP_REMOVED;
		rec.len = rb_u32(&r);
		rec.raw = rb_bytes(&r, rec.len);
		if (identify(&rec))
			memcpy(VEC_ADD(all), &rec, sizeof(rec));
	}
	return age_ms;
}

static int
view_cmp(const struct record *a, const struct record *b)
{
	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return strcasecmp(a->name, b->name);
}

static int
position_cmp(const struct record *a, const struct record *b)
{
	return (a->raw > b->raw) - (a->raw < b->raw);
}

static int
record_cmp(const void *a, const void *b)
{
	int	c = view_cmp(a, b);

	return c != 0 ? c : position_cmp(a, b);
}

static int
chain_cmp(const void *x, const void *y)
{
	const struct record	*a = ((const struct chain *)x)->last;
	const struct record	*b = ((const struct chain *)y)->last;

	if (a->section != b->section)
		return a->section > b->section ? -1 : 1;
	return position_cmp(a, b);
}

/* Sorts the records, and returns the number of views that they leave. */
static size_t
find_chains(struct records *all, struct chain *chains)
{
	const struct record	*first = NULL, *rec;
	size_t			 n = 0;

	if (all->n > 0)
		qsort(all->item, all->n, sizeof(*all->item), record_cmp);
	for (size_t i = 0; i < all->n; i++) {
		rec = &all->item[i];
		if (rec->age_ms == KEEP_REMOVED)
			first = NULL;
		else if (rec->type == RECORD_WHOLE)
			first = rec;
		if (i + 1 < all->n && view_cmp(rec, rec + 1) == 0)
			continue;
		if (first != NULL)
			chains[n++] = (struct chain){ first, rec };
		first = NULL;
	}
	qsort(chains, n, sizeof(*chains), chain_cmp);
	return n;
}

static void
report_view(const struct chain *c, keep_fn *fn, void *arg)
{
	struct msg_view	m;
	struct wbuf	w;

	wb_init(&w, 0);
	for (const struct record *rec = c->first; rec <= c->last; rec++)
		if (rec->type != RECORD_AGE)
			wb_bytes(&w, rec->raw, rec->len);
	if (view_message_decode(w.p, w.len, &m) == 0) {
		fn(&m, w.p, w.len, c->last->age_ms, arg);
		schema_clear(&msg_view_schema, &m);
	}
	wb_free(&w);
}

int
keep_read(const uint8_t *p, size_t len, uint64_t wall_ms, keep_fn *fn,
    void *arg, uint64_t *age_ms, const char **why)
{
	struct records	 all = { 0 };
	struct chain	*chains;
	size_t		 offset = 0, n;

	for (; (n = section_length(p + offset, len - offset)) > 0; offset += n)
		*age_ms = read_section(&all, p, offset, n, wall_ms);
	if (offset == 0) {
		*why = has_magic(p, len) ? "damaged" : "not a DNS cache file";
		return -1;
	}
	chains = xcalloc(all.n + 1, sizeof(*chains));
	n = find_chains(&all, chains);
	for (size_t i = 0; i < n; i++)
		report_view(&chains[i], fn, arg);
	free(chains);
	for (size_t i = 0; i < all.n; i++)
		free(all.item[i].name);
	free(all.item);
	return (int)n;
}
