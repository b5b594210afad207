/*
 * health -follow.  See health_follow.h.
 *
 * Each round reads the number of healthy instances of every service, with a
 * blocking query.  Where that contradicts the last notification, the report of
 * "health SERVICE" decides and gives the reason.  Only the leader's responses
 * count, so an error or degraded mode changes the state of no service.
 */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/net/ev.h"
#include "common/query/query_loop.h"
#include "discoctl/cmd/health_follow.h"
#include "discoctl/cmd/health_notify.h"
#include "discoctl/cmd/health_report.h"
#include "discoctl/cmd/signals.h"
#include "discoctl/cmd/subprocess.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/socket.h"
#include "discoctl/lib/url_name.h"

#define WHAT		"reading the health of services"
#define WAIT_S		10			/* of a blocking query */
#define REQUEST_NS	(25 * NS_PER_S)		/* includes that wait */
#define OUTAGE_NS	(20 * NS_PER_S)		/* outlasts an election */
#define NEW_NS		(30 * NS_PER_S)		/* for a new service's checks */
#define NOTIFY_NS	(2 * NS_PER_S)		/* for commands between rounds */
#define GONE_MAX	10000	/* remembered services without an instance */

static const struct query_pace pace = { 1000, 500, 2000, false };

enum service_state {
	SERVICE_NEW,	/* It has not been healthy yet, and is not reported. */
	SERVICE_UP,
	SERVICE_DOWN
};

struct service {
	char			*name;
	enum service_state	 state;
	int64_t			 since_ns;	/* by the wall clock */
	/* Of this round.  healthy can be too low if it is at least min. */
	uint64_t		 healthy, total;
};

struct follower {
	struct ctl		*ctl;
	struct healthy_query	 query;
	uint64_t		 min;
	struct health_notifier	 notifier;
	struct query_loop	 loop;
	struct {
		struct service	*item;
		size_t		 n;
		bool		 set;
	}			 services;	/* by name, in any letter case */
	bool			 started;	/* A round has been completed. */
	bool			 refused;	/* A retry would fail too. */
	bool			 outage;	/* It has been reported. */
	char			*error;		/* of the last round */
	uint64_t		 failed_ns;	/* first failure in a row, or 0 */
	uint64_t		 request_end_ns;
};

/* ---- the services ---- */

/* Adds the service if it is unknown.  The pointer lasts until the next call. */
static struct service *
service_of(struct follower *f, const char *name)
{
	size_t low = 0, high = f->services.n;
	struct service *s;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;
		const int d = strcasecmp(f->services.item[middle].name, name);

		if (d == 0)
			return &f->services.item[middle];
		if (d < 0)
			low = middle + 1;
		else
			high = middle;
	}
	(void)VEC_ADD(&f->services);
	s = &f->services.item[low];
	memmove(s + 1, s, (f->services.n - 1 - low) * sizeof(*s));
	*s = (struct service){ .name = xstrdup(name),
	    .state = f->started ? SERVICE_NEW : SERVICE_UP,
	    .since_ns = ev_wall_ns() };
	return s;
}

/* Drops the services without an instance that are new, or too many. */
static void
prune(struct follower *f)
{
	const struct service *oldest = NULL;
	struct service *s, *end = f->services.item + f->services.n;
	size_t gone = 0;

	for (s = f->services.item; s < end; s++)
		if (s->total == 0 && (gone++ == 0 ||
		    s->since_ns < oldest->since_ns))
			oldest = s;
	f->services.n = 0;
	for (s = f->services.item; s < end; s++)
		if (s->total == 0 && (s->state == SERVICE_NEW ||
		    (gone > GONE_MAX && s == oldest)))
			free(s->name);
		else
			f->services.item[f->services.n++] = *s;
}

/* ---- requests ---- */

static bool
is_overdue(void *arg)
{
	const struct follower *f = arg;

	return ev_hrtime() > f->request_end_ns;
}

static void
start_clock(struct follower *f)
{
	f->request_end_ns = ev_hrtime() + REQUEST_NS;
}

static void
note_error(struct follower *f, const struct answer *response)
{
	const char *body = str_or(response->body, "");

	free(f->error);
	f->refused = answer_is_refusal(response);
	if (response->status == 0)
		f->error = xstrdup(is_overdue(f) ? "the agent or its servers do "
		    "not respond" : "cannot reach the agent");
	else if (response->status == 200)
		f->error = xstrdup(response->json == NULL ? "the response is not "
		    "JSON" : "the servers are not available");
	else
		xasprintf(&f->error, "%s: %.*s", f->refused ? "the request was "
		    "refused" : "the servers are not available",
		    check_reason_len(body), body);
}

