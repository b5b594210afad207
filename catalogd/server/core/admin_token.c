/*
 * The choice of root's token.  See admin_token.h.
 */
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/admin_token.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_token_index.h"
#include "common/base/util.h"
#include "common/pki/ticket.h"
#include "common/types/acl.h"

/* A token of a higher rank is preferred. */
enum rank {
	RANK_NONE,
	RANK_DELETED_REPLICATION,
	RANK_REPLICATION,	/* It cannot replace the last other token. */
	RANK_DELETED,
	RANK_OTHER,
	RANK_NAMED_MASTER,	/* It is from a newer Consul, or is a clone. */
	RANK_MASTER,
	RANK_CONFIGURED
};

struct choice {
	const char	*configured;	/* a secret */
	const char	*deleted;	/* an accessor ID */
	const char	*secret;
	enum rank	 rank;
	uint64_t	 create_index;
};

bool
admin_token_fits(const struct acl_token *t)
{
	if (t == NULL || t->expires.sec != 0 || t->local)
		return false;
	for (size_t i = 0; i < t->policies.n; i++)
		if (str_equal(t->policies.item[i].id, ACL_POLICY_MANAGEMENT))
			return true;
	return false;
}

static enum rank
rank_of(const struct acl_token *t, const struct choice *c)
{
	const char *text = str_or(t->description, "");
	bool deleted = strcasecmp(str_or(t->accessor, "-"), c->deleted) == 0;

	if (!admin_token_fits(t))
		return RANK_NONE;
	if (strstr(text, TICKET_REPLICATION_TEXT) == text)
		return deleted ? RANK_DELETED_REPLICATION : RANK_REPLICATION;
	/* The agent may depend on it, and would create it again as leader. */
	if (str_equal(t->secret, c->configured))
		return RANK_CONFIGURED;
	if (deleted)
		return RANK_DELETED;
	if (!str_equal(text, "Master Token") &&
	    !str_equal(text, "Initial Management Token") &&
	    !str_equal(text, "Bootstrap Token (Global Management)"))
		return RANK_OTHER;
	return str_empty(t->type) ? RANK_NAMED_MASTER : RANK_MASTER;
}

static bool
consider(const struct acl_token *t, void *arg)
{
	struct choice *c = arg;
	enum rank rank = rank_of(t, c);

	if (rank > c->rank || (rank == c->rank && rank > RANK_OTHER &&
	    t->create_index > c->create_index)) {
		c->secret = t->secret;
		c->rank = rank;
		c->create_index = t->create_index;
	}
	return c->rank != RANK_CONFIGURED;
}

static const char *
choose(const struct server *srv, const char *deleted)
{
	struct choice c = { .configured = srv->conf.acl.master,
	    .deleted = str_or(deleted, "") };

	store_each_acl_token_with(srv->store, TOKEN_KEY_POLICY,
	    ACL_POLICY_MANAGEMENT, consider, &c);
	return c.secret;
}

const char *
admin_token_secret(const struct server *srv)
{
	return choose(srv, NULL);
}

static struct acl_token_delete *
deletion_of(const struct server_call *c)
{
	return c->schema == &acl_token_delete_schema ? c->req : NULL;
}

const char *
admin_token_for_call(const struct server_call *c)
{
	const struct acl_token_delete *deletion = deletion_of(c);

	return choose(c->srv, deletion != NULL ? deletion->id : NULL);
}

bool
admin_token_lend(struct server_call *c)
{
	struct acl_token_delete *deletion = deletion_of(c);
	const char *secret;

	if (!c->admin || deletion == NULL ||
	    (secret = admin_token_for_call(c)) == NULL)
		return false;
	str_set(&deletion->token, secret);
	return true;
}
