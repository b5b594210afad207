/*
 * Notes: what agents say of themselves reaches all, also those who were away,
 * and only an author's last word counts.
 */
#include "tests/unit/gossipd_mesh.h"
#include "tests/unit/common_unit.h"

/* "key=value,key=value" becomes the notes of a node. */
static void
say(struct peer *x, const char *text)
{
	struct note	 list[64];
	char		*copy = xstrdup(text), *p = copy, *one;
	size_t		 n = 0, at;

	while ((one = strsep(&p, ",")) != NULL && *one != '\0') {
		at = strcspn(one, "=");
		list[n].key = span_of(one, at);
		list[n++].value = span_str(one + at + 1);
	}
	ck_assert_uint_eq(serf_notes_set(x->serf, x->mesh->now, list, n), 0);
	free(copy);
}

static void
put(const struct note *n, void *arg)
{
	char	*out = arg;
	size_t	 len = strlen(out);

	(void)snprintf(out + len, 512 - len, "%s%.*s=%.*s",
	    len > 0 ? "," : "", (int)n->key.n, (const char *)n->key.p,
	    (int)n->value.n, (const char *)n->value.p);
}

/* Has x heard exactly this of y? */
static void
knows(struct peer *x, struct peer *y, const char *want)
{
	char	got[512] = "";

	notes_of(serf_notes(x->serf), span_str(y->name), put, got);
	ck_assert_str_eq(got, want);
}

START_TEST(what_one_says_all_know_within_two_seconds)
{
	struct mesh	m;
	int		i;

	mesh_cluster(&m, 8);
	mesh_run(&m, 60000);	/* all have heard of all */
	say(&m.node[3], "web=up,db=up");
	mesh_run(&m, 2000);
	for (i = 0; i < 8; i++)
		if (i != 3)
			knows(&m.node[i], &m.node[3], "web=up,db=up");
	say(&m.node[3], "db=down");
	mesh_run(&m, 2000);
	for (i = 0; i < 8; i++)
		if (i != 3)
			knows(&m.node[i], &m.node[3], "db=down");
	say(&m.node[3], "");
	mesh_run(&m, 2000);
	knows(&m.node[0], &m.node[3], "");
	mesh_free(&m);
}
END_TEST

START_TEST(who_comes_later_or_was_cut_off_is_told)
{
	struct mesh	 m;
	struct peer	*late;
	int		 i;

	mesh_cluster(&m, 4);
	say(&m.node[1], "web=up");
	mesh_run(&m, 1000);
	late = mesh_add(&m);
	ck_assert_ptr_null(mesh_exchange(late, &m.node[0], true));
	knows(late, &m.node[1], "web=up");
	for (i = 0; i < 4; i++)
		m.cut[4][i] = m.cut[i][4] = true;
	say(&m.node[1], "web=down");
	say(late, "db=up");
	mesh_run(&m, 60000);
	knows(late, &m.node[1], "web=up");
	knows(&m.node[2], late, "");
	memset(m.cut, 0, sizeof(m.cut));
	mesh_run(&m, 120000);
	knows(late, &m.node[1], "web=down");
	knows(&m.node[2], late, "db=up");
	mesh_free(&m);
}
END_TEST

START_TEST(another_life_makes_the_notes_of_the_last_void)
{
	struct mesh	 m;
	struct peer	*x;

	mesh_cluster(&m, 3);
	x = &m.node[2];
	say(x, "web=up,db=up");
	mesh_run(&m, 1000);
	mesh_stop(x);
	mesh_run(&m, 5000);
	(void)mesh_start(&m, x);
	/* It hears from others what it said, and that it does not hold. */
	ck_assert_ptr_null(mesh_exchange(x, &m.node[0], true));
	mesh_run(&m, 2000);
	knows(&m.node[0], x, "");
	knows(&m.node[1], x, "");
	say(x, "web=down");
	mesh_run(&m, 2000);
	knows(&m.node[0], x, "web=down");
	mesh_free(&m);
}
END_TEST

