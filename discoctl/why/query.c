/*
 * The diagnosis of a prepared query; see query.h.  The query's definition and
 * the catalog provide the reasons, but DNS has the last word.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/types/dns_name.h"
#include "common/types/errors.h"
#include "discoctl/lib/history_format.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/prepared.h"
#include "discoctl/why/judge.h"
#include "discoctl/why/query.h"

#define CHANGES_MAX	3

struct inquiry {
	struct ctl		*ctl;
	const struct why_facts	*f;
	struct prepared_query	 query;
	struct answer		 result;	/* of executing it */
	struct since		 since;		/* of its service */
	size_t			 selected, healthy;
};

bool
why_is_query(const struct why_facts *f)
{
	return f->name->kind == WHY_DNS &&
	    str_equal(text_of(f->main.json, "Kind"), DNS_KIND_QUERY) &&
	    !why_result_is(f, DNS_RESULT_DENIED);
}

/* ---- requests ---- */

static const char *
query_name(const struct why_facts *f)
{
	return text_of(f->main.json, "Name");
}

static const char *
datacenter_of(const struct why_facts *f)
{
	return str_or(text_of(f->main.json, "Datacenter"), f->name->datacenter);
}

/* Frees the path.  Returns NULL or an error, as mesh_request() does. */
static char *
get(struct ctl *c, const struct why_facts *f, char *path, struct answer *ans)
{
	char	*error;

	if (datacenter_of(f) != NULL)
		add_param(&path, "dc", datacenter_of(f));
	if (c->target.stale)
		add_param(&path, "stale", "1");
	error = mesh_request(c, "GET", path, NULL, ans);
	free(path);
	return error;
}

static char *
query_path(const struct why_facts *f, const char *operation)
{
	char	*name = escape(query_name(f)), *path;

	xasprintf(&path, "/v1/query/%s/%s", name, operation);
	free(name);
	return path;
}

/* The definition of a template comes with its variables replaced. */
static char *
read_definition(struct inquiry *q)
{
	struct answer	 ans;
	char		*error = get(q->ctl, q->f, query_path(q->f, "explain"),
			    &ans);

	if (error == NULL)
		error = mesh_decode(&prepared_query_schema,
		    json_get(ans.json, "Query"), &q->query);
	answer_free(&ans);
	return error;
}

/* ---- instances ---- */

static struct why_item *
add_item(struct why *w, const struct json *row)
{
	const struct json	*node = json_get(row, "Node");
	const struct json	*service = json_get(row, "Service");
	struct why_item		*i;

	w->item = xreallocarray(w->item, w->n + 1, sizeof(*w->item));
	i = &w->item[w->n++];
	*i = (struct why_item){ .id = xstrdup(text_of(service, "ID")),
	    .node = xstrdup(text_of(node, "Node")), .weight = 1 };
	xasprintf(&i->address, "%s:%lld", str_or(text_of(service, "Address"),
	    text_of(node, "Address")), number_of(service, "Port"));
	return i;
}

static void
add_candidate(struct inquiry *q, const struct json *row, struct why *w)
{
	struct why_item		*i = add_item(w, row);
	struct why_name		 name = *q->f->name;
	struct why_facts	 f = *q->f;
	struct json		*checks;

	if ((i->why = prepared_mismatch(&q->query.service, row)) != NULL)
		return;
	name.datacenter = (char *)(uintptr_t)datacenter_of(q->f);
	f.name = &name;
	f.since = q->since;
	f.only_passing = q->query.service.only_passing;
	checks = prepared_checks(&q->query.service, row);
	i->answered = why_failing(&f, checks, WHY_ALL_CHECKS, &i->why) == 0;
	free(checks);
	q->selected++;
	q->healthy += i->answered;
}

static char *
add_candidates(struct inquiry *q, struct why *w)
{
	struct answer	 ans, history;
	char		*path = xstrdup("/v1/disco/history"), *error;

	add_param(&path, "service", str_or(q->query.service.service, ""));
	free(get(q->ctl, q->f, path, &history));
	since_init(&q->since, history.json);
	error = get(q->ctl, q->f, prepared_path(&q->query.service), &ans);
	for (const struct json *j = first(ans.json); j != NULL; j = j->next)
		add_candidate(q, j, w);
	since_clear(&q->since);
	answer_free(&history);
	answer_free(&ans);
	return error;
}

/* Adds the instances of another datacenter, and returns their number. */
static size_t
add_failover(struct inquiry *q, struct why *w)
{
	const struct query_failover	*want = &q->query.service.failover;
	const struct json		*nodes;
	struct why_item			*i;

	if (q->healthy > 0 ||
	    (want->nearest_n == 0 && want->datacenters.n == 0))
		return 0;
	free(get(q->ctl, q->f, query_path(q->f, "execute"), &q->result));
	if (number_of(q->result.json, "Failovers") == 0)
		return 0;
	nodes = json_get(q->result.json, "Nodes");
	for (const struct json *j = first(nodes); j != NULL; j = j->next) {
		i = add_item(w, j);
		i->answered = true;
		i->why = xstrdup("");
	}
	return why_count(nodes);
}

