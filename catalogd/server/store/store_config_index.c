/*
 * Indexes of the configuration entries: which entries refer to a service, and
 * the sorted keys of each resolver.  With them, a write validates only the
 * chains that it can affect, and no step of a chain scans a resolver.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_resolver.h"
#include "common/base/progress.h"
#include "common/base/util.h"

/* The entry `from` names the service `to`. */
struct config_ref {
	RB_ENTRY(config_ref)	 entry;
	SLIST_ENTRY(config_ref)	 next;
	const char		*to;		/* borrowed from the row */
	const struct config_row	*from;
};

struct key {
	const char		*text;		/* borrowed from the row */
	size_t			 position;	/* in the resolver's map */
};

struct config_index {
	SLIST_HEAD(, config_ref)	 refs;
	struct key			*subsets, *failover;
	const struct entry_failover	*wildcard;	/* the first "*" */
};

/* ---- the keys of a resolver ---- */

static int
key_cmp(const void *a, const void *b)
{
	const struct key	*x = a, *y = b;
	int			 c = strcmp(x->text, y->text);

	return c != 0 ? c :
	    (x->position > y->position) - (x->position < y->position);
}

/* Returns the last key with that text, or NULL. */
static const struct key *
key_find(const struct key *keys, size_t n, const char *text)
{
	size_t low = 0, middle;

	while (low < n) {
		middle = low + (n - low) / 2;
		if (strcmp(keys[middle].text, text) <= 0)
			low = middle + 1;
		else
			n = middle;
	}
	return low > 0 && strcmp(keys[low - 1].text, text) == 0 ?
	    &keys[low - 1] : NULL;
}

static void
sort_keys(struct config_index *x, const struct config_entry *e)
{
	x->subsets = xcalloc(e->subsets.n + 1, sizeof(struct key));
	for (size_t i = 0; i < e->subsets.n; i++)
		x->subsets[i] = (struct key){ e->subsets.item[i].key, i };
	qsort(x->subsets, e->subsets.n, sizeof(struct key), key_cmp);

	x->failover = xcalloc(e->failover.n + 1, sizeof(struct key));
	for (size_t i = 0; i < e->failover.n; i++) {
		const struct entry_failover_pair *p = &e->failover.item[i];

		x->failover[i] = (struct key){ p->key, i };
		if (x->wildcard == NULL && strcmp(p->key, "*") == 0)
			x->wildcard = &p->val;
	}
	qsort(x->failover, e->failover.n, sizeof(struct key), key_cmp);
}

static const struct config_index *
index_of(const struct config_entry *e)
{
	return ((const struct config_row *)e)->index;
}

bool
resolver_has_subset(const struct config_entry *e, const char *subset)
{
	return key_find(index_of(e)->subsets, e->subsets.n, subset) != NULL;
}

const struct entry_failover *
resolver_failover(const struct config_entry *e, const char *subset)
{
	const struct config_index	*x = index_of(e);
	const struct key		*key;

	key = key_find(x->failover, e->failover.n, subset);
	return key != NULL ? &e->failover.item[key->position].val : x->wildcard;
}

/* ---- references ---- */

static int
ref_cmp(const struct config_ref *a, const struct config_ref *b)
{
	uintptr_t	x = (uintptr_t)a->from, y = (uintptr_t)b->from;
	int		c = strcasecmp(a->to, b->to);

	return c != 0 ? c : (x > y) - (x < y);
}

RB_GENERATE_INTERNAL(config_refs, config_ref, entry, ref_cmp,
    __attribute__((unused)) static)

/* Adds a reference to the tree, and returns it.  Returns NULL if it exists. */
static struct config_ref *
ref_insert(struct config_refs *tree, const char *to,
    const struct config_row *from)
{
	struct config_ref *ref = xcalloc(1, sizeof(*ref));

	progress();
	ref->to = to;
	ref->from = from;
	if (RB_INSERT(config_refs, tree, ref) == NULL)
		return ref;
	free(ref);
	return NULL;
}