START_TEST(that_an_earlier_life_is_void_is_passed_on)
{
	struct mesh	 m;
	struct peer	*x;
	int		 i;

	mesh_cluster(&m, 4);
	x = &m.node[3];
	say(x, "web=up");
	mesh_run(&m, 1000);
	mesh_stop(x);
	for (i = 0; i < 4; i++)
		m.cut[1][i] = m.cut[i][1] = true;
	mesh_run(&m, 5000);
	(void)mesh_start(&m, x);
	ck_assert_ptr_null(mesh_exchange(x, &m.node[0], true));
	mesh_run(&m, 2000);
	knows(&m.node[1], x, "web=up");
	memset(m.cut, 0, sizeof(m.cut));
	ck_assert_ptr_null(mesh_exchange(&m.node[1], &m.node[0], false));
	knows(&m.node[1], x, "");
	mesh_free(&m);
}
END_TEST

/* Consul cannot withdraw them, and another member may still pass them on. */
START_TEST(notes_end_when_their_author_returns_as_consul)
{
	struct mesh	 m;
	struct peer	*x;

	mesh_cluster(&m, 3);
	x = &m.node[2];
	say(x, "web=down");
	mesh_run(&m, 1000);
	knows(&m.node[0], x, "web=down");
	mesh_stop(x);
	x->consul = true;
	m.node[0].heard = 0;
	(void)mesh_start(&m, x);
	for (int i = 0; i < 3; i++)
		m.cut[1][i] = m.cut[i][1] = true;
	ck_assert_ptr_null(mesh_exchange(x, &m.node[0], true));
	mesh_run(&m, 5000);
	knows(&m.node[0], x, "");
	ck_assert_uint_eq(m.node[0].heard, 1);
	knows(&m.node[1], x, "web=down");
	memset(m.cut, 0, sizeof(m.cut));
	ck_assert_ptr_null(mesh_exchange(&m.node[1], &m.node[0], false));
	knows(&m.node[0], x, "");
	knows(&m.node[1], x, "");
	mesh_free(&m);
}
END_TEST

START_TEST(notes_of_a_reaped_member_are_reported_as_withdrawn)
{
	struct mesh	 m;
	struct peer	*x;

	mesh_cluster(&m, 3);
	x = &m.node[2];
	say(x, "web=down");
	mesh_run(&m, 1000);
	mesh_stop(x);
	mesh_run(&m, 60000);
	m.node[0].heard = 0;
	ck_assert_int_eq(serf_force_leave(m.node[0].serf, m.now,
	    span_str(x->name), true), 0);
	mesh_run(&m, 60000);
	knows(&m.node[0], x, "");
	ck_assert_uint_eq(m.node[0].heard, 1);
	mesh_free(&m);
}
END_TEST

START_TEST(old_words_do_not_come_back)
{
	struct notes	*a = notes_new(), *b = notes_new();
	struct note	 n = { span_str("web"), span_str("up") };
	struct wbuf	 first, second, third;
	char		 got[512] = "";

	wb_init(&first, 0);
	wb_init(&second, 0);
	wb_init(&third, 0);
	notes_self(a, span_str("a"), 7);
	ck_assert(!notes_news(a));
	ck_assert_uint_eq(notes_set(a, &n, 1), 0);
	notes_say(a, &first, 700);
	n.value = span_str("down");
	(void)notes_set(a, &n, 1);
	notes_say(a, &second, 700);
	ck_assert(!notes_news(a));
	ck_assert(notes_heard(b, span_str("a"),
	    span_of(second.p, second.len)));
	ck_assert(!notes_heard(b, span_str("a"), span_of(first.p, first.len)));
	notes_of(b, span_str("a"), put, got);
	ck_assert_str_eq(got, "web=down");
	/* Nothing holds any more; who has missed that hears it from b. */
	(void)notes_set(a, NULL, 0);
	ck_assert(notes_news(a));
	notes_say(a, &third, 700);
	ck_assert(notes_heard(b, span_str("a"), span_of(third.p, third.len)));
	ck_assert(!notes_heard(b, span_str("a"),
	    span_of(second.p, second.len)));
	got[0] = '\0';
	notes_of(b, span_str("a"), put, got);
	ck_assert_str_eq(got, "");
	wb_free(&first);
	wb_free(&second);
	wb_free(&third);
	notes_free(a);
	notes_free(b);
}
END_TEST

