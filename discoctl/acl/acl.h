/*
 * What the commands of access control share.  Tokens, policies, roles, auth
 * methods and binding rules are found, read, listed, deleted and shown alike,
 * by a row of a table for each of them.
 */
#ifndef DISCOCTL_ACL_ACL_H
#define DISCOCTL_ACL_ACL_H

#include <stdbool.h>

#include "discoctl/lib/ctl.h"
#include "discoctl/lib/api_json.h"

/* ---- lookup.c: which one ---- */

struct acl_line;

struct acl_kind {
	const char	*word;		/* of commands, paths: "auth-method" */
	const char	*all;		/* path of the list: "auth-methods" */
	const char	*name;		/* in sentences: "auth method" */
	const char	*id_name;	/* "rule", as errors call its IDs */
	const char	*key;		/* of what names it: "AccessorID" */
	bool		 by_id, by_name;	/* -id, -name */
	const char	*none;		/* said by read without either */
	const char	*none_delete;	/* the same by delete */
	const struct acl_line *lines;	/* see print.c */
	const struct shape *one, *row;	/* its JSON, and in lists */
};
extern const struct acl_kind acl_token_kind, acl_policy_kind, acl_role_kind,
    acl_method_kind, acl_rule_kind;

#define ACL_ACCESSOR_OPTION(value)					\
	{ "accessor-id", OPT_STR, &(value), "<string>",			\
	  "The same as -id.", NULL }

/* That of a command: "acl token read" is about tokens. */
const struct acl_kind *acl_kind_of(const struct ctl *);
/*
 * The whole ID of which this is the beginning, for the caller to free.  NULL: said
 * why not, behind WHAT, which request() explains.
 */
char *acl_id_of(struct ctl *, const struct acl_kind *, const char *start,
    const char *what);
/* By -id or -name, one of which is not empty; "Error determining ...". */
char *acl_id_given(struct ctl *, const struct acl_kind *, const char *start,
    const char *name);
/* "/v1/acl/WORD/ID" with the target's query; more: "name/", "" ...; id NULL:
 * without it.  The caller frees it. */
char *acl_path(const struct ctl *, const char *word, const char *more,
    const char *id);
/* Reads one, by its ID or its name.  -1: said why not, or that there is none. */
int acl_read(struct ctl *, const struct acl_kind *, const char *id,
    const char *name, const char *what, struct answer *);
/* The token that has this secret: who has it can ask what it is. */
int acl_read_by_secret(struct ctl *, const char *secret, const char *what,
    struct answer *);
/* Reads a token with its roles and policies; id may be "self". */
int acl_read_expanded(struct ctl *, const char *id, struct answer *);
/* The row of a list whose member has that text, or NULL. */
const struct json *acl_row(const struct json *list, const char *key,
    const char *text);

/* ---- print.c: how it is printed ---- */

struct acl_view {
	const struct ctl	*ctl;	/* for -format */
	bool			 meta;
};
#define ACL_META_OPTION(v)						\
	{ "meta", OPT_FLAG, &(v).meta, NULL,				\
	  "Also show the hash and the Raft indexes.", NULL }

void acl_show(const struct acl_kind *, const struct acl_view *,
    const struct json *);
void acl_show_all(const struct acl_kind *, const struct acl_view *,
    const struct json *);

/* ---- body.c: what is sent ---- */

/*
 * An object that is written member by member; what nobody writes stays as `now`
 * has it.  now: what is there, or NULL.
 */
struct acl_body {
	struct jw		*jw;
	const struct json	*now;
	struct strs		 said;
};
void acl_body_init(struct acl_body *, const struct json *now);
/* What follows by body->jw is that member's value. */
void acl_body_key(struct acl_body *, const char *key);
/* NULL: left as it is. */
void acl_body_str(struct acl_body *, const char *key, const char *value);
/* Sends it and shows the answer, or with view NULL does not.  id: of what is
 * changed, or NULL.  An exit status. */
int acl_body_send(struct ctl *, struct acl_body *, const struct acl_kind *,
    const char *id, const char *what, const struct acl_view *);
