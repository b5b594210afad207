/*
 * acl policy create, update; acl role create, update.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

/* ---- policies ---- */

struct policy {
	const char	*name, *description, *rules;
	struct strs	 datacenters;
};
#define POLICY_OPTIONS(p)						\
	{ "name", OPT_STR, &(p).name, "<string>",			\
	  "Name of the policy.", NULL },				\
	{ "description", OPT_STR, &(p).description, "<string>",		\
	  "Description of the policy.", NULL },				\
	{ "rules", OPT_STR, &(p).rules, "<string>",			\
	  "The policy's rules: literal text, @FILE, or - for standard input.", \
	  NULL },							\
	{ "valid-datacenter", OPT_LIST, &(p).datacenters, "<value>",	\
	  "Apply the policy only in this datacenter. Default: all "	\
	  "datacenters.", NULL }

/* None: all of them, or those that are there already. */
static void
put_datacenters(struct acl_body *b, const struct strs *l)
{
	size_t	i;

	if (l->n == 0)
		return;
	acl_body_key(b, "Datacenters");
	jw_arr(b->jw);
	for (i = 0; i < l->n; i++)
		jw_str(b->jw, l->item[i]);
	jw_end_arr(b->jw);
}

static void
warn_of_rules(const char *rules, const char *argument)
{
	char	*warning = acl_rules_warning(rules, ACL_SYNTAX_CURRENT);

	if (argument != NULL && rules[strspn(rules, " \t\r\n")] == '\0' &&
	    (*argument == '@' || *argument == '-'))
		fprintf(stderr, "Warning: %s is empty, so the policy now has "
		    "no rules\n", *argument == '@' ? argument + 1 :
		    "standard input");
	if (warning != NULL)
		fprintf(stderr, "Warning: %s\n", warning);
	free(warning);
}

/* By -rules or -from-token.  NULL: said why not. */
static char *
rules_of(struct ctl *c, const char *rules, const char *token, bool secret)
{
	char	*data, *text;
	size_t	 len;

	if (str_empty(token))
		return acl_rules_load(str_or(rules, ""),
		    "Error loading rules:");
	if (!str_empty(rules)) {
		fprintf(stderr, "Error loading rules: Cannot specify both "
		    "-rules and -from-token\n");
		return NULL;
	}
	data = text_of_argument(token, &len,
	    "Error loading rules: Invalid -from-token value:");
	if (data == NULL)
		return NULL;
	data[strcspn(data, "\r\n")] = '\0';
	text = acl_old_token_rules(c, data, secret, "loading rules");
	free(data);
	return text;
}

int
cmd_policy_create(struct ctl *c, int argc, char **argv)
{
	struct policy	 p = { 0 };
	struct acl_view	 view = { .ctl = c };
	const char	*token = NULL;
	bool		 secret = false;
	const struct opt opts[] = {
		POLICY_OPTIONS(p), ACL_META_OPTION(view),
		{ "from-token", OPT_SECRET, &token, "<string>",
		  "Take the rules from this legacy token: its accessor ID, "
		  "@FILE, or - for standard input.", NULL },
		{ "token-secret", OPT_FLAG, &secret, NULL,
		  "Treat the value of -from-token as a secret, not an accessor "
		  "ID.", NULL },
		{ 0 }
	};
	struct acl_body	 b;
	char		*rules = NULL;
	int		 rc = 1;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	rc = 1;
	if (str_empty(p.name)) {
		fprintf(stderr, "Missing require '-name' flag\n");
		usage(c, opts, stderr);
	} else if ((rules = rules_of(c, p.rules, token, secret)) != NULL) {
		acl_body_init(&b, NULL);
		acl_body_str(&b, "Name", p.name);
		acl_body_str(&b, "Description", p.description);
		acl_body_str(&b, "Rules", rules);
		put_datacenters(&b, &p.datacenters);
		rc = acl_body_send(c, &b, &acl_policy_kind, NULL,
		    "Failed to create new policy", &view);
		if (rc == 0)
			warn_of_rules(rules, p.rules);
		acl_body_clear(&b);
	}
	free(rules);
	strs_clear(&p.datacenters);
	return rc;
}

/* now: what is to be kept, or NULL. */
static int
policy_put(struct ctl *c, const struct policy *p, const char *id,
    const struct json *now, const struct acl_view *view)
{
	struct acl_body	 b;
	char		*rules = NULL, *what;
	int		 rc;

	if (p->rules != NULL && (rules = acl_rules_load(p->rules,
	    "Error loading data source:")) == NULL)
		return 1;
	acl_body_init(&b, now);
	acl_body_str(&b, "ID", id);
	acl_body_str(&b, "Name", p->name);
	acl_body_str(&b, "Description", p->description);
	acl_body_str(&b, "Rules", rules);
	put_datacenters(&b, &p->datacenters);
	xasprintf(&what, "Error updating policy \"%s\"", id);
	rc = acl_body_send(c, &b, &acl_policy_kind, id, what, view);
	if (rc == 0 && rules != NULL)
		warn_of_rules(rules, p->rules);
	free(what);
	free(rules);
	acl_body_clear(&b);
	return rc;
}

