/*
 * The report of "health"; see health_report.h.
 *
 * The overview starts from the checks that do not pass.  It then reads only
 * their nodes, the failing instances of their services, and the totals.  Only
 * the history knows the services that have left with their hosts.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/types/departure.h"
#include "common/types/errors.h"
#include "common/types/names.h"
#include "discoctl/cmd/health_report.h"
#include "discoctl/lib/departed.h"
#include "discoctl/lib/since.h"
#include "discoctl/lib/url_name.h"

#define NAMED_MAX	3	/* services in the reason of a node's check */
#define DEPARTED_FOR	"1h"	/* how long a service that has left is listed */
#define HINT_REASON	"its check has just failed in an extra run"

struct failure {
	const char		*node, *id;
	const struct json	*check;
};

struct survey {
	struct ctl			*ctl;
	const struct health_request	*request;
	struct health_report		*report;
	bool				 failed;
	enum healthy_rule		 rule;
	struct since			 since;
	struct answer			 hints;		/* the report's */
	struct {
		struct failure	*item;
		size_t		 n;
		bool		 set;
	}				 failures;	/* by node and ID */
};

/* ---- requests ---- */

static char *
path_of(const struct survey *s, const char *start, const char *name)
{
	char *path, *escaped = escape(name);

	xasprintf(&path, "%s%s", start, escaped);
	free(escaped);
	healthy_add_target(s->ctl, &path);
	return path;
}

/*
 * Returns a copy of the response, whose content the report owns.  After a
 * failure, all responses are empty.  It frees the path.
 */
static struct answer
get(struct survey *s, char *path)
{
	const char *what = s->request->what;
	struct answer response = { 0 };

	if (!s->failed) {
		(void)(what != NULL ? request : request_any)(s->ctl, "GET",
		    path, NULL, what, &response);
		s->failed = response.json == NULL;
		s->report->refused = answer_is_refusal(&response);
		if (s->failed && response.status == 200 && what != NULL) {
			say_what(what);
			fprintf(stderr, "the response is not JSON\n");
		}
		*(struct answer *)VEC_ADD(&s->report->responses) = response;
	}
	free(path);
	return response;
}

/* Like get(), for the list whose change ends a wait. */
static struct answer
get_watched(struct survey *s, char *path)
{
	struct answer response;
	char text[32];

	if (s->request->index != 0) {
		snprintf(text, sizeof(text), "%llu", s->request->index);
		add_param(&path, "index", text);
		snprintf(text, sizeof(text), "%lldms",
		    s->request->wait_ns / NS_PER_MS + 1);
		add_param(&path, "wait", text);
	}
	response = get(s, path);
	s->report->index = response.index;
	return response;
}

/* Consul has no history, and an agent or a proxy may block the route. */
static bool
lacks_history(const struct answer *response)
{
	return answer_is_refusal(response) ||
	    err_is_unimplemented(response->body);
}

/*
 * Returns rows of the history, which the report owns, or NULL.  Either
 * parameter's value may be NULL.  The verdict depends on the rows that a filter
 * selects, so an outage must not make those look empty.
 */
static const struct json *
read_history(struct survey *s, const char *filter, const char *since)
{
	struct answer history = { 0 };
	char *path;

	if (s->failed)
		return NULL;
	path = path_of(s, "/v1/disco/history", "");
	if (s->request->query.service != NULL)
		add_param(&path, "service", s->request->query.service);
	if (filter != NULL)
		add_param(&path, "filter", filter);
	if (since != NULL)
		add_param(&path, "since", since);
	(void)request_any(s->ctl, "GET", path, NULL, NULL, &history);
	*(struct answer *)VEC_ADD(&s->report->responses) = history;
	if (history.json == NULL && filter != NULL && !lacks_history(&history))
		return get(s, path).json;
	free(path);
	return history.json;
}

static void
get_history(struct survey *s)
{
	since_init(&s->since, read_history(s, NULL, NULL));
}

static void
get_hints(struct survey *s)
{
	if (!s->request->hints || s->failed)
		return;
	healthy_fetch_hints(s->ctl, s->request->query.service, &s->hints);
	*(struct answer *)VEC_ADD(&s->report->responses) = s->hints;
	s->report->unwatched |= first_of(s->hints.json) != NULL;
}

