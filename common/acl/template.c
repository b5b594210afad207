/*
 * The table of templated policies.  See template.h.  Service and node
 * identities are two of its rows.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl_int.h"
#include "common/acl/template.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"

#define IDENTITY_MAX	256

#define DIGITS	"0123456789"
#define LOWER	"abcdefghijklmnopqrstuvwxyz"
#define UPPER	"ABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* A list of them ends with LEVEL_NONE. */
struct acl_template_rule {
	enum acl_resource	 resource;
	enum acl_level		 level;
	const char		*suffix; /* of the variable; NULL: all names */
};

#define RULES(...) (const struct acl_template_rule[]){ __VA_ARGS__, { 0 } }
#define ID(n)	"00000000-0000-0000-0000-00000000000" #n

const struct acl_template acl_templates[] = {
	{ "builtin/api-gateway", ID(8),
	    "Register an API gateway, and look up all services and nodes.",
	    ACL_VARIABLE_SERVICE, RULES(
		{ ACL_SERVICE, LEVEL_WRITE, "" },
		{ ACL_SERVICE, LEVEL_READ, NULL },
		{ ACL_NODE, LEVEL_READ, NULL }), NULL },
	{ "builtin/dns", ID(5),
	    "Look up all services, nodes and prepared queries, as DNS does.",
	    ACL_VARIABLE_NONE, RULES(
		{ ACL_SERVICE, LEVEL_READ, NULL },
		{ ACL_NODE, LEVEL_READ, NULL },
		{ ACL_QUERY, LEVEL_READ, NULL }), NULL },
	{ ACL_TEMPLATE_NODE, ID(4),
	    "Register a node, and look up all services.",
	    ACL_VARIABLE_NODE, RULES(
		{ ACL_NODE, LEVEL_WRITE, "" },
		{ ACL_SERVICE, LEVEL_READ, NULL }), NULL },
	{ "builtin/nomad-client", ID(9),
	    "Register any service, and read all agents, nodes and keys.  With "
	    "a node's name: register any service, write that node and read "
	    "its agent.",
	    ACL_VARIABLE_OPTIONAL_NODE, RULES(
		{ ACL_AGENT, LEVEL_READ, "" },
		{ ACL_NODE, LEVEL_WRITE, "" },
		{ ACL_SERVICE, LEVEL_WRITE, NULL }), RULES(
		{ ACL_AGENT, LEVEL_READ, NULL },
		{ ACL_KEY, LEVEL_READ, NULL },
		{ ACL_NODE, LEVEL_READ, NULL },
		{ ACL_SERVICE, LEVEL_WRITE, NULL }) },
	{ "builtin/nomad-server", ID(6),
	    "Manage ACLs, register any service, and read all agents and nodes.",
	    ACL_VARIABLE_NONE, RULES(
		{ ACL_ACL, LEVEL_WRITE, NULL },
		{ ACL_AGENT, LEVEL_READ, NULL },
		{ ACL_NODE, LEVEL_READ, NULL },
		{ ACL_SERVICE, LEVEL_WRITE, NULL }), NULL },
	{ ACL_TEMPLATE_SERVICE, ID(3),
	    "Register a service and its sidecar proxy, and look up all "
	    "services and nodes.",
	    ACL_VARIABLE_SERVICE, RULES(
		{ ACL_SERVICE, LEVEL_WRITE, "" },
		{ ACL_SERVICE, LEVEL_WRITE, "-sidecar-proxy" },
		{ ACL_SERVICE, LEVEL_READ, NULL },
		{ ACL_NODE, LEVEL_READ, NULL }), NULL }
};
const size_t acl_ntemplates = NELEM(acl_templates);

const struct acl_template *
acl_template_find(const char *name)
{
	for (size_t i = 0; i < acl_ntemplates; i++)
		if (strcmp(acl_templates[i].name, str_or(name, "")) == 0)
			return &acl_templates[i];
	return NULL;
}

/* ---- variables ---- */

/* A name has no punctuation at its ends. */
static bool
identity_fits(const char *name, const char *allowed)
{
	size_t n = strlen(name);

	return n > 0 && n <= IDENTITY_MAX && strspn(name, allowed) == n &&
	    strchr("-_.", name[0]) == NULL &&
	    strchr("-_.", name[n - 1]) == NULL;
}

bool
acl_identity_fits(const char *name)
{
	return identity_fits(name, DIGITS LOWER "-_");
}

bool
acl_node_identity_fits(const char *name)
{
	return identity_fits(name, DIGITS LOWER UPPER "-_.");
}

bool
acl_template_needs_variable(const struct acl_template *t)
{
	return t->variable == ACL_VARIABLE_SERVICE ||
	    t->variable == ACL_VARIABLE_NODE;
}

const char *
acl_template_check(const struct acl_template *t, const char *variable)
{
	if (str_empty(variable))
		return acl_template_needs_variable(t) ?
		    "the variable Name is required" : NULL;
	if (t->variable == ACL_VARIABLE_NONE)
		return "the template has no variables";
	if (t->variable == ACL_VARIABLE_SERVICE)
		return acl_identity_fits(variable) ? NULL :
		    "Name must be a service name of lower-case letters, "
		    "digits, '-' and '_'";
	return acl_node_identity_fits(variable) ? NULL :
	    "Name must be a node name of letters, digits, '-', '_' and '.'";
}

/* ---- rules ---- */

void
acl_template_append(struct acl_rules *rules, const struct acl_template *t,
    const char *variable)
{
	const struct acl_template_rule	*r = t->rules;
	char				*name;

	if (t->variable == ACL_VARIABLE_OPTIONAL_NODE && str_empty(variable))
		r = t->unnamed;
	for (; r->level != LEVEL_NONE; r++) {
		if (r->suffix == NULL)
			acl_rules_add(rules, r->resource, true, "", r->level);
		else if (!str_empty(variable)) {
			xasprintf(&name, "%s%s", variable, r->suffix);
			acl_rules_add(rules, r->resource, false, name,
			    r->level);
			free(name);
		}
	}
}

struct acl_rules *
acl_template_rules(const struct acl_template *t, const char *variable)
{
	struct acl_rules	*rules = acl_rules_new();

	acl_template_append(rules, t, variable);
	return rules;
}

static void
put_rule(struct wbuf *w, const struct acl_rule *r)
{
	const char *level = r->grant.level == LEVEL_WRITE ? "write" : "read";

	wb_str(w, acl_resource_names[r->resource]);
	if (r->resource == ACL_ACL) {
		wb_printf(w, " = \"%s\"\n", level);
		return;
	}
	wb_str(w, r->prefix ? "_prefix " : " ");
	go_quote(w, r->name);
	wb_printf(w, " {\n  policy = \"%s\"\n}\n", level);
}

char *
acl_template_text(const struct acl_template *t, const char *variable)
{
	struct acl_rules	*rules = acl_template_rules(t, variable);
	struct wbuf		 w;

	wb_init(&w, 0);
	for (size_t i = 0; i < rules->n; i++)
		put_rule(&w, &rules->rule[i]);
	acl_rules_drop(rules);
	return wb_detach_str(&w);
}

struct acl_rules *
acl_rules_of_service(const char *service)
{
	return acl_template_rules(acl_template_find(ACL_TEMPLATE_SERVICE),
	    service);
}

struct acl_rules *
acl_rules_of_node(const char *node)
{
	return acl_template_rules(acl_template_find(ACL_TEMPLATE_NODE), node);
}
