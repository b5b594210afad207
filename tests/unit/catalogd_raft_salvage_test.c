/*
 * What is salvaged from a damaged Raft directory, and the advice for it.
 */
#include <raft.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft_core.h"
#include "catalogd/server/raft/raft_salvage.h"
#include "common/base/file.h"
#include "tests/unit/common_unit.h"

/* A frame with one entry, which is a membership if it has servers. */
struct record {
	uint64_t	index, term;
	size_t		servers;
	bool		damaged;
};

static char	dir[64];

static uint8_t *
membership(size_t n, size_t *len)
{
	static const struct rcore_member	all[] = {
		{ 1, "a 1", true }, { 2, "b 2", true }, { 3, "c 3", true }
	};

	return rcore_conf_encode(all, n, len);
}

static void
write_file(const char *name, struct wbuf *w)
{
	char	path[128];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	ck_assert_int_eq(file_write_atomic(path, w->p, w->len, 0600), 0);
	wb_free(w);
}

/* The list ends with an index of 0. */
static void
write_log(const struct record *r)
{
	struct wbuf	w, frame;

	unit_dir_make(dir, sizeof(dir));
	wb_init(&w, 0);
	wb_init(&frame, 0);
	log_segment_head(&w, 1);
	for (; r->index != 0; r++) {
		struct log_entry	 e = { .term = r->term, .type =
		    r->servers > 0 ? RAFT_CHANGE : RAFT_COMMAND };
		uint8_t			*body;

		e.p = body = membership(r->servers > 0 ? r->servers : 1, &e.len);
		log_frame_begin(&frame, r->index);
		log_frame_add(&frame, &e);
		log_frame_end(&frame, 1);
		frame.p[0] ^= r->damaged;
		wb_bytes(&w, frame.p, frame.len);
		free(body);
	}
	wb_free(&frame);
	write_file("log-0000000000000001", &w);
}

static void
write_snapshot(bool damaged)
{
	struct log_snapshot	 s = { .index = 2, .term = 1,
				    .data = (const uint8_t *)"x", .data_len = 1 };
	uint8_t			*conf = membership(3, &s.conf_len);
	struct wbuf		 w;

	s.conf = conf;
	wb_init(&w, 0);
	log_snapshot_head(&w, &s);
	wb_u8(&w, damaged ? 'y' : 'x');
	write_file("snap-0000000000000002-1", &w);
	free(conf);
}

static void
expect(uint64_t kept, const char *advice)
{
	struct disk_found	found;
	char			loss[128], err[1024] = "";

	salvage_read(dir, &found, loss, sizeof(loss));
	ck_assert_uint_eq(found.snapshot.index + found.n, kept);
	disk_found_clear(&found);
	salvage_advise(&(struct replica_conf){ .dir = dir, .shown = dir,
	    .node_id = "a" }, err, sizeof(err));
	ck_assert_msg(strstr(err, advice) != NULL, "%s", err);
	unit_dir_remove(dir);
}

START_TEST(servers_are_counted_beyond_the_damage)
{
	static const char *const	advice[] = {
		"entry 1 and loses the 2 after", "raft recover", "has 3 servers"
	};

	for (size_t i = 0; i < NELEM(advice); i++) {
		write_log((struct record[]){ { 1, 1, 1, false },
		    { 2, 1, 0, true }, { 3, 1, i + 1, false }, { 0 } });
		expect(1, advice[i]);
	}
}
END_TEST

START_TEST(damage_that_the_snapshot_covers_loses_nothing)
{
	for (int damaged = 0; damaged <= 1; damaged++) {
		write_log((struct record[]){ { 1, 1, 0, true },
		    { 2, 1, 0, false }, { 3, 1, 0, false }, { 0 } });
		write_snapshot(damaged);
		expect(damaged ? 0 : 3, "has 3 servers");
	}
}
END_TEST

START_TEST(entries_of_two_leaders_are_not_joined_across_damage)
{
	write_log((struct record[]){ { 1, 1, 0, false }, { 2, 1, 0, false },
	    { 2, 2, 0, true }, { 3, 2, 0, false }, { 0 } });
	expect(2, "If other servers have a leader");
}
END_TEST

UNIT_MAIN("catalogd_raft_salvage", servers_are_counted_beyond_the_damage,
    damage_that_the_snapshot_covers_loses_nothing,
    entries_of_two_leaders_are_not_joined_across_damage)
