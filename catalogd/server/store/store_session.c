/*
 * Sessions: creating them, what ends them, and what ends with them (rpc.md
 * 8.3).  A session that ends releases its keys or deletes them, and removes the
 * prepared queries that are tied to it.  The delay before another session may
 * lock such a key needs a clock, and is the leader's.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_bound.h"
#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_lock_delay.h"
#include "common/base/progress.h"
#include "common/codec/msgpack.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/names.h"

#define LOCK_DELAY_MAX_NS (60 * NS_PER_S)
#define ID_LEN 36

/* An entry in the index of the checks that sessions depend on. */
struct session_check {
	RB_ENTRY(session_check)		 entry;
	SLIST_ENTRY(session_check)	 session_entry;
	struct session_row		*session;
	const char			*id;	/* the session owns it */
};

/* An entry in a node's index of the checks that follow a session's name. */
struct follower {
	RB_ENTRY(follower)	 entry;
	struct check_row	*check;
};

static int
session_cmp(struct session_row *a, struct session_row *b)
{
	return strcasecmp(str_or(a->s.id, ""), str_or(b->s.id, ""));
}

static int
node_session_cmp(struct session_row *a, struct session_row *b)
{
	int c;

	c = strcasecmp(str_or(a->s.node, ""), str_or(b->s.node, ""));
	return c != 0 ? c : session_cmp(a, b);
}

static int
session_check_cmp(struct session_check *a, struct session_check *b)
{
	int c = strcasecmp(str_or(a->session->s.node, ""),
	    str_or(b->session->s.node, ""));

	if (c == 0)
		c = strcasecmp(a->id, b->id);
	return c != 0 ? c : session_cmp(a->session, b->session);
}

RB_GENERATE_INTERNAL(session_checks, session_check, entry, session_check_cmp,
    __attribute__((unused)) static)
RB_GENERATE(session_tree, session_row, entry, session_cmp)
RB_GENERATE(node_session_tree, session_row, node_entry, node_session_cmp)

struct session_row *
session_find(const struct store *s, const char *id)
{
	struct session_row want;

	want.s.id = (char *)(uintptr_t)str_or(id, "");
	return RB_FIND(session_tree,
	    (struct session_tree *)(uintptr_t)&s->sessions, &want);
}

struct session_row *
session_first(const struct store *s, const char *node)
{
	struct session_row want, *row;

	want.s.node = (char *)(uintptr_t)str_or(node, "");
	want.s.id = NULL;
	row = RB_NFIND(node_session_tree,
	    (struct node_session_tree *)(uintptr_t)&s->node_sessions, &want);
	return row != NULL && strcasecmp(str_or(row->s.node, ""),
	    str_or(node, "")) == 0 ? row : NULL;
}

struct session_row *
session_next(struct session_row *row)
{
	struct session_row *next;

	next = RB_NEXT(node_session_tree, NULL, row);
	return next != NULL && strcasecmp(str_or(next->s.node, ""),
	    str_or(row->s.node, "")) == 0 ? next : NULL;
}

const char *
store_id_error(const char *id, struct id_error *e)
{
	unsigned char	 bad = 0;
	size_t		 hyphens = 0;

	if (strlen(str_or(id, "")) != ID_LEN)
		return "UUID must be 36 characters";
	for (const char *p = id; *p != '\0'; p++)
		if (*p == '-')
			hyphens++;
		else if (bad == 0 && !isxdigit((unsigned char)*p))
			bad = (unsigned char)*p;
	if (hyphens > 4) {
		snprintf(e->text, sizeof(e->text), "UUID should have maximum "
		    "of 4 \"-\"; got %zu", hyphens);
		return e->text;
	}
	if ((ID_LEN - hyphens) % 2 != 0)
		return "Input (without hyphens) must be even length";
	if (bad == 0)
		return NULL;
	snprintf(e->text, sizeof(e->text),
	    "Invalid UUID: encoding/hex: invalid byte: U+%04X", bad);
	if (bad >= ' ' && bad < 0x7f)
		snprintf(e->text + strlen(e->text),
		    sizeof(e->text) - strlen(e->text), " '%c'", bad);
	return e->text;
}

