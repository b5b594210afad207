/*
 * What one request can cost a server: lengths of names and lists, memory of
 * answers, and that who asks for little is answered meanwhile.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/snapshot/archive.h"
#include "tests/unit/catalogd_world.h"

#define MB (1u << 20)

/* From here on the process may have so much more memory, or ends. */
static void
cap_memory(size_t mb)
{
#if !defined(DISCO_SANITIZED) && !defined(__SANITIZE_ADDRESS__)
	struct rlimit	 r;
	unsigned long	 pages;
	FILE		*f = fopen("/proc/self/statm", "r");

	ck_assert_ptr_nonnull(f);
	ck_assert_int_eq(fscanf(f, "%lu", &pages), 1);
	fclose(f);
	r.rlim_cur = r.rlim_max = pages * 4096 + mb * MB;
	ck_assert_int_eq(setrlimit(RLIMIT_AS, &r), 0);
#else
	(void)mb;
	(void)unit_skip_if(true, "sanitizers need unlimited address space");
#endif
}

static char *
text_of(size_t n)
{
	char	*s = xcalloc(1, n + 1);

	memset(s, 'x', n);
	return s;
}

static const char *
put_key(struct world *w, const char *op, char *key, size_t n)
{
	struct kvs_request	 r;
	const char		*error;

	memset(&r, 0, sizeof(r));
	r.datacenter = DC;
	r.op = S(op);
	r.entry.key = key;
	r.entry.value = (struct bytes){ (uint8_t *)text_of(n), n, true };
	error = error_of(w, "KVS.Apply", &kvs_request_schema, &r);
	free(r.entry.value.p);
	return error;
}

/* ---- names and lists ---- */

START_TEST(names_have_a_length_that_the_error_says)
{
	struct register_request	 r = node_request(text_of(1025), "10.0.0.1");
	struct world		 w;

	world_setup(&w);
	ck_error(&w, "Catalog.Register", &register_request_schema, &r,
	    "Node is too long: 1025 bytes (limit: 1024)");
	r.node[1024] = '\0';
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	free(r.node);
	world_clear(&w);
}
END_TEST

/* Earlier versions took any length. */
START_TEST(what_is_there_is_read_and_deleted_whatever_its_length)
{
	char		*key = text_of(70000);
	struct key_request q;
	struct world	 w;

	world_setup(&w);
	ck_assert_str_eq(put_key(&w, "set", key, 1),
	    "Key is too long: 70000 bytes (limit: 65536)");
	ck_assert_ptr_null(put_key(&w, "delete", key, 0));
	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.key = key;
	ck_error(&w, "KVS.Get", &key_request_schema, &q, NULL);
	free(key);
	world_clear(&w);
}
END_TEST

START_TEST(a_datacenter_is_known_before_anything_goes_there)
{
	struct dc_request	 q;
	struct world		 w;

	world_setup(&w);
	memset(&q, 0, sizeof(q));
	q.datacenter = S("nowhere");
	ck_error(&w, "Catalog.ListNodes", &dc_request_schema, &q,
	    "No path to datacenter");
	ck_assert_ptr_null(w.far_fn);
	q.datacenter = text_of(34 * MB);
	ck_error(&w, "Catalog.ListNodes", &dc_request_schema, &q,
	    "Datacenter is too long: 35651584 bytes (limit: 255)");
	ck_assert_ptr_null(w.far_fn);
	free(q.datacenter);
	world_clear(&w);
}
END_TEST

static struct txn_request
txn_of(size_t n, const char *verb, const char *key)
{
	struct txn_request	 r;
	struct txn_kv		*kv;

	memset(&r, 0, sizeof(r));
	r.datacenter = xstrdup("dc1");
	while (n-- > 0) {
		kv = xcalloc(1, sizeof(*kv));
		kv->verb = xstrdup(verb);
		kv->entry.key = xstrdup(key);
		((struct txn_op *)VEC_ADD(&r.ops))->kv = kv;
	}
	return r;
}

START_TEST(a_transaction_has_128_operations_whoever_sends_it)
{
	struct txn_request	r = txn_of(129, "set", "a");
	struct world		w;

	world_setup(&w);
	ck_error(&w, "Txn.Apply", &txn_request_schema, &r,
	    "Ops has too many elements: 129 (limit: 128)");
	r.ops.n--;
	ck_error(&w, "Txn.Apply", &txn_request_schema, &r, NULL);
	r.ops.n++;
	schema_clear(&txn_request_schema, &r);
	world_clear(&w);
}
END_TEST

/* ---- memory ---- */

/* Thousands may wait, each for ten minutes. */
START_TEST(a_long_request_does_not_wait)
{
	struct key_request	q;
	struct answer		a;
	struct server_call	*c;
	struct world		w;

	world_setup(&w);
	ck_assert_ptr_null(put_key(&w, "set", S("a"), 1));
	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.key = S("a");
	q.min_query_index = 1000;
	c = begin(&w, "KVS.Get", &key_request_schema, &q, &a);
	q.token = text_of(40000);
	ck_error(&w, "KVS.Get", &key_request_schema, &q, NULL);
	ck_assert(!a.there);
	server_call_cancel(c);
	answer_clear(&a);
	free(q.token);
	world_clear(&w);
}
END_TEST

