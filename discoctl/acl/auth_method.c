/*
 * acl auth-method create, update; acl binding-rule create, update.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

/* ---- auth methods ---- */

struct method {
	const char	*name, *type, *display_name, *description, *locality;
	int64_t		 ttl_ns;
	const char	*config;
	const char	*host, *ca_cert, *jwt;	/* of Kubernetes */
};
#define METHOD_OPTIONS(m)						\
	{ "name", OPT_STR, &(m).name, "<string>",			\
	  "Name of the auth method.", NULL },				\
	{ "display-name", OPT_STR, &(m).display_name, "<string>",	\
	  "Name to show in user interfaces.", NULL },			\
	{ "description", OPT_STR, &(m).description, "<string>",		\
	  "Description of the auth method.", NULL },			\
	{ "max-token-ttl", OPT_DUR, &(m).ttl_ns, "<duration>",		\
	  "Lifetime of the tokens that a login creates.", NULL },	\
	{ "token-locality", OPT_STR, &(m).locality, "<string>",		\
	  "Create \"local\" tokens, which are valid only in this datacenter, " \
	  "or \"global\" ones. Default: local.", NULL },		\
	{ "config", OPT_STR, &(m).config, "<string>",			\
	  "Configuration in JSON: literal text, @FILE, or - for standard " \
	  "input.", NULL },						\
	{ "kubernetes-host", OPT_STR, &(m).host, "<string>",		\
	  "Address of the Kubernetes API server.", NULL },		\
	{ "kubernetes-ca-cert", OPT_STR, &(m).ca_cert, "<string>",	\
	  "CA certificate of the Kubernetes API server in PEM: literal text, " \
	  "@FILE, or - for standard input.", NULL },			\
	{ "kubernetes-service-account-jwt", OPT_SECRET, &(m).jwt,	\
	  "<string>",							\
	  "JWT of a service account that is allowed to review other tokens.", \
	  NULL }

static bool
has_kubernetes(const struct method *m)
{
	return !str_empty(m->host) || !str_empty(m->ca_cert) ||
	    !str_empty(m->jwt);
}

/* All that a new one of Kubernetes needs. */
static bool
kubernetes_whole(const struct method *m)
{
	const char	*lacks = NULL;

	if (str_empty(m->host))
		lacks = "host";
	else if (str_empty(m->ca_cert))
		lacks = "ca-cert";
	else if (str_empty(m->jwt))
		lacks = "service-account-jwt";
	if (lacks != NULL)
		fprintf(stderr, "Missing required '-kubernetes-%s' flag\n",
		    lacks);
	return lacks == NULL;
}

/* Writes the configuration that -config has.  false: said what is wrong. */
static bool
put_given_config(struct acl_body *b, const struct method *m, bool update)
{
	struct json	*j;
	char		*text, err[256];
	size_t		 len;

	if (has_kubernetes(m)) {
		fprintf(stderr, "Cannot use command line arguments with "
		    "'-config' flag%s\n", update ? "" : "s");
		return false;
	}
	text = text_of_argument(m->config, &len,
	    "Error loading configuration file:");
	if (text == NULL)
		return false;
	j = json_parse(text, len, err, sizeof(err));
	free(text);
	if (j == NULL || j->type != JSON_OBJECT) {
		fprintf(stderr, "Error parsing JSON %s: %s\n", update ?
		    "for auth method config" : "configuration file",
		    j == NULL ? err : "no object");
		json_free(j);
		return false;
	}
	acl_body_key(b, "Config");
	jw_tree(b->jw, j);
	json_free(j);
	return true;
}

