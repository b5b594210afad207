/*
 * Validates objects, and brings them into one form.  See object.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/acl/acl.h"
#include "common/acl/object_name.h"
#include "common/acl/template.h"
#include "common/base/log.h"
#include "common/base/stamp.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_json.h"
#include "common/entries/config_names.h"
#include "common/entries/config_validate.h"
#include "common/model/query_validate.h"
#include "common/response/consul_version.h"
#include "common/types/acl.h"
#include "common/types/kv_session.h"
#include "discoctl/apply/canonical.h"
#include "discoctl/apply/object.h"
#include "discoctl/lib/object_text.h"

#define BUILT_IN	"it is built in"

static struct json *
member(struct json *tree, const char *name)
{
	struct json	*m = tree->type == JSON_OBJECT ? tree->child : NULL;

	while (m != NULL && !config_key_is(m->key, name))
		m = m->next;
	return m;
}

static bool
is_stored(const struct item *item)
{
	return item->file == NULL;
}

/* A file must not have unknown fields, but a newer agent can add some. */
static char *
decode(struct schema *schema, struct json *tree, const struct item *item,
    void *obj)
{
	char	why[512];

	if (!is_stored(item))
		return config_struct_from_json(schema, tree, obj);
	return schema_json_decode(schema, tree, SJ_FOLD | SJ_DURNUM, obj, why,
	    sizeof(why), NULL) == 0 ? NULL : xstrdup(why);
}

/* Takes the name and the ID, and writes the text.  Frees the writer. */
static void
finish(struct item *item, const char *name, const char *id, struct jw *jw,
    unsigned flags)
{
	if (name != NULL || item->name == NULL)
		str_set(&item->name, str_or(name, ""));
	str_set(&item->id, id);
	item->text = canonical_text(jw_text(jw, NULL), flags);
	jw_free(jw);
}

static struct jw *
encode(struct schema *schema, const void *obj)
{
	struct jw	*jw = jw_new(false);

	schema_json_encode(schema, obj, jw);
	return jw;
}

/* ---- policies ---- */

static char *
check_policy(const struct item *item)
{
	const char		*text = str_or(item->rules, "");
	struct acl_rules	*rules;
	char			*why;

	if (!acl_policy_name_fits(item->name))
		return error_format("the name \"%s\" must consist of at most "
		    "%d letters, digits, - and _, and can have one / inside",
		    item->name, ACL_POLICY_NAME_MAX);
	if ((rules = acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why)) == NULL)
		return why;
	acl_rules_drop(rules);
	return acl_rules_lost_denial(text, ACL_SYNTAX_CURRENT);
}

static char *
read_policy(struct json *tree, struct item *item)
{
	struct acl_policy	 p = { 0 };
	char			*error;

	if ((error = decode(&acl_policy_schema, tree, item, &p)) != NULL)
		return error;
	str_set(&item->rules, p.rules);
	str_set(&p.rules, NULL);
	finish(item, p.name, p.id, encode(&acl_policy_schema, &p),
	    CANONICAL_NAMELESS | CANONICAL_SETS);
	if (str_equal(p.id, ACL_POLICY_MANAGEMENT) ||
	    str_equal(p.id, ACL_POLICY_READ_ONLY))
		item->keep = BUILT_IN;
	schema_clear(&acl_policy_schema, &p);
	return is_stored(item) ? NULL : check_policy(item);
}

/* ---- roles ---- */

/* Lets a file write Policies = ["web"]. */
static void
expand_links(struct json *links)
{
	for (struct json *j = links != NULL ? links->child : NULL; j != NULL;
	    j = j->next)
		if (j->type == JSON_STRING && links->type == JSON_ARRAY) {
			j->child = j->last = json_new(JSON_STRING, "Name",
			    strlen("Name"), j->str, j->len);
			j->type = JSON_OBJECT;
		}
}