/* Returns false unless the leader has responded.  It frees the path. */
static bool
get(struct follower *f, char *path, struct answer *response)
{
	start_clock(f);
	if (request_any(f->ctl, "GET", path, NULL, NULL, response) == -1)
		*response = (struct answer){ 0 };
	free(path);
	if (response->json != NULL && response->known_leader &&
	    !response->from_agents)
		return true;
	note_error(f, response);
	answer_free(response);
	return false;
}

static char *
path_of(const struct follower *f, const char *start)
{
	char *path = xstrdup(start);

	healthy_add_target(f->ctl, &path);
	return path;
}

/* Returns true after an error if the token can see no instance at all. */
static bool
is_hidden(struct follower *f, const struct answer *list)
{
	const struct list_names names[] = {
		{ SCOPE_SERVERS, "service", str_or(f->query.service, ""),
		  f->query.service == NULL },
		{ SCOPE_SERVERS, "node", "", true }
	};

	for (size_t i = 0; i < NELEM(names) && list->json->child == NULL; i++)
		if (permission_test_names(f->ctl, &names[i], list, false) ==
		    PERMISSION_DENIED) {
			permission_print_hidden(f->ctl, &names[i], WHAT);
			return true;
		}
	return false;
}

/* Waits for a change, and reads the instances or the totals of all services. */
static bool
get_list(struct follower *f, struct answer *list)
{
	char text[32], *path = f->query.service != NULL ?
	    healthy_path(f->ctl, &f->query) :
	    path_of(f, "/v1/internal/ui/services");

	query_loop_begin(&f->loop);
	if (f->loop.index != 0) {
		snprintf(text, sizeof(text), "%llu",
		    (unsigned long long)f->loop.index);
		add_param(&path, "index", text);
		snprintf(text, sizeof(text), "%ds",
		    f->notifier.queued > 0 ? 1 : WAIT_S);
		add_param(&path, "wait", text);
	}
	if (!get(f, path, list))
		return false;
	(void)query_loop_accept(&f->loop, list->index, 0, true);
	return true;
}

/* ---- counting ---- */

static void
count_instances(struct follower *f, const struct json *instances)
{
	struct service *s = service_of(f, f->query.service);

	s->healthy = s->total = 0;
	for (const struct json *j = first_of(instances); j != NULL;
	    j = j->next, s->total++)
		s->healthy += healthy_accepts(f->ctl, &f->query.rule,
		    healthy_instance_state(j));
}

/* Reads the totals of the healthy instances alone. */
static bool
count_healthy(struct follower *f)
{
	char *path = path_of(f, "/v1/internal/ui/services");
	struct answer list;

	add_param(&path, "filter", f->query.rule == HEALTHY_ONLY_PASSING ?
	    "not (" HEALTHY_FILTER_FAILING ")" :
	    "not (" HEALTHY_FILTER_CRITICAL ")");
	if (!get(f, path, &list))
		return false;
	for (size_t i = 0; i < f->services.n; i++)
		f->services.item[i].healthy = 0;
	for (const struct json *j = first_of(list.json); j != NULL; j = j->next)
		service_of(f, text_of(j, "Name"))->healthy +=
		    (uint64_t)number_of(j, "InstanceCount");
	answer_free(&list);
	return true;
}

/* A service with fewer failing checks than instances has a healthy one. */
static bool
count_services(struct follower *f, const struct json *totals)
{
	bool certain = true;

	for (size_t i = 0; i < f->services.n; i++)
		f->services.item[i].healthy = f->services.item[i].total = 0;
	for (const struct json *j = first_of(totals); j != NULL; j = j->next) {
		struct service *s = service_of(f, text_of(j, "Name"));
		const long long n = number_of(j, "InstanceCount");
		const long long failing = number_of(j, "ChecksCritical") +
		    number_of(j, "ChecksWarning");

		s->total += (uint64_t)n;
		s->healthy += failing < n ? (uint64_t)(n - failing) : 0;
		certain &= s->healthy >= f->min;
	}
	return certain || count_healthy(f);
}

/* ---- changes ---- */

