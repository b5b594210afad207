/* See views_build.h. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/views/views_build.h"
#include "common/base/addr.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/model/external.h"
#include "common/model/service_ports.h"
#include "common/types/departure.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

SCHEMA_DEFINE(node_part, NODE_PART)
SCHEMA_DEFINE(view_node_response, VIEW_NODE_RESPONSE)
SCHEMA_DEFINE(reverse_row, REVERSE_ROW)
SCHEMA_DEFINE(reverse_response, REVERSE_RESPONSE)

static unsigned
health_of(const char *status)
{
	if (strcmp(str_or(status, ""), HEALTH_PASSING) == 0)
		return VIEW_PASSING;
	if (strcmp(str_or(status, ""), HEALTH_WARNING) == 0)
		return VIEW_WARNING;
	return VIEW_CRITICAL;
}

unsigned
view_health(const struct health_check_vec *v)
{
	unsigned	 worst = VIEW_PASSING, h;
	size_t		 i;

	for (i = 0; i < v->n; i++)
		if ((h = health_of(v->item[i].status)) > worst)
			worst = h;
	return worst;
}

/* Did the leader register the node, because gossip had it? */
static bool
was_member(const struct health_check_vec *v)
{
	size_t	i;

	for (i = 0; i < v->n; i++)
		if (strcmp(str_or(v->item[i].check_id, ""), SERF_HEALTH) == 0)
			return true;
	return false;
}

static bool
in_maintenance(const struct health_check_vec *v)
{
	for (size_t i = 0; i < v->n; i++) {
		const char	*id = str_or(v->item[i].check_id, "");

		if (strcmp(id, NODE_MAINTENANCE) == 0 ||
		    strstr(id, SERVICE_MAINTENANCE) == id)
			return true;
	}
	return false;
}

/* A request is a check of the node.  A sidecar follows that of its instance. */
static bool
has_request(const struct node_service *s, const struct health_check_vec *v)
{
	for (size_t i = 0; i < v->n; i++) {
		const char *id = maintenance_request_target(v->item[i].check_id);

		if (id != NULL && (*id == '\0' || str_equal(id, s->id) ||
		    str_equal(id, s->proxy.destination_service_id)))
			return true;
	}
	return false;
}

/* The health of an instance if its node had not failed. */
static unsigned
own_health(const struct health_check_vec *v)
{
	unsigned	 worst = VIEW_PASSING, h;
	size_t		 i;

	for (i = 0; i < v->n; i++)
		if (strcmp(str_or(v->item[i].check_id, ""), SERF_HEALTH) != 0 &&
		    (h = health_of(v->item[i].status)) > worst)
			worst = h;
	return worst;
}

static int
pair_cmp(const void *a, const void *b)
{
	const struct str_pair	*x = a, *y = b;

	return strcmp(x->key, y->key);
}

/*
 * Copies a map and sorts it: servers send maps in any order, and the same
 * content must give the same hash.
 */
static void
map_put(struct strmap *dst, const struct strmap *src)
{
	strmap_copy(dst, src);
	if (dst->n > 1)
		qsort(dst->item, dst->n, sizeof(*dst->item), pair_cmp);
}

static void
put_node(struct view_entry *e, const struct node *n)
{
	str_set(&e->node, n->node);
	str_set(&e->address, n->address);
	map_put(&e->node_tagged, &n->tagged_addresses);
	map_put(&e->node_meta, &n->meta);
}

/* DNS uses the LAN's tagged addresses of a service, by family. */
static void
put_tagged(struct view_entry *e, const struct service_address_map *m)
{
	static const char *const	 used[] = { "lan_ipv4", "lan_ipv6" };
	size_t				 i, j;

	for (i = 0; i < NELEM(used); i++)
		for (j = 0; j < m->n; j++)
			if (strcmp(m->item[j].key, used[i]) == 0)
				strmap_put(&e->service_tagged, used[i],
				    str_or(m->item[j].val.address, ""));
}

static int64_t
weight_of(const struct node_service *s, unsigned health)
{
	switch (health) {
	case VIEW_PASSING:
		return s->weights != NULL ? s->weights->passing : 1;
	case VIEW_WARNING:
		return s->weights != NULL ? s->weights->warning : 1;
	default:
		return 0;
	}
}

