/*
 * The rollback of all keys with a prefix: Disco.KeyRollbackPlan and
 * Disco.RollBackKeys.
 *
 * Both methods build the same plan from the keys that the caller may read.  The
 * leader writes it as one transaction of check-and-set operations, so it takes
 * effect completely or not at all.  A rollback never deletes a key.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/key_history.h"
#include "catalogd/server/store/store_key_history.h"
#include "common/acl/acl.h"
#include "common/base/crc64.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/limits.h"

#define CHANGES_LATEST	5
#define CHANGES_MAX	10	/* the others are the largest */
#define OP_BYTES	128	/* of an operation, beside its key and value */
#define ENTRY_BYTES	(LIMITS_WRITE_MAX - 4096)
#define AUTHORS_BYTES	256	/* an estimate for a version's two authors */

#define TEXT(s)		((char *)(uintptr_t)(s))

struct dir_entry_list {
	struct dir_entry	*item;
	size_t			 n;
	bool			 set;
};

/* What the replaced values add to the history of a rule. */
struct rule_use {
	const struct key_retention	*rule;
	uint64_t			 bytes;
};

/* Keys, values and authors borrow from the store. */
struct planner {
	const struct store	*store;
	const struct acl	*acl;		/* NULL allows everything */
	const char		*prefix;
	struct recorded_key_vec	 keys;		/* readable, and sorted */
	struct tree_plan	 plan;
	struct dir_entry_list	 reverts, restores;
	struct rule_use		 use[RETENTION_RULES_MAX];
	size_t			 bytes;		/* of the log entry */
	size_t			 unknown;	/* keys with too little history */
	const char		*denied;	/* a key without key:write */
};

static bool
allows(const struct planner *p, enum acl_access access, const char *key)
{
	return p->acl == NULL || acl_allows(p->acl, ACL_KEY, access, key);
}

/* ---- the keys ---- */

static bool
add_existing(const struct dir_entry *e, void *arg)
{
	struct recorded_key_vec	*keys = arg;

	if (!store_key_is_own(e->key, strlen(e->key)))
		((struct recorded_key *)VEC_ADD(keys))->key = e->key;
	return true;
}

static int
by_name(const void *a, const void *b)
{
	const struct recorded_key	*x = a, *y = b;

	return strcmp(x->key, y->key);
}

static void
collect_keys(struct planner *p)
{
	struct recorded_key_vec	*keys = &p->keys;
	size_t			 n = 0;

	store_recorded_keys(p->store, p->prefix, keys);
	store_each_key(p->store, p->prefix, add_existing, keys);
	if (keys->n > 0)
		qsort(keys->item, keys->n, sizeof(*keys->item), by_name);
	for (size_t i = 0; i < keys->n; i++)
		if ((n == 0 || by_name(&keys->item[n - 1], &keys->item[i]) != 0)
		    && allows(p, MAY_READ, keys->item[i].key))
			keys->item[n++] = keys->item[i];
	keys->n = n;
}

/*
 * Returns why a key belongs to a running or ended client, or NULL.  An old value
 * would mislead that client, and an expired key would return for ever.
 */
static const char *
client_owns(const struct dir_entry *now, const struct key_version *current)
{
	const char	*author = str_or(current->author, "");

	if (now != NULL && !str_empty(now->session))
		return "a session holds its lock";
	if (now != NULL && now->ttl != 0)
		return "it has a TTL";
	if (now == NULL && (strcmp(author, AUTHOR_KEY_TTL) == 0 ||
	    strcmp(author, AUTHOR_SESSION_TTL) == 0))
		return "it has expired";
	return NULL;
}

static const char *
key_owned(const struct planner *p, const char *key)
{
	struct key_version	current;

	(void)store_key_version_at(p->store, key, UINT64_MAX, &current);
	return client_owns(store_key(p->store, key), &current);
}

/* ---- the changes ---- */

static void
add_changes(struct planner *p, const char *key)
{
	struct key_version_vec		 all = { 0 };
	const struct key_version	*v;

	store_key_versions(p->store, key, &all);
	for (size_t i = 0; i + 1 < all.n; i++) {
		v = &all.item[i];
		if (!all.item[i + 1].deleted)
			*(struct tree_change *)VEC_ADD(&p->plan.changes) =
			    (struct tree_change){ .index = v->modify_index,
			    .time = v->time, .author = v->author,
			    .deleted = v->deleted, .replaced = !v->deleted };
	}
	free(all.item);
}

