/*
 * The bytes of log, metadata and snapshots: see raft_log.h.
 */
#include "catalogd/server/raft/raft_log.h"
#include "common/base/progress.h"
#include "common/base/version.h"

#include <string.h>
#include <zlib.h>

#define SEGMENT_MAGIC "DISCOLG1"
#define META_MAGIC "DISCOMD3"
#define META_MAGIC_2 "DISCOMD2"
#define META_MAGIC_1 "DISCOMD1"
#define SNAPSHOT_MAGIC "DISCOSN1"
#define FRAME_MAGIC 0xd15c0f3au
#define FRAME_END 0xa5		/* no frame ends in a zero block */
#define DISK_BLOCK 512		/* what a disk writes whole or not at all */
#define META_LEN 56
#define META_LEN_2 48
#define META_LEN_1 40
#define SNAPSHOT_HEAD 52
/* The metadata's flags also hold the minimum. */
#define META_FLAGS 0xffu
#define META_MINIMUM_SHIFT 8

static uint32_t
crc(const uint8_t *p, size_t n)
{
	return (uint32_t)crc32_z(0, p, n);
}

static void
put_u32(uint8_t *p, uint32_t v)
{
	p[0] = (uint8_t)(v >> 24);
	p[1] = (uint8_t)(v >> 16);
	p[2] = (uint8_t)(v >> 8);
	p[3] = (uint8_t)v;
}

/* ---- writing ---- */

void
log_segment_head(struct wbuf *w, uint64_t first)
{
	size_t at = w->len;

	wb_bytes(w, SEGMENT_MAGIC, 8);
	wb_u64(w, first);
	wb_u32(w, 0);
	wb_u32(w, crc(w->p + at, LOG_SEGMENT_HEAD - 4));
}

void
log_frame_begin(struct wbuf *w, uint64_t first)
{
	wb_reset(w);
	wb_u32(w, FRAME_MAGIC);
	wb_u32(w, 0);
	wb_u64(w, first);
	wb_u64(w, 0);
	wb_u64(w, 0);
}

void
log_frame_add(struct wbuf *w, const struct log_entry *e)
{
	uint64_t lag = e->commit < e->index ? e->index + 1 - e->commit : 1;

	put_u32(w->p + 24, e->commit != 0 && lag <= UINT32_MAX ?
	    (uint32_t)lag : 0);
	wb_u64(w, e->term);
	wb_u8(w, e->type);
	wb_u32(w, (uint32_t)e->len);
	wb_bytes(w, e->p, e->len);
}

void
log_frame_end(struct wbuf *w, uint32_t count)
{
	wb_u8(w, FRAME_END);
	put_u32(w->p + 4, (uint32_t)(w->len - LOG_FRAME_HEAD));
	put_u32(w->p + 16, count);
	put_u32(w->p + 20, crc(w->p + LOG_FRAME_HEAD, w->len - LOG_FRAME_HEAD));
	put_u32(w->p + 28, crc(w->p, LOG_FRAME_HEAD - 4));
}

/* ---- reading ---- */

struct frame {
	uint64_t first;
	uint32_t body, count, body_crc, lag;
};

static bool
frame_head(const uint8_t *p, size_t n, struct frame *f)
{
	struct rbuf r;

	if (n < LOG_FRAME_HEAD)
		return false;
	rb_init(&r, p, LOG_FRAME_HEAD);
	if (rb_u32(&r) != FRAME_MAGIC)
		return false;
	f->body = rb_u32(&r);
	f->first = rb_u64(&r);
	f->count = rb_u32(&r);
	f->body_crc = rb_u32(&r);
	f->lag = rb_u32(&r);
	return rb_u32(&r) == crc(p, LOG_FRAME_HEAD - 4) &&
	    f->body <= LOG_FRAME_MAX && f->body > 0 && f->first > 0 &&
	    f->first < LOG_NUMBER_MAX;
}

/* The part of a disk block within [from, to) that is all zero never arrived. */
static bool
block_missing(const uint8_t *p, size_t from, size_t to)
{
	size_t at, end, i;

	for (at = from; at < to; at = end) {
		end = (at / DISK_BLOCK + 1) * DISK_BLOCK;
		if (end > to)
			end = to;
		for (i = at; i < end && p[i] == 0; i++)
			;
		if (i == end)
			return true;
	}
	return false;
}

/*
 * Is there a whole frame header behind this point?  Then what is before it had
 * been synced, and is damaged, not torn.
 */
static bool
frame_follows(const uint8_t *p, size_t n, size_t at)
{
	struct frame f;

	for (; n - at >= LOG_FRAME_HEAD; at++)
		if (p[at] == (FRAME_MAGIC >> 24) &&
		    frame_head(p + at, n - at, &f))
			return true;
	return false;
}

/* The position behind the last byte that is not zero; `at` if there is none. */
static size_t
used_to(const uint8_t *p, size_t n, size_t at)
{
	while (n > at && p[n - 1] == 0)
		n--;
	return n;
}

