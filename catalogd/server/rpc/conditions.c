/*
 * Disco.Conditions: a server's conditions, for "discoctl doctor" on another
 * node.  discod keeps the list, and sends it whenever it changes.
 */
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

static void
server_conditions_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct condition_report	 report;
	struct member_row	*row;
	bool			 hidden = false;

	(void)req;
	(void)meta;
	schema_copy(&condition_report_schema, &report, &srv->conditions);
	condition_report_hide(&report, reads_all(r->acl, ACL_NODE),
	    reads_all(r->acl, ACL_SERVICE));
	strs_clear(&report.servers);
	SERVER_MEMBERS_FOREACH(row, srv) {
		if (row->m.status != MEMBER_ALIVE ||
		    membership_is_self(srv, &row->m))
			continue;
		if (may_know_server(r->acl, row->m.name))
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
ANSWER_METHOD(server_conditions, .here = true)
