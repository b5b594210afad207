/*
 * What of an answer a token may not read.
 *
 * Answers are made of rows that the store lends.  Those that may not be read are
 * put behind the others, and their list is cut there while it is encoded.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_spelling.h"
#include "common/acl/mesh_rule.h"
#include "common/entries/config_entry.h"
#include "common/model/query_template.h"
#include "common/schema/walk.h"
#include "common/types/intention.h"
#include "common/types/key_history.h"

/* What a cut list, or a pointer that was taken out, is to be again. */
struct row_cut {
	struct any_vec	*list;
	size_t		 was;
	void		**ptr;
	void		*had;
};

typedef bool see_fn(const struct acl *, const void *row);

static bool
see_name(const struct acl *acl, enum acl_resource resource, const char *name)
{
	return acl_allows(acl, resource, MAY_READ, str_or(name, ""));
}

/* A check of a node itself has no service, which everybody may read. */
static bool
see_service_name(const struct acl *acl, const char *name)
{
	return str_empty(name) || see_name(acl, ACL_SERVICE, name);
}

static bool
see_node(const struct acl *acl, const void *row)
{
	const struct node *n = row;

	return see_name(acl, ACL_NODE, n->node);
}

static bool
see_service(const struct acl *acl, const void *row)
{
	const struct node_service *s = row;

	return see_service_name(acl, s->service);
}

static bool
see_named_service(const struct acl *acl, const void *row)
{
	const struct service_name *s = row;

	return see_service_name(acl, s->name);
}

static bool
see_gateway_service(const struct acl *acl, const void *row)
{
	const struct gateway_service *s = row;

	return see_named_service(acl, &s->service);
}

static bool
see_service_node(const struct acl *acl, const void *row)
{
	const struct service_node *s = row;

	return see_name(acl, ACL_NODE, s->node) &&
	    see_service_name(acl, s->service_name);
}

static bool
see_instance(const struct acl *acl, const void *row)
{
	const struct check_service_node *s = row;

	return see_name(acl, ACL_NODE, s->node.node) &&
	    see_service_name(acl, s->service.service);
}

static bool
see_check(const struct acl *acl, const void *row)
{
	const struct health_check *c = row;

	return see_name(acl, ACL_NODE, c->node) &&
	    see_service_name(acl, c->service_name);
}

static bool
see_info(const struct acl *acl, const void *row)
{
	const struct node_info *n = row;

	return see_name(acl, ACL_NODE, n->node);
}

static bool
see_coordinate(const struct acl *acl, const void *row)
{
	const struct node_coordinate *c = row;

	return see_name(acl, ACL_NODE, c->node);
}

static bool
see_session(const struct acl *acl, const void *row)
{
	const struct session *x = row;

	return see_name(acl, ACL_SESSION, x->node);
}

static bool
see_key(const struct acl *acl, const void *row)
{
	const struct dir_entry *e = row;

	return see_name(acl, ACL_KEY, e->key);
}

/* A query without a name is seen in lists by nobody but administrators. */
static bool
see_query(const struct acl *acl, const void *row)
{
	const struct prepared_query *q = row;

	return (!str_empty(q->name) || template_is(q)) &&
	    see_name(acl, ACL_QUERY, q->name);
}

/* Of a transaction; what has no names is the answer to a write. */
static bool
see_result(const struct acl *acl, const void *row)
{
	const struct txn_result *x = row;

	return (x->kv == NULL || see_key(acl, x->kv)) &&
	    (x->node == NULL || see_node(acl, x->node)) &&
	    (x->service == NULL || see_service(acl, x->service)) &&
	    (x->check == NULL || see_check(acl, x->check));
}

/* The change of a rule needs the same permission as the rule. */
static bool
see_rule_change(const struct acl *acl, const struct history_row *r)
{
	enum config_guard guard;
	char *kind;

	if (strcmp(r->kind, HISTORY_INTENTION) == 0)
		return see_name(acl, ACL_INTENTION, r->service);
	if (strcmp(r->kind, HISTORY_QUERY) == 0)
		return see_name(acl, ACL_QUERY, r->name) &&
		    see_service_name(acl, r->service) &&
		    (strcmp(r->name, "*") != 0 || see_name(acl, ACL_QUERY, ""));
	if (strcmp(r->kind, HISTORY_ENTRY) != 0)
		return see_name(acl, ACL_ACL, "");
	kind = xstrndup(r->name, strcspn(r->name, "/"));
	guard = config_kind(kind)->guard;
	free(kind);
	if (guard == GUARD_SERVICE || guard == GUARD_GATEWAY)
		return see_name(acl, ACL_SERVICE, r->service);
	if (guard == GUARD_MESH)
		return see_name(acl, acl_mesh_resource(acl), "");
	return guard == GUARD_GLOBAL || see_name(acl, ACL_OPERATOR, "");
}

static bool
see_history(const struct acl *acl, const void *row)
{
	const struct history_row *r = row;

	if (!str_empty(r->name))
		return see_rule_change(acl, r);
	/* A change of the leader also names the previous one. */
	if (strcmp(str_or(r->kind, ""), HISTORY_LEADER) == 0 &&
	    !str_empty(r->from) && !see_name(acl, ACL_NODE, r->from))
		return false;
	return see_name(acl, ACL_NODE, r->node) &&
	    see_service_name(acl, r->service);
}

