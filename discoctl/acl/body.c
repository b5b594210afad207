/*
 * What the commands of access control send: an object, and in it the policies,
 * roles and identities that a token or role is given.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/acl/acl.h"

void
acl_body_init(struct acl_body *b, const struct json *now)
{
	memset(b, 0, sizeof(*b));
	b->jw = jw_new(false);
	b->now = now;
	jw_obj(b->jw);
}

void
acl_body_key(struct acl_body *b, const char *key)
{
	strs_add(&b->said, key);
	jw_key(b->jw, key);
}

void
acl_body_str(struct acl_body *b, const char *key, const char *value)
{
	if (value == NULL)
		return;
	acl_body_key(b, key);
	jw_str(b->jw, value);
}

void
acl_body_clear(struct acl_body *b)
{
	strs_clear(&b->said);
	jw_free(b->jw);
}

int
acl_body_send(struct ctl *c, struct acl_body *b, const struct acl_kind *k,
    const char *id, const char *what, const struct acl_view *view)
{
	const struct json	*j;
	struct answer		 ans;
	char			*path;
	int			 rc;

	for (j = b->now == NULL ? NULL : b->now->child; j != NULL; j = j->next)
		if (!strs_has(&b->said, j->key)) {
			jw_key(b->jw, j->key);
			jw_tree(b->jw, j);
		}
	jw_end_obj(b->jw);
	path = acl_path(c, k->word, "", id);
	rc = request(c, "PUT", path, jw_text(b->jw, NULL), what, &ans);
	free(path);
	if (rc == -1)
		return 1;
	if (view != NULL)
		acl_show(k, view, ans.json);
	answer_free(&ans);
	return 0;
}

/* ---- policies, roles, identities ---- */

bool
acl_grants_none(const struct acl_grants *g)
{
	return g->policy_names.n + g->policy_ids.n + g->role_names.n +
	    g->role_ids.n + g->services.n + g->nodes.n == 0 &&
	    str_empty(g->template);
}

bool
acl_grants_replace_template(struct acl_grants *g, const char *replace,
    unsigned *keep)
{
	if (replace == NULL)
		return true;
	if (g->template != NULL) {
		fprintf(stderr, "Specify only one of -append-templated-policy "
		    "and -replace-templated-policy\n");
		return false;
	}
	g->template = replace;
	*keep &= ~(unsigned)ACL_KEEP_TEMPLATED;
	return true;
}

void
acl_grants_clear(struct acl_grants *g)
{
	strs_clear(&g->policy_names);
	strs_clear(&g->policy_ids);
	strs_clear(&g->role_names);
	strs_clear(&g->role_ids);
	strs_clear(&g->services);
	strs_clear(&g->nodes);
	strs_clear(&g->vars);
}

static bool
complete_ids(struct ctl *c, const struct acl_kind *k, struct strs *ids,
    const char *what)
{
	char	*id;
	size_t	 i;

	for (i = 0; i < ids->n; i++) {
		if ((id = acl_id_of(c, k, ids->item[i], what)) == NULL)
			return false;
		free(ids->item[i]);
		ids->item[i] = id;
	}
	return true;
}

/* "NAME:DATACENTERS": may there be so many colons? */
static bool
identities_good(const struct strs *l, size_t least, size_t most,
    const char *option)
{
	const char	*p;
	size_t		 i, colons;

	for (i = 0; i < l->n; i++) {
		for (colons = 0, p = l->item[i]; *p != '\0'; p++)
			colons += *p == ':';
		if (colons >= least && colons <= most)
			continue;
		fprintf(stderr, "Malformed -%s argument: \"%s\"\n", option,
		    l->item[i]);
		return false;
	}
	return true;
}

bool
acl_grants_good(struct ctl *c, struct acl_grants *g)
{
	const char	*variable;

	if (g->vars.n > 0 && str_empty(g->template)) {
		fprintf(stderr, "-var requires a templated policy\n");
		return false;
	}
	/* Consul leaves the ID out, too, and scripts know its words. */
	return acl_variable_parse(&g->vars, ':', &variable) &&
	    identities_good(&g->services, 0, 1, "service-identity") &&
	    identities_good(&g->nodes, 1, 1, "node-identity") &&
	    complete_ids(c, &acl_policy_kind, &g->policy_ids,
	    "resolving policy ID ") &&
	    complete_ids(c, &acl_role_kind, &g->role_ids,
	    "resolving role ID ");
}

static void
put_links(struct jw *w, const char *key, const struct strs *l,
    const struct json *kept)
{
	size_t	i;

	for (i = 0; i < l->n; i++) {
		if (acl_row(kept, key, l->item[i]) != NULL)
			continue;
		jw_obj(w);
		jw_key(w, key);
		jw_str(w, l->item[i]);
		jw_end_obj(w);
	}
}

/* Begins the list with what stays; the caller ends it. */
static const struct json *
begin_list(struct acl_body *b, const char *key, bool keep)
{
	const struct json	*kept = NULL, *j;

	if (keep && b->now != NULL)
		kept = json_get(b->now, key);
	acl_body_key(b, key);
	jw_arr(b->jw);
	if (strcmp(key, "ServiceIdentities") == 0)
		return kept;		/* which may be replaced */
	for (j = kept == NULL ? NULL : kept->child; j != NULL; j = j->next)
		jw_tree(b->jw, j);
	return kept;
}

