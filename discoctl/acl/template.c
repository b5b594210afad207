/*
 * acl templated-policy list, read and preview, and the options that name a
 * template's variables.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

bool
acl_variable_parse(const struct strs *args, char separator, const char **value)
{
	static const char	 key[] = "name";
	const size_t		 n = sizeof(key) - 1;

	*value = NULL;
	for (size_t i = 0; i < args->n; i++) {
		if (strncasecmp(args->item[i], key, n) != 0 ||
		    args->item[i][n] != separator) {
			fprintf(stderr, "Invalid variable \"%s\": the only "
			    "variable is name, so write name%cVALUE\n",
			    args->item[i], separator);
			return false;
		}
		*value = args->item[i] + n + 1;
	}
	return true;
}

void
acl_variable_put(struct jw *w, const char *value)
{
	jw_obj(w);
	if (value != NULL) {
		jw_key(w, "Name");
		jw_str(w, value);
	}
	jw_end_obj(w);
}

static void
print_template(const struct json *t, bool meta)
{
	printf("Name:         %s\nDescription:  %s\nVariables:    %s\n",
	    text_of(t, "TemplateName"), text_of(t, "Description"),
	    *text_of(t, "Schema") == '\0' ? "none" : "name");
	if (meta)
		printf("Schema:       %s\n", text_of(t, "Schema"));
	printf("Rules:\n%s", text_of(t, "Template"));
}

int
cmd_template_list(struct ctl *c, int argc, char **argv)
{
	const struct json	*t;
	struct answer		 ans;
	int			 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request_target(c, "GET", "/v1/acl/templated-policies", NULL,
	    "Failed to retrieve the templated policy list", &ans) == -1)
		return 1;
	if (json_wanted(c))
		print_json(ans.json);
	else if (ans.json != NULL)
		for (t = ans.json->child; t != NULL; t = t->next)
			printf("%s\n", text_of(t, "TemplateName"));
	answer_free(&ans);
	return 0;
}

/* action: "name/" or "preview/".  Returns -1 after printing an error. */
static int
request_template(struct ctl *c, const char *action, const char *name,
    const char *body, struct answer *ans)
{
	char	*path;
	int	 rc;

	if (str_empty(name)) {
		fprintf(stderr, "Must specify the -name parameter\n");
		return -1;
	}
	path = acl_path(c, "templated-policy", action, name);
	rc = request(c, body == NULL ? "GET" : "POST", path, body,
	    "reading the templated policy", ans);
	free(path);
	return rc;
}

#define NAME_OPTION(value)						\
	{ "name", OPT_STR, &(value), "<string>",			\
	  "Name of the template, such as builtin/service.", NULL }

int
cmd_template_read(struct ctl *c, int argc, char **argv)
{
	const char		*name = NULL;
	bool			 meta = false;
	const struct opt	 opts[] = {
		NAME_OPTION(name),
		{ "meta", OPT_FLAG, &meta, NULL,
		  "Also show the JSON schema of the variables.", NULL },
		{ 0 }
	};
	struct answer		 ans;
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (request_template(c, "name/", name, NULL, &ans) == -1)
		return 1;
	if (json_wanted(c))
		print_json(ans.json);
	else
		print_template(ans.json, meta);
	answer_free(&ans);
	return 0;
}

static int
preview(struct ctl *c, const char *name, const char *variable)
{
	const struct acl_view	 view = { .ctl = c };
	struct jw		*w = jw_new(false);
	struct answer		 ans;
	int			 rc;

	acl_variable_put(w, variable);
	rc = request_template(c, "preview/", name, jw_text(w, NULL), &ans);
	jw_free(w);
	if (rc == -1)
		return 1;
	acl_show(&acl_policy_kind, &view, ans.json);
	answer_free(&ans);
	return 0;
}

int
cmd_template_preview(struct ctl *c, int argc, char **argv)
{
	const char		*name = NULL, *variable;
	struct strs		 vars = { 0 };
	const struct opt	 opts[] = {
		NAME_OPTION(name), ACL_VAR_OPTION(vars), { 0 }
	};
	int			 rc;

	if (options_only(c, opts, argc, argv, &rc))
		rc = acl_variable_parse(&vars, ':', &variable) ?
		    preview(c, name, variable) : 1;
	strs_clear(&vars);
	return rc;
}
