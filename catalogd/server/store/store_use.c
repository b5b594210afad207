/*
 * The accounts of the catalog's owners.  See store_use.h.
 */
#include <sys/param.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_shared.h"
#include "catalogd/server/store/store_term.h"
#include "catalogd/server/store/store_use.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/model/external.h"
#include "common/model/owner.h"
#include "common/model/query_template.h"
#include "common/model/weight.h"

/* A smaller account is cheaper to build again than to keep for every node. */
#define KEEP_MIN	64
/* The names of unset fields and an agent's index add this much to a row. */
#define ROW_OVERHEAD	256
/* A status and output count as this many bytes, so no result is refused. */
#define RESULT_BYTES	256
/* A larger session counts twice.  More would refuse what has always fitted. */
#define SESSION_SMALL_BYTES	512
#define SESSION_WORD_MAX	32

struct store_use {
	struct limit		 *limit;
	struct store_use	**slot;		/* NULL: its rows are gone */
	unsigned		  refs;
};

bool
store_use_is_external(const struct node *n)
{
	return n != NULL && strcmp(str_or(strmap_get(&n->meta,
	    EXTERNAL_NODE_META), ""), "true") == 0;
}

static size_t
row_bytes(struct schema *s, const void *row)
{
	return ROW_OVERHEAD + schema_size_lean(s, row);
}

size_t
store_use_node_bytes(const struct node *n)
{
	struct node	bare = *n;

	bare.create_index = bare.modify_index = 0;
	return row_bytes(&node_schema, &bare);
}

/* Agents keep these checks decoded, which the weight accounts for. */
size_t
store_use_check_bytes(const struct health_check *c)
{
	struct health_check	bare = *c;
	size_t			status = strlen(str_or(c->status, ""));
	size_t			encoded, decoded;

	bare.output = bare.status = NULL;
	bare.create_index = bare.modify_index = 0;
	encoded = row_bytes(&health_check_schema, &bare);
	decoded = (weight_of_check(&bare, NULL, NULL) - 1) * WEIGHT_CHECK_BYTES;
	return MAX(encoded, decoded) + MAX(status, RESULT_BYTES);
}

/* It ignores the fields that a session gets after it has been admitted. */
size_t
store_use_session_weight(const struct session *x)
{
	struct session	bare = *x;

	bare.id = bare.behavior = NULL;
	bare.create_index = bare.modify_index = 0;
	return 1 + (schema_size_lean(&session_schema, &bare) >
	    SESSION_SMALL_BYTES);
}

const char *
store_use_session_owner(const struct session *x, struct owner_name *o)
{
	const char	*name = str_or(x->name, "");
	size_t		 used = strlen(owner_of_node(o, x->node));
	int		 len = 0;

	while (len < SESSION_WORD_MAX && isalpha((unsigned char)name[len]))
		len++;
	if (len > 0)
		(void)snprintf(o->text + used, sizeof(o->text) - used,
		    " (sessions named %.*s...)", len, name);
	return o->text;
}

static const char *
query_owner(const struct prepared_query *q, const struct session_row *session,
    struct owner_name *o)
{
	if (session == NULL || !str_empty(q->name) || template_is(q))
		return "the queries with a name";
	return owner_of_node(o, session->s.node);
}

const char *
store_use_query_owner(const struct store *s, const struct prepared_query *q,
    struct owner_name *o)
{
	return query_owner(q, str_empty(q->session) ? NULL :
	    session_find(s, q->session), o);
}

/* ---- following the rows ---- */

static void
count(struct store_use *u, enum use_change change, const char *owner,
    size_t amount)
{
	progress();
	if (change == USE_CHARGE)
		limit_add(u->limit, owner, NULL, amount);
	else
		limit_subtract(u->limit, owner, NULL, amount);
}

void
use_service(const struct service_row *svc, enum use_change change)
{
	struct owner_name	o;

	if (svc->node->service_use != NULL)
		count(svc->node->service_use, change,
		    owner_of_service(&o, svc->s.service),
		    weight_of_service(&svc->s));
}

static void
use_node_check(const struct check_row *c, enum use_change change)
{
	struct health_check	whole = c->c;	/* borrowed */
	struct owner_name	o;

	if (c->shared != NULL)
		whole.definition = c->shared->definition;
	count(c->node->check_use, change, owner_of_check(&o, &c->c),
	    weight_of_check(&whole, NULL, NULL));
}

static void
use_external_check(struct store *s, const struct check_row *c,
    enum use_change change)
{
	struct owner_name	o;

