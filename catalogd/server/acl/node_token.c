/*
 * Node tokens.  See node_token.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/node_token.h"
#include "catalogd/server/core/audit.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/store/store_token_index.h"
#include "common/base/util.h"
#include "common/pki/ticket.h"

#define REPLICATION	TICKET_REPLICATION_TEXT "%s, issued for a ticket"
#define AUTHOR		"the leader, because the node has enrolled again"

struct revocation {
	const char			*datacenter;
	char				*description;
	struct acl_tokens_delete	 entry;
};

bool
node_token_name_fits(const char *node)
{
	return acl_node_identity_fits(node);
}

void
node_token_init(struct acl_token *token, const char *node,
    const char *datacenter)
{
	struct acl_node_identity *identity = VEC_ADD(&token->node_identities);

	identity->node = xstrdup(node);
	identity->datacenter = xstrdup(datacenter);
	token->node_identities.set = true;
	xasprintf(&token->description, TICKET_TOKEN_TEXT, node);
}

/* Replication needs acl:write, with which a token can grant itself the rest. */
void
node_token_init_replication(struct acl_token *token, const char *datacenter)
{
	struct acl_link *policy = VEC_ADD(&token->policies);

	policy->id = xstrdup(ACL_POLICY_MANAGEMENT);
	token->policies.set = true;
	xasprintf(&token->description, REPLICATION, datacenter);
}

const char *
node_token_owner(const struct server *srv, const char *secret)
{
	const struct acl_token *token = str_empty(secret) ? NULL :
	    store_acl_token(srv->store, secret);
	const struct acl_node_identity *id;
	char *description;
	bool issued;

	if (token == NULL || token->node_identities.n == 0)
		return NULL;
	id = token->node_identities.item;
	xasprintf(&description, TICKET_TOKEN_TEXT, str_or(id->node, ""));
	issued = strcasecmp(description, str_or(token->description, "")) == 0 &&
	    strcmp(srv->agent.datacenter, str_or(id->datacenter, "")) == 0;
	free(description);
	return issued ? id->node : NULL;
}

static bool
add_if_issued(const struct acl_token *token, void *arg)
{
	const struct acl_node_identity *id = token->node_identities.item;
	struct revocation *r = arg;

	if (strcmp(r->datacenter, str_or(id->datacenter, "")) == 0 &&
	    strcasecmp(r->description, str_or(token->description, "")) == 0)
		strs_add(&r->entry.ids, token->accessor);
	return true;
}

void
node_token_revoke(struct server *srv, const char *node, const char *datacenter)
{
	struct revocation r = { .datacenter = datacenter };
	struct wbuf w;

	xasprintf(&r.description, TICKET_TOKEN_TEXT, node);
	store_each_acl_token_with(srv->store, TOKEN_KEY_NODE, node,
	    add_if_issued, &r);
	if (r.entry.ids.n > 0) {
		wb_init(&w, 0);
		store_entry_acl(&w, ENTRY_ACL_TOKENS_DELETE,
		    &acl_tokens_delete_schema, &r.entry);
		audit_stamp(&w, AUTHOR);
		history_stamp_rules(srv, &w, AUTHOR);
		server_propose(srv, &w);
		wb_free(&w);
	}
	strs_clear(&r.entry.ids);
	free(r.description);
}
