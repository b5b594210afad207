/*
 * The reports of sidecars; see reports.h.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/ports/ports.h"
#include "catalogd/agent/sidecar/reports.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/net/ev.h"

#define REPORT_BYTES	(256U << 10)
#define TOTAL_BYTES	(16U << 20)
/* These bound the memory of a report beyond its encoding. */
#define ENTRY_BYTES	256
#define TEXTS_MAX	2048
/* An external sidecar reports three times in this time, even if it is idle. */
#define EXPIRY_MS	60000
/* One report adds at most this to a total, so that none can overflow. */
#define INCREASE_MAX	100000000
#define PERCENT		100

struct report {
	RB_ENTRY(report)	 entry;
	struct sidecar_status	 status;
	struct limit_share	 share;		/* held if it is external */
	uint64_t		 at_ms;
};

struct totals {
	uint64_t	connections, denied, failures;
};

struct sidecar_reports {
	struct agent		*agent;
	RB_HEAD(report_tree, report) tree;	/* by ID */
	struct limit		*bytes;
	struct totals		 proxyd, external;
	bool			 has_proxyd, has_external;
};

static int
compare_ids(const struct report *a, const struct report *b)
{
	return strcmp(a->status.id, b->status.id);
}

RB_GENERATE_INTERNAL(report_tree, report, entry, compare_ids,
    static __attribute__((unused)))

static struct report *
report_find(const struct sidecar_reports *all, const char *id)
{
	struct report_tree	tree = all->tree;
	struct report		key = { .status.id = (char *)str_or(id, "") };

	return RB_FIND(report_tree, &tree, &key);
}

static void
report_free(struct sidecar_reports *all, struct report *report)
{
	if (report == NULL)
		return;
	RB_REMOVE(report_tree, &all->tree, report);
	limit_release(&report->share);
	schema_clear(&sidecar_status_schema, &report->status);
	free(report);
}

/* Moves a status with an ID into the table, in place of any other of that ID. */
static struct report *
report_store(struct sidecar_reports *all, struct sidecar_status *status)
{
	struct report *report = xcalloc(1, sizeof(*report));

	report_free(all, report_find(all, status->id));
	report->status = *status;
	memset(status, 0, sizeof(*status));
	RB_INSERT(report_tree, &all->tree, report);
	return report;
}

struct sidecar_reports *
sidecar_reports_new(struct agent *agent)
{
	struct sidecar_reports *all = xcalloc(1, sizeof(*all));

	all->agent = agent;
	all->bytes = limit_new(LIMIT_sidecar_reports, TOTAL_BYTES);
	return all;
}

void
sidecar_reports_free(struct sidecar_reports *all)
{
	struct report *report, *next;

	if (all == NULL)
		return;
	RB_FOREACH_SAFE(report, report_tree, &all->tree, next)
		report_free(all, report);
	limit_free(all->bytes);
	free(all);
}

/* ---- proxyd ---- */

void
sidecar_reports_replace(struct sidecar_reports *all, struct proxy_status *sent)
{
	struct report *report, *next;

	RB_FOREACH_SAFE(report, report_tree, &all->tree, next)
		if (!report->status.external)
			report_free(all, report);
	for (size_t i = 0; i < sent->sidecars.n; i++) {
		sent->sidecars.item[i].external = false;
		if (sent->sidecars.item[i].id != NULL)
			(void)report_store(all, &sent->sidecars.item[i]);
	}
	all->proxyd = (struct totals){
		sent->connections, sent->denied, sent->failures
	};
	all->has_proxyd = true;
	schema_clear(&proxy_status_schema, sent);
}

bool
sidecar_reports_have_proxyd(const struct sidecar_reports *all)
{
	return all->has_proxyd;
}

const struct sidecar_status *
sidecar_reports_find(const struct sidecar_reports *all, const char *id)
{
	const struct report *report = report_find(all, id);

	return report != NULL && !report->status.external ? &report->status :
	    NULL;
}

