/*
 * The table of the kinds of lists, the keys of their rows, and their requests.
 */
#include <ctype.h>
#include <string.h>

#include "catalogd/agent/mirror/kind.h"
#include "common/base/util.h"
#include "common/model/external.h"
#include "common/types/names.h"

#define BORROW(s)	((char *)(uintptr_t)(s))

static const struct kind kinds[] = {
	[LIST_SERVICE] = { "service", "Health.ServiceNodes", "Nodes",
	    &service_request_schema, &check_service_node_schema, TOPIC_ROWS },
	[LIST_MESH] = { "mesh service", "Health.ServiceNodes", "Nodes",
	    &service_request_schema, &check_service_node_schema, TOPIC_MESH },
	[LIST_KEYS] = { "prefix", "KVS.List", "Entries",
	    &key_request_schema, &dir_entry_schema, TOPIC_KEYS },
	[LIST_CHECKS] = { "checks", "Health.ChecksInState", "HealthChecks",
	    &checks_request_schema, &health_check_schema, TOPIC_CHECKS },
	[LIST_NODES] = { "nodes", "Catalog.ListNodes", "Nodes",
	    &dc_request_schema, &node_schema, TOPIC_NODES },
	[LIST_INGRESS] = { "gateways of", "Health.ServiceNodes", "Nodes",
	    &service_request_schema, &check_service_node_schema, 0 }
};

const struct kind *
kind_get(enum list_kind kind)
{
	return &kinds[kind];
}

bool
kind_has_instances(enum list_kind kind)
{
	return kinds[kind].row == &check_service_node_schema;
}

static void
put_lowercase(struct wbuf *w, const char *name)
{
	for (const char *p = str_or(name, ""); *p != '\0'; p++)
		wb_u8(w, (uint8_t)tolower((unsigned char)*p));
}

static void
put_names(struct wbuf *w, const char *node, const char *id)
{
	put_lowercase(w, node);
	wb_u8(w, 0);
	put_lowercase(w, id);
}

void
kind_put_key(enum list_kind kind, const union kind_row *row, struct wbuf *w)
{
	if (kind_has_instances(kind))
		put_names(w, row->instance.node.node, row->instance.service.id);
	else if (kind == LIST_CHECKS)
		put_names(w, row->check.node, row->check.check_id);
	else if (kind == LIST_NODES)
		put_lowercase(w, row->node.node);
	else
		wb_str(w, str_or(row->entry.key, ""));
}

#define COMMON_FIELDS(query, o)						\
	.datacenter = BORROW((query)->datacenter),			\
	.token = BORROW((o)->token), .filter = BORROW((o)->filter),	\
	.min_query_index = (o)->min_query_index,			\
	.history_id = (o)->history_id, .acl_version = (o)->acl_version,	\
	.max_query_time = (o)->max_query_time,				\
	.stale_if_error = (o)->stale_if_error,				\
	.allow_stale = (o)->allow_stale, .use_cache = (o)->use_cache,	\
	.require_consistent = (o)->require_consistent

static void
borrow_conditions(struct service_request *to,
    const struct service_request *from)
{
	to->node_meta_filters = from->node_meta_filters;
	to->service_tag = from->service_tag;
	to->service_tags = from->service_tags;
	to->tag_filter = from->tag_filter;
}

void
kind_request(const struct list_query *q, const struct kind_options *o,
    union kind_request *req)
{
	static char		key[] = EXTERNAL_NODE_META, yes[] = "true";
	static struct str_pair	external = { key, yes };
	struct strmap		meta = { 0 };

	if (q->external)
		meta = (struct strmap){ &external, 1, true };
	if (kind_has_instances(q->kind)) {
		req->service = (struct service_request){ COMMON_FIELDS(q, o),
		    .service_name = BORROW(q->name),
		    .connect = q->kind == LIST_MESH,
		    .ingress = q->kind == LIST_INGRESS };
		if (o->instances != NULL)
			borrow_conditions(&req->service, o->instances);
	} else if (q->kind == LIST_CHECKS) {
		req->checks = (struct checks_request){ COMMON_FIELDS(q, o),
		    .state = BORROW(q->external ? SUBSCRIBE_ANY : q->name),
		    .node_meta_filters = meta };
	} else if (q->kind == LIST_NODES) {
		req->nodes = (struct dc_request){ COMMON_FIELDS(q, o),
		    .node_meta_filters = meta };
	} else {
		req->keys = (struct key_request){ COMMON_FIELDS(q, o),
		    .key = BORROW(q->name) };
	}
}

#define TAKE_FIELDS(query, o, req) do {					\
	(query)->datacenter = (req)->datacenter;			\
	(query)->token = (req)->token;					\
	*(o) = (struct kind_options){					\
		.token = (req)->token, .filter = (req)->filter,		\
		.min_query_index = (req)->min_query_index,		\
		.history_id = (req)->history_id,			\
		.acl_version = (req)->acl_version,			\
		.max_query_time = (req)->max_query_time,		\
		.stale_if_error = (req)->stale_if_error,		\
		.allow_stale = (req)->allow_stale,			\
		.use_cache = (req)->use_cache				\
	};								\
} while (0)

static void
take_fields(const union kind_request *req, struct list_query *q,
    struct kind_options *o)
{
	if (q->kind == LIST_SERVICE) {
		TAKE_FIELDS(q, o, &req->service);
		o->instances = &req->service;
		q->name = req->service.service_name;
		q->kind = req->service.connect ? LIST_MESH : LIST_SERVICE;
	} else if (q->kind == LIST_CHECKS) {
		TAKE_FIELDS(q, o, &req->checks);
		q->name = req->checks.state;
	} else if (q->kind == LIST_NODES)
		TAKE_FIELDS(q, o, &req->nodes);
	else {
		TAKE_FIELDS(q, o, &req->keys);
		o->filter = NULL;
		q->name = req->keys.key;
	}
}

/* The request is built again, so that one with any other field is refused. */
bool
kind_parse(const char *method, const uint8_t *body, size_t len,
    union kind_request *req, struct list_query *q, struct kind_options *o)
{
	union kind_request	 known;
	struct schema		*schema;
	size_t			 i = 0;

	while (i < NELEM(kinds) && strcmp(method, kinds[i].method) != 0)
		i++;
	if (i == NELEM(kinds))
		return false;
	schema = kinds[i].request;
	if (schema_decode_all(schema, body, len, req, NULL) == -1)
		return false;
	*q = (struct list_query){ .kind = (enum list_kind)i };
	take_fields(req, q, o);
	kind_request(q, o, &known);
	if (schema_equal(schema, req, &known))
		return true;
	schema_clear(schema, req);
	return false;
}

const char *
kind_topic_key(const struct list_query *q)
{
	static const char *const states[] = {
		SUBSCRIBE_ANY, HEALTH_PASSING, HEALTH_WARNING, HEALTH_CRITICAL
	};
	const char	*name = str_or(q->name, "");

	if (q->kind == LIST_INGRESS)
		return NULL;
	if (q->external)
		return SUBSCRIBE_EXTERNAL;
	if (q->kind != LIST_CHECKS)
		return q->kind == LIST_NODES ? "" : name;
	for (size_t i = 0; i < NELEM(states); i++)
		if (strcmp(name, states[i]) == 0)
			return name;
	return NULL;
}
