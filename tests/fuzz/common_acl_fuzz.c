/*
 * Any text as rules of both syntaxes: refused with a reason, or decisions that
 * do not contradict each other, about the names and words of the text itself.
 * What is a rule can be translated.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/acl/catalog_rules.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

#define ASKED_MAX 64

static struct acl *
acl_of(const char *text, enum acl_syntax syntax)
{
	struct acl_part	 part = { "p", NULL };
	struct acl	*a;
	char		*why = NULL;

	part.rules = acl_rules_parse(text, syntax, &why);
	if ((part.rules == NULL) != (why != NULL))
		abort();
	free(why);
	if (part.rules == NULL)
		return NULL;
	a = acl_new("", &part, 1, ACL_DEFAULT_DENY);
	acl_rules_drop(part.rules);
	return a;
}

static void
ask(const struct acl *a, const char *name)
{
	enum acl_resource	 r;
	char			*why;

	for (r = 0; r < ACL_RESOURCES; r++) {
		if (acl_allows(a, r, MAY_WRITE, name) &&
		    (!acl_allows(a, r, MAY_READ, name) ||
		    (r == ACL_INTENTION && !acl_allows(a, r, MAY_READ, "*"))))
			abort();
		why = acl_explain(a, r, MAY_READ, name);
		if (strncmp(why, "no rule", 7) == 0 &&
		    acl_allows(a, r, MAY_READ, name) !=
		    (strstr(why, "to allow") != NULL))
			abort();
		free(why);
	}
	/* Who may write all that begins so may write this. */
	if (acl_allows_key_prefix(a, name) &&
	    !acl_allows(a, ACL_KEY, MAY_WRITE, name))
		abort();
}

/* Takes the rights, which may be NULL. */
static void
ask_pieces(struct acl *a, const char *text)
{
	char	*copy = xstrdup(text), *p = copy, *name;
	int	 i;

	for (i = 0; a != NULL && i < ASKED_MAX &&
	    (name = strsep(&p, "\"\n ")) != NULL; i++)
		ask(a, name);
	free(copy);
	acl_drop(a);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char		*text = xstrndup((const char *)data, size);
	char		*why = NULL, *current;
	struct acl	*old;

	ask_pieces(acl_of(text, ACL_SYNTAX_CURRENT), text);
	ask_pieces(acl_catalog_decode(data, size), text);
	free(acl_rules_warning(text, ACL_SYNTAX_CURRENT));
	free(acl_rules_lost_denial(text, ACL_SYNTAX_CURRENT));
	old = acl_of(text, ACL_SYNTAX_OLD);
	current = acl_rules_translate(text, &why);
	if ((current == NULL) != (why != NULL) || (old != NULL && why != NULL))
		abort();
	ask_pieces(old, text);
	free(current);
	free(why);
	free(text);
	return 0;
}
