/*
 * Applies the log entries of leases, and finds leases; see store_lease.h.
 */
#include "catalogd/server/store/store_lease.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_term.h"
#include "common/base/util.h"
#include "common/types/lease.h"

SCHEMA_DEFINE(lease_change, LEASE_CHANGE)

/* ---- reading ---- */

bool
store_is_lease_node(const struct store *s, const char *node)
{
	const struct node	*n;

	if (strncasecmp(str_or(node, ""), LEASE_NODE_PREFIX,
	    strlen(LEASE_NODE_PREFIX)) != 0)
		return false;
	n = store_node(s, node);
	return n == NULL || strcmp(str_or(strmap_get(&n->meta, LEASE_META), ""),
	    LEASE_FORMAT) == 0;
}

static struct check_row *
lease_find(const struct store *s, const char *node, const char *id)
{
	struct node_row		*n = node_find(s, node);
	struct check_row	*c;
	char			*check_id;

	if (n == NULL || !store_is_lease_node(s, node))
		return NULL;
	xasprintf(&check_id, LEASE_CHECK_PREFIX "%s", str_or(id, ""));
	c = check_find(n, check_id);
	free(check_id);
	return c != NULL && c->service != NULL ? c : NULL;
}

const struct health_check *
store_lease(const struct store *s, const char *node, const char *id)
{
	const struct check_row	*c = lease_find(s, node, id);

	return c != NULL ? &c->c : NULL;
}

char *
store_lease_name(const char *node, const char *id)
{
	char	*name;

	xasprintf(&name, "%s/%s", str_or(node, ""), str_or(id, ""));
	return name;
}

const struct health_check *
store_lease_named(const struct store *s, const char *name)
{
	const struct health_check	*c;
	size_t				 len = strcspn(name, "/");
	char				*node;

	if (name[len] == '\0')
		return NULL;
	node = xstrndup(name, len);
	c = store_lease(s, node, name + len + 1);
	free(node);
	return c;
}

struct lease_walk {
	const struct store	*store;
	store_check_fn		*fn;
	void			*arg;
};

static bool
walk_check(const struct node *n, const struct health_check *c, void *arg)
{
	const struct lease_walk	*w = arg;

	return store_lease(w->store, n->node, c->service_id) != c ||
	    w->fn(n, c, w->arg);
}

static bool
walk_node(const struct node *n, void *arg)
{
	const struct lease_walk	*w = arg;

	if (store_is_lease_node(w->store, n->node))
		store_each_check(w->store, n->node, walk_check, arg);
	return true;
}

void
store_each_lease(const struct store *s, store_check_fn *fn, void *arg)
{
	const struct term	term = { TERM_NODE_META, LEASE_META,
				    LEASE_FORMAT };
	struct lease_walk	w = { s, fn, arg };

	store_each_node_with(s, &term, walk_node, &w);
}

/* ---- writing ---- */

void
store_entry_lease(struct wbuf *w, const struct lease_change *change)
{
	wb_u8(w, ENTRY_LEASE);
	schema_encode_lean(&lease_change_schema, change, w);
}

bool
lease_node_is_usable(const struct store *s, const char *node,
    struct store_answer *a)
{
	if (store_is_lease_node(s, node))
		return true;
	xasprintf(&a->error, "cannot register the lease: the catalog has an "
	    "ordinary node named \"%s\"; rename or deregister it",
	    str_or(node, ""));
	return false;
}

void
lease_set_status(struct store *s, uint64_t index, struct check_row *row,
    const char *status, const char *output, struct changes *ch)
{
	struct health_check	c;

	schema_copy(&health_check_schema, &c, &row->c);
	str_set(&c.status, status);
	str_set(&c.output, output);
	check_put(s, index, row->node, row->service, &c, ch);
}

void
lease_remove_instance(struct store *s, uint64_t index, struct service_row *svc,
    struct changes *ch)
{
	struct node_row	*n = svc->node;

	service_remove(s, index, svc, ch);
	if (RB_EMPTY(&n->services))
		node_remove(s, index, n, ch);
}

/* A lease inherits nothing from a shared instance that it replaces. */
static void
put_lease(struct store *s, uint64_t index, struct lease_change *change,
    struct store_answer *a, struct changes *ch)
{
	struct check_row	*lease, *c, *next;

	apply_register(s, index, change->registration, a, ch);
	if (a->error != NULL ||
	    (lease = lease_find(s, change->node, change->id)) == NULL)
		return;
	shared_unlink_service(s, lease->service);
	RB_FOREACH_SAFE(c, check_group, &lease->service->checks, next)
		if (c->shared != NULL)
			check_remove(s, index, c, ch);
}

/* Returns false if the entry had no effect. */
static bool
change_lease(struct store *s, uint64_t index, struct lease_change *change,
    struct store_answer *a, struct changes *ch)
{
	struct check_row	*row = lease_find(s, change->node, change->id);

	if (change->registration != NULL) {
		if (lease_node_is_usable(s, change->registration->node, a))
			put_lease(s, index, change, a, ch);
		return a->error == NULL;
	}
	if (row == NULL ||
	    (change->index != 0 && change->index != row->c.modify_index))
		return false;
	if (str_empty(change->status))
		lease_remove_instance(s, index, row->service, ch);
	else
		lease_set_status(s, index, row, change->status, change->output,
		    ch);
	return true;
}

void
apply_lease(struct store *s, uint64_t index, struct lease_change *change,
    struct store_answer *a, struct changes *ch)
{
	struct lease_status	 result = { 0 };
	char			*name;

	result.found = change_lease(s, index, change, a, ch);
	if (a->error == NULL)
		schema_encode(&lease_status_schema, &result, &a->body);
	if (!result.found)
		return;
	/* The leader restarts the timer even if no row has changed. */
	name = store_lease_name(change->node, change->id);
	changes_add(ch, WATCH_LEASE, name);
	free(name);
}
