/*
 * Diagnosis of names that are missing, or that access control hides.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "common/types/dns_name.h"
#include "common/types/lease.h"
#include "discoctl/why/judge.h"

void
why_hint_enable_dns(struct why *w)
{
	why_hint(w, "To allow DNS queries, run \"discoctl acl "
	    "enable-dns\" on a server. If this agent has a default token, add "
	    "-id with its accessor ID.");
}

/* The servers omit an instance unless the token may also read its node. */
bool
why_may_be_hidden(const struct why_facts *f)
{
	if (!f->acls)
		return false;
	if (f->name->kind != WHY_ANY && f->name->kind != WHY_SERVICE)
		return f->may_read == PERMISSION_DENIED;
	return f->may_read != PERMISSION_ALLOWED ||
	    f->may_read_nodes != PERMISSION_ALLOWED;
}

void
why_report_bad_default_token(const struct why_facts *f, struct why *w,
    int status)
{
	const char	*node = str_or(f->node, "this agent");

	why_verdict(w, status, "%s does not resolve in DNS: the servers do not "
	    "recognize acl.tokens.default on %s%s (ACL not found)", f->asked,
	    node, f->main.status == 200 ? ", or acl.tokens.dns if that is set" :
	    "");
	why_hint(w, "That token has expired or been deleted. Replace it on %s "
	    "with \"discoctl acl set-agent-token default\", and in the "
	    "configuration if it is set there. If acl.tokens.dns is set, DNS "
	    "uses that token instead.", node);
}

static void
hint_dns_nodes(const struct why_facts *f, struct why *w)
{
	if (f->dns_may_read_here == PERMISSION_DENIED)
		why_hint(w, "The token of DNS lacks node:read on %s, and "
		    "perhaps on other nodes. DNS omits the instances on those.",
		    f->node);
	else if (f->dns_may_read_leases == PERMISSION_DENIED)
		why_hint(w, "The token of DNS lacks node:read on "
		    LEASE_NODE_PREFIX "%s, so DNS omits any leases of the "
		    "service.", f->name->name);
}

void
why_report_hidden(const struct why_facts *f, struct why *w, const char *what)
{
	const char	*name = f->name->name;
	char		*near;

	if (f->dns_may_read == PERMISSION_BAD_TOKEN) {
		why_report_bad_default_token(f, w, WHY_NOT_ANSWERED);
		return;
	}
	if (why_result_is(f, DNS_RESULT_ANSWERED))
		why_verdict(w, WHY_ANSWERED, "%s resolves in DNS on %s, but "
		    "your token is not allowed to see the details", f->asked,
		    f->node);
	else if (f->may_read == PERMISSION_DENIED)
		why_verdict(w, WHY_NOT_KNOWN, "%s: you are not allowed to see "
		    "it: your token needs %s:read on \"%s\"", f->asked, what,
		    name);
	else if (w->n > 0 || json_get(f->known_services, name) != NULL)
		why_verdict(w, WHY_NOT_KNOWN, "%s: the service is registered, "
		    "but your token may not see all of its instances: it needs "
		    "node:read on their nodes", f->asked);
	else {
		near = why_near(f);
		why_verdict(w, WHY_NOT_KNOWN, "%s: your token sees nothing "
		    "named \"%s\", but it may not see all services and nodes%s",
		    f->asked, name, near);
		free(near);
	}
	if (w->status != WHY_ANSWERED)
		hint_dns_nodes(f, w);
	if (w->status != WHY_ANSWERED && f->dns_may_read == PERMISSION_DENIED)
		why_hint_enable_dns(w);
	why_hint(w, "For a full diagnosis, run this command as root on a "
	    "server, or give a token with more permissions.");
}

void
why_judge_unknown(const struct why_facts *f, struct why *w, const char *what)
{
	char	*near;

	if (why_may_be_hidden(f)) {
		why_report_hidden(f, w, what);
		return;
	}
	if (f->elsewhere != NULL) {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in this "
		    "datacenter, but it is registered in %s", f->asked,
		    f->elsewhere);
		why_hint(w, "Use the name %s.%s.%s.%s", f->name->name, what,
		    f->elsewhere, f->domain);
		return;
	}
	if (f->name->kind == WHY_ANY)
		what = f->may_read_key == PERMISSION_DENIED ?
		    "service or node" : "service, node or key";
	near = why_near(f);
	why_verdict(w, WHY_NOT_ANSWERED,
	    "%s does not resolve: there is no %s named \"%s\"%s", f->asked,
	    what, f->name->name, near);
	free(near);
	w->unknown = true;
}
