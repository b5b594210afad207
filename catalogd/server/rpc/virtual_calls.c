/*
 * The calls that transparent sidecars have reported; see virtual_calls.h.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <strings.h>

#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/virtual_calls.h"
#include "common/types/virtual.h"

#define CALLS_MAX	16384	/* beyond this, the oldest report is dropped */
#define CALL_KEPT_MS	(3600 * UINT64_C(1000))

struct seen_call {
	RB_ENTRY(seen_call)	 by_names;
	TAILQ_ENTRY(seen_call)	 by_age;
	struct virtual_call	 names;
	uint64_t		 reported_ms;
};

struct seen_calls {
	RB_HEAD(call_tree, seen_call) tree;
	TAILQ_HEAD(, seen_call)	 queue;		/* the oldest report first */
	size_t			 n;
};

static int
compare_calls(const struct seen_call *a, const struct seen_call *b)
{
	int order = strcasecmp(a->names.source, b->names.source);

	return order != 0 ? order :
	    strcasecmp(a->names.destination, b->names.destination);
}

RB_GENERATE_INTERNAL(call_tree, seen_call, by_names, compare_calls, TREE_STATIC)

static void
drop(struct seen_calls *all, struct seen_call *call)
{
	RB_REMOVE(call_tree, &all->tree, call);
	TAILQ_REMOVE(&all->queue, call, by_age);
	all->n--;
	schema_clear(&virtual_call_schema, &call->names);
	free(call);
}

/* Drops the expired calls, and the oldest of those beyond the maximum. */
static void
trim(struct server *srv, size_t max)
{
	struct seen_calls	*all = srv->seen_calls;
	struct seen_call	*call, *next;

	TAILQ_FOREACH_SAFE(call, &all->queue, by_age, next) {
		if (all->n <= max &&
		    ev_now(srv->ev) - call->reported_ms < CALL_KEPT_MS)
			break;
		drop(all, call);
	}
}

void
virtual_calls_add(struct server *srv, const char *source,
    const char *destination)
{
	struct seen_call	*call = xcalloc(1, sizeof(*call)), *former;
	struct seen_calls	*all;

	if (srv->seen_calls == NULL) {
		srv->seen_calls = xcalloc(1, sizeof(*srv->seen_calls));
		TAILQ_INIT(&srv->seen_calls->queue);
	}
	all = srv->seen_calls;
	call->names.source = xstrdup(source);
	call->names.destination = xstrdup(destination);
	call->reported_ms = ev_now(srv->ev);
	if ((former = RB_FIND(call_tree, &all->tree, call)) != NULL)
		drop(all, former);
	RB_INSERT(call_tree, &all->tree, call);
	TAILQ_INSERT_TAIL(&all->queue, call, by_age);
	all->n++;
	trim(srv, CALLS_MAX);
}

void
virtual_calls_free(struct server *srv)
{
	if (srv->seen_calls != NULL)
		trim(srv, 0);
	free(srv->seen_calls);
	srv->seen_calls = NULL;
}

static bool
is_listed(const struct virtual_call *call, const char *service,
    const struct acl *acl)
{
	return (strcasecmp(call->source, service) == 0 ||
	    strcasecmp(call->destination, service) == 0) && (acl == NULL ||
	    (acl_allows(acl, ACL_SERVICE, MAY_READ, call->source) &&
	    acl_allows(acl, ACL_SERVICE, MAY_READ, call->destination)));
}

static void
virtual_calls_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct virtual_request	*q = req;
	struct virtual_calls		 a = { 0 };
	struct seen_call		*call;

	(void)meta;
	if (srv->seen_calls != NULL) {
		trim(srv, CALLS_MAX);
		RB_FOREACH(call, call_tree, &srv->seen_calls->tree)
			if (is_listed(&call->names, str_or(q->service, ""),
			    r->acl))
				*(struct virtual_call *)VEC_ADD(&a.calls) =
				    call->names;
	}
	reply_encode(r, &virtual_calls_schema, &a);
	free(a.calls.item);
}

ANSWER_METHOD(virtual_calls, .leader = true)