/* Returns true if ACLs hide no instance of the service from an overview. */
static bool
sees_all(struct survey *s, const struct answer *list, const char *service)
{
	return (s->report->count.doubts & HEALTHY_SHORTENED) == 0 ||
	    (healthy_doubts(s->ctl, list, service) & HEALTHY_SHORTENED) == 0;
}

/* ---- rows ---- */

static void
put_reason(struct wbuf *b, const struct json *check)
{
	const char *text = text_of(check, "Output");

	if (healthy_check_state(check) == HEALTHY_MAINTENANCE)
		text = text_of(check, "Notes");
	else if (healthy_covers_host(check))
		text = healthy_node_failure(check);
	text += strspn(text, " \t\r\n");
	if (*text == '\0')
		wb_printf(b, "check \"%s\" has no output",
		    text_of(check, "CheckID"));
	else
		wb_printf(b, "%.*s", check_reason_len(text), text);
}

/* The row is valid until the next one is added. */
static struct health_row *
add_instance(struct survey *s, const struct json *instance)
{
	struct health_row *row = VEC_ADD(&s->report->rows);
	const struct json *cause;
	struct wbuf b;

	row->node = json_get(instance, "Node");
	row->service = json_get(instance, "Service");
	row->service_name = text_of(row->service, "Service");
	row->node_name = text_of(row->node, "Node");
	row->id = text_of(row->service, "ID");
	row->state = healthy_instance_state(instance);
	row->since = since_instance(&s->since, instance, &cause);
	wb_init(&b, 0);
	if (cause != NULL && *text_of(cause, "ServiceID") == '\0')
		wb_printf(&b, "%s: ", healthy_covers_host(cause) ?
		    row->node_name : text_of(cause, "CheckID"));
	if (cause != NULL)
		put_reason(&b, cause);
	row->reason = wb_detach_str(&b);
	return row;
}

/* Appends the number of a node's instances, and their first services. */
static void
put_affected(struct wbuf *b, const struct json *services)
{
	struct strs names = { 0 };
	size_t n = 0;
	bool more = false;

	for (const struct json *j = first_of(services); j != NULL;
	    j = j->next, n++) {
		if (strs_has(&names, text_of(j, "Service")))
			continue;
		if (names.n < NAMED_MAX)
			strs_add(&names, text_of(j, "Service"));
		else
			more = true;
	}
	if (n == 0)
		return;
	wb_printf(b, " (%zu instance%s of", n, n == 1 ? "" : "s");
	for (size_t i = 0; i < names.n; i++)
		wb_printf(b, "%s %s", i > 0 ? "," : "", names.item[i]);
	wb_str(b, more ? " and others)" : ")");
	strs_clear(&names);
}

/* Adds a row for a check of a node, or of a service that cannot be looked up. */
static void
add_check(struct survey *s, const struct failure *f)
{
	const struct json *node = !url_name_is_usable(f->node) ? NULL :
	    get(s, path_of(s, "/v1/catalog/node/", f->node)).json;
	const char *instance = text_of(f->check, "ServiceID");
	struct health_row *row = VEC_ADD(&s->report->rows);
	struct wbuf b;

	row->node = json_get(node, "Node");
	row->service_name = text_of(f->check, "ServiceName");
	row->node_name = f->node;
	row->id = str_or(instance, f->id);
	row->state = healthy_check_state(f->check);
	row->since = since_check(&s->since, f->check);
	wb_init(&b, 0);
	put_reason(&b, f->check);
	if (row->state != HEALTHY_WARNING && *instance == '\0')
		put_affected(&b, json_get(node, "Services"));
	row->reason = wb_detach_str(&b);
}

/* Gives the rows from start on the counts of their service. */
static void
set_counts(struct health_report *r, size_t start, size_t healthy, size_t total)
{
	for (size_t i = start; i < r->rows.n; i++) {
		r->rows.item[i].healthy = healthy;
		r->rows.item[i].total = total;
	}
}

static int
compare_rows(const void *left, const void *right)
{
	const struct health_row *a = left, *b = right;
	int d = (*a->service_name == '\0') - (*b->service_name == '\0');

	if (d == 0)
		d = strcmp(a->service_name, b->service_name);
	if (d == 0)
		d = strcmp(a->node_name, b->node_name);
	return d != 0 ? d : strcmp(a->id, b->id);
}

/* ---- one service ---- */

