/*
 * Puts and removes rows, and raises the indexes that this concerns.  A row that
 * would be the same keeps its ModifyIndex, and nobody is woken.
 */
#include <bsd/string.h>

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_use.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/types/departure.h"
#include "common/types/names.h"

/* Frees the contents of a row, unless they belong to another store. */
static void
row_clear(struct schema *schema, void *contents, bool *borrowed)
{
	if (!*borrowed)
		schema_clear(schema, contents);
	*borrowed = false;
}

/* ---- nodes ---- */

static void
node_touch_id(const struct node_row *n, struct changes *ch)
{
	char prefix[NODE_ID_LONG + 1];

	(void)strlcpy(prefix, n->n.id, sizeof(prefix));
	changes_add(ch, WATCH_NODE_ID, prefix);
	prefix[NODE_ID_SHORT] = '\0';
	changes_add(ch, WATCH_NODE_ID, prefix);
}

static void
node_link_id(struct store *s, struct node_row *n, struct changes *ch)
{
	if (str_empty(n->n.id))
		return;
	RB_INSERT(node_id_tree, &s->node_ids, n);
	node_touch_id(n, ch);
}

static void
node_unlink_id(struct store *s, struct node_row *n, struct changes *ch)
{
	if (str_empty(n->n.id))
		return;
	RB_REMOVE(node_id_tree, &s->node_ids, n);
	node_touch_id(n, ch);
}

static struct node_row *
node_insert(struct store *s, struct node *src, struct changes *ch)
{
	struct node_row *n;

	n = xcalloc(1, sizeof(*n));
	RB_INIT(&n->services);
	RB_INIT(&n->checks);
	RB_INIT(&n->own_checks);
	RB_INIT(&n->followers);
	SLIST_INIT(&n->coords);
	n->n = *src;
	RB_INSERT(node_tree, &s->nodes, n);
	s->nnodes++;
	changes_name(ch, VIEW_NODE, n->n.node, true);
	return n;
}

/*
 * Reports a node's change to the watchers of its instances.  Once for each log
 * entry is enough, because instances that the entry adds report themselves.
 */
static void
node_report_instances(struct node_row *n, struct changes *ch)
{
	struct service_row *svc;

	RB_FOREACH(svc, service_tree, &n->services) {
		changes_add(ch, WATCH_INSTANCES, svc->set->name);
		terms_touch(&svc->terms, WATCH_TERM_ROWS, ch);
	}
}

/* Reports a node before it changes, and its instances if it is respelled. */
static void
node_report_old(struct node_row *n, const struct node *next, struct changes *ch)
{
	struct service_row *svc;

	changes_row(ch, (struct row_ref){ .node = &n->n });
	if (strcmp(str_or(next->node, ""), str_or(n->n.node, "")) != 0)
		RB_FOREACH(svc, service_tree, &n->services)
			changes_instance(ch, svc);
}

static void
node_move_instances(struct store *s, struct node_row *n, struct changes *ch)
{
	struct service_row *svc;

	RB_FOREACH(svc, service_tree, &n->services)
		terms_set_address(s, svc, ch);
}

/*
 * A transaction can change one node many times.  The first change has reported
 * all of its rows as they were, so only their final state is still needed.
 */
void
nodes_settle(struct store *s, struct changes *ch)
{
	struct service_row *svc;
	struct node_row *n;

	for (size_t i = 0; i < ch->unsettled.n; i++) {
		n = node_find(s, ch->unsettled.item[i]);
		if (n == NULL || !n->unsettled)
			continue;
		n->unsettled = false;
		changes_row(ch, (struct row_ref){ .node = &n->n });
		RB_FOREACH(svc, service_tree, &n->services)
			changes_instance(ch, svc);
		node_move_instances(s, n, ch);
	}
}

/*
 * A source with indexes, from a snapshot, keeps them.  Else a new row is
 * created at `index`, and a changed one keeps its creation.
 */
struct node_row *
node_put(struct store *s, uint64_t index, struct node *src,
    struct changes *ch)
{
	struct node_row *n;
	bool flips = false;	/* it becomes external, or ceases to be */
	bool moves = false, again = false;