void acl_body_clear(struct acl_body *);

/* What a token or role is given, as options say it. */
struct acl_grants {
	struct strs	policy_names, policy_ids, role_names, role_ids;
	struct strs	services, nodes;
	const char	*template;	/* NULL or "": none */
	struct strs	vars;		/* its variables: "name:VALUE" */
};
#define ACL_GRANT_OPTIONS(g)						\
	{ "node-identity", OPT_LIST, &(g).nodes, "<node:datacenter>",	\
	  "Grant the permissions that this node's agent needs.", NULL }, \
	{ "policy-id", OPT_LIST, &(g).policy_ids, "<value>",		\
	  "Attach the policy with this ID or ID prefix.", NULL },	\
	{ "policy-name", OPT_LIST, &(g).policy_names, "<value>",	\
	  "Attach the policy with this name.", NULL },			\
	{ "service-identity", OPT_LIST, &(g).services,			\
	  "<service[:datacenter,...]>",					\
	  "Grant the permissions that instances of this service need, in all " \
	  "datacenters or only in those listed.", NULL }
#define ACL_VAR_OPTION(list)						\
	{ "var", OPT_LIST, &(list), "<name:value>",			\
	  "Set the variable of the templated policy.", NULL }
#define ACL_TEMPLATE_OPTIONS(g)						\
	{ "templated-policy", OPT_STR, &(g).template, "<string>",	\
	  "Attach this templated policy, such as builtin/dns.", NULL },	\
	ACL_VAR_OPTION((g).vars)
/* For updates; replace receives the value of the second option. */
#define ACL_TEMPLATE_UPDATE_OPTIONS(g, replace)				\
	{ "append-templated-policy", OPT_STR, &(g).template, "<string>", \
	  "Add this templated policy.", NULL },				\
	{ "replace-templated-policy", OPT_STR, &(replace), "<string>",	\
	  "Replace the templated policies with this one. An empty "	\
	  "value removes them all.", NULL },				\
	ACL_VAR_OPTION((g).vars)
#define ACL_ROLE_OPTIONS(g)						\
	{ "role-id", OPT_LIST, &(g).role_ids, "<value>",		\
	  "Attach the role with this ID or ID prefix.", NULL },		\
	{ "role-name", OPT_LIST, &(g).role_names, "<value>",		\
	  "Attach the role with this name.", NULL }

/* Those that are there already stay. */
enum { ACL_KEEP_POLICIES = 1, ACL_KEEP_ROLES = 2, ACL_KEEP_SERVICES = 4,
    ACL_KEEP_NODES = 8, ACL_KEEP_TEMPLATED = 16, ACL_KEEP_ALL = 31 };

bool acl_grants_none(const struct acl_grants *);
/*
 * Applies -replace-templated-policy, which may be NULL, to the grants and to
 * *keep.  Returns false after printing an error.
 */
bool acl_grants_replace_template(struct acl_grants *, const char *replace,
    unsigned *keep);
/* Completes the IDs.  false: said what is wrong. */
bool acl_grants_good(struct ctl *, struct acl_grants *);
void acl_grants_put(struct acl_body *, const struct acl_grants *,
    unsigned keep);
void acl_grants_clear(struct acl_grants *);

/* ---- template.c ---- */

/*
 * Finds VALUE in arguments of the form "name", separator, VALUE.  *value is
 * borrowed, or NULL without arguments.  Returns false after printing an error.
 */
bool acl_variable_parse(const struct strs *, char separator,
    const char **value);
/* Writes the object of a template's variables.  value may be NULL. */
void acl_variable_put(struct jw *, const char *value);

/* ---- translate.c ---- */

/*
 * The rules of a token of the old kind, in the current syntax.  secret: arg is
 * that, not an accessor.  NULL: said why not, behind WHAT.
 */
char *acl_old_token_rules(struct ctl *, const char *arg, bool secret,
    const char *what);
/*
 * Like data_of(), for the text of rules, which the caller frees.  Prints an
 * error after WHAT and returns NULL if it cannot be read or has a NUL byte.
 */
char *acl_rules_load(const char *arg, const char *what);

#endif
