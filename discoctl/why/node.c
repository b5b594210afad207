/*
 * Diagnosis of a node.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/lease.h"
#include "common/types/msg.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/judge.h"

static void
report_no_address(const struct why_facts *f, struct why *w)
{
	const char	*node = text_of(f->node_row, "Node");
	size_t		 len = strlen(LEASE_NODE_PREFIX);

	why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the node has no "
	    "address", f->asked);
	if (strncmp(node, LEASE_NODE_PREFIX, len) == 0)
		why_hint(w, "It only holds the leases of a service, which have "
		    "their own addresses. To check them, run: discoctl why %s",
		    shell_operands(node + len, NULL).text);
}

static void
hint_service_checks(const struct why_facts *f, struct why *w)
{
	char	*text;

	(void)why_failing(f, f->main.json, WHY_SERVICE_CHECKS, &text);
	if (*text != '\0')
		why_hint(w, "Among its services, %s", text);
	free(text);
}

void
why_judge_node(const struct why_facts *f, struct why *w)
{
	const struct json	*m = why_row(f->members, "Name",
				    f->name->name);
	char			*why;
	bool			 rejected;

	if (why_judge_answer(f, w, "node"))
		return;
	if (why_count(f->main.json) == 0 && f->node_row == NULL) {
		if (m != NULL && number_of(m, "Status") == MEMBER_LEFT)
			why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: "
			    "the node has left the cluster", f->asked);
		else if (m != NULL && f->may_read != PERMISSION_DENIED)
			why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: "
			    "the node has joined the cluster, but is not in "
			    "the catalog yet", f->asked);
		else
			why_judge_unknown(f, w, "node");
		return;
	}
	if (f->node_row != NULL && *text_of(f->node_row, "Address") == '\0') {
		report_no_address(f, w);
		return;
	}
	rejected = why_hint_unsynced(f, w);
	hint_service_checks(f, w);
	(void)why_hint_not_run(f, w, f->node_row, f->main.json);
	if (why_failing(f, f->main.json, WHY_NODE_CHECKS, &why) > 0) {
		why_verdict(w, WHY_NOT_ANSWERED,
		    "%s: all services on this node are excluded: %s", f->asked,
		    why);
		why_hint(w, "The node's own name still resolves to %s.",
		    text_of(f->node_row, "Address"));
	} else if (f->dns_may_read == PERMISSION_BAD_TOKEN)
		why_report_bad_default_token(f, w, WHY_NOT_ANSWERED);
	else if (f->acls && f->dns_may_read == PERMISSION_DENIED) {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in DNS: "
		    "acl.tokens.default on %s, or acl.tokens.dns if that is "
		    "set, needs node:read on this node",
		    f->asked, str_or(f->node, "this agent"));
		why_hint_enable_dns(w);
	} else if (*why != '\0' || rejected)
		why_verdict(w, WHY_ANSWERED, "%s resolves to %s, but %s",
		    f->asked, text_of(f->node_row, "Address"),
		    str_or(why, "not all of its registrations are in effect"));
	else
		why_verdict(w, WHY_ANSWERED,
		    "%s resolves to %s, and the node is healthy", f->asked,
		    text_of(f->node_row, "Address"));
	free(why);
}
