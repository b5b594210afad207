/*
 * Key history in the store.  The random test compares it with a log of every
 * state that the keys had, which it builds by reading the keys themselves.
 */
#include <stdio.h>

#include "catalogd/server/store/store_key_history.h"
#include "catalogd/server/store/store_level.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_store_unit.h"

#define STEPS		3000
#define ROOMY		(1u << 20)	/* bytes that the keys never need */
#define TEXT(s)		((char *)(uintptr_t)(s))

static void
submit(struct fixture *f, const struct key_history_entry *e)
{
	struct wbuf	w;

	wb_init(&w, 0);
	store_entry_key_history(&w, e);
	apply(f, &w);
}

/* Returns the error, or NULL. */
static const char *
set_rule(struct fixture *f, const char *prefix, uint64_t max_bytes)
{
	submit(f, &(struct key_history_entry){ .op = KEY_HISTORY_SET_RULE,
	    .rule = { .prefix = TEXT(prefix), .versions = 3,
	    .max_age = NS_PER_S, .max_bytes = max_bytes } });
	return f->a.error;
}

static void
expire(struct fixture *f, int64_t now)
{
	submit(f, &(struct key_history_entry){ .op = KEY_HISTORY_EXPIRE,
	    .now = now });
}

static size_t
count_versions(const struct fixture *f, const char *key)
{
	struct key_version_vec	v = { 0 };

	store_key_versions(f->s, key, &v);
	free(v.item);
	return v.n;
}

static void
reach_level(struct fixture *f, unsigned level)
{
	struct wbuf	w;

	wb_init(&w, 0);
	store_entry_level(&w, &(struct level_state){ .level = level });
	apply(f, &w);
}

/* ---- random operations ---- */

static const char *const keys[] = {
	"a", "a/1", "a/2", "a/b/1", "a/b/2", "b/1", "c"
};
static const char *const prefixes[] = { "", "a/", "a/b/", "b/" };

/* A state of a key, and the entry that produced it. */
struct state {
	char		*value;		/* NULL: the key does not exist */
	uint64_t	 flags, index;
	int64_t		 at;
};

struct key_log {
	struct state	*item;		/* the oldest first */
	size_t		 n;
	bool		 set;
	size_t		 changes;	/* the newest ones, which may be kept */
};

struct model {
	struct fixture		 f;
	struct rng		 rng;
	struct key_log		 log[NELEM(keys)];
	struct key_retention	 rule[NELEM(prefixes)];	/* or all zero */
	struct cause		 cause;
	char			 author[32];
	size_t			 shown;		/* versions that were checked */
	size_t			 recalled;	/* earlier states, likewise */
	bool			 tight;		/* bytes are a limit, too */
};

static uint32_t
draw(struct model *m, size_t bound)
{
	return rng_below(&m->rng, (uint32_t)bound);
}

static bool
starts(const char *key, const char *prefix)
{
	return strncmp(key, prefix, strlen(prefix)) == 0;
}

static const struct key_retention *
rule_for(const struct model *m, const char *key)
{
	const struct key_retention	*best = NULL;

	for (const struct key_retention *r = m->rule;
	    r < m->rule + NELEM(m->rule); r++)
		if (r->prefix != NULL && starts(key, r->prefix) &&
		    (best == NULL || strlen(r->prefix) > strlen(best->prefix)))
			best = r;
	return best;
}

static void
draw_op(struct model *m, char **verb, struct dir_entry *e)
{
	static const char *const	 verbs[] = {
		"set", "set", "set", "set", "cas", "lock", "lock", "unlock",
		"delete", "delete-cas", "delete-tree"
	};
	const struct dir_entry		*now;
	char				*value;

	*verb = xstrdup(verbs[draw(m, NELEM(verbs))]);
	e->key = xstrdup(strcmp(*verb, "delete-tree") == 0 ?
	    prefixes[draw(m, NELEM(prefixes))] : keys[draw(m, NELEM(keys))]);
	e->session = xstrdup(draw(m, 2) == 0 ? S1 : S2);
	now = store_key(m->f.s, e->key);
	e->modify_index = now != NULL && draw(m, 4) > 0 ? now->modify_index : 0;
	if (strstr(*verb, "lock") != NULL && now != NULL && draw(m, 2) == 0) {
		bytes_set(&e->value, now->value.p, now->value.n);
		e->flags = now->flags;
		return;
	}
	xasprintf(&value, "%*llu", draw(m, 8) == 0 ? (int)draw(m, 6000) : 1,
	    (unsigned long long)rng_next(&m->rng));
	bytes_set(&e->value, value, strlen(value));
	e->flags = draw(m, 2);
	free(value);
}