/* The same of Kubernetes' options; what they do not say stays. */
static bool
put_kubernetes(struct acl_body *b, const struct method *m)
{
	const struct json	*now = NULL, *j;
	char			*cert = NULL;
	size_t			 len;

	if (!str_empty(m->ca_cert)) {
		cert = text_of_argument(m->ca_cert, &len,
		    "Invalid '-kubernetes-ca-cert' value:");
		if (cert == NULL)
			return false;
		if (len == 0) {
			fprintf(stderr, "Kubernetes CA Cert is empty\n");
			free(cert);
			return false;
		}
	}
	if (b->now != NULL)
		now = json_get(b->now, "Config");
	acl_body_key(b, "Config");
	jw_obj(b->jw);
	for (j = now == NULL ? NULL : now->child; j != NULL; j = j->next)
		if (!(strcmp(j->key, "Host") == 0 && !str_empty(m->host)) &&
		    !(strcmp(j->key, "CACert") == 0 && cert != NULL) &&
		    !(strcmp(j->key, "ServiceAccountJWT") == 0 &&
		    !str_empty(m->jwt))) {
			jw_key(b->jw, j->key);
			jw_tree(b->jw, j);
		}
	if (!str_empty(m->host)) {
		jw_key(b->jw, "Host");
		jw_str(b->jw, m->host);
	}
	if (cert != NULL) {
		jw_key(b->jw, "CACert");
		jw_str(b->jw, cert);
	}
	if (!str_empty(m->jwt)) {
		jw_key(b->jw, "ServiceAccountJWT");
		jw_str(b->jw, m->jwt);
	}
	jw_end_obj(b->jw);
	free(cert);
	return true;
}

/* update: there is one of that name; now: what of it is to be kept, or NULL. */
static int
method_put(struct ctl *c, const struct method *m, bool update,
    const struct json *now, const struct acl_view *view)
{
	bool		 kubernetes = strcmp(m->type, "kubernetes") == 0;
	struct acl_body	 b;
	char		 ttl[40], *what;
	int		 rc = 1;

	acl_body_init(&b, now);
	acl_body_str(&b, "Name", m->name);
	acl_body_str(&b, "Type", m->type);
	if (!str_empty(m->display_name))
		acl_body_str(&b, "DisplayName", m->display_name);
	if (!str_empty(m->description))
		acl_body_str(&b, "Description", m->description);
	if (!str_empty(m->locality))
		acl_body_str(&b, "TokenLocality", m->locality);
	if (m->ttl_ns > 0)
		acl_body_str(&b, "MaxTokenTTL",
		    dur_format(m->ttl_ns, ttl, sizeof(ttl)));
	if (!str_empty(m->config) && !put_given_config(&b, m, update))
		goto out;
	if (kubernetes && str_empty(m->config) &&
	    ((now == NULL && !kubernetes_whole(m)) || !put_kubernetes(&b, m)))
		goto out;
	if (update)
		xasprintf(&what, "Error updating auth method \"%s\"", m->name);
	else
		what = xstrdup("Failed to create new auth method");
	rc = acl_body_send(c, &b, &acl_method_kind, update ? m->name : NULL,
	    what, view);
	free(what);
out:
	acl_body_clear(&b);
	return rc;
}

int
cmd_method_create(struct ctl *c, int argc, char **argv)
{
	struct method	 m = { 0 };
	struct acl_view	 view = { .ctl = c };
	const struct opt opts[] = {
		{ "type", OPT_STR, &m.type, "<string>",
		  "Type of the auth method: jwt or kubernetes.", NULL },
		METHOD_OPTIONS(m), ACL_META_OPTION(view), { 0 }
	};
	int		 rc;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if (str_empty(m.type) || str_empty(m.name)) {
		fprintf(stderr, "Missing required '-%s' flag\n",
		    str_empty(m.type) ? "type" : "name");
		usage(c, opts, stderr);
		return 1;
	}
	return method_put(c, &m, false, NULL, &view);
}

int
cmd_method_update(struct ctl *c, int argc, char **argv)
{
	struct method	 m = { 0 };
	struct acl_view	 view = { .ctl = c };
	bool		 no_merge = false;
	const struct opt opts[] = {
		METHOD_OPTIONS(m), ACL_META_OPTION(view),
		{ "no-merge", OPT_FLAG, &no_merge, NULL,
		  "Clear the fields that you do not specify, instead of "
		  "keeping them.", NULL },
		{ 0 }
	};
	struct answer	 now = { 0 };
	int		 rc;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if (str_empty(m.name)) {
		fprintf(stderr, "Cannot update an auth method without "
		    "specifying the -name parameter\n");
		return 1;
	}
	if (acl_read(c, &acl_method_kind, NULL,
	    m.name, "Error when retrieving current auth method", &now) != 0)
		return 1;
	m.type = text_of(now.json, "Type");
	rc = method_put(c, &m, true, no_merge ? NULL : now.json, &view);
	answer_free(&now);
	return rc;
}

/* ---- binding rules ---- */

