/*
 * Reads the stored policies and roles for "apply", and finds out which of them
 * are in use.  See fetch.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/acl/acl.h"
#include "common/acl/object_name.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "discoctl/apply/fetch.h"
#include "discoctl/apply/object.h"
#include "discoctl/lib/permission.h"

#define NO_LOCAL_TOKENS	"Local tokens are disabled"
#define NO_ACLS		"the servers have no ACLs"

/* A list of policies lacks their rules. */
static bool
read_policies(struct plan *p)
{
	struct section	*s = &p->section[ITEM_POLICY];
	struct answer	 list, one;
	char		*path, *id;
	bool		 good;

	good = fetch_get(p, xstrdup("/v1/acl/policies"), NULL, NULL,
	    "listing the policies", &list);
	for (struct json *j = fetch_first(&list); j != NULL && good;
	    j = j->next) {
		if (s->prune.n == 0 && plan_find(ITEM_POLICY, &s->wanted,
		    text_of(j, "Name")) == NULL) {
			good = fetch_add(p, ITEM_POLICY, j);
			continue;
		}
		id = escape(text_of(j, "ID"));
		xasprintf(&path, "/v1/acl/policy/%s", id);
		good = fetch_get(p, path, NULL, NULL, "reading a policy",
		    &one) && (one.json == NULL ||
		    fetch_add(p, ITEM_POLICY, one.json));
		answer_free(&one);
		free(id);
	}
	answer_free(&list);
	if (good)
		plan_sort(ITEM_POLICY, &s->stored);
	return good;
}

/* A file that has only rules keeps the description and the datacenters. */
static bool
complete_policy(struct plan *p, struct item *wanted)
{
	const struct item	*stored = plan_find(ITEM_POLICY,
	    &p->section[ITEM_POLICY].stored, wanted->name);
	char			*warning;

	if (wanted->text == NULL && stored != NULL)
		wanted->text = xstrdup(stored->text);
	if (stored != NULL && str_equal(stored->rules, wanted->rules))
		return true;
	if (stored != NULL && (str_equal(stored->id, ACL_POLICY_MANAGEMENT) ||
	    str_equal(stored->id, ACL_POLICY_READ_ONLY)))
		return plan_fail(p, wanted->file, "the rules of a built-in "
		    "policy cannot change");
	if (stored == NULL && acl_policy_name_is_reserved(wanted->name))
		return plan_fail(p, wanted->file, "names that begin with "
		    ACL_BUILTIN_PREFIX " are reserved");
	warning = acl_rules_warning(str_or(wanted->rules, ""),
	    ACL_SYNTAX_CURRENT);
	if (warning != NULL)
		fprintf(stderr, "Warning: %s/%s: %s\n", p->dir, wanted->file,
		    warning);
	free(warning);
	return true;
}

static void
keep(struct item *item, const char *reason)
{
	if (item != NULL && item->keep == NULL)
		item->keep = reason;
}

static void
keep_linked(struct plan *p, enum item_kind kind, const struct json *links)
{
	for (const struct json *j = links != NULL ? links->child : NULL;
	    j != NULL; j = j->next)
		keep(plan_find(kind, &p->section[kind].stored,
		    text_of(j, "Name")), "a token links to it");
}

/* A rule's name can have variables, which may stand for anything. */
static void
keep_bound(struct plan *p, enum item_kind kind, const struct json *rule)
{
	struct item_vec	*list = &p->section[kind].stored;
	const char	*name = text_of(rule, "BindName");
	const char	*variable = strstr(name, "${");

	if (strcmp(text_of(rule, "BindType"), item_names[kind].noun) != 0)
		return;
	for (size_t i = 0; i < list->n; i++)
		if (strncasecmp(list->item[i].name, name, variable != NULL ?
		    (size_t)(variable - name) : strlen(name) + 1) == 0)
			keep(&list->item[i], "a binding rule links to it");
}