static int
latest_first(const void *a, const void *b)
{
	const struct tree_change	*x = a, *y = b;

	return (x->index < y->index) - (x->index > y->index);
}

static int
largest_first(const void *a, const void *b)
{
	const struct tree_change	*x = a, *y = b;
	uint64_t			 of_x = x->deleted + x->replaced;
	uint64_t			 of_y = y->deleted + y->replaced;

	return of_x != of_y ? (of_x < of_y) - (of_x > of_y) :
	    latest_first(a, b);
}

/* A busy key must not push the deletion of a tree off the list. */
static void
list_changes(struct planner *p)
{
	struct tree_change_vec	*v = &p->plan.changes;
	size_t			 n = 1, size = sizeof(*v->item);

	for (size_t i = 0; i < p->keys.n; i++)
		if (key_owned(p, p->keys.item[i].key) == NULL)
			add_changes(p, p->keys.item[i].key);
	if (v->n == 0)
		return;
	qsort(v->item, v->n, size, latest_first);
	for (size_t i = 1; i < v->n; i++)
		if (v->item[i].index == v->item[n - 1].index) {
			v->item[n - 1].deleted += v->item[i].deleted;
			v->item[n - 1].replaced += v->item[i].replaced;
		} else
			v->item[n++] = v->item[i];
	v->n = n;
	if (n <= CHANGES_MAX)
		return;
	qsort(v->item + CHANGES_LATEST, n - CHANGES_LATEST, size,
	    largest_first);
	v->n = CHANGES_MAX;
	qsort(v->item, v->n, size, latest_first);
}

/* ---- the steps ---- */

static void
add_step(struct planner *p, const char *key, const char *action,
    const char *reason)
{
	*(struct tree_step *)VEC_ADD(&p->plan.keys) = (struct tree_step){
		.key = TEXT(key), .action = TEXT(action), .reason = TEXT(reason)
	};
}

/* The key has history, so it has a rule. */
static void
count_replaced(struct planner *p, const struct dir_entry *now)
{
	const struct key_retention	*rule;
	struct rule_use			*use = p->use;

	rule = store_key_rule(p->store, now->key);
	while (use->rule != NULL && use->rule != rule)
		use++;
	use->rule = rule;
	use->bytes += KEY_HISTORY_OVERHEAD + AUTHORS_BYTES + strlen(now->key) +
	    now->value.n;
}

static void
add_write(struct planner *p, const char *key, const struct dir_entry *now,
    const struct key_version *then)
{
	struct dir_entry_list	*list = now != NULL ? &p->reverts : &p->restores;
	bool			 allowed = allows(p, MAY_WRITE, key);

	*(struct dir_entry *)VEC_ADD(list) = (struct dir_entry){
		.key = TEXT(key), .value = then->value, .flags = then->flags,
		.modify_index = now != NULL ? now->modify_index : 0
	};
	add_step(p, key, now != NULL ? STEP_REVERT : STEP_RESTORE,
	    allowed ? NULL : "the token may not write it");
	if (!allowed && p->denied == NULL)
		p->denied = key;
	if (now != NULL)
		count_replaced(p, now);
	p->bytes += OP_BYTES + strlen(key) + then->value.n;
}

static bool
is_unchanged(const struct dir_entry *now, const struct key_version *then)
{
	if (now == NULL || then->deleted)
		return now == NULL && then->deleted;
	return now->flags == then->flags && now->value.n == then->value.n &&
	    (now->value.n == 0 ||
	    memcmp(now->value.p, then->value.p, now->value.n) == 0);
}

static void
plan_key(struct planner *p, const char *key)
{
	const struct dir_entry	*now = store_key(p->store, key);
	const char		*owned;
	struct key_version	 then;
	bool			 known;

	known = store_key_version_at(p->store, key, p->plan.version, &then);
	if (known && is_unchanged(now, &then))
		return;
	if ((owned = key_owned(p, key)) != NULL)
		add_step(p, key, STEP_SKIP, owned);
	else if (!known) {
		add_step(p, key, STEP_SKIP, "its history starts later");
		p->unknown++;
	} else if (then.deleted)
		add_step(p, key, STEP_SKIP, "it was created later");
	else
		add_write(p, key, now, &then);
}