struct rule {
	const char	*method, *description, *selector, *type, *name;
	struct strs	 vars;		/* "name=VALUE" */
};
#define RULE_OPTIONS(r)							\
	{ "description", OPT_STR, &(r).description, "<string>",		\
	  "Description of the binding rule.", NULL },			\
	{ "selector", OPT_STR, &(r).selector, "<string>",		\
	  "Apply the rule only to logins whose claims match this expression.", \
	  NULL },							\
	{ "bind-type", OPT_STR, &(r).type, "<string>",			\
	  "What to grant: service or node for an identity, role, "	\
	  "policy or templated-policy. Default: service.", NULL },	\
	{ "bind-vars", OPT_PAIRS, &(r).vars, "<name=value>",		\
	  "Variable of the templated policy. ${...} inserts a claim.",	\
	  NULL },							\
	{ "bind-name", OPT_STR, &(r).name, "<string>",			\
	  "Name of what is granted. ${...} inserts a claim.", NULL }

/* A rule that nothing is kept of has to say what it binds. */
static bool
rule_whole(struct ctl *c, const struct rule *r, const struct opt *opts)
{
	const char	*lacks = NULL;

	if (str_empty(r->method))
		lacks = "method";
	else if (str_empty(r->type))
		lacks = "bind-type";
	else if (str_empty(r->name))
		lacks = "bind-name";
	if (lacks == NULL)
		return true;
	fprintf(stderr, "Missing required '-%s' flag\n", lacks);
	usage(c, opts, stderr);
	return false;
}

static int
rule_put(struct ctl *c, const struct rule *r, const char *id,
    const struct json *now, const struct acl_view *view)
{
	struct acl_body	 b;
	const char	*variable;
	char		*what;
	int		 rc;

	if (!acl_variable_parse(&r->vars, '=', &variable))
		return 1;
	acl_body_init(&b, now);
	if (variable != NULL) {
		acl_body_key(&b, "BindVars");
		acl_variable_put(b.jw, variable);
	}
	acl_body_str(&b, "ID", id);
	acl_body_str(&b, "AuthMethod", r->method);
	if (!str_empty(r->description))
		acl_body_str(&b, "Description", r->description);
	if (!str_empty(r->type))
		acl_body_str(&b, "BindType", r->type);
	if (!str_empty(r->name))
		acl_body_str(&b, "BindName", r->name);
	acl_body_str(&b, "Selector", r->selector);	/* may become empty */
	if (id != NULL)
		xasprintf(&what, "Error updating binding rule \"%s\"", id);
	else
		what = xstrdup("Failed to create new binding rule");
	rc = acl_body_send(c, &b, &acl_rule_kind, id, what, view);
	free(what);
	acl_body_clear(&b);
	return rc;
}

int
cmd_rule_create(struct ctl *c, int argc, char **argv)
{
	struct rule	 r = { .type = "service" };
	struct acl_view	 view = { .ctl = c };
	const struct opt opts[] = {
		{ "method", OPT_STR, &r.method, "<string>",
		  "Name of the auth method that the rule applies to.", NULL },
		RULE_OPTIONS(r), ACL_META_OPTION(view), { 0 }
	};
	int		 rc;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	rc = rule_whole(c, &r, opts) ? rule_put(c, &r, NULL, NULL, &view) : 1;
	strs_clear(&r.vars);
	return rc;
}

int
cmd_rule_update(struct ctl *c, int argc, char **argv)
{
	struct rule	 r = { 0 };
	struct acl_view	 view = { .ctl = c };
	const char	*start = NULL;
	bool		 no_merge = false;
	const struct opt opts[] = {
		{ "id", OPT_STR, &start, "<string>",
		  "ID or ID prefix of the binding rule.", NULL },
		RULE_OPTIONS(r), ACL_META_OPTION(view),
		{ "no-merge", OPT_FLAG, &no_merge, NULL,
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
		fprintf(stderr, "Cannot update a binding rule without "
		    "specifying the -id parameter\n");
	else if ((id = acl_id_given(c, &acl_rule_kind, start, NULL)) != NULL &&
	    acl_read(c, &acl_rule_kind, id, NULL,
	    "Error when retrieving current binding rule", &now) == 0) {
		r.method = text_of(now.json, "AuthMethod");
		if (no_merge && r.type == NULL)
			r.type = "service";
		if (!no_merge || rule_whole(c, &r, opts))
			rc = rule_put(c, &r, id, no_merge ? NULL : now.json,
			    &view);
	}
	strs_clear(&r.vars);
	answer_free(&now);
	free(id);
	return rc;
}
