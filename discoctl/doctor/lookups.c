/*
 * The trial of lookups; see lookups.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/types/dns_name.h"
#include "discoctl/doctor/lookups.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/host_check.h"

/* Each name makes the agent follow one more service for a while. */
#define NAMES_MAX	64
#define FINDINGS_MAX	3
#define TRIAL_NS	((uint64_t)5 * NS_PER_S)

/* A query that DNS denies would itself cause a finding. */
static bool
agent_answers(struct ctl *c, const char *service)
{
	struct answer	 verdict;
	char		*path = xstrdup("/v1/disco/dns/explain");
	bool		 answers;

	add_param(&path, "service", service);
	(void)request(c, "GET", path, NULL, NULL, &verdict);
	answers = strcmp(text_of(verdict.json, "Result"),
	    DNS_RESULT_ANSWERED) == 0;
	answer_free(&verdict);
	free(path);
	return answers;
}

/* Returns true after it has added a finding. */
static bool
try_service(struct ctl *c, const struct json *self, const char *service,
    struct condition_report *r)
{
	char *name, *fault;
	bool failed;

	if (!agent_answers(c, service))
		return false;
	xasprintf(&name, "%s.service.%s", service,
	    text_of(json_get(self, "DebugConfig"), "DNSDomain"));
	if ((failed = (fault = host_lookup_fault(self, name)) != NULL))
		conditions_add(r, CONDITION_LOOKUP_FAILS, service, "%s", fault);
	free(fault);
	free(name);
	return failed;
}

void
lookups_try(struct ctl *c, const struct json *self, struct condition_report *r)
{
	struct answer	all;
	uint64_t	until_ns = ev_hrtime() + TRIAL_NS;
	size_t		tried = 0, found = 0;

	if (conditions_show_outage(r) || request(c, "GET",
	    "/v1/catalog/services?stale", NULL, NULL, &all) == -1)
		return;
	for (const struct json *j = all.json != NULL ? all.json->child : NULL;
	    j != NULL && tried++ < NAMES_MAX && found < FINDINGS_MAX &&
	    ev_hrtime() < until_ns; j = j->next)
		found += try_service(c, self, str_or(j->key, ""), r);
	answer_free(&all);
}
