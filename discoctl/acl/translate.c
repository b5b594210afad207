/*
 * acl translate-rules, and the rules of tokens of the old kind: both become what
 * policies are written in today.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

char *
acl_rules_load(const char *arg, const char *what)
{
	size_t	 len;
	char	*text = text_of_argument(arg, &len, what);

	if (text == NULL || strlen(text) == len)
		return text;
	fprintf(stderr, "%s the ACL rules contain a NUL byte at offset %zu\n",
	    what, strlen(text));
	free(text);
	return NULL;
}

static int
read_by_accessor(struct ctl *c, const char *start, const char *what,
    struct answer *ans)
{
	char	*id = acl_id_of(c, &acl_token_kind, start, what);
	int	 rc;

	if (id == NULL)
		return -1;
	rc = acl_read(c, &acl_token_kind, id, NULL, what, ans);
	free(id);
	return rc;
}

static char *
translated(const char *old, const char *what)
{
	char	*text, *why = NULL;

	if ((text = acl_rules_translate(old, &why)) != NULL)
		return text;
	say_what(what);
	fprintf(stderr, "%s\n", str_or(why, "no rules"));
	free(why);
	return NULL;
}

char *
acl_old_token_rules(struct ctl *c, const char *arg, bool secret,
    const char *what)
{
	struct answer	 ans;
	const char	*rules;
	char		*text = NULL;

	if ((secret ? acl_read_by_secret : read_by_accessor)(c, arg, what,
	    &ans) == -1)
		return NULL;
	rules = text_of(ans.json, "Rules");
	if (*rules != '\0')
		text = translated(rules, what);
	else {
		say_what(what);
		fprintf(stderr, "Token is not a legacy token with rules\n");
	}
	answer_free(&ans);
	return text;
}

int
cmd_translate_rules(struct ctl *c, int argc, char **argv)
{
	bool		 accessor = false, secret = false;
	const struct opt opts[] = {
		{ "token-accessor", OPT_FLAG, &accessor, NULL,
		  "Treat the argument as the accessor ID of a legacy token.",
		  NULL },
		{ "token-secret", OPT_FLAG, &secret, NULL,
		  "Treat the argument as the secret of a legacy token.", NULL },
		{ 0 }
	};
	char		*data, *text;
	size_t		 len;
	int		 a, rc;

	if ((a = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (argc != a + 1) {
		if (argc == a)
			fprintf(stderr, "Error! Missing TRANSLATE argument\n");
		else
			fprintf(stderr, "Error! Too many arguments: expected 1 "
			    "got %d\n", argc - a);
		return 1;
	}
	if (accessor || secret)
		data = text_of_argument(secret ? hide(c, argv[a]) : argv[a],
		    &len, "Error!");
	else
		data = acl_rules_load(argv[a], "Error!");
	if (data == NULL)
		return 1;
	if (accessor || secret) {
		data[strcspn(data, "\r\n")] = '\0';
		text = acl_old_token_rules(c, data, secret, "");
	} else
		text = translated(data, "translating rules");
	free(data);
	if (text == NULL)
		return 1;
	printf("%s\n", text);
	free(text);
	return 0;
}
