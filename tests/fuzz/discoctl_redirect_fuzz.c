/*
 * Any JSON as the settings of consul-cni.  If they are valid, no value adds a
 * line or an option to the rules, and a second run adds the same rules.
 */
#include <stdlib.h>
#include <string.h>

#include "common/codec/json.h"
#include "discoctl/proxy/redirect.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static char *
rules_after(const struct redirect *r, const char *saved)
{
	struct wbuf w;

	wb_init(&w, 0);
	redirect_rules(r, false, saved, &w);
	return wb_detach_str(&w);
}

static void
check_rules(const struct redirect *r)
{
	char *once = rules_after(r, ""), *twice = rules_after(r, once);
	char *rest = once, *line, *jump;

	if (strstr(twice, strchr(once, '\n')) == NULL ||
	    strstr(twice, "\n-D PREROUTING ") == NULL)
		abort();
	while ((line = strsep(&rest, "\n")) != NULL)
		if (*line == '-' && ((jump = strstr(line, " -j ")) == NULL ||
		    strstr(jump + 1, " -j ") != NULL ||
		    strpbrk(line, "\"'\\\t\r") != NULL))
			abort();
	free(once);
	free(twice);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct redirect	 r;
	char		 err[128], *why;
	struct json	*tree;

	tree = json_parse((const char *)data, size, err, sizeof(err));
	if (tree != NULL && schema_json_decode(&redirect_schema, tree, 0, &r,
	    err, sizeof(err), NULL) == 0) {
		if ((why = redirect_fault(&r)) == NULL)
			check_rules(&r);
		free(why);
		schema_clear(&redirect_schema, &r);
	}
	json_free(tree);
	return 0;
}
