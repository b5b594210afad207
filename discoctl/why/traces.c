/*
 * The traces of a name; see traces.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "discoctl/lib/history_format.h"
#include "discoctl/lib/refused.h"
#include "discoctl/why/traces.h"

#define LINES_MAX	3
#define CHECK_PREFIX	"service:"	/* of the default ID of a check */

/* An ID can be matched to a service only if it is the service's default ID. */
static bool
is_about(const struct refused_write *w, const struct why_facts *f)
{
	const struct why_name	*name = f->name;
	const char		*id = str_or(w->name, "");

	/* The list does not say which service a refused check was for. */
	if (str_equal(w->path, "/v1/agent/check/register") && why_is_local(f))
		return true;
	if (str_equal(w->resource, "key"))
		return (name->kind == WHY_KEY || name->kind == WHY_ANY) &&
		    strcmp(id, name->name) == 0;
	if (strncmp(id, CHECK_PREFIX, strlen(CHECK_PREFIX)) == 0)
		id += strlen(CHECK_PREFIX);
	return name->kind != WHY_KEY && name->kind != WHY_NODE &&
	    strcasecmp(id, name->name) == 0;
}

static void
add_hint(struct why *w, char *text)
{
	strs_add(&w->hints, text);
	free(text);
}

bool
traces_refusals(struct ctl *c, const struct why_facts *f, struct why *w)
{
	struct refused_list	list;
	size_t			n = 0;
	bool			needs_token = false;

	refused_fetch(c, &list);
	for (size_t i = 0; i < list.writes.n && n < LINES_MAX; i++)
		if (is_about(&list.writes.item[i], f)) {
			add_hint(w, refused_text(&list.writes.item[i]));
			needs_token |= refused_needs_token(&list.writes.item[i]);
			n++;
		}
	if (needs_token)
		add_hint(w, condition_text("Run \"discoctl acl service-token "
		    "{}\" on a server, and give the program that token.",
		    f->name->name, NULL));
	schema_clear(&refused_list_schema, &list);
	return n > 0;
}

static void
add_history(struct ctl *c, const struct why_name *name, const char *kind,
    struct strs *lines)
{
	struct answer	 rows;
	char		*path = xstrdup("/v1/disco/history");

	add_param(&path, kind, name->name);
	if (name->datacenter != NULL)
		add_param(&path, "dc", name->datacenter);
	if (c->target.stale)
		add_param(&path, "stale", "1");
	(void)request_any(c, "GET", path, NULL, NULL, &rows);
	history_last(rows.json, LINES_MAX, lines);
	answer_free(&rows);
	free(path);
}

/* A name that stands for nothing now may have been a service, or else a node. */
void
traces_history(struct ctl *c, const struct why_name *name, struct strs *lines)
{
	if (name->kind == WHY_KEY)
		return;
	if (name->kind != WHY_NODE)
		add_history(c, name, "service", lines);
	if (name->kind != WHY_SERVICE && lines->n == 0)
		add_history(c, name, "node", lines);
}
