/*
 * acl explain: may a token do that, and which rule of which policy says so?
 * Token, roles and policies are read by the API; the decision is made here, by
 * the code that agents decide with.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/privsep/method.h"
#include "common/acl/template.h"
#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

#define STATUS_NO	2

/* ---- what is asked ---- */

struct question {
	enum acl_resource	 resource;
	enum acl_access		 access;
	const char		*name;
};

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
	{ "Coordinate.", ACL_NODE }, { "Gossip.", ACL_NODE },
	{ "Health.NodeChecks", ACL_NODE }, { "Intention.", ACL_INTENTION },
	{ "Internal.EventFire", ACL_EVENT }, { "Internal.Node", ACL_NODE },
	{ "KVS.", ACL_KEY }, { "PreparedQuery.Exec", ACL_SERVICE },
	{ "PreparedQuery.", ACL_QUERY }, { "Session.", ACL_SESSION },
	{ "Txn.", ACL_KEY }, { "", ACL_SERVICE }
};

/* "service:write" */
static bool
right_of_words(const char *arg, struct question *q)
{
	const char	*colon = strchr(arg, ':');
	char		*resource;
	int		 r, a;

	if (colon == NULL)
		return false;
	resource = xstrndup(arg, (size_t)(colon - arg));
	r = acl_resource_find(resource);
	a = acl_access_find(colon + 1);
	free(resource);
	if (r == -1 || a == -1)
		return false;
	q->resource = (enum acl_resource)r;
	q->access = (enum acl_access)a;
	return true;
}

