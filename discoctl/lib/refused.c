/*
 * The agent's list of refused writes; see refused.h.
 */
#include <string.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "discoctl/lib/refused.h"

void
refused_fetch(struct ctl *c, struct refused_list *list)
{
	struct answer	response;
	char		error[256];

	*list = (struct refused_list){ 0 };
	if (request(c, "GET", REFUSED_PATH, NULL, NULL, &response) == -1)
		return;
	if (response.json != NULL)
		(void)schema_json_decode(&refused_list_schema, response.json, 0,
		    list, error, sizeof(error), NULL);
	answer_free(&response);
}

char *
refused_text(const struct refused_write *w)
{
	time_t		last = (time_t)(gotime_ns(&w->last) / NS_PER_S);
	struct wbuf	text;
	struct tm	tm;
	char		at[16] = "";

	if (gmtime_r(&last, &tm) != NULL)
		(void)strftime(at, sizeof(at), "%H:%M:%S UTC", &tm);
	wb_init(&text, 0);
	wb_printf(&text, "%s %s", str_or(w->method, ""), str_or(w->path, ""));
	if (!str_empty(w->name))
		wb_printf(&text, " for \"%s\"", w->name);
	if (!str_empty(w->client))
		wb_printf(&text, " from %s", w->client);
	wb_str(&text, " was refused");
	if (w->count > 1)
		wb_printf(&text, " %llu times, most recently",
		    (unsigned long long)w->count);
	wb_printf(&text, " at %s, with status %llu: %s", at,
	    (unsigned long long)w->status, str_or(w->reason, ""));
	return wb_detach_str(&text);
}

bool
refused_needs_token(const struct refused_write *w)
{
	return str_equal(w->resource, "service") &&
	    (err_is_acl_not_found(w->reason) ||
	    (err_is_permission_denied(w->reason) &&
	    strstr(w->reason, "service:write") != NULL));
}