static char *
check_identities(const struct acl_role *r)
{
	const struct acl_service_identity	*s = r->service_identities.item;
	const struct acl_node_identity		*n = r->node_identities.item;

	for (size_t i = 0; i < r->service_identities.n; i++) {
		if (!acl_identity_fits(str_or(s[i].service, "")))
			return error_format("the service identity \"%s\" has "
			    "an invalid name", str_or(s[i].service, ""));
		for (size_t k = 0; k < i; k++)
			if (str_equal(s[k].service, s[i].service))
				return error_format("the service identity "
				    "\"%s\" is given twice", s[i].service);
	}
	for (size_t i = 0; i < r->node_identities.n; i++)
		if (!acl_node_identity_fits(str_or(n[i].node, "")) ||
		    str_empty(n[i].datacenter))
			return xstrdup("a node identity needs a valid NodeName "
			    "and a Datacenter");
	return NULL;
}

static char *
check_role(const struct acl_role *r, const char *name)
{
	const struct acl_templated	*t = r->templated.item;
	const struct acl_template	*known;
	const char			*why;
	char				*error = NULL;

	if (!acl_name_fits(name, ACL_ROLE_NAME_MAX))
		return error_format("the name \"%s\" must consist of at most "
		    "%d letters, digits, - and _", name, ACL_ROLE_NAME_MAX);
	for (size_t i = 0; i < r->policies.n && error == NULL; i++)
		if (str_empty(r->policies.item[i].name))
			error = xstrdup("each of the Policies needs a Name");
	for (size_t i = 0; i < r->templated.n && error == NULL; i++)
		if ((why = (known = acl_template_find(t[i].name)) == NULL ?
		    "it does not exist" : acl_template_check(known,
		    acl_templated_variable(&t[i]))) != NULL)
			error = error_format("templated policy \"%s\": %s",
			    str_or(t[i].name, ""), why);
	return error != NULL ? error : check_identities(r);
}

static char *
read_role(struct json *tree, struct item *item)
{
	struct acl_role	 r = { 0 };
	char		*error;

	expand_links(member(tree, "Policies"));
	if ((error = decode(&acl_role_schema, tree, item, &r)) != NULL)
		return error;
	for (size_t i = 0; i < r.policies.n; i++) {
		str_set(&r.policies.item[i].id, NULL);
		for (char *c = r.policies.item[i].name; c != NULL && *c != '\0';
		    c++)
			*c = (char)tolower((unsigned char)*c);
	}
	for (size_t i = 0; i < r.templated.n; i++)
		str_set(&r.templated.item[i].id, NULL);
	finish(item, r.name, r.id, encode(&acl_role_schema, &r),
	    CANONICAL_NAMELESS | CANONICAL_SETS);
	if (!is_stored(item))
		error = check_role(&r, item->name);
	schema_clear(&acl_role_schema, &r);
	return error;
}

void
object_role_policies(const struct item *role, struct strs *names)
{
	struct json	*tree = canonical_tree(role->text);
	struct json	*links = member(tree, "Policies");

	for (struct json *j = links != NULL ? links->child : NULL; j != NULL;
	    j = j->next)
		strs_add(names, text_of(j, "Name"));
	json_free(tree);
}

/* ---- queries ---- */

static char *
check_query(struct prepared_query *q, const struct item *item)
{
	const char	*type = q->template.type;

	if (!str_empty(item->token) &&
	    strcmp(item->token, QUERY_HIDDEN_TOKEN) != 0)
		return xstrdup("a file must not have a Token; remove it, and "
		    "the query keeps its stored token");
	if (*item->name == '\0' && str_empty(type))
		return xstrdup("only a template can have an empty Name");
	if (!str_empty(type) && strcmp(type, "name_prefix_match") != 0)
		return xstrdup("Template.Type must be name_prefix_match");
	if (str_empty(q->service.service))
		return xstrdup("Service.Service must name a service");
	str_set(&q->name, item->name);
	return query_validate(q);
}

static char *
read_query(struct json *tree, struct item *item)
{
	struct prepared_query	 q = { 0 };
	char			*error;

	if ((error = decode(&prepared_query_schema, tree, item, &q)) != NULL)
		return error;
	str_set(&item->token, q.token);
	str_set(&q.token, NULL);
	finish(item, member(tree, "Name") != NULL ? str_or(q.name, "") : NULL,
	    q.id, encode(&prepared_query_schema, &q), CANONICAL_NAMELESS);
	if (!str_empty(q.session))
		item->keep = "it belongs to a session";
	if (!is_stored(item))
		error = check_query(&q, item);
	schema_clear(&prepared_query_schema, &q);
	return error;
}