	n = node_find(s, src->node);
	if (n == NULL) {
		if (src->create_index == 0)
			src->create_index = index;
		src->modify_index = index;
		n = node_insert(s, src, ch);
	} else {
		if (src->create_index == 0)
			src->create_index = n->n.create_index;
		src->modify_index = n->n.modify_index;
		if (schema_equal(&node_schema, src, &n->n)) {
			schema_clear(&node_schema, src);
			return n;
		}
		src->modify_index = index;
		again = index == s->applied && n->n.modify_index == index &&
		    !ch->unwatched;
		moves = strcmp(str_or(src->address, ""),
		    str_or(n->n.address, "")) != 0;
		if (!again)
			node_report_old(n, src, ch);
		node_unlink_id(s, n, ch);
		flips = store_use_is_external(src) !=
		    store_use_is_external(&n->n);
		use_node(s, n, flips, USE_RELEASE);
		/*
		 * The names differ at most in case, so the tree keeps its
		 * order.
		 */
		row_clear(&node_schema, &n->n, &n->borrowed);
		n->n = *src;
	}
	memset(src, 0, sizeof(*src));
	use_node(s, n, flips, USE_CHARGE);
	node_link_id(s, n, ch);
	terms_set_node(s, n, ch);
	s->index.nodes = index;
	changes_add(ch, WATCH_NODES, "");
	changes_add(ch, WATCH_NODE, n->n.node);
	node_touch_services(s, n, index, ch);
	if (again) {
		n->unsettled = true;
		strs_add(&ch->unsettled, n->n.node);
		return n;
	}
	changes_row(ch, (struct row_ref){ .node = &n->n });
	node_report_instances(n, ch);
	if (moves)
		node_move_instances(s, n, ch);
	return n;
}

static void
coords_remove(struct store *s, uint64_t index, struct node_row *n,
    struct changes *ch)
{
	struct coord_row *c;

	if (SLIST_EMPTY(&n->coords))
		return;
	while ((c = SLIST_FIRST(&n->coords)) != NULL) {
		SLIST_REMOVE_HEAD(&n->coords, entry);
		schema_clear(&coordinate_schema, &c->coord);
		free(c->segment);
		free(c);
	}
	s->index.coordinates = index;
	changes_add(ch, WATCH_COORDINATES, "");
	changes_add(ch, WATCH_NODE_COORDINATES, n->n.node);
}

void
node_remove(struct store *s, uint64_t index, struct node_row *n,
    struct changes *ch)
{
	struct service_row *svc;
	struct check_row *c;

	changes_row(ch, (struct row_ref){ .node = &n->n });
	history_node_gone(s, index, n, ch);
	use_detach(n->service_use);
	use_detach(n->check_use);
	use_detach(n->session_use);
	s->history.within++;
	while ((svc = RB_MIN(service_tree, &n->services)) != NULL)
		service_remove(s, index, svc, ch);
	while ((c = RB_MIN(check_tree, &n->checks)) != NULL)
		check_remove(s, index, c, ch);
	s->history.within--;
	coords_remove(s, index, n, ch);
	sessions_end(s, index, n->n.node, NULL, ch);
	node_unlink_id(s, n, ch);
	terms_drop(s, &n->terms, ch);
	use_node(s, n, false, USE_RELEASE);
	RB_REMOVE(node_tree, &s->nodes, n);
	s->nnodes--;
	s->index.nodes = index;
	changes_add(ch, WATCH_NODES, "");
	changes_add(ch, WATCH_NODE, n->n.node);
	changes_name(ch, VIEW_NODE, n->n.node, false);
	row_clear(&node_schema, &n->n, &n->borrowed);
	free(n);
}

/* ---- services ---- */

static struct named_index *
kind_index(struct store *s, const char *kind)
{
	struct named_index *x;
	char *name;

	if (str_empty(kind))
		return named_get(s, "service_kind.typical");
	xasprintf(&name, "service_kind.%s", kind);
	x = named_get(s, name);
	free(name);
	return x;
}

