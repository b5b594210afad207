/*
 * Explains who keeps the health of shared instances current.  Pure: see
 * diagnose.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/model/external.h"
#include "common/types/lease.h"
#include "common/types/msg.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

#define CHECKS_SHOWN_MAX	5

static const struct json *
first_check(const struct json *row)
{
	const struct json	*checks = json_get(row, "Checks");

	return checks == NULL ? NULL : checks->child;
}

bool
why_check_is_shared(const struct json *check)
{
	const char	*node = text_of(check, "Node");
	const char	*id = text_of(check, "CheckID");

	return strstr(node, LEASE_NODE_PREFIX) == node &&
	    strstr(id, LEASE_CHECK_PREFIX) != id;
}

/* Returns true if the token sees live servers, and none offers to run checks. */
static bool
lacks_runner(const struct why_facts *f)
{
	const struct json	*m, *tags;
	bool			 seen = false;

	if (f->name->datacenter != NULL || f->members == NULL)
		return false;
	for (m = f->members->child; m != NULL; m = m->next) {
		if (number_of(m, "Status") != MEMBER_ALIVE)
			continue;
		tags = json_get(m, "Tags");
		if (json_get(tags, TAG_SHARED_CHECKS) != NULL)
			return false;
		seen |= str_equal(text_of(tags, "role"), "consul");
	}
	return seen;
}

/* The server appends its name to an output that can contain anything. */
static void
put_runner(struct wbuf *b, const struct json *check)
{
	const char	*at = text_of(check, "Output"), *name = NULL;

	while ((at = strstr(at, EXTERNAL_CHECKED_BY)) != NULL)
		name = at += strlen(EXTERNAL_CHECKED_BY);
	if (name == NULL)
		wb_printf(b, " \"%s\" has no result yet.",
		    text_of(check, "CheckID"));
	else
		wb_printf(b, " \"%s\" was last run by %.*s.",
		    text_of(check, "CheckID"), (int)strcspn(name, ")"), name);
}

bool
why_hint_shared(const struct why_facts *f, struct why *w,
    const struct json *rows)
{
	const struct json	*row, *c;
	struct wbuf		 b;
	size_t			 probed = 0, all = 0, ttl = 0;
	char			*text;

	wb_init(&b, 0);
	wb_str(&b, "The servers keep the health of its shared instances.");
	for (row = rows->child; row != NULL; row = row->next)
		for (c = first_check(row); c != NULL; c = c->next) {
			if (!why_check_is_shared(c))
				continue;
			all++;
			if (str_equal(text_of(c, "Type"), "ttl"))
				ttl++;
			else if (!str_equal(text_of(c, "Type"),
			    MAINTENANCE_TYPE) && ++probed <= CHECKS_SHOWN_MAX)
				put_runner(&b, c);
		}
	if (probed > CHECKS_SHOWN_MAX)
		wb_str(&b, " The output of each other check names its server.");
	if (probed > 0 && lacks_runner(f))
		wb_str(&b, " No server that you can see runs network checks "
		    "now, so their status is frozen. Set "
		    "enable_shared_registrations on the servers.");
	if (ttl > 0)
		wb_str(&b, " The leader times their heartbeats.");
	text = wb_detach_str(&b);
	if (all > 0)
		strs_add(&w->hints, text);
	free(text);
	return all > 0;
}