static bool
find_users_in(struct plan *p, const char *datacenter)
{
	struct answer	 a;
	char		*what;
	bool		 good, has_acls;

	xasprintf(&what, "finding the policies and roles that %s uses",
	    datacenter);
	good = fetch_get(p, xstrdup("/v1/acl/tokens"), datacenter,
	    ERR_ACL_DISABLED, what, &a);
	has_acls = a.status == 200;
	for (const struct json *j = fetch_first(&a); j != NULL; j = j->next) {
		keep_linked(p, ITEM_POLICY, json_get(j, "Policies"));
		keep_linked(p, ITEM_ROLE, json_get(j, "Roles"));
	}
	answer_free(&a);
	if (good && has_acls)
		good = fetch_get(p, xstrdup("/v1/acl/binding-rules"),
		    datacenter, NO_LOCAL_TOKENS, what, &a);
	for (const struct json *j = fetch_first(&a); j != NULL; j = j->next) {
		keep_bound(p, ITEM_POLICY, j);
		keep_bound(p, ITEM_ROLE, j);
	}
	answer_free(&a);
	free(what);
	return good;
}

/* Every datacenter has its own local tokens and binding rules. */
static bool
find_users(struct plan *p)
{
	struct answer	a;
	bool		good;

	good = request(p->ctl, "GET", "/v1/catalog/datacenters", NULL,
	    "listing the datacenters", &a) == 0;
	for (const struct json *j = fetch_first(&a); j != NULL && good;
	    j = j->next)
		good = find_users_in(p, str_or(j->str, ""));
	answer_free(&a);
	return good;
}

static bool
deletes_any(const struct plan *p, enum item_kind kind)
{
	const struct item_vec	*list = &p->section[kind].stored;

	for (size_t i = 0; i < list->n; i++)
		if (plan_deletes(p, kind, &list->item[i]))
			return true;
	return false;
}

/* Keeps the policies of a role.  Those in a file must exist. */
static bool
link_policies(struct plan *p, const struct item *role)
{
	struct section	*s = &p->section[ITEM_POLICY];
	struct strs	 names = { 0 };
	struct item	*stored;
	bool		 good = true;

	object_role_policies(role, &names);
	for (size_t i = 0; i < names.n; i++) {
		stored = plan_find(ITEM_POLICY, &s->stored, names.item[i]);
		keep(stored, "a role links to it");
		if (role->file != NULL && stored == NULL &&
		    plan_find(ITEM_POLICY, &s->wanted, names.item[i]) == NULL)
			good = plan_fail(p, role->file, "the policy %s does "
			    "not exist, and has no file", names.item[i]);
	}
	strs_clear(&names);
	return good;
}

/* The roles count as they will be, or a second run would prune more. */
static bool
link_roles(struct plan *p)
{
	const struct section	*s = &p->section[ITEM_ROLE];
	const struct item	*role;
	bool			 good = true;

	for (size_t i = 0; i < s->wanted.n; i++)
		if (!link_policies(p, &s->wanted.item[i]))
			good = false;
	for (size_t i = 0; i < s->stored.n; i++) {
		role = &s->stored.item[i];
		if (plan_find(ITEM_ROLE, &s->wanted, role->name) == NULL &&
		    !plan_deletes(p, ITEM_ROLE, role))
			(void)link_policies(p, role);
	}
	return good;
}

/* The agent must confirm it, because a token may see only some members. */
static bool
servers_lack_acls(struct plan *p)
{
	return fetch_acls_are_off(p) &&
	    permission_servers_lack_acls(p->ctl, p->ctl->target.datacenter);
}

bool
fetch_acl(struct plan *p)
{
	struct item_vec	*policies = &p->section[ITEM_POLICY].wanted;

	if (!plan_covers(p, ITEM_POLICY) && !plan_covers(p, ITEM_ROLE))
		return true;
	if (servers_lack_acls(p)) {
		plan_skip_section(p, ITEM_POLICY, NO_ACLS);
		plan_skip_section(p, ITEM_ROLE, NO_ACLS);
		return true;
	}
	if (!read_policies(p) || !fetch_list(p, ITEM_ROLE,
	    xstrdup("/v1/acl/roles"), NULL, "listing the roles"))
		return false;
	for (size_t i = 0; i < policies->n; i++)
		if (!complete_policy(p, &policies->item[i]))
			return false;
	if ((deletes_any(p, ITEM_POLICY) || deletes_any(p, ITEM_ROLE)) &&
	    !find_users(p))
		return false;
	return link_roles(p);
}
