/*
 * health: what fails in the datacenter, or the instances of one service.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/schema/walk.h"
#include "common/types/names.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/health_follow.h"
#include "discoctl/cmd/health_report.h"
#include "discoctl/lib/since.h"
#include "discoctl/lib/url_name.h"

#define MIN_UNSET	UINT64_MAX
#define CHANGE_PAUSE_US	100000		/* limits the rate of reads */
#define RETRY_PAUSE_US	500000
#define HOLD_NS		NS_PER_S	/* how long a wait needs a yes */
#define GRACE_NS	(20 * NS_PER_S)	/* for the last responses of a wait */

static const char *const state_names[] = {
	[HEALTHY_PASSING] = HEALTH_PASSING,
	[HEALTHY_WARNING] = HEALTH_WARNING,
	[HEALTHY_CRITICAL] = HEALTH_CRITICAL,
	[HEALTHY_MAINTENANCE] = "maintenance"
};

/* ---- output ---- */

static const char *
status_of(const struct health_row *row)
{
	return row->removed ? "removed" : state_names[row->state];
}

static const char *
address_of(const struct health_row *row)
{
	return str_or(text_of(row->service, "Address"),
	    text_of(row->node, "Address"));
}

static const struct json *
first_tag(const struct health_row *row)
{
	const struct json *tags = json_get(row->service, "Tags");

	return tags == NULL ? NULL : tags->child;
}

static void
put_member(struct jw *jw, const char *key, const char *text)
{
	jw_key(jw, key);
	jw_str(jw, text);
}

static void
put_object(struct jw *jw, const struct health_row *row)
{
	const struct gotime since = gotime_of(row->since / NS_PER_S * NS_PER_S);
	char text[64];

	jw_obj(jw);
	put_member(jw, "Service", row->service_name);
	put_member(jw, "ID", row->id);
	put_member(jw, "Node", row->node_name);
	put_member(jw, "Address", address_of(row));
	jw_key(jw, "Port");
	jw_int(jw, number_of(row->service, "Port"));
	jw_key(jw, "Tags");
	jw_arr(jw);
	for (const struct json *j = first_tag(row); j != NULL; j = j->next)
		jw_str(jw, j->str);
	jw_end_arr(jw);
	put_member(jw, "Status", status_of(row));
	jw_key(jw, "Since");
	time_text(&since, text, sizeof(text));
	if (row->since == 0)
		jw_null(jw);
	else
		jw_str(jw, text);
	put_member(jw, "Reason", row->reason);
	jw_end_obj(jw);
}

static void
print_objects(const struct health_report *r)
{
	struct jw *jw = jw_new(true);

	jw_arr(jw);
	for (size_t i = 0; i < r->rows.n; i++)
		put_object(jw, &r->rows.item[i]);
	jw_end_arr(jw);
	fputs(jw_text(jw, NULL), stdout);
	jw_free(jw);
}

/* Appends text that others have chosen, and that must stay in its cell. */
static void
put_text(struct wbuf *b, const char *before, const char *text)
{
	wb_str(b, before);
	for (text = str_or(text, "-"); *text != '\0'; text++)
		wb_u8(b, *text == '\t' ? ' ' : (uint8_t)*text);
}

static void
add_line(struct table *t, const struct health_row *row, bool detailed)
{
	const struct json *tag = first_tag(row);
	struct wbuf b;
	char age[32];

	wb_init(&b, 0);
	put_text(&b, "", row->service_name);
	if (row->service == NULL && !row->departed)
		wb_str(&b, "\t-");
	else
		wb_printf(&b, "\t%zu of %zu", row->healthy, row->total);
	put_text(&b, "\t", row->node_name);
	put_text(&b, "\t", row->id);
	if (detailed) {
		put_text(&b, "\t", address_of(row));
		wb_printf(&b, "\t%lld", number_of(row->service, "Port"));
		put_text(&b, "\t", tag == NULL ? "" : tag->str);
		while (tag != NULL && (tag = tag->next) != NULL)
			put_text(&b, ",", tag->str);
	}
	wb_printf(&b, "\t%s\t%s", status_of(row),
	    since_age(row->since, ev_wall_ns(), age, sizeof(age)));
	put_text(&b, "\t", row->reason);
	table_row(t, "%.*s", (int)b.len, (const char *)b.p);
	wb_free(&b);
}

