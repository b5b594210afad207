/*
 * The table of the kinds of lists.  Each kind must agree with its RPC about the
 * rows, their order, the index and the permissions.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/result_rows.h"
#include "catalogd/server/stream/kind.h"
#include "catalogd/server/store/store_term.h"
#include "common/base/util.h"
#include "common/model/external.h"
#include "common/types/names.h"

/* A walk over the rows of one list. */
struct walk {
	const struct store	*store;
	const char		*name;
	kind_row_fn		*fn;
	void			*arg;
	bool			 stopped;
};

/* A row of which only the names are set. */
union stub {
	struct check_service_node	instance;
	struct dir_entry		key;
	struct health_check		check;
	struct node			node;
};

static const struct term external_term = {
	TERM_NODE_META, EXTERNAL_NODE_META, "true"
};

static uint64_t
later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static bool
is(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), b) == 0;
}

static bool
is_state(const char *name)
{
	return is(name, HEALTH_PASSING) || is(name, HEALTH_WARNING) ||
	    is(name, HEALTH_CRITICAL);
}

static bool
is_own_key(const char *key)
{
	return strncmp(key, STORE_OWN_KEYS, strlen(STORE_OWN_KEYS)) == 0;
}

/* ---- walks ---- */

static bool
visit(struct walk *w, struct row_ref row)
{
	w->stopped = !w->fn(&row, w->arg);
	return !w->stopped;
}

static bool
visit_instance(const struct node *n, const struct node_service *s, void *arg)
{
	return visit(arg, (struct row_ref){ .node = n, .service = s });
}

static bool
visit_key(const struct dir_entry *e, void *arg)
{
	return is_own_key(e->key) || visit(arg, (struct row_ref){ .key = e });
}

static bool
visit_check(const struct node *n, const struct health_check *c, void *arg)
{
	return visit(arg, (struct row_ref){ .node = n, .check = c });
}

static bool
visit_checks_of(const struct node *n, void *arg)
{
	struct walk	*w = arg;

	store_each_check(w->store, n->node, visit_check, w);
	return !w->stopped;
}

static bool
visit_node(const struct node *n, void *arg)
{
	return visit(arg, (struct row_ref){ .node = n });
}

static void
walk_service(struct walk *w)
{
	store_each_service(w->store, NULL, w->name, visit_instance, w);
}

static void
walk_mesh(struct walk *w)
{
	struct term	term = { .kind = TERM_CONNECT, .scope = w->name };

	store_each_service_with(w->store, &term, visit_instance, w);
}

static void
walk_keys(struct walk *w)
{
	store_each_key(w->store, w->name, visit_key, w);
}

static void
walk_checks(struct walk *w)
{
	struct term	term = { .kind = TERM_STATUS, .value = w->name };

	if (is(w->name, SUBSCRIBE_ANY))
		store_each_check(w->store, NULL, visit_check, w);
	else if (is(w->name, SUBSCRIBE_EXTERNAL))
		store_each_node_with(w->store, &external_term, visit_checks_of,
		    w);
	else
		store_each_check_with(w->store, &term, visit_check, w);
}

static void
walk_nodes(struct walk *w)
{
	if (is(w->name, SUBSCRIBE_EXTERNAL))
		store_each_node_with(w->store, &external_term, visit_node, w);
	else
		store_each_node(w->store, visit_node, w);
}

/* ---- indexes ---- */

static uint64_t
index_of_mesh(const struct store *store, const char *name)
{
	const struct store_index	*ix = store_index(store);

	(void)name;
	return later(ix->nodes, later(ix->services, ix->checks));
}

static uint64_t
index_of_checks(const struct store *store, const char *name)
{
	const struct store_index	*ix = store_index(store);

	return later(ix->checks, is(name, SUBSCRIBE_EXTERNAL) ? ix->nodes : 0);
}

static uint64_t
index_of_nodes(const struct store *store, const char *name)
{
	(void)name;
	return store_index(store)->nodes;
}

/* ---- the table ---- */

static const struct {
	struct schema	*schema;
	void		(*walk)(struct walk *);
	uint64_t	(*index)(const struct store *, const char *name);
} kinds[] = {
	[STREAM_SERVICE] = { &check_service_node_schema, walk_service,
	    store_service_index },
	[STREAM_MESH] = { &check_service_node_schema, walk_mesh,
	    index_of_mesh },
	[STREAM_KEYS] = { &dir_entry_schema, walk_keys, store_prefix_index },
	[STREAM_CHECKS] = { &health_check_schema, walk_checks,
	    index_of_checks },
	[STREAM_NODES] = { &node_schema, walk_nodes, index_of_nodes }
};