static void
put_tree(struct world *w, size_t mb)
{
	char	key[32];

	for (; mb > 0; mb--) {
		snprintf(key, sizeof(key), "t/%zu", mb);
		ck_assert_pstr_eq(put_key(w, "set", key, MB), NULL);
	}
}

START_TEST(a_tree_that_is_read_64_times_is_refused_before_it_is_copied)
{
	struct txn_request	r = txn_of(64, "get-tree", "t/");
	struct world		w;
	static const char	want[] = "the transaction's results are too "
				    "large (limit: 50331648 bytes)";

	world_setup(&w);
	put_tree(&w, 8);
	cap_memory(128);
	ck_error(&w, "Txn.Apply", &txn_request_schema, &r, want);
	ck_error(&w, "Txn.Read", &txn_request_schema, &r, want);
	r.ops.n = 2;
	ck_error(&w, "Txn.Apply", &txn_request_schema, &r, NULL);
	r.ops.n = 64;
	schema_clear(&txn_request_schema, &r);
	world_clear(&w);
}
END_TEST

START_TEST(an_answer_stops_growing_at_its_limit)
{
	struct key_request	q;
	struct world		w;

	world_setup(&w);
	put_tree(&w, 66);
	cap_memory(128);
	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.key = S("t/");
	ck_error(&w, "KVS.List", &key_request_schema, &q,
	    "response too large (limit: 67108864 bytes); request less data, or "
	    "raise limits.response_max_size on the servers");
	world_clear(&w);
}
END_TEST

#define READERS 60

/* Those who take their time: each holds its answer until it is let go. */
struct reader {
	struct world	*w;
	struct shared	*answer;
	bool		 there;
};

static void
on_held(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct reader	*r = arg;

	(void)error;
	ck_assert_int_eq(status, CALL_OK);
	ck_assert_uint_gt(len, 20 * MB);
	r->answer = shared_hold(server_shared(r->w->srv, body));
	r->there = true;
	r->w->nanswers++;
	ev_stop(r->w->ev);
}

/* Each asks for another list, so that none can have the answer of another. */
static void
read_tree(struct world *w, struct reader *r, unsigned i)
{
	struct msg_call		mc = { .method = S("KVS.List") };
	struct key_request	q;
	struct wbuf		b;
	char			token[16];

	snprintf(token, sizeof(token), "%u", i);
	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.key = S("t/");
	q.token = token;
	r->w = w;
	wb_init(&b, 0);
	schema_encode(&key_request_schema, &q, &b);
	server_call(w->srv, &mc, b.p, b.len, on_held, r);
	wb_free(&b);
}

START_TEST(many_that_read_much_wait_for_each_other_and_nobody_for_them)
{
	struct reader	r[READERS];
	struct world	w;
	unsigned	i, held = 0, done = 0;

	world_setup(&w);
	put_tree(&w, 30);
	memset(r, 0, sizeof(r));
	cap_memory(400);		/* of 1.8 GB for all at once */
	for (i = 0; i < READERS; i++)
		read_tree(&w, &r[i], i);
	/* Whoever asks behind them is answered while they wait. */
	ck_assert_uint_eq(count_nodes(&w), 0);
	for (i = 0; i < READERS; i++)
		held += r[i].there;
	ck_assert_uint_lt(held, 8);
	/* As some are taken, others come, until all have theirs. */
	while (done < READERS) {
		for (i = 0; i < READERS; i++)
			if (r[i].answer != NULL) {
				shared_drop(r[i].answer);
				r[i].answer = NULL;
				done++;
			}
		if (done < READERS)
			world_until(&w, &w.nanswers, w.nanswers + 1);
	}
	world_clear(&w);
}
END_TEST

START_TEST(one_large_answer_is_enough_for_all_who_ask_the_same)
{
	struct reader	r[READERS];
	struct world	w;
	unsigned	i;
	size_t		before;

	world_setup(&w);
	put_tree(&w, 30);
	memset(r, 0, sizeof(r));
	cap_memory(200);
	before = w.nanswers;
	for (i = 0; i < READERS; i++)
		read_tree(&w, &r[i], 0);
	world_until(&w, &w.nanswers, before + READERS);
	for (i = 0; i < READERS; i++) {
		ck_assert_ptr_eq(r[i].answer, r[0].answer);
		if (i > 0)
			shared_drop(r[i].answer);
	}
	shared_drop(r[0].answer);
	world_clear(&w);
}
END_TEST

/* ---- restores ---- */

static void
on_restored(const char *error, void *arg)
{
	struct answer	*a = arg;

	a->there = true;
	a->error = xstrdup(error);
	ev_stop(a->w->ev);
}

