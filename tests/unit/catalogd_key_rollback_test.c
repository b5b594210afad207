/*
 * Rollbacks and authors, through the RPC methods of a server.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "common/types/key_history.h"
#include "tests/unit/catalogd_world.h"

#define KEY	"app/key"
#define STEPS	500

static void
enable(struct world *w)
{
	const struct key_retention_request	q = {
		.datacenter = DC,
		.rule = { .prefix = S("app/"), .versions = 5,
		    .max_age = RETENTION_AGE, .max_bytes = RETENTION_BYTES }
	};

	ck_error(w, "Disco.SetKeyRetention", &key_retention_request_schema, &q,
	    NULL);
}

/* Sets the key's value and flags to n, or deletes the key if n is 0. */
static void
write_key(struct world *w, uint64_t n, const struct cause *cause)
{
	const struct kvs_request	q = {
		.datacenter = DC, .op = S(n != 0 ? "set" : "delete"),
		.entry = { .key = S(KEY), .flags = n,
		    .value = { (uint8_t *)&n, sizeof(n), true } },
		.cause = *cause
	};

	ck_error(w, "KVS.Apply", &kvs_request_schema, &q, NULL);
}

/* Returns the n of write_key(). */
static uint64_t
read_key(const struct world *w)
{
	const struct dir_entry	*e = store_key(w->srv->store, KEY);

	if (e == NULL)
		return 0;
	ck_assert_uint_eq(e->value.n, sizeof(e->flags));
	ck_assert_mem_eq(e->value.p, &e->flags, sizeof(e->flags));
	return e->flags;
}

static void
read_history(struct world *w, struct key_version_list *list)
{
	const struct key_request	q = { .datacenter = DC, .key = S(KEY) };

	ask(w, "Disco.KeyHistory", &key_request_schema, &q,
	    &key_version_list_schema, list);
}

/* past has the key's states, of which the last is the current one. */
static void
roll_back(struct world *w, struct rng *rng, const uint64_t *past, size_t n)
{
	struct key_rollback_request	q = { .datacenter = DC, .key = S(KEY) };
	struct key_rollback_result	result;
	struct key_version_list		list;
	uint32_t			back;
	bool				exists = rng_below(rng, 8) > 0;
	bool				outdated = rng_below(rng, 4) == 0;

	read_history(w, &list);
	ck_assert_uint_eq(list.versions.n, n - 1 < 6 ? n - 1 : 6);
	back = rng_below(rng, (uint32_t)list.versions.n);
	q.version = exists ? list.versions.item[back].modify_index : UINT32_MAX;
	q.cas = outdated || rng_below(rng, 2) == 0;
	q.cas_index = list.versions.item[0].modify_index - outdated;
	schema_clear(&key_version_list_schema, &list);

	ask(w, "Disco.RollBackKey", &key_rollback_request_schema, &q,
	    &key_rollback_result_schema, &result);
	ck_assert(result.found == exists);
	ck_assert(result.done == (exists && !outdated));
	ck_assert_uint_eq(read_key(w), past[n - 1 - (result.done ? back : 0)]);
}

START_TEST(rollback_restores_exactly_the_chosen_version)
{
	const struct cause	none = { 0 };
	struct world		w;
	struct rng		rng;
	uint64_t		past[STEPS + 1] = { 0 };
	size_t			n = 1;

	world_setup(&w);
	rng_seed(&rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	enable(&w);
	for (uint64_t i = 1; i <= STEPS; i++) {
		if (n > 1 && rng_below(&rng, 2) == 0)
			roll_back(&w, &rng, past, n);
		else
			write_key(&w, rng_below(&rng, 3) == 0 ? 0 : i, &none);
		if (read_key(&w) != past[n - 1])
			past[n++] = read_key(&w);
	}
	world_clear(&w);
}
END_TEST

START_TEST(caller_cannot_choose_the_time_or_the_token)
{
	const struct cause	forged = {
		.at = 1, .by = S("user (0)"), .accessor = S("other")
	};
	struct key_version_list	list;
	struct world		w;

	world_setup(&w);
	enable(&w);
	write_key(&w, 1, &forged);
	read_history(&w, &list);
	ck_assert_uint_eq(list.versions.n, 1);
	ck_assert_str_eq(list.versions.item[0].author, "user ?0?");
	ck_assert_int_gt(gotime_ns(&list.versions.item[0].time), NS_PER_S);
	schema_clear(&key_version_list_schema, &list);
	world_clear(&w);
}
END_TEST

/* Both calls are planned before either entry is applied. */
START_TEST(tree_rollback_yields_to_a_write_in_the_log)
{
	const struct cause		none = { 0 };
	uint64_t			value = 7;
	struct kvs_request		other = {
		.datacenter = DC, .op = S("set"), .entry.key = S("app/other")
	};
	struct tree_rollback_request	q = { .datacenter = DC, .key = S("app/") };
	struct answer			first, second;
	struct world			w;
	struct rbuf			body;

	world_setup(&w);
	enable(&w);
	write_key(&w, 1, &none);
	ck_error(&w, "KVS.Apply", &kvs_request_schema, &other, NULL);
	q.version = store_key(w.srv->store, "app/other")->modify_index;
	other.op = S("delete-tree");
	other.entry.key = S("app/");
	ck_error(&w, "KVS.Apply", &kvs_request_schema, &other, NULL);

	other.op = S("set");
	other.entry = (struct dir_entry){ .key = S(KEY), .flags = value,
	    .value = { (uint8_t *)&value, sizeof(value), true } };
	begin(&w, "KVS.Apply", &kvs_request_schema, &other, &first);
	begin(&w, "Disco.RollBackKeys", &tree_rollback_request_schema, &q,
	    &second);
	await(&first);
	await(&second);
	ck_assert_ptr_null(second.error);
	rb_init(&body, second.body.p, second.body.len);
	ck_assert(!mp_get_bool(&body) && body.err == NULL);
	ck_assert_uint_eq(read_key(&w), value);
	ck_assert_ptr_null(store_key(w.srv->store, "app/other"));
	answer_clear(&first);
	answer_clear(&second);

	ck_error(&w, "Disco.RollBackKeys", &tree_rollback_request_schema, &q,
	    NULL);
	ck_assert_uint_eq(read_key(&w), 1);
	ck_assert_ptr_nonnull(store_key(w.srv->store, "app/other"));
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_key_rollback",
    rollback_restores_exactly_the_chosen_version,
    caller_cannot_choose_the_time_or_the_token,
    tree_rollback_yields_to_a_write_in_the_log)