/* ---- rows ---- */

static void
index_check(struct store *s, struct session_row *row, const char *id)
{
	struct session_check *c = xmalloc(sizeof(*c));

	*c = (struct session_check){ .session = row, .id = str_or(id, "") };
	if (RB_INSERT(session_checks, &s->session_checks, c) == NULL)
		SLIST_INSERT_HEAD(&row->checks, c, session_entry);
	else
		free(c);
}

/* Takes over what the source holds. */
static struct session_row *
session_insert(struct store *s, struct session *src)
{
	struct session_row *row;

	row = xcalloc(1, sizeof(*row));
	LIST_INIT(&row->held);
	LIST_INIT(&row->bound);
	row->s = *src;
	memset(src, 0, sizeof(*src));
	RB_INSERT(session_tree, &s->sessions, row);
	RB_INSERT(node_session_tree, &s->node_sessions, row);
	for (size_t i = 0; i < row->s.checks.n; i++)
		index_check(s, row, row->s.checks.item[i]);
	for (size_t i = 0; i < row->s.node_checks.n; i++)
		index_check(s, row, row->s.node_checks.item[i]);
	for (size_t i = 0; i < row->s.service_checks.n; i++)
		index_check(s, row, row->s.service_checks.item[i].id);
	use_session(s, &row->s, USE_CHARGE);
	return row;
}

/* Takes a row out of the store, without freeing it. */
static void
session_unlink(struct store *s, struct session_row *row)
{
	struct session_check *c;

	use_session(s, &row->s, USE_RELEASE);
	while ((c = SLIST_FIRST(&row->checks)) != NULL) {
		SLIST_REMOVE_HEAD(&row->checks, session_entry);
		RB_REMOVE(session_checks, &s->session_checks, c);
		free(c);
	}
	RB_REMOVE(session_tree, &s->sessions, row);
	RB_REMOVE(node_session_tree, &s->node_sessions, row);
}

/* ---- checks that follow a session ---- */

bool
check_is_for_session(const struct health_check *c)
{
	return !str_empty(c->definition.session_name) &&
	    strcmp(str_or(c->type, ""), "session") == 0;
}

static bool
check_follows(const struct store *s, const struct health_check *c,
    const struct session *x)
{
	return s->level.level >= LEVEL_SESSION_CHECKS &&
	    check_is_for_session(c) &&
	    strcmp(c->definition.session_name, str_or(x->name, "")) == 0;
}

static int
follower_cmp(struct follower *a, struct follower *b)
{
	const struct health_check *x = &a->check->c, *y = &b->check->c;
	int c = strcmp(x->definition.session_name, y->definition.session_name);

	return c != 0 ? c :
	    strcasecmp(str_or(x->check_id, ""), str_or(y->check_id, ""));
}

RB_GENERATE_INTERNAL(follower_tree, follower, entry, follower_cmp,
    __attribute__((unused)) static)

void
follower_link(struct check_row *c)
{
	struct follower *f;

	if (!check_is_for_session(&c->c))
		return;
	f = xmalloc(sizeof(*f));
	f->check = c;
	RB_INSERT(follower_tree, &c->node->followers, f);
}

void
follower_unlink(struct check_row *c)
{
	struct follower want = { .check = c }, *f;

	if (!check_is_for_session(&c->c))
		return;
	f = RB_FIND(follower_tree, &c->node->followers, &want);
	RB_REMOVE(follower_tree, &c->node->followers, f);
	free(f);
}

/* Sets the status of the checks that follow a session.  Returns true if any do. */
static bool
checks_report(struct store *s, uint64_t index, const struct session *x,
    bool exists, struct changes *ch)
{
	struct check_row first = { .c.definition.session_name = x->name };
	struct follower want = { .check = &first }, *f, *after;
	struct node_row *n = node_find(s, x->node);
	struct health_check next;
	bool any = false;

	if (n == NULL || str_empty(x->name))
		return false;
	for (f = RB_NFIND(follower_tree, &n->followers, &want);
	    f != NULL && check_follows(s, &f->check->c, x); f = after) {
		/* check_put() replaces f. */
		after = RB_NEXT(follower_tree, NULL, f);
		any = true;
		schema_copy(&health_check_schema, &next, &f->check->c);
		str_set(&next.status, exists ? HEALTH_PASSING :
		    HEALTH_CRITICAL);
		free(next.output);
		xasprintf(&next.output, "session %s %s", x->id,
		    exists ? "is active" : "has ended");
		check_put(s, index, n, f->check->service, &next, ch);
	}
	return any;
}