static void
survey_service(struct survey *s)
{
	const struct healthy_query *q = &s->request->query;
	struct health_report *r = s->report;
	const struct answer list = get_watched(s, healthy_path(s->ctl, q));

	if (s->failed)
		return;
	s->rule = q->rule;
	r->count = healthy_count_rows(s->ctl, q, &list);
	if (r->count.total > 0) {
		get_history(s);
		get_hints(s);
	}
	for (const struct json *j = first_of(list.json); j != NULL;
	    j = j->next) {
		struct health_row *row = add_instance(s, j);

		if (healthy_is_hinted(&s->hints, j) &&
		    healthy_accepts(s->ctl, &s->rule, row->state)) {
			row->state = HEALTHY_CRITICAL;
			row->since = 0;
			str_set(&row->reason, HINT_REASON);
			r->count.healthy--;
		}
	}
	set_counts(r, 0, r->count.healthy, r->count.total);
	r->verdict = healthy_at_least(&r->count, s->request->min);
}

/* ---- the overview ---- */

static int
compare_failures(const void *left, const void *right)
{
	const struct failure *a = left, *b = right;
	int d = strcasecmp(a->node, b->node);

	return d != 0 ? d : strcasecmp(a->id, b->id);
}

static void
add_failures(struct survey *s, const struct json *checks)
{
	for (const struct json *j = first_of(checks); j != NULL; j = j->next)
		*(struct failure *)VEC_ADD(&s->failures) = (struct failure){
		    text_of(j, "Node"), text_of(j, "CheckID"), j };
}

/* Returns the check if it is critical, or NULL. */
static const struct json *
find_critical(const struct survey *s, const char *node, const char *id)
{
	const struct failure key = { .node = node, .id = id };
	const struct failure *f = bsearch(&key, s->failures.item,
	    s->failures.n, sizeof(key), compare_failures);

	return f != NULL && healthy_check_state(f->check) != HEALTHY_WARNING ?
	    f->check : NULL;
}

/* Returns the check whose row stands for everything on a node, or NULL. */
static const struct json *
find_cover(const struct survey *s, const char *node)
{
	const struct json *check = find_critical(s, node, NODE_MAINTENANCE);

	return check != NULL ? check : find_critical(s, node, SERF_HEALTH);
}

/* Returns the check that keeps an instance in maintenance, or NULL. */
static const struct json *
find_maintenance(const struct survey *s, const char *node, const char *instance)
{
	const struct json *check;
	char *id;

	xasprintf(&id, SERVICE_MAINTENANCE "%s", instance);
	check = find_critical(s, node, id);
	free(id);
	return check;
}

/* A sidecar is critical whenever its instance is in maintenance. */
static void
inherit_maintenance(const struct survey *s, struct health_row *row)
{
	const struct json *check;
	struct wbuf b;

	check = find_maintenance(s, row->node_name,
	    text_of(json_get(row->service, "Proxy"), "DestinationServiceID"));
	if (check == NULL || row->state != HEALTHY_CRITICAL)
		return;
	row->state = HEALTHY_MAINTENANCE;
	row->since = since_check(&s->since, check);
	wb_init(&b, 0);
	put_reason(&b, check);
	free(row->reason);
	row->reason = wb_detach_str(&b);
}

static bool
has_own_failure(const struct json *instance)
{
	for (const struct json *j = first_of(json_get(instance, "Checks"));
	    j != NULL; j = j->next)
		if (*text_of(j, "ServiceID") != '\0' &&
		    healthy_check_state(j) != HEALTHY_PASSING)
			return true;
	return false;
}

/* The totals count each spelling of a name separately. */
static bool
has_name(const struct json *instance, const char *name)
{
	return str_equal(text_of(json_get(instance, "Service"), "Service"), name);
}

static bool
is_covered(const struct survey *s, const struct json *instance)
{
	return find_cover(s, text_of(json_get(instance, "Node"), "Node")) != NULL;
}

/* Adds what is in maintenance of a service that has no healthy instance. */
static void
add_drained(struct survey *s, const char *name, const struct answer *list)
{
	bool found = false;

	for (const struct json *j = first_of(list->json); j != NULL;
	    j = j->next) {
		if (!has_name(j, name) ||
		    healthy_instance_state(j) != HEALTHY_MAINTENANCE ||
		    !healthy_stands_alone(json_get(j, "Service")))
			continue;
		found = true;
		if (is_covered(s, j))
			(void)add_instance(s, j);
	}
	if (found && sees_all(s, list, name)) {
		s->report->drained++;
		s->report->unwatched = true;
	}
}

