/*
 * Who is who in gossip: what a name or a node id is worth that turns up at
 * another address; see gossipd(8).
 */
#include "common/join/node_identity.h"
#include "gossipd/gossipd.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/gossipd_mesh.h"

static struct mesh	m;

/* gossipd.c's, which is not linked here. */
void
gossipd_left(struct pool *p)
{
	(void)p;
}

/* Four that know each other, with node ids; n3 is the one in question. */
static void
four(void)
{
	static const char *const id[] = { "a", "b", "c", "d" };
	int			 i;

	mesh_init(&m);
	for (i = 0; i < 4; i++) {
		m.node[i].id = id[i];
		(void)mesh_add(&m);
		if (i > 0)
			ck_assert_ptr_null(mesh_exchange(&m.node[i],
			    &m.node[0], true));
	}
	mesh_run(&m, 5000);
}

/* A fifth, at an address of its own, that has the name of n3. */
static struct peer *
second_n3(const char *id)
{
	struct peer	*x = &m.node[4];

	x->id = id;
	(void)mesh_add(&m);
	mesh_stop(x);
	(void)strlcpy(x->name, "n3", sizeof(x->name));
	(void)mesh_start(&m, x);
	(void)mesh_exchange(x, &m.node[0], true);
	return x;
}

static bool
is_at(const struct peer *viewer, const struct gaddr *at)
{
	const struct serf_member	*x;

	x = serf_member_find(viewer->serf, span_str("n3"));
	return x != NULL && x->status == MEMBER_ALIVE &&
	    gaddr_same(&x->id->addr, at);
}

static void
ck_all_have_it_at(const struct gaddr *at)
{
	int	i;

	for (i = 0; i < 3; i++)
		ck_assert_msg(is_at(&m.node[i], at), "n%d", i);
}

START_TEST(three_things_tell_who_it_is)
{
	/* name, id, address */
	ck_assert_int_eq(who_is(true, true, true), WHO_ITSELF);
	ck_assert_int_eq(who_is(true, false, true), WHO_RECREATED);
	ck_assert_int_eq(who_is(true, true, false), WHO_MOVED);
	ck_assert_int_eq(who_is(true, false, false), WHO_NAMESAKE);
	ck_assert_int_eq(who_is(false, true, true), WHO_TWIN);
	ck_assert_int_eq(who_is(false, true, false), WHO_TWIN);
	ck_assert_int_eq(who_is(false, false, true), WHO_OTHER);
}
END_TEST

START_TEST(a_host_that_moved_is_there_in_seconds)
{
	struct peer	*x;

	four();
	mesh_stop(&m.node[3]);
	x = second_n3("d");
	mesh_run(&m, 12000);
	ck_all_have_it_at(&x->addr);
	ck_assert_ptr_null(strstr(m.node[0].notes, "both use this name"));
	mesh_free(&m);
}
END_TEST

START_TEST(a_copy_of_the_disk_does_not_displace_one_that_lives)
{
	four();
	(void)second_n3("d");
	mesh_run(&m, 90000);
	ck_all_have_it_at(&m.node[3].addr);
	ck_assert_uint_eq(m.node[0].events[SERF_FAILED], 0);
	ck_assert_ptr_nonnull(strstr(m.node[0].notes, "both use this name"));
	mesh_free(&m);
}
END_TEST

START_TEST(a_namesake_waits_until_the_first_is_gone_for_long)
{
	struct peer	*x;

	four();
	x = second_n3("another");
	mesh_run(&m, 10000);
	ck_all_have_it_at(&m.node[3].addr);
	mesh_stop(&m.node[3]);
	mesh_run(&m, 25000);
	ck_assert(!is_at(&m.node[0], &x->addr));
	mesh_run(&m, 35000);
	ck_all_have_it_at(&x->addr);
	mesh_free(&m);
}
END_TEST

/* Why that one is not let in by a pool that sees what n0 does; or NULL. */
static const char *
refusal(const char *name, const char *id)
{
	static struct pool	p;
	struct strmap		tags = { 0 };
	struct swim_said	a = { .inc = 1, .addr = { .len = 4,
				    .ip = { 10, 0, 0, 99 }, .port = 8301 } };
	struct wbuf		meta;
	const char		*why;

	pool_init(NULL, &p, false);
	p.serf = m.node[0].serf;
	p.idents = m.idents;
	p.rules = (struct consul_rules){ .name = "n0", .id = "a", .dc = "" };
	strmap_put(&tags, "id", id);
	wb_init(&meta, 0);
	tags_encode(&tags, &meta);
	a.name = span_str(name);
	a.meta = span_of(meta.p, meta.len);
	why = pool_serf_ops.admit(&p, &a, 1, false);
	strmap_clear(&tags);
	wb_free(&meta);
	return why;
}

START_TEST(a_clone_is_kept_out_while_the_original_lives)
{
	four();
	ck_assert_ptr_null(refusal("new", "e"));
	ck_assert_ptr_null(refusal("n3", "d"));
	ck_assert_ptr_nonnull(refusal("N3", "e"));
	ck_assert_ptr_nonnull(refusal("clone", "d"));
	ck_assert_ptr_nonnull(refusal("clone", "a"));
	mesh_stop(&m.node[3]);
	mesh_run(&m, 60000);
	ck_assert_ptr_null(refusal("renamed", "d"));
	mesh_free(&m);
}
END_TEST

START_TEST(names_that_differ_only_in_case_cannot_fill_a_bucket)
{
	static const uint8_t	 vsn[VSN_LEN] = { 1, 5, 2, 2, 5, 4 };
	struct gaddr		 addr = { .len = 4, .port = 8301 };
	struct ident		*known[64];
	char			 name[8];
	unsigned		 i, k, n = 0;

	four();
	/* Each one that is admitted stays known, as a failed member does. */
	for (i = 0; i < NELEM(known); i++) {
		for (k = 0; k < 6; k++)
			name[k] = (i >> k & 1) != 0 ? 'X' : 'x';
		name[k] = '\0';
		if (refusal(name, "e") == NULL)
			known[n++] = ident_get(m.idents, span_str(name), &addr,
			    span_str(""), vsn);
	}
	ck_assert_uint_eq(n, 8);
	ck_assert_ptr_null(refusal("Xxxxxx", "e"));
	ck_assert_ptr_null(refusal("another", "e"));
	while (n > 0)
		ident_unref(m.idents, known[--n]);
	mesh_free(&m);
}
END_TEST

UNIT_MAIN("gossipd_who",
    three_things_tell_who_it_is,
    a_host_that_moved_is_there_in_seconds,
    a_copy_of_the_disk_does_not_displace_one_that_lives,
    a_namesake_waits_until_the_first_is_gone_for_long,
    a_clone_is_kept_out_while_the_original_lives,
    names_that_differ_only_in_case_cannot_fill_a_bucket)
