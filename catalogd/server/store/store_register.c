/*
 * The rules of registration (rpc.md 5.3) when an entry is applied.  What needs
 * no store was checked before the entry was made; here is what depends on the
 * rows.  All of it is checked before the first row changes, so that an entry is
 * carried out wholly or not at all.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "common/types/names.h"

/* What a request will do, found out before anything changes. */
struct plan {
	struct node_row	*target;	/* the row of the request's name */
	struct node_row	*renamed;	/* its ID moves to target: removed */
	bool		 write_node;
};

/* Gossip knows it as alive.  Of nodes that no agent has, it knows nothing. */
static bool
is_alive(const struct node_row *n)
{
	const struct check_row *c;

	c = check_find(n, SERF_HEALTH);
	return c != NULL && strcmp(str_or(c->c.status, ""),
	    HEALTH_CRITICAL) != 0;
}

/*
 * Is the name taken by another node?  Not if that one is dead or nobody's agent,
 * or has no ID yet and is adopted by a node that is new.
 */
static bool
name_taken(const struct register_request *req, const struct node_row *holder,
    bool may_adopt, char **error)
{
	if (holder == NULL ||
	    strcasecmp(str_or(holder->n.id, ""), str_or(req->id, "")) == 0 ||
	    !is_alive(holder) ||
	    (may_adopt && str_empty(holder->n.id)))
		return false;
	xasprintf(error, "failed inserting node: Error while renaming Node ID: "
	    "\"%s\": Node name %s " ERR_NAME_RESERVED " %s with name %s (%s)",
	    str_or(req->id, ""), str_or(req->node, ""),
	    str_or(holder->n.id, ""), str_or(holder->n.node, ""),
	    str_or(holder->n.address, ""));
	return true;
}

static bool
locality_differs(const struct locality *a, const struct locality *b)
{
	return a == NULL || b == NULL ? a != b :
	    !schema_equal(&locality_schema, a, b);
}

static bool
node_differs(const struct register_request *req, const struct node *n)
{
	return strcmp(str_or(req->id, ""), str_or(n->id, "")) != 0 ||
	    strcasecmp(str_or(req->node, ""), str_or(n->node, "")) != 0 ||
	    strcmp(str_or(req->address, ""), str_or(n->address, "")) != 0 ||
	    strcmp(str_or(req->datacenter, ""),
	    str_or(n->datacenter, "")) != 0 ||
	    !strmap_equal(&req->tagged_addresses, &n->tagged_addresses) ||
	    !strmap_equal(&req->node_meta, &n->meta) ||
	    locality_differs(req->locality, n->locality);
}

static bool
writes_node(const struct register_request *req, const struct node_row *target)
{
	return target == NULL ||
	    (!req->skip_node_update && node_differs(req, &target->n));
}

bool
store_register_writes_node(const struct store *s,
    const struct register_request *req)
{
	return writes_node(req, node_find(s, req->node));
}

static bool
plan_node(const struct store *s, const struct register_request *req,
    struct plan *p, char **error)
{
	struct node_row *known;

	memset(p, 0, sizeof(*p));
	p->target = node_find(s, req->node);
	if (!writes_node(req, p->target))
		return true;
	p->write_node = true;
	if (str_empty(req->id))
		return true;
	known = node_find_id(s, req->id);
	if (known == NULL)
		return !name_taken(req, p->target, true, error);
	if (strcmp(str_or(known->n.node, ""), str_or(req->node, "")) == 0)
		return true;
	if (name_taken(req, p->target, false, error))
		return false;
	p->renamed = known;
	if (p->target == known)
		p->target = NULL;
	return true;
}

static bool
plan_checks(const struct register_request *req, const struct plan *p,
    char **error)
{
	const struct health_check *c;
	size_t i;

	for (i = 0; i < req->checks.n; i++) {
		progress();
		c = &req->checks.item[i];
		if (strcmp(str_or(c->node, ""), str_or(req->node, "")) != 0) {
			xasprintf(error, "check node \"%s\" does not match "
			    "node \"%s\"", str_or(c->node, ""),
			    str_or(req->node, ""));
			return false;
		}
		if (!str_empty(c->service_id) &&
		    (req->service == NULL || strcasecmp(c->service_id,
		    str_or(req->service->id, "")) != 0) &&
		    (p->target == NULL ||
		    service_find(p->target, c->service_id) == NULL)) {
			xasprintf(error, "failed inserting check: Missing "
			    "service registration on node \"%s\"",
			    str_or(req->node, ""));
			return false;
		}
		if (str_empty(c->check_id)) {
			xasprintf(error, "failed inserting check: failed "
			    "inserting check: object missing primary index "
			    "on node \"%s\"", str_or(req->node, ""));
			return false;
		}
	}
	return true;
}