static void
print_table(const struct ctl *c, const struct health_report *r, bool detailed)
{
	struct table *t = table_new(TABLE_GAP);

	table_row(t, "Service\tHealthy\tNode\tInstance\t%sStatus\tFor\tReason",
	    detailed ? "Address\tPort\tTags\t" : "");
	for (size_t i = 0; i < r->rows.n; i++)
		add_line(t, &r->rows.item[i], detailed);
	table_show(t, c, NULL);
	table_free(t);
}

/* Says on standard error why the answer is not yes. */
static void
print_shortfall(const char *before, const struct health_request *q,
    const struct health_report *r)
{
	const struct healthy_count *n = &r->count;

	fflush(stdout);
	if (q->query.service == NULL && r->critical == 0)
		fprintf(stderr, "%s%zu %s no healthy instance.\n", before,
		    r->drained, r->drained == 1 ? "service has" :
		    "services have");
	else if (q->query.service == NULL)
		fprintf(stderr, "%s%zu %s critical.\n", before, r->critical,
		    r->critical == 1 ? "instance or node check is" :
		    "instances or node checks are");
	else if (n->total == 0)
		fprintf(stderr, "%sNo instance of \"%s\" was found%s.\n",
		    before, q->query.service, q->query.tags->n > 0 ?
		    " with the given tags" : "");
	else
		fprintf(stderr, "%s\"%s\" has %zu healthy instance%s, and "
		    "needs %" PRIu64 ".\n", before, q->query.service,
		    n->healthy, n->healthy == 1 ? "" : "s", q->min);
}

static void
print_report(struct ctl *c, const struct health_request *q,
    const struct health_report *r)
{
	const char *service = q->query.service;

	if (json_wanted(c))
		print_objects(r);
	else if (r->rows.n > 0)
		print_table(c, r, service != NULL);
	else if (service == NULL && r->verdict == HEALTHY_YES)
		puts("All checks are passing.");
	if (service != NULL && r->count.healthy < q->min)
		print_shortfall("", q, r);
	healthy_warn(c, r->count.doubts, service);
}

/* ---- waiting ---- */

struct deadline {
	uint64_t	began_ns;
	int64_t		limit_ns;
};

static int64_t
left_ns(const struct deadline *d)
{
	return d->limit_ns - (int64_t)(ev_hrtime() - d->began_ns);
}

static bool
is_overdue(void *arg)
{
	return left_ns(arg) < -GRACE_NS;
}

/* Returns true if a change in the catalog could make the answer yes. */
static bool
can_improve(const struct health_request *q, const struct health_report *r)
{
	if (q->query.service == NULL)
		return r->verdict == HEALTHY_NO;
	return r->verdict != HEALTHY_YES &&
	    (r->count.doubts & HEALTHY_DENIED) == 0;
}

/* The report is NULL after a failure. */
static void
print_waiting(const struct health_request *q, const struct health_report *r)
{
	if (r != NULL)
		print_shortfall("Waiting: ", q, r);
	else
		fprintf(stderr, "Waiting: The agent or its servers are not "
		    "available.\n");
}

/*
 * Returns true while a yes is too young, because a process that has just died
 * may have no hint yet.  *since_ns is the time of the first yes, or 0.
 */
static bool
must_hold(const struct health_request *q, bool yes, uint64_t asked_ns,
    uint64_t *since_ns)
{
	if (!yes || !q->hints)
		*since_ns = 0;
	else if (*since_ns == 0)
		*since_ns = ev_hrtime();
	return *since_ns != 0 && asked_ns < *since_ns + HOLD_NS;
}

/*
 * Fetches the report until the answer has been yes for a moment, or the time is
 * up.  A wait outlasts an election or a restart of the agent, so only its last
 * attempt prints an error.
 */
static int
fetch_until(struct ctl *c, struct health_request *q, const struct deadline *d,
    struct health_report *r)
{
	bool refused = false, announced = false;
	uint64_t yes_ns = 0;

	for (;;) {
		const uint64_t asked_ns = ev_hrtime();
		const int64_t left = left_ns(d);
		const bool last = left <= 0 || refused;
		bool held;
		int rc;

		q->what = last ? "reading the health of services" : NULL;
		if (last)
			q->index = 0;
		/* The server adds up to a sixteenth. */
		q->wait_ns = left / 17 * 16;
		rc = health_report_fetch(c, q, r);
		held = must_hold(q, rc == 0 && r->verdict == HEALTHY_YES,
		    asked_ns, &yes_ns);
		if (!held && (last || (rc == 0 && !can_improve(q, r))))
			return rc;
		refused = r->refused;
		if (!announced && !held && !refused)
			print_waiting(q, rc == 0 ? r : NULL);
		announced |= !held;
		q->index = rc == 0 && !held && !r->unwatched ? r->index : 0;
		health_report_clear(r);
		usleep(q->index != 0 || refused ? CHANGE_PAUSE_US :
		    RETRY_PAUSE_US);
	}
}

