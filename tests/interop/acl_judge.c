/*
 * common/acl/acl.c for tests/interop/acl-rules: reads questions in JSON, one a
 * line, and answers each with a line.
 *
 *	{"parse": TEXT, "old": BOOL}	the error, or null
 *	{"translate": TEXT}		[text, error]
 *	{"policies": [TEXT, ...], "old": [BOOL, ...], "services": [NAME, ...],
 *	    "nodes": [NAME, ...], "allow": BOOL, "asked":
 *	    [[RESOURCE, ACCESS, NAME], ...]}	a list of true and false
 *
 * allow: what holds without a rule.  The access "write-prefix" is one of keys.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/codec/json.h"
#include "common/base/util.h"

#define PARTS_MAX 16

static bool
is_true(const struct json *j)
{
	return j != NULL && j->truth;
}

static void
put_text(struct jw *w, char *text)
{
	if (text == NULL)
		jw_null(w);
	else
		jw_str(w, text);
	free(text);
}

static bool
ask(const struct acl *a, const struct json *q)
{
	const char	*resource = q->child->str, *access, *name;
	int		 what;

	access = q->child->next->str;
	name = q->child->next->next->str;
	if (strcmp(access, "write-prefix") == 0)
		return acl_allows_key_prefix(a, name);
	if ((what = acl_resource_find(resource)) == -1 ||
	    acl_access_find(access) == -1)
		errx(1, "%s %s: no such right", resource, access);
	return acl_allows(a, (enum acl_resource)what,
	    (enum acl_access)acl_access_find(access), name);
}

/* Of identities; how many parts there are then. */
static size_t
add_identities(struct acl_part *part, size_t n, const struct json *names,
    struct acl_rules *(*rules_of)(const char *))
{
	const struct json	*c;

	for (c = names->child; c != NULL && n < PARTS_MAX; c = c->next) {
		part[n].name = "identity";
		part[n++].rules = rules_of(c->str);
	}
	return n;
}

static void
judge(struct jw *w, const struct json *j)
{
	struct acl_part		 part[PARTS_MAX];
	const struct json	*p = json_get(j, "policies")->child;
	const struct json	*old = json_get(j, "old")->child, *q;
	struct acl		*a;
	char			*why;
	size_t			 n, i;

	for (n = 0; p != NULL && n < PARTS_MAX; p = p->next, n++) {
		part[n].name = "policy";
		part[n].rules = acl_rules_parse(p->str, is_true(old) ?
		    ACL_SYNTAX_OLD : ACL_SYNTAX_CURRENT, &why);
		if (part[n].rules == NULL)
			errx(1, "%s: %s", p->str, why);
		old = old->next;
	}
	n = add_identities(part, n, json_get(j, "services"),
	    acl_rules_of_service);
	n = add_identities(part, n, json_get(j, "nodes"), acl_rules_of_node);
	a = acl_new("", part, n, is_true(json_get(j, "allow")) ?
	    ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY);
	for (i = 0; i < n; i++)
		acl_rules_drop(part[i].rules);
	jw_arr(w);
	for (q = json_get(j, "asked")->child; q != NULL; q = q->next)
		jw_bool(w, ask(a, q));
	jw_end_arr(w);
	acl_drop(a);
}

static void
answer(struct jw *w, const struct json *j)
{
	const struct json	*text;
	char			*why = NULL;

	if ((text = json_get(j, "parse")) != NULL) {
		acl_rules_drop(acl_rules_parse(text->str,
		    is_true(json_get(j, "old")) ? ACL_SYNTAX_OLD :
		    ACL_SYNTAX_CURRENT, &why));
		put_text(w, why);
	} else if ((text = json_get(j, "translate")) != NULL) {
		jw_arr(w);
		put_text(w, acl_rules_translate(text->str, &why));
		put_text(w, why);
		jw_end_arr(w);
	} else
		judge(w, j);
}

int
main(void)
{
	char		*line = NULL, why[200];
	size_t		 size = 0;
	ssize_t		 len;
	struct json	*j;
	struct jw	*w;

	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	while ((len = getline(&line, &size, stdin)) != -1) {
		if ((j = json_parse(line, (size_t)len, why,
		    sizeof(why))) == NULL)
			errx(1, "%s", why);
		w = jw_new(false);
		answer(w, j);
		(void)puts(jw_text(w, NULL));
		jw_free(w);
		json_free(j);
	}
	free(line);
	return 0;
}
