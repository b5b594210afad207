/*
 * Shared.List: the shared instances that the agent's API lists.  As for an
 * agent's own services, the caller needs only service:read.
 */
#include <stdlib.h>

#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_shared.h"

struct listing {
	const struct store		*store;
	const struct acl		*acl;		/* or NULL */
	const struct shared_query	*query;
	struct shared_response		 response;	/* borrows its rows */
};

static bool
list_check(const struct node *n, const struct health_check *c, void *arg)
{
	struct listing	*l = arg;

	(void)n;
	*(struct health_check *)VEC_ADD(&l->response.checks) = *c;
	return true;
}

static bool
list_service(const struct node *n, const struct node_service *svc, void *arg)
{
	struct listing	*l = arg;

	(void)n;
	if (l->acl != NULL &&
	    !acl_allows(l->acl, ACL_SERVICE, MAY_READ, svc->service))
		return true;
	l->response.found = true;
	if (l->query->services)
		*(struct node_service *)VEC_ADD(&l->response.services) = *svc;
	if (l->query->checks)
		store_each_instance_check(svc, list_check, l);
	return true;
}

static bool
list_if_shared(const struct node *n, const struct node_service *svc, void *arg)
{
	const struct listing	*l = arg;

	return store_shared_service(l->store, svc->id) != svc ||
	    !str_equal(svc->service, l->query->name) ||
	    list_service(n, svc, arg);
}

static bool
is_newer_than_copy(const struct store *store, const struct node_service *svc,
    const char *node)
{
	const struct node_service	*copy;

	copy = str_empty(node) ? NULL : store_service(store, node, svc->id);
	return copy != NULL && str_equal(copy->service, svc->service) &&
	    copy->modify_index < svc->modify_index;
}

static void
shared_list_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct shared_query	*q = arg;
	const struct node_service	*svc;
	struct listing			 l = {
		.store = srv->store, .acl = r->acl, .query = q
	};

	(void)meta;
	if (!str_empty(q->name))
		store_each_service(srv->store, NULL, q->name, list_if_shared,
		    &l);
	else if (str_empty(q->id))
		store_each_shared_service(srv->store, list_service, &l);
	else if ((svc = store_shared_service(srv->store, q->id)) != NULL) {
		(void)list_service(NULL, svc, &l);
		l.response.newer = is_newer_than_copy(srv->store, svc, q->node);
	}
	schema_encode_lean(&shared_response_schema, &l.response, &r->body);
	free(l.response.services.item);
	free(l.response.checks.item);
}

static bool
judge_list(struct server *srv, const struct acl *acl, const void *arg,
    struct reply *r)
{
	const struct shared_query	*q = arg;
	const struct node_service	*svc;

	svc = store_shared_service(srv->store, q->id);
	return svc == NULL || may(acl, ACL_SERVICE, MAY_READ, svc->service, r);
}

ANSWER_METHOD(shared_list, .judge = judge_list, .pure = true)
