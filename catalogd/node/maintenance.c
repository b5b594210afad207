/*
 * Reads this node's maintenance requests, applies each through the agent's API,
 * and removes it once the servers have the result.  Only ordinary methods of
 * the catalog are used, so a request is also taken from downgraded servers.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/touch.h"
#include "catalogd/node/maintenance.h"
#include "catalogd/node/maintenance_changes.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/types/kv_session.h"
#include "common/types/maintenance.h"

#define CALL_MS		30000
#define READ_GAP_MS	100	/* Any member of the pool can send events. */
#define WAIT_POLL_MS	250
#define WAIT_SLACK_MS	60000	/* The caller has given up by then. */

enum step {
	STEP_NEW,
	STEP_POSTPONED,		/* The next read makes it new again. */
	STEP_WAITING,		/* It is a wait, and polls the checks. */
	STEP_APPLYING,
	STEP_APPLIED,		/* It waits for anti-entropy. */
	STEP_REMOVED		/* The call that removes it was sent. */
};

struct maint_request {
	TAILQ_ENTRY(maint_request) entry;
	struct catalogd		*catalogd;
	struct health_check	 row;
	const char		*service_id;	/* borrowed; "": the node */
	char			*check_id;	/* of the maintenance */
	struct maintenance_notes notes;
	enum step		 step;
	bool			 obsolete;	/* It must have no effect. */
	bool			 is_wait;
	uint64_t		 began_ms, polled_ms;	/* of a wait */
	bool			 listed;	/* in the latest response */
	struct agent_wait	*wait;
	struct route_call	*removal;
};

struct maint_requests {
	TAILQ_HEAD(, maint_request) list;
	struct route_call	*read;
	uint64_t		 read_at;	/* the earliest next one */
	bool			 wanted;	/* A read is due. */
	bool			 failed;	/* The last one has failed. */
	struct maintenance_changes changes;	/* since that read */
};

static void
request_free(struct maint_request *q)
{
	if (q->wait != NULL)
		agent_api_cancel(q->wait);
	if (q->removal != NULL)
		route_cancel(q->removal, q->catalogd->route);
	TAILQ_REMOVE(&q->catalogd->maint_requests->list, q, entry);
	schema_clear(&health_check_schema, &q->row);
	schema_clear(&maintenance_notes_schema, &q->notes);
	free(q->check_id);
	free(q);
}

/* ---- reading ---- */

static struct maint_request *
request_new(struct catalogd *c, const struct health_check *row)
{
	struct maint_request	*q = xcalloc(1, sizeof(*q));

	q->catalogd = c;
	schema_copy(&health_check_schema, &q->row, row);
	q->service_id = maintenance_wait_target(q->row.check_id);
	if (!(q->is_wait = q->service_id != NULL))
		q->service_id = maintenance_request_target(q->row.check_id);
	q->check_id = maintenance_check_id(q->service_id);
	q->obsolete = !maintenance_notes_parse(row->notes, &q->notes) ||
	    q->notes.lasts_ns < 0 || q->notes.lasts_ns > MAINTENANCE_MAX_NS ||
	    gotime_ns(&q->notes.time) <= 0;
	TAILQ_INSERT_TAIL(&c->maint_requests->list, q, entry);
	return q;
}

/* A request that is already known is not applied twice. */
static void
note_row(struct catalogd *c, const struct health_check *row)
{
	struct maint_requests	*all = c->maint_requests;
	struct maint_request	*q;

	TAILQ_FOREACH(q, &all->list, entry)
		if (str_equal(q->row.check_id, row->check_id) &&
		    str_equal(q->row.notes, row->notes))
			break;
	if (q == NULL)
		q = request_new(c, row);
	q->listed = true;
	q->row.modify_index = row->modify_index;
	if (q->step == STEP_POSTPONED)
		q->step = STEP_NEW;
	else if (q->step == STEP_REMOVED && q->removal == NULL)
		q->step = STEP_APPLIED;
	q->obsolete |= !q->is_wait && maintenance_changes_time(&all->changes,
	    q->service_id) > gotime_ns(&q->notes.time);
}

static void
on_read(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct catalogd			*c = arg;
	struct maint_requests		*all = c->maint_requests;
	struct maint_request		*q, *next;
	struct indexed_health_checks	 rows;
	const struct health_check	*row;

	all->read = NULL;
	catalogd_wake(c);
	all->failed = status != CALL_OK || schema_decode_all(
	    &indexed_health_checks_schema, body, len, &rows, &error) == -1;
	if (all->failed) {
		log_debug("cannot read this node's maintenance requests: %s",
		    str_or(error, "no response"));
		return;
	}
	for (size_t i = 0; i < rows.checks.n; i++) {
		row = &rows.checks.item[i];
		if (str_empty(row->service_id) &&
		    (maintenance_request_target(row->check_id) != NULL ||
		    maintenance_wait_target(row->check_id) != NULL))
			note_row(c, row);
	}
	schema_clear(&indexed_health_checks_schema, &rows);
	TAILQ_FOREACH_SAFE(q, &all->list, entry, next)
		if (q->listed)
			q->listed = false;
		else
			request_free(q);
	if (!all->wanted)
		maintenance_changes_clear(&all->changes);
}