/* The sessions of one node and name whose checks an entry has made critical. */
struct ending {
	RB_ENTRY(ending)	entry;
	struct session		last;
	bool			reported;	/* the checks name that one */
};
RB_HEAD(endings, ending);

static int
ending_cmp(struct ending *a, struct ending *b)
{
	int c = strcasecmp(str_or(a->last.node, ""), str_or(b->last.node, ""));

	return c != 0 ? c : strcmp(str_or(a->last.name, ""),
	    str_or(b->last.name, ""));
}

RB_GENERATE_INTERNAL(endings, ending, entry, ending_cmp,
    __attribute__((unused)) static)

/*
 * Of the sessions with one name, only two matter.  The first makes the checks
 * critical, which can end more sessions.  The last is named in their output.
 */
void
session_checks_fail(struct store *s, uint64_t index, struct changes *ch)
{
	struct endings all = RB_INITIALIZER(&all);
	struct ending *e;

	while (ch->ended.n > 0) {
		struct ending x = { .last = ch->ended.item[--ch->ended.n] };

		progress();
		if ((e = RB_FIND(endings, &all, &x)) != NULL) {
			schema_clear(&session_schema, &e->last);
			e->last = x.last;
			e->reported = false;
		} else if (checks_report(s, index, &x.last, false, ch)) {
			e = xmalloc(sizeof(*e));
			*e = (struct ending){ .last = x.last, .reported = true };
			RB_INSERT(endings, &all, e);
		} else
			schema_clear(&session_schema, &x.last);
	}
	while ((e = RB_MIN(endings, &all)) != NULL) {
		progress();
		RB_REMOVE(endings, &all, e);
		if (!e->reported)
			(void)checks_report(s, index, &e->last, false, ch);
		schema_clear(&session_schema, &e->last);
		free(e);
	}
}

/* ---- ends ---- */

static int64_t
delay_of(const struct session *x)
{
	return x->lock_delay < LOCK_DELAY_MAX_NS ? x->lock_delay :
	    LOCK_DELAY_MAX_NS;
}

static void
delay_add(struct changes *ch, const char *key, int64_t ns)
{
	struct lock_delay *d;

	if (ch->ndelays == ch->delays_cap) {
		ch->delays_cap = ch->delays_cap == 0 ? 4 : ch->delays_cap * 2;
		ch->delay = xreallocarray(ch->delay, ch->delays_cap,
		    sizeof(*ch->delay));
	}
	d = &ch->delay[ch->ndelays++];
	d->key = xstrdup(key);
	d->ns = ns;
}

static void
session_changed(struct store *s, uint64_t index, const struct session *x,
    struct changes *ch)
{
	s->index.sessions = index;
	changes_add(ch, WATCH_SESSIONS, "");
	changes_add(ch, WATCH_SESSION, str_or(x->id, ""));
	changes_add(ch, WATCH_NODE_SESSIONS, str_or(x->node, ""));
}

void
session_end(struct store *s, uint64_t index, struct session_row *row,
    struct changes *ch)
{
	int64_t delay = delay_of(&row->s);
	struct query_row *q;
	struct kv_row *k;

	while ((k = LIST_FIRST(&row->held)) != NULL) {
		if (delay > 0)
			delay_add(ch, k->e.key, delay);
		if (strcmp(str_or(row->s.behavior, ""), "delete") == 0)
			kv_delete(s, index, k->e.key, ch);
		else
			kv_release(s, index, k, ch);
	}
	while ((q = LIST_FIRST(&row->bound)) != NULL)
		query_remove(s, index, q, ch);
	session_changed(s, index, &row->s, ch);
	session_unlink(s, row);
	*(struct session *)VEC_ADD(&ch->ended) = row->s;
	free(row);
}

