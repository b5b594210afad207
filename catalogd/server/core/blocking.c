/*
 * The things that blocked calls wait for, in a tree, each with its calls.  A
 * change finds its waiters by one lookup and touches nobody else.
 *
 * A client watches nothing between a response and its next call.  A hash table
 * records when each thing last changed, so that an unrelated write in that gap
 * does not end the next call.  Things that share a slot only look newer.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/state.h"
#include "common/base/log.h"

#define CHANGE_SLOTS 4096

/* Links a call to one thing that it watches. */
struct watch_link {
	LIST_ENTRY(watch_link)	 entry;
	struct watch		*watch;
	struct server_call	*call;
};

struct watch {
	RB_ENTRY(watch)		 entry;
	enum watch_kind		 kind;
	char			*name;
	LIST_HEAD(, watch_link)	 links;
};
RB_HEAD(watch_tree, watch);

struct watches {
	struct watch_tree	 tree;
	uint64_t		 unknown_until;	/* no record up to this index */
	uint64_t		 last_change[CHANGE_SLOTS];
};

static int
watch_cmp(struct watch *a, struct watch *b)
{
	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return a->kind >= WATCH_KEY ? strcmp(a->name, b->name) :
	    strcasecmp(a->name, b->name);
}

RB_GENERATE_INTERNAL(watch_tree, watch, entry, watch_cmp, TREE_STATIC)

void
watch_init(struct server *srv)
{
	srv->watches = xcalloc(1, sizeof(*srv->watches));
	RB_INIT(&srv->watches->tree);
	/* Clients send index 1 without having seen a result. */
	srv->watches->unknown_until = 1;
}

void
watch_free(struct server *srv)
{
	free(srv->watches);
}

void
depends_on(struct depends *d, enum watch_kind kind, const char *name)
{
	if (d->n == WATCH_MAX)
		fatalx("a blocking query has too many dependencies");
	d->on[d->n].kind = kind;
	d->on[d->n++].name = str_or(name, "");
}

void
depends_on_term(struct depends *d, enum watch_kind kind,
    const struct term *term)
{
	store_term_name(term, d->name);
	depends_on(d, kind, d->name);
}

static struct watch *
watch_get(struct server *srv, enum watch_kind kind, const char *name)
{
	struct watch want, *w;

	want.kind = kind;
	want.name = (char *)(uintptr_t)name;
	if ((w = RB_FIND(watch_tree, &srv->watches->tree, &want)) != NULL)
		return w;
	w = xcalloc(1, sizeof(*w));
	w->kind = kind;
	w->name = xstrdup(name);
	LIST_INIT(&w->links);
	RB_INSERT(watch_tree, &srv->watches->tree, w);
	return w;
}

void
watch_add(struct server_call *c, const struct depends *d)
{
	struct watch_link *l;
	size_t i;

	if (c->watching)
		return;
	c->watching = true;
	c->watch_index = d->index;
	c->links = xcalloc(d->n, sizeof(*c->links));
	c->nlinks = d->n;
	for (i = 0; i < d->n; i++) {
		l = &c->links[i];
		l->call = c;
		l->watch = watch_get(c->srv, d->on[i].kind, d->on[i].name);
		LIST_INSERT_HEAD(&l->watch->links, l, entry);
	}
}

void
watch_drop(struct server_call *c)
{
	struct watch *w;
	size_t i;

	if (!c->watching)
		return;
	c->watching = false;
	for (i = 0; i < c->nlinks; i++) {
		w = c->links[i].watch;
		LIST_REMOVE(&c->links[i], entry);
		if (!LIST_EMPTY(&w->links))
			continue;
		RB_REMOVE(watch_tree, &c->srv->watches->tree, w);
		free(w->name);
		free(w);
	}
	free(c->links);
	c->links = NULL;
	c->nlinks = 0;
}

/* ---- changes between two calls of a client ---- */

static uint64_t *
last_change(const struct server *srv, enum watch_kind kind, const char *name)
{
	uint64_t hash = store_hash_name(kind, name);

	return &srv->watches->last_change[(hash ^ (hash >> 32)) % CHANGE_SLOTS];
}

void
watch_new_store(struct server *srv, const struct store *store)
{
	const uint64_t seen[] = {
		store_applied(srv->store), store_applied(store),
		store_restored_index(store)
	};

	for (size_t i = 0; i < NELEM(seen); i++)
		if (seen[i] > srv->watches->unknown_until)
			srv->watches->unknown_until = seen[i];
}