static void
put_service(struct view_entry *e, const struct node_service *s)
{

	str_set(&e->service_id, s->id);
	str_set(&e->service_address, s->address);
	e->port = service_ports_default(s->port, &s->ports);
	service_ports_assign(&e->ports, &s->ports);
	strs_copy(&e->tags, &s->tags);
	e->weight = weight_of(s, e->health);
	put_tagged(e, &s->tagged_addresses);
}

/*
 * Marks an instance that can be a last resort.  A sidecar inherits the metadata
 * of its service but not its maintenance, so a service with a kind cannot.
 */
static void
put_resort(struct view_entry *e, const struct node_service *s,
    const struct health_check_vec *v)
{
	bool	node_failed = false;

	if (!str_empty(s->kind) || e->maintenance ||
	    !str_equal(strmap_get(&s->meta, LAST_RESORT_META), "true"))
		return;
	for (size_t i = 0; i < v->n; i++) {
		const char	*id = str_or(v->item[i].check_id, "");

		if (strcmp(id, SERF_HEALTH) == 0 &&
		    str_equal(v->item[i].output, SERF_STOPPED))
			return;
		if (health_of(v->item[i].status) == VIEW_CRITICAL &&
		    (strcmp(id, SERF_HEALTH) == 0 ||
		    strcmp(id, EXTERNAL_NODE_HEALTH) == 0))
			node_failed = true;
	}
	if ((e->resort_weight = weight_of(s, VIEW_PASSING)) < 1)
		e->resort_weight = 1;
	e->node_failed = node_failed;
}

int
view_entry_cmp(const void *a, const void *b)
{
	const struct view_entry	*x = a, *y = b;
	int			 c;

	if ((c = strcmp(str_or(x->node, ""), str_or(y->node, ""))) != 0)
		return c;
	return strcmp(str_or(x->service_id, ""), str_or(y->service_id, ""));
}

void
view_sort(struct msg_view *v)
{
	if (v->entries.n > 1)
		qsort(v->entries.item, v->entries.n, sizeof(*v->entries.item),
		    view_entry_cmp);
}

const struct view_entry *
view_find(const struct msg_view *v, const struct view_entry *e)
{
	return v->entries.n == 0 ? NULL : bsearch(e, v->entries.item,
	    v->entries.n, sizeof(*e), view_entry_cmp);
}

unsigned
view_own_health(const struct view_entry *e)
{
	uint64_t	h = e->own_health > 0 ? e->own_health - 1 : e->health;

	return h < VIEW_CRITICAL ? (unsigned)h : VIEW_CRITICAL;
}

/* What the agent of an instance decides; the copy owns nothing. */
static struct view_entry
own_part(const struct view_entry *e)
{
	struct view_entry	own = {
		.port = e->port, .health = view_own_health(e),
		.weight = e->own_health > 0 ? e->own_weight : e->weight,
		.resort_weight = e->resort_weight, .requested = e->requested
	};

	if (!str_empty(e->service_address))
		own.service_address = e->service_address;
	if (e->tags.n > 0)
		own.tags = e->tags;
	if (e->ports.n > 0)
		own.ports = e->ports;
	return own;
}

bool
view_same_instance(const struct view_entry *a, const struct view_entry *b)
{
	struct view_entry	x, y;

	if (a == NULL || b == NULL)
		return a == b;
	x = own_part(a);
	y = own_part(b);
	return schema_equal(&view_entry_schema, &x, &y);
}

static void
finish(struct msg_view *v)
{
	v->exists = v->entries.n > 0;
	view_sort(v);
}

void
view_instance(const struct node_service *s,
    const struct health_check_vec *checks, struct view_entry *e)
{
	unsigned	own = own_health(checks);

	e->health = view_health(checks);
	e->member = was_member(checks);
	e->maintenance = in_maintenance(checks);
	e->requested = own == VIEW_CRITICAL && has_request(s, checks);
	put_service(e, s);
	put_resort(e, s, checks);
	if (own == e->health)
		return;
	e->own_health = own + 1;
	e->own_weight = weight_of(s, own);
}

void
view_row(const struct check_service_node *n, enum view_kind kind,
    bool with_meta, struct view_entry *e)
{
	put_node(e, &n->node);
	view_instance(&n->service, &n->checks, e);
	if (with_meta)
		map_put(&e->service_meta, &n->service.meta);
	/* Reading a proxy takes permission for its own name as well. */
	if (kind == VIEW_CONNECT || kind == VIEW_INGRESS)
		str_set(&e->service, n->service.service);
}