static void
write_keys(struct model *m)
{
	struct kvs_request	 one = { 0 };
	struct txn_request	 txn = { 0 };
	struct txn_op		*op;
	struct wbuf		 w;

	wb_init(&w, 0);
	if (draw(m, 4) > 0) {
		draw_op(m, &one.op, &one.entry);
		schema_copy(&cause_schema, &one.cause, &m->cause);
		store_entry_kv(&w, &one);
	} else {
		for (uint32_t n = 1 + draw(m, 4); n > 0; n--) {
			op = VEC_ADD(&txn.ops);
			op->kv = xcalloc(1, sizeof(*op->kv));
			draw_op(m, &op->kv->verb, &op->kv->entry);
		}
		schema_copy(&cause_schema, &txn.cause, &m->cause);
		store_entry_txn(&w, &txn);
	}
	schema_clear(&kvs_request_schema, &one);
	schema_clear(&txn_request_schema, &txn);
	apply(&m->f, &w);
}

/* S1 deletes its keys when it ends, and S2 releases them. */
static void
toggle_session(struct model *m)
{
	bool			deletes = draw(m, 2) == 0;
	struct session_request	q = {
		.session = of_session(deletes ? S1 : S2, "n", NULL,
		    deletes ? "delete" : "release"),
		.cause = m->cause
	};
	struct wbuf		w;

	q.op = TEXT(store_session(m->f.s, q.session.id) != NULL ? "destroy" :
	    "create");
	wb_init(&w, 0);
	store_entry_session(&w, &q);
	schema_clear(&session_schema, &q.session);
	apply(&m->f, &w);
}

static void
change_rule(struct model *m)
{
	size_t				i = draw(m, NELEM(prefixes));
	struct key_history_entry	e = {
		.op = KEY_HISTORY_REMOVE_RULE, .key = TEXT(prefixes[i])
	};

	if (draw(m, 4) > 0) {
		e.op = KEY_HISTORY_SET_RULE;
		e.rule.prefix = e.key;
		e.rule.versions = 1 + draw(m, 6);
		e.rule.max_age = NS_PER_S * (1 + draw(m, 200));
		e.rule.max_bytes = m->tight ? 4096 + draw(m, 4096) : ROOMY;
	}
	m->rule[i] = e.rule;
	submit(&m->f, &e);
	ck_assert_ptr_null(m->f.a.error);
}

static void
purge(struct model *m)
{
	bool		 tree = draw(m, 4) == 0;
	const char	*name = tree ? prefixes[draw(m, NELEM(prefixes))] :
			    keys[draw(m, NELEM(keys))];

	submit(&m->f, &(struct key_history_entry){ .key = TEXT(name),
	    .op = tree ? KEY_HISTORY_PURGE_PREFIX : KEY_HISTORY_PURGE_KEY });
	for (size_t k = 0; k < NELEM(keys); k++)
		if (tree ? starts(keys[k], name) : strcmp(keys[k], name) == 0)
			m->log[k].changes = 0;
}

static void
expire_by_age(struct model *m)
{
	const struct key_retention	*r;
	struct key_log			*log;

	expire(&m->f, m->cause.at);
	ck_assert(!store_key_history_due(m->f.s, m->cause.at));
	for (size_t k = 0; k < NELEM(keys); k++) {
		log = &m->log[k];
		r = rule_for(m, keys[k]);
		while (log->changes > 0 && m->cause.at -
		    log->item[log->n - log->changes].at > r->max_age)
			log->changes--;
	}
}

static bool
has_content(const struct state *s, bool exists, const struct bytes *value,
    uint64_t flags)
{
	if (s->value == NULL || !exists)
		return s->value == NULL && !exists;
	return s->flags == flags && strlen(s->value) == value->n &&
	    memcmp(s->value, value->p, value->n) == 0;
}

static void
log_state(struct model *m, struct key_log *log, const struct dir_entry *e)
{
	*(struct state *)VEC_ADD(log) = (struct state){
		.value = e != NULL ? xmemdup_str(e->value.p, e->value.n) : NULL,
		.flags = e != NULL ? e->flags : 0, .index = m->f.index,
		.at = m->cause.at
	};
	log->changes++;
}

