/*
 * Rights to what catalogd does not answer: apid's own replies, gossipd's and
 * discod's.  catalogd knows what the client's token may do, so it is asked first
 * (Agent.Authorize), and what was wanted happens when it allows that.
 *
 *	request		apid			catalogd
 *	   -----------> a right is needed -----> Agent.Authorize
 *	   <----------- 403 <------------------- no
 *			then() <---------------- yes
 *
 * Without access control nobody is asked.
 */
#include <stdlib.h>

#include "apid/http/reply.h"
#include "apid/http/request.h"
#include "apid/metrics/counters.h"
#include "apid/rpc/authz.h"
#include "apid/rpc/coalesce.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "common/base/util.h"
#include "common/types/acl.h"
#include "common/types/agent.h"
#include "common/types/errors.h"

#define ASK_MS	30000
#define WATCH_MS	1000	/* between two checks of a stream */

struct judging {
	struct request	*r;
	struct rpc_call	*call;
	bool		 all;		/* must be allowed, or it is refused */
	judged_fn	*then;
	identified_fn	*identified;	/* instead of then */
	void		*arg;
	void		(*free_arg)(void *);
};

static void
judging_free(struct judging *j)
{
	if (j->free_arg != NULL)
		j->free_arg(j->arg);
	free(j);
}

static void
on_cancel(void *arg)
{
	struct judging	*j = arg;

	rpc_call_cancel(j->call);
	judging_free(j);
}

static bool
allows_all(const struct acl_authorized *a)
{
	size_t	i;

	for (i = 0; i < a->decided.n; i++)
		if (!a->decided.item[i].allow)
			return false;
	return a->decided.n > 0;
}

/* The name is left out: the caller may not be allowed to know the node's. */
static void
reply_denied(struct request *r, const struct acl_authorized *a)
{
	const struct acl_decided	*d = a->decided.item;
	char				*text;

	if (!r->explain || a->decided.n == 0 || str_empty(a->accessor)) {
		reply_text(r, 403, ERR_PERMISSION_DENIED);
		return;
	}
	text = err_denial_new(a->accessor, d->resource, str_or(d->access, ""),
	    NULL);
	reply_text(r, 403, "%s", text);
	free(text);
}

static void
on_decision(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct judging		*j = arg;
	struct request		*r = j->r;
	struct acl_authorized	 a;

	request_on_cancel(r, NULL, NULL);
	if (status != CALL_OK) {
		count_call(r->apid->counters, true);
		failed_read_headers(r);
		reply_failure(r, status, error);
	} else if (decoded(r, &acl_authorized_schema, body, len, &a) == 0) {
		if (j->all && !allows_all(&a))
			reply_denied(r, &a);
		else
			j->then(r, &a, j->arg);
		schema_clear(&acl_authorized_schema, &a);
	}
	judging_free(j);
}

static void
add(struct acl_authorize *q, enum acl_resource resource, enum acl_access access,
    const char *name)
{
	struct acl_asked	*a = VEC_ADD(&q->asked);

	str_set(&a->resource, acl_resource_names[resource]);
	str_set(&a->access, acl_access_names[access]);
	str_set(&a->segment, name);
}

/* Takes what q has. */
static void
ask(struct request *r, struct acl_authorize *q, bool all, judged_fn *then,
    void *arg, void (*free_arg)(void *))
{
	struct judging	*j = xcalloc(1, sizeof(*j));

	j->r = r;
	j->all = all;
	j->then = then;
	j->arg = arg;
	j->free_arg = free_arg;
	/* The handler may not have run yet.  None reads the body of a GET. */
	r->keep_body = r->method != M_GET;
	count_call(r->apid->counters, false);
	str_set(&q->datacenter, r->apid->agent.datacenter);
	j->call = rpc_call_start(r->apid, &r->asker, PROC_CATALOGD,
	    "Agent.Authorize", &acl_authorize_schema, q, ASK_MS, on_decision,
	    j, NULL);
	request_on_cancel(r, on_cancel, j);
	schema_clear(&acl_authorize_schema, q);
}

static void
on_identity(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct judging		*j = arg;
	struct acl_authorized	 a;

	(void)error;
	request_on_cancel(j->r, NULL, NULL);
	if (status == CALL_OK && schema_decode_all(&acl_authorized_schema, body,
	    len, &a, NULL) == 0) {
		j->identified(j->r, str_or(a.accessor, ""));
		schema_clear(&acl_authorized_schema, &a);
	} else
		j->identified(j->r, NULL);
	judging_free(j);
}

