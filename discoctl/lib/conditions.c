/*
 * Fetching the agent's conditions.  See conditions.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/installation.h"

int
conditions_decode(const struct answer *ans, struct condition_report *r)
{
	char	err[256];

	*r = (struct condition_report){ 0 };
	if (ans->json == NULL || json_get(ans->json, "Conditions") == NULL)
		return -1;
	return schema_json_decode(&condition_report_schema, ans->json, 0, r,
	    err, sizeof(err), NULL);
}

static void
add_lines(struct ctl *c, const char *path,
    bool (*wanted)(const struct condition *), struct strs *lines)
{
	struct condition_report	 r;
	const struct condition	*x;
	struct answer		 ans;
	char			*line;
	size_t			 i;

	if (request(c, "GET", path, NULL, NULL, &ans) == -1)
		return;
	(void)conditions_decode(&ans, &r);
	for (i = 0; i < r.conditions.n; i++) {
		x = &r.conditions.item[i];
		if (!wanted(x))
			continue;
		xasprintf(&line, "%s: %s. %s", str_or(x->node, ""),
		    str_or(x->summary, ""), str_or(x->evidence, ""));
		strs_add(lines, line);
		free(line);
	}
	schema_clear(&condition_report_schema, &r);
	answer_free(&ans);
}

static bool
is_kind(const struct condition *x, enum condition_kind kind)
{
	return strcmp(str_or(x->kind, ""), condition_name(kind)) == 0;
}

static bool
is_problem(const struct condition *x)
{
	return !str_equal(x->severity, "notice");
}

void
conditions_brief(struct ctl *c, struct strs *lines)
{
	add_lines(c, CONDITIONS_PATH, is_problem, lines);
}

static bool
is_invalid_agent_token(const struct condition *x)
{
	return is_kind(x, CONDITION_TOKEN_INVALID) &&
	    str_equal(x->subject, "agent");
}

bool
conditions_agent_token_is_invalid(struct ctl *c)
{
	struct strs	lines = { 0 };
	bool		invalid;

	add_lines(c, CONDITIONS_NODE_PATH, is_invalid_agent_token, &lines);
	invalid = lines.n > 0;
	strs_clear(&lines);
	return invalid;
}

static bool
is_not_in_effect(const struct condition *x)
{
	static const enum condition_kind kinds[] = {
		CONDITION_DEFINITION_IGNORED, CONDITION_NOT_RESTORED,
		CONDITION_CONTAINER_MISCONFIGURED, CONDITION_SCRIPT_NOT_RUN,
		CONDITION_RELOAD_FAILED, CONDITION_EDIT_BREAKS_START,
		CONDITION_RELOAD_NEEDED, CONDITION_FILE_NOT_READ,
		CONDITION_RESTART_NEEDED, CONDITION_FILE_EMPTIED
	};

	for (size_t i = 0; i < NELEM(kinds); i++)
		if (is_kind(x, kinds[i]))
			return true;
	return false;
}

void
conditions_not_in_effect(struct ctl *c, struct strs *lines)
{
	add_lines(c, CONDITIONS_NODE_PATH, is_not_in_effect, lines);
}

bool
conditions_have(const struct condition_report *r, enum condition_kind kind)
{
	for (size_t i = 0; i < r->conditions.n; i++)
		if (is_kind(&r->conditions.item[i], kind))
			return true;
	return false;
}

bool
conditions_show_outage(const struct condition_report *r)
{
	for (size_t i = 0; i < r->conditions.n; i++)
		if (str_equal(r->conditions.item[i].severity, "critical"))
			return true;
	return conditions_have(r, CONDITION_DATACENTER_UNREACHABLE);
}

void
conditions_add(struct condition_report *r, enum condition_kind kind,
    const char *subject, const char *fmt, ...)
{
	struct condition	c = { 0 };
	va_list			ap;

	c.kind = xstrdup(condition_name(kind));
	c.subject = xstrdup(subject);
	va_start(ap, fmt);
	xvasprintf(&c.evidence, fmt, ap);
	va_end(ap);
	condition_report_add(r, &c, "");
	schema_clear(&condition_schema, &c);
}

void
conditions_advise(struct condition_report *r, const char *text,
    const char *first, const char *second)
{
	struct condition *last = &r->conditions.item[r->conditions.n - 1];

	free(last->fix);
	last->fix = condition_text(text, first, second);
}

void
conditions_date(struct condition_report *r, int64_t since)
{
	r->conditions.item[r->conditions.n - 1].since =
	    gotime_of(since / NS_PER_S * NS_PER_S);
}

void
conditions_warn_of_split(struct ctl *c)
{
	struct condition_report	 r;
	const struct condition	*x;
	struct answer		 ans;
	size_t			 i;

	if (request(c, "GET", CONDITIONS_NODE_PATH, NULL, NULL, &ans) == -1)
		return;
	(void)conditions_decode(&ans, &r);
	fflush(stdout);
	for (i = 0; i < r.conditions.n; i++) {
		x = &r.conditions.item[i];
		if (is_kind(x, CONDITION_SECOND_CLUSTER) ||
		    is_kind(x, CONDITION_ISOLATED_SERVER))
			fprintf(stderr, "\nWarning: %s.\nPossible cause: %s\n"
			    "%s\nManual: %s\n", str_or(x->summary, ""),
			    str_or(x->guess, ""),
			    installation_message(str_or(x->fix, "")),
			    installation_format(str_or(x->page, "")));
	}
	schema_clear(&condition_report_schema, &r);
	answer_free(&ans);
}
