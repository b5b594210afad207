/*
 * Who may have a route, where access control is on; catalogd is played here.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/caller.h"
#include "apid/http/request.h"
#include "apid/http/server.h"
#include "apid/routes.h"
#include "apid/rpc/coalesce.h"
#include "apid/setup.h"
#include "common/base/util.h"
#include "common/types/acl.h"
#include "common/types/agent.h"
#include "tests/unit/common_unit.h"

/* ---- the call that a request waits for ---- */

struct rpc_call {
	const char	*method;
	char		 asked[128];	/* "agent:read node1, ..." */
	call_fn		*fn;
	void		*arg;
};
static struct rpc_call	call;

static void
note_asked(const struct acl_authorize *q)
{
	const struct acl_asked	*a;
	size_t			 i, n = 0;

	for (i = 0; i < q->asked.n; i++) {
		a = &q->asked.item[i];
		n += (size_t)snprintf(call.asked + n, sizeof(call.asked) - n,
		    "%s%s:%s %s", i == 0 ? "" : ", ", a->resource, a->access,
		    str_or(a->segment, "-"));
	}
}

struct rpc_call *
rpc_call_start(struct apid *a, const struct asker *asker, enum proc peer,
    const char *method, struct schema *schema, const void *obj,
    uint64_t timeout_ms, call_fn *fn, void *arg, coalesce_fn *can_share)
{
	(void)can_share;
	(void)a;
	(void)asker;
	(void)peer;
	(void)timeout_ms;
	ck_assert_ptr_null(call.method);
	call = (struct rpc_call){ .method = method, .fn = fn, .arg = arg };
	if (schema == &acl_authorize_schema)
		note_asked(obj);
	return &call;
}

struct coalescer *
coalescer_new(struct apid *a)
{
	(void)a;
	return NULL;
}

void
rpc_call_cancel(struct rpc_call *s)
{
	(void)s;
}

uint64_t
rpc_call_failed_ms(const struct rpc_call *s)
{
	(void)s;
	return 0;
}

static void
end(enum call_status status, const char *error, struct schema *schema,
    const void *obj)
{
	struct rpc_call	s = call;
	struct wbuf	w;

	ck_assert_ptr_nonnull(s.method);
	memset(&call, 0, sizeof(call));
	wb_init(&w, 0);
	if (schema != NULL)
		schema_encode(schema, obj, &w);
	s.fn(status, error, w.p, w.len, s.arg);
	wb_free(&w);
}

/* "yn": yes to the first question, no to the second. */
static void
decide(const char *answers)
{
	struct acl_authorized	a = { 0 };

	ck_assert_str_eq(call.method, "Agent.Authorize");
	for (; *answers != '\0'; answers++)
		((struct acl_decided *)VEC_ADD(&a.decided))->allow =
		    *answers == 'y';
	end(CALL_OK, NULL, &acl_authorized_schema, &a);
	schema_clear(&acl_authorized_schema, &a);
}

/* ---- requests ---- */

static struct apid	apid;
static struct listener	listener = { .apid = &apid, .kind = SOCK_HTTP_TCP };

/* These requests have no connection, and so no address. */
const union MHD_ConnectionInfo *
MHD_get_connection_info(struct MHD_Connection *conn,
    enum MHD_ConnectionInfoType type, ...)
{
	(void)conn;
	(void)type;
	return NULL;
}

static void
get(struct request *r, const char *path)
{
	memset(r, 0, sizeof(*r));
	r->apid = &apid;
	r->listener = &listener;
	r->method = M_GET;
	r->method_text = xstrdup("GET");
	r->path = xstrdup(path);
	dispatch(r);
}

static void
done(struct request *r)
{
	request_cancel(r);
	free(r->method_text);
	free(r->path);
	wb_free(&r->answer);
	wb_free(&r->headers);
	asker_clear(&r->asker);
	memset(&call, 0, sizeof(call));
}

static void
ck_refused(struct request *r, const char *text)
{
	ck_assert(r->answered);
	ck_assert_uint_eq(r->status, 403);
	ck_assert_uint_eq(r->answer.len, strlen(text));
	ck_assert_mem_eq(r->answer.p, text, strlen(text));
	done(r);
}

static void
begin(bool acl)
{
	static char	node[] = "node1", dc[] = "dc1";

	apid.http.acl = acl;
	apid.agent.node_name = node;
	apid.agent.datacenter = dc;
	apid.agent.server = true;
	apid_setup(&apid, ev_new());
}

START_TEST(each_route_says_who_may_have_it)
{
	size_t	i;

	begin(true);
	ck_assert_uint_gt(apid.nroutes, 100);
	for (i = 0; i < apid.nroutes; i++)
		ck_assert_msg(apid.routes[i].right != 0, "%s",
		    apid.routes[i].path);
}
END_TEST