/*
 * The bytes at `at` are no frame that checks out.  Are they the end of the log,
 * a torn write, or damage?
 */
static enum log_result
judge(const uint8_t *p, size_t n, size_t at, bool last, const char **why)
{
	size_t used = used_to(p, n, at), end;
	struct frame f;
	bool head;

	if (used == at)
		return LOG_OK;
	*why = "a record is corrupt";
	if (!last || frame_follows(p, n, at + 1))
		return LOG_DAMAGED;
	head = frame_head(p + at, n - at, &f);
	if (n - at < LOG_FRAME_HEAD ||
	    (head && f.body > n - at - LOG_FRAME_HEAD))
		return LOG_TORN;
	/*
	 * If the header is unreadable the frame ends with its last byte that is
	 * not zero.
	 */
	end = at + LOG_FRAME_HEAD;
	if (head)
		end += f.body;
	else if (end < used)
		end = used;
	return block_missing(p, at, end) ? LOG_TORN : LOG_DAMAGED;
}

static bool
frame_entries(const uint8_t *body, const struct frame *f, log_entry_fn *fn,
    void *arg)
{
	uint64_t end = f->first + f->count;
	uint64_t commit = f->lag != 0 && f->lag < end ? end - f->lag : 0;
	struct log_entry e;
	struct rbuf r;
	uint32_t i;

	rb_init(&r, body, f->body);
	for (i = 0; i < f->count && rb_ok(&r); i++) {
		e.index = f->first + i;
		/* A later frame can replace the rest of this one. */
		e.commit = commit < e.index ? commit : e.index;
		e.term = rb_u64(&r);
		e.type = rb_u8(&r);
		e.len = rb_u32(&r);
		e.p = rb_bytes(&r, e.len);
		if (rb_ok(&r) && fn != NULL)
			fn(&e, arg);
	}
	return rb_u8(&r) == FRAME_END && rb_done(&r);
}

enum log_result
log_scan(const uint8_t *p, size_t n, uint64_t first, bool last,
    log_entry_fn *fn, void *arg, size_t *good, const char **why)
{
	struct frame f;
	uint64_t next = first;
	size_t at;

	*good = 0;
	*why = NULL;
	if (n < LOG_SEGMENT_HEAD) {
		*why = "the file is too short";
		return last ? LOG_TORN : LOG_DAMAGED;
	}
	if (crc(p, LOG_SEGMENT_HEAD - 4) !=
	    ((uint32_t)p[20] << 24 | (uint32_t)p[21] << 16 |
	    (uint32_t)p[22] << 8 | p[23]) ||
	    memcmp(p, SEGMENT_MAGIC, 8) != 0) {
		*why = "the header is corrupt";
		return last && used_to(p, n, 0) == 0 ? LOG_TORN : LOG_DAMAGED;
	}
	for (at = LOG_SEGMENT_HEAD; *good = at, at < n;
	    at += LOG_FRAME_HEAD + f.body) {
		if (!frame_head(p + at, n - at, &f) ||
		    f.body > n - at - LOG_FRAME_HEAD ||
		    crc(p + at + LOG_FRAME_HEAD, f.body) != f.body_crc)
			return judge(p, n, at, last, why);
		if (f.first > next || f.first < first ||
		    !frame_entries(p + at + LOG_FRAME_HEAD, &f, fn, arg)) {
			*why = "records are missing or out of order";
			return LOG_DAMAGED;
		}
		next = f.first + f.count;
	}
	return LOG_OK;
}

void
log_scan_intact(const uint8_t *p, size_t n, log_entry_fn *fn, void *arg)
{
	size_t at = LOG_SEGMENT_HEAD, used = used_to(p, n, 0);
	struct frame f;

	while (at < used) {
		if (!frame_head(p + at, n - at, &f)) {
			fn(NULL, arg);
			at++;
			continue;
		}
		at += LOG_FRAME_HEAD;
		if (f.body > n - at || crc(p + at, f.body) != f.body_crc ||
		    !frame_entries(p + at, &f, fn, arg))
			fn(NULL, arg);
		at += f.body;
	}
}

size_t
log_last_frame(const uint8_t *p, size_t good)
{
	struct frame f;
	size_t at, last = 0;

	for (at = LOG_SEGMENT_HEAD; at < good &&
	    frame_head(p + at, good - at, &f); at += LOG_FRAME_HEAD + f.body)
		last = at;
	return last;
}

/* ---- metadata and snapshots ---- */

