/*
 * What a Consul server left, as a log begins with it.  The first byte says what
 * follows: 0 raft.db, whose meta pages are summed anew, for no fuzzer finds such
 * a sum; 1 the records of a snapshot with parts of commands; 2 entries, each a
 * type, a length of two bytes and a body.  What comes of it can be written, and
 * read again.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/snapshot/consul_raftdb.h"
#include "catalogd/server/snapshot/consul_chunks.h"
#include "catalogd/store/store.h"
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
log_file(const uint8_t *p, size_t n)
{
	uint8_t *db = memcpy(xmalloc(n + 1), p, n);
	struct consul_voters v = { 0 };
	struct store *s = store_new();
	char err[512] = "";
	uint64_t index;

	if (n >= 2 * PAGE) {
		sum(db);
		sum(db + PAGE);
	}
	index = consul_log_replay(s, 0, NULL, 0, db, n, &v, err, sizeof(err));
	if (index != 0)
		can_be_kept(s, index);
	else if (err[0] == '\0')
		abort();
	store_free(s);
	free(db);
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
		log_file(p + 1, n - 1);
	else if (p[0] == 1)
		parts(p + 1, n - 1);
	else
		entries(p + 1, n - 1);
	return 0;
}
