/*
 * Diagnosis from the answers of the agent's DNS server.
 */
#include <arpa/nameser.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/dns_name.h"
#include "discoctl/why/judge.h"

/* Names the registered service that is one of the labels, if there is one. */
static void
hint_unexplained(const struct why_facts *f, struct why *w)
{
	const struct json	*j;
	const char		*service = NULL, *at;

	for (j = first(f->known_services); j != NULL; j = j->next)
		if ((at = strcasestr(f->asked, j->key)) != NULL &&
		    at[strlen(j->key)] == '.' &&
		    at[strlen(j->key) + 1] != '\0' &&
		    (at == f->asked || at[-1] == '.' || at[-1] == '_'))
			service = j->key;
	why_hint(w, "This agent cannot explain DNS names, because it runs "
	    "Consul. For the reasons, give the name of the "
	    "service or node alone: discoctl why %s",
	    shell_operands(str_or(service, "NAME"), NULL).text);
}

void
why_judge_dns(const struct why_facts *f, struct why *w)
{
	if (why_judge_answer(f, w, "service"))
		return;
	if (why_result_is(f, DNS_RESULT_ANSWERED))
		why_verdict(w, WHY_ANSWERED, "%s resolves", f->asked);
	else if (why_result_is(f, DNS_RESULT_EMPTY))
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: DNS on "
		    "%s has no address for it", f->asked, f->node);
	else if (why_result_is(f, DNS_RESULT_FAILED))
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: DNS on "
		    "%s returns SERVFAIL for it", f->asked, f->node);
	else if (why_result_is(f, DNS_RESULT_DENIED))
		why_verdict(w, WHY_NOT_KNOWN, "%s: you are not allowed to see "
		    "it: your token cannot read that service or prepared query",
		    f->asked);
	else
		why_verdict(w, WHY_NOT_KNOWN, "%s: it is not known whether DNS "
		    "on %s has records for it", f->asked, f->node);
	if (f->unexplained)
		hint_unexplained(f, w);
}

static void
overrule_answered(const struct why_facts *f, struct why *w)
{
	why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is healthy "
	    "in the catalog, but DNS on %s %s", f->asked, f->node,
	    why_result_is(f, DNS_RESULT_FAILED) ? "returns SERVFAIL for it" :
	    "has no address for it");
	if (f->unexplained && strpbrk(f->name->name,
	    f->name->kind == WHY_NODE ? " " : ". ") != NULL)
		why_hint(w, "Consul cannot serve a "
		    "service with a dot in its name, or any name with a "
		    "space.");
	else if (f->acls)
		why_hint(w, "Check that the token of DNS may read the service "
		    "and its nodes.");
	w->unsettled = true;
}

static void
overrule_not_answered(const struct why_facts *f, struct why *w)
{
	if (w->n == 0 && why_may_be_hidden(f))
		why_report_hidden(f, w, "service");
	else if (w->n == 0 &&
	    why_row(f->services, "Service", f->name->name) != NULL)
		why_hint(w, "Meanwhile, DNS on %s answers for it from gossip. "
		    "Other agents may not.", f->node);
	else if (w->n == 0 || !w->item[w->n - 1].answered) {
		why_verdict(w, WHY_ANSWERED, "%s resolves in DNS on %s, "
		    "although the catalog shows you no healthy instance for it",
		    f->asked, f->node);
		w->unsettled = true;
	}
}

void
why_confirm_with_dns(const struct why_facts *f, struct why *w)
{
	if (f->main.status != 200)
		return;
	if (!str_empty(f->problem) &&
	    (f->name->bare || w->status == WHY_ANSWERED)) {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in DNS: "
		    "%s", f->asked, f->problem);
		return;
	}
	if (!str_empty(f->problem))
		why_hint(w, "DNS tries no other meaning: %s.", f->problem);
	if (w->status == WHY_ANSWERED && (why_result_is(f, DNS_RESULT_EMPTY) ||
	    why_result_is(f, DNS_RESULT_FAILED)))
		overrule_answered(f, w);
	else if (w->status == WHY_NOT_ANSWERED &&
	    f->name->kind != WHY_NODE && why_result_is(f, DNS_RESULT_ANSWERED))
		overrule_not_answered(f, w);
}

void
why_judge_outside(const struct why_facts *f, struct why *w)
{
	char	*recursors;

	if (why_result_is(f, DNS_RESULT_ANSWERED) &&
	    (why_count(f->recursors) == 0 || f->dns != ns_r_noerror)) {
		why_verdict(w, WHY_ANSWERED, "%s resolves as %s.service.%s",
		    f->asked, f->asked, f->domain);
		why_hint(w, "DNS needs that full name. For its instances, run: "
		    "discoctl why %s.service.%s",
		    shell_operands(f->asked, NULL).text,
		    shell_word(f->domain).text);
		return;
	}
	recursors = why_listed(f->recursors);
	if (why_count(f->recursors) == 0) {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
		    "outside the domain %s and %s has no recursors", f->asked,
		    f->domain, f->node);
		why_hint(w, "To forward such queries, set \"recursors\" in the "
		    "agent's configuration.");
	} else if (f->dns == WHY_DNS_UNASKED) {
		why_verdict(w, WHY_NOT_KNOWN, "%s is outside the domain %s and "
		    "%s forwards it to its recursors (%s)", f->asked, f->domain,
		    f->node, recursors);
		why_hint(w, "Run this command on %s to query them.", f->node);
	} else if (f->dns == ns_r_noerror)
		why_verdict(w, WHY_ANSWERED,
		    "%s resolves through the recursors of %s (%s)", f->asked,
		    f->node, recursors);
	else if (f->dns == ns_r_nxdomain || f->dns == WHY_DNS_EMPTY)
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the "
		    "recursors of %s (%s) report that %s", f->asked, f->node,
		    recursors, f->dns == WHY_DNS_EMPTY ? "it has no address" :
		    "the name does not exist");
	else if (f->dns == ns_r_refused)
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: %s "
		    "refuses recursive queries from this host", f->asked,
		    f->node);
	else {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the "
		    "recursors of %s (%s) did not answer", f->asked, f->node,
		    recursors);
		why_hint(w, "Check that they are running and that %s can reach "
		    "them on port 53.", f->node);
	}
	if (why_count(f->recursors) == 0 || f->dns == ns_r_nxdomain)
		why_hint(w, "If you meant a service with a tag or with dots in "
		    "its name, run: discoctl why %s.service.%s",
		    shell_operands(f->asked, NULL).text,
		    shell_word(f->domain).text);
	free(recursors);
}