/* "web" or "web:dc1,dc2" */
static void
put_service(struct jw *w, const char *arg)
{
	char	*copy = xstrdup(arg), *rest = copy, *name, *dc;

	name = strsep(&rest, ":");
	jw_obj(w);
	jw_key(w, "ServiceName");
	jw_str(w, name);
	if (rest != NULL) {
		jw_key(w, "Datacenters");
		jw_arr(w);
		while ((dc = strsep(&rest, ",")) != NULL)
			jw_str(w, dc);
		jw_end_arr(w);
	}
	jw_end_obj(w);
	free(copy);
}

/* The argument for that service, the last one, or NULL. */
static const char *
service_given(const struct strs *l, const char *name)
{
	size_t	i, n = strlen(name);

	for (i = l->n; i-- > 0;)
		if (strncmp(l->item[i], name, n) == 0 &&
		    (l->item[i][n] == ':' || l->item[i][n] == '\0'))
			return l->item[i];
	return NULL;
}

/* A service that is named again gets the datacenters that it is given now. */
static void
put_services(struct acl_body *b, const struct strs *l, bool keep)
{
	const struct json	*kept, *j;
	const char		*given;
	char			*name;
	size_t			 i;

	kept = begin_list(b, "ServiceIdentities", keep);
	for (j = kept == NULL ? NULL : kept->child; j != NULL; j = j->next) {
		given = service_given(l, text_of(j, "ServiceName"));
		if (given != NULL)
			put_service(b->jw, given);
		else
			jw_tree(b->jw, j);
	}
	for (i = 0; i < l->n; i++) {
		name = xstrndup(l->item[i], strcspn(l->item[i], ":"));
		if (acl_row(kept, "ServiceName", name) == NULL)
			put_service(b->jw, l->item[i]);
		free(name);
	}
	jw_end_arr(b->jw);
}

/* "NAME:DATACENTER" */
static bool
same_node(const struct json *j, const char *arg)
{
	const char	*name = text_of(j, "NodeName");
	size_t		 n = strlen(name);

	return strncmp(arg, name, n) == 0 && arg[n] == ':' &&
	    strcmp(arg + n + 1, text_of(j, "Datacenter")) == 0;
}

static void
put_nodes(struct acl_body *b, const struct strs *l, bool keep)
{
	const struct json	*kept, *j;
	const char		*colon;
	size_t			 i;

	kept = begin_list(b, "NodeIdentities", keep);
	for (i = 0; i < l->n; i++) {
		for (j = kept == NULL ? NULL : kept->child; j != NULL;
		    j = j->next)
			if (same_node(j, l->item[i]))
				break;
		if (j != NULL)
			continue;
		colon = strchr(l->item[i], ':');
		jw_obj(b->jw);
		jw_key(b->jw, "NodeName");
		jw_strn(b->jw, l->item[i], (size_t)(colon - l->item[i]));
		jw_key(b->jw, "Datacenter");
		jw_str(b->jw, colon + 1);
		jw_end_obj(b->jw);
	}
	jw_end_arr(b->jw);
}

/* Consul before 1.17 rejects the field, so it is sent only if it is needed. */
static void
put_templated(struct acl_body *b, const struct acl_grants *g, bool keep)
{
	const char	*variable;

	if (str_empty(g->template) && (b->now == NULL ||
	    json_get(b->now, "TemplatedPolicies") == NULL))
		return;
	(void)begin_list(b, "TemplatedPolicies", keep);
	if (!str_empty(g->template)) {
		jw_obj(b->jw);
		jw_key(b->jw, "TemplateName");
		jw_str(b->jw, g->template);
		if (acl_variable_parse(&g->vars, ':', &variable) &&
		    variable != NULL) {
			jw_key(b->jw, "TemplateVariables");
			acl_variable_put(b->jw, variable);
		}
		jw_end_obj(b->jw);
	}
	jw_end_arr(b->jw);
}

void
acl_grants_put(struct acl_body *b, const struct acl_grants *g, unsigned keep)
{
	const struct json	*kept;

	kept = begin_list(b, "Policies", keep & ACL_KEEP_POLICIES);
	put_links(b->jw, "Name", &g->policy_names, kept);
	put_links(b->jw, "ID", &g->policy_ids, kept);
	jw_end_arr(b->jw);
	if (g->role_names.n + g->role_ids.n > 0 ||
	    (b->now != NULL && json_get(b->now, "Roles") != NULL)) {
		kept = begin_list(b, "Roles", keep & ACL_KEEP_ROLES);
		put_links(b->jw, "Name", &g->role_names, kept);
		put_links(b->jw, "ID", &g->role_ids, kept);
		jw_end_arr(b->jw);
	}
	put_services(b, &g->services, keep & ACL_KEEP_SERVICES);
	put_nodes(b, &g->nodes, keep & ACL_KEEP_NODES);
	put_templated(b, g, keep & ACL_KEEP_TEMPLATED);
}