int
cmd_policy_update(struct ctl *c, int argc, char **argv)
{
	struct policy	 p = { 0 };
	struct acl_view	 view = { .ctl = c };
	const char	*start = NULL;
	bool		 no_merge = false;
	const struct opt opts[] = {
		{ "id", OPT_STR, &start, "<string>",
		  "ID or ID prefix of the policy. Without it, -name selects "
		  "the policy.", NULL },
		POLICY_OPTIONS(p), ACL_META_OPTION(view),
		{ "no-merge", OPT_FLAG, &no_merge, NULL,
		  "Clear the fields that you do not specify, instead of "
		  "keeping them.", NULL },
		{ 0 }
	};
	struct answer	 now = { 0 };
	char		*id, *what;
	int		 rc;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if (str_empty(start) && str_empty(p.name)) {
		fprintf(stderr, "%s\n", acl_policy_kind.none);
		return 1;
	}
	if ((id = acl_id_given(c, &acl_policy_kind, start, p.name)) == NULL)
		return 1;
	xasprintf(&what, "Error reading policy \"%s\"", id);
	rc = no_merge ? 0 : acl_read(c, &acl_policy_kind, id, NULL, what, &now);
	free(what);
	if (rc == 0)
		rc = policy_put(c, &p, id, now.json, &view);
	answer_free(&now);
	free(id);
	strs_clear(&p.datacenters);
	return rc == 0 ? 0 : 1;
}

/* ---- roles ---- */

int
cmd_role_create(struct ctl *c, int argc, char **argv)
{
	const char		*name = NULL, *description = NULL;
	struct acl_grants	 g = { 0 };
	struct acl_view		 view = { .ctl = c };
	const struct opt	 opts[] = {
		{ "name", OPT_STR, &name, "<string>",
		  "Name of the role.", NULL },
		{ "description", OPT_STR, &description, "<string>",
		  "Description of the role.", NULL },
		ACL_GRANT_OPTIONS(g), ACL_TEMPLATE_OPTIONS(g),
		ACL_META_OPTION(view), { 0 }
	};
	struct acl_body		 b;
	int			 rc;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	rc = 1;
	if (str_empty(name)) {
		fprintf(stderr, "Missing require '-name' flag\n");
		usage(c, opts, stderr);
	} else if (acl_grants_none(&g))
		fprintf(stderr, "Cannot create a role without specifying "
		    "-policy-name, -policy-id, -service-identity, or "
		    "-node-identity at least once\n");
	else if (acl_grants_good(c, &g)) {
		acl_body_init(&b, NULL);
		acl_body_str(&b, "Name", name);
		acl_body_str(&b, "Description", description);
		acl_grants_put(&b, &g, 0);
		rc = acl_body_send(c, &b, &acl_role_kind, NULL,
		    "Failed to create new role", &view);
		acl_body_clear(&b);
	}
	acl_grants_clear(&g);
	return rc;
}

struct role {
	const char		*name, *description;
	struct acl_grants	 grants;
	bool			 no_merge;
	unsigned		 keep;		/* ACL_KEEP_* */
};

/* An empty name or description stays what it is, unless all is replaced. */
static int
role_put(struct ctl *c, const struct role *r, const char *id,
    const struct json *now, const struct acl_view *view)
{
	struct acl_body	 b;
	char		*what;
	int		 rc;

	acl_body_init(&b, r->no_merge ? NULL : now);
	acl_body_str(&b, "ID", id);
	acl_body_str(&b, "Name", str_empty(r->name) ? NULL : r->name);
	acl_body_str(&b, "Description", str_empty(r->description) ? NULL :
	    r->description);
	acl_grants_put(&b, &r->grants, r->keep);
	xasprintf(&what, "Error updating role \"%s\"", id);
	rc = acl_body_send(c, &b, &acl_role_kind, id, what, view);
	free(what);
	acl_body_clear(&b);
	return rc;
}

int
cmd_role_update(struct ctl *c, int argc, char **argv)
{
	struct role	 r = { .keep = ACL_KEEP_ALL };
	struct acl_view	 view = { .ctl = c };
	const char	*start = NULL, *replace = NULL;
	const struct opt opts[] = {
		{ "id", OPT_STR, &start, "<string>",
		  "ID or ID prefix of the role.", NULL },
		{ "name", OPT_STR, &r.name, "<string>",
		  "New name of the role.", NULL },
		{ "description", OPT_STR, &r.description, "<string>",
		  "New description of the role.", NULL },
		ACL_GRANT_OPTIONS(r.grants), ACL_META_OPTION(view),
		ACL_TEMPLATE_UPDATE_OPTIONS(r.grants, replace),
		{ "no-merge", OPT_FLAG, &r.no_merge, NULL,
		  "Clear the fields that you do not specify, instead of "
		  "keeping them.", NULL },
		{ 0 }
	};
	struct answer	 now = { 0 };
	char		*id = NULL;
	int		 rc;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	rc = 1;
	if (str_empty(start))
		fprintf(stderr, "Cannot update a role without specifying the "
		    "-id parameter\n");
	else if (acl_grants_replace_template(&r.grants, replace, &r.keep) &&
	    (id = acl_id_given(c, &acl_role_kind, start, NULL)) != NULL &&
	    acl_read(c, &acl_role_kind, id, NULL,
	    "Error when retrieving current role", &now) == 0 &&
	    acl_grants_good(c, &r.grants))
		rc = role_put(c, &r, id, now.json, &view);
	answer_free(&now);
	free(id);
	acl_grants_clear(&r.grants);
	return rc;
}
