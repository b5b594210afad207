/*
 * Reader for Consul's write-ahead log.  See consul_wal.h.
 */
#include "catalogd/server/snapshot/consul_wal.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/util.h"
#include "common/schema/schema_protobuf.h"

#define MAGIC		0x58eb6b0dU
#define CODEC_BINARY	1
#define FRAME_ALIGN	8
#define META_MAX	(1U << 20)
#define CRC32C_POLY	0x82f63b78U

enum { FRAME_ENTRY = 1, FRAME_OFFSETS, FRAME_COMMIT };

/* MaxIndex is 0 in the last segment, which is still being written. */
#define WAL_RANGE(F, T)							\
	F(T, UINT, , id, "ID", 0, NULL)					\
	F(T, UINT, , base, "BaseIndex", 0, NULL)			\
	F(T, UINT, , min, "MinIndex", 0, NULL)				\
	F(T, UINT, , max, "MaxIndex", 0, NULL)				\
	F(T, UINT, , codec, "Codec", 0, NULL)
SCHEMA_DECLARE(wal_range, WAL_RANGE)
SCHEMA_DEFINE(wal_range, WAL_RANGE)

#define WAL_META(F, T)							\
	F(T, LIST, wal_range, segments, "Segments", 0, NULL)
SCHEMA_DECLARE(wal_meta, WAL_META)
SCHEMA_DEFINE(wal_meta, WAL_META)

/* One segment that is being read. */
struct scan {
	const struct wal_reader	*reader;
	const struct wal_range	*range;
	char			 name[WAL_NAME_SIZE];
	uint64_t		 next;		/* index of the next entry */
};

static int
refuse(const struct wal_reader *w, const char *file, const char *why)
{
	(void)snprintf(w->err, w->errlen, "raft/wal/%s: %s", file, why);
	return -1;
}

static uint32_t
crc32c(const uint8_t *p, size_t n)
{
	static uint32_t	table[256];
	uint32_t	crc = UINT32_MAX;

	for (uint32_t i = 0; table[255] == 0; i++) {
		uint32_t	c = i;

		for (int bit = 0; bit < 8; bit++)
			c = c >> 1 ^ (c & 1 ? CRC32C_POLY : 0);
		table[i] = c;
	}
	while (n-- > 0)
		crc = crc >> 8 ^ table[(crc ^ *p++) & 0xff];
	return ~crc;
}

/* ---- frames ---- */

static uint64_t
get_le64(struct rbuf *r)
{
	const uint8_t	*p = rb_bytes(r, sizeof(uint64_t));
	uint64_t	 n = 0;

	if (p != NULL)
		memcpy(&n, p, sizeof(n));
	return le64toh(n);
}

struct frame {
	uint8_t		 type;
	uint32_t	 number;
	const uint8_t	*body;
};

/* Returns false at the end of the frames. */
static bool
next_frame(struct rbuf *r, struct frame *f)
{
	uint64_t	head = get_le64(r);

	f->type = (uint8_t)head;
	f->number = (uint32_t)(head >> 32);
	if (f->type == FRAME_ENTRY || f->type == FRAME_OFFSETS) {
		f->body = rb_bytes(r, f->number);
		(void)rb_bytes(r, -f->number % FRAME_ALIGN);
	} else if (f->type != FRAME_COMMIT)
		return false;
	return rb_ok(r);
}

enum batch { BATCH_NONE, BATCH_GOOD, BATCH_BAD };

/* Reads up to the next commit, whose checksum covers the bytes from start. */
static enum batch
next_batch(struct rbuf *r, const uint8_t *start)
{
	struct frame	f;

	for (const uint8_t *at = r->p; next_frame(r, &f); at = r->p)
		if (f.type == FRAME_COMMIT)
			return crc32c(start, (size_t)(at - start)) == f.number ?
			    BATCH_GOOD : BATCH_BAD;
	return BATCH_NONE;
}

/*
 * Is there a good batch of entries further on?  Then a bad one is not a torn
 * write.  The damage may be in a frame's head, so every position is tried.
 */
static bool
good_batch_follows(struct rbuf r)
{
	const uint8_t	*start = NULL, *at;
	uint64_t	 head;

	while (r.n >= FRAME_ALIGN) {
		at = r.p;
		head = get_le64(&r);
		if ((uint32_t)head != FRAME_COMMIT)
			continue;
		if (start != NULL && start < at && *start == FRAME_ENTRY &&
		    crc32c(start, (size_t)(at - start)) == head >> 32)
			return true;
		start = r.p;
	}
	return false;
}