/*
 * Moves the node part out of the request.  Its unknown fields stay: they may be
 * options of the request, or have the name of a field of the node.
 */
static void
take_node(struct register_request *req, struct node *n)
{
	memset(n, 0, sizeof(*n));
	n->id = req->id;
	n->address = req->address;
	n->datacenter = req->datacenter;
	n->tagged_addresses = req->tagged_addresses;
	n->meta = req->node_meta;
	n->locality = req->locality;
	req->locality = NULL;
	n->node = xstrdup(str_or(req->node, ""));
	req->id = req->address = req->datacenter = NULL;
	memset(&req->tagged_addresses, 0, sizeof(req->tagged_addresses));
	memset(&req->node_meta, 0, sizeof(req->node_meta));
}

static void
write_node(struct store *s, uint64_t index, struct register_request *req,
    struct plan *p, struct changes *ch)
{
	struct node_row *known;
	struct node n;

	take_node(req, &n);
	if (p->renamed != NULL) {
		n.create_index = p->renamed->n.create_index;
		node_remove(s, index, p->renamed, ch);
	}
	/* The node takes over a dead node's name, and its old row goes. */
	known = node_find_id(s, n.id);
	if (known != NULL && known != p->target)
		node_remove(s, index, known, ch);
	p->target = node_put(s, index, &n, ch);
}

/*
 * Copies the service's name and tags into a check when it is written.  They
 * stay as they were then, so this is not done for the rows of a snapshot.
 */
static void
take_service(const struct service_row *svc, struct health_check *c)
{
	str_set(&c->service_name, svc->s.service);
	strs_clear(&c->service_tags);
	strs_copy(&c->service_tags, &svc->s.tags);
}

/* The service of a check, mostly the one that was registered with it; or NULL. */
static struct service_row *
service_of(const struct health_check *c, const struct node_row *n,
    struct service_row *registered)
{
	if (str_empty(c->service_id))
		return NULL;
	return registered != NULL && strcasecmp(c->service_id,
	    registered->s.id) == 0 ? registered :
	    service_find(n, c->service_id);
}

void
apply_register(struct store *s, uint64_t index, struct register_request *req,
    struct store_answer *a, struct changes *ch)
{
	struct service_row *registered = NULL, *svc;
	struct health_check *c;
	struct plan p;
	size_t i;

	/* Entries of Consul's own leader have one by itself. */
	if ((c = req->check) != NULL) {
		req->check = NULL;
		*(struct health_check *)VEC_ADD(&req->checks) = *c;
		free(c);
	}
	if (str_empty(req->node)) {
		a->error = xstrdup("failed inserting node: Must provide node");
		return;
	}
	if (req->service != NULL && (str_empty(req->service->id) ||
	    str_empty(req->service->service))) {
		a->error = xstrdup("failed inserting service: "
		    "Must provide service name with ID");
		return;
	}
	if (!plan_node(s, req, &p, &a->error) ||
	    !plan_checks(req, &p, &a->error))
		return;
	if (p.write_node)
		write_node(s, index, req, &p, ch);
	if (req->service != NULL) {
		req->service->create_index = 0;
		registered = service_put(s, index, p.target, req->service, ch);
	}
	for (i = 0; i < req->checks.n; i++) {
		c = &req->checks.item[i];
		c->create_index = 0;
		if (str_empty(c->status))
			str_set(&c->status, HEALTH_CRITICAL);
		if ((svc = service_of(c, p.target, registered)) != NULL)
			take_service(svc, c);
		check_put(s, index, p.target, svc, c, ch);
	}
}

void
apply_deregister(struct store *s, uint64_t index,
    const struct deregister_request *req, struct store_answer *a,
    struct changes *ch)
{
	struct service_row *svc;
	struct check_row *c;
	struct node_row *n;

	(void)a;
	if ((n = node_find(s, req->node)) == NULL)
		return;
	if (!str_empty(req->service_id)) {
		if ((svc = service_find(n, req->service_id)) != NULL)
			service_remove(s, index, svc, ch);
	} else if (!str_empty(req->check_id)) {
		if ((c = check_find(n, req->check_id)) != NULL)
			check_remove(s, index, c, ch);
	} else {
		node_remove(s, index, n, ch);
	}
}
