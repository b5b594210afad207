/*
 * acl explain: may a token do that, and which rule of which policy says so?
 * Token, roles and policies are read by the API; the decision is made here, by
 * the code that agents decide with.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/explain.h"
#include "common/privsep/method.h"
#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"
#include "discoctl/lib/permission.h"

#define STATUS_NO	2

/* ---- what is asked ---- */

/*
 * Of what a method's names are, where its right depends on them.  The first row
 * that the method begins with counts.
 */
static const struct {
	const char		*method;
	enum acl_resource	 resource;
} named[] = {
	{ "ACL.", ACL_ACL }, { "Agent.Event", ACL_EVENT },
	{ "Catalog.ListNodes", ACL_NODE }, { "Catalog.NodeServ", ACL_NODE },
	{ "Coordinate.", ACL_NODE }, { "Disco.KeyHistory", ACL_KEY },
	{ "Disco.KeyAge", ACL_KEY },
	{ "Disco.PurgeKeyHistory", ACL_KEY }, { "Disco.RollBackKey", ACL_KEY },
	{ "Disco.KeyRollbackPlan", ACL_KEY }, { "Gossip.", ACL_NODE },
	{ "Health.NodeChecks", ACL_NODE }, { "Intention.", ACL_INTENTION },
	{ "Internal.EventFire", ACL_EVENT }, { "Internal.Node", ACL_NODE },
	{ "KVS.", ACL_KEY }, { "PreparedQuery.Exec", ACL_SERVICE },
	{ "PreparedQuery.", ACL_QUERY }, { "Session.", ACL_SESSION },
	{ "Txn.", ACL_KEY }, { "", ACL_SERVICE }
};

static bool
right_of_method(const struct method *m, struct acl_permission *q)
{
	size_t	i;

	if (m->right == 0 || m->right == METHOD_ANYBODY)
		return false;
	if (method_needs(m, &q->resource, &q->access))
		return true;
	for (i = 0; strncmp(named[i].method, m->name,
	    strlen(named[i].method)) != 0; i++)
		;
	q->resource = named[i].resource;
	q->access = m->read && !method_renews(m) ? MAY_READ : MAY_WRITE;
	return true;
}

/* false, with *status: there is nothing to decide, which was said. */
static bool
understand(const char *arg, struct acl_permission *q, int *status)
{
	const struct method	*m;

	*status = 1;
	if (acl_permission_parse(arg, q))
		return true;
	if ((m = method_find(arg)) == NULL) {
		fprintf(stderr, "Unknown RPC method or permission: %s "
		    "(examples: \"KVS.Apply\", \"key:write\")\n", arg);
		return false;
	}
	if (right_of_method(m, q))
		return true;
	if (m->right == METHOD_ANYBODY) {
		printf("yes: %s requires no permission\n", m->name);
		*status = 0;
	} else {
		printf("no: %s is denied to every token\n", m->name);
		*status = STATUS_NO;
	}
	return false;
}

/* ---- what is known ---- */

static struct json *
read_linked(enum acl_linked kind, const char *id, void *arg)
{
	const struct acl_kind	*k = kind == ACL_LINKED_ROLE ? &acl_role_kind :
				    &acl_policy_kind;
	struct json		*tree = NULL;
	struct answer		 ans;
	char			*what;

	xasprintf(&what, "Error reading %s \"%s\"", k->name, id);
	if (acl_read(arg, k, id, NULL, what, &ans) == 0) {
		tree = ans.json;
		ans.json = NULL;
		answer_free(&ans);
	}
	free(what);
	return tree;
}

/* Returns the default policy in a response of /v1/agent/self. */
static enum acl_default
default_of(const struct json *self)
{
	const struct json	*debug = json_get(self, "DebugConfig");
	const struct json	*allow;

	allow = json_get(json_get(debug, "acl"), "default_allow");
	return strcmp(text_of(debug, "ACLDefaultPolicy"), "allow") == 0 ||
	    (allow != NULL && allow->truth) ? ACL_DEFAULT_ALLOW :
	    ACL_DEFAULT_DENY;
}

/* By its secret, or else by its accessor or the beginning of that. */
static int
read_token(struct ctl *c, const char *arg, struct answer *ans)
{
	char	*id;
	int	 rc;

	if (acl_read_by_secret(c, arg, NULL, ans) == 0)
		return 0;
	if ((id = acl_id_given(c, &acl_token_kind, arg, NULL)) == NULL)
		return -1;
	rc = acl_read(c, &acl_token_kind, id, NULL, "reading token", ans);
	free(id);
	return rc;
}

/* ---- the answer ---- */

/* Prints the verdict, and returns the exit status. */
static int
decide(struct ctl *c, const struct json *token, const struct acl_permission *q)
{
	struct acl_explain_source	 source = { .read = read_linked };
	struct answer			 self;
	char				*why;
	int				 allowed;

	if (request(c, "GET", "/v1/agent/self", NULL, "querying Consul agent",
	    &self) == -1)
		return 1;
	source.arg = c;
	source.datacenter = text_of(json_get(self.json, "Config"),
	    "Datacenter");
	source.otherwise = q->resource != ACL_AGENT &&
	    permission_servers_deny(c) ? ACL_DEFAULT_DENY : default_of(self.json);
	if ((allowed = acl_explain_token(token, &source, q, &why)) != -1)
		printf("%s: %s\n", allowed == 1 ? "yes" : "no", why);
	else if (why != NULL)
		fprintf(stderr, "%s\n", why);
	free(why);
	answer_free(&self);
	return allowed == -1 ? 1 : allowed == 1 ? 0 : STATUS_NO;
}

int
cmd_acl_explain(struct ctl *c, int argc, char **argv)
{
	struct acl_permission	 q;
	struct answer		 token = { 0 };
	const char		*who;
	int			 a, rc;

	if ((a = options_data(c, NULL, 3, argc, argv, &rc)) == -1)
		return rc;
	if (argc - a != 2 && argc - a != 3) {
		fprintf(stderr, "Specify a token, an RPC method or permission, "
		    "and optionally a resource name\n");
		return 1;
	}
	who = hide(c, argv[a]);
	q.name = argc - a == 3 ? argv[a + 2] : "";
	if (!understand(argv[a + 1], &q, &rc))
		return rc;
	rc = 1;
	if (read_token(c, who, &token) == 0)
		rc = decide(c, token.json, &q);
	answer_free(&token);
	return rc;
}