/* ---- external sidecars ---- */

/* Is it a proxy of that service, and does proxyd leave it alone? */
static bool
is_registered(const struct sidecar_reports *all, const struct sidecar_status *s)
{
	const struct local_service *found;

	found = agent_service_find(all->agent, str_or(s->id, ""));
	return found != NULL && !found->deleted &&
	    !agent_service_withheld(found) && !str_empty(found->svc.kind) &&
	    str_equal(agent_owner_of(&found->svc), s->service) &&
	    ports_version(all->agent->ports, found->svc.id) == 0;
}

static void
drop_unregistered(struct sidecar_reports *all)
{
	struct report *report, *next;

	RB_FOREACH_SAFE(report, report_tree, &all->tree, next)
		if (report->status.external &&
		    !is_registered(all, &report->status))
			report_free(all, report);
}

/* A report's texts reach an administrator's terminal.  Accepts NULL. */
static void
clean(char *text)
{
	for (; text != NULL && *text != '\0'; text++)
		if (iscntrl((unsigned char)*text))
			*text = '?';
}

static void
clean_list(struct strs *list)
{
	for (size_t i = 0; i < list->n; i++) {
		if (list->item[i] == NULL)
			list->item[i] = xstrdup("");
		clean(list->item[i]);
	}
}

static void
clean_map(struct strmap *map)
{
	for (size_t i = 0; i < map->n; i++) {
		clean(map->item[i].key);
		clean(map->item[i].val);
	}
}

static void
clean_status(struct sidecar_status *s)
{
	clean(s->last_error);
	clean_map(&s->upstreams);
	clean_map(&s->problem_services);
	clean_list(&s->listening);
	clean_list(&s->problems);
	clean_list(&s->notices);
	for (size_t i = 0; i < s->paths.n; i++) {
		clean(s->paths.item[i].upstream);
		clean(s->paths.item[i].datacenter);
		clean(s->paths.item[i].address);
		clean(s->paths.item[i].last_error);
	}
	for (size_t i = 0; i < s->callers.n; i++) {
		clean(s->callers.item[i].service);
		clean(s->callers.item[i].last_error);
	}
}

/* A smaller count means that the sidecar has restarted. */
static uint64_t
increase(uint64_t before, uint64_t now)
{
	const uint64_t n = now >= before ? now - before : now;

	return n < INCREASE_MAX ? n : INCREASE_MAX;
}

static void
add_totals(struct totals *totals, const struct sidecar_status *before,
    const struct sidecar_status *now)
{
	totals->connections += increase(before->inbound, now->inbound) +
	    increase(before->outbound, now->outbound);
	totals->denied += increase(before->denied, now->denied);
	totals->failures += increase(before->failures, now->failures);
}

static bool
has_room(struct sidecar_reports *all, const char *service, uint64_t bytes)
{
	if (!limit_allows(all->bytes, service, NULL, bytes))
		drop_unregistered(all);
	return limit_admits(all->bytes, service, NULL, bytes);
}

const char *
sidecar_reports_add(struct sidecar_reports *all, struct sidecar_status *s,
    size_t bytes, uint64_t now_ms)
{
	static const struct sidecar_status	 none;
	const size_t				 texts = s->upstreams.n +
	    s->listening.n + s->problems.n + s->problem_services.n +
	    s->notices.n;
	const struct report			*old = report_find(all, s->id);
	struct report				*report;
	uint64_t				 held;

	if (!is_registered(all, s))
		return "that service has no such sidecar on this agent, or "
		    "proxyd runs it";
	if (bytes > REPORT_BYTES || texts > TEXTS_MAX ||
	    s->paths.n > SIDECAR_REPORT_PATHS_MAX ||
	    s->callers.n > SIDECAR_CALLERS_MAX)
		return "it is too large";
	if (old != NULL && (!old->status.external ||
	    !str_equal(old->status.service, s->service)))
		old = NULL;
	bytes += ENTRY_BYTES * (1 + texts + s->paths.n + s->callers.n);
	held = old != NULL ? old->share.amount : 0;
	if (bytes > held && !has_room(all, s->service, bytes - held))
		return "the reports of that service take too much memory";
	add_totals(&all->external, old != NULL ? &old->status : &none, s);
	clean_status(s);
	s->external = all->has_external = true;
	report = report_store(all, s);
	report->at_ms = now_ms;
	limit_hold(all->bytes, &report->share, report->status.service, NULL,
	    bytes);
	return NULL;
}

