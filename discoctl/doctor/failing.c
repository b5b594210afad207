/*
 * The summary of failing services; see failing.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/model/sidecar_def.h"
#include "discoctl/doctor/failing.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/healthy.h"
#include "discoctl/lib/since.h"

#define SUMMARIES	"/v1/internal/ui/services?stale&"
/*
 * For each service with a critical instance, these count the critical
 * instances, those of them that are not in maintenance, and all instances.
 */
#define CRITICAL_PATH	SUMMARIES "filter=Checks.Status%20%3D%3D%20critical"
#define FAILING_PATH	CRITICAL_PATH "%20and%20not%20Checks.CheckID" \
			    "%20matches%20%22%5E_(node%7Cservice)_maintenance%22"
#define TOTALS_PATH	SUMMARIES "health=critical&rows=100000"
#define NAMED_MAX	5
#define UNDATED		INT64_MAX	/* No instance has the state. */

struct group {
	const char	*name[NAMED_MAX];
	size_t		 n;
};

/* The first rows of the three responses, each of which is sorted by name. */
struct summaries {
	const struct json	*critical, *failing, *totals;
};

/*
 * Servers have their own findings.  A sidecar is critical whenever its
 * instance fails or is in maintenance.
 */
static bool
is_explained(struct summaries lists, const char *name, int64_t critical)
{
	char *owner;
	bool found;

	if (!intention_is_sidecar(name))
		return strcmp(name, "consul") == 0;
	owner = xstrndup(name, strlen(name) - strlen(SIDECAR_SUFFIX));
	found = healthy_seek_count(&lists.failing, owner) > 0 ||
	    healthy_seek_count(&lists.critical, owner) >= critical;
	free(owner);
	return found;
}

static void
group_add(struct group *g, const char *name)
{
	if (g->n < NAMED_MAX)
		g->name[g->n] = name;
	g->n++;
}

static void
put_group(struct wbuf *b, const struct group *g, const char *state)
{
	if (g->n == 0)
		return;
	wb_printf(b, "%s%zu %s %s", b->len > 0 ? " " : "", g->n,
	    g->n == 1 ? "service has" : "services have", state);
	for (size_t i = 0; i < g->n && i < NAMED_MAX; i++)
		wb_printf(b, "%s %s", i == 0 ? ":" : ",", g->name[i]);
	if (g->n > NAMED_MAX)
		wb_printf(b, " and %zu more", g->n - NAMED_MAX);
	wb_str(b, ".");
}

/* Lowers *oldest to the time of each instance of a service in the state. */
static void
date_service(struct ctl *c, const struct since *history, const char *name,
    enum healthy_state state, int64_t *oldest)
{
	const struct json *cause;
	struct answer list;
	char *escaped = escape(name), *path;
	int64_t at;

	xasprintf(&path, "/v1/health/service/%s?stale", escaped);
	add_param(&path, "filter", HEALTHY_FILTER_CRITICAL);
	(void)request(c, "GET", path, NULL, NULL, &list);
	for (const struct json *j = list.json == NULL ? NULL : list.json->child;
	    j != NULL; j = j->next)
		if (healthy_instance_state(j) == state &&
		    (at = since_instance(history, j, &cause)) < *oldest)
			*oldest = at;
	answer_free(&list);
	free(path);
	free(escaped);
}

/* Returns the oldest time among the named services, or UNDATED. */
static int64_t
date_group(struct ctl *c, const struct since *history, const struct group *g,
    enum healthy_state state, int64_t oldest)
{
	for (size_t i = 0; i < g->n && i < NAMED_MAX; i++)
		date_service(c, history, g->name[i], state, &oldest);
	return oldest;
}

/* Adds the condition unless its text is empty, and frees the text. */
static void
put_condition(struct condition_report *r, enum condition_kind kind,
    const char *subject, int64_t since, struct wbuf *b)
{
	if (b->len > 0) {
		conditions_add(r, kind, subject, "%.*s", (int)b->len,
		    (const char *)b->p);
		conditions_date(r, since == UNDATED ? 0 : since);
	}
	wb_free(b);
}

static void
summarize(struct ctl *c, const struct summaries *lists,
    const struct since *history, struct condition_report *r)
{
	struct group down = { 0 }, impaired = { 0 }, planned = { 0 };
	struct summaries at = *lists;
	struct wbuf b;
	int64_t since;

	for (const struct json *s = lists->critical; s != NULL; s = s->next) {
		const char *name = text_of(s, "Name");
		int64_t critical = number_of(s, "InstanceCount");
		int64_t failing = healthy_seek_count(&at.failing, name);
		int64_t all = healthy_seek_count(&at.totals, name);

		if (all == 0 || is_explained(*lists, name, critical))
			continue;
		if (critical >= all)
			group_add(&down, name);
		else if (failing > 0)
			group_add(&impaired, name);
		if (critical < all && critical > failing)
			group_add(&planned, name);
	}
	wb_init(&b, 0);
	put_group(&b, &down, "no healthy instance");
	put_group(&b, &impaired, "some failing instances");
	since = date_group(c, history, &down, HEALTHY_CRITICAL, UNDATED);
	since = date_group(c, history, &impaired, HEALTHY_CRITICAL, since);
	if (since == UNDATED)
		since = date_group(c, history, &down, HEALTHY_MAINTENANCE,
		    UNDATED);
	put_condition(r, CONDITION_SERVICES_FAILING,
	    down.n > 0 ? down.name[0] : impaired.name[0], since, &b);
	wb_init(&b, 0);
	put_group(&b, &planned, "some instances in maintenance");
	since = date_group(c, history, &planned, HEALTHY_MAINTENANCE, UNDATED);
	put_condition(r, CONDITION_SERVICES_IN_MAINTENANCE, planned.name[0],
	    since, &b);
}

/* Returns the first row, or NULL.  The caller frees the response. */
static const struct json *
fetch(struct ctl *c, const char *path, struct answer *response,
    struct condition_report *r)
{
	if (request(c, "GET", path, NULL, NULL, response) == -1)
		condition_report_skip(r, "the health of services",
		    "The request for their summary failed.");
	return response->json == NULL ? NULL : response->json->child;
}

void
failing_report(struct ctl *c, const struct json *self,
    struct condition_report *r)
{
	const struct json *server;
	struct summaries lists;
	struct answer critical, failing = { 0 }, totals = { 0 };
	struct answer history = { 0 };
	struct since since;

	server = json_get(json_get(self, "Config"), "Server");
	if (server == NULL || !server->truth || conditions_show_outage(r))
		return;
	if ((lists.critical = fetch(c, CRITICAL_PATH, &critical, r)) != NULL) {
		lists.failing = fetch(c, FAILING_PATH, &failing, r);
		lists.totals = fetch(c, TOTALS_PATH, &totals, r);
		(void)request(c, "GET", "/v1/disco/history?stale", NULL, NULL,
		    &history);
		since_init(&since, history.json);
		if (failing.json != NULL)
			summarize(c, &lists, &since, r);
		since_clear(&since);
	}
	answer_free(&history);
	answer_free(&totals);
	answer_free(&failing);
	answer_free(&critical);
}