static bool
see_intention(const struct acl *acl, const void *row)
{
	const struct intention *x = row;

	return see_name(acl, ACL_INTENTION, x->destination_name) ||
	    (str_empty(x->source_peer) &&
	    see_name(acl, ACL_INTENTION, x->source_name));
}

static const struct {
	struct schema	*rows;
	see_fn		*see;
} judges[] = {
	{ &check_service_node_schema, see_instance },
	{ &service_node_schema, see_service_node },
	{ &health_check_schema, see_check },
	{ &node_schema, see_node },
	{ &node_service_schema, see_service },
	{ &node_info_schema, see_info },
	{ &service_name_schema, see_named_service },
	{ &gateway_service_schema, see_gateway_service },
	{ &node_coordinate_schema, see_coordinate },
	{ &session_schema, see_session },
	{ &dir_entry_schema, see_key },
	{ &prepared_query_schema, see_query },
	{ &txn_result_schema, see_result },
	{ &history_row_schema, see_history },
	{ &intention_schema, see_intention },
};

static see_fn *
judge_of(const struct schema *rows)
{
	size_t i;

	for (i = 0; i < NELEM(judges); i++)
		if (judges[i].rows == rows)
			return judges[i].see;
	return NULL;
}

bool
rows_may_see(const struct acl *acl, const struct schema *rows, const void *row)
{
	return judge_of(rows)(acl, row);
}

bool
rows_node_visible(const struct acl *acl, const struct node *n)
{
	return acl == NULL || see_node(acl, n);
}

struct spelling_search {
	const struct acl	*acl;
	const char		*found;
};

static bool
try_spelling(const char *name, void *arg)
{
	struct spelling_search *x = arg;

	if (x->acl == NULL || see_service_name(x->acl, name))
		x->found = name;
	return x->found == NULL;
}

const char *
rows_visible_spelling(const struct acl *acl, const struct store *store,
    const char *service)
{
	struct spelling_search x = { .acl = acl };

	store_each_spelling(store, service, try_spelling, &x);
	return x.found;
}

/* ---- cutting ---- */

/* nil: an empty list is encoded as nil, as it is when there are no rows. */
static void
cut_off(struct any_vec *v, size_t kept, bool nil, struct row_cuts *cuts)
{
	struct row_cut *cut = VEC_ADD(cuts);

	cut->list = v;
	cut->was = v->n;
	v->n = kept;
	v->set = kept > 0 || !nil;
}

struct asker {
	const struct acl	*acl;
	see_fn			*see;
};

static bool
may_see(const void *row, const void *arg)
{
	const struct asker *a = arg;

	return a->see(a->acl, row);
}

static void
cut_list(const struct acl *acl, see_fn *see, struct any_vec *v,
    enum schema_kind kind, const struct schema *rows, struct row_cuts *cuts)
{
	const struct asker a = { acl, see };
	size_t kept = vec_part(v, kind, rows, may_see, &a);

	if (kept < v->n)
		cut_off(v, kept, kind == K_LIST && rows != &txn_result_schema &&
		    rows != &service_name_schema && rows != &intention_schema,
		    cuts);
}

/* Of a node that may be read not all services and checks may be, too. */
static void
cut_infos(const struct acl *acl, struct any_vec *v, struct row_cuts *cuts)
{
	struct node_info *n = v->item;
	size_t i;

	for (i = 0; i < v->n; i++) {
		cut_list(acl, see_service, (void *)&n[i].services, K_LIST,
		    &node_service_schema, cuts);
		cut_list(acl, see_check, (void *)&n[i].checks, K_LIST,
		    &health_check_schema, cuts);
	}
}

static void
take_out(void **ptr, struct row_cuts *cuts)
{
	struct row_cut *cut = VEC_ADD(cuts);

	cut->ptr = ptr;
	cut->had = *ptr;
	*ptr = NULL;
}

/* The services of one node: nothing of it, when the node may not be read. */
static bool
cut_node(const struct acl *acl, struct schema *s, void *obj,
    struct row_cuts *cuts)
{
	struct indexed_node_services *a = obj;
	struct indexed_node_service_list *b = obj;

	if (s == &indexed_node_services_schema && a->node_services != NULL &&
	    !see_node(acl, a->node_services->node)) {
		take_out((void **)&a->node_services, cuts);
		return true;
	}
	if (s == &indexed_node_service_list_schema &&
	    b->node_services.node != NULL &&
	    !see_node(acl, b->node_services.node)) {
		take_out((void **)&b->node_services.node, cuts);
		cut_off((void *)&b->node_services.services, 0, true, cuts);
		return true;
	}
	return false;
}

void
rows_judge(const struct acl *acl, struct schema *s, void *obj,
    struct row_cuts *cuts)
{
	const struct schema_field *f;
	struct any_vec *v;
	see_fn *see;
	char *p;
	size_t i;