	count(s->external_use, change, owner_of_check(&o, &c->c),
	    store_use_check_bytes(&c->c));
}

void
use_check(struct store *s, const struct check_row *c, enum use_change change)
{
	if (c->node->check_use != NULL)
		use_node_check(c, change);
	if (s->external_use != NULL && store_use_is_external(&c->node->n))
		use_external_check(s, c, change);
}

void
use_node(struct store *s, struct node_row *n, bool with_checks,
    enum use_change change)
{
	struct owner_name	 o;
	struct check_row	*c;

	if (s->external_use == NULL || !store_use_is_external(&n->n))
		return;
	count(s->external_use, change, owner_of_node(&o, n->n.node),
	    store_use_node_bytes(&n->n));
	if (with_checks)
		RB_FOREACH(c, check_tree, &n->checks)
			use_external_check(s, c, change);
}

void
use_session(struct store *s, const struct session *x, enum use_change change)
{
	const struct node_row	*n = node_find(s, x->node);
	struct owner_name	 o;

	if (n != NULL && n->session_use != NULL)
		count(n->session_use, change, store_use_session_owner(x, &o),
		    store_use_session_weight(x));
}

void
use_query(struct store *s, const struct query_row *row, enum use_change change)
{
	struct owner_name	o;

	if (s->query_use != NULL)
		count(s->query_use, change,
		    query_owner(&row->q, row->bound, &o), 1);
}

/* ---- the life of an account ---- */

static void
free_if_unused(struct store_use *u)
{
	if (u->refs > 0 ||
	    (u->slot != NULL && limit_used(u->limit) >= KEEP_MIN))
		return;
	if (u->slot != NULL)
		*u->slot = NULL;
	limit_free(u->limit);
	free(u);
}

void
use_detach(struct store_use *u)
{
	if (u == NULL)
		return;
	*u->slot = NULL;
	u->slot = NULL;
	free_if_unused(u);
}

static bool
charge_external(const struct node *n, void *store)
{
	use_node(store, node_find(store, n->node), true, USE_CHARGE);
	return true;
}

static void
charge_rows(struct store *s, enum store_use_kind kind, struct node_row *n)
{
	const struct term	 external = {
		TERM_NODE_META, EXTERNAL_NODE_META, "true"
	};
	struct service_row	*svc;
	struct check_row	*c;
	struct session_row	*x;
	struct query_row	*q;

	switch (kind) {
	case STORE_USE_SERVICES:
		RB_FOREACH(svc, service_tree, &n->services)
			use_service(svc, USE_CHARGE);
		break;
	case STORE_USE_CHECKS:
		RB_FOREACH(c, check_tree, &n->checks)
			use_node_check(c, USE_CHARGE);
		break;
	case STORE_USE_SESSIONS:
		for (x = session_first(s, n->n.node); x != NULL;
		    x = session_next(x))
			use_session(s, &x->s, USE_CHARGE);
		break;
	case STORE_USE_EXTERNAL:
		store_each_node_with(s, &external, charge_external, s);
		break;
	case STORE_USE_QUERIES:
		RB_FOREACH(q, query_tree, &s->queries)
			use_query(s, q, USE_CHARGE);
		break;
	}
}

struct store_use *
store_use_get(struct store *s, enum store_use_kind kind, const char *node)
{
	static const enum limit_id ids[] = {
		[STORE_USE_SERVICES] = LIMIT_node_services,
		[STORE_USE_CHECKS] = LIMIT_node_checks,
		[STORE_USE_SESSIONS] = LIMIT_node_sessions,
		[STORE_USE_EXTERNAL] = LIMIT_external_bytes,
		[STORE_USE_QUERIES] = LIMIT_prepared_queries
	};
	struct node_row		 *n = node_find(s, node);
	struct store_use	**slot = &s->external_use;
	struct store_use	 *u;

	if (kind == STORE_USE_QUERIES)
		slot = &s->query_use;
	else if (kind != STORE_USE_EXTERNAL) {
		if (n == NULL)
			return NULL;
		slot = kind == STORE_USE_SERVICES ? &n->service_use :
		    kind == STORE_USE_CHECKS ? &n->check_use : &n->session_use;
	}
	if ((u = *slot) == NULL) {
		*slot = u = xcalloc(1, sizeof(*u));
		u->limit = limit_new(ids[kind], 0);
		u->slot = slot;
		charge_rows(s, kind, n);
	}
	u->refs++;
	return u;
}

void
store_use_drop(struct store_use *u)
{
	u->refs--;
	free_if_unused(u);
}

struct limit *
store_use_limit(const struct store_use *u)
{
	return u->limit;
}