/* NULL, or why not; static. */
static const char *
restore(struct world *w, uint64_t index, const struct wbuf *state)
{
	static char	 text[256];
	struct answer	 a = { .w = w };

	server_restore(w->srv, &(struct archive_meta){ .index = index },
	    state->p, state->len, NULL, on_restored,
	    &a);
	if (!a.there)
		await(&a);
	snprintf(text, sizeof(text), "%s", str_or(a.error, ""));
	free(a.error);
	return text[0] == '\0' ? NULL : text;
}

/* A header, and keys whose records say no more than is needed. */
static void
put_short_keys(struct wbuf *b, unsigned n, uint64_t index)
{
	char	key[16];

	wb_init(b, 0);
	mp_map(b, 1);
	mp_str(b, "LastIndex");
	mp_uint(b, 1);
	while (n-- > 0) {
		snprintf(key, sizeof(key), "%x", n);
		wb_u8(b, 2);
		mp_map(b, 2);
		mp_str(b, "Key");
		mp_str(b, key);
		mp_str(b, "ModifyIndex");
		mp_uint(b, index);
	}
}

START_TEST(a_state_of_nothing_but_short_records_is_refused)
{
	struct wbuf	state;
	struct world	w;

	world_setup(&w);
	ck_assert_uint_eq(count_nodes(&w), 0);
	put_short_keys(&state, 1000000, 1);
	cap_memory(160);		/* of 400 that it would take */
	ck_assert_pstr_eq(restore(&w, 5, &state), "failed to restore snapshot: "
	    "the snapshot has too many records for its size");
	wb_free(&state);
	world_clear(&w);
}
END_TEST

/* A large state is looked at a little in each turn of the loop. */
START_TEST(others_are_answered_while_a_state_is_read)
{
	struct answer	a = { 0 };
	struct wbuf	state;
	struct world	w;
	char		key[] = "t/000000";
	unsigned	i;

	world_setup(&w);
	ck_assert_uint_eq(count_nodes(&w), 0);
	put_short_keys(&state, 0, 1);
	for (i = 0; i < 300000; i++) {
		snprintf(key, sizeof(key), "t/%06u", i);
		wb_u8(&state, 2);
		mp_map(&state, 2);
		mp_str(&state, "Key");
		mp_str(&state, key);
		mp_str(&state, "Value");
		mp_raw(&state, "some hundred bytes of a value, as most keys "
		    "have them, so that nobody could say it was made up", 90);
	}
	a.w = &w;
	server_restore(w.srv, &(struct archive_meta){ .index = 5 },
	    state.p, state.len, NULL, on_restored, &a);
	wb_free(&state);
	for (i = 0; i < 5; i++) {
		ck_assert_uint_eq(count_nodes(&w), 0);
		ck_assert(!a.there);
	}
	await(&a);
	ck_assert_pstr_eq(a.error, NULL);
	world_clear(&w);
}
END_TEST

START_TEST(what_follows_a_restore_has_a_higher_index)
{
	static const uint64_t	bad[] = { UINT64_MAX, UINT64_MAX / 2 };
	struct indexed_dir_entries a;
	struct key_request	q;
	struct wbuf		state;
	struct world		w;
	unsigned		i;

	world_setup(&w);
	ck_assert_uint_eq(count_nodes(&w), 0);
	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.key = S("after");
	for (i = 0; i < NELEM(bad); i++) {
		put_short_keys(&state, 2, 7);
		ck_assert_ptr_nonnull(strstr(restore(&w, bad[i], &state),
		    "is too high"));
		wb_free(&state);
		/* In a row, whatever the description says. */
		put_short_keys(&state, 2, bad[i]);
		ck_assert_ptr_nonnull(strstr(restore(&w, 7, &state),
		    "is too high"));
		wb_free(&state);
	}
	put_short_keys(&state, 2, UINT64_MAX / 8);
	ck_assert_pstr_eq(restore(&w, 7, &state), NULL);
	wb_free(&state);
	ck_assert_ptr_null(put_key(&w, "set", S("after"), 1));
	ask(&w, "KVS.Get", &key_request_schema, &q,
	    &indexed_dir_entries_schema, &a);
	ck_assert_uint_eq(a.entries.n, 1);
	ck_assert_uint_gt(a.entries.item[0].modify_index, UINT64_MAX / 8);
	schema_clear(&indexed_dir_entries_schema, &a);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_limits",
    names_have_a_length_that_the_error_says,
    what_is_there_is_read_and_deleted_whatever_its_length,
    a_datacenter_is_known_before_anything_goes_there,
    a_transaction_has_128_operations_whoever_sends_it,
    a_long_request_does_not_wait,
    a_tree_that_is_read_64_times_is_refused_before_it_is_copied,
    an_answer_stops_growing_at_its_limit,
    many_that_read_much_wait_for_each_other_and_nobody_for_them,
    one_large_answer_is_enough_for_all_who_ask_the_same,
    a_state_of_nothing_but_short_records_is_refused,
    others_are_answered_while_a_state_is_read,
    what_follows_a_restore_has_a_higher_index)