/* Of names in their requests apid knows nothing, so it could not judge them. */
START_TEST(methods_of_gossipd_and_discod_need_what_apid_can_judge)
{
	const struct method	*m;
	enum acl_resource	 resource;
	enum acl_access		 access;

	for (m = method_list; m < method_list + METHODS; m++)
		if ((m->by == METHOD_BY_GOSSIPD || m->by == METHOD_BY_DISCOD)
		    && (m->door & METHOD_FROM_HTTP) != 0)
			ck_assert_msg(m->right == METHOD_ROWS ||
			    m->right == METHOD_ANYBODY ||
			    method_needs(m, &resource, &access), "%s",
			    m->name);
}
END_TEST

START_TEST(own_answer_comes_when_catalogd_allows_it)
{
	struct request	r;

	begin(true);
	get(&r, "/v1/agent/version");
	ck_assert(!r.answered);
	ck_assert_str_eq(call.asked, "agent:read node1");
	decide("y");
	ck_assert(r.answered);
	ck_assert_uint_eq(r.status, 200);
	done(&r);
	get(&r, "/v1/agent/version");
	decide("n");
	ck_refused(&r, "Permission denied");
	get(&r, "/v1/agent/version");
	decide("");
	ck_refused(&r, "Permission denied");
	get(&r, "/v1/agent/version");
	end(CALL_ERROR, "ACL not found", NULL, NULL);
	ck_refused(&r, "ACL not found");
}
END_TEST

START_TEST(nobody_is_asked_without_access_control)
{
	struct request	r;

	begin(false);
	get(&r, "/v1/agent/version");
	ck_assert_ptr_null(call.method);
	ck_assert_uint_eq(r.status, 200);
	done(&r);
	get(&r, "/v1/agent/host");
	ck_assert_str_eq(call.method, "Parent.Host");
	done(&r);
}
END_TEST

START_TEST(other_daemons_are_asked_when_catalogd_allows_it)
{
	struct request	r;

	begin(true);
	get(&r, "/v1/agent/host");
	ck_assert_str_eq(call.asked, "operator:read -");
	decide("y");
	ck_assert_str_eq(call.method, "Parent.Host");
	ck_assert(!r.answered);
	done(&r);
	get(&r, "/v1/agent/host");
	decide("n");
	ck_assert_ptr_null(call.method);
	ck_refused(&r, "Permission denied");
}
END_TEST

START_TEST(members_are_left_out_whose_nodes_may_not_be_read)
{
	static char		 names[][4] = { "abc", "def", "ghi" };
	struct member		 m[] = { { .name = names[0] },
				    { .name = names[1] }, { .name = names[2] } };
	struct gossip_members	 g = { .members = { .item = m, .n = 3 } };
	struct request		 r;

	begin(true);
	get(&r, "/v1/agent/members");
	ck_assert_str_eq(call.method, "Gossip.Members");
	end(CALL_OK, NULL, &gossip_members_schema, &g);
	ck_assert_str_eq(call.asked, "node:read abc, node:read def, "
	    "node:read ghi");
	decide("yn");
	ck_assert_uint_eq(r.status, 200);
	ck_assert_ptr_nonnull(memmem(r.answer.p, r.answer.len, "abc", 3));
	ck_assert_ptr_null(memmem(r.answer.p, r.answer.len, "def", 3));
	ck_assert_ptr_null(memmem(r.answer.p, r.answer.len, "ghi", 3));
	done(&r);
}
END_TEST

START_TEST(every_page_of_members_is_authorized)
{
	static char		 names[][4] = { "abc", "def", "ghi" };
	struct member		 m[] = { { .name = names[0] },
				    { .name = names[1] }, { .name = names[2] } };
	struct gossip_members	 first = { .members = { .item = m, .n = 2 },
				    .next = names[1] };
	struct gossip_members	 last = { .members = { .item = m + 2, .n = 1 } };
	struct request		 r;

	begin(true);
	get(&r, "/v1/agent/members");
	end(CALL_OK, NULL, &gossip_members_schema, &first);
	ck_assert_str_eq(call.asked, "node:read abc, node:read def");
	decide("nn");
	ck_assert_str_eq(call.method, "Gossip.Members");
	end(CALL_OK, NULL, &gossip_members_schema, &last);
	ck_assert_str_eq(call.asked, "node:read ghi");
	decide("y");
	ck_assert_uint_eq(r.status, 200);
	ck_assert_mem_eq(r.answer.p, "[{\"Name\":\"ghi\"", 14);
	done(&r);
}
END_TEST

UNIT_MAIN("apid_routes",
    each_route_says_who_may_have_it,
    methods_of_gossipd_and_discod_need_what_apid_can_judge,
    own_answer_comes_when_catalogd_allows_it,
    nobody_is_asked_without_access_control,
    other_daemons_are_asked_when_catalogd_allows_it,
    every_page_of_members_is_authorized,
    members_are_left_out_whose_nodes_may_not_be_read)
