/*
 * Binding rules: whom they mean, by an expression over what a token says of its
 * bearer, and the role, policy, template or identity that they give.  In its
 * name, ${value.user} stands for what the token says there.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/auth_method.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"


/* ---- names ---- */

static void
put_value(struct wbuf *w, const char *s, bool lower)
{
	for (; *s != '\0'; s++)
		wb_u8(w, (uint8_t)(lower ? tolower((unsigned char)*s) : *s));
}

/* Reads one variable behind its "${".  What follows it; NULL: why. */
static const char *
put_var(struct wbuf *w, const char *text, const char *s, bool lower,
    const struct strmap *v, char **why)
{
	static const char blanks[] = " \t";
	const char *begin = s + strspn(s, blanks), *value, *end;
	char *name;

	end = begin + strcspn(begin, " \t}\"'()[]+*/%,;$");
	if (end == begin || end[strspn(end, blanks)] != '}') {
		*why = xstrdup("parse error: only variables are supported, "
		    "such as ${value.user}");
		return NULL;
	}
	name = xstrndup(begin, (size_t)(end - begin));
	if ((value = strmap_get(v, name)) == NULL)
		xasprintf(why, "1:%td: unknown variable accessed: %s",
		    begin - text + 1, name);
	else
		put_value(w, value, lower);
	free(name);
	return value == NULL ? NULL : end + strspn(end, blanks) + 1;
}

/* The name with its variables filled in, new; NULL: why, to be freed. */
static char *
name_make(const char *text, bool lower, const struct strmap *v, char **why)
{
	const char *s = text;
	struct wbuf w;

	wb_init(&w, 0);
	while (s != NULL && *s != '\0') {
		if (s[0] == '$' && s[1] == '{')
			s = put_var(&w, text, s + 2, lower, v, why);
		else
			wb_u8(&w, (uint8_t)*s++);
	}
	if (s != NULL)
		return wb_detach_str(&w);
	wb_free(&w);
	return NULL;
}

char *
binding_fill(const char *text, const struct strmap *names, char **why)
{
	return name_make(text, true, names, why);
}

char *
login_token_name(const struct acl_auth_method *m,
    const struct auth_identity *id, struct reply *r)
{
	struct strmap names = { 0 };
	char *name, *why = NULL;

	for (size_t i = 0; i < id->vars.n; i++)
		strmap_put(&names, id->vars.item[i].key, id->vars.item[i].val);
	strmap_put(&names, "auth_method_name", m->name);
	strmap_put(&names, "auth_method_type", m->type);
	name = name_make(str_or(m->name_format, ""), false, &names, &why);
	if (name == NULL)
		reply_error(r, "Invalid Auth Method: TokenNameFormat: %s", why);
	strmap_clear(&names);
	free(why);
	return name;
}

/* ---- kinds of rules ---- */

static bool
role_fits(const char *name)
{
	return acl_name_fits(name, ACL_ROLE_NAME_MAX);
}

static void
give_service(struct server *srv, const char *name, struct acl_token *t)
{
	struct acl_service_identity *s = VEC_ADD(&t->service_identities);

	(void)srv;
	s->service = xstrdup(name);
}

static void
give_node(struct server *srv, const char *name, struct acl_token *t)
{
	struct acl_node_identity *n = VEC_ADD(&t->node_identities);

	n->node = xstrdup(name);
	n->datacenter = xstrdup(srv->agent.datacenter);
}

/* There need not be a role for everybody. */
static void
give_role(struct server *srv, const char *name, struct acl_token *t)
{
	const struct acl_role *role = store_acl_role_named(srv->store, name);
	struct acl_link *l;

	if (role == NULL)
		return;
	l = VEC_ADD(&t->roles);
	l->id = xstrdup(role->id);
}

/* Nor need there be a policy. */
static void
give_policy(struct server *srv, const char *name, struct acl_token *t)
{
	const struct acl_policy *p = store_acl_policy_named(srv->store, name);
	struct acl_link *l;

	if (p == NULL)
		return;
	l = VEC_ADD(&t->policies);
	l->id = xstrdup(p->id);
}

static const struct bind_type {
	const char	*name;
	bool		 lower;		/* so are names of that kind */
	bool		(*fits)(const char *);
	void		(*give)(struct server *, const char *,
			    struct acl_token *);
} types[] = {
	{ "service", true, acl_identity_fits, give_service },
	{ "node", true, acl_identity_fits, give_node },
	{ "role", false, role_fits, give_role },
	{ "policy", false, acl_policy_name_fits, give_policy }
};

static const struct bind_type *
type_of(const struct acl_binding_rule *rule)
{
	for (size_t i = 0; i < NELEM(types); i++)
		if (strcmp(types[i].name, str_or(rule->bind_type, "")) == 0)
			return &types[i];
	return NULL;
}

static bool
binds_template(const struct acl_binding_rule *rule)
{
	return strcmp(str_or(rule->bind_type, ""), "templated-policy") == 0;
}

/*
 * Adds the templated policy of a rule to a token, or sets the error.  Claims
 * can fill in the variable, but cannot choose the template.
 */
static void
give_template(const struct acl_binding_rule *rule, const struct strmap *vars,
    struct acl_token *token, struct reply *r)
{
	const struct acl_template *t = acl_template_find(rule->bind_name);
	struct acl_templated *p = VEC_ADD(&token->templated);
	const char *wrong;
	char *why = NULL;

