/*
 * What the name in "discoctl why NAME" stands for.  The rules for DNS names are
 * dnsd's, so this file only reads its verdict.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/types/dns_name.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

void
why_name_init(struct why_name *w, const char *text, const struct json *verdict)
{
	const char		*kind = text_of(verdict, "Kind");
	const struct json	*tags = json_get(verdict, "Tags"), *j;

	memset(w, 0, sizeof(*w));
	if (strcmp(kind, DNS_KIND_SERVICE) == 0)
		w->kind = WHY_SERVICE;
	else if (strcmp(kind, DNS_KIND_NODE) == 0)
		w->kind = WHY_NODE;
	else {
		w->kind = strchr(text, '/') != NULL ? WHY_KEY : WHY_ANY;
		w->name = xstrdup(text);
		w->bare = true;
		return;
	}
	w->name = xstrdup(text_of(verdict, "Name"));
	for (j = tags == NULL ? NULL : tags->child; j != NULL; j = j->next)
		strs_add(&w->tags, str_or(j->str, ""));
	if (*text_of(verdict, "Port") != '\0')
		w->port = xstrdup(text_of(verdict, "Port"));
	if (*text_of(verdict, "Datacenter") != '\0')
		w->datacenter = xstrdup(text_of(verdict, "Datacenter"));
}

static size_t
length_without_root(const char *name)
{
	size_t	n = strlen(name);

	while (n > 0 && name[n - 1] == '.')
		n--;
	return n;
}

bool
why_name_outside(const char *text, const char *domain)
{
	size_t	n = length_without_root(text), d = length_without_root(domain);

	if (strchr(text, '/') != NULL || strchr(text, '.') == NULL)
		return false;
	return n <= d || text[n - d - 1] != '.' ||
	    strncasecmp(text + n - d, domain, d) != 0;
}

void
why_name_clear(struct why_name *w)
{
	free(w->name);
	strs_clear(&w->tags);
	free(w->port);
	free(w->datacenter);
	memset(w, 0, sizeof(*w));
}