void
rights_identify(struct request *r, identified_fn *fn)
{
	struct acl_authorize	 q = { .datacenter = r->apid->agent.datacenter };
	struct judging		*j = xcalloc(1, sizeof(*j));

	j->r = r;
	j->identified = fn;
	j->call = rpc_call_start(r->apid, &r->asker, PROC_CATALOGD,
	    "Agent.Authorize", &acl_authorize_schema, &q, ASK_MS, on_identity,
	    j, NULL);
	request_on_cancel(r, on_cancel, j);
}

/* Of what thing a right to the resource is, on this route. */
static const char *
name_of(const struct request *r, enum acl_resource resource)
{
	return resource == ACL_AGENT ? r->apid->agent.node_name :
	    resource == ACL_SERVICE ? r->tail : NULL;
}

void
rights_need(struct request *r, unsigned right, judged_fn *then, void *arg,
    void (*free_arg)(void *))
{
	struct acl_authorize	q = { 0 };
	enum acl_resource	resource;
	enum acl_access		access;

	if (!method_needs(&(struct method){ .right = right }, &resource,
	    &access)) {
		if (free_arg != NULL)
			free_arg(arg);
		reply_text(r, 403, ERR_PERMISSION_DENIED);
		return;
	}
	add(&q, resource, access, name_of(r, resource));
	ask(r, &q, true, then, arg, free_arg);
}

void
rights_write_service(struct request *r, const char *name, judged_fn *then,
    void *arg, void (*free_arg)(void *))
{
	struct acl_authorize	q = { 0 };

	add(&q, ACL_SERVICE, MAY_WRITE, name);
	ask(r, &q, true, then, arg, free_arg);
}

void
rights_read_catalog(struct request *r, judged_fn *then, void *arg,
    void (*free_arg)(void *))
{
	struct acl_authorize	q = { 0 };

	add(&q, ACL_NODE, MAY_READ, "");
	add(&q, ACL_SERVICE, MAY_READ, "");
	for (size_t i = 0; i < q.asked.n; i++)
		str_set(&q.asked.item[i].access, "read-prefix");
	add(&q, ACL_ACL, MAY_WRITE, "");
	ask(r, &q, false, then, arg, free_arg);
}

void
rights_decide(struct request *r, struct acl_authorize *q, judged_fn *then,
    void *arg, void (*free_arg)(void *))
{
	ask(r, q, false, then, arg, free_arg);
}

void
rights_read_nodes(struct request *r, const struct gossip_members *g,
    judged_fn *then, void *arg, void (*free_arg)(void *))
{
	struct acl_authorize	q = { 0 };
	size_t			i;

	for (i = 0; i < g->members.n; i++)
		add(&q, ACL_NODE, MAY_READ, g->members.item[i].name);
	ask(r, &q, false, then, arg, free_arg);
}

/* ---- streams ---- */

struct authz_watch {
	struct request		*r;
	struct acl_authorize	 query;
	struct ev_timer		*timer;
	struct rpc_call		*call;
	void			(*revoked)(void *);
	void			*arg;
};

static void
on_watch_decision(enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct authz_watch	*w = arg;
	struct acl_authorized	 a;
	bool			 denied = err_is_denial(error);

	w->call = NULL;
	if (status == CALL_OK && schema_decode_all(&acl_authorized_schema, body,
	    len, &a, NULL) == 0) {
		denied = !allows_all(&a);
		schema_clear(&acl_authorized_schema, &a);
	}
	if (denied)
		w->revoked(w->arg);
	else
		ev_timer_set(w->timer, WATCH_MS);
}

static void
on_watch_timer(void *arg)
{
	struct authz_watch	*w = arg;

	w->call = rpc_call_start(w->r->apid, &w->r->asker, PROC_CATALOGD,
	    "Agent.Authorize", &acl_authorize_schema, &w->query, ASK_MS,
	    on_watch_decision, w, NULL);
}

struct authz_watch *
authz_watch_new(struct request *r, void (*revoked)(void *), void *arg)
{
	struct authz_watch	*w = xcalloc(1, sizeof(*w));
	enum acl_resource	 resource;
	enum acl_access		 access;

	/* An empty query is denied. */
	if (method_needs(&(struct method){ .right = r->route->right },
	    &resource, &access))
		add(&w->query, resource, access, name_of(r, resource));
	str_set(&w->query.datacenter, r->apid->agent.datacenter);
	w->r = r;
	w->revoked = revoked;
	w->arg = arg;
	w->timer = ev_timer_new(r->apid->ev, on_watch_timer, w);
	ev_timer_set(w->timer, WATCH_MS);
	return w;
}

void
authz_watch_free(struct authz_watch *w)
{
	if (w == NULL)
		return;
	if (w->call != NULL)
		rpc_call_cancel(w->call);
	ev_timer_free(w->timer);
	schema_clear(&acl_authorize_schema, &w->query);
	free(w);
}