	if (t == NULL) {
		reply_error(r, "Invalid Binding Rule: no such templated policy "
		    "\"%s\"", str_or(rule->bind_name, ""));
		return;
	}
	p->name = xstrdup(t->name);
	if (rule->bind_vars != NULL && !str_empty(rule->bind_vars->name)) {
		p->variables = xcalloc(1, sizeof(*p->variables));
		p->variables->name = name_make(rule->bind_vars->name, true,
		    vars, &why);
	}
	wrong = why != NULL ? why :
	    acl_template_check(t, acl_templated_variable(p));
	/* A template can grant more without its variable than with it. */
	if (wrong == NULL && p->variables != NULL &&
	    str_empty(p->variables->name))
		wrong = "Name is empty";
	if (wrong != NULL)
		reply_error(r, "invalid BindVars for templated policy \"%s\": "
		    "%s", t->name, wrong);
	free(why);
}

/* ---- before a rule is kept ---- */

static struct schema *
selector_schema(const struct auth_identity *id)
{
	return id->is_kubernetes ? &kube_fields_schema : &jwt_says_schema;
}

static void
check_selector(const char *selector, struct schema *fields, struct reply *r)
{
	struct filter *f;
	char *why;

	if (str_empty(selector))
		return;
	if ((f = filter_new(fields, selector, &why)) == NULL) {
		reply_error(r, "invalid Binding Rule: Selector is invalid: %s",
		    why);
		free(why);
	}
	filter_free(f);
}

static void
check_name(const struct acl_binding_rule *rule, const struct bind_type *type,
    const struct strmap *vars, struct reply *r)
{
	char *name, *why;

	name = name_make(rule->bind_name, type->lower, vars, &why);
	if (name == NULL) {
		reply_error(r, "Invalid Binding Rule: invalid BindName: %s",
		    why);
		free(why);
	} else if (!type->fits(name))
		reply_error(r, "Invalid Binding Rule: invalid BindName");
	free(name);
}

static void
check_template(const struct acl_binding_rule *rule, const struct strmap *vars,
    struct reply *r)
{
	struct acl_token trial = { 0 };

	give_template(rule, vars, &trial, r);
	schema_clear(&acl_token_schema, &trial);
}

static void
check_binding(const struct acl_binding_rule *rule, const struct strmap *vars,
    struct reply *r)
{
	const struct bind_type *type = type_of(rule);

	if (str_empty(rule->bind_type))
		reply_error(r, "Invalid Binding Rule: no BindType is set");
	else if (str_empty(rule->bind_name))
		reply_error(r, "Invalid Binding Rule: no BindName is set");
	else if (binds_template(rule))
		check_template(rule, vars, r);
	else if (rule->bind_vars != NULL && !str_empty(rule->bind_vars->name))
		reply_error(r, "Invalid Binding Rule: BindVars requires the "
		    "BindType templated-policy");
	else if (type == NULL)
		reply_error(r, "Invalid Binding Rule: unknown BindType \"%s\"",
		    rule->bind_type);
	else
		check_name(rule, type, vars, r);
}

bool
binding_check(const struct acl_binding_rule *rule,
    const struct auth_config *conf, struct reply *r)
{
	struct auth_identity any;

	auth_identity_sample(conf, &any);
	check_selector(rule->selector, selector_schema(&any), r);
	if (r->error == NULL)
		check_binding(rule, &any.vars, r);
	auth_identity_clear(&any);
	return r->error == NULL;
}

/* ---- at a login ---- */

struct binding {
	struct server		*srv;
	const char		*method;
	const struct auth_identity *id;
	struct acl_token	*token;
	struct reply		*r;
};

bool
binding_selects(const char *selector, struct schema *schema, const void *fields)
{
	struct filter *f;
	char *why;
	bool yes;

	if (str_empty(selector))
		return true;
	if ((f = filter_new(schema, selector, &why)) == NULL) {
		free(why);
		return false;
	}
	/* One that ran out of work has decided nothing. */
	yes = filter_begin(f, 1, 0) && filter_grants(f, fields) &&
	    !filter_ran_out(f);
	filter_free(f);
	return yes;
}

static bool
apply_one(const struct acl_binding_rule *rule, void *arg)
{
	struct binding *b = arg;
	const struct auth_identity *id = b->id;
	const struct bind_type *type = type_of(rule);
	char *name, *why;

	if (strcmp(str_or(rule->auth_method, ""), b->method) != 0 ||
	    !binding_selects(rule->selector, selector_schema(id),
	    id->is_kubernetes ? (const void *)&id->kube : &id->jwt))
		return true;
	if (binds_template(rule))
		give_template(rule, &id->vars, b->token, b->r);
	if (type == NULL)
		return b->r->error == NULL;
	name = name_make(str_or(rule->bind_name, ""), type->lower, &id->vars,
	    &why);
	if (name == NULL) {
		reply_error(b->r, "cannot compute \"%s\" bind name for bind "
		    "target: %s", type->name, why);
		free(why);
	} else if (!type->fits(name))
		reply_error(b->r, "computed \"%s\" bind name for bind target is "
		    "invalid: \"%s\"", type->name, name);
	else
		type->give(b->srv, name, b->token);
	free(name);
	return b->r->error == NULL;
}

bool
binding_apply(struct server *srv, const struct acl_auth_method *m,
    const struct auth_identity *id, struct acl_token *t, struct reply *r)
{
	struct binding b = { srv, m->name, id, t, r };

	store_each_acl_binding_rule(srv->store, apply_one, &b);
	return r->error == NULL;
}
