/*
 * What the servers refuse for want of a right.  See refusal.h.
 */
#include <stdio.h>
#include <string.h>

#include "catalogd/agent/sync/refusal.h"
#include "common/types/errors.h"

/* Returns the token that the operator must correct. */
static const char *
token_name(const struct refusal *r)
{
	static const char *const keys[OWN_TOKENS] = {
		[TOKEN_DEFAULT] = "acl.tokens.default",
		[TOKEN_AGENT] = "acl.tokens.agent",
		[TOKEN_AGENT_MASTER] = "acl.tokens.agent_master",
		[TOKEN_REPLICATION] = "acl.tokens.replication"
	};

	if (!str_empty(r->own))
		return r->container ? "containers.token" :
		    "the token that it was registered with";
	if (!r->container)
		return keys[r->or_else];
	/* Every local caller would gain a permission of the default token. */
	return err_is_acl_not_found(r->error) ?
	    "acl.tokens.default, and containers.token is not set" :
	    "containers.token, which is not set,";
}

void
refusal_text(const struct refusal *r, char *buf, size_t len)
{
	const char	*token = token_name(r);

	/* A long name may cut it. */
	if (err_is_acl_not_found(r->error))
		(void)snprintf(buf, len, ERR_ACL_NOT_FOUND
		    ": the servers do not recognize %s", token);
	else
		(void)snprintf(buf, len, ERR_PERMISSION_DENIED
		    ": %s needs %s:write on \"%s\"", token,
		    acl_resource_names[r->resource], str_or(r->name, ""));
}

bool
refusal_new(const struct agent *a, const struct refusal *r, uint64_t *last)
{
	const char	*secret = !str_empty(r->own) ? r->own :
			    agent_token(a, r->or_else);
	uint64_t	 now;

	now = hash_bytes(secret, strlen(secret), hash_bytes(r->error,
	    strlen(r->error), 1));
	if (now == *last)
		return false;
	*last = now;
	return true;
}
