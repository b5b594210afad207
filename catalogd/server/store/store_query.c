/*
 * Reading the store: indexes and walks over rows.  Nothing here allocates or
 * changes a row.
 */
#include <stddef.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/util.h"

/* Like RB_FOREACH, but it takes a const head and counts the rows. */
#define WALK(s, x, tree, head)						\
	for ((x) = RB_MIN(tree, (struct tree *)(uintptr_t)(head));	\
	    (x) != NULL && store_visit(s); (x) = RB_NEXT(tree, NULL, x))

const struct store_index *
store_index(const struct store *s)
{
	return &s->index;
}

uint64_t
store_service_index(const struct store *s, const char *service)
{
	struct service_set *set;

	if ((set = set_find(s, service)) != NULL)
		return set->index;
	return s->index.gone;
}

size_t
store_count_nodes(const struct store *s)
{
	return s->nnodes;
}

size_t
store_count_services(const struct store *s)
{
	return s->nservices;
}

size_t
store_count_names(const struct store *s)
{
	return s->nsets;
}

size_t
store_count_checks(const struct store *s)
{
	return s->nchecks;
}

uint64_t
store_count_visits(const struct store *s)
{
	return s->visits;
}

void
store_limit_visits(struct store *s, size_t n)
{
	s->visits_max = s->visits + n;
}

bool
store_unlimit_visits(struct store *s)
{
	bool complete = s->visits <= s->visits_max;

	s->visits_max = 0;
	return complete;
}

const struct node *
store_node(const struct store *s, const char *node)
{
	struct node_row *n;

	n = node_find(s, node);
	return n != NULL ? &n->n : NULL;
}

const struct node *
store_node_with_id(const struct store *s, const char *id)
{
	const struct node_row *n = node_find_id(s, id);

	return n != NULL ? &n->n : NULL;
}

const struct node_service *
store_service(const struct store *s, const char *node, const char *id)
{
	struct node_row *n;
	struct service_row *svc;

	if ((n = node_find(s, node)) == NULL ||
	    (svc = service_find(n, id)) == NULL)
		return NULL;
	return &svc->s;
}

const struct health_check *
store_check(const struct store *s, const char *node, const char *id)
{
	struct node_row *n;
	struct check_row *c;

	if ((n = node_find(s, node)) == NULL || (c = check_find(n, id)) == NULL)
		return NULL;
	return &c->c;
}

const struct coordinate *
store_coordinate(const struct store *s, const char *node, const char *segment)
{
	struct node_row *n;
	struct coord_row *c;

	if ((n = node_find(s, node)) == NULL)
		return NULL;
	SLIST_FOREACH(c, &n->coords, entry)
		if (strcmp(c->segment, segment) == 0)
			return &c->coord;
	return NULL;
}

void
store_each_node(const struct store *s, store_node_fn *fn, void *arg)
{
	struct node_row *n;

	WALK(s, n, node_tree, &s->nodes)
		if (!fn(&n->n, arg))
			return;
}

void
store_each_node_id(const struct store *s, const char *prefix, store_node_fn *fn,
    void *arg)
{
	struct node_row want, *n;
	size_t len = strlen(prefix);

	want.n.id = (char *)(uintptr_t)prefix;
	n = RB_NFIND(node_id_tree,
	    (struct node_id_tree *)(uintptr_t)&s->node_ids, &want);
	while (n != NULL && strncasecmp(n->n.id, prefix, len) == 0 &&
	    store_visit(s) && fn(&n->n, arg))
		n = RB_NEXT(node_id_tree, NULL, n);
}

void
store_each_name(const struct store *s, store_name_fn *fn, void *arg)
{
	struct service_set *set;

	WALK(s, set, set_tree, &s->sets)
		if (!fn(set->name, arg))
			return;
}

static bool
node_services(const struct store *s, const struct node_row *n,
    store_service_fn *fn, void *arg)
{
	struct service_row *svc;

	WALK(s, svc, service_tree, &n->services)
		if (!fn(&n->n, &svc->s, arg))
			return false;
	return true;
}

void
store_each_service(const struct store *s, const char *node,
    const char *service, store_service_fn *fn, void *arg)
{
	struct service_set *set;
	struct service_row *svc;
	struct node_row *n;

	if (service != NULL) {
		if ((set = set_find(s, service)) == NULL)
			return;
		WALK(s, svc, instance_tree, &set->rows)
			if (!fn(&svc->node->n, &svc->s, arg))
				return;
	} else if (node != NULL) {
		if ((n = node_find(s, node)) != NULL)
			node_services(s, n, fn, arg);
	} else {
		WALK(s, n, node_tree, &s->nodes)
			if (!node_services(s, n, fn, arg))
				return;
	}
}

static bool
node_checks(const struct store *s, const struct node_row *n, store_check_fn *fn,
    void *arg)
{
	struct check_row *c;

	WALK(s, c, check_tree, &n->checks)
		if (!fn(&n->n, &c->c, arg))
			return false;
	return true;
}

void
store_each_check(const struct store *s, const char *node, store_check_fn *fn,
    void *arg)
{
	struct node_row *n;

	if (node != NULL) {
		if ((n = node_find(s, node)) != NULL)
			node_checks(s, n, fn, arg);
		return;
	}
	WALK(s, n, node_tree, &s->nodes)
		if (!node_checks(s, n, fn, arg))
			return;
}

/*
 * Instances on one node are neighbours in the set.  Their checks are merged by
 * id: the tree of each node has them in that order.
 */
void
store_each_service_check(const struct store *s, const char *service,
    store_check_fn *fn, void *arg)
{
	struct service_set *set;
	struct service_row *svc;
	struct check_row *c;
	struct node_row *last = NULL;

	if ((set = set_find(s, service)) == NULL)
		return;
	WALK(s, svc, instance_tree, &set->rows) {
		if (svc->node == last)
			continue;
		last = svc->node;
		WALK(s, c, check_tree, &last->checks)
			if (c->service != NULL && c->service->set == set &&
			    !fn(&last->n, &c->c, arg))
				return;
	}
}

static struct service_row *
row_of(const struct node_service *s)
{
	return (struct service_row *)((uintptr_t)s -
	    offsetof(struct service_row, s));
}

void
store_each_instance_check(const struct node_service *s, store_check_fn *fn,
    void *arg)
{
	struct service_row *svc = row_of(s);
	struct node_row *n = svc->node;
	struct check_row *c;

	RB_FOREACH(c, check_group, &n->own_checks)
		if (!fn(&n->n, &c->c, arg))
			return;
	RB_FOREACH(c, check_group, &svc->checks)
		if (!fn(&n->n, &c->c, arg))
			return;
}

uint64_t
store_instance_touched(const struct node_service *s)
{
	return row_of(s)->touched;
}

const char *
store_instance_name(const struct node_service *s)
{
	return row_of(s)->set->name;
}

static bool
node_coordinates(const struct node_row *n, store_coord_fn *fn, void *arg)
{
	struct coord_row *c;

	SLIST_FOREACH(c, &n->coords, entry)
		if (!fn(&n->n, c->segment, &c->coord, arg))
			return false;
	return true;
}

void
store_each_coordinate(const struct store *s, const char *node,
    store_coord_fn *fn, void *arg)
{
	struct node_row *n;

	if (node != NULL) {
		if ((n = node_find(s, node)) != NULL)
			node_coordinates(n, fn, arg);
		return;
	}
	WALK(s, n, node_tree, &s->nodes)
		if (!node_coordinates(n, fn, arg))
			return;
}