static int
run(struct ctl *c, struct health_request *q, int64_t wait_ns)
{
	struct deadline d = { ev_hrtime(), wait_ns };
	struct health_report r;
	int status = HEALTHY_UNKNOWN;

	if (q->min == MIN_UNSET)
		q->min = 1;
	if (wait_ns > 0) {
		q->hints = true;
		c->target.abandoned = is_overdue;
		c->target.arg = &d;
	}
	if (fetch_until(c, q, &d, &r) == 0) {
		print_report(c, q, &r);
		status = (int)r.verdict;
	}
	c->target.abandoned = NULL;
	c->target.arg = NULL;
	health_report_clear(&r);
	return status;
}

/* Returns what is wrong with the command line, or NULL. */
static const char *
usage_error(const struct ctl *c, const struct health_request *q, int nargs,
    int64_t wait_ns)
{
	/* An empty variable in a script must not select something else. */
	if (nargs > 1 || (nargs == 1 && str_empty(q->query.service)))
		return "Specify one service, or none to see all failures";
	if (nargs == 1 && !url_name_is_usable(q->query.service))
		return "The API cannot look up a service with this name; omit "
		    "it to see all failures";
	if (strs_has(q->query.tags, ""))
		return "The -tag option must not be empty";
	if (nargs == 0 && (q->query.tags->n > 0 || q->min != MIN_UNSET))
		return "The -tag and -min options need a service";
	if (wait_ns < 0)
		return "The -wait option must not be negative";
	if (wait_ns > 0 && c->target.stale)
		return "The -wait option needs a current result, so it cannot "
		    "be combined with -stale";
	return NULL;
}

/* With -follow, the words after "--" are a command. */
static int
follow(struct ctl *c, struct health_request *q, char **args, int nargs,
    int64_t wait_ns)
{
	char **command = c->after_dashes;
	const char *error;

	if (command != NULL)
		nargs = (int)(command - args);
	q->query.service = nargs > 0 ? *args : NULL;
	if (wait_ns != 0 || c->target.stale)
		error = "The -follow option cannot be combined with -wait or "
		    "-stale";
	else if (command != NULL && *command == NULL)
		error = "Specify a command after --";
	else
		error = usage_error(c, q, nargs, wait_ns);
	if (error != NULL) {
		fprintf(stderr, "%s\n", error);
		return HEALTHY_UNKNOWN;
	}
	return health_follow(c, &q->query, q->min == MIN_UNSET ? 1 : q->min,
	    command);
}

int
cmd_health(struct ctl *c, int argc, char **argv)
{
	struct strs tags = { 0 };
	struct health_request q = { .query.tags = &tags, .min = MIN_UNSET };
	int64_t wait_ns = 0;
	bool following = false;
	const struct opt opts[] = {
		{ "follow", OPT_FLAG, &following, NULL,
		  "Keep running, and report each service that loses its last "
		  "healthy instance or has one again. A command after -- gets "
		  "each change as JSON on standard input.", NULL },
		{ "min", OPT_UINT, &q.min, "<n>",
		  "Number of healthy instances that the service needs. "
		  "Default: 1.", NULL },
		{ "tag", OPT_LIST, &tags, "<tag>",
		  "Consider only the instances that have every given tag.",
		  NULL },
		{ "wait", OPT_DUR, &wait_ns, "<duration>",
		  "Wait up to this long for enough healthy instances, or "
		  "without a service until nothing is critical.", NULL },
		{ 0 }
	};
	const char *error;
	int first, status;

	first = options(c, opts, argc, argv, &status);
	if (first != -1 && following)
		status = follow(c, &q, argv + first, argc - first, wait_ns);
	else if (first != -1) {
		q.query.service = first < argc ? argv[first] : NULL;
		if ((error = usage_error(c, &q, argc - first, wait_ns)) != NULL)
			fprintf(stderr, "%s\n", error);
		status = error != NULL ? HEALTHY_UNKNOWN : run(c, &q, wait_ns);
	}
	strs_clear(&tags);
	return status;
}