/* ---- the plan ---- */

static bool
reads_all(const struct planner *p)
{
	return p->acl == NULL || acl_reads_prefix(p->acl, ACL_KEY, p->prefix);
}

/* Whether a rule has lost keys depends on all of its keys. */
static bool
reads_rule(const struct planner *p)
{
	const struct key_retention	*rule;

	rule = store_key_rule(p->store, p->prefix);
	return p->acl == NULL || acl_reads_prefix(p->acl, ACL_KEY,
	    rule != NULL ? rule->prefix : p->prefix);
}

static void
add_warnings(struct planner *p)
{
	struct strs	*warnings = &p->plan.warnings;

	if (!reads_all(p))
		strs_add(warnings, "The token may not read all keys with this "
		    "prefix. Any others are left out.");
	if (p->plan.version == 0)
		return;
	if (p->unknown > 0) {
		strs_add(warnings, "The history of some keys does not reach "
		    "back that far. They stay as they are.");
		p->plan.incomplete = true;
	}
	if (!reads_rule(p))
		strs_add(warnings, "The token may not read all keys of the "
		    "retention rule, so it cannot tell whether the history has "
		    "dropped deleted keys.");
	else if (!store_key_history_reaches(p->store, p->prefix,
	    p->plan.version)) {
		strs_add(warnings, "The history may lack some deleted keys, "
		    "because of its limits, a purge or a missing rule. Only a "
		    "backup can restore those.");
		p->plan.incomplete = true;
	}
}

static void
find_refusal(struct planner *p)
{
	const struct rule_use	*full = NULL;
	char			**text = &p->plan.refusal;

	for (size_t i = 0; i < NELEM(p->use) && p->use[i].rule != NULL; i++)
		if (p->use[i].bytes > p->use[i].rule->max_bytes)
			full = &p->use[i];
	if (p->plan.version == 0 && !reads_all(p))
		*text = xstrdup("the token sees no deleted or replaced value "
		    "with this prefix; use a token that may read and write "
		    "these keys");
	else if (p->plan.version == 0)
		*text = xstrdup("the history has no deleted or replaced value "
		    "with this prefix; it records only keys that have a "
		    "retention rule");
	else if (p->denied != NULL)
		*text = xstrdup("the token may not write all of these keys; "
		    "use another token or a longer prefix");
	else if (p->bytes > ENTRY_BYTES)
		xasprintf(text, "the keys need %zu bytes, and one transaction "
		    "holds %u; roll back longer prefixes one at a time",
		    p->bytes, ENTRY_BYTES);
	else if (full != NULL)
		xasprintf(text, "the history could not keep the current "
		    "values; raise max-bytes of their retention rule to at "
		    "least %" PRIu64, full->bytes);
}

static void
hash_writes(struct wbuf *w, const struct dir_entry_list *list)
{
	for (size_t i = 0; i < list->n; i++) {
		mp_str(w, list->item[i].key);
		mp_uint(w, list->item[i].modify_index);
	}
}

/* The ID changes if a write changes, or if the plan becomes incomplete. */
static void
set_id(struct planner *p)
{
	struct wbuf	w;

	wb_init(&w, 0);
	mp_uint(&w, p->plan.version);
	mp_bool(&w, p->plan.incomplete);
	hash_writes(&w, &p->reverts);
	hash_writes(&w, &p->restores);
	xasprintf(&p->plan.id, "%016" PRIx64, crc64_ecma(w.p, w.len));
	wb_free(&w);
}

static void
planner_init(struct planner *p, const struct server *srv, const struct acl *acl,
    const char *prefix, uint64_t version)
{
	*p = (struct planner){ .store = srv->store, .acl = acl,
	    .prefix = str_or(prefix, ""), .plan.version = version };
	collect_keys(p);
	list_changes(p);
	if (version == 0 && p->plan.changes.n > 0)
		p->plan.version = p->plan.changes.item[0].index - 1;
	for (size_t i = 0; i < p->keys.n && p->plan.version != 0; i++)
		plan_key(p, p->keys.item[i].key);
	/* Nil and an empty list would show whether keys are hidden. */
	p->plan.keys.set = p->plan.changes.set = p->plan.warnings.set = true;
	add_warnings(p);
	find_refusal(p);
	set_id(p);
}