/* Returns the entry if it is for the same node and check, and else NULL. */
static struct session_check *
if_same_check(struct session_check *c, const struct session_check *want)
{
	return c != NULL && strcasecmp(c->id, want->id) == 0 &&
	    strcasecmp(str_or(c->session->s.node, ""),
	    str_or(want->session->s.node, "")) == 0 ? c : NULL;
}

/* The next entry for a check is another session's, and so stays valid. */
static void
end_for_check(struct store *s, uint64_t index, const char *node,
    const char *check_id, struct changes *ch)
{
	struct session_row first = { .s.node = (char *)(uintptr_t)node };
	struct session_check want = { .session = &first, .id = check_id };
	struct session_check *c, *next;

	c = RB_NFIND(session_checks, &s->session_checks, &want);
	for (c = if_same_check(c, &want); c != NULL; c = next) {
		next = if_same_check(RB_NEXT(session_checks, NULL, c), &want);
		session_end(s, index, c->session, ch);
	}
}

void
sessions_end(struct store *s, uint64_t index, const char *node,
    const char *check_id, struct changes *ch)
{
	struct session_row *row, *next;

	if (check_id != NULL) {
		end_for_check(s, index, node, check_id, ch);
		return;
	}
	for (row = session_first(s, node); row != NULL; row = next) {
		next = session_next(row);
		session_end(s, index, row, ch);
	}
}

/* ---- beginnings ---- */

/* A check that follows the new session is about to pass. */
static bool
check_stands(const struct store *s, const struct session *x, const char *id,
    char **error)
{
	const struct check_row *c = check_find(node_find(s, x->node), id);

	if (c == NULL)
		xasprintf(error, "Missing check '%s' registration",
		    str_or(id, ""));
	else if (strcmp(str_or(c->c.status, ""), HEALTH_CRITICAL) == 0 &&
	    !check_follows(s, &c->c, x))
		xasprintf(error, "Check '%s' is in critical state",
		    str_or(id, ""));
	return *error == NULL;
}

static bool
checks_stand(const struct store *s, const struct session *x, char **error)
{
	size_t i;

	for (i = 0; i < x->checks.n; i++)
		if (!check_stands(s, x, x->checks.item[i], error))
			return false;
	for (i = 0; i < x->node_checks.n; i++)
		if (!check_stands(s, x, x->node_checks.item[i], error))
			return false;
	for (i = 0; i < x->service_checks.n; i++)
		if (!check_stands(s, x, x->service_checks.item[i].id, error))
			return false;
	return true;
}

static void
session_create(struct store *s, uint64_t index, struct session *src,
    struct store_answer *a, struct changes *ch)
{
	const char *behavior;
	struct session_row *row;
	struct id_error why;

	if (store_id_error(src->id, &why) != NULL) {
		a->error = xstrdup("Missing session ID");
		return;
	}
	if (str_empty(src->behavior))
		str_set(&src->behavior, "release");
	behavior = src->behavior;
	if (strcmp(behavior, "release") != 0 &&
	    strcmp(behavior, "delete") != 0) {
		xasprintf(&a->error, "Invalid session behavior: %s", behavior);
		return;
	}
	if (node_find(s, src->node) == NULL) {
		a->error = xstrdup("Missing node registration");
		return;
	}
	if (!checks_stand(s, src, &a->error))
		return;
	if (session_find(s, src->id) != NULL) {
		xasprintf(&a->error, "session \"%s\" exists", src->id);
		return;
	}
	src->create_index = src->modify_index = index;
	row = session_insert(s, src);
	session_changed(s, index, &row->s, ch);
	(void)checks_report(s, index, &row->s, true, ch);
	mp_str(&a->body, row->s.id);
}

static void
session_destroy(struct store *s, uint64_t index, const struct session *src,
    struct store_answer *a, struct changes *ch)
{
	struct session_row *row;
	const char *bad;
	struct id_error why;

	if ((bad = store_id_error(src->id, &why)) != NULL) {
		xasprintf(&a->error, "failed session lookup: index error: %s",
		    bad);
		return;
	}
	if ((row = session_find(s, src->id)) != NULL)
		session_end(s, index, row, ch);
	mp_str(&a->body, "");
}

