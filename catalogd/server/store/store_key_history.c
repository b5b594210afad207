/*
 * The table of key history, its log entry and its snapshot records.
 *
 * A row is one change of one key.  It holds the version that the change
 * replaced, so the current value is not stored twice, and a version's age
 * counts from the time at which it stopped being current.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_key_history.h"
#include "catalogd/server/store/store_snapshot.h"
#include "common/base/budget.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

/* Holds the index of the last ENTRY_KEY_HISTORY, which a restore must pass. */
#define TABLE_INDEX	"disco-key-history"
#define RULE_PART	"rule."
#define CHANGE_PART	"change."
#define OWNER_MAX	64		/* enough for "token ACCESSOR" */
#define RULE_RECORD	KEY_HISTORY_RECORD RULE_PART
#define CHANGE_RECORD	KEY_HISTORY_RECORD CHANGE_PART

/*
 * Live is the key's ModifyIndex after the change and any later locking, or 0 if
 * the change deleted the key.  If the newest change does not match the key, the
 * key was written without history, for example while Consul had the backup.
 *
 * At is 0 if the entry had no time.  Old has no index if it is not to be shown,
 * as when the change created a key that had no history.
 */
#define KEY_CHANGE(F, T)						\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, UINT, , live, "Live", 0, NULL)				\
	F(T, INT, , at, "At", 0, NULL)					\
	F(T, STR, , by, "By", 0, NULL)					\
	F(T, STRUCT, key_version, old, "Old", 0, NULL)
SCHEMA_DECLARE(key_change, KEY_CHANGE)
SCHEMA_DEFINE(key_change, KEY_CHANGE)
SCHEMA_DEFINE(key_history_entry, KEY_HISTORY_ENTRY)

/* A rule in a snapshot.  Version 0.5 neither writes nor reads Lost. */
#define RULE_ROW(F, T)							\
	KEY_RETENTION(F, T)						\
	F(T, UINT, , lost, "Lost", 0, NULL)
SCHEMA_DECLARE(rule_row, RULE_ROW)
SCHEMA_DEFINE(rule_row, RULE_ROW)

struct change_row {
	RB_ENTRY(change_row)	 key_entry, age_entry, owner_entry;
	struct rule		*rule;		/* NULL: not assigned yet */
	struct key_change	 c;
};
RB_HEAD(by_key, change_row);			/* then the newest first */
RB_HEAD(by_age, change_row);			/* the oldest first */
RB_HEAD(by_owner, change_row);			/* then the oldest first */

struct rule {
	TAILQ_ENTRY(rule)	 entry;
	struct key_retention	 r;		/* its prefix is never NULL */
	struct by_age		 rows;
	struct by_owner		 owned;		/* the same rows */
	struct budget		*use;		/* their bytes */
	uint64_t		 burst_index;	/* the last entry with a row */
	uint64_t		 burst_bytes;	/* what that entry has added */
	uint64_t		 skip_index;	/* the last that left one out */
	uint64_t		 lost;		/* see rule_lose() */
};
TAILQ_HEAD(rule_list, rule);			/* by prefix */

/* The store has this only while there is a rule. */
struct key_history {
	struct rule_list	 rules;
	struct by_key		 rows;
	const struct level_state *level;	/* the store's */
	size_t			 undated;	/* rows without a time */
	int64_t			 latest;	/* no row has a later time */
};

