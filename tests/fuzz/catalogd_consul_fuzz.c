/*
 * What a Consul server left, as a log begins with it.  The first byte says what
 * follows: 0 raft.db, whose meta pages are summed anew, for no fuzzer finds such
 * a sum; 1 the records of a snapshot with parts of commands; 2 entries, each a
 * type, a length of two bytes and a body; 255 a length of two bytes,
 * wal-meta.db and its first segment, whose commits are summed anew if its size
 * is even.  What comes of it can be written, and read again.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/snapshot/consul_raftdb.h"
#include "catalogd/server/snapshot/consul_chunks.h"
#include "catalogd/server/store/store.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/base/buf.h"

#define PAGE 4096
#define META 16
#define SUM (META + 56)

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* FNV-1a, little-endian, behind what it is of. */
static void
sum(uint8_t *page)
{
	uint64_t h = 0xcbf29ce484222325u;
	size_t i;

	for (i = META; i < SUM; i++)
		h = (h ^ page[i]) * 0x100000001b3u;
	for (i = 0; i < 8; i++)
		page[SUM + i] = (uint8_t)(h >> 8 * i);
}

static void
can_be_kept(const struct store *s, uint64_t index)
{
	struct store *again = store_new();
	const char *why;
	struct wbuf w;

	wb_init(&w, 0);
	store_dump(s, &w);
	if (store_restore(again, index, w.p, w.len, &why) == -1)
		abort();
	store_free(again);
	wb_free(&w);
}

static void
log_file(const uint8_t *p, size_t n, const struct wal_segment *segment)
{
	uint8_t *db = memcpy(xmalloc(n + 1), p, n);
	struct consul_log log = { .db = db, .dblen = n, .wal = segment != NULL,
	    .segment = segment, .nsegments = 1 };
	struct consul_summary v = { 0 };
	struct store *s = store_new();
	char err[512] = "";
	uint64_t index;

	if (n >= 2 * PAGE) {
		sum(db);
		sum(db + PAGE);
	}
	index = consul_log_replay(s, 0, NULL, 0, &log, &v, err, sizeof(err));
	if (index != 0)
		can_be_kept(s, index);
	else if (err[0] == '\0')
		abort();
	schema_clear(&consul_summary_schema, &v);
	store_free(s);
	free(db);
}

/* Writes the CRC-32C into everything that looks like a commit frame. */
static void
sum_commits(uint8_t *p, size_t n)
{
	uint32_t crc = UINT32_MAX;

	for (size_t at = 0; at + 8 <= n; at += 8) {
		bool commit = memcmp(p + at, "\3\0\0\0", 4) == 0;

		for (size_t i = 0; commit && i < 4; i++)
			p[at + 4 + i] = (uint8_t)(~crc >> 8 * i);
		for (size_t i = 0; i < 64; i++)
			crc = crc >> 1 ^ ((crc ^ p[at + i / 8] >> i % 8) & 1 ?
			    0x82f63b78U : 0);
		if (commit)
			crc = UINT32_MAX;
	}
}

static void
wal(const uint8_t *p, size_t n)
{
	struct wal_segment segment = {
		.name = "00000000000000000001-0000000000000000.wal"
	};
	const uint8_t *db;
	uint8_t *copy;
	struct rbuf r;
	size_t len;

	rb_init(&r, p, n);
	len = rb_u16(&r);
	if ((db = rb_bytes(&r, len)) == NULL || !rb_ok(&r))
		return;
	segment.p = copy = memcpy(xmalloc(r.n + 1), r.p, r.n);
	segment.len = r.n;
	if (r.n % 2 == 0)
		sum_commits(copy, r.n);
	log_file(db, len, &segment);
	free(copy);
}

static void
parts(const uint8_t *p, size_t n)
{
	struct consul_parts *c = consul_parts_new(p, n);
	const char *why;
	struct wbuf w;

	/* Part 1 of 2 of command 1, as protobuf. */
	wb_init(&w, 0);
	if (consul_parts_add(c, 2, (const uint8_t *)"\x08\x01\x10\x01\x18\x02",
	    6, p, n, &w, &why) == -1 && why == NULL)
		abort();
	(void)consul_parts_add(c, 2, p, n < 32 ? n : 32, p, n, &w, &why);
	wb_free(&w);
	consul_parts_free(c);
}

static void
apply_entry(struct store *s, uint64_t index, uint8_t type, const uint8_t *body,
    size_t len)
{
	struct store_answer a;
	struct changes ch = { 0 };
	struct wbuf w;

	wb_init(&w, 0);
	wb_u8(&w, type);
	wb_bytes(&w, body, len);
	store_apply(s, index, w.p, w.len, &a, &ch);
	store_answer_clear(&a);
	changes_clear(&ch);
	wb_free(&w);
}

static void
entries(const uint8_t *p, size_t n)
{
	struct store *s = store_new();
	uint64_t index = 0;
	const uint8_t *body;
	struct rbuf r;
	size_t len;
	uint8_t type;

	rb_init(&r, p, n);
	while (r.n > 0) {
		type = rb_u8(&r);
		len = rb_u16(&r);
		if ((body = rb_bytes(&r, len)) == NULL)
			break;
		if (type == ENTRY_INTENTION || type == ENTRY_CONFIG)
			apply_entry(s, ++index, type, body, len);
		else
			(void)store_keep_entry(s, ++index, type, body, len);
	}
	can_be_kept(s, index + 1);
	store_free(s);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	log_set_level(LOG_L_ERR);
	if (n == 0)
		return 0;
	if (p[0] == 0)
		log_file(p + 1, n - 1, NULL);
	else if (p[0] == UINT8_MAX)
		wal(p + 1, n - 1);
	else if (p[0] == 1)
		parts(p + 1, n - 1);
	else
		entries(p + 1, n - 1);
	return 0;
}
