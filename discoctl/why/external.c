/*
 * Explains an external check that no agent has run.  Pure: see diagnose.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/model/external.h"
#include "common/types/msg.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

#define AGENTS_SHOWN_MAX	8

bool
why_check_not_run(const struct json *check)
{
	static const char *const targets[] = {
		"HTTP", "TCP", "UDP", "GRPC", "H2PING"
	};
	size_t i;

	/* An agent's result always has an output. */
	if (*text_of(check, "Output") != '\0')
		return false;
	for (i = 0; i < NELEM(targets); i++)
		if (*text_of(json_get(check, "Definition"), targets[i]) != '\0')
			return true;
	return false;
}

static void
put_agents(struct wbuf *b, const struct json *members)
{
	const struct json	*m;
	size_t			 n = 0;

	for (m = members->child; m != NULL; m = m->next)
		if (number_of(m, "Status") == MEMBER_ALIVE &&
		    json_get(json_get(m, "Tags"), TAG_EXTERNAL_CHECKS) !=
		    NULL && n++ < AGENTS_SHOWN_MAX)
			wb_printf(b, "%s%s", n > 1 ? ", " : "These agents "
			    "offer to run external checks: ",
			    text_of(m, "Name"));
	if (n > 0)
		wb_printf(b, "%s. If no result arrives within the check's "
		    "interval, run \"discoctl doctor\" on them.",
		    n > AGENTS_SHOWN_MAX ? " and others" : "");
	else
		wb_str(b, "No live member that you can see has the tag "
		    TAG_EXTERNAL_CHECKS ". Set enable_external_checks on an "
		    "agent. If it is set, run \"discoctl doctor\" on that "
		    "agent, because its token may lack permissions.");
}

bool
why_hint_not_run(const struct why_facts *f, struct why *w,
    const struct json *node, const struct json *checks)
{
	const struct json	*check = checks == NULL ? NULL : checks->child;
	struct wbuf		 b;
	char			*text;

	while (check != NULL && !why_check_not_run(check))
		check = check->next;
	if (check == NULL || node == NULL)
		return false;
	wb_init(&b, 0);
	wb_printf(&b, "Check \"%s\" on %s has no result yet. ",
	    text_of(check, "CheckID"), text_of(check, "Node"));
	if (strcmp(text_of(json_get(node, "Meta"), EXTERNAL_NODE_META),
	    "true") != 0)
		wb_str(&b, "No agent runs it, because the node lacks the "
		    "metadata \"" EXTERNAL_NODE_META "\": \"true\". Register "
		    "the node again with that in NodeMeta.");
	else if (f->name->datacenter != NULL || f->members == NULL)
		wb_str(&b, "Run \"discoctl doctor\" on the agents of its "
		    "datacenter that have enable_external_checks.");
	else
		put_agents(&b, f->members);
	text = wb_detach_str(&b);
	strs_add(&w->hints, text);
	free(text);
	return true;
}
