/*
 * Disco.Conditions: a server's conditions, for "discoctl doctor" on another
 * node.  discod keeps the list, and sends it whenever it changes.
 */
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"

static void
server_conditions_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct condition_report	 report = srv->conditions;
	struct member_row	*row;

	(void)req;
	(void)meta;
	report.servers = (struct strs){ 0 };
	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->m.status == MEMBER_ALIVE &&
		    !membership_is_self(srv, &row->m))
			strs_add(&report.servers, row->m.name);
	reply_schema(r, &condition_report_schema, &report);
	strs_clear(&report.servers);
}
ANSWER_METHOD(server_conditions, .here = true)
