/*
 * Access control in catalogd: who judges, with which tokens, and what DNS may
 * tell, which is what the default token may read.
 */
#include <stdlib.h>

#include "catalogd/catalogd.h"
#include "common/util.h"

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return ev_wall_ns();
}

/* With it a secondary datacenter's servers read the primary's tables. */
const char *
catalogd_replication_token(void *arg)
{
	struct catalogd	*c = arg;

	return c->tokens == NULL ? "" :
	    tokens_get(c->tokens, TOKEN_REPLICATION);
}

enum rights_found
catalogd_judge(const char *secret, const struct acl **acl, const char **why,
    void *arg)
{
	struct catalogd	*c = arg;

	return rights_find_own(c->rights, str_empty(secret) ?
	    tokens_get(c->tokens, TOKEN_DEFAULT) : secret, acl, why);
}

void
catalogd_rights_start(struct catalogd *c)
{
	struct rights_ops	 ops = { 0 };

	if (c->server != NULL)
		server_rights_ops(c->server, &ops);
	ops.call = route_call;
	ops.cancel = route_cancel;
	ops.route = c->route;
	ops.wall_ns = wall_ns;
	c->tokens = tokens_new(str_or(child_dir(c->child), ""));
	c->rights = rights_new(c->ev, &ops, c->tokens);
	catalogd_rights_configure(c);
	route_set_rights(c->route, c->rights, c->tokens,
	    str_or(c->conf.node_name, ""));
	gossip_set_rights(c->gossip, c->rights);
	exchanges_set_rights(c->exchanges, c->rights);
	if (c->server != NULL)
		server_set_rights(c->server, c->rights);
}

void
catalogd_rights_configure(struct catalogd *c)
{
	/* The servers may take what they refused. */
	if (tokens_configure(c->tokens, &c->cat.acl) && c->sync != NULL)
		sync_full(c->sync, ev_now(c->ev));
	rights_configure(c->rights, &c->conf, &c->cat.acl);
	catalogd_rights_changed(c);
}

void
catalogd_rights_stop(struct catalogd *c)
{
	if (c->dns_wait != NULL)
		rights_wait_cancel(c->dns_wait);
	acl_drop(c->dns_acl);
	c->dns_acl = NULL;
	c->dns_wait = NULL;
	rights_free(c->rights);
	tokens_free(c->tokens);
}

/* ---- DNS ---- */

static void
on_answer(void *arg)
{
	struct catalogd	*c = arg;

	c->dns_wait = NULL;
	catalogd_rights_changed(c);
}

/*
 * A server's list of names decides whether there is one, so it has only what may
 * be told.  An agent asks the servers for each.
 */
void
catalogd_rights_changed(void *arg)
{
	struct catalogd		*c = arg;
	const char		*secret = tokens_get(c->tokens, TOKEN_DEFAULT);
	const struct acl	*acl = NULL;
	const char		*why;

	if (c->server == NULL || c->dns_wait != NULL)
		return;
	if (rights_find(c->rights, secret, &acl, &why) == RIGHTS_ASKING) {
		c->dns_wait = rights_wait(c->rights, secret, on_answer, c);
		return;
	}
	if (acl == c->dns_acl) {
		acl_drop(acl);
		return;
	}
	acl_drop(c->dns_acl);
	c->dns_acl = acl;
	catalogd_names(c);
}

bool
catalogd_dns_may(const struct catalogd *c, enum view_kind kind,
    const char *name)
{
	if (c->dns_acl == NULL)
		return false;	/* an unknown token, or not known yet */
	if (kind == VIEW_SERVICE)
		return acl_allows(c->dns_acl, ACL_SERVICE, MAY_READ, name);
	return kind != VIEW_NODE ||
	    acl_allows(c->dns_acl, ACL_NODE, MAY_READ, name);
}

/* ---- without servers ---- */

static const char *
reader_token(const struct catalogd *c, const char *token)
{
	return token != NULL ? token : tokens_get(c->tokens, TOKEN_DEFAULT);
}

void
catalogd_learn_rights(const char *token, void *arg)
{
	struct catalogd		*c = arg;
	const struct acl	*acl;
	const char		*why;

	if (rights_find(c->rights, reader_token(c, token), &acl, &why) ==
	    RIGHTS_KNOWN)
		acl_drop(acl);
}

bool
catalogd_may_alone(const char *token, enum view_kind kind, const char *name,
    void *arg)
{
	struct catalogd		*c = arg;
	const struct acl	*acl = rights_last(c->rights,
				    reader_token(c, token));

	return acl != NULL && acl_allows(acl, kind == VIEW_NODE ? ACL_NODE :
	    ACL_SERVICE, MAY_READ, name);
}
