/*
 * Tests the saved DNS cache: what it writes, and what is left after a crash.  A
 * model has the port of each service on each node.  The token loses one node at
 * a time, and a node with a new name takes its place.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/rng.h"
#include "dnsd/keep.h"
#include "dnsd/keep_file.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/forgetful_disk.h"

#define SERVICES	12
#define NODES		8
#define STALE_MS	(24 * 3600 * 1000)
#define TAG_LEN		200	/* makes the file grow until it is replaced */

struct model {
	int	port[SERVICES][NODES];	/* 0: no instance */
};

static struct {
	char		 dir[64], path[80];
	struct ev	*ev;
	struct writer	*writer;
	struct names	*names;
	struct keep	*keep;
	struct dns_zone	 zone;
	struct rng	 rng;
	struct model	 model;
	unsigned	 generation[NODES];	/* earlier ones are revoked */
	uint64_t	 index;
} w;

static void
ignore_name(enum view_kind kind, const char *name, void *arg)
{
	(void)kind;
	(void)name;
	(void)arg;
}

static struct view *
make_view(const struct msg_view *m, void *arg)
{
	(void)arg;
	return view_new(m, &w.zone);
}

static void
start(void)
{
	static const struct names_ops	ops = {
		.watch = ignore_name, .unwatch = ignore_name
	};

	w.names = names_new(&ops, NULL, 1);
	names_stale(w.names, STALE_MS);
	w.keep = keep_new(w.ev, w.writer, w.dir, w.names, true);
	keep_conf(w.keep, STALE_MS);
	keep_load(w.keep, make_view, NULL);
}

static void
kill_dnsd(void)
{
	keep_free(w.keep);
	names_free(w.names);
}

static void
setup(uint64_t seed)
{
	memset(&w, 0, sizeof(w));
	unit_dir_make(w.dir, sizeof(w.dir));
	(void)snprintf(w.path, sizeof(w.path), "%s/views", w.dir);
	(void)dns_zone_set(&w.zone, "consul", NULL, "dc1");
	rng_seed(&w.rng, seed);
	w.ev = ev_new();
	w.writer = writer_new(w.ev, 1u << 20);
	forgetful_start(w.dir);
	start();
}

static void
teardown(void)
{
	kill_dnsd();
	forgetful_stop();
	writer_free(w.writer);
	ev_free(w.ev);
	unit_dir_remove(w.dir);
}

/* Returns the size of the file afterwards, or 0 if there is none. */
static off_t
save(void)
{
	struct stat	st;

	keep_save(w.keep);
	ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
	return stat(w.path, &st) == 0 ? st.st_size : 0;
}

/* ---- what catalogd sends ---- */

static const char *
service_name(unsigned s)
{
	static char	name[16];

	(void)snprintf(name, sizeof(name), "s%u", s);
	return name;
}

static void
add_instance(struct msg_view *m, unsigned s, unsigned node)
{
	struct view_entry	*e = VEC_ADD(&m->entries);
	char			 tag[TAG_LEN + 1] = { 0 };

	xasprintf(&e->node, "%u-%u", node, w.generation[node]);
	str_set(&e->address, "192.0.2.1");
	strs_add(&e->tags, memset(tag, 't', TAG_LEN));
	if ((e->port = w.model.port[s][node]) == 0)
		str_set(&e->ended, "yes");
}

/* Sends the whole view, or with a node below NODES, only that instance. */
static void
send_view(unsigned s, unsigned node)
{
	const char		*name = service_name(s);
	const struct view	*found;
	struct view		*v;
	struct wbuf		 body;
	struct msg_view		 m = {
		.kind = VIEW_SERVICE, .name = xstrdup(name), .exists = true,
		.index = ++w.index, .partial = node < NODES
	};

	for (unsigned n = 0; n < NODES; n++)
		if (m.partial ? n == node : w.model.port[s][n] != 0)
			add_instance(&m, s, n);
	wb_init(&body, 0);
	schema_encode(&msg_view_schema, &m, &body);
	if (m.partial)
		names_append(w.names, VIEW_SERVICE, name, body.p, body.len);
	else {
		v = make_view(&m, NULL);
		view_keep(v, body.p, body.len);
		/* The list ends the memory that a name did not exist. */
		names_set(w.names, VIEW_SERVICE, name, true);
		(void)names_find(w.names, VIEW_SERVICE, name, strlen(name),
		    ev_now(w.ev), &found);
		ck_assert_int_eq(names_view(w.names, VIEW_SERVICE, name, v,
		    ev_now(w.ev)), 0);
	}
	wb_free(&body);
	schema_clear(&msg_view_schema, &m);
}