static void
end_outage(struct follower *f)
{
	if (f->outage)
		health_notify(&f->notifier, &(struct health_change){
		    .service = "", .verdict = HEALTHY_YES,
		    .lasted_ns = (int64_t)(ev_hrtime() - f->failed_ns) });
	f->outage = false;
	f->failed_ns = 0;
}

static bool
fetch_report(struct follower *f, const char *name, struct health_report *r)
{
	struct health_request q = { .query = f->query, .min = f->min };

	q.query.service = name;
	start_clock(f);
	if (health_report_fetch(f->ctl, &q, r) == 0 &&
	    (r->count.doubts & HEALTHY_STALE) == 0)
		return true;
	str_set(&f->error, "the agent or its servers are not available");
	health_report_clear(r);
	return false;
}

/* Returns the instance that has failed last, or NULL. */
static const struct health_row *
last_failure(struct follower *f, const struct health_report *r)
{
	const struct health_row *last = NULL;

	for (size_t i = 0; i < r->rows.n; i++) {
		const struct health_row *row = &r->rows.item[i];

		if (!healthy_accepts(f->ctl, &f->query.rule, row->state) &&
		    (last == NULL || row->since > last->since))
			last = row;
	}
	return last;
}

static void
notify_failure(struct follower *f, struct health_change *change,
    const struct health_row *row)
{
	const size_t len = strlen(row->node_name);
	const char *cause = row->reason;
	char *reason;

	if (strncmp(cause, row->node_name, len) == 0 &&
	    strncmp(cause + len, ": ", 2) == 0)
		cause += len + 2;
	xasprintf(&reason, "%s%s", row->state == HEALTHY_MAINTENANCE ?
	    "maintenance: " : "", cause);
	change->node = row->node_name;
	change->reason = reason;
	health_notify(&f->notifier, change);
	free(reason);
}

/* Names the last instance that was removed, if the history has it. */
static void
notify_removal(struct follower *f, struct health_change *change)
{
	char *path = path_of(f, "/v1/disco/history"), *reason = NULL;
	const struct json *last = NULL;
	struct answer history;

	add_param(&path, "service", change->service);
	(void)get(f, path, &history);
	for (const struct json *j = first_of(history.json); j != NULL;
	    j = j->next)
		if (str_equal(text_of(j, "Kind"), "service"))
			last = j;
	if (change->verdict == HEALTHY_NO &&
	    str_equal(text_of(last, "To"), "deregistered")) {
		change->node = text_of(last, "Node");
		xasprintf(&reason, "%s was deregistered%s",
		    text_of(last, "ServiceID"),
		    *text_of(last, "Why") != '\0' ? " with its node" : "");
	}
	change->reason = reason != NULL || change->total > 0 ? reason :
	    "no instance was found";
	health_notify(&f->notifier, change);
	answer_free(&history);
	free(reason);
}

static void
change_state(struct follower *f, struct service *s,
    const struct health_report *r)
{
	const struct health_row *row = last_failure(f, r);
	const int64_t now_ns = ev_wall_ns();
	struct health_change change = { .service = s->name,
	    .verdict = r->verdict, .healthy = r->count.healthy,
	    .total = r->count.total };

	if (r->verdict == HEALTHY_YES) {
		if (now_ns > s->since_ns)
			change.lasted_ns = now_ns - s->since_ns;
		if (s->state == SERVICE_DOWN)
			health_notify(&f->notifier, &change);
		s->state = SERVICE_UP;
	} else if (s->state != SERVICE_DOWN) {
		if (row != NULL)
			notify_failure(f, &change, row);
		else
			notify_removal(f, &change);
		if (!f->started && row != NULL && row->since != 0)
			s->since_ns = row->since;
		else if (s->state == SERVICE_UP)
			s->since_ns = now_ns;
		s->state = SERVICE_DOWN;
	}
}

/* Returns false if a request has failed. */
static bool
update(struct follower *f, struct service *s)
{
	const bool up = s->healthy >= f->min;
	struct health_report r = {
	    .count = { .healthy = s->healthy, .total = s->total },
	    .verdict = up ? HEALTHY_YES : HEALTHY_NO };

	if (s->state == SERVICE_NEW && up)
		s->state = SERVICE_UP;
	if (s->state == SERVICE_NEW ? s->total == 0 ||
	    ev_wall_ns() - s->since_ns < NEW_NS : up == (s->state == SERVICE_UP))
		return true;
	if (url_name_is_usable(s->name) && !fetch_report(f, s->name, &r))
		return false;
	/* The end of an outage comes before the changes during it. */
	if (f->outage)
		end_outage(f);
	change_state(f, s, &r);
	health_report_clear(&r);
	return true;
}