void
object_query(const struct item *item, struct prepared_query *q)
{
	struct json	*tree = canonical_tree(item->text);
	char		 why[256];

	if (schema_json_decode(&prepared_query_schema, tree, SJ_DURNUM, q, why,
	    sizeof(why), NULL) == -1)
		fatalx("cannot decode the query %s: %s", item->name, why);
	json_free(tree);
}

/* ---- entries ---- */

/* HTTP permissions and JWT rules also deny what they do not match. */
static bool
denies(const struct config_entry *e)
{
	for (size_t i = 0; i < e->sources.n; i++)
		if (!str_equal(e->sources.item[i].action, "allow"))
			return true;
	return e->jwt.n > 0;
}

static char *
read_entry(struct json *tree, struct item *item)
{
	struct config_entry	 e;
	struct jw		*jw;
	char			*error, *name;

	xasprintf(&name, "%s/%s", json_text(tree, "Kind"),
	    str_or(json_text(tree, "Name"), KIND_MESH));
	if ((error = config_entry_from_file(tree, &e)) == NULL)
		error = config_entry_check(&e);
	if (error == NULL) {
		free(name);
		xasprintf(&name, "%s/%s", e.kind, e.name);
		jw = jw_new(false);
		jw_follow(jw, consul_version_minor(stamp_version()));
		config_entry_to_json(&e, jw);
		finish(item, name, NULL, jw, 0);
		item->keep = denies(&e) ? "it denies connections" :
		    config_is(&e, "bound-api-gateway") ? BUILT_IN : NULL;
	} else if (is_stored(item)) {
		/* A file can replace what another version has stored. */
		free(error);
		error = NULL;
		jw = jw_new(false);
		jw_tree(jw, tree);
		finish(item, name, NULL, jw, 0);
		item->keep = "this version cannot read it";
	}
	schema_clear(&config_entry_schema, &e);
	free(name);
	return error;
}

/* ---- all kinds ---- */

char *
object_load(enum item_kind kind, struct json *tree, struct item *item)
{
	static char *(*const readers[])(struct json *, struct item *) = {
		[ITEM_POLICY] = read_policy, [ITEM_ROLE] = read_role,
		[ITEM_QUERY] = read_query, [ITEM_ENTRY] = read_entry
	};

	if (tree->type != JSON_OBJECT)
		return xstrdup("it must be one object");
	return readers[kind](tree, item);
}

char *
object_parse(enum item_kind kind, const char *text, struct item *item)
{
	char		*error;
	struct json	*tree = object_text_parse(text, &error);

	if (tree == NULL)
		return error;
	if (tree->child == NULL)
		error = xstrdup("the file defines nothing");
	else if (kind == ITEM_POLICY && member(tree, "Rules") == NULL &&
	    member(tree, "Name") == NULL) {
		item->rules = xstrdup(text);
		error = check_policy(item);
	} else
		error = object_load(kind, tree, item);
	json_free(tree);
	return error;
}

static void
put_text(struct jw *jw, const char *key, const char *text)
{
	if (!str_empty(text)) {
		jw_key(jw, key);
		jw_str(jw, text);
	}
}

char *
object_body(enum item_kind kind, const struct item *wanted,
    const struct item *stored)
{
	struct json	*tree = canonical_tree(wanted->text);
	struct jw	*jw = jw_new(false);
	char		*body;

	jw_obj(jw);
	for (const struct json *m = tree->child; m != NULL; m = m->next) {
		jw_key(jw, m->key);
		jw_tree(jw, m);
	}
	/* The servers refuse a name that changes only in case. */
	if (kind != ITEM_ENTRY)
		put_text(jw, "Name", (stored != NULL ? stored : wanted)->name);
	put_text(jw, "Rules", wanted->rules);
	put_text(jw, "Token", stored != NULL ? stored->token : NULL);
	jw_end_obj(jw);
	body = xstrdup(jw_text(jw, NULL));
	jw_free(jw);
	json_free(tree);
	return body;
}