bool
watch_unchanged(const struct server *srv, const struct depends *d,
    uint64_t index)
{
	if (d->index <= index)
		return true;
	if (index <= srv->watches->unknown_until)
		return false;
	/* Keys have exact indexes, and no change names their prefixes. */
	for (size_t i = 0; i < d->n; i++)
		if (d->on[i].kind >= WATCH_KEY ||
		    *last_change(srv, d->on[i].kind, d->on[i].name) > index)
			return false;
	return true;
}

uint64_t
watch_last_fall(const struct server *srv, const struct depends *d)
{
	uint64_t index = srv->watches->unknown_until, changed;

	for (size_t i = 0; i < d->n; i++) {
		if (d->on[i].kind != WATCH_NODE &&
		    d->on[i].kind != WATCH_NODE_ID)
			continue;
		changed = *last_change(srv, d->on[i].kind, d->on[i].name);
		if (changed > index)
			index = changed;
	}
	return index;
}

/* ---- waking ---- */

static void
wake(struct watch *w, void (*fn)(struct server_call *))
{
	struct watch_link *l;

	LIST_FOREACH(l, &w->links, entry)
		fn(l->call);
}

/* Greatest watch of this kind that is not above `want`, or NULL. */
static struct watch *
watch_floor(const struct server *srv, struct watch *want)
{
	struct watch *w = RB_ROOT(&srv->watches->tree), *found = NULL;
	int c;

	while (w != NULL) {
		if ((c = watch_cmp(want, w)) == 0)
			return w;
		if (c > 0)
			found = w;
		w = c > 0 ? RB_RIGHT(w, entry) : RB_LEFT(w, entry);
	}
	return found != NULL && found->kind == want->kind ? found : NULL;
}

/*
 * Wakes those who wait for a prefix of the key, longest first.  The floor of
 * the key is such a prefix, or shows how much of the key a shorter one can
 * have.
 */
static void
wake_prefixes(struct server *srv, const char *key,
    void (*fn)(struct server_call *))
{
	struct watch want, *w;
	size_t n, common;

	want.kind = WATCH_PREFIX;
	want.name = xstrdup(key);
	n = strlen(key);
	for (;;) {
		want.name[n] = '\0';
		if ((w = watch_floor(srv, &want)) == NULL)
			break;
		for (common = 0; w->name[common] != '\0' &&
		    w->name[common] == want.name[common]; common++)
			;
		if (w->name[common] == '\0') {
			wake(w, fn);
			if (common == 0)
				break;
			common--;
		}
		n = common;
	}
	free(want.name);
}

/* Wakes all who wait for a thing whose name begins so. */
static void
wake_below(struct server *srv, enum watch_kind kind, const char *prefix,
    void (*fn)(struct server_call *))
{
	struct watch want, *w;
	size_t n = strlen(prefix);

	want.kind = kind;
	want.name = (char *)(uintptr_t)prefix;
	for (w = RB_NFIND(watch_tree, &srv->watches->tree, &want); w != NULL &&
	    w->kind == kind && strncmp(w->name, prefix, n) == 0;
	    w = RB_NEXT(watch_tree, &srv->watches->tree, w))
		wake(w, fn);
}

void
watch_wake(struct server *srv, const struct change *ch,
    void (*fn)(struct server_call *))
{
	struct watch want, *w;

	if (ch->kind == WATCH_KEY || ch->kind == WATCH_PREFIX)
		wake_prefixes(srv, ch->name, fn);
	if (ch->kind == WATCH_PREFIX) {
		wake_below(srv, WATCH_KEY, ch->name, fn);
		wake_below(srv, WATCH_PREFIX, ch->name, fn);
		return;
	}
	if (ch->kind != WATCH_KEY)
		*last_change(srv, ch->kind, ch->name) =
		    store_applied(srv->store);
	want.kind = ch->kind;
	want.name = ch->name;
	if ((w = RB_FIND(watch_tree, &srv->watches->tree, &want)) != NULL)
		wake(w, fn);
}

void
watch_wake_all(struct server *srv, void (*fn)(struct server_call *))
{
	struct watch *w;

	RB_FOREACH(w, watch_tree, &srv->watches->tree)
		wake(w, fn);
}
