/*
 * apid/params: a cleaned path is clean, absolute and without "." elements,
 * whatever came; a query reads the same after it has been written again.
 * Input: the path, and behind a '?' "key=value&key".
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/caller.h"
#include "apid/http/params.h"
#include "common/base/utf8.h"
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

static char *
query_of(const struct params *p)
{
	struct wbuf	b;

	wb_init(&b, 0);
	params_write(p, &b);
	return wb_detach_str(&b);
}

static void
check_query(char *query)
{
	struct params	 p = { 0 }, again = { 0 };
	struct strs	 all = { 0 };
	char		*written;
	bool		 b;

	if (!params_parse(&p, query) && p.n != PARAMS_MAX)
		abort();
	written = query_of(&p);
	/* An empty last parameter is not written. */
	if (!params_parse(&again, written + (p.n > 0)) || again.n > p.n ||
	    again.n + 1 < p.n)
		abort();
	for (size_t i = 0; i < again.n; i++) {
		if (strcmp(again.item[i].key, p.item[i].key) != 0 ||
		    strcmp(again.item[i].val, p.item[i].val) != 0 ||
		    params_get(&p, p.item[i].key) == NULL)
			abort();
		(void)bool_parse(p.item[i].val, &b);
		params_all(&p, p.item[i].key, &all);
		strs_clear(&all);
	}
	free(written);
	params_clear(&again);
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

	(void)utf8_printable(text);
	check_bearer(text);
	check_path(strsep(&query, "?"));
	if (query != NULL)
		check_query(query);
	free(text);
	return 0;
}
