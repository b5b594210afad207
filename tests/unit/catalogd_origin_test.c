/*
 * What a log can begin with, from a directory that Consul 1.8.7 left: keys, a
 * session, a query, ACLs, configuration entries and intentions, changed and
 * deleted; a snapshot, and what was written after it.
 */
#include <sys/file.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/snapshot/import.h"
#include "catalogd/server/store/store.h"
#include "common/codec/msgpack.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define RECORDED	"tests/vectors/consul"
#define NODE_ID		"5c1d2f0e-52a7-4b9e-9a4d-0f3c5d0c8a11"
#define NEWEST		"raft/snapshots/2-57-1797912352275"
#define OLDER		"raft/snapshots/2-48-1797912348626"

/* ---- a copy of it, to be changed ---- */

static const char *const files[] = {
	"raft/raft.db", NEWEST "/meta.json", NEWEST "/state.bin",
	OLDER "/meta.json", OLDER "/state.bin"
};

static void
in_dir(char *buf, size_t len, const char *dir, const char *name)
{
	ck_assert_int_lt(snprintf(buf, len, "%s/%s", dir, name), (int)len);
}

static void
make_copy(char *dir, size_t dirlen)
{
	static const char *const dirs[] = { "raft", "raft/snapshots", NEWEST,
	    OLDER };
	char path[256], *text;
	size_t i, len;

	unit_dir_make(dir, dirlen);
	for (i = 0; i < NELEM(dirs); i++) {
		in_dir(path, sizeof(path), dir, dirs[i]);
		ck_assert_int_eq(mkdir(path, 0700), 0);
	}
	for (i = 0; i < NELEM(files); i++) {
		in_dir(path, sizeof(path), RECORDED, files[i]);
		ck_assert_ptr_nonnull(text = file_read(path, 1 << 20, &len));
		in_dir(path, sizeof(path), dir, files[i]);
		ck_assert_int_eq(file_write_atomic(path, text, len, 0600), 0);
		free(text);
	}
}

static void
drop(const char *dir, const char *name)
{
	char path[256], to[256];

	in_dir(path, sizeof(path), dir, name);
	snprintf(to, sizeof(to), "%s/raft/%zu", dir, strlen(name));
	ck_assert_int_eq(rename(path, to), 0);
}

static void
flip(const char *dir, const char *name, off_t at)
{
	char path[256];
	uint8_t b;
	int fd;

	in_dir(path, sizeof(path), dir, name);
	ck_assert_int_ne(fd = open(path, O_RDWR), -1);
	ck_assert_int_eq(pread(fd, &b, 1, at), 1);
	b ^= 0x40;
	ck_assert_int_eq(pwrite(fd, &b, 1, at), 1);
	close(fd);
}

/* ---- what comes of it ---- */

/* NULL, or the state as a store, and its index. */
static struct store *
begun(const char *dir, bool found, const char *node_id, uint64_t *index,
    char *err, size_t errlen)
{
	struct origin *o = origin_open(dir, found);
	const struct replica_state *st;
	struct store *s = NULL;
	const char *why = "";

	/* The emulator that RUN names has no seccomp. */
	origin_read(o, str_empty(getenv("RUN")));
	if ((st = origin_state(o, node_id, err, errlen)) != NULL) {
		*index = st->index;
		s = store_new();
		if (store_restore(s, st->index, st->p, st->len, &why) == -1)
			ck_abort_msg("%s", why);
	}
	origin_free(o);
	return s;
}

static struct store *
begins(const char *dir, uint64_t *index)
{
	char err[1024] = "";
	struct store *s = begun(dir, false, "", index, err, sizeof(err));

	if (s == NULL)
		ck_abort_msg("%s", err);
	return s;
}

static void
refused(const char *dir, const char *why)
{
	char err[1024] = "";
	uint64_t index;

	ck_assert_ptr_null(begun(dir, false, "", &index, err, sizeof(err)));
	if (strstr(err, why) == NULL || strstr(err, dir) == NULL)
		ck_abort_msg("'%s' has no '%s'", err, why);
}

struct piece { const uint8_t *p; size_t n; };

static int
cmp_piece(const void *a, const void *b)
{
	const struct piece *x = a, *y = b;
	size_t n = x->n < y->n ? x->n : y->n;
	int c = memcmp(x->p, y->p, n);

	return c != 0 ? c : x->n < y->n ? -1 : x->n > y->n;
}

/* Is that map a link, { ID, Name }?  Consul looks its name up when it reads. */
static bool
is_link(const struct piece *pair, size_t n)
{
	return n == 2 && pair[0].n > 2 && memcmp(pair[0].p, "\xa2ID", 3) == 0 &&
	    pair[1].n > 4 && memcmp(pair[1].p, "\xa4Name", 5) == 0;
}