static void
set_join(struct store *s, struct service_row *svc, struct changes *ch)
{
	struct service_set *set;

	set = set_find(s, svc->s.service);
	if (set == NULL) {
		set = xcalloc(1, sizeof(*set));
		set->name = xstrdup(str_or(svc->s.service, ""));
		RB_INIT(&set->rows);
		RB_INIT(&set->spellings);
		RB_INSERT(set_tree, &s->sets, set);
		s->nsets++;
	}
	spelling_add(set, svc->s.service, ch);
	svc->set = set;
	set->count++;
	RB_INSERT(instance_tree, &set->rows, svc);
}

/*
 * Takes an instance out of its set.  With the last one the name vanishes, and
 * index.gone says when.
 */
static void
set_part(struct store *s, uint64_t index, struct service_row *svc,
    struct changes *ch)
{
	struct service_set *set = svc->set;

	service_touch(svc, index, ch);
	changes_add(ch, WATCH_INSTANCES, set->name);
	RB_REMOVE(instance_tree, &set->rows, svc);
	spelling_remove(set, svc->s.service, ch);
	set->count--;
	svc->set = NULL;
	if (!RB_EMPTY(&set->rows))
		return;
	s->index.gone = index;
	RB_REMOVE(set_tree, &s->sets, set);
	s->nsets--;
	free(set->name);
	free(set);
}

/* An instance has a new name: so have its checks, whose watchers are told. */
static void
set_touch_checks(struct store *s, uint64_t index,
    const struct service_row *svc, struct changes *ch)
{
	if (RB_EMPTY(&svc->checks))
		return;
	s->index.checks = index;
	changes_add(ch, WATCH_SERVICE_CHECKS, svc->set->name);
}

/*
 * Is an instance unchanged?  `sidecar` is the agent's own note, not part of it.
 */
static bool
service_same(struct node_service *src, const struct node_service *old)
{
	bool same, sidecar = src->sidecar;

	src->modify_index = old->modify_index;
	src->sidecar = old->sidecar;
	same = schema_equal(&node_service_schema, src, old);
	src->sidecar = sidecar;
	return same;
}

struct service_row *
service_put(struct store *s, uint64_t index, struct node_row *n,
    struct node_service *src, struct changes *ch)
{
	struct service_row *svc;
	bool came;

	/* Consul's log has weights of 0 where a transaction omits them. */
	if (src->weights == NULL ||
	    (s->import != NULL && src->weights->passing < 1)) {
		free(src->weights);
		src->weights = xcalloc(1, sizeof(*src->weights));
		src->weights->passing = src->weights->warning = 1;
	}
	/* Consul's backups have no Port beside Ports. */
	src->port = service_ports_default(src->port, &src->ports);
	virtual_tag(s, index, src, ch);
	svc = service_find(n, src->id);
	came = svc == NULL;
	if (svc == NULL) {
		svc = xcalloc(1, sizeof(*svc));
		RB_INIT(&svc->checks);
		svc->node = n;
		svc->s = *src;
		if (svc->s.create_index == 0)
			svc->s.create_index = index;
		RB_INSERT(service_tree, &n->services, svc);
		s->nservices++;
		set_join(s, svc, ch);
	} else {
		if (src->create_index == 0)
			src->create_index = svc->s.create_index;
		if (service_same(src, &svc->s)) {
			schema_clear(&node_service_schema, src);
			return svc;
		}
		/* A proxy may be about to leave its destination. */
		changes_instance(ch, svc);
		use_service(svc, USE_RELEASE);
		virtual_count(s, &svc->s, false);
		if (strcasecmp(str_or(src->service, ""), svc->set->name) != 0) {
			history_service(s, index, svc, false, ch);
			came = true;
			set_touch_checks(s, index, svc, ch);
			set_part(s, index, svc, ch);
			row_clear(&node_service_schema, &svc->s,
			    &svc->borrowed);
			svc->s = *src;
			set_join(s, svc, ch);
			set_touch_checks(s, index, svc, ch);
		} else {
			history_tags(s, index, svc, &src->tags, ch);
			spelling_add(svc->set, src->service, ch);
			spelling_remove(svc->set, svc->s.service, ch);
			row_clear(&node_service_schema, &svc->s,
			    &svc->borrowed);
			svc->s = *src;
		}
	}
	memset(src, 0, sizeof(*src));
	svc->s.modify_index = index;
	use_service(svc, USE_CHARGE);
	virtual_count(s, &svc->s, true);
	svc->kind = kind_index(s, svc->s.kind);
	s->index.services = index;
	terms_set_service(s, svc, ch);
	terms_touch(&n->terms, WATCH_TERM_SERVICES, ch);
	service_touch(svc, index, ch);
	changes_add(ch, WATCH_INSTANCES, svc->set->name);
	changes_add(ch, WATCH_SERVICES, "");
	changes_add(ch, WATCH_NODE, n->n.node);
	if (came)
		history_service(s, index, svc, true, ch);
	return svc;
}

