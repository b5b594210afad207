/*
 * The findings about removed services; see removed.h.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "discoctl/doctor/removed.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/removals.h"
#include "discoctl/lib/since.h"

#define FINDINGS_MAX	5

/* A server's agent reports its own instances, in more detail. */
static bool
is_reported(const struct condition_report *r, const struct removal *gone)
{
	for (size_t i = 0; i < r->conditions.n; i++) {
		const struct condition *x = &r->conditions.item[i];

		if (str_equal(x->subject, gone->service) && str_equal(x->kind,
		    condition_name(CONDITION_SERVICE_DEREGISTERED)))
			return true;
		if (str_equal(x->subject, gone->id) && str_equal(x->kind,
		    condition_name(CONDITION_DEFINITION_DEREGISTERED)))
			return true;
	}
	return false;
}

static void
add_finding(struct condition_report *r, const struct removal *gone)
{
	char *text = removal_text(gone);

	conditions_add(r, CONDITION_SERVICE_DEREGISTERED, gone->service,
	    "%s The service has no other instance.", text);
	conditions_date(r, since_parse(gone->time));
	if (gone->by_agent)
		conditions_advise(r, "If it is still needed, register it "
		    "again. If a file defines it, run on {}: discoctl reload",
		    gone->node, NULL);
	free(text);
}

void
removed_report(struct ctl *c, const struct json *self,
    struct condition_report *r)
{
	const struct json *server;
	struct answer history, services = { 0 };
	struct removals all;
	size_t found = 0;

	server = json_get(json_get(self, "Config"), "Server");
	if (server == NULL || !server->truth || conditions_show_outage(r))
		return;
	(void)request(c, "GET", "/v1/disco/history?stale", NULL, NULL,
	    &history);
	removals_find(history.json, &all);
	if (all.n > 0)
		(void)request(c, "GET", "/v1/catalog/services?stale", NULL,
		    NULL, &services);
	for (size_t i = 0; services.json != NULL && i < all.n &&
	    found < FINDINGS_MAX; i++)
		if (json_get(services.json, all.item[i].service) == NULL &&
		    !is_reported(r, &all.item[i])) {
			add_finding(r, &all.item[i]);
			found++;
		}
	free(all.item);
	answer_free(&services);
	answer_free(&history);
}