static const struct {
	enum subscribe_topic	topic;
	enum stream_kind	kind;
} topics[] = {
	{ TOPIC_HEALTH, STREAM_SERVICE }, { TOPIC_CONNECT, STREAM_MESH },
	{ TOPIC_ROWS, STREAM_SERVICE }, { TOPIC_MESH, STREAM_MESH },
	{ TOPIC_KEYS, STREAM_KEYS }, { TOPIC_CHECKS, STREAM_CHECKS },
	{ TOPIC_NODES, STREAM_NODES }
};

bool
kind_of_topic(int64_t topic, enum stream_kind *kind)
{
	for (size_t i = 0; i < NELEM(topics); i++)
		if (topics[i].topic == topic) {
			*kind = topics[i].kind;
			return true;
		}
	return false;
}

const char *
kind_name_fault(enum stream_kind kind, const char *name)
{
	bool	external = is(name, SUBSCRIBE_EXTERNAL);

	switch (kind) {
	case STREAM_KEYS:
		return NULL;
	case STREAM_CHECKS:
		return external || is(name, SUBSCRIBE_ANY) || is_state(name) ?
		    NULL : "the request must name a state of checks";
	case STREAM_NODES:
		return external || is(name, "") ? NULL :
		    "the key for nodes must be empty or " SUBSCRIBE_EXTERNAL;
	default:
		return is(name, "") ? "the request must name a service" : NULL;
	}
}

int
kind_compare(enum stream_kind kind, const char *a, const char *b)
{
	return kind == STREAM_KEYS ? strcmp(a, b) : strcasecmp(a, b);
}

uint64_t
kind_index(enum stream_kind kind, const struct store *store, const char *name)
{
	return kinds[kind].index(store, name);
}

void
kind_each(enum stream_kind kind, const struct store *store, const char *name,
    kind_row_fn *fn, void *arg)
{
	struct walk	w = { store, name, fn, arg, false };

	kinds[kind].walk(&w);
}

/* ---- which lists have a row ---- */

static void
lists_of_instance(const struct node_service *s, kind_list_fn *fn, void *arg)
{
	const char	*mesh = s->connect.native ? s->service : NULL;

	if (is(s->kind, "connect-proxy"))
		mesh = s->proxy.destination_service_name;
	if (!str_empty(s->service))
		fn(STREAM_SERVICE, s->service, arg);
	if (!str_empty(mesh))
		fn(STREAM_MESH, mesh, arg);
}

void
kind_lists_of(const struct row_ref *row, kind_list_fn *fn, void *arg)
{
	enum stream_kind kind = row->check != NULL ? STREAM_CHECKS :
	    STREAM_NODES;

	if (row->key != NULL) {
		if (!is_own_key(row->key->key))
			fn(STREAM_KEYS, "", arg);
		return;
	}
	if (row->service != NULL) {
		lists_of_instance(row->service, fn, arg);
		return;
	}
	fn(kind, row->check != NULL ? SUBSCRIBE_ANY : "", arg);
	if (row->check != NULL && is_state(row->check->status))
		fn(kind, row->check->status, arg);
	if (is(strmap_get(&row->node->meta, external_term.scope),
	    external_term.value))
		fn(kind, SUBSCRIBE_EXTERNAL, arg);
}

struct membership {
	const char		*name;
	enum stream_kind	 kind;
	bool			 found;
};

static void
match_list(enum stream_kind kind, const char *name, void *arg)
{
	struct membership	*m = arg;

	m->found |= kind == m->kind && strcasecmp(name, m->name) == 0;
}

bool
kind_find(enum stream_kind kind, const struct store *store, const char *name,
    const struct row_names *names, struct row_ref *row)
{
	struct membership	m = { .name = name, .kind = kind };

	memset(row, 0, sizeof(*row));
	/* The caller has chosen the key by its prefix. */
	if (kind == STREAM_KEYS)
		return (row->key = store_key(store, names->id)) != NULL;
	if ((row->node = store_node(store, names->node)) == NULL)
		return false;
	if (kind == STREAM_CHECKS)
		row->check = store_check(store, names->node, names->id);
	else if (kind != STREAM_NODES)
		row->service = store_service(store, names->node, names->id);
	kind_lists_of(row, match_list, &m);
	return m.found;
}

/* ---- rows ---- */

struct row_names
row_names_of(const struct row_ref *row)
{
	struct row_names	names = { "", "", "" };

	if (row->key != NULL) {
		names.id = row->key->key;
	} else if (row->check != NULL) {
		names.node = str_or(row->check->node, "");
		names.id = str_or(row->check->check_id, "");
		names.service = str_or(row->check->service_name, "");
	} else
		names.node = str_or(row->node->node, "");
	if (row->service != NULL) {
		names.id = str_or(row->service->id, "");
		names.service = str_or(row->service->service, "");
	}
	return names;
}

size_t
row_names_size(const struct row_names *names)
{
	return strlen(names->node) + strlen(names->id) +
	    strlen(names->service) + 3;
}