static void
planner_clear(struct planner *p)
{
	free(p->keys.item);
	free(p->reverts.item);
	free(p->restores.item);
	free(p->plan.keys.item);
	free(p->plan.changes.item);
	strs_clear(&p->plan.warnings);
	free(p->plan.refusal);
	free(p->plan.id);
}

/* ---- Disco.KeyRollbackPlan ---- */

static bool
judge_plan(struct server *srv, const struct acl *acl, const void *arg,
    struct reply *r)
{
	const struct tree_plan_request	*req = arg;

	return may_list_keys(srv, acl, req->key, r);
}

static void
tree_plan_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct tree_plan_request	*req = arg;
	struct planner			 p;
	struct tree_change		*c;

	planner_init(&p, srv, r->acl, req->key, req->version);
	for (size_t i = 0; i < p.plan.changes.n; i++) {
		c = &p.plan.changes.item[i];
		c->author_detail = history_author_detail(srv, r->acl,
		    c->author);
	}
	META_PUT(&p.plan, meta);
	reply_encode(r, &tree_plan_schema, &p.plan);
	for (size_t i = 0; i < p.plan.changes.n; i++)
		free(p.plan.changes.item[i].author_detail);
	planner_clear(&p);
}

/* ---- Disco.RollBackKeys ---- */

static bool
judge_rollback(struct server *srv, const struct acl *acl, const void *arg,
    struct reply *r)
{
	const struct tree_rollback_request	*req = arg;

	return may_list_keys(srv, acl, req->key, r);
}

/*
 * The history records only the start of an entry that exceeds a rule, so the
 * operations that replace a value come first.
 */
static void
put_transaction(const struct planner *p, const struct cause *cause,
    struct wbuf *entry)
{
	size_t			 n = p->reverts.n + p->restores.n;
	struct txn_kv		*kv = xcalloc(n, sizeof(*kv));
	struct txn_request	 txn = { .cause = *cause };

	for (size_t i = 0; i < n; i++) {
		kv[i].verb = TEXT("cas");
		kv[i].entry = i < p->reverts.n ? p->reverts.item[i] :
		    p->restores.item[i - p->reverts.n];
		((struct txn_op *)VEC_ADD(&txn.ops))->kv = &kv[i];
	}
	store_entry_txn(entry, &txn);
	free(txn.ops.item);
	free(kv);
}

static void
tree_rollback_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct tree_rollback_request	*req = arg;
	struct planner			 p;
	bool				 empty;

	planner_init(&p, srv, r->acl, req->key, req->version);
	empty = p.reverts.n + p.restores.n == 0;
	/* A token that sees none of the keys must not get a success. */
	if (empty && !allows(&p, MAY_WRITE, p.prefix))
		p.denied = p.prefix;
	if (p.denied != NULL)
		(void)lacks(ACL_KEY, MAY_WRITE, p.denied, r);
	else if (!str_empty(req->cas) && strcmp(req->cas, p.plan.id) != 0)
		mp_bool(&r->body, false);
	else if (p.plan.refusal != NULL)
		reply_error(r, "%s", p.plan.refusal);
	else if (empty)
		mp_bool(&r->body, true);
	else {
		key_history_stamp(srv, &req->cause, r->acl);
		put_transaction(&p, &req->cause, entry);
	}
	planner_clear(&p);
}

/* The transaction fails if an earlier entry has changed one of its keys. */
static void
tree_rollback_done(struct server *srv, const void *arg, uint64_t index,
    struct reply *r)
{
	struct txn_response	result;
	bool			done;

	(void)srv;
	(void)arg;
	(void)index;
	if (schema_decode_all(&txn_response_schema, r->body.p, r->body.len,
	    &result, NULL) != 0) {
		reply_error(r, "cannot decode the result of the transaction");
		return;
	}
	done = result.errors.n == 0;
	schema_clear(&txn_response_schema, &result);
	wb_reset(&r->body);
	mp_bool(&r->body, done);
}

ANSWER_METHOD(tree_plan, .judge = judge_plan, .pure = true)
WRITE_METHOD(tree_rollback, .judge = judge_rollback, .done = tree_rollback_done)