static int
index_cmp(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

static int
key_cmp(struct change_row *a, struct change_row *b)
{
	int	c = strcmp(a->c.key, b->c.key);

	return c != 0 ? c : index_cmp(b->c.index, a->c.index);
}

static int
age_cmp(struct change_row *a, struct change_row *b)
{
	int	c = index_cmp(a->c.index, b->c.index);

	return c != 0 ? c : strcmp(a->c.key, b->c.key);
}

/*
 * A row belongs to the author of the version that it holds, or else to the
 * author of the change.  What a token has reported about itself is left out.
 */
static const char *
change_owner(const struct key_change *c, char owner[OWNER_MAX])
{
	const char	*author = str_or(c->old.author, str_or(c->by, ""));
	size_t		 len = strnlen(author, OWNER_MAX - 1);
	char		*claim;

	memcpy(owner, author, len);
	owner[len] = '\0';
	if ((claim = strstr(owner, " (")) != NULL)
		*claim = '\0';
	return owner;
}

static int
owner_cmp(struct change_row *a, struct change_row *b)
{
	char	of_a[OWNER_MAX], of_b[OWNER_MAX];
	int	c = strcmp(change_owner(&a->c, of_a), change_owner(&b->c, of_b));

	return c != 0 ? c : age_cmp(a, b);
}

/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a freed row is unlinked */
RB_GENERATE_INTERNAL(by_owner, change_row, owner_entry, owner_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(by_key, change_row, key_entry, key_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(by_age, change_row, age_entry, age_cmp,
    static __attribute__((unused)))

static bool
begins(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

/* ---- rows ---- */

static uint64_t
change_bytes(const struct key_change *c)
{
	return KEY_HISTORY_OVERHEAD + strlen(c->key) + c->old.value.n +
	    strlen(str_or(c->by, "")) + strlen(str_or(c->old.author, ""));
}

/* Returns the newest row of the first key that is not less than this one. */
static struct change_row *
row_from(struct key_history *h, const char *key)
{
	struct change_row	want = {
		.c = { .key = (char *)(uintptr_t)key, .index = UINT64_MAX }
	};

	return RB_NFIND(by_key, &h->rows, &want);
}

static struct change_row *
row_if_key(struct change_row *row, const char *key)
{
	return row != NULL && strcmp(row->c.key, key) == 0 ? row : NULL;
}

static struct change_row *
row_newest(struct key_history *h, const char *key)
{
	return row_if_key(row_from(h, key), key);
}

static struct change_row *
row_older(struct change_row *row)
{
	return row_if_key(RB_NEXT(by_key, NULL, row), row->c.key);
}

static void
row_assign(struct change_row *row, struct rule *rule)
{
	char	owner[OWNER_MAX];

	progress();
	(void)change_owner(&row->c, owner);
	if (row->rule != NULL) {
		RB_REMOVE(by_age, &row->rule->rows, row);
		RB_REMOVE(by_owner, &row->rule->owned, row);
		budget_release(row->rule->use, owner, change_bytes(&row->c));
		row->rule->r.used_bytes -= change_bytes(&row->c);
	}
	row->rule = rule;
	if (rule != NULL) {
		RB_INSERT(by_age, &rule->rows, row);
		RB_INSERT(by_owner, &rule->owned, row);
		budget_charge(rule->use, owner, change_bytes(&row->c));
		rule->r.used_bytes += change_bytes(&row->c);
	}
}

/* Notes that a key which was deleted at this index may have left no trace. */
static void
rule_lose(struct rule *rule, uint64_t index)
{
	if (rule != NULL && index > rule->lost)
		rule->lost = index;
}

static void
row_remove(struct key_history *h, struct change_row *row)
{
	if (row->c.live == 0 && row == row_newest(h, row->c.key))
		rule_lose(row->rule, row->c.index);
	row_assign(row, NULL);
	RB_REMOVE(by_key, &h->rows, row);
	h->undated -= row->c.at == 0;
	schema_clear(&key_change_schema, &row->c);
	free(row);
}

/* Stores a copy of the change, in place of any with its key and index. */
static struct change_row *
row_add(struct key_history *h, const struct key_change *c)
{
	struct change_row	*row = xcalloc(1, sizeof(*row)), *same;

	schema_copy(&key_change_schema, &row->c, c);
	while ((same = RB_INSERT(by_key, &h->rows, row)) != NULL)
		row_remove(h, same);
	h->undated += row->c.at == 0;
	if (row->c.at > h->latest)
		h->latest = row->c.at;
	return row;
}

/* Keeps the newest n rows of a key. */
static void
key_trim(struct key_history *h, const char *key, uint64_t n)
{
	struct change_row	*row, *older;

	for (row = row_newest(h, key); row != NULL; row = older) {
		older = row_older(row);
		if (n > 0)
			n--;
		else
			row_remove(h, row);
	}
}

/* Returns false if no key with the prefix has a row. */
static bool
prefix_purge(struct key_history *h, const char *prefix)
{
	struct change_row	*row, *next;
	bool			 found = false;

	for (row = row_from(h, prefix); row != NULL &&
	    begins(row->c.key, prefix); row = next) {
		next = RB_NEXT(by_key, &h->rows, row);
		row_remove(h, row);
		found = true;
	}
	return found;
}

/* ---- rules ---- */

/* Of the prefixes of a key, the longest is the last in the list. */
static struct rule *
rule_of(const struct key_history *h, const char *key)
{
	struct rule	*rule, *found = NULL;

	progress();
	if (h == NULL || begins(key, STORE_OWN_KEYS))
		return NULL;
	TAILQ_FOREACH(rule, &h->rules, entry)
		if (begins(key, rule->r.prefix))
			found = rule;
	return found;
}

static struct rule *
rule_find(const struct key_history *h, const char *prefix)
{
	struct rule	*rule;

	if (h != NULL)
		TAILQ_FOREACH(rule, &h->rules, entry)
			if (strcmp(rule->r.prefix, prefix) == 0)
				return rule;
	return NULL;
}

/* Returns the row that a full rule drops. */
static struct change_row *
row_to_evict(const struct key_history *h, struct rule *rule)
{
	static char		first[] = "";
	struct change_row	oldest = { .c = {
		.key = first, .by = (char *)(uintptr_t)budget_to_evict(rule->use)
	} };

	if (oldest.c.by == NULL || h->level->level < LEVEL_OWNERS)
		return RB_MIN(by_age, &rule->rows);
	return RB_NFIND(by_owner, &rule->owned, &oldest);
}

/* The older versions of a key go too, so that its history has no gap. */
static void
rule_trim(struct key_history *h, struct rule *rule)
{
	struct change_row	*row, *older;

	while (rule->r.used_bytes > rule->r.max_bytes) {
		row = row_to_evict(h, rule);
		/* The current entry may change this key again. */
		if (row->c.index == rule->burst_index)
			rule->skip_index = rule->burst_index;
		for (; row != NULL; row = older) {
			older = row_older(row);
			row_remove(h, row);
		}
	}
}

/* Gives each row with this prefix to the rule that covers it, or drops it. */
static void
rules_enforce(struct key_history *h, const char *prefix)
{
	struct change_row	*row, *next;
	struct rule		*rule = NULL;
	uint64_t		 newer = 0;	/* rows of the same key */
	bool			 keep;

	for (row = row_from(h, prefix); row != NULL &&
	    begins(row->c.key, prefix); row = next) {
		next = RB_NEXT(by_key, &h->rows, row);
		if (newer == 0)
			rule = rule_of(h, row->c.key);
		keep = rule != NULL && newer < rule->r.versions;
		newer = row_if_key(next, row->c.key) != NULL ? newer + 1 : 0;
		if (!keep)
			row_remove(h, row);
		else if (row->rule != rule)
			row_assign(row, rule);
	}
	TAILQ_FOREACH(rule, &h->rules, entry)
		rule_trim(h, rule);
}

static struct key_history *
history_of(struct store *s)
{
	if (s->key_history == NULL) {
		s->key_history = xcalloc(1, sizeof(*s->key_history));
		TAILQ_INIT(&s->key_history->rules);
		s->key_history->level = &s->level;
	}
	return s->key_history;
}

/* Returns NULL if the rule can be stored, or else an error to be freed. */
static char *
rule_refusal(const struct key_history *h, const struct key_retention *r)
{
	const char		*error = key_retention_error(r);
	const char		*prefix = str_or(r->prefix, "");
	const struct rule	*other;
	uint64_t		 reserved = 0;
	size_t			 n = 0;
	char			*text = NULL;

	if (error != NULL)
		return xstrdup(error);
	if (h != NULL)
		TAILQ_FOREACH(other, &h->rules, entry)
			if (strcmp(other->r.prefix, prefix) != 0) {
				reserved += other->r.max_bytes;
				n++;
			}
	if (n >= RETENTION_RULES_MAX)
		xasprintf(&text, "key history is limited to %d prefixes; "
		    "delete another retention rule", RETENTION_RULES_MAX);
	else if (reserved + r->max_bytes > RETENTION_TOTAL_BYTES)
		xasprintf(&text, "key history is limited to %u bytes, and "
		    "other prefixes reserve %llu; lower max-bytes",
		    RETENTION_TOTAL_BYTES, (unsigned long long)reserved);
	return text;
}

/* Adds or updates a rule.  The caller must call rules_enforce() afterwards. */
static struct rule *
rule_put(struct key_history *h, const struct key_retention *r)
{
	const char	*prefix = str_or(r->prefix, "");
	struct rule	*rule = rule_find(h, prefix), *next;

	if (rule == NULL) {
		rule = xcalloc(1, sizeof(*rule));
		rule->r.prefix = xstrdup(prefix);
		rule->use = budget_new(0);
		TAILQ_FOREACH(next, &h->rules, entry)
			if (strcmp(next->r.prefix, prefix) > 0)
				break;
		if (next != NULL)
			TAILQ_INSERT_BEFORE(next, rule, entry);
		else
			TAILQ_INSERT_TAIL(&h->rules, rule, entry);
	}
	rule->r.versions = r->versions;
	rule->r.max_age = r->max_age;
	rule->r.max_bytes = r->max_bytes;
	return rule;
}

/* A new rule knows only the deletions that the enclosing rule has recorded. */
static void
rule_set(struct key_history *h, const struct key_retention *r, uint64_t index)
{
	const char		*prefix = str_or(r->prefix, "");
	const struct rule	*before = rule_of(h, prefix);

	rule_lose(rule_put(h, r), before != NULL ? before->lost : index);
	rules_enforce(h, prefix);
}

static void
rule_remove(struct key_history *h, struct rule *rule)
{
	TAILQ_REMOVE(&h->rules, rule, entry);
	rule_lose(rule_of(h, rule->r.prefix), rule->lost);
	rules_enforce(h, rule->r.prefix);
	budget_free(rule->use);
	free(rule->r.prefix);
	free(rule);
}

void
key_history_clear(struct store *s)
{
	struct key_history	*h = s->key_history;

	if (h == NULL)
		return;
	(void)prefix_purge(h, "");
	while (!TAILQ_EMPTY(&h->rules))
		rule_remove(h, TAILQ_FIRST(&h->rules));
	free(h);
	s->key_history = NULL;
}

static void
clear_if_unused(struct store *s)
{
	if (s->key_history != NULL && TAILQ_EMPTY(&s->key_history->rules))
		key_history_clear(s);
}

/* ---- recording ---- */

static uint64_t
live_index(const struct dir_entry *e)
{
	return e != NULL ? e->modify_index : 0;
}

/* Describes a key, or its absence.  The result borrows from the arguments. */
static struct key_version
version_of(const struct dir_entry *e, const struct change_row *newest)
{
	struct key_version	v = {
		.modify_index = live_index(e), .deleted = e == NULL
	};

	if (e != NULL) {
		v.value = e->value;
		v.flags = e->flags;
	}
	if (newest != NULL && newest->c.live == live_index(e)) {
		v.modify_index = newest->c.index;
		v.time = gotime_of(newest->c.at);
		v.author = newest->c.by;
	}
	return v;
}

static bool
same_content(const struct dir_entry *a, const struct dir_entry *b)
{
	return a != NULL && b != NULL && a->flags == b->flags &&
	    a->value.n == b->value.n && (a->value.n == 0 ||
	    memcmp(a->value.p, b->value.p, a->value.n) == 0);
}

/*
 * Records that a key changes.  old or new is NULL if the key does not exist.
 *
 * One entry adds at most the rule's bytes, because more would evict its own
 * rows.  Returns false once the entry has reached that limit.  A key whose
 * change is not recorded loses its history, so that the history has no gap.
 */
static bool
record(struct store *s, struct rule *rule, uint64_t index, const char *key,
    const struct dir_entry *old, const struct dir_entry *new)
{
	struct key_history	*h = s->key_history;
	const struct cause	*cause = s->history.stamp;
	struct key_change	 c = {
		.key = (char *)(uintptr_t)key, .index = index,
		.live = new != NULL ? index : 0
	};
	struct change_row	*newest = row_newest(h, c.key);
	uint64_t		 bytes;

	/* A lock makes no version, and a transaction makes one per key. */
	if (same_content(old, new) ||
	    (newest != NULL && newest->c.index == index)) {
		if (newest != NULL && newest->c.live == live_index(old))
			newest->c.live = c.live;
		return true;
	}
	if (cause != NULL) {
		c.at = cause->at;
		c.by = cause->by;
	}
	c.old = version_of(old, newest);
	/*
	 * This transaction has locked the key, and versions need unique
	 * indexes.  Or it has written the key, and that was not recorded.
	 */
	if (c.old.modify_index == index)
		c.old.modify_index = rule->skip_index == index ? 0 : index - 1;

	if (rule->burst_index != index)
		rule->burst_bytes = 0;
	rule->burst_index = index;
	bytes = change_bytes(&c);
	if (rule->burst_bytes + bytes > rule->r.max_bytes) {
		rule->skip_index = index;
		if (new == NULL)
			rule_lose(rule, index);
		key_trim(h, c.key, 0);
		return bytes > rule->r.max_bytes;
	}
	rule->burst_bytes += bytes;
	row_assign(row_add(h, &c), rule);
	key_trim(h, c.key, rule->r.versions);
	rule_trim(h, rule);
	return true;
}

void
key_history_change(struct store *s, uint64_t index, const struct kv_row *row,
    const struct dir_entry *new)
{
	const struct dir_entry	*old = row != NULL ? &row->e : NULL;
	const char		*key = old != NULL ? old->key : new->key;
	struct rule		*rule;

	if (!str_empty(key) && (rule = rule_of(s->key_history, key)) != NULL)
		(void)record(s, rule, index, key, old, new);
}

/* Records the deletion of a rule's keys.  Returns false if it left some out. */
static bool
record_tree(struct store *s, struct rule *rule, uint64_t index,
    const char *prefix)
{
	struct trie_leaf	*l = trie_first(&s->keys, prefix);
	const struct rule	*owner;

	while (l != NULL && store_visit(s)) {
		owner = rule_of(s->key_history, l->key);
		if (owner == rule &&
		    !record(s, rule, index, l->key, store_key(s, l->key), NULL))
			return false;
		l = owner == rule || owner == NULL ? trie_next(l, prefix) :
		    trie_next_past(l, strlen(owner->r.prefix), prefix);
	}
	return true;
}

/*
 * After record_tree() has left out keys, drops the tree's older rows, which
 * would have gaps.  Older versions drop all older rows of the rule.  The
 * remaining rows of the tree are from this entry, which may have written a key
 * before it deleted the tree.
 */
static void
rule_overflow(struct key_history *h, struct rule *rule, uint64_t index,
    const char *prefix)
{
	struct change_row	*row, *next;
	bool			 in_tree;

	RB_FOREACH_SAFE(row, by_age, &rule->rows, next) {
		in_tree = begins(row->c.key, prefix);
		if (row->c.index < index &&
		    (in_tree || h->level->level < LEVEL_OWNERS))
			row_remove(h, row);
		else if (in_tree)
			row->c.live = 0;
	}
}

void
key_history_delete_tree(struct store *s, uint64_t index, const char *prefix)
{
	struct key_history	*h = s->key_history;
	struct rule		*rule;
	const char		*common;

	TAILQ_FOREACH(rule, &h->rules, entry) {
		if (begins(rule->r.prefix, prefix))
			common = rule->r.prefix;
		else if (rule == rule_of(h, prefix))
			common = prefix;
		else
			continue;
		if (!record_tree(s, rule, index, common))
			rule_overflow(h, rule, index, common);
	}
}

/* ---- log entries ---- */

/* Returns the rule's oldest row if that has expired. */
static struct change_row *
row_expired(struct rule *rule, int64_t now)
{
	struct change_row	*row = RB_MIN(by_age, &rule->rows);

	return row != NULL && now > row->c.at &&
	    (uint64_t)now - (uint64_t)row->c.at > (uint64_t)rule->r.max_age ?
	    row : NULL;
}

/* An entry that was proposed just before the first rule has no time. */
static void
expire(struct key_history *h, int64_t now)
{
	struct change_row	*row;
	struct rule		*rule;

	for (row = RB_MIN(by_key, &h->rows); row != NULL && h->undated > 0;
	    row = RB_NEXT(by_key, &h->rows, row))
		if (row->c.at == 0) {
			row->c.at = now;
			h->undated--;
			if (now > h->latest)
				h->latest = now;
		}
	TAILQ_FOREACH(rule, &h->rules, entry)
		while ((row = row_expired(rule, now)) != NULL)
			row_remove(h, row);
}

static void
redate(struct key_history *h, int64_t now)
{
	struct change_row	*row;

	RB_FOREACH(row, by_key, &h->rows)
		if (row->c.at > now)
			row->c.at = now;
	h->latest = now;
}

void
store_entry_key_history(struct wbuf *w, const struct key_history_entry *e)
{
	struct key_history_entry	versioned = *e;

	versioned.format = KEY_HISTORY_FORMAT;
	wb_u8(w, ENTRY_KEY_HISTORY);
	schema_encode_lean(&key_history_entry_schema, &versioned, w);
}

/* Applies an entry that removes something.  Returns false if none matched. */
static bool
apply_removal(struct key_history *h, const struct key_history_entry *e)
{
	const char	*key = str_or(e->key, "");
	struct rule	*rule;

	if (e->op == KEY_HISTORY_REMOVE_RULE &&
	    (rule = rule_find(h, key)) != NULL)
		rule_remove(h, rule);
	else if (e->op == KEY_HISTORY_PURGE_KEY && row_newest(h, key) != NULL)
		key_trim(h, key, 0);
	else if (e->op == KEY_HISTORY_PURGE_PREFIX)
		return prefix_purge(h, key);
	else if (e->op == KEY_HISTORY_EXPIRE && e->now > 0)
		expire(h, e->now);
	else if (e->op == KEY_HISTORY_REDATE && e->now > 0)
		redate(h, e->now);
	else
		return false;
	return true;
}

void
apply_key_history(struct store *s, uint64_t index,
    const struct key_history_entry *e, struct store_answer *a,
    struct changes *ch)
{
	struct key_history	*h = s->key_history;

	(void)ch;
	if (e->format != KEY_HISTORY_FORMAT) {
		a->error = xstrdup("invalid log entry: unknown format of key "
		    "history");
		return;
	}
	if (e->op == KEY_HISTORY_SET_RULE) {
		if ((a->error = rule_refusal(h, &e->rule)) != NULL)
			return;
		rule_set(history_of(s), &e->rule, index);
		mp_bool(&a->body, true);
	} else if (h == NULL) {
		mp_bool(&a->body, false);
		return;
	} else
		mp_bool(&a->body, apply_removal(h, e));
	clear_if_unused(s);
	named_get(s, TABLE_INDEX)->value = index;
}

/* ---- reading ---- */

bool
store_key_history_on(const struct store *s)
{
	return s->key_history != NULL;
}

bool
store_key_history_covers(const struct store *s, const char *key)
{
	return rule_of(s->key_history, str_or(key, "")) != NULL;
}

const struct key_retention *
store_key_rule(const struct store *s, const char *key)
{
	const struct rule	*rule = rule_of(s->key_history, key);

	return rule != NULL ? &rule->r : NULL;
}

bool
store_key_history_reaches(const struct store *s, const char *prefix,
    uint64_t index)
{
	const struct rule	*rule = rule_of(s->key_history, prefix);

	if (rule == NULL || rule->lost > index)
		return false;
	TAILQ_FOREACH(rule, &s->key_history->rules, entry)
		if (begins(rule->r.prefix, prefix) && rule->lost > index)
			return false;
	return true;
}

bool
store_key_history_due(const struct store *s, int64_t now)
{
	struct rule	*rule;

	if (s->key_history == NULL)
		return false;
	TAILQ_FOREACH(rule, &s->key_history->rules, entry)
		if (row_expired(rule, now) != NULL)
			return true;
	return s->key_history->undated > 0;
}

bool
store_key_history_after(const struct store *s, int64_t time)
{
	return s->key_history != NULL && s->key_history->latest > time;
}

void
store_key_retention(const struct store *s, struct key_retention_vec *out)
{
	const struct rule	*rule;

	if (s->key_history != NULL)
		TAILQ_FOREACH(rule, &s->key_history->rules, entry)
			*(struct key_retention *)VEC_ADD(out) = rule->r;
}

void
store_key_versions(const struct store *s, const char *key,
    struct key_version_vec *out)
{
	struct change_row	*row;
	struct key_version	*current;

	if (s->key_history == NULL ||
	    (row = row_newest(s->key_history, str_or(key, ""))) == NULL)
		return;
	current = VEC_ADD(out);
	*current = version_of(store_key(s, key), row);
	current->current = true;
	for (; row != NULL; row = row_older(row))
		if (row->c.old.modify_index != 0)
			*(struct key_version *)VEC_ADD(out) = row->c.old;
}

bool
store_key_version_at(const struct store *s, const char *key, uint64_t index,
    struct key_version *v)
{
	struct change_row	*row = NULL;

	if (s->key_history != NULL)
		row = row_newest(s->key_history, key);
	*v = version_of(store_key(s, key), row);
	for (; row != NULL && row->c.index > index; row = row_older(row))
		*v = row->c.old;
	return v->modify_index <= index && (v->modify_index != 0 || v->deleted);
}

void
store_recorded_keys(const struct store *s, const char *prefix,
    struct recorded_key_vec *out)
{
	struct change_row	*row;

	if (s->key_history == NULL)
		return;
	for (row = row_from(s->key_history, prefix); row != NULL &&
	    begins(row->c.key, prefix); row = RB_NEXT(by_key, NULL, row))
		if (row_older(row) == NULL)
			*(struct recorded_key *)VEC_ADD(out) =
			    (struct recorded_key){ .key = row->c.key,
			    .deleted = store_key(s, row->c.key) == NULL };
}

/* ---- snapshots ---- */

void
key_history_dump(const struct store *s, struct wbuf *w)
{
	struct change_row	*row;
	const struct rule	*rule;

	if (s->key_history == NULL)
		return;
	TAILQ_FOREACH(rule, &s->key_history->rules, entry)
		snap_put_row(w, RULE_RECORD, &rule_row_schema,
		    &(struct rule_row){ .prefix = rule->r.prefix,
		    .versions = rule->r.versions, .max_age = rule->r.max_age,
		    .max_bytes = rule->r.max_bytes, .lost = rule->lost }, 1);
	RB_FOREACH(row, by_key, &s->key_history->rows)
		snap_put_row(w, CHANGE_RECORD, &key_change_schema, &row->c,
		    row->c.index);
}

static bool
restore_rule(struct store *s, const char *hex)
{
	struct rule_row		 row;
	struct key_retention	 r;
	char			*refusal;
	bool			 ok;

	if (!snap_get_row(hex, &rule_row_schema, &row))
		return false;
	r = (struct key_retention){ .prefix = row.prefix,
	    .versions = row.versions, .max_age = row.max_age,
	    .max_bytes = row.max_bytes };
	refusal = rule_refusal(s->key_history, &r);
	if ((ok = refusal == NULL))
		rule_lose(rule_put(history_of(s), &r), row.lost);
	free(refusal);
	schema_clear(&rule_row_schema, &row);
	return ok;
}

static bool
restore_change(struct store *s, const char *hex)
{
	struct key_change	c;
	bool			ok;

	if (!snap_get_row(hex, &key_change_schema, &c))
		return false;
	if ((ok = !str_empty(c.key) && c.index != 0))
		(void)row_add(history_of(s), &c);
	schema_clear(&key_change_schema, &c);
	return ok;
}

/* Consul sorts these records by name, so they can come in any order. */
bool
key_history_restore(struct store *s, const char *rest, uint64_t index)
{
	(void)index;
	if (begins(rest, RULE_PART))
		return restore_rule(s, rest + strlen(RULE_PART));
	return begins(rest, CHANGE_PART) &&
	    restore_change(s, rest + strlen(CHANGE_PART));
}

void
key_history_restored(struct store *s)
{
	clear_if_unused(s);
	if (s->key_history != NULL)
		rules_enforce(s->key_history, "");
}