/* A NULL service is the entry's own, which needs no reference. */
static void
refer(struct store *s, struct config_row *row, const char *service)
{
	struct config_ref *ref;

	if (service != NULL &&
	    (ref = ref_insert(&s->config_refs, service, row)) != NULL)
		SLIST_INSERT_HEAD(&row->index->refs, ref, next);
}

static void
add_refs(struct store *s, struct config_row *row)
{
	const struct config_entry *e = &row->e;

	for (size_t i = 0; i < e->routes.n; i++)
		if (e->routes.item[i].to != NULL)
			refer(s, row, e->routes.item[i].to->service);
	for (size_t i = 0; i < e->splits.n; i++)
		refer(s, row, e->splits.item[i].service);
	if (e->redirect != NULL)
		refer(s, row, e->redirect->service);
	for (size_t i = 0; i < e->failover.n; i++)
		refer(s, row, e->failover.item[i].val.service);
	for (size_t i = 0; i < e->listeners.n; i++) {
		const struct entry_listener *l = &e->listeners.item[i];

		for (size_t k = 0; k < l->services.n; k++)
			refer(s, row, str_or(l->services.item[k].name, ""));
	}
}

void
config_index_add(struct store *s, struct config_row *row)
{
	const struct config_entry *e = &row->e;

	if (!config_is(e, KIND_ROUTER) && !config_is(e, KIND_SPLITTER) &&
	    !config_is(e, KIND_RESOLVER) && !config_is(e, KIND_INGRESS))
		return;
	row->index = xcalloc(1, sizeof(*row->index));
	add_refs(s, row);
	if (config_is(e, KIND_RESOLVER))
		sort_keys(row->index, e);
}

void
config_index_remove(struct store *s, struct config_row *row)
{
	struct config_index	*x = row->index;
	struct config_ref	*ref, *after;

	if (x == NULL)
		return;
	SLIST_FOREACH_SAFE(ref, &x->refs, next, after) {
		RB_REMOVE(config_refs, &s->config_refs, ref);
		free(ref);
	}
	free(x->subsets);
	free(x->failover);
	free(x);
	row->index = NULL;
}

bool
config_refers_to(const struct config_entry *e, const char *service)
{
	const struct config_ref *ref;

	SLIST_FOREACH(ref, &index_of(e)->refs, next)
		if (strcasecmp(ref->to, service) == 0)
			return true;
	return false;
}

/* A search keeps the names that it has found as references from no row. */
struct search {
	struct config_refs		found;
	SLIST_HEAD(, config_ref)	pending;
	size_t				n;
};

static void
search_add(struct search *x, const char *name)
{
	struct config_ref *ref = ref_insert(&x->found, name, NULL);

	if (ref == NULL)
		return;
	SLIST_INSERT_HEAD(&x->pending, ref, next);
	x->n++;
}

const char **
config_dependents(const struct store *s, const char *name, size_t *n)
{
	struct config_refs	 *all = (struct config_refs *)&s->config_refs;
	struct search		  x = { 0 };
	struct config_ref	 *at, *ref;
	const char		**names;

	search_add(&x, name);
	while ((at = SLIST_FIRST(&x.pending)) != NULL) {
		progress();
		SLIST_REMOVE_HEAD(&x.pending, next);
		for (ref = RB_NFIND(config_refs, all, at);
		    ref != NULL && strcasecmp(ref->to, at->to) == 0;
		    ref = RB_NEXT(config_refs, all, ref))
			search_add(&x, str_or(ref->from->e.name, ""));
	}
	names = xcalloc(x.n, sizeof(*names));
	for (*n = 0; (at = RB_MIN(config_refs, &x.found)) != NULL; free(at)) {
		progress();
		names[(*n)++] = at->to;
		RB_REMOVE(config_refs, &x.found, at);
	}
	return names;
}