static int
excluded_first(const void *a, const void *b)
{
	const struct why_item	*x = a, *y = b;
	int			 n = strcmp(x->node, y->node);

	if (x->answered != y->answered)
		return x->answered ? 1 : -1;
	return n != 0 ? n : strcmp(x->id, y->id);
}

/* ---- the verdict ---- */

static void
lead_with_definition(const struct inquiry *q, struct why *w)
{
	char	*selection = prepared_selection(&q->query.service), *text;
	char	*failover = prepared_failover(&q->query.service.failover);

	xasprintf(&text, "The %s \"%s\" selects %s%s%s.",
	    str_empty(q->query.template.type) ? "query" : "template",
	    str_or(q->query.name, ""), selection,
	    *failover == '\0' ? "" : "; failover: ", failover);
	why_lead(w, text);
	free(text);
	free(failover);
	free(selection);
}

static bool
may_miss_instances(const struct inquiry *q)
{
	struct ctl	*c = q->ctl;
	const char	*given = c->target.datacenter;
	bool		 may;

	c->target.datacenter = datacenter_of(q->f);
	may = q->f->acls && (permission_test_current(c, SCOPE_SERVERS,
	    "service", "read", str_or(q->query.service.service, "")) ==
	    PERMISSION_DENIED || permission_test_current(c, SCOPE_SERVERS,
	    "node", "read-prefix", "") == PERMISSION_DENIED);
	c->target.datacenter = given;
	return may;
}

static void
judge_found(const struct inquiry *q, size_t remote, struct why *w)
{
	const struct why_facts	*f = q->f;

	if (w->status == WHY_NOT_ANSWERED) {
		why_hint(w, "The query finds healthy instances.%s", !f->acls ?
		    "" : !str_empty(q->query.token) ? " Check that its own "
		    "token may read the service and its nodes." : " Check that "
		    "the token of DNS may read the service and its nodes.");
		w->unsettled = true;
	} else if (remote > 0)
		why_verdict(w, WHY_ANSWERED, "%s fails over to %zu instance%s "
		    "in %s", f->asked, remote, remote == 1 ? "" : "s",
		    text_of(q->result.json, "Datacenter"));
	else
		why_verdict(w, WHY_ANSWERED, "%s resolves to %zu of %zu "
		    "instance%s", f->asked, q->healthy, w->n,
		    w->n == 1 ? "" : "s");
}

static void
judge_empty(const struct inquiry *q, struct why *w)
{
	const char	*service = str_or(q->query.service.service, "");

	if (may_miss_instances(q))
		why_hint(w, "Your token may hide instances. It needs "
		    "service:read on \"%s\" and node:read on all nodes.",
		    service);
	else if (w->status == WHY_ANSWERED) {
		why_hint(w, "The catalog has no healthy instance for it.");
		w->unsettled = true;
	} else
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: %s "
		    "has no %s%s", q->f->asked, service, w->n == 0 ?
		    "instances" : q->selected == 0 ?
		    "instance that the query selects" :
		    "healthy instance that the query selects",
		    q->result.json == NULL ? "" :
		    ", and the failover finds none");
}

void
why_query(struct ctl *c, const struct why_facts *f, struct why *w)
{
	struct inquiry	 q = { .ctl = c, .f = f };
	char		*error = read_definition(&q);
	size_t		 remote;

	if (error == NULL) {
		lead_with_definition(&q, w);
		error = add_candidates(&q, w);
	}
	if (error == NULL) {
		remote = add_failover(&q, w);
		if (w->n > 1)
			qsort(w->item, w->n, sizeof(*w->item), excluded_first);
		if (q.healthy + remote > 0)
			judge_found(&q, remote, w);
		else
			judge_empty(&q, w);
	} else if (!err_is_query_not_found(error))
		why_hint(w, "The reasons are unknown, because a request "
		    "failed: %s", error);
	else if (w->status == WHY_ANSWERED)
		w->unsettled = true;
	else {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: there "
		    "is no prepared query \"%s\"", f->asked, query_name(f));
		why_hint(w, "To list the queries, run: discoctl query list");
	}
	free(error);
	answer_free(&q.result);
	schema_clear(&prepared_query_schema, &q.query);
}

/* ---- the history ---- */

static bool
is_about(const struct json *row, const struct why_facts *f)
{
	return strcasecmp(text_of(row, "Name"), query_name(f)) == 0;
}

void
why_query_history(struct ctl *c, const struct why_facts *f, struct strs *lines)
{
	const struct json	*j;
	struct answer		 rows;
	char			*path = xstrdup("/v1/disco/history");
	size_t			 left = 0;

	add_param(&path, "filter", "Kind == query");
	free(get(c, f, path, &rows));
	for (j = first(rows.json); j != NULL; j = j->next)
		left += is_about(j, f);
	for (j = first(rows.json); j != NULL; j = j->next)
		if (is_about(j, f) && left-- <= CHANGES_MAX)
			*(char **)VEC_ADD(lines) = history_line(j);
	answer_free(&rows);
}