static void
put_instances(struct msg_view *v, const struct check_service_node_vec *a)
{
	for (size_t i = 0; i < a->n; i++)
		view_row(&a->item[i], VIEW_SERVICE, v->with_meta,
		    VEC_ADD(&v->entries));
}

void
view_service(const struct indexed_check_service_nodes *a, struct msg_view *v)
{
	put_instances(v, &a->nodes);
	finish(v);
}

void
view_query(const struct query_execute_response *a, struct msg_view *v)
{
	put_instances(v, &a->nodes);
	str_set(&v->service, a->service);
	str_set(&v->ttl, a->dns.ttl);
	str_set(&v->answered_by, a->datacenter);
	if (!v->ordered)
		finish(v);
	v->exists = true;	/* even if it finds no instance */
}

void
view_node(const struct node *n, struct msg_view *v)
{
	if (n != NULL && !str_empty(n->node))
		put_node(VEC_ADD(&v->entries), n);
	finish(v);
}

/*
 * Has the node this address?  ip is spelled as by inet_ntop(); the node's own
 * text may spell an IPv6 address otherwise.
 */
static bool
has_address(const struct node *n, const char *ip)
{
	struct sockaddr_storage	 ss;
	uint8_t			 six[16];
	char			 text[ADDR_TEXT_MAX];
	const char		*address = str_or(n->address, "");

	if (strcmp(address, ip) == 0)
		return true;
	return strchr(address, ':') != NULL &&
	    inet_pton(AF_INET6, address, six) == 1 &&
	    addr_from_bytes(six, sizeof(six), 0, &ss) == 0 &&
	    strcmp(addr_ip(&ss, text, sizeof(text)), ip) == 0;
}

void
view_reverse(const struct indexed_nodes *a, const char *ip,
    struct msg_view *v)
{
	size_t	 i;

	for (i = 0; i < a->nodes.n; i++)
		if (has_address(&a->nodes.item[i], ip))
			put_node(VEC_ADD(&v->entries), &a->nodes.item[i]);
	finish(v);
}

void
view_reverse_service(const struct reverse_response *a, struct msg_view *v)
{
	const struct reverse_row	*n;
	struct view_entry		*e;
	size_t				 i;

	for (i = 0; i < a->rows.n; i++) {
		n = &a->rows.item[i];
		e = VEC_ADD(&v->entries);
		str_set(&e->node, n->node);
		str_set(&e->address, n->address);
		str_set(&e->service_id, n->service_id);
		str_set(&e->service, n->service_name);
		str_set(&e->service_address, n->service_address);
	}
	finish(v);
}

void
view_coords(const struct indexed_nodes *nodes,
    const struct indexed_coordinates *coords, struct msg_view *v)
{
	const struct node_coordinate	*c;
	struct view_entry		*e;
	size_t				 i;

	for (i = 0; i < nodes->nodes.n; i++) {
		e = VEC_ADD(&v->entries);
		str_set(&e->node, nodes->nodes.item[i].node);
		str_set(&e->address, nodes->nodes.item[i].address);
	}
	for (i = 0; i < coords->coordinates.n; i++) {
		c = &coords->coordinates.item[i];
		if (str_empty(c->segment))
			schema_copy(&node_coordinate_schema,
			    VEC_ADD(&v->coords), c);
	}
	view_sort(v);
	v->exists = true;
}

/* Plain FNV hashes of similar entries would cancel each other in a sum. */
static uint64_t
hash_of(struct schema *schema, const void *obj)
{
	struct wbuf	 w;
	struct rng	 mixer;

	wb_init(&w, 0);
	schema_encode(schema, obj, &w);
	rng_seed(&mixer, hash_bytes(w.p, w.len, 0));
	wb_free(&w);
	return rng_next(&mixer);
}

uint64_t
view_entry_hash(const struct view_entry *e)
{
	return hash_of(&view_entry_schema, e);
}

uint64_t
view_hash(const struct msg_view *v)
{
	struct msg_view	 flat = *v;
	uint64_t	 sum = 0;

	flat.index = 0;
	if (!v->ordered) {
		memset(&flat.entries, 0, sizeof(flat.entries));
		for (size_t i = 0; i < v->entries.n; i++)
			sum += view_entry_hash(&v->entries.item[i]);
	}
	return sum + hash_of(&msg_view_schema, &flat);
}