/* ---- rounds ---- */

/* "health" also lists the services that have left the catalog with a host. */
static bool
add_listed(struct follower *f)
{
	struct health_report r;

	if (!fetch_report(f, NULL, &r))
		return false;
	for (size_t i = 0; i < r.rows.n; i++)
		if (*r.rows.item[i].service_name != '\0')
			(void)service_of(f, r.rows.item[i].service_name);
	health_report_clear(&r);
	return true;
}

static bool
use_list(struct follower *f, const struct answer *list)
{
	if (f->query.service != NULL)
		count_instances(f, list->json);
	else if ((!f->started && !add_listed(f)) ||
	    !count_services(f, list->json))
		return false;
	for (size_t i = 0; i < f->services.n; i++)
		if (!update(f, &f->services.item[i]))
			return false;
	if (f->services.n > 0)
		prune(f);
	if (!f->started)
		healthy_warn(f->ctl, healthy_doubts(f->ctl, list,
		    f->query.service), f->query.service);
	return true;
}

static void
after_failure(struct follower *f)
{
	const uint64_t now_ns = ev_hrtime();
	/* A request that hangs has been failing since its response was due. */
	const uint64_t due_ns = f->request_end_ns - REQUEST_NS +
	    WAIT_S * NS_PER_S;

	query_loop_failed(&f->loop);
	/* The agent may return with another configuration or socket. */
	f->query.rule = HEALTHY_AS_DNS;
	installation_expire();
	if (!f->started && f->services.n == 0)
		socket_forget(f->ctl);
	if (f->failed_ns == 0 && !f->started)
		fprintf(stderr, "Waiting: %s\n", f->error);
	if (f->failed_ns == 0)
		f->failed_ns = due_ns < now_ns ? due_ns : now_ns;
	if (f->outage || now_ns - f->failed_ns < OUTAGE_NS)
		return;
	f->outage = true;
	health_notify(&f->notifier, &(struct health_change){ .service = "",
	    .verdict = HEALTHY_UNKNOWN, .reason = f->error });
}

/* Returns false after an error if the command line or the token is wrong. */
static bool
run_round(struct follower *f)
{
	struct answer list;
	bool usable;

	start_clock(f);
	(void)healthy_accepts(f->ctl, &f->query.rule, HEALTHY_WARNING);
	if (!get_list(f, &list)) {
		if (f->refused && !f->started) {
			fprintf(stderr, "Error " WHAT ": %s\n", f->error);
			token_hint(f->ctl);
			return false;
		}
		after_failure(f);
		return true;
	}
	usable = f->started || !is_hidden(f, &list);
	if (usable && use_list(f, &list)) {
		f->started = true;
		end_outage(f);
	} else if (usable)
		after_failure(f);
	answer_free(&list);
	return usable;
}

static void
on_signal(int)
{
	_exit(0);
}

int
health_follow(struct ctl *c, const struct healthy_query *query, uint64_t min,
    char **command)
{
	struct follower f = { .ctl = c, .query = *query, .min = min };

	if (command != NULL && subprocess_check(*command) != 0)
		return 1;
	health_notifier_init(&f.notifier, command, json_wanted(c));
	query_loop_init(&f.loop, &pace);
	signals_catch(SIGINT, on_signal);
	signals_catch(SIGTERM, on_signal);
	(void)signal(SIGPIPE, SIG_IGN);
	c->target.abandoned = is_overdue;
	c->target.arg = &f;
	/* With a command, the messages matter more than the lines. */
	while (run_round(&f) && (command != NULL || !ferror(stdout))) {
		const uint64_t end_ns = ev_hrtime() + NOTIFY_NS;

		while (health_notify_next(&f.notifier) && ev_hrtime() < end_ns)
			continue;
		(void)poll(NULL, 0, (int)query_loop_delay_ms(&f.loop, NULL));
	}
	c->target.abandoned = NULL;
	c->target.arg = NULL;
	health_notifier_clear(&f.notifier);
	for (size_t i = 0; i < f.services.n; i++)
		free(f.services.item[i].name);
	free(f.services.item);
	free(f.error);
	return 1;
}
