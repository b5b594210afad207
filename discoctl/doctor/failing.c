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

#define SUMMARIES	"/v1/internal/ui/services?stale&"
/* For each failing service, these count the failing instances, and all. */
#define FAILING_PATH	SUMMARIES "filter=Checks.Status%20%3D%3D%20critical"
#define TOTALS_PATH	SUMMARIES "health=critical&rows=100000"
#define NAMED_MAX	5

struct group {
	const char	*name[NAMED_MAX];
	size_t		 n;
};

/* Searches a list that is sorted by name, and advances it to that place. */
static const struct json *
seek(const struct json **row, const char *name)
{
	while (*row != NULL && strcmp(text_of(*row, "Name"), name) < 0)
		*row = (*row)->next;
	return str_equal(text_of(*row, "Name"), name) ? *row : NULL;
}

/* Servers have their own findings, and a sidecar fails with its service. */
static bool
is_explained(const struct json *failing, const char *name)
{
	char *owner;
	bool found;

	if (!intention_is_sidecar(name))
		return strcmp(name, "consul") == 0;
	owner = xstrndup(name, strlen(name) - strlen(SIDECAR_SUFFIX));
	found = seek(&failing, owner) != NULL;
	free(owner);
	return found;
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

static void
summarize(const struct json *failing, const struct json *totals,
    struct condition_report *r)
{
	struct group down = { 0 }, impaired = { 0 }, *g;
	const struct json *all;
	struct wbuf b;

	for (const struct json *s = failing; s != NULL; s = s->next) {
		const char *name = text_of(s, "Name");

		if ((all = seek(&totals, name)) == NULL ||
		    is_explained(failing, name))
			continue;
		g = number_of(s, "InstanceCount") >=
		    number_of(all, "InstanceCount") ? &down : &impaired;
		if (g->n < NAMED_MAX)
			g->name[g->n] = name;
		g->n++;
	}
	wb_init(&b, 0);
	put_group(&b, &down, "no healthy instance");
	put_group(&b, &impaired, "some failing instances");
	if (b.len > 0)
		conditions_add(r, CONDITION_SERVICES_FAILING,
		    down.n > 0 ? down.name[0] : impaired.name[0], "%.*s",
		    (int)b.len, (const char *)b.p);
	wb_free(&b);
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
	const struct json *server, *rows;
	struct answer failing, totals = { 0 };

	server = json_get(json_get(self, "Config"), "Server");
	if (server == NULL || !server->truth || conditions_show_outage(r))
		return;
	if ((rows = fetch(c, FAILING_PATH, &failing, r)) != NULL)
		summarize(rows, fetch(c, TOTALS_PATH, &totals, r), r);
	answer_free(&totals);
	answer_free(&failing);
}