static bool
right_of_method(const struct method *m, struct question *q)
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
understand(const char *arg, struct question *q, int *status)
{
	const struct method	*m;

	*status = 1;
	if (right_of_words(arg, q))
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

/* The policies of a token, as they are found. */
struct found {
	struct ctl		*ctl;
	char			*datacenter;
	enum acl_default	 otherwise;
	struct acl_part		*part;
	size_t			 n;
};

static void
found_clear(struct found *f)
{
	size_t	i;

	for (i = 0; i < f->n; i++) {
		free((char *)(uintptr_t)f->part[i].name);
		acl_rules_drop(f->part[i].rules);
	}
	free(f->part);
	free(f->datacenter);
}

/* Takes both; the name goes on behind "policy ". */
static void
add_part(struct found *f, char *name, struct acl_rules *rules)
{
	f->part = xreallocarray(f->part, f->n + 1, sizeof(*f->part));
	f->part[f->n].name = name;
	f->part[f->n++].rules = rules;
}

/* Is it for the agent's datacenter?  An empty list is for all. */
static bool
holds_here(const struct found *f, const struct json *thing)
{
	const struct json	*j = json_get(thing, "Datacenters");

	if (j == NULL || j->child == NULL)
		return true;
	for (j = j->child; j != NULL; j = j->next)
		if (strcmp(str_or(j->str, ""), f->datacenter) == 0)
			return true;
	return false;
}

static int
add_rules(struct found *f, char *name, const char *text,
    enum acl_syntax syntax)
{
	struct acl_rules	*rules;
	char			*why = NULL;

	if ((rules = acl_rules_parse(text, syntax, &why)) != NULL) {
		add_part(f, name, rules);
		return 0;
	}
	fprintf(stderr, "Error reading the rules of policy %s: %s\n", name,
	    str_or(why, "no rules"));
	free(why);
	free(name);
	return -1;
}

/* The thing that a link of a token or role names. */
static int
read_linked(struct found *f, const struct acl_kind *k, const struct json *link,
    struct answer *ans)
{
	const char	*id = text_of(link, "ID");
	char		*what;
	int		 rc;

	xasprintf(&what, "Error reading %s \"%s\"", k->name, id);
	rc = acl_read(f->ctl, k, id, NULL, what, ans);
	free(what);
	return rc;
}

static int
add_policy(struct found *f, const struct json *link)
{
	struct answer	 ans;
	int		 rc = 0;

	if (read_linked(f, &acl_policy_kind, link, &ans) != 0)
		return -1;
	if (holds_here(f, ans.json))
		rc = add_rules(f, xstrdup(text_of(ans.json, "Name")),
		    text_of(ans.json, "Rules"), ACL_SYNTAX_CURRENT);
	answer_free(&ans);
	return rc;
}

static void
add_templated(struct found *f, const struct json *list)
{
	const struct acl_template	*t;
	const struct json		*j;

	for (j = list == NULL ? NULL : list->child; j != NULL; j = j->next) {
		t = acl_template_find(text_of(j, "TemplateName"));
		if (t != NULL && holds_here(f, j))
			add_part(f, xstrdup(t->name), acl_template_rules(t,
			    acl_variable_of(json_get(j, "TemplateVariables"))));
	}
}

/* What tokens and roles have alike. */
static int
add_grants(struct found *f, const struct json *thing)
{
	const struct json	*j;
	const char		*name;
	char			*title;

	j = json_get(thing, "Policies");
	for (j = j == NULL ? NULL : j->child; j != NULL; j = j->next)
		if (add_policy(f, j) == -1)
			return -1;
	j = json_get(thing, "ServiceIdentities");
	for (j = j == NULL ? NULL : j->child; j != NULL; j = j->next) {
		name = text_of(j, "ServiceName");
		if (!holds_here(f, j))
			continue;
		xasprintf(&title, "for service identity %s", name);
		add_part(f, title, acl_rules_of_service(name));
	}
	j = json_get(thing, "NodeIdentities");
	for (j = j == NULL ? NULL : j->child; j != NULL; j = j->next) {
		name = text_of(j, "NodeName");
		if (strcmp(text_of(j, "Datacenter"), f->datacenter) != 0)
			continue;
		xasprintf(&title, "for node identity %s", name);
		add_part(f, title, acl_rules_of_node(name));
	}
	add_templated(f, json_get(thing, "TemplatedPolicies"));
	return 0;
}

static int
add_token(struct found *f, const struct json *token)
{
	const struct json	*j = json_get(token, "Roles");
	struct answer		 ans;
	int			 rc;

	if (*text_of(token, "Rules") != '\0' && add_rules(f,
	    xstrdup("embedded in the token"), text_of(token, "Rules"),
	    ACL_SYNTAX_OLD) == -1)
		return -1;
	if (add_grants(f, token) == -1)
		return -1;
	for (j = j == NULL ? NULL : j->child; j != NULL; j = j->next) {
		if (read_linked(f, &acl_role_kind, j, &ans) != 0)
			return -1;
		rc = add_grants(f, ans.json);
		answer_free(&ans);
		if (rc == -1)
			return -1;
	}
	return 0;
}

/* The agent says where it is and what holds where no rule says anything. */
static int
ask_agent(struct found *f)
{
	const struct json	*debug, *acl;
	struct answer		 ans;
	bool			 allow;

	if (request(f->ctl, "GET", "/v1/agent/self", NULL,
	    "querying Consul agent", &ans) == -1)
		return -1;
	f->datacenter = xstrdup(text_of(json_get(ans.json, "Config"),
	    "Datacenter"));
	debug = json_get(ans.json, "DebugConfig");
	acl = json_get(json_get(debug, "acl"), "default_allow");
	allow = strcmp(text_of(debug, "ACLDefaultPolicy"), "allow") == 0 ||
	    (acl != NULL && acl->truth);
	f->otherwise = allow ? ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY;
	answer_free(&ans);
	return 0;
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

static int
decide(const struct found *f, const char *accessor, const struct question *q)
{
	const struct acl	*acl;
	char			*why;
	bool			 may;

	acl = acl_new(accessor, f->part, f->n, f->otherwise);
	may = acl_allows(acl, q->resource, q->access, q->name);
	why = acl_explain(acl, q->resource, q->access, q->name);
	printf("%s: %s\n", may ? "yes" : "no", why);
	free(why);
	acl_drop(acl);
	return may ? 0 : STATUS_NO;
}

int
cmd_acl_explain(struct ctl *c, int argc, char **argv)
{
	struct question	 q;
	struct found	 f = { .ctl = c };
	struct answer	 token = { 0 };
	const char	*who;
	int		 a, rc;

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
	if (read_token(c, who, &token) == 0 && ask_agent(&f) == 0 &&
	    add_token(&f, token.json) == 0)
		rc = decide(&f, text_of(token.json, "AccessorID"), &q);
	answer_free(&token);
	found_clear(&f);
	return rc;
}