/* An expired report stays, so that a later one adds only its increase. */
void
sidecar_reports_list(struct sidecar_reports *all, struct proxy_status *status,
    uint64_t now_ms)
{
	struct report *report;

	drop_unregistered(all);
	RB_FOREACH(report, report_tree, &all->tree)
		if (report->status.external &&
		    now_ms < report->at_ms + EXPIRY_MS)
			schema_copy(&sidecar_status_schema,
			    VEC_ADD(&status->sidecars), &report->status);
	status->connections = all->proxyd.connections +
	    all->external.connections;
	status->denied = all->proxyd.denied + all->external.denied;
	status->failures = all->proxyd.failures + all->external.failures;
}

/* ---- metrics ---- */

static void
put_number(struct strmap *numbers, const char *name, int64_t value)
{
	char text[sizeof("-9223372036854775808")];

	(void)snprintf(text, sizeof(text), "%" PRId64, value);
	strmap_put(numbers, name, text);
}

static bool
has_failing_check(struct agent *agent, const char *service)
{
	struct local_check *k;

	RB_FOREACH(k, local_checks, &agent->checks)
		if (!k->deleted && agent_check_failing(k) &&
		    str_equal(k->chk.service_name, service))
			return true;
	return false;
}

/* Counts the paths that fail although their destination counts as healthy. */
static int64_t
count_broken_paths(struct agent *agent, const struct sidecar_status *s)
{
	const struct sidecar_path	*path;
	int64_t				 n = 0;

	for (size_t i = 0; i < s->paths.n; i++) {
		path = &s->paths.item[i];
		n += path->failing && (str_empty(path->upstream) ?
		    !has_failing_check(agent, s->service) : !path->empty);
	}
	return n;
}

/* Returns the share of its lifetime that the certificate has left. */
static int64_t
percent_left(const struct sidecar_status *s)
{
	const int64_t from = gotime_ns(&s->cert_from) / NS_PER_S;
	const int64_t to = gotime_ns(&s->cert_to) / NS_PER_S;

	return to > from ?
	    PERCENT * (to - ev_wall_ns() / NS_PER_S) / (to - from) : PERCENT;
}

void
sidecar_reports_metrics(const struct sidecar_reports *all,
    const struct proxy_status *status, struct strmap *numbers)
{
	const struct sidecar_status	*s;
	int64_t				 least = PERCENT, impaired = 0;
	int64_t				 broken = 0;

	if (!all->agent->cat.serve_sidecars && !all->has_external)
		return;
	for (size_t i = 0; i < status->sidecars.n; i++) {
		s = &status->sidecars.item[i];
		impaired += s->problems.n > 0;
		broken += count_broken_paths(all->agent, s);
		if (percent_left(s) < least)
			least = percent_left(s);
	}
	put_number(numbers, "proxy.connections", (int64_t)status->connections);
	put_number(numbers, "proxy.denied", (int64_t)status->denied);
	put_number(numbers, "proxy.failures", (int64_t)status->failures);
	put_number(numbers, "proxy.impaired_sidecars", impaired);
	put_number(numbers, "proxy.broken_paths", broken);
	put_number(numbers, "proxy.cert_left_percent", least > 0 ? least : 0);
}
