/*
 * Templated policies: built-in sets of rules with at most one variable, Name.
 *
 * A template is a table of rules, and its variable only ever becomes the name
 * in one of them.  No text is parsed, so no value can add a rule.
 */
#ifndef COMMON_ACL_TEMPLATE_H
#define COMMON_ACL_TEMPLATE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/acl/acl.h"

#define ACL_TEMPLATE_SERVICE	"builtin/service"
#define ACL_TEMPLATE_NODE	"builtin/node"

enum acl_variable {
	ACL_VARIABLE_NONE,
	ACL_VARIABLE_SERVICE,		/* required: a service's name */
	ACL_VARIABLE_NODE,		/* required: a node's name */
	ACL_VARIABLE_OPTIONAL_NODE
};

struct acl_template_rule;

struct acl_template {
	const char			*name;
	const char			*id;	/* the same as in Consul */
	const char			*description;
	enum acl_variable		 variable;
	const struct acl_template_rule	*rules;
	/* Replaces the rules if an optional variable is not given. */
	const struct acl_template_rule	*unnamed;
};

/* Sorted by name. */
extern const struct acl_template acl_templates[];
extern const size_t acl_ntemplates;

/* Returns NULL if there is no template of that name, or name is NULL. */
const struct acl_template *acl_template_find(const char *name);
bool acl_template_needs_variable(const struct acl_template *);
/*
 * Returns NULL if the variable, which may be NULL, suits the template.
 * Otherwise returns the reason, a constant.
 */
const char *acl_template_check(const struct acl_template *,
    const char *variable);
/*
 * Return the template's rules, and the same rules as the text of a policy.  If
 * a required variable is NULL or empty, the rules that use it are left out.
 * The caller drops the rules and frees the text.
 */
struct acl_rules *acl_template_rules(const struct acl_template *,
    const char *variable);
char *acl_template_text(const struct acl_template *, const char *variable);
/* Adds the template's rules to others, which no token may hold yet. */
void acl_template_append(struct acl_rules *, const struct acl_template *,
    const char *variable);

/* Returns true if a service identity may have this name. */
bool acl_identity_fits(const char *);
/* The same for a node, whose name can also have dots and capital letters. */
bool acl_node_identity_fits(const char *);

#endif
