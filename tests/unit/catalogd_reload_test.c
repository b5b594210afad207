/*
 * Servers reach one state by different ways: one applies the log, another loads
 * a snapshot, and a third has loaded that of an earlier version.  They must be
 * equal, and their hashes must still show a real difference.
 */
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <unistd.h>

#include "catalogd/server/raft/raft.h"
#include "catalogd/server/snapshot/import_int.h"
#include "catalogd/server/store/store_digest.h"
#include "catalogd/server/store/store_level.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_store_unit.h"

#define RELOADS	40	/* in one log, roughly */

/* Returns one bit for each section whose hashes differ. */
static unsigned
differences(const struct store *a, const struct store *b)
{
	struct store_digest	x = store_digest(a, 7), y = store_digest(b, 7);
	unsigned		bits = 0;

	for (unsigned i = 0; i < STORE_SECTIONS; i++)
		if (memcmp(x.hash[i], y.hash[i], sizeof(x.hash[i])) != 0)
			bits |= 1u << i;
	return bits;
}

static void
dump(const struct store *s, struct wbuf *w)
{
	wb_init(w, 0);
	store_dump(s, w);
	store_dump_level(s, w);
	store_dump_history(s, w);
}

/* Asserts that the stores are equal, and reloads the second from a snapshot. */
static void
compare_and_reload(const struct fixture *a, struct fixture *b)
{
	struct wbuf	 x, y;
	const char	*why = "";

	dump(a->s, &x);
	dump(b->s, &y);
	ck_assert_msg(x.len == y.len && memcmp(x.p, y.p, x.len) == 0,
	    "the stores differ at index %u", (unsigned)a->index);
	store_free(b->s);
	b->s = store_new();
	ck_assert_msg(store_restore(b->s, a->index, x.p, x.len, &why) == 0,
	    "%s", why);
	ck_assert_uint_eq(differences(a->s, b->s), 0);
	wb_free(&x);
	wb_free(&y);
}

/* ---- the logs of released versions ---- */

struct replay {
	const char	*archive;
	struct fixture	 f[2];
	struct store	*backup;	/* as that version saved it, or NULL */
	uint64_t	 backup_index;
	unsigned	 compared;
};

static void
on_entry(uint64_t index, const uint8_t *entry, size_t len, void *tag, void *arg)
{
	struct replay	*r = arg;
	struct wbuf	 w;

	(void)tag;
	for (size_t i = 0; i < NELEM(r->f) && len > 0; i++) {
		wb_init(&w, 0);
		wb_bytes(&w, entry, len);
		r->f[i].index = index - 1;
		apply(&r->f[i], &w);
	}
	if (index % (2 + r->backup_index / RELOADS) == 0)
		compare_and_reload(&r->f[0], &r->f[1]);
	if (index != r->backup_index)
		return;
	ck_assert_msg(differences(r->f[0].s, r->backup) == 0,
	    "%s: the log and the backup differ in the sections %#x",
	    r->archive, differences(r->f[0].s, r->backup));
	r->compared++;
}

static void
load_backup(struct replay *r, const char *dir)
{
	struct origin_files	files = { .log = -1 };
	struct consul_summary	none;
	char			path[128], err[256] = "";

	(void)snprintf(path, sizeof(path), "%s/backup.snap", dir);
	if ((files.archive = open(path, O_RDONLY)) == -1)
		return;
	r->backup_index = origin_load(&files, &r->backup, &none, err,
	    sizeof(err));
	ck_assert_msg(r->backup_index != 0, "%s", err);
	close(files.archive);
}

/* Returns the number of backups that it has compared. */
static unsigned
replay_archive(const char *archive)
{
	struct replay		r = { .archive = archive };
	struct replica_ops	ops = { .apply = on_entry, .arg = &r };
	char			dir[] = "/tmp/catalogd_reloadXXXXXX";
	char			text[256], err[256];
	uint64_t		term;

	ck_assert_ptr_nonnull(mkdtemp(dir));
	(void)snprintf(text, sizeof(text), "tar -xzof %s -C %s", archive, dir);
	ck_assert_int_eq(system(text), 0);
	load_backup(&r, dir);
	setup(&r.f[0]);
	setup(&r.f[1]);
	(void)snprintf(text, sizeof(text), "%s/n1/data/catalog/raft", dir);
	ck_assert_msg(replica_look(text, archive, false, 0, &ops, &term, err,
	    sizeof(err)) != 0, "%s", err);
	compare_and_reload(&r.f[0], &r.f[1]);
	teardown(&r.f[0]);
	teardown(&r.f[1]);
	store_free(r.backup);
	(void)snprintf(text, sizeof(text), "rm -r %s", dir);
	ck_assert_int_eq(system(text), 0);
	return r.compared;
}