static void
add_service(struct survey *s, const char *name, size_t total)
{
	char *path = path_of(s, "/v1/health/service/", name);
	size_t start = s->report->rows.n, failing = 0, excluded = 0;
	struct answer list;

	add_param(&path, "filter", HEALTHY_FILTER_FAILING);
	list = get(s, path);
	for (const struct json *j = first_of(list.json); j != NULL;
	    j = j->next) {
		if (!has_name(j, name))
			continue;
		failing++;
		excluded += !healthy_accepts(s->ctl, &s->rule,
		    healthy_instance_state(j));
		if (has_own_failure(j) && !is_covered(s, j))
			inherit_maintenance(s, add_instance(s, j));
	}
	/* The catalog may have changed since the totals were read. */
	if (total < failing)
		total = failing;
	if (excluded == total)
		add_drained(s, name, &list);
	set_counts(s->report, start, total - excluded, total);
}

static int
compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Stores the totals of the services whose worst check has this status. */
static void
get_totals(struct survey *s, const char *status, const struct strs *names,
    size_t *totals)
{
	char *path = path_of(s, "/v1/internal/ui/services", "");

	add_param(&path, "health", status);
	add_param(&path, "rows", "2147483647");
	for (const struct json *j = first_of(get(s, path).json); j != NULL;
	    j = j->next) {
		const char *name = text_of(j, "Name");
		char **at = bsearch(&name, names->item, names->n, sizeof(name),
		    compare_names);

		if (at != NULL)
			totals[at - names->item] =
			    (size_t)number_of(j, "InstanceCount");
	}
}

/* Sorts the names, and removes repetitions. */
static void
make_set(struct strs *names)
{
	size_t n = 1;

	qsort(names->item, names->n, sizeof(*names->item), compare_names);
	for (size_t i = 1; i < names->n; i++)
		if (str_equal(names->item[i], names->item[n - 1]))
			free(names->item[i]);
		else
			names->item[n++] = names->item[i];
	names->n = n;
}

static void
add_services(struct survey *s, struct strs *names)
{
	size_t *totals;

	make_set(names);
	totals = xcalloc(names->n, sizeof(*totals));
	get_totals(s, HEALTH_CRITICAL, names, totals);
	for (size_t i = 0; i < names->n; i++)
		if (totals[i] == 0) {
			get_totals(s, HEALTH_WARNING, names, totals);
			break;
		}
	for (size_t i = 0; i < names->n; i++)
		add_service(s, names->item[i], totals[i]);
	free(totals);
}

/* Lists the services of which no instance passes. */
static void
find_failed_services(struct survey *s, struct strs *names)
{
	char *some = path_of(s, "/v1/internal/ui/services", "");
	char *all = xstrdup(some);
	const struct json *failing, *totals;

	add_param(&some, "filter", HEALTHY_FILTER_FAILING);
	add_param(&all, "health", HEALTH_CRITICAL);
	add_param(&all, "rows", "2147483647");
	failing = first_of(get(s, some).json);
	totals = first_of(get(s, all).json);
	for (; totals != NULL; totals = totals->next) {
		const char *name = text_of(totals, "Name");

		if (url_name_is_usable(name) && healthy_seek_count(&failing,
		    name) >= number_of(totals, "InstanceCount"))
			strs_add(names, name);
	}
}

static void
add_failure_rows(struct survey *s)
{
	struct strs services = { 0 };
	bool node_drained = false;

	qsort(s->failures.item, s->failures.n, sizeof(*s->failures.item),
	    compare_failures);
	get_history(s);
	for (size_t i = 0; i < s->failures.n; i++) {
		const struct failure *f = &s->failures.item[i];
		const struct json *cover = find_cover(s, f->node);
		const char *instance = text_of(f->check, "ServiceID");
		const char *name = text_of(f->check, "ServiceName");
		const bool usable = url_name_is_usable(name);

		node_drained |= str_equal(f->id, NODE_MAINTENANCE);
		if (cover == NULL && !usable)
			cover = find_maintenance(s, f->node, instance);
		if (cover != NULL && cover != f->check)
			continue;
		if (*instance == '\0' || !usable)
			add_check(s, f);
		else
			strs_add(&services, name);
	}
	if (node_drained)
		find_failed_services(s, &services);
	if (services.n > 0)
		add_services(s, &services);
	strs_clear(&services);
}