/* Adds the key's state to its log if the last entry has changed it. */
static void
observe(struct model *m, size_t k)
{
	const struct dir_entry		*e = store_key(m->f.s, keys[k]);
	const struct key_retention	*r = rule_for(m, keys[k]);
	struct key_log			*log = &m->log[k];
	const struct state		*last = &log->item[log->n - 1];
	struct key_version_vec		 v = { 0 };

	/* A transaction that undoes its own write counts as a change. */
	store_key_versions(m->f.s, keys[k], &v);
	if (!has_content(last, e != NULL, e != NULL ? &e->value : NULL,
	    e != NULL ? e->flags : 0) ||
	    (v.n > 0 && v.item[0].modify_index == m->f.index &&
	    v.item[0].author != NULL && last->index != m->f.index))
		log_state(m, log, e);
	free(v.item);
	if (r == NULL)
		log->changes = 0;
	else if (log->changes > r->versions)
		log->changes = r->versions;
}

/* Checks that the versions are the newest states, and returns their bytes. */
static size_t
check_key(struct model *m, size_t k)
{
	const struct key_log		*log = &m->log[k];
	const struct key_version	*v;
	const struct state		*s;
	struct key_version_vec		 all = { 0 };
	size_t				 bytes = 0;
	char				 author[32];

	store_key_versions(m->f.s, keys[k], &all);
	ck_assert(all.n <= (log->changes == 0 ? 0 : log->changes + 1));
	/* Only the absence of the key before the changes may be missing. */
	if (!m->tight && log->changes > 0)
		ck_assert(all.n >= log->changes +
		    (log->item[log->n - 1 - log->changes].value != NULL));
	for (size_t i = 0; i < all.n; i++, m->shown++) {
		v = &all.item[i];
		s = &log->item[log->n - 1 - i];
		bytes += i > 0 ? v->value.n + KEY_HISTORY_OVERHEAD : 0;
		snprintf(author, sizeof(author), "author %llu",
		    (unsigned long long)s->index);
		if (!has_content(s, !v->deleted, &v->value, v->flags) ||
		    v->current != (i == 0) ||
		    (i > 0 && v->modify_index >= v[-1].modify_index))
			ck_abort_msg("%s: version %zu is wrong", keys[k], i);
		/* Only the oldest version can predate the history. */
		if (v->author == NULL && i > 0 && i == all.n - 1)
			continue;
		if (strcmp(str_or(v->author, ""), author) != 0 ||
		    v->modify_index != s->index || gotime_ns(&v->time) != s->at)
			ck_abort_msg("%s: version %zu has the wrong origin",
			    keys[k], i);
	}
	free(all.item);
	return bytes;
}

/* An earlier state is right, or the store admits that it may not know it. */
static void
check_past(struct model *m, size_t k)
{
	const struct key_log	*log = &m->log[k];
	const struct state	*s = &log->item[log->n - 1];
	uint64_t		 back = draw(m, 40), index;
	struct key_version	 v;

	index = m->f.index > back ? m->f.index - back : 0;
	while (s->index > index)
		s--;
	if (!store_key_version_at(m->f.s, keys[k], index, &v) ||
	    (v.deleted && !store_key_history_reaches(m->f.s, keys[k], index)))
		return;
	if (!has_content(s, !v.deleted, &v.value, v.flags))
		ck_abort_msg("%s: wrong state at index %llu", keys[k],
		    (unsigned long long)index);
	m->recalled += s != &log->item[log->n - 1];
}

static void
check_history(struct model *m)
{
	struct key_retention_vec	 rules = { 0 };
	const struct key_retention	*r;
	size_t				 bytes[NELEM(prefixes)] = { 0 }, n;

	for (size_t k = 0; k < NELEM(keys); k++) {
		observe(m, k);
		n = check_key(m, k);
		check_past(m, k);
		if ((r = rule_for(m, keys[k])) != NULL)
			bytes[r - m->rule] += n;
	}
	store_key_retention(m->f.s, &rules);
	n = 0;
	for (size_t i = 0; i < NELEM(prefixes); i++)
		if (m->rule[i].prefix != NULL) {
			ck_assert(n < rules.n &&
			    bytes[i] <= rules.item[n].used_bytes &&
			    rules.item[n].used_bytes <= m->rule[i].max_bytes);
			n++;
		}
	ck_assert(n == rules.n && store_key_history_on(m->f.s) == (n > 0));
	free(rules.item);
}

