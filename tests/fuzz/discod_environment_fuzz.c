/*
 * Any JSON as a file for -config-env.  Its variables hold the input itself, and
 * must never change the number of values.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discod/config/environment.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static char	*value;

static char *
lookup(const char *name)
{
	return *name == 'U' ? NULL : value;
}

static size_t
count_values(const struct json *j)
{
	size_t	n = 1;

	for (const struct json *c = j->child; c != NULL; c = c->next)
		n += count_values(c);
	return n;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct problems	 p = { 0 };
	struct strmap	 empty = { 0 };
	struct json	*tree;
	char		 err[256];
	size_t		 before;

	tree = json_parse((const char *)data, len, err, sizeof(err));
	if (tree == NULL)
		return 0;
	value = xstrndup((const char *)data, len);
	before = count_values(tree);
	environment_expand(tree, lookup, "file", &empty, &p);
	json_retype(tree, JSON_NUMBER);
	if (count_values(tree) != before)
		abort();
	json_free(tree);
	strmap_clear(&empty);
	strs_clear(&p.line);
	free(value);
	return 0;
}
