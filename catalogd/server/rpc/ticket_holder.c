/*
 * The test of a ticket's holder.  See ticket_holder.h.
 */
#include <strings.h>

#include "catalogd/acl/rights.h"
#include "catalogd/server/acl/node_token.h"
#include "catalogd/server/core/admin_token.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/ticket_holder.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/types/ticket.h"

static bool
is_same_ip(const char *first, const char *second)
{
	struct sockaddr_storage a, b;

	return addr_parse(str_or(first, ""), 0, &a) == 0 &&
	    addr_parse(str_or(second, ""), 0, &b) == 0 && addr_equal_ip(&a, &b);
}

/* A server that has never used a ticket has the master token instead. */
static bool
has_own_token(const struct server *srv, const struct ticket_use *q)
{
	const char *secret = str_or(q->holder->token, ""), *owner;

	if (srv->rights == NULL || !rights_enabled(srv->rights))
		return true;
	if ((owner = node_token_owner(srv, secret)) != NULL)
		return strcasecmp(owner, q->node) == 0;
	return q->server &&
	    admin_token_fits(store_acl_token(srv->store, secret));
}

bool
ticket_holder_is_member(const struct server *srv, const struct ticket_use *q)
{
	const struct member_row *row = member_find(srv, str_or(q->node, ""));
	const struct node *n = store_node(srv->store, str_or(q->node, ""));

	return row != NULL && row->m.status == MEMBER_ALIVE && n != NULL &&
	    !str_empty(n->id) &&
	    strcasecmp(n->id, str_or(q->holder->id, "")) == 0 &&
	    is_same_ip(n->address, q->holder->address) &&
	    membership_in_raft(srv, n->id, NULL) == q->server &&
	    has_own_token(srv, q);
}
