/*
 * apid/params: a cleaned path is clean, absolute and without "." elements,
 * whatever came; a parameter that was added is found.  Input: the path, and
 * behind a '?' "key=value&key".
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/caller.h"
#include "apid/http/params.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
check_path(const char *path)
{
	char	*clean = path_clean(path), *again;

	if (clean == NULL) {
		if (*path != '/')
			abort();
		return;
	}
	if (*clean != '/' || strstr(clean, "//") != NULL ||
	    strstr(clean, "/./") != NULL || strstr(clean, "/../") != NULL ||
	    strlen(clean) > strlen(path) + 1)
		abort();
	if ((again = path_clean(clean)) != NULL)
		abort();
	free(clean);
}

static void
check_query(char *query)
{
	struct params	 p = { 0 };
	struct strs	 all = { 0 };
	char		*pair, *val;
	bool		 b;

	while ((pair = strsep(&query, "&")) != NULL) {
		if ((val = strchr(pair, '=')) != NULL)
			*val++ = '\0';
		params_add(&p, pair, val);
		if (p.n < PARAMS_MAX && params_get(&p, pair) == NULL)
			abort();
		(void)bool_parse(str_or(val, ""), &b);
		params_all(&p, pair, &all);
		strs_clear(&all);
	}
	params_clear(&p);
}

/* What is behind "Bearer" is one word, or nothing. */
static void
check_bearer(const char *text)
{
	struct asker	 a = { 0 };
	char		*header;

	xasprintf(&header, "Bearer %s", text);
	asker_read(&a, NULL, "", header);
	if (a.token != NULL && (*a.token == '\0' ||
	    strchr(a.token, ' ') != NULL))
		abort();
	asker_clear(&a);
	free(header);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	char	*text = xmemdup_str(data, n), *query = text;

	(void)path_printable(text);
	check_bearer(text);
	check_path(strsep(&query, "?"));
	if (query != NULL)
		check_query(query);
	free(text);
	return 0;
}