/* Copies a value with the fields of maps in order: Consul's have none. */
static void
put_sorted(struct wbuf *w, struct rbuf *r)
{
	enum mp_type type = mp_peek(r);
	struct piece pair[64];
	const uint8_t *from = r->p;
	struct wbuf b[64];
	size_t i, n;

	if (type != MP_ARRAY && type != MP_MAP) {
		mp_skip(r);
		wb_bytes(w, from, (size_t)(r->p - from));
		return;
	}
	n = type == MP_MAP ? mp_get_map(r) : mp_get_array(r);
	ck_assert_uint_le(n, NELEM(b));
	for (i = 0; i < n; i++) {
		wb_init(&b[i], 0);
		if (type == MP_MAP)
			put_sorted(&b[i], r);
		put_sorted(&b[i], r);
		pair[i].p = b[i].p;
		pair[i].n = b[i].len;
	}
	if (type == MP_MAP && n > 0)
		qsort(pair, n, sizeof(*pair), cmp_piece);
	wb_u8(w, (uint8_t)n);
	for (i = 0; i < n; i++)
		if (type == MP_ARRAY || !is_link(pair, n) || i == 0)
			wb_bytes(w, pair[i].p, pair[i].n);
	for (i = 0; i < n; i++)
		wb_free(&b[i]);
}

/* The records of a store, sorted: their order says nothing. */
static size_t
records(const struct store *s, struct wbuf *w, struct piece *all, size_t max)
{
	struct wbuf dump;
	size_t at, i, n = 0;
	struct rbuf r;

	wb_init(&dump, 0);
	wb_init(w, 0);
	store_dump(s, &dump);
	rb_init(&r, dump.p, dump.len);
	mp_skip(&r);
	while (r.n > 0) {
		ck_assert_uint_lt(n, max);
		at = w->len;
		wb_u8(w, rb_u8(&r));
		put_sorted(w, &r);
		ck_assert(rb_ok(&r));
		all[n++].n = w->len - at;
	}
	for (at = i = 0; i < n; at += all[i++].n)
		all[i].p = w->p + at;
	qsort(all, n, sizeof(*all), cmp_piece);
	wb_free(&dump);
	return n;
}

/* Shows a record that one alone has. */
static void
show(const char *who, const struct piece *r)
{
	size_t i;

	printf("%s alone: type %u, ", who, r->p[0]);
	for (i = 1; i < r->n; i++)
		putchar(r->p[i] >= ' ' && r->p[i] < 0x7f ? r->p[i] : '.');
	putchar('\n');
	fflush(stdout);
}

static void
same_records(const struct store *a, const struct store *b)
{
	struct piece x[256], y[256];
	size_t i = 0, j = 0, n, m;
	struct wbuf wa, wb;
	unsigned alone = 0;
	int c;

	n = records(a, &wa, x, NELEM(x));
	m = records(b, &wb, y, NELEM(y));
	while (i < n || j < m) {
		c = i == n ? 1 : j == m ? -1 : cmp_piece(&x[i], &y[j]);
		if (c != 0)
			show(c < 0 ? "the first" : "the second",
			    c < 0 ? &x[i] : &y[j]);
		alone += c != 0;
		i += c <= 0;
		j += c >= 0;
	}
	ck_assert_uint_eq(alone, 0);
	wb_free(&wa);
	wb_free(&wb);
}

static const char *
value(const struct store *s, const char *key, char *buf, size_t len)
{
	const struct dir_entry *e = store_key(s, key);

	if (e == NULL)
		return "";
	snprintf(buf, len, "%.*s", (int)e->value.n, (const char *)e->value.p);
	return buf;
}

/* ---- */

START_TEST(snapshot_and_log_are_the_state)
{
	struct store *s;
	uint64_t index;
	char v[32];

	s = begins(RECORDED, &index);
	ck_assert_uint_gt(index, 57);
	ck_assert_str_eq(value(s, "plain", v, sizeof(v)), "one");
	ck_assert_str_eq(value(s, "after", v, sizeof(v)), "snapshot");
	ck_assert_str_eq(value(s, "lock", v, sizeof(v)), "mine");
	ck_assert_ptr_nonnull(store_session(s, store_key(s, "lock")->session));
	ck_assert_ptr_null(store_key(s, "gone"));
	ck_assert_ptr_nonnull(store_service(s, "ext1", "m1"));
	ck_assert_ptr_null(store_node(s, "ext2"));
	store_free(s);
}
END_TEST

/* Consul's snapshot says what its own code makes of these entries. */
START_TEST(log_comes_to_what_consul_had)
{
	struct store *whole, *log;
	uint64_t a, b;
	char dir[64];

	make_copy(dir, sizeof(dir));
	whole = begins(dir, &a);
	drop(dir, "raft/snapshots");
	log = begins(dir, &b);
	ck_assert_uint_eq(a, b);
	same_records(whole, log);
	store_free(whole);
	store_free(log);
	unit_dir_remove(dir);
}
END_TEST