void
service_remove(struct store *s, uint64_t index, struct service_row *svc,
    struct changes *ch)
{
	struct node_row *n = svc->node;
	struct check_row *c;

	history_service(s, index, svc, false, ch);
	s->history.within++;
	while ((c = RB_MIN(check_group, &svc->checks)) != NULL)
		check_remove(s, index, c, ch);
	s->history.within--;
	set_part(s, index, svc, ch);
	terms_drop(s, &svc->terms, ch);
	terms_touch(&n->terms, WATCH_TERM_SERVICES, ch);
	use_service(svc, USE_RELEASE);
	virtual_count(s, &svc->s, false);
	shared_unlink_service(s, svc);
	RB_REMOVE(service_tree, &n->services, svc);
	s->nservices--;
	/* Consul's checks have a new index, too, even if it had none. */
	s->index.services = s->index.checks = index;
	changes_add(ch, WATCH_SERVICES, "");
	changes_add(ch, WATCH_NODE, n->n.node);
	row_clear(&node_service_schema, &svc->s, &svc->borrowed);
	free(svc);
}

/* ---- checks ---- */

static struct check_group *
group_of(struct check_row *c)
{
	return c->service != NULL ? &c->service->checks : &c->node->own_checks;
}

static void
changes_check(struct changes *ch, const struct check_row *c)
{
	struct row_ref row = { .node = &c->node->n, .check = &c->c };

	changes_row(ch, row);
}

/* A reverse lookup can omit a stopped node, so it must notice that mark. */
static void
touch_if_stopped(const struct check_row *c, struct changes *ch)
{
	if (c->service == NULL && str_equal(c->c.output, SERF_STOPPED))
		terms_touch(&c->node->terms, WATCH_TERM_ROWS, ch);
}

static void
check_touch(struct store *s, uint64_t index, struct check_row *c,
    struct changes *ch)
{
	s->index.checks = index;
	changes_check(ch, c);
	changes_add(ch, WATCH_CHECKS, "");
	changes_add(ch, WATCH_STATE, str_or(c->c.status, ""));
	changes_add(ch, WATCH_NODE_CHECKS, c->node->n.node);
	terms_touch(&c->node->terms, WATCH_TERM_HEALTH, ch);
	touch_if_stopped(c, ch);
	if (c->service != NULL) {
		service_touch(c->service, index, ch);
		changes_add(ch, WATCH_SERVICE_CHECKS, c->service->set->name);
	} else {
		node_touch_services(s, c->node, index, ch);
	}
}

/* Is a check unchanged?  Its type is the agent's own note: rpc.md 7.3. */
static bool
check_same(struct health_check *src, const struct health_check *old)
{
	char *type = src->type;
	bool same;

	src->modify_index = old->modify_index;
	src->type = old->type;
	same = schema_equal(&health_check_schema, src, old);
	src->type = type;
	return same;
}

void
check_put(struct store *s, uint64_t index, struct node_row *n,
    struct service_row *svc, struct health_check *src, struct changes *ch)
{
	struct check_row *c;
	char *was = NULL;

