/*
 * The findings about refused writes; see refusals.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "discoctl/doctor/refusals.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/refused.h"

#define RECENT_NS	((int64_t)600 * NS_PER_S)
/* A routine refusal counts if it keeps happening. */
#define REPEATS_MIN	3
#define REPEATS_NS	((int64_t)10 * NS_PER_S)

static bool
is_finding(const struct refused_write *w)
{
	int64_t last_ns = gotime_ns(&w->last);

	if (ev_wall_ns() - last_ns > RECENT_NS)
		return false;
	return !w->routine || (w->count >= REPEATS_MIN &&
	    last_ns - gotime_ns(&w->first) >= REPEATS_NS);
}

/* A server without the key of the others has instances that they do not know. */
static bool
is_explained(const struct condition_report *r, const struct refused_write *w)
{
	const char *path = str_or(w->path, "");

	if ((w->status != 404 && w->status != 500) ||
	    (strstr(path, "/v1/agent/check/") != path &&
	    strstr(path, "/v1/agent/service/") != path) ||
	    strstr(path, "/register") != NULL)
		return false;
	for (size_t i = 0; i < r->conditions.n; i++)
		if (str_equal(r->conditions.item[i].kind,
		    condition_name(CONDITION_SHARED_KEY_MISSING)))
			return true;
	return false;
}

void
refusals_report(struct ctl *c, struct condition_report *r)
{
	const struct refused_write	*w;
	struct refused_list		 list;
	size_t				 n = 0;
	char				*text;

	refused_fetch(c, &list);
	for (size_t i = 0; i < list.writes.n && n < CONDITION_SHOWN_MAX; i++) {
		w = &list.writes.item[i];
		if (!is_finding(w) || is_explained(r, w))
			continue;
		n++;
		text = refused_text(w);
		conditions_add(r, CONDITION_WRITE_REFUSED,
		    str_or(w->name, str_or(w->path, "")), "%s", text);
		free(text);
		if (refused_needs_token(w))
			conditions_advise(r, "Give the program a token for the "
			    "service. Run on a server: discoctl acl "
			    "service-token {}", w->name, NULL);
	}
	schema_clear(&refused_list_schema, &list);
}