void
apply_session(struct store *s, uint64_t index, struct session_request *req,
    struct store_answer *a, struct changes *ch)
{
	const char *op = str_or(req->op, "");

	if (strcmp(op, "create") == 0)
		session_create(s, index, &req->session, a, ch);
	else if (strcmp(op, "destroy") == 0)
		session_destroy(s, index, &req->session, a, ch);
	else
		xasprintf(&a->error, "Invalid session operation '%s'", op);
}

/* ---- snapshots ---- */

/* If there are two records for one id the later counts. */
void
session_restore(struct store *s, struct session *src)
{
	struct session_row *row;

	if ((row = session_find(s, src->id)) != NULL) {
		session_unlink(s, row);
		schema_clear(&session_schema, &row->s);
		free(row);
	}
	if (src->modify_index > s->index.sessions)
		s->index.sessions = src->modify_index;
	session_insert(s, src);
}

void
session_link(struct store *s)
{
	struct session_row *to;
	struct query_row *q;
	struct kv_row *k;
	struct trie_leaf *l;

	for (l = trie_first(&s->keys, ""); l != NULL; l = trie_next(l, "")) {
		k = (struct kv_row *)(void *)((char *)l -
		    offsetof(struct kv_row, leaf));
		progress();
		if (k->holder != NULL || str_empty(k->e.session) ||
		    (to = session_find(s, k->e.session)) == NULL)
			continue;
		k->holder = to;
		LIST_INSERT_HEAD(&to->held, k, held_entry);
	}
	RB_FOREACH(q, query_tree, &s->queries) {
		progress();
		if (q->bound != NULL || str_empty(q->q.session) ||
		    (to = session_find(s, q->q.session)) == NULL)
			continue;
		q->bound = to;
		LIST_INSERT_HEAD(&to->bound, q, bound_entry);
	}
}

void
store_each_lost_lock(const struct store *old, const struct store *next,
    store_delay_fn *fn, void *arg)
{
	const struct dir_entry *e;
	struct session_row *row;
	struct kv_row *k;

	RB_FOREACH(row, session_tree,
	    (struct session_tree *)(uintptr_t)&old->sessions) {
		progress();
		if (delay_of(&row->s) <= 0)
			continue;
		LIST_FOREACH(k, &row->held, held_entry) {
			progress();
			if ((e = store_key(next, k->e.key)) == NULL ||
			    strcmp(str_or(e->session, ""), k->e.session) != 0)
				fn(k->e.key, delay_of(&row->s), arg);
		}
	}
}

/* ---- reading ---- */

const struct session *
store_session(const struct store *s, const char *id)
{
	struct session_row *row = session_find(s, id);

	return row != NULL ? &row->s : NULL;
}

const struct dir_entry *
store_find_held_key(const struct store *s, const char *session,
    bool (*accepts)(const struct dir_entry *, const void *), const void *arg)
{
	const struct session_row *row = session_find(s, session);
	const struct kv_row *k;

	if (row != NULL)
		LIST_FOREACH(k, &row->held, held_entry)
			if (accepts(&k->e, arg))
				return &k->e;
	return NULL;
}

const struct prepared_query *
store_find_bound_query(const struct store *s, const char *session,
    bool (*accepts)(const struct prepared_query *, const void *),
    const void *arg)
{
	const struct session_row *row = session_find(s, session);
	const struct query_row *q;

	if (row != NULL)
		LIST_FOREACH(q, &row->bound, bound_entry)
			if (accepts(&q->q, arg))
				return &q->q;
	return NULL;
}

void
store_each_session(const struct store *s, const char *node,
    store_session_fn *fn, void *arg)
{
	struct session_row *row;

	if (node != NULL) {
		for (row = session_first(s, node); row != NULL;
		    row = session_next(row))
			if (!fn(&row->s, arg))
				return;
		return;
	}
	RB_FOREACH(row, session_tree,
	    (struct session_tree *)(uintptr_t)&s->sessions)
		if (!store_visit(s) || !fn(&row->s, arg))
			return;
}