/* Adds a critical row for an instance in a list of hints or changes. */
static struct health_row *
add_named(struct survey *s, const struct json *instance, const char *service,
    const char *reason)
{
	struct health_row *row = VEC_ADD(&s->report->rows);

	row->service_name = service;
	row->node_name = text_of(instance, "Node");
	row->id = text_of(instance, "ServiceID");
	row->state = HEALTHY_CRITICAL;
	row->reason = xstrdup(reason);
	return row;
}

static bool
is_listed(const struct survey *s, const struct json *hint)
{
	const struct health_report *r = s->report;
	const char *node = text_of(hint, "Node");

	for (size_t i = 0; i < r->rows.n; i++)
		if (r->rows.item[i].state != HEALTHY_WARNING &&
		    str_equal(r->rows.item[i].node_name, node) &&
		    str_equal(r->rows.item[i].id, text_of(hint, "ServiceID")))
			return true;
	return s->failures.n > 0 && find_cover(s, node) != NULL;
}

static void
add_hinted(struct survey *s)
{
	get_hints(s);
	for (const struct json *j = first_of(s->hints.json); j != NULL;
	    j = j->next)
		if (!is_listed(s, j))
			(void)add_named(s, j, text_of(j, "ServiceName"),
			    HINT_REASON);
}

static bool
has_service(const struct json *catalog, const char *name)
{
	for (const struct json *j = first_of(catalog); j != NULL; j = j->next)
		if (strcasecmp(j->key, name) == 0)
			return true;
	return false;
}

/* Adds the services whose last instance has left with its host. */
static void
add_departed(struct survey *s)
{
	const struct json *history, *requests = NULL;
	struct answer catalog = { 0 };
	struct departed all;

	history = read_history(s, DEPARTED_FILTER, DEPARTED_FOR);
	departed_find(history, &all);
	if (all.n > 0) {
		catalog = get(s, path_of(s, "/v1/catalog/services", ""));
		requests = read_history(s, "Kind == " HISTORY_REMOVAL, NULL);
	}
	for (size_t i = 0; i < all.n && !s->failed; i++) {
		const char *name = text_of(all.item[i], "Service");
		struct health_row *row;
		bool removed;

		if (has_service(catalog.json, name) ||
		    !sees_all(s, &catalog, name))
			continue;
		removed = departed_on_request(all.item[i], history, requests);
		row = add_named(s, all.item[i], name, removed ?
		    "its host was removed from the cluster" :
		    "its host left the cluster");
		row->since = since_parse(text_of(all.item[i], "Time"));
		row->departed = true;
		row->removed = removed;
		s->report->unwatched |= !removed;
	}
	free(all.item);
}

static void
survey_all(struct survey *s)
{
	struct health_report *r = s->report;
	const struct answer critical = get_watched(s,
	    path_of(s, "/v1/health/state/", HEALTH_CRITICAL));

	add_failures(s, critical.json);
	add_failures(s, get(s,
	    path_of(s, "/v1/health/state/", HEALTH_WARNING)).json);
	if (s->failed)
		return;
	r->count.doubts = healthy_doubts(s->ctl, &critical, NULL);
	if (s->failures.n > 0)
		add_failure_rows(s);
	add_departed(s);
	add_hinted(s);
	for (size_t i = 0; i < r->rows.n; i++)
		r->critical += r->rows.item[i].state == HEALTHY_CRITICAL &&
		    !r->rows.item[i].removed;
	r->verdict = r->critical + r->drained > 0 ? HEALTHY_NO :
	    r->count.doubts != 0 ? HEALTHY_UNKNOWN : HEALTHY_YES;
}

int
health_report_fetch(struct ctl *c, const struct health_request *q,
    struct health_report *r)
{
	struct survey s = { .ctl = c, .request = q, .report = r };

	*r = (struct health_report){ 0 };
	if (q->query.service != NULL)
		survey_service(&s);
	else
		survey_all(&s);
	if (r->rows.n > 0)
		qsort(r->rows.item, r->rows.n, sizeof(*r->rows.item),
		    compare_rows);
	since_clear(&s.since);
	free(s.failures.item);
	return s.failed ? -1 : 0;
}

void
health_report_clear(struct health_report *r)
{
	for (size_t i = 0; i < r->rows.n; i++)
		free(r->rows.item[i].reason);
	for (size_t i = 0; i < r->responses.n; i++)
		answer_free(&r->responses.item[i]);
	free(r->rows.item);
	free(r->responses.item);
	*r = (struct health_report){ 0 };
}