void
row_names_copy(struct row_names *to, const struct row_names *from, char *text)
{
	to->node = text;
	to->id = text = stpcpy(text, from->node) + 1;
	to->service = text = stpcpy(text, from->id) + 1;
	(void)stpcpy(text, from->service);
}

bool
row_names_equal(const struct row_names *a, const struct row_names *b)
{
	return is(a->node, b->node) && is(a->id, b->id) &&
	    is(a->service, b->service);
}

static bool
raise_to_check(const struct node *n, const struct health_check *c, void *arg)
{
	uint64_t	*index = arg;

	(void)n;
	*index = later(*index, c->modify_index);
	return true;
}

uint64_t
row_changed(const struct row_ref *row, const char *list)
{
	uint64_t	index;

	if (row->key != NULL)
		return row->key->modify_index;
	index = row->node->modify_index;
	if (row->check != NULL)
		return later(row->check->modify_index,
		    is(list, SUBSCRIBE_EXTERNAL) ? index : 0);
	if (row->service == NULL)
		return index;
	/* A snapshot does not keep the first of these, only the others. */
	index = later(store_instance_touched(row->service),
	    later(index, row->service->modify_index));
	store_each_instance_check(row->service, raise_to_check, &index);
	return index;
}

static void
stub_init(union stub *stub, enum stream_kind kind,
    const struct row_names *names)
{
	char	*node = (char *)(uintptr_t)names->node;
	char	*id = (char *)(uintptr_t)names->id;
	char	*service = (char *)(uintptr_t)names->service;

	memset(stub, 0, kinds[kind].schema->size);
	if (kind == STREAM_KEYS) {
		stub->key.key = id;
	} else if (kind == STREAM_NODES) {
		stub->node.node = node;
	} else if (kind == STREAM_CHECKS) {
		stub->check.node = node;
		stub->check.check_id = id;
		stub->check.service_name = service;
	} else {
		stub->instance.node.node = node;
		stub->instance.service.id = id;
		stub->instance.service.service = service;
	}
}

/* ---- permissions ---- */

bool
kind_may_read(enum stream_kind kind, const struct acl *acl,
    const struct row_names *names)
{
	union stub	stub;

	stub_init(&stub, kind, names);
	return rows_may_see(acl, kinds[kind].schema, &stub);
}

/*
 * A rule for one service is not enough even for that service's list.  Its rows
 * can spell the name in another case, and a proxy can have any name.
 */
bool
kind_may_read_all(enum stream_kind kind, const struct acl *acl,
    const char *name)
{
	if (kind == STREAM_KEYS)
		return acl_reads_prefix(acl, ACL_KEY, name);
	return acl_reads_prefix(acl, ACL_NODE, "") &&
	    (kind == STREAM_NODES || acl_reads_prefix(acl, ACL_SERVICE, ""));
}

bool
kind_is_filtered(enum stream_kind kind, const struct acl *acl, const char *name)
{
	const char	*accessor = acl_accessor(acl);

	if (str_empty(accessor) || is(accessor, ACL_TOKEN_ANONYMOUS))
		return false;
	if (kind != STREAM_SERVICE && kind != STREAM_MESH)
		return !kind_may_read_all(kind, acl, name);
	return !acl_reads_prefix(acl, ACL_NODE, "") ||
	    !acl_allows(acl, ACL_SERVICE, MAY_READ, name);
}

/* ---- encoding ---- */

static void
put_update(enum subscribe_topic topic, enum update_op op, const void *row,
    struct wbuf *w)
{
	enum stream_kind	kind = STREAM_SERVICE;

	if (topic < TOPIC_ROWS)
		subscribe_put_instance(w, op, row);
	else if (kind_of_topic(topic, &kind))
		subscribe_put_element(w, op, kinds[kind].schema, row);
}

void
kind_put_row(enum subscribe_topic topic, const struct row_ref *row,
    struct wbuf *w)
{
	struct check_service_node	instance = { 0 };

	if (row->key != NULL) {
		put_update(topic, UPDATE_REGISTER, row->key, w);
	} else if (row->check != NULL) {
		put_update(topic, UPDATE_REGISTER, row->check, w);
	} else if (row->service == NULL) {
		put_update(topic, UPDATE_REGISTER, row->node, w);
	} else {
		instance.node = *row->node;
		instance.service = *row->service;
		store_each_instance_check(row->service, checks_add,
		    &instance.checks);
		put_update(topic, UPDATE_REGISTER, &instance, w);
		free(instance.checks.item);
	}
}

void
kind_put_removal(enum subscribe_topic topic, const struct row_names *names,
    struct wbuf *w)
{
	enum stream_kind	kind = STREAM_SERVICE;
	union stub		stub;

	(void)kind_of_topic(topic, &kind);
	stub_init(&stub, kind, names);
	put_update(topic, UPDATE_DEREGISTER, &stub, w);
}