/* ---- entries ---- */

static const uint8_t *
get_bytes(struct rbuf *r, size_t *len)
{
	uint64_t	n = pb_get(r);

	*len = n > r->n ? SIZE_MAX : (size_t)n;
	return rb_bytes(r, *len);
}

static int
read_entry(struct scan *s, const struct frame *f)
{
	struct consul_record	x;
	struct rbuf		r;

	rb_init(&r, f->body, f->number);
	x.index = pb_get(&r);
	x.term = pb_get(&r);
	x.type = pb_get(&r);
	x.data = get_bytes(&r, &x.len);
	x.ext = get_bytes(&r, &x.extlen);
	if (!rb_ok(&r) || x.index != s->next++)
		return refuse(s->reader, s->name, "an entry is damaged");
	if (x.index < s->range->min ||
	    (s->range->max != 0 && x.index > s->range->max))
		return 0;
	return s->reader->fn(&x, s->reader->arg);
}

static int
read_batch(struct scan *s, struct rbuf r)
{
	struct frame	f;

	while (next_frame(&r, &f) && f.type != FRAME_COMMIT)
		if (f.type == FRAME_ENTRY && read_entry(s, &f) == -1)
			return -1;
	return 0;
}

/* ---- segments ---- */

/* The header is written with the first batch, so a new file has none. */
static int
read_file(struct scan *s, const struct wal_segment *file)
{
	const struct wal_range	*range = s->range;
	const uint8_t		*start = file->p;
	struct rbuf		 r, batch;
	bool			 header;

	rb_init(&r, file->p, file->len);
	header = get_le64(&r) == MAGIC;
	header &= get_le64(&r) == range->base;
	header &= get_le64(&r) == range->id;
	header &= get_le64(&r) == range->codec;
	for (batch = r; next_batch(&r, start) == BATCH_GOOD; batch = r) {
		if (!header)
			return refuse(s->reader, s->name,
			    "the header does not match wal-meta.db");
		if (read_batch(s, batch) == -1)
			return -1;
		start = r.p;
	}
	if (range->max != 0 ? s->next <= range->max :
	    rb_ok(&batch) && good_batch_follows(batch))
		return refuse(s->reader, s->name, "the segment is damaged");
	return 0;
}

static int
read_segment(const struct wal_reader *w, const struct wal_range *range)
{
	struct scan	s = { w, range, "", range->base };

	if (range->max != 0 && range->max <= w->after)
		return 0;
	(void)snprintf(s.name, sizeof(s.name), "%020" PRIu64 "-%016" PRIx64
	    ".wal", range->base, range->id);
	if (range->codec != CODEC_BINARY)
		return refuse(w, s.name, "the codec is unknown");
	for (size_t i = 0; i < w->nsegments; i++)
		if (strcmp(w->segment[i].name, s.name) == 0)
			return read_file(&s, &w->segment[i]);
	return refuse(w, s.name, "the file is missing");
}

static int
on_meta(const uint8_t *key, size_t keylen, const uint8_t *value, size_t len,
    void *arg)
{
	const struct json	*at;
	struct json		*tree;
	char			 err[128];

	if (keylen != 1 || key[0] != 'm' || len > META_MAX ||
	    (tree = json_parse((const char *)value, len, err,
	    sizeof(err))) == NULL)
		return 0;
	/* After an error the list is empty, which the caller refuses. */
	(void)schema_json_decode(&wal_meta_schema, tree, 0, arg, err,
	    sizeof(err), &at);
	json_free(tree);
	return 1;
}

int
wal_each(const struct bolt *db, const struct wal_reader *w)
{
	struct wal_meta	 meta = { 0 };
	const char	*why = "the list of segments is missing or damaged";
	int		 rc = 0;

	if (bolt_each(db, "wal-meta", on_meta, &meta, &why) == -1 ||
	    meta.segments.n == 0 || meta.segments.n > WAL_SEGMENTS_MAX)
		rc = refuse(w, "wal-meta.db", why);
	for (size_t i = 0; rc == 0 && i < meta.segments.n; i++)
		rc = read_segment(w, &meta.segments.item[i]);
	schema_clear(&wal_meta_schema, &meta);
	return rc;
}
