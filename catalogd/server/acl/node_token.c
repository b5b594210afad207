/*
 * Node tokens.  See node_token.h.
 */
#include <stdlib.h>
#include <strings.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/node_token.h"
#include "catalogd/server/core/audit.h"
#include "catalogd/server/core/propose.h"
#include "common/base/util.h"

/* The tokens of earlier versions have this text too, so it must not change. */
#define DESCRIPTION	"Agent token for %s, issued for a ticket"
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
	xasprintf(&token->description, DESCRIPTION, node);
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
node_token_revoke(struct server *srv, const char *node)
{
	struct revocation r = { .datacenter = srv->agent.datacenter };
	struct wbuf w;

	xasprintf(&r.description, DESCRIPTION, node);
	store_each_acl_node_token(srv->store, node, add_if_issued, &r);
	if (r.entry.ids.n > 0) {
		wb_init(&w, 0);
		store_entry_acl(&w, ENTRY_ACL_TOKENS_DELETE,
		    &acl_tokens_delete_schema, &r.entry);
		audit_stamp(&w, AUTHOR);
		server_propose(srv, &w);
		wb_free(&w);
	}
	strs_clear(&r.entry.ids);
	free(r.description);
}