static void
set_port(unsigned s, unsigned node, int port, bool partial)
{
	w.model.port[s][node] = port;
	if (names_current(w.names, VIEW_SERVICE, service_name(s)) == NULL)
		partial = false;
	send_view(s, partial ? node : NODES);
}

static void
remove_service(unsigned s)
{
	send_view(s, NODES);
	memset(w.model.port[s], 0, sizeof(w.model.port[s]));
	(void)names_view(w.names, VIEW_SERVICE, service_name(s), NULL,
	    ev_now(w.ev));
}

/* The servers may have filtered a view before the new rules arrive. */
static void
revoke_node(unsigned node)
{
	for (unsigned s = 0; s < SERVICES; s++) {
		if (w.model.port[s][node] == 0)
			continue;
		if (rng_below(&w.rng, 3) == 0)
			remove_service(s);
		else
			set_port(s, node, 0, rng_below(&w.rng, 2) == 0);
	}
	w.generation[node]++;
	keep_purge(w.keep);
}

static void
fill(void)
{
	for (unsigned s = 0; s < SERVICES; s++)
		for (unsigned node = 0; node < NODES; node++)
			set_port(s, node, 80, false);
}

/* ---- what a start finds ---- */

static void
note_view(const struct msg_view *m, const uint8_t *raw, size_t len,
    uint64_t age_ms, void *arg)
{
	struct model	*found = arg;
	unsigned long	 s = strtoul(m->name + 1, NULL, 10), node;
	char		*end;

	(void)raw;
	(void)len;
	(void)age_ms;
	for (size_t i = 0; i < m->entries.n; i++) {
		node = strtoul(m->entries.item[i].node, &end, 10);
		if (strtoul(end + 1, NULL, 10) != w.generation[node])
			ck_abort_msg("%s has a revoked node", m->name);
		found->port[s][node] = (int)m->entries.item[i].port;
	}
}

/* Reads at most max bytes of the file, and fails if they have a revoked node. */
static struct model
read_model(const char *dir, size_t max)
{
	struct model	 found = { 0 };
	const char	*why;
	uint64_t	 age_ms;
	size_t		 len;
	char		 path[256], *p;

	(void)snprintf(path, sizeof(path), "%s/views", dir);
	if ((p = file_read(path, KEEP_FILE_MAX, &len)) != NULL)
		(void)keep_read((uint8_t *)p, len < max ? len : max, 0,
		    note_view, &found, &age_ms, &why);
	free(p);
	return found;
}

static bool
file_has(const char *dir, size_t max, const struct model *want)
{
	struct model	found = read_model(dir, max);

	return memcmp(&found, want, sizeof(found)) == 0;
}

/* arg: the model that must be durable, or NULL. */
static void
after_power_cut(const char *dir, bool now, void *arg)
{
	if (now && arg != NULL)
		ck_assert(file_has(dir, SIZE_MAX, arg));
	else if (now)
		(void)read_model(dir, SIZE_MAX);
}

/* Kills dnsd in the middle of its last write, or of an earlier one. */
static void
crash(void)
{
	off_t	size = save();

	kill_dnsd();
	if (size > 0)
		ck_assert_int_eq(truncate(w.path,
		    size - rng_below(&w.rng, (uint32_t)size / 2)), 0);
	w.model = read_model(w.dir, SIZE_MAX);
	start();
}

static void
random_step(void)
{
	unsigned	s = rng_below(&w.rng, SERVICES);
	unsigned	node = rng_below(&w.rng, NODES);
	unsigned	dice = rng_below(&w.rng, 100);

	if (dice < 60)
		set_port(s, node, (int)rng_below(&w.rng, 4), dice < 40);
	else if (dice < 63)
		remove_service(s);
	else if (dice < 95) {
		(void)save();
		ck_assert(file_has(w.dir, SIZE_MAX, &w.model));
	} else if (dice < 97) {
		revoke_node(node);
		(void)save();
		forgetful_power_cuts(after_power_cut, NULL);
	} else if (dice < 99) {
		forgetful_power_cuts(after_power_cut, NULL);
		crash();
	} else {
		keep_write(w.keep);
		kill_dnsd();
		forgetful_power_cuts(after_power_cut, &w.model);
		start();
	}
}

START_TEST(no_crash_brings_back_what_the_token_has_lost)
{
	for (uint64_t seed = 1; seed <= 3; seed++) {
		setup(seed);
		fill();
		for (int step = 0; step < 600; step++)
			random_step();
		teardown();
	}
}
END_TEST