	/* A critical check ends sessions, even if it was critical before. */
	if (strcmp(str_or(src->status, ""), HEALTH_CRITICAL) == 0)
		sessions_end(s, index, n->n.node, str_or(src->check_id, ""),
		    ch);
	c = check_find(n, src->check_id);
	if (c == NULL) {
		c = xcalloc(1, sizeof(*c));
		c->node = n;
		c->c = *src;
		if (c->c.create_index == 0)
			c->c.create_index = index;
		RB_INSERT(check_tree, &n->checks, c);
		s->nchecks++;
	} else {
		if (src->create_index == 0)
			src->create_index = c->c.create_index;
		if (check_same(src, &c->c)) {
			schema_clear(&health_check_schema, src);
			return;
		}
		/*
		 * The check may have been another service's, which has changed,
		 * too.
		 */
		if (c->service != svc)
			check_touch(s, index, c, ch);
		changes_check(ch, c);
		changes_add(ch, WATCH_STATE, str_or(c->c.status, ""));
		touch_if_stopped(c, ch);
		RB_REMOVE(check_group, group_of(c), c);
		follower_unlink(c);
		use_check(s, c, USE_RELEASE);
		if (c->service != svc)
			shared_unlink_check(s, c, ch);
		was = c->borrowed ? xstrdup(c->c.status) : c->c.status;
		c->c.status = NULL;
		row_clear(&health_check_schema, &c->c, &c->borrowed);
		c->c = *src;
	}
	memset(src, 0, sizeof(*src));
	c->c.modify_index = index;
	c->service = svc;
	use_check(s, c, USE_CHARGE);
	RB_INSERT(check_group, group_of(c), c);
	follower_link(c);
	check_touch(s, index, c, ch);
	if (was == NULL || strcmp(was, str_or(c->c.status, "")) != 0) {
		terms_set_check(s, c);
		history_check(s, index, c, was, str_or(c->c.status, ""), ch);
	} else
		history_check_output(s, index, c, ch);
	free(was);
}

void
check_remove(struct store *s, uint64_t index, struct check_row *c,
    struct changes *ch)
{
	history_check(s, index, c, str_or(c->c.status, ""), NULL, ch);
	sessions_end(s, index, c->node->n.node, str_or(c->c.check_id, ""), ch);
	check_touch(s, index, c, ch);
	RB_REMOVE(check_group, group_of(c), c);
	RB_REMOVE(check_tree, &c->node->checks, c);
	follower_unlink(c);
	terms_drop(s, &c->terms, ch);
	use_check(s, c, USE_RELEASE);
	shared_unlink_check(s, c, ch);
	s->nchecks--;
	row_clear(&health_check_schema, &c->c, &c->borrowed);
	free(c);
}

/* ---- coordinates ---- */

bool
coordinate_finite(const struct coordinate *c)
{
	size_t i;

	for (i = 0; i < c->vec.n; i++)
		if (!isfinite(c->vec.item[i]))
			return false;
	return isfinite(c->error) && isfinite(c->adjustment) &&
	    isfinite(c->height);
}

bool
coordinate_put(struct store *s, uint64_t index, const char *node,
    const char *segment, const struct coordinate *src, struct changes *ch)
{
	struct node_row *n;
	struct coord_row *c, *before = NULL;

	if (!coordinate_finite(src) || (n = node_find(s, node)) == NULL)
		return false;
	segment = str_or(segment, "");
	SLIST_FOREACH(c, &n->coords, entry) {
		if (strcmp(c->segment, segment) >= 0)
			break;
		before = c;
	}
	if (c == NULL || strcmp(c->segment, segment) != 0) {
		c = xcalloc(1, sizeof(*c));
		c->segment = xstrdup(segment);
		if (before != NULL)
			SLIST_INSERT_AFTER(before, c, entry);
		else
			SLIST_INSERT_HEAD(&n->coords, c, entry);
	}
	schema_clear(&coordinate_schema, &c->coord);
	schema_copy(&coordinate_schema, &c->coord, src);
	s->index.coordinates = index;
	changes_add(ch, WATCH_COORDINATES, "");
	changes_add(ch, WATCH_NODE_COORDINATES, n->n.node);
	return true;
}