static void
step(struct model *m)
{
	uint32_t	choice = draw(m, 100);

	m->cause.at += NS_PER_S;
	snprintf(m->author, sizeof(m->author), "author %llu",
	    (unsigned long long)m->f.index + 1);
	if (choice < 80)
		write_keys(m);
	else if (choice < 88)
		toggle_session(m);
	else if (choice < 91)
		change_rule(m);
	else if (choice < 93)
		purge(m);
	else if (choice < 98)
		expire_by_age(m);
	else {
		ck_restored(&m->f);
		reach_level(&m->f, LEVEL_OWNERS - draw(m, 2));
	}
	check_history(m);
}

static void
run_model(uint64_t seed, bool tight)
{
	struct model	m = { .tight = tight };

	setup(&m.f);
	rng_seed(&m.rng, seed);
	m.cause.by = m.author;
	put_node(&m.f, "n");
	for (size_t k = 0; k < NELEM(keys); k++)
		(void)VEC_ADD(&m.log[k]);	/* it does not exist */
	for (int i = 0; i < STEPS; i++)
		step(&m);
	ck_assert_uint_gt(m.shown, STEPS);
	ck_assert_uint_gt(m.recalled, STEPS / 10);
	for (size_t k = 0; k < NELEM(keys); k++) {
		for (size_t i = 0; i < m.log[k].n; i++)
			free(m.log[k].item[i].value);
		free(m.log[k].item);
	}
	teardown(&m.f);
}

static uint64_t
first_seed(void)
{
	return strtoull(str_or(getenv("SEED"), "1"), NULL, 10);
}

START_TEST(history_is_complete_within_versions_and_age)
{
	run_model(first_seed(), false);
	run_model(first_seed() + 1, false);
}
END_TEST

START_TEST(history_has_no_gaps_within_bytes)
{
	run_model(first_seed(), true);
	run_model(first_seed() + 1, true);
}
END_TEST

/* ---- single cases ---- */

START_TEST(tree_deletion_visits_only_the_keys_that_fit)
{
	struct fixture	f;
	uint64_t	visits;
	char		key[32];

	setup(&f);
	for (int i = 0; i < 30000; i++) {
		snprintf(key, sizeof(key), "a/big/%05d", i);
		set(&f, key, "1");
	}
	set_rule(&f, "a/", 4096);
	set_rule(&f, "a/big/", 8192);
	set(&f, "a/big/29999", "2");
	set(&f, "a/small", "1");
	visits = store_count_visits(f.s);
	kv(&f, "delete-tree", "", NULL, NULL, 0);
	ck_assert_uint_lt(store_count_visits(f.s) - visits, 100);
	ck_assert_uint_eq(count_versions(&f, "a/big/00000"), 2);
	ck_assert_uint_eq(count_versions(&f, "a/big/29999"), 0);
	ck_assert_uint_eq(count_versions(&f, "a/small"), 2);
	ck_restored(&f);
	teardown(&f);
}
END_TEST

/* Each write reports another name, which must not make it another owner. */
static void
write_as(struct fixture *f, const char *token, const char *op, const char *key,
    int len)
{
	struct kvs_request	q = { .op = xstrdup(op), .cause.at = NS_PER_S };
	struct wbuf		w;
	char			*value;

	xasprintf(&value, "%*llu", len, (unsigned long long)f->index);
	xasprintf(&q.cause.by, "token %s (reported as %llu)", token,
	    (unsigned long long)f->index);
	q.entry.key = xstrdup(key);
	bytes_set(&q.entry.value, value, strlen(value));
	wb_init(&w, 0);
	store_entry_kv(&w, &q);
	apply(f, &w);
	schema_clear(&kvs_request_schema, &q);
	free(value);
}

/* Returns the versions that a key has after another token has filled a rule. */
static size_t
versions_after_a_flood(unsigned level, bool delete)
{
	struct fixture	f;
	char		key[32];
	size_t		n;

	setup(&f);
	reach_level(&f, level);
	set_rule(&f, "", 65536);
	for (int i = 0; i < 3; i++)
		write_as(&f, "web", "set", "web/config", 1000);
	for (int i = 0; i < 200; i++) {
		snprintf(key, sizeof(key), "ads/%d", i / 2);
		write_as(&f, "ads", "set", key, 1000);
	}
	ck_assert_uint_eq(count_versions(&f, "ads/0"), 0);
	ck_assert_uint_eq(count_versions(&f, "ads/99"), 2);
	if (delete)
		write_as(&f, "ads", "delete-tree", "ads/", 1);
	n = count_versions(&f, "web/config");
	teardown(&f);
	return n;
}