void
log_meta_encode(struct wbuf *w, const struct log_meta *m)
{
	wb_reset(w);
	wb_bytes(w, META_MAGIC, 8);
	wb_u64(w, m->id);
	wb_u64(w, m->term);
	wb_u64(w, m->vote);
	wb_u64(w, m->cluster);
	wb_u64(w, m->last);
	wb_u32(w, m->flags | m->minimum << META_MINIMUM_SHIFT);
	wb_u32(w, crc(w->p, META_LEN - 4));
	if (m->minimum == 0)
		return;
	wb_printf(w, "\nThis log needs disco %s or later.  Older versions "
	    "report that this file is too\nlarge.  Start the newer version, "
	    "and run \"discoctl operator downgrade\".\n",
	    version_of_level(m->minimum).text);
	while (w->len < META_MARKED_LEN)
		wb_u8(w, w->len == META_MARKED_LEN - 1 ? '\n' : ' ');
}

int
log_meta_decode(const uint8_t *p, size_t n, struct log_meta *m)
{
	struct rbuf r;
	bool first, second;

	if (n == META_MARKED_LEN)
		n = META_LEN;
	first = n == META_LEN_1 && memcmp(p, META_MAGIC_1, 8) == 0;
	second = n == META_LEN_2 && memcmp(p, META_MAGIC_2, 8) == 0;
	if (!first && !second &&
	    (n != META_LEN || memcmp(p, META_MAGIC, 8) != 0))
		return -1;
	rb_init(&r, p + 8, n - 8);
	m->id = rb_u64(&r);
	m->term = rb_u64(&r);
	m->vote = rb_u64(&r);
	m->cluster = first ? 0 : rb_u64(&r);
	m->last = first || second ? 0 : rb_u64(&r);
	m->flags = rb_u32(&r);
	m->minimum = (uint8_t)(m->flags >> META_MINIMUM_SHIFT);
	m->flags &= META_FLAGS;
	return rb_u32(&r) == crc(p, n - 4) && m->id != 0 &&
	    m->term < LOG_NUMBER_MAX ? 0 : -1;
}

void
log_snapshot_head(struct wbuf *w, const struct log_snapshot *s)
{
	uLong sum;

	sum = crc32_z(0, s->conf, s->conf_len);
	for (size_t off = 0; off < s->data_len; off += PROGRESS_BYTES)
		sum = crc32_z(sum, s->data + off,
		    progress_piece(s->data_len - off));
	wb_reset(w);
	wb_bytes(w, SNAPSHOT_MAGIC, 8);
	wb_u64(w, s->index);
	wb_u64(w, s->term);
	wb_u64(w, s->conf_index);
	wb_u32(w, (uint32_t)s->conf_len);
	wb_u64(w, s->data_len);
	wb_u32(w, (uint32_t)sum);
	wb_u32(w, crc(w->p, SNAPSHOT_HEAD - 4));
	wb_bytes(w, s->conf, s->conf_len);
}

uint64_t
log_snapshot_size(const struct log_snapshot *s)
{
	return (uint64_t)SNAPSHOT_HEAD + s->conf_len + s->data_len;
}

/* Decodes the numbers in a snapshot's header, or returns false. */
static bool
snapshot_head(const uint8_t *p, size_t n, struct log_snapshot *s, uint32_t *sum)
{
	struct rbuf r;
	uint64_t data_len;

	if (n < SNAPSHOT_HEAD || memcmp(p, SNAPSHOT_MAGIC, 8) != 0)
		return false;
	rb_init(&r, p + 8, n - 8);
	s->index = rb_u64(&r);
	s->term = rb_u64(&r);
	s->conf_index = rb_u64(&r);
	s->conf_len = rb_u32(&r);
	data_len = rb_u64(&r);
	s->data_len = (size_t)data_len;
	*sum = rb_u32(&r);
	return rb_u32(&r) == crc(p, SNAPSHOT_HEAD - 4) &&
	    data_len <= SIZE_MAX / 2 && s->index < LOG_NUMBER_MAX &&
	    s->term < LOG_NUMBER_MAX && s->conf_index < LOG_NUMBER_MAX;
}

int
log_snapshot_decode(const uint8_t *p, size_t n, struct log_snapshot *s)
{
	uint32_t sum;

	s->conf = NULL;
	if (!snapshot_head(p, n, s, &sum) || s->conf_len > n - SNAPSHOT_HEAD)
		return -1;
	s->conf = p + SNAPSHOT_HEAD;
	s->data = s->conf + s->conf_len;
	return log_snapshot_size(s) == n &&
	    crc(s->conf, n - SNAPSHOT_HEAD) == sum ? 0 : -1;
}

bool
log_snapshot_check(struct log_snapshot_check *c, const uint8_t *p, size_t n)
{
	struct log_snapshot s;

	if (!c->begun) {
		if (!snapshot_head(p, n, &s, &c->expected))
			return false;
		c->begun = true;
		c->left = log_snapshot_size(&s) - SNAPSHOT_HEAD;
		p += SNAPSHOT_HEAD;
		n -= SNAPSHOT_HEAD;
	}
	if (n > c->left)
		return false;
	c->left -= n;
	c->sum = (uint32_t)crc32_z(c->sum, p, n);
	return c->left > 0 || c->sum == c->expected;
}