START_TEST(notes_are_bounded_and_said_in_pieces)
{
	struct notes	*a = notes_new(), *b = notes_new();
	struct note	 list[40];
	static char	 text[NOTE_MAX + 1];
	char		 key[40][8], got[512] = "";
	struct wbuf	 w;
	size_t		 i, n = 0;

	memset(text, 'x', sizeof(text));
	wb_init(&w, 0);
	notes_self(a, span_str("a"), 1);
	for (i = 0; i < NELEM(list); i++) {
		(void)snprintf(key[i], sizeof(key[i]), "k%zu", i);
		list[i].key = span_str(key[i]);
		list[i].value = span_of(text, i == 0 ? NOTE_MAX : 200);
	}
	ck_assert_uint_eq(notes_set(a, list, NELEM(list)), 1);
	for (i = 0; notes_news(a); i++) {
		ck_assert_uint_lt(i, 40);
		wb_reset(&w);
		notes_say(a, &w, 700);
		ck_assert_uint_le(w.len, 700);
		n += notes_heard(b, span_str("a"), span_of(w.p, w.len));
	}
	ck_assert_uint_eq(n, 20);	/* 39 notes, two in each */
	/* One that has grown too long is no longer said as it was. */
	list[1].value = span_of(text, NOTE_MAX);
	ck_assert_uint_eq(notes_set(a, list + 1, 1), 1);
	wb_reset(&w);
	notes_say(a, &w, 700);
	ck_assert(notes_heard(b, span_str("a"), span_of(w.p, w.len)));
	notes_of(b, span_str("a"), put, got);
	ck_assert_str_eq(got, "");
	wb_free(&w);
	notes_free(a);
	notes_free(b);
}
END_TEST

START_TEST(without_the_key_nobody_is_believed)
{
	static const uint8_t	 key[16] = "0123456789abcde";
	struct mesh		 m;
	struct sf_query		 q = {
		.id = 9, .ltime = 5, .name = span_str("_disco_notes"),
		.src_node = span_str("n1")
	};
	struct notes		*forged = notes_new();
	struct note		 n = { span_str("web"), span_str("up") };
	struct wbuf		 w;

	mesh_cluster(&m, 3);
	wb_init(&w, 0);
	notes_self(forged, span_str("n1"), UINT32_MAX);
	(void)notes_set(forged, &n, 1);
	notes_say(forged, &w, 700);
	q.payload = span_of(w.p, w.len);
	/* Of somebody who is no member nothing is kept. */
	q.src_node = span_str("stranger");
	mesh_say(&m.node[0], &m.node[2], SF_QUERY, &sf_query_body, &q);
	ck_assert_uint_eq(m.node[0].heard, 0);
	ck_assert_ptr_null(keyring_add(m.node[0].ring, key, sizeof(key)));
	q.src_node = span_str("n1");
	q.id++;
	mesh_say(&m.node[0], &m.node[2], SF_QUERY, &sf_query_body, &q);
	ck_assert_uint_eq(m.node[0].heard, 0);
	m.node[0].layers.sealed = true;
	q.id++;
	mesh_say(&m.node[0], &m.node[2], SF_QUERY, &sf_query_body, &q);
	ck_assert_uint_eq(m.node[0].heard, 1);
	wb_free(&w);
	notes_free(forged);
	mesh_free(&m);
}
END_TEST

UNIT_MAIN("gossipd_notes",
    what_one_says_all_know_within_two_seconds,
    who_comes_later_or_was_cut_off_is_told,
    another_life_makes_the_notes_of_the_last_void,
    that_an_earlier_life_is_void_is_passed_on,
    notes_end_when_their_author_returns_as_consul,
    notes_of_a_reaped_member_are_reported_as_withdrawn,
    old_words_do_not_come_back,
    notes_are_bounded_and_said_in_pieces,
    without_the_key_nobody_is_believed)