static void
read_requests(struct catalogd *c, uint64_t now)
{
	struct maint_requests	*all = c->maint_requests;
	char			 filter[] = "ServiceID == \"\"";
	struct node_request	 q = {
		.datacenter = c->conf.datacenter, .node = c->conf.node_name,
		.token = agent_token(c->agent, TOKEN_AGENT),
		.require_consistent = true, .filter = filter
	};

	all->wanted = false;
	all->read_at = now + READ_GAP_MS;
	all->read = route_call("Health.NodeChecks", &node_request_schema, &q,
	    CALL_MS, on_read, c, c->route);
}

/* ---- applying ---- */

static void
on_applied(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct maint_request	*q = arg;

	(void)body;
	(void)len;
	q->wait = NULL;
	q->step = status == CALL_OK ? STEP_APPLIED : STEP_POSTPONED;
	if (status != CALL_OK)
		log_warnx("cannot apply %s: %s; will retry", q->row.check_id,
		    str_or(error, "no response"));
	catalogd_wake(q->catalogd);
}

static void
call_agent(struct maint_request *q, const char *method, struct schema *schema,
    const void *request, call_fn *fn, uint64_t now)
{
	const struct agent_caller caller = {
		.acl = acl_new_manager(""), .secret = "", .shown = "",
		.admin = true, .by = q->notes.by
	};
	struct wbuf		 body;

	wb_init(&body, 0);
	schema_encode_lean(schema, request, &body);
	q->wait = agent_api_call(q->catalogd->api, method, body.p, body.len,
	    &caller, now, fn, q);
	wb_free(&body);
	acl_drop(caller.acl);
}

static void
apply(struct maint_request *q, int64_t lasts_ns, uint64_t now)
{
	const struct agent_maintenance m = {
		.service_id = (char *)(uintptr_t)q->service_id,
		.enable = q->notes.enable, .reason = q->notes.reason,
		.lasts = lasts_ns, .requested = true
	};

	q->step = STEP_APPLYING;
	call_agent(q, "Agent.Maintenance", &agent_maintenance_schema, &m,
	    on_applied, now);
}

/* Anti-entropy has left the leader's maintenance check alone until now. */
static void
remove_leaders_check(const struct maint_request *q)
{
	struct agent		*a = q->catalogd->agent;
	struct local_check	*c = agent_check_any(a, q->check_id);

	a->by = q->notes.by;
	if (c == NULL)
		agent_check_stray(a, q->check_id,
		    agent_owner_of_id(a, q->service_id));
	else if (c->deleted)
		agent_check_touch(a, c);
	a->by = NULL;
}

static void
take(struct maint_request *q, uint64_t now)
{
	struct agent	*a = q->catalogd->agent;
	int64_t		 lasts_ns = q->notes.enable ? q->notes.lasts_ns : 0;
	int64_t		 age_ns;

	q->step = STEP_APPLIED;
	if (q->is_wait) {
		q->began_ms = q->polled_ms = now;
		q->step = q->obsolete ? STEP_APPLIED : STEP_WAITING;
		return;
	}
	if (*q->service_id != '\0' &&
	    agent_service_find(a, q->service_id) == NULL) {
		if (agent_containers_awaits(a, q->service_id))
			q->step = STEP_POSTPONED;
		return;
	}
	if (!q->obsolete && q->notes.down && lasts_ns > 0 &&
	    (age_ns = ev_wall_ns() - gotime_ns(&q->notes.time)) > 0) {
		lasts_ns -= age_ns;
		q->obsolete = lasts_ns <= 0;
	}
	if (q->obsolete)
		return;
	if (!q->notes.enable)
		remove_leaders_check(q);
	apply(q, lasts_ns, now);
}

/* ---- waiting for new results ---- */

/* The caller of a wait also reads the catalog, so that must have the result. */
static bool
is_ready(const struct maint_request *q, const struct agent_check_run *run)
{
	const struct local_check *c = agent_check_find(q->catalogd->agent,
	    run->id);

	if (*q->service_id != '\0' && !str_equal(run->service_id, q->service_id))
		return true;
	return c != NULL && (c->in_sync ||
	    maintenance_check_target(run->id) != NULL) &&
	    maintenance_wait_obstacle(run, (int64_t)(q->polled_ms -
	    q->began_ms) * NS_PER_MS) == NULL;
}

static void
on_runs(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct maint_request	*q = arg;
	struct agent_check_runs	 runs;
	bool			 ready = true;

	q->wait = NULL;
	catalogd_wake(q->catalogd);
	if (status != CALL_OK || schema_decode_all(&agent_check_runs_schema,
	    body, len, &runs, &error) == -1)
		return;
	for (size_t i = 0; ready && i < runs.checks.n; i++)
		ready = is_ready(q, &runs.checks.item[i]);
	if (ready)
		q->step = STEP_APPLIED;
	schema_clear(&agent_check_runs_schema, &runs);
}