START_TEST(only_what_has_changed_is_written)
{
	off_t	whole, size;

	setup(1);
	ck_assert_int_eq(save(), 0);
	fill();
	whole = save();
	/* The same views arrive again, with a new index. */
	for (unsigned s = 0; s < SERVICES; s++)
		send_view(s, NODES);
	ck_assert_int_eq(save(), whole);
	set_port(0, 0, 81, true);
	size = save();
	ck_assert_int_gt(size, whole);
	ck_assert_int_lt(size, whole + 2 * whole / SERVICES / NODES);
	send_view(0, NODES);
	ck_assert_int_eq(save(), size);
	remove_service(1);
	ck_assert_int_gt(save(), size);
	ck_assert_int_lt(save(), size + TAG_LEN);
	teardown();
}
END_TEST

START_TEST(the_file_does_not_grow_without_bound)
{
	off_t	whole;

	setup(1);
	fill();
	whole = save();
	for (int port = 1; port < 100; port++) {
		set_port(0, 0, port, false);
		ck_assert_int_le(save(), 2 * whole + (64 << 10));
	}
	ck_assert(file_has(w.dir, SIZE_MAX, &w.model));
	teardown();
}
END_TEST

START_TEST(a_section_is_used_whole_or_not_at_all)
{
	const struct model	 empty = { 0 };
	struct model		 before;
	const char		*why;
	uint64_t		 age_ms;
	size_t			 first, len;
	uint8_t			*p;

	setup(1);
	set_port(0, 0, 80, false);
	first = (size_t)save();
	before = w.model;
	set_port(1, 0, 81, false);
	(void)save();
	p = (uint8_t *)file_read(w.path, KEEP_FILE_MAX, &len);
	for (size_t i = 0; i < len; i++) {
		ck_assert(file_has(w.dir, i, i < first ? &empty : &before));
		p[i] ^= 0x10;
		ck_assert_int_eq(keep_read(p, len, 0, note_view, &w.model,
		    &age_ms, &why), i < first ? -1 : 1);
		p[i] ^= 0x10;
	}
	free(p);
	teardown();
}
END_TEST

START_TEST(a_purge_that_fails_removes_the_file)
{
	setup(1);
	fill();
	(void)save();
	forgetful_fail_after(0);
	revoke_node(0);
	ck_assert_int_eq(save(), 0);
	ck_assert(forgetful_repair());
	(void)save();
	forgetful_power_cuts(after_power_cut, &w.model);
	teardown();
}
END_TEST

static void
put_record(const uint8_t *raw, size_t len, uint64_t age_ms, void *arg)
{
	keep_put(arg, raw, len, age_ms);
}

static void
note_age(const struct msg_view *m, const uint8_t *raw, size_t len,
    uint64_t age_ms, void *arg)
{
	(void)raw;
	(void)len;
	((uint64_t *)arg)[m->name[1] - '0'] = age_ms;
}

START_TEST(a_confirmed_view_gets_a_new_age_without_its_content)
{
	struct wbuf	 file, renewal;
	const char	*why;
	uint64_t	 now, ages[2], age_ms;

	setup(1);
	now = ev_now(w.ev);
	set_port(0, 0, 80, false);
	set_port(1, 0, 80, false);
	names_failed(w.names, VIEW_SERVICE, "s1", now);
	wb_init(&file, 0);
	keep_begin(&file, 0);
	names_each_kept(w.names, now, put_record, &file);
	keep_end(&file);
	wb_init(&renewal, 0);
	keep_begin(&renewal, 5000);
	names_each_change(w.names, now + 5000, 4000, put_record, &renewal);
	keep_end(&renewal);
	ck_assert_uint_lt(renewal.len, TAG_LEN);
	wb_bytes(&file, renewal.p, renewal.len);
	ck_assert_int_eq(keep_read(file.p, file.len, 5007, note_age, ages,
	    &age_ms, &why), 2);
	ck_assert_uint_eq(ages[0], 7);
	ck_assert_uint_eq(ages[1], 5007);
	wb_free(&renewal);
	wb_free(&file);
	teardown();
}
END_TEST

UNIT_MAIN("dnsd_keep_durable",
    no_crash_brings_back_what_the_token_has_lost,
    only_what_has_changed_is_written,
    the_file_does_not_grow_without_bound,
    a_section_is_used_whole_or_not_at_all,
    a_purge_that_fails_removes_the_file,
    a_confirmed_view_gets_a_new_age_without_its_content)
