/*
 * The test of "maint -min"; see maint_min.h.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "common/base/util.h"
#include "discoctl/cmd/maint_min.h"
#include "discoctl/lib/url_name.h"

#define WHAT	"counting the healthy instances"

struct drain {
	struct ctl	*ctl;
	const char	*node;
	const char	*service_id;	/* "": the whole node */
	uint64_t	 min;
};

static bool
is_drained(const struct drain *d, const struct json *row)
{
	return strcasecmp(text_of(json_get(row, "Node"), "Node"), d->node) == 0 &&
	    (*d->service_id == '\0' || strcasecmp(text_of(json_get(row,
	    "Service"), "ID"), d->service_id) == 0);
}

static struct healthy_count
count_others(const struct drain *d, const char *service,
    const struct answer *list)
{
	struct healthy_count	n = { 0 };
	enum healthy_rule	rule = HEALTHY_AS_DNS;
	struct answer		hints;

	healthy_fetch_hints(d->ctl, service, &hints);
	for (const struct json *j = list->json == NULL ? NULL :
	    list->json->child; j != NULL; j = j->next)
		n.healthy += !is_drained(d, j) && !healthy_is_hinted(&hints, j) &&
		    healthy_accepts(d->ctl, &rule, healthy_instance_state(j));
	n.doubts = healthy_doubts(d->ctl, list, service);
	answer_free(&hints);
	return n;
}

static enum healthy_verdict
test_service(const struct drain *d, const char *service)
{
	const struct healthy_query	 q = { .service = service };
	enum healthy_verdict		 verdict = HEALTHY_UNKNOWN;
	struct healthy_count		 n;
	struct answer			 list = { 0 };
	char				*path = healthy_path(d->ctl, &q);

	if (!url_name_is_usable(service))
		fprintf(stderr, "The API cannot look up the service \"%s\".\n",
		    service);
	else if (request(d->ctl, "GET", path, NULL, WHAT, &list) == 0) {
		n = count_others(d, service, &list);
		verdict = healthy_at_least(&n, d->min);
		if (verdict == HEALTHY_NO)
			fprintf(stderr, "\"%s\" would have %zu healthy instance"
			    "%s, and needs %" PRIu64 ".\n", service, n.healthy,
			    n.healthy == 1 ? "" : "s", d->min);
		else if (verdict == HEALTHY_UNKNOWN)
			healthy_warn(d->ctl, n.doubts, service);
	}
	answer_free(&list);
	free(path);
	return verdict;
}

/* Returns false, with the reason printed, if a service may be missing. */
static bool
list_services(const struct drain *d, struct strs *names)
{
	const struct json	*all;
	struct answer		 node;
	char			*path, *name = escape(d->node);
	unsigned		 doubts = 0;
	bool			 whole = false;

	xasprintf(&path, "/v1/catalog/node/%s", name);
	healthy_add_target(d->ctl, &path);
	if (request(d->ctl, "GET", path, NULL, WHAT, &node) == -1)
		goto done;
	all = json_get(node.json, "Services");
	for (const struct json *j = all == NULL ? NULL : all->child; j != NULL;
	    j = j->next)
		if ((*d->service_id == '\0' ? healthy_stands_alone(j) :
		    strcasecmp(text_of(j, "ID"), d->service_id) == 0) &&
		    !strs_has(names, text_of(j, "Service")))
			strs_add(names, text_of(j, "Service"));
	if (*d->service_id == '\0')
		doubts = healthy_doubts(d->ctl, &node, NULL);
	if (all == NULL || (*d->service_id != '\0' && names->n == 0))
		fprintf(stderr, "The catalog has no %s \"%s\", or the token may "
		    "not read it.\n", all == NULL ? "node" : "instance",
		    all == NULL ? d->node : d->service_id);
	else if (!(whole = doubts == 0))
		healthy_warn(d->ctl, doubts, NULL);
done:
	answer_free(&node);
	free(path);
	free(name);
	return whole;
}

static enum healthy_verdict
test_node(const struct drain *d)
{
	struct strs		names = { 0 };
	enum healthy_verdict	verdict, worst;

	worst = list_services(d, &names) ? HEALTHY_YES : HEALTHY_UNKNOWN;
	for (size_t i = 0; i < names.n; i++)
		if ((verdict = test_service(d, names.item[i])) > worst)
			worst = verdict;
	strs_clear(&names);
	return worst;
}

/* Returns the agent's node, which the caller frees, or NULL after an error. */
static char *
own_node(struct ctl *c)
{
	struct answer	 self;
	char		*name = NULL;

	if (request(c, "GET", "/v1/agent/self", NULL, "getting the node's name",
	    &self) == 0)
		name = xstrdup(text_of(json_get(self.json, "Config"),
		    "NodeName"));
	answer_free(&self);
	return name;
}

enum healthy_verdict
maint_min_test(struct ctl *c, const char *node, const char *service_id,
    uint64_t min)
{
	char			*name = node != NULL ? xstrdup(node) : own_node(c);
	enum healthy_verdict	 verdict = HEALTHY_UNKNOWN;

	if (name != NULL)
		verdict = test_node(&(struct drain){ c, name, service_id, min });
	if (verdict != HEALTHY_YES)
		fprintf(stderr, "Maintenance was not enabled, because of "
		    "-min.\n");
	free(name);
	return verdict;
}
