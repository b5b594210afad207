/*
 * Tokens, policies, roles, auth methods, binding rules: which one is meant, and
 * how it is read.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/base/stamp.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"
#include "common/types/errors.h"
#include "discoctl/acl/acl.h"

#define UUID_LEN 36

static const struct acl_kind *const kinds[] = {
	&acl_token_kind, &acl_policy_kind, &acl_role_kind, &acl_method_kind,
	&acl_rule_kind
};

const struct acl_kind *
acl_kind_of(const struct ctl *c)
{
	const char	*word = strchr(c->cmd->name, ' ') + 1;
	size_t		 i;

	for (i = 0; i < NELEM(kinds); i++)
		if (strncmp(kinds[i]->word, word, strcspn(word, " ")) == 0)
			return kinds[i];
	abort();	/* the table of commands has no others */
}

char *
acl_path(const struct ctl *c, const char *word, const char *more,
    const char *id)
{
	char	*path, *query = query_of(c), *e;

	e = id == NULL ? xstrdup("") : escape(id);
	xasprintf(&path, "/v1/acl/%s%s%s%s%s", word, id == NULL ? "" : "/",
	    more, e, query);
	free(e);
	free(query);
	return path;
}

const struct json *
acl_row(const struct json *list, const char *key, const char *text)
{
	const struct json	*j;

	for (j = list == NULL ? NULL : list->child; j != NULL; j = j->next)
		if (strcmp(text_of(j, key), text) == 0)
			return j;
	return NULL;
}

/* All of a kind. */
static int
read_all(struct ctl *c, const struct acl_kind *k, const char *what,
    struct answer *ans)
{
	char	*path = acl_path(c, k->all, "", NULL);
	int	 rc;

	rc = request(c, "GET", path, NULL, what, ans);
	free(path);
	return rc;
}

/* Names that stand for an ID wherever one is taken. */
static const char *
known_id(const struct acl_kind *k, const char *start)
{
	if (k == &acl_token_kind && strcmp(start, "anonymous") == 0)
		return "00000000-0000-0000-0000-000000000002";
	if (k == &acl_policy_kind && strcmp(start, "global-management") == 0)
		return "00000000-0000-0000-0000-000000000001";
	if (k == &acl_policy_kind &&
	    strcmp(start, "builtin/global-read-only") == 0)
		return "00000000-0000-0000-0000-000000000002";
	return strlen(start) == UUID_LEN ? start : NULL;
}

char *
acl_id_of(struct ctl *c, const struct acl_kind *k, const char *start,
    const char *what)
{
	const struct json	*j;
	const char		*id, *found = NULL;
	struct answer		 ans;
	char			*copy = NULL;

	if ((id = known_id(k, start)) != NULL)
		return xstrdup(id);
	if (read_all(c, k, what, &ans) == -1)
		return NULL;
	for (j = ans.json == NULL ? NULL : ans.json->child; j != NULL;
	    j = j->next) {
		id = text_of(j, k->key);
		if (strncmp(id, start, strlen(start)) != 0)
			continue;
		/* Each prefix of this ID selects global-management. */
		if (k == &acl_policy_kind &&
		    strcmp(id, ACL_POLICY_READ_ONLY) == 0)
			continue;
		if (found != NULL) {
			say_what(what);
			fprintf(stderr, "Partial %s ID is not unique\n",
			    k->id_name);
			answer_free(&ans);
			return NULL;
		}
		found = id;
	}
	if (found != NULL)
		copy = xstrdup(found);
	else {
		say_what(what);
		fprintf(stderr, "No such %s ID with prefix: %s\n", k->id_name,
		    start);
	}
	answer_free(&ans);
	return copy;
}

/* Scripts for later versions of Consul search the error for these phrases. */
static void
say_missing(const struct acl_kind *k)
{
	if (consul_version_has(stamp_version(), CONSUL_MISSING_PHRASES))
		fprintf(stderr, "(%s not found; %s does not exist: "
		    ERR_ACL_NOT_FOUND ")\n", k->name, k->name);
}

static char *
id_of_name(struct ctl *c, const struct acl_kind *k, const char *name,
    const char *what)
{
	const struct json	*j;
	struct answer		 ans;
	char			*id = NULL;

	if (read_all(c, k, what, &ans) == -1)
		return NULL;
	if ((j = acl_row(ans.json, "Name", name)) != NULL)
		id = xstrdup(text_of(j, k->key));
	else {
		say_what(what);
		fprintf(stderr, "No such %s with name %s\n", k->name, name);
		say_missing(k);
	}
	answer_free(&ans);
	return id;
}

char *
acl_id_given(struct ctl *c, const struct acl_kind *k, const char *start,
    const char *name)
{
	char	*what, *id;

	xasprintf(&what, "determining %s ID", k->name);
	id = !str_empty(start) ? acl_id_of(c, k, start, what) :
	    id_of_name(c, k, name, what);
	free(what);
	return id;
}

int
acl_read(struct ctl *c, const struct acl_kind *k, const char *id,
    const char *name, const char *what, struct answer *ans)
{
	char	*path;
	int	 rc;

	path = acl_path(c, k->word, str_empty(id) && k->by_id ? "name/" : "",
	    str_empty(id) ? name : id);
	rc = request_bytes(c, "GET", path, NULL, 0, what, ans);
	free(path);
	if (rc != 1)
		return rc;
	fprintf(stderr, "%c%s not found with %s \"%s\"\n",
	    toupper((unsigned char)k->name[0]), k->name + 1,
	    str_empty(id) ? "name" : "ID", str_empty(id) ? name : id);
	say_missing(k);
	return -1;
}

int
acl_read_by_secret(struct ctl *c, const char *secret, const char *what,
    struct answer *ans)
{
	struct target	 mine = c->target;
	int		 rc;

	c->target.token = secret;
	c->target.token_file = NULL;
	rc = acl_read(c, &acl_token_kind, "self", NULL, what, ans);
	c->target = mine;
	return rc;
}

int
acl_read_expanded(struct ctl *c, const char *id, struct answer *ans)
{
	char	*path = acl_path(c, "token", "", id);
	int	 rc;

	add_param(&path, "expanded", "true");
	rc = request(c, "GET", path, NULL, "reading token", ans);
	free(path);
	return rc;
}