START_TEST(damaged_snapshot_is_stepped_over)
{
	struct store *whole, *older;
	uint64_t a, b;
	char dir[64];

	make_copy(dir, sizeof(dir));
	whole = begins(dir, &a);
	flip(dir, NEWEST "/state.bin", 3000);
	older = begins(dir, &b);
	ck_assert_uint_eq(a, b);
	same_records(whole, older);
	store_free(whole);
	store_free(older);
	unit_dir_remove(dir);
}
END_TEST

START_TEST(log_that_ends_before_a_damaged_snapshot_is_refused)
{
	char dir[64], from[256], to[256];

	make_copy(dir, sizeof(dir));
	flip(dir, NEWEST "/state.bin", 3000);
	in_dir(from, sizeof(from), dir, NEWEST);
	in_dir(to, sizeof(to), dir, "raft/snapshots/2-900-1797912352275");
	ck_assert_int_eq(rename(from, to), 0);
	refused(dir, "the log ends before it");
	unit_dir_remove(dir);
}
END_TEST

static struct consul_summary
summary_of(const char *dir)
{
	struct origin *o = origin_open(dir, true);
	struct consul_summary sum;

	origin_summarize(o, &sum);
	origin_free(o);
	ck_assert_msg(str_empty(sum.error), "%s", sum.error);
	return sum;
}

START_TEST(entries_of_a_term_before_the_snapshot_are_skipped)
{
	struct consul_summary sum = summary_of(RECORDED);
	char dir[64], path[256], *text, *term;
	size_t len;

	ck_assert(sum.tail.term == 2 && sum.tail.index > 57);
	ck_assert(tail_votes_alone(&sum.tail, NODE_ID));
	schema_clear(&consul_summary_schema, &sum);
	make_copy(dir, sizeof(dir));
	in_dir(path, sizeof(path), dir, NEWEST "/meta.json");
	ck_assert_ptr_nonnull(text = file_read(path, 4096, &len));
	ck_assert_ptr_nonnull(term = strstr(text, "\"Term\":2"));
	term[strlen("\"Term\":")] = '3';
	ck_assert_int_eq(file_write_atomic(path, text, len, 0600), 0);
	sum = summary_of(dir);
	ck_assert(sum.tail.term == 3 && sum.tail.index == 57);
	schema_clear(&consul_summary_schema, &sum);
	free(text);
	unit_dir_remove(dir);
}
END_TEST

START_TEST(damaged_log_is_refused)
{
	char dir[64], path[256];

	make_copy(dir, sizeof(dir));
	in_dir(path, sizeof(path), dir, "raft/raft.db");
	ck_assert_int_eq(truncate(path, 20000), 0);
	refused(dir, "raft.db: the file is truncated");
	ck_assert_int_eq(truncate(path, 0), 0);
	refused(dir, "raft.db is empty");
	ck_assert_int_eq(truncate(path, 20000), 0);
	refused(dir, "not a BoltDB file");
	drop(dir, "raft/raft.db");
	refused(dir, "not the data directory of a Consul server");
	unit_dir_remove(dir);
}
END_TEST

START_TEST(directory_in_use_is_refused)
{
	char dir[64], path[256];
	int fd;

	make_copy(dir, sizeof(dir));
	in_dir(path, sizeof(path), dir, "raft/raft.db");
	ck_assert_int_ne(fd = open(path, O_RDWR), -1);
	ck_assert_int_eq(flock(fd, LOCK_EX), 0);
	refused(dir, "Consul is still using this directory");
	close(fd);
	unit_dir_remove(dir);
}
END_TEST

START_TEST(found_state_is_taken_by_the_only_server)
{
	char err[1024] = "";
	struct store *s;
	uint64_t index;

	s = begun(RECORDED, true, NODE_ID, &index, err, sizeof(err));
	ck_assert_ptr_nonnull(s);
	store_free(s);
	ck_assert_ptr_null(begun(RECORDED, true,
	    "00000000-0000-0000-0000-000000000001", &index, err,
	    sizeof(err)));
	ck_assert_ptr_nonnull(strstr(err, "-standby"));
	ck_assert_ptr_nonnull(strstr(err, "-restore " RECORDED));
}
END_TEST

UNIT_MAIN("catalogd_origin",
    snapshot_and_log_are_the_state,
    log_comes_to_what_consul_had,
    damaged_snapshot_is_stepped_over,
    log_that_ends_before_a_damaged_snapshot_is_refused,
    entries_of_a_term_before_the_snapshot_are_skipped,
    damaged_log_is_refused,
    directory_in_use_is_refused,
    found_state_is_taken_by_the_only_server)
