/*
 * Disco.Conditions: a server's conditions, for "discoctl doctor" on another
 * node.  discod keeps the list, and sends it whenever it changes.
 */
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/acl/acl.h"
#include "common/privsep/condition.h"

static bool
reads_all(const struct acl *acl, enum acl_resource resource)
{
	return acl == NULL || acl_reads_prefix(acl, resource, "");
}

static bool
may_know_server(const struct acl *acl, const char *name)
{
	return acl == NULL || acl_allows(acl, ACL_AGENT, MAY_READ, name) ||
	    acl_allows(acl, ACL_NODE, MAY_READ, name);
}

/* Returns true for the token of a member, which knows the others by gossip. */
static bool
is_member(const struct server *srv, const struct acl *acl,
    const struct conditions_request *req)
{
	return acl != NULL && !str_empty(req->caller) &&
	    acl_allows(acl, ACL_NODE, MAY_WRITE, req->caller) &&
	    member_find(srv, req->caller) != NULL;
}

/* The denial must not name this server. */
static bool
authorize(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	return acl_allows(acl, ACL_AGENT, MAY_READ, srv->agent.node_name) ||
	    is_member(srv, acl, req) || lacks(ACL_AGENT, MAY_READ, "", r);
}

static void
server_conditions_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct condition_report	 report;
	struct query_meta	 now = { 0 };
	struct member_row	*row;
	bool			 hidden = false;
	bool			 member = is_member(srv, r->acl, req);
	bool			 nodes = reads_all(r->acl, ACL_NODE);

	(void)meta;
	schema_copy(&condition_report_schema, &report, &srv->conditions);
	if (r->acl != NULL && !acl_allows(r->acl, ACL_ACL, MAY_WRITE, ""))
		condition_report_hide_output(&report);
	condition_report_hide(&report, nodes || member,
	    nodes && reads_all(r->acl, ACL_SERVICE));
	server_freshness(srv, &now);
	report.has_leader = now.known_leader;
	strs_clear(&report.servers);
	SERVER_MEMBERS_FOREACH(row, srv) {
		if (!row->peer || row->m.status != MEMBER_ALIVE ||
		    membership_is_self(srv, &row->m))
			continue;
		if (member || may_know_server(r->acl, row->m.name))
			strs_add(&report.servers, row->m.name);
		else
			hidden = true;
	}
	if (hidden)
		condition_report_skip(&report, "other servers",
		    "The token lacks agent:read there.");
	reply_schema(r, &condition_report_schema, &report);
	schema_clear(&condition_report_schema, &report);
}
ANSWER_METHOD(server_conditions, .judge = authorize, .here = true)