/* Returns when to call it again, or AGENT_NEVER. */
static uint64_t
poll_checks(struct maint_request *q, uint64_t now)
{
	const struct agent_id	all = { 0 };

	if (q->wait != NULL)
		return AGENT_NEVER;
	if (now - q->began_ms >
	    (uint64_t)(q->notes.lasts_ns / NS_PER_MS) + WAIT_SLACK_MS)
		q->step = STEP_APPLIED;
	else if (now >= q->polled_ms + WAIT_POLL_MS) {
		q->polled_ms = now;
		if (*q->service_id == '\0' ||
		    agent_service_find(q->catalogd->agent, q->service_id) != NULL)
			call_agent(q, "Agent.CheckRuns", &agent_id_schema, &all,
			    on_runs, now);
	}
	return q->step == STEP_WAITING ? q->polled_ms + WAIT_POLL_MS :
	    AGENT_NEVER;
}

/* ---- confirming ---- */

static bool
is_synced(const struct maint_request *q)
{
	const struct local_check *c = agent_check_any(q->catalogd->agent,
	    q->check_id);

	return q->is_wait || c == NULL || (c->in_sync && c->untold.why == NULL);
}

/*
 * A repair corrects the checks that the leader has kept critical.  After a
 * failure, the next full sync finds the request again.
 */
static void
on_removed(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct maint_request	*q = arg;

	(void)body;
	(void)len;
	q->removal = NULL;
	if (status != CALL_OK) {
		log_warnx("cannot confirm %s: %s; will retry", q->row.check_id,
		    str_or(error, "no response"));
		return;
	}
	sync_repair(q->catalogd->sync);
	catalogd_wake(q->catalogd);
}

/* The index protects a newer request that has replaced this one. */
static void
confirm(struct maint_request *q)
{
	struct catalogd		*c = q->catalogd;
	char			 verb[] = "delete-cas";
	struct txn_check	 check = { .verb = verb, .check = q->row };
	struct txn_op		 op = { .check = &check };
	struct txn_request	 txn = {
		.datacenter = c->conf.datacenter, .ops = { &op, 1, true },
		.token = agent_token(c->agent, TOKEN_AGENT)
	};

	q->step = STEP_REMOVED;
	q->removal = route_call("Txn.Apply", &txn_request_schema, &txn, CALL_MS,
	    on_removed, q, c->route);
}

uint64_t
maint_requests_run(struct catalogd *c, uint64_t now)
{
	struct maint_requests	*all = c->maint_requests;
	struct maint_request	*q;
	uint64_t		 at = AGENT_NEVER, next;
	bool			 applying = false, overruling = false;

	if (c->leaving)
		return AGENT_NEVER;
	TAILQ_FOREACH(q, &all->list, entry) {
		if (q->step == STEP_NEW)
			take(q, now);
		if (q->step == STEP_WAITING && (next = poll_checks(q, now)) < at)
			at = next;
		if (q->step == STEP_APPLIED && is_synced(q))
			confirm(q);
		applying |= q->step == STEP_APPLYING;
		overruling |= q->obsolete &&
		    (q->step != STEP_REMOVED || q->removal != NULL);
	}
	if (!overruling)
		maintenance_changes_tidy(&all->changes);
	/* A newer request must not overtake one that waits for the disk. */
	if (!all->wanted || all->read != NULL || applying)
		return at;
	if (now < all->read_at)
		return all->read_at < at ? all->read_at : at;
	read_requests(c, now);
	return at;
}

/* ---- signs of a request ---- */

static void
want_read(struct catalogd *c)
{
	c->maint_requests->wanted = true;
	catalogd_wake(c);
}

void
maint_requests_event(struct catalogd *c, const struct bytes *node)
{
	const char	*own = str_or(c->conf.node_name, "");

	if (node->n > 0 && node->n == strlen(own) &&
	    strncasecmp((const char *)node->p, own, node->n) == 0)
		want_read(c);
}

void
maint_requests_compared(bool found, void *arg)
{
	struct catalogd	*c = arg;

	if (found || c->maint_requests->failed)
		want_read(c);
}

/*
 * A change on this host ends any earlier request that the agent has not seen.
 * The clocks decide which is earlier, but only until the next read.
 */
void
maint_requests_overrule(const char *service_id, void *arg)
{
	struct catalogd	*c = arg;

	maintenance_changes_add(&c->maint_requests->changes, service_id,
	    ev_wall_ns());
	want_read(c);
}

void
maint_requests_start(struct catalogd *c)
{
	c->maint_requests = xcalloc(1, sizeof(*c->maint_requests));
	TAILQ_INIT(&c->maint_requests->list);
	c->maint_requests->wanted = maintenance_changes_open(
	    &c->maint_requests->changes, child_dir(c->child),
	    child_writer(c->child));
}

void
maint_requests_stop(struct catalogd *c)
{
	struct maint_requests	*all = c->maint_requests;
	struct maint_request	*q, *next;

	if (all == NULL)
		return;
	TAILQ_FOREACH_SAFE(q, &all->list, entry, next)
		request_free(q);
	if (all->read != NULL)
		route_cancel(all->read, c->route);
	maintenance_changes_close(&all->changes);
	free(all);
	c->maint_requests = NULL;
}
