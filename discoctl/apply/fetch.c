/*
 * The reads of "apply" that all kinds share.  See fetch.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/query_validate.h"
#include "common/types/errors.h"
#include "discoctl/apply/fetch.h"
#include "discoctl/apply/object.h"
#include "discoctl/lib/hint.h"
#include "discoctl/lib/permission.h"

bool
fetch_get(struct plan *p, char *path, const char *datacenter,
    const char *tolerated, const char *what, struct answer *a)
{
	bool	good;

	datacenter = str_or(datacenter, p->ctl->target.datacenter);
	if (!str_empty(datacenter))
		add_param(&path, "dc", datacenter);
	add_param(&path, "consistent", "");
	good = request_any(p->ctl, "GET", path, NULL, what, a) == 0;
	if (good && a->status != 200 && a->status != 404 &&
	    (tolerated == NULL || strstr(a->body, tolerated) == NULL)) {
		print_response_error(p->ctl, what, path, a);
		good = false;
	}
	if (a->acls != ACLS_UNKNOWN)
		p->acls = a->acls;
	else
		p->consul_1_8 = true;
	free(path);
	return good;
}

struct json *
fetch_first(const struct answer *a)
{
	return a->json != NULL && a->json->type == JSON_ARRAY ?
	    a->json->child : NULL;
}

bool
fetch_add(struct plan *p, enum item_kind kind, struct json *object)
{
	struct section	*s = &p->section[kind];
	struct item	*item = VEC_ADD(&s->stored);
	char		*error = object_load(kind, object, item);

	/* Only its text could tell which object a skipped file defines. */
	if (item->keep == NULL && s->skipped.n > 0)
		item->keep = "a skipped file may define it";
	if (error == NULL)
		return true;
	fprintf(stderr, "Error! Cannot read a stored %s: %s\n",
	    item_names[kind].noun, error);
	free(error);
	return false;
}

/* No file can define such a query, and its ID is a secret. */
static bool
is_unnamed_query(enum item_kind kind, const struct json *object)
{
	return kind == ITEM_QUERY && *text_of(object, "Name") == '\0' &&
	    *text_of(json_get(object, "Template"), "Type") == '\0';
}

bool
fetch_list(struct plan *p, enum item_kind kind, char *path,
    const char *tolerated, const char *what)
{
	struct answer	a;
	bool		good = fetch_get(p, path, NULL, tolerated, what, &a);

	for (struct json *j = fetch_first(&a); j != NULL && good; j = j->next)
		good = is_unnamed_query(kind, j) || fetch_add(p, kind, j);
	answer_free(&a);
	if (good)
		plan_sort(kind, &p->section[kind].stored);
	return good;
}

/* Consul 1.8 tells only by refusing the routes of ACLs. */
bool
fetch_acls_are_off(struct plan *p)
{
	struct answer	 a;
	char		*query, *path;

	if (p->acls == ACLS_UNKNOWN) {
		query = query_of(p->ctl);
		xasprintf(&path, "/v1/acl/token/self%s", query);
		p->acls = request_any(p->ctl, "GET", path, NULL, NULL,
		    &a) == 0 &&
		    a.status == 401 && err_is_acl_disabled(a.body) ? ACLS_OFF :
		    ACLS_ON;
		answer_free(&a);
		free(path);
		free(query);
	}
	return p->acls == ACLS_OFF;
}

/*
 * Consul does not know "read-prefix".  There, the token must write the whole
 * prefix of keys, or have acl:write, with which it could grant itself the rest.
 */
bool
fetch_sees_all(struct plan *p, const char *resource, const char *prefix)
{
	enum permission	result;
	bool		keys = strcmp(resource, "key") == 0;

	if (fetch_acls_are_off(p))
		return true;
	result = permission_test_current(p->ctl, SCOPE_SERVERS, resource,
	    "read-prefix", prefix);
	if (result == PERMISSION_UNKNOWN)
		result = permission_test_current(p->ctl, SCOPE_SERVERS,
		    keys ? "key" : "acl", keys ? "write-prefix" : "write",
		    prefix);
	return result == PERMISSION_ALLOWED;
}

bool
fetch_may_prune(struct plan *p, const char *resource, const char *prefix)
{
	if (fetch_sees_all(p, resource, prefix))
		return true;
	fprintf(stderr, "Error! Cannot tell what to prune: the token needs "
	    "%s:read on every name", resource);
	if (*prefix != '\0')
		fprintf(stderr, " that starts with \"%s\"", prefix);
	fprintf(stderr, " (with Consul, %s:write)\n",
	    strcmp(resource, "key") == 0 ? "key" : "acl");
	token_hint(p->ctl);
	return false;
}

/* ---- queries ---- */

bool
fetch_queries(struct plan *p)
{
	struct section		*s = &p->section[ITEM_QUERY];
	const struct item	*wanted, *stored;

	if (!plan_covers(p, ITEM_QUERY))
		return true;
	if (!fetch_list(p, ITEM_QUERY, xstrdup("/v1/query"), NULL,
	    "listing the queries") ||
	    (s->prune.n > 0 && !fetch_may_prune(p, "query", "")))
		return false;
	for (wanted = s->wanted.item; wanted < s->wanted.item + s->wanted.n;
	    wanted++) {
		stored = plan_find(ITEM_QUERY, &s->stored, wanted->name);
		if (stored == NULL && !fetch_acls_are_off(p) &&
		    permission_test_current(p->ctl, SCOPE_SERVERS, "query",
		    "read", wanted->name) != PERMISSION_ALLOWED)
			return plan_fail(p, wanted->file, ERR_PERMISSION_DENIED
			    ": the token needs query:read on \"%s\"",
			    wanted->name);
		if (stored != NULL &&
		    str_equal(stored->token, QUERY_HIDDEN_TOKEN) &&
		    !str_equal(stored->text, wanted->text))
			return plan_fail(p, wanted->file, "an update would "
			    "remove the stored query's token, which only a "
			    "caller with acl:write can see and keep");
	}
	return true;
}