	if (cut_node(acl, s, obj, cuts))
		return;
	for (i = 0; i < s->nfields; i++) {
		f = &s->fields[i];
		p = (char *)obj + f->off;
		if (f->kind == K_STRUCT)
			rows_judge(acl, f->sub, p, cuts);
		else if (f->kind == K_PTR && *(void **)(void *)p != NULL)
			rows_judge(acl, f->sub, *(void **)(void *)p, cuts);
		if ((f->kind != K_LIST && f->kind != K_MAP) ||
		    (see = judge_of(f->sub)) == NULL)
			continue;
		v = (struct any_vec *)(void *)p;
		cut_list(acl, see, v, f->kind, f->sub, cuts);
		if (see == see_info)
			cut_infos(acl, v, cuts);
	}
}

void
rows_restore(struct row_cuts *cuts)
{
	struct row_cut *cut;

	/* From the last on: a list within a row that was cut comes first. */
	while (cuts->n > 0) {
		cut = &cuts->item[--cuts->n];
		if (cut->list != NULL) {
			cut->list->n = cut->was;
			cut->list->set = cut->was > 0;
		} else
			*cut->ptr = cut->had;
	}
	free(cuts->item);
	memset(cuts, 0, sizeof(*cuts));
}

void
rows_judge_answer(const struct server_call *c, struct reply *r)
{
	struct wbuf *body = &r->body;
	struct row_cuts cuts = { 0 };
	struct txn_response a;

	/* No other method that writes answers with rows. */
	if (c->acl == NULL || acl_is_manager(c->acl) ||
	    c->method->id != METHOD_txn_apply)
		return;
	if (schema_decode_all(&txn_response_schema, body->p, body->len, &a,
	    NULL) == -1) {
		reply_error(r, "the transaction was processed, but its results "
		    "cannot be checked against the token's permissions");
		return;
	}
	rows_judge(c->acl, &txn_response_schema, &a, &cuts);
	wb_reset(body);
	schema_encode(&txn_response_schema, &a, body);
	rows_restore(&cuts);
	schema_clear(&txn_response_schema, &a);
}

/* ---- telling the caller ---- */

/* An empty name stands for all names. */
static bool
see_all(const struct acl *acl, enum acl_resource resource, const char *name)
{
	return str_empty(name) ? acl_reads_prefix(acl, resource, "") :
	    see_name(acl, resource, name);
}

static bool
see_whole_result(const struct server_call *c)
{
	const struct service_request *service = c->req;
	const struct node_request *node = c->req;
	const struct key_request *key = c->req;
	const struct key_list_request *keys = c->req;
	const struct tree_plan_request *plan = c->req;
	const struct acl *acl = c->acl;

	switch (c->method->id) {
	case METHOD_kvs_list:
	case METHOD_key_history_list:
		return acl_reads_prefix(acl, ACL_KEY, str_or(key->key, ""));
	case METHOD_tree_plan:
		return acl_reads_prefix(acl, ACL_KEY, str_or(plan->key, ""));
	case METHOD_kvs_list_keys:
		return acl_reads_prefix(acl, ACL_KEY, str_or(keys->prefix, ""));
	case METHOD_session_get:
	case METHOD_session_list:
	case METHOD_session_node_sessions:
		return see_all(acl, ACL_SESSION, NULL);
	case METHOD_intention_list:
		return see_all(acl, ACL_INTENTION, NULL);
	case METHOD_query_list:
		return see_all(acl, ACL_QUERY, NULL);
	case METHOD_catalog_list_nodes:
	case METHOD_coordinate_list_nodes:
		return see_all(acl, ACL_NODE, NULL);
	case METHOD_catalog_list_services:
	case METHOD_catalog_service_list:
		return see_all(acl, ACL_SERVICE, NULL);
	case METHOD_catalog_gateway_services:
		return str_equal(service->service_name, "consul") ||
		    store_config_next(c->srv->store, KIND_INGRESS,
		    NULL) == NULL || see_all(acl, ACL_SERVICE, NULL);
	case METHOD_catalog_service_nodes:
	case METHOD_health_service_nodes:
	case METHOD_health_service_checks:
		return see_all(acl, ACL_NODE, NULL) &&
		    see_all(acl, ACL_SERVICE,
		    service->ingress ? NULL : service->service_name);
	case METHOD_catalog_node_services:
	case METHOD_catalog_node_service_list:
	case METHOD_health_node_checks:
	case METHOD_internal_node_info:
		return see_all(acl, ACL_NODE, node->node) &&
		    see_all(acl, ACL_SERVICE, NULL);
	case METHOD_health_checks_in_state:
	case METHOD_internal_node_dump:
	case METHOD_internal_service_dump:
		return see_all(acl, ACL_NODE, NULL) &&
		    see_all(acl, ACL_SERVICE, NULL);
	default:
		return true;
	}
}

bool
rows_may_be_hidden(const struct server_call *c)
{
	const char *accessor = acl_accessor(c->acl);

	return !str_empty(accessor) &&
	    strcmp(accessor, ACL_TOKEN_ANONYMOUS) != 0 && !see_whole_result(c);
}