START_TEST(log_of_each_release_gives_the_state_that_it_saved)
{
	glob_t		g;
	unsigned	backups = 0;

	ck_assert_int_eq(glob("tests/stored/released/*.tar.gz", 0, NULL, &g), 0);
	for (size_t i = 0; i < g.gl_pathc; i++)
		backups += replay_archive(g.gl_pathv[i]);
	ck_assert_uint_ge(backups, g.gl_pathc / 2);
	globfree(&g);
}
END_TEST

/* ---- random writes ---- */

static void
write_randomly(struct fixture *f, struct rng *rng)
{
	static const char *const names[] = { "a", "A", "b", "a/b", NULL };
	static const char *const ids[] = { S1, S2, S3 };
	static const char *const ops[] = { "set", "lock", "unlock", "delete",
	    "delete-tree" };
	const char		*a = names[rng_below(rng, 4)];
	const char		*b = names[rng_below(rng, 4)];
	const char		*optional = names[rng_below(rng, 5)];
	const char		*id = ids[rng_below(rng, NELEM(ids))];
	uint32_t		 kind = rng_below(rng, 12);
	struct register_request	 r;

	if (kind < 5) {
		r = node_request(kind == 0 ? id : NULL, a, "192.0.2.1");
		if (kind > 2)
			with_check(&r, b, optional,
			    kind == 3 ? "passing" : "critical");
		else if (optional != NULL)
			with_service(&r, b, optional);
		put(f, &r);
	} else if (kind == 5)
		drop(f, a, optional, NULL);
	else if (kind == 6)
		session(f, id, a, optional, *b == 'a' ? "delete" : "release", 0);
	else if (kind == 7)
		reap(f, f->index / 2);
	else
		kv(f, ops[rng_below(rng, NELEM(ops))], a, optional, id, 0);
}

START_TEST(snapshot_changes_the_result_of_no_later_write)
{
	struct fixture	a, b;
	struct rng	rng, same;

	rng_seed(&rng, 1);
	setup(&a);
	setup(&b);
	for (int i = 0; i < 10000; i++) {
		same = rng;
		write_randomly(&a, &rng);
		write_randomly(&b, &same);
		if (rng_below(&rng, 10) == 0)
			compare_and_reload(&a, &b);
	}
	teardown(&a);
	teardown(&b);
}
END_TEST

START_TEST(hash_shows_the_section_that_differs)
{
	struct fixture		a, b;
	struct store_digest	x, y;
	unsigned		want;

	setup(&a);
	setup(&b);
	set(&a, "k1", "1");
	set(&a, "k2", "2");
	set(&b, "k1", "2");
	set(&b, "k2", "1");
	put_node(&a, "n");
	put_node(&b, "n");
	ck_assert_uint_eq(differences(a.s, b.s), want = 1u << SECTION_KEYS);
	put_check(&a, "n", "c", NULL, "passing");
	put_check(&b, "n", "c", NULL, "warning");
	ck_assert_uint_eq(differences(a.s, b.s), want |= 1u << SECTION_CATALOG);
	session(&a, S1, "n", NULL, "release", 0);
	ck_assert_uint_eq(differences(a.s, b.s), want | 1u << SECTION_OTHER);
	x = store_digest(a.s, 1);
	y = store_digest(a.s, 2);
	ck_assert_mem_ne(&x, &y, sizeof(x));
	teardown(&a);
	teardown(&b);
}
END_TEST

UNIT_MAIN("catalogd_reload",
    log_of_each_release_gives_the_state_that_it_saved,
    snapshot_changes_the_result_of_no_later_write,
    hash_shows_the_section_that_differs)