START_TEST(token_pushes_out_only_its_own_versions)
{
	ck_assert_uint_eq(versions_after_a_flood(LEVEL_OWNERS, false), 3);
	ck_assert_uint_eq(versions_after_a_flood(LEVEL_OWNERS, true), 3);
	ck_assert_uint_eq(versions_after_a_flood(LEVEL_OWNERS - 1, false), 0);
}
END_TEST

START_TEST(rules_are_bounded_in_number_and_total_bytes)
{
	struct fixture	f;
	char		prefix[16];

	setup(&f);
	ck_assert_ptr_null(set_rule(&f, "0", RETENTION_TOTAL_BYTES));
	ck_assert_ptr_nonnull(set_rule(&f, "1", 4096));
	for (int i = 0; i <= RETENTION_RULES_MAX; i++) {
		snprintf(prefix, sizeof(prefix), "%d", i);
		ck_assert((set_rule(&f, prefix, 4096) == NULL) ==
		    (i < RETENTION_RULES_MAX));
	}
	ck_assert_ptr_null(set_rule(&f, "1", 8192));
	teardown(&f);
}
END_TEST

START_TEST(change_without_a_time_ages_from_the_next_expiry)
{
	struct fixture	f;

	setup(&f);
	set(&f, "k", "1");
	set_rule(&f, "", ROOMY);
	set(&f, "k", "2");
	ck_assert(store_key_history_due(f.s, 100 * NS_PER_S));
	expire(&f, 100 * NS_PER_S);
	ck_assert_uint_eq(count_versions(&f, "k"), 2);
	expire(&f, 102 * NS_PER_S);
	ck_assert_uint_eq(count_versions(&f, "k"), 0);
	teardown(&f);
}
END_TEST

START_TEST(change_from_the_future_ages_from_its_redating)
{
	struct fixture	f;

	setup(&f);
	set_rule(&f, "", ROOMY);
	set(&f, "early", "1");
	expire(&f, 900 * NS_PER_S);
	set(&f, "k", "1");
	expire(&f, 100 * NS_PER_S);
	ck_assert(!store_key_history_due(f.s, 110 * NS_PER_S));
	ck_assert(store_key_history_after(f.s, 110 * NS_PER_S));
	submit(&f, &(struct key_history_entry){ .op = KEY_HISTORY_REDATE,
	    .now = 110 * NS_PER_S });
	ck_assert(!store_key_history_after(f.s, 110 * NS_PER_S));
	ck_restored(&f);
	expire(&f, 111 * NS_PER_S);
	ck_assert_uint_eq(count_versions(&f, "early"), 1);
	expire(&f, 112 * NS_PER_S);
	ck_assert_uint_eq(count_versions(&f, "early"), 0);
	ck_assert_uint_eq(count_versions(&f, "k"), 0);
	teardown(&f);
}
END_TEST

START_TEST(reserved_keys_have_no_history)
{
	struct fixture	f;

	setup(&f);
	set_rule(&f, "", ROOMY);
	set(&f, STORE_OWN_KEYS "ticket/1", "secret");
	kv(&f, "delete-tree", "", NULL, NULL, 0);
	ck_assert_uint_eq(count_versions(&f, STORE_OWN_KEYS "ticket/1"), 0);
	teardown(&f);
}
END_TEST

START_TEST(large_value_survives_a_snapshot)
{
	struct fixture	 f;
	char		*value;

	setup(&f);
	set_rule(&f, "", RETENTION_BYTES);
	xasprintf(&value, "%*d", 4 << 20, 1);
	set(&f, "k", value);
	set(&f, "k", "2");
	ck_restored(&f);
	ck_assert_uint_eq(count_versions(&f, "k"), 2);
	free(value);
	teardown(&f);
}
END_TEST

UNIT_MAIN("catalogd_key_history",
    history_is_complete_within_versions_and_age,
    history_has_no_gaps_within_bytes,
    tree_deletion_visits_only_the_keys_that_fit,
    token_pushes_out_only_its_own_versions,
    rules_are_bounded_in_number_and_total_bytes,
    change_without_a_time_ages_from_the_next_expiry,
    change_from_the_future_ages_from_its_redating,
    reserved_keys_have_no_history,
    large_value_survives_a_snapshot)
