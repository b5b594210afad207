/*
 * Queries on the facts that a diagnosis starts from.
 */
#include <string.h>
#include <strings.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/judge.h"

size_t
why_count(const struct json *list)
{
	const struct json	*j;
	size_t			 n = 0;

	for (j = first(list); j != NULL; j = j->next)
		n++;
	return n;
}

char *
why_listed(const struct json *list)
{
	const struct json	*j;
	struct wbuf		 b;
	int			 n = 0;

	wb_init(&b, 0);
	for (j = first(list); j != NULL && n < LISTED_MAX; j = j->next, n++)
		wb_printf(&b, "%s%s", n > 0 ? ", " : "", j->key != NULL ?
		    j->key : str_or(j->str, "?"));
	if (j != NULL)
		wb_str(&b, ", ...");
	return wb_detach_str(&b);
}

bool
why_result_is(const struct why_facts *f, const char *result)
{
	return strcmp(str_or(f->result, ""), result) == 0;
}

const struct json *
why_row(const struct json *list, const char *key, const char *value)
{
	const struct json	*j;

	for (j = first(list); j != NULL; j = j->next)
		if (strcasecmp(text_of(j, key), value) == 0)
			return j;
	return NULL;
}

bool
why_is_local(const struct why_facts *f)
{
	if (f->name->datacenter != NULL || f->name->kind == WHY_KEY)
		return false;
	if (f->name->kind == WHY_NODE)
		return strcasecmp(f->name->name, str_or(f->node, "")) == 0;
	return why_row(f->services, "Service", f->name->name) != NULL;
}
