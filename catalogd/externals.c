/*
 * The calls, messages and timers of external checks; see externals.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/external/row.h"
#include "catalogd/external/tasks.h"
#include "catalogd/externals.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"

#define TICK_MS		1000	/* members and permissions are polled */
#define BATCH_MS	100	/* results are collected for this time */
#define WAIT_MS		30000	/* of a blocking query */
#define CALL_MS		15000	/* for a response, beyond any wait */
/* An agent gives up its share when its queries have failed for this time. */
#define GRACE_MS	10000
/*
 * Each response has the whole list.  The pause between two queries grows with
 * its size, which bounds the load at 1 MB per second, list and agent.
 */
#define PAUSE_MS	1000
#define BYTES_PER_MS	1000

/* A blocking query that is repeated. */
struct watch {
	struct externals	*owner;
	struct route_call	*call;
	char			*error;		/* NULL: the last call worked */
	uint64_t		 failed_ms;	/* since when calls fail */
	uint64_t		 index;
	uint64_t		 next_ms;	/* no call before this time */
	bool			 loaded;
};

struct externals {
	struct catalogd			*catalogd;
	struct tasks			*tasks;
	struct ev_timer			*timer;
	uint64_t			 timer_ms;	/* when it is due */
	uint64_t			 tick_ms;	/* of the next poll */
	struct watch			 node_watch, check_watch;
	struct indexed_nodes		 nodes;
	struct indexed_health_checks	 checks;
	struct strs			 agents;	/* with this one */
	const struct acl		*acl;		/* NULL: not known */
	uint64_t			 token_hash;
	struct tasks_report		 report;
	struct route_call		*write;
	char				*write_error;	/* of the last call */
	bool				 changed;	/* assign them again */
	bool				 offered;	/* the tag is set */
};

static void
run_within(struct externals *e, uint64_t ms)
{
	uint64_t at_ms = ev_now(e->catalogd->ev) + ms;

	if (ev_timer_pending(e->timer) && e->timer_ms <= at_ms)
		return;
	e->timer_ms = at_ms;
	ev_timer_set(e->timer, ms);
}

static char *
token(const struct externals *e)
{
	return (char *)(uintptr_t)tokens_get(e->catalogd->tokens,
	    TOKEN_EXTERNAL);
}

/* ---- checkd and gossipd ---- */

static struct ipc *
link_to(const struct externals *e, enum proc peer)
{
	return child_link(e->catalogd->child, peer);
}

static void
start_check(const struct msg_check *m, void *arg)
{
	ipc_send_schema(link_to(arg, PROC_CHECKD), IMSG_EXTERNAL_SET, 0,
	    &msg_check_schema, m);
}

static void
stop_check(const char *id, void *arg)
{
	ipc_send(link_to(arg, PROC_CHECKD), IMSG_EXTERNAL_STOP, 0, id,
	    strlen(id), -1);
}

static void
send_offer(const struct externals *e)
{
	uint8_t offer = e->offered;

	ipc_send(link_to(e, PROC_GOSSIPD), IMSG_EXTERNAL_TAG, 0, &offer, 1,
	    -1);
}

static void
set_offer(struct externals *e, bool offer)
{
	if (offer == e->offered)
		return;
	log_info("external checks: this agent %s", offer ? "takes a share" :
	    "leaves its share to the others");
	e->offered = offer;
	send_offer(e);
}

void
externals_link(struct externals *e, enum proc peer)
{
	if (e != NULL && peer == PROC_CHECKD)
		tasks_restart(e->tasks);
	else if (e != NULL && peer == PROC_GOSSIPD)
		send_offer(e);
}

void
externals_result(struct externals *e, const struct imsg *m)
{
	struct msg_result r;

	if (e == NULL || !imsg_read(m, &msg_result_schema, &r))
		return;
	tasks_result(e->tasks, &r, ev_now(e->catalogd->ev));
	schema_clear(&msg_result_schema, &r);
	run_within(e, BATCH_MS);
}

/* ---- the catalog ---- */

/* Returns the error of a call, or NULL and its response in obj. */
static const char *
decode(enum call_status status, const char *error, const uint8_t *body,
    size_t len, struct schema *schema, void *obj)
{
	struct rbuf r;

	if (status != CALL_OK)
		return str_or(error, "no response");
	rb_init(&r, body, len);
	return schema_decode(schema, &r, obj) == -1 ?
	    "the response is malformed" : NULL;
}

static void
watch_failed(struct watch *w, const char *error)
{
	w->call = NULL;
	if (w->error == NULL)
		w->failed_ms = ev_now(w->owner->catalogd->ev);
	str_set(&w->error, error);
	w->index = 0;
}

static void
watch_loaded(struct watch *w, uint64_t index, size_t bytes)
{
	w->call = NULL;
	str_set(&w->error, NULL);
	w->index = index;
	w->next_ms = ev_now(w->owner->catalogd->ev) +
	    (bytes / BYTES_PER_MS > PAUSE_MS ? bytes / BYTES_PER_MS : PAUSE_MS);
	w->loaded = true;
	w->owner->changed = true;
	run_within(w->owner, 0);
}

static void
watch_reset(struct watch *w)
{
	if (w->call != NULL)
		route_cancel(w->call, w->owner->catalogd->route);
	free(w->error);
	*w = (struct watch){ .owner = w->owner };
}

static void
on_nodes(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct externals	*e = arg;
	struct indexed_nodes	 list = { 0 };

	error = decode(status, error, body, len, &indexed_nodes_schema, &list);
	if (error != NULL) {
		watch_failed(&e->node_watch, error);
		return;
	}
	schema_clear(&indexed_nodes_schema, &e->nodes);
	e->nodes = list;
	watch_loaded(&e->node_watch, list.index, len);
}

static void
on_checks(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct externals		*e = arg;
	struct indexed_health_checks	 list = { 0 };

	error = decode(status, error, body, len, &indexed_health_checks_schema,
	    &list);
	if (error != NULL) {
		watch_failed(&e->check_watch, error);
		return;
	}
	schema_clear(&indexed_health_checks_schema, &e->checks);
	e->checks = list;
	watch_loaded(&e->check_watch, list.index, len);
}

/* The queries go to the leader, so they fail whenever writes would. */
static void
query_catalog(struct externals *e, uint64_t now)
{
	struct catalogd		*c = e->catalogd;
	char			 key[] = EXTERNAL_NODE_META, yes[] = "true";
	char			 any[] = "any";
	struct str_pair		 external = { key, yes };
	struct dc_request	 nodes = {
		.datacenter = c->conf.datacenter, .token = token(e),
		.node_meta_filters = { &external, 1, true },
		.min_query_index = e->node_watch.index,
		.max_query_time = WAIT_MS * NS_PER_MS
	};
	struct checks_request	 checks = {
		.datacenter = c->conf.datacenter, .token = token(e),
		.node_meta_filters = { &external, 1, true }, .state = any,
		.min_query_index = e->check_watch.index,
		.max_query_time = WAIT_MS * NS_PER_MS
	};

	if (e->node_watch.call == NULL && now >= e->node_watch.next_ms)
		e->node_watch.call = route_call("Catalog.ListNodes",
		    &dc_request_schema, &nodes, WAIT_MS + CALL_MS, on_nodes, e,
		    c->route);
	if (e->check_watch.call == NULL && now >= e->check_watch.next_ms)
		e->check_watch.call = route_call("Health.ChecksInState",
		    &checks_request_schema, &checks, WAIT_MS + CALL_MS,
		    on_checks, e, c->route);
}

static void
on_written(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct externals	*e = arg;
	struct txn_response	 response = { 0 };

	e->write = NULL;
	error = decode(status, error, body, len, &txn_response_schema,
	    &response);
	str_set(&e->write_error, error);
	tasks_written(e->tasks, error == NULL ? &response : NULL,
	    ev_now(e->catalogd->ev));
	schema_clear(&txn_response_schema, &response);
	if (error == NULL)
		run_within(e, 0);
}

static void
write_results(struct externals *e, uint64_t now)
{
	struct txn_request txn = { 0 };

	if (e->write != NULL)
		return;
	if (!tasks_next_txn(e->tasks, &txn, now)) {
		str_set(&e->write_error, NULL);
		return;
	}
	txn.datacenter = xstrdup(e->catalogd->conf.datacenter);
	txn.token = xstrdup(token(e));
	xasprintf(&txn.cause.by, "external checks on %s",
	    e->catalogd->conf.node_name);
	e->write = route_call("Txn.Apply", &txn_request_schema, &txn, CALL_MS,
	    on_written, e, e->catalogd->route);
	schema_clear(&txn_request_schema, &txn);
}

/* ---- the share ---- */

static void
poll_members(struct externals *e)
{
	struct catalogd	*c = e->catalogd;
	struct strs	 agents = { 0 };
	struct peer	*p;

	strs_add(&agents, c->conf.node_name);
	RB_FOREACH(p, peers, &c->peers)
		if (p->external_checks && p->status == MEMBER_ALIVE &&
		    strcmp(p->name, c->conf.node_name) != 0)
			strs_add(&agents, p->name);
	e->changed |= !strs_equal(&agents, &e->agents);
	strs_clear(&e->agents);
	e->agents = agents;
}

/* The lists depend on the token, so they are loaded again if it changes. */
static void
poll_token(struct externals *e)
{
	const struct acl	*acl = NULL;
	uint64_t		 hash;

	hash = hash_bytes(token(e), strlen(token(e)), 0);
	if (rights_follow(e->catalogd->rights, token(e), &acl, NULL) !=
	    RIGHTS_KNOWN)
		acl = NULL;
	if (hash == e->token_hash && (acl == NULL || e->acl == NULL ?
	    acl == e->acl : acl_equal(acl, e->acl)))
		return;
	acl_drop(e->acl);
	e->acl = acl != NULL ? acl_hold(acl) : NULL;
	e->token_hash = hash;
	watch_reset(&e->node_watch);
	watch_reset(&e->check_watch);
}

/* A check that is hidden from its agent would be run by none. */
static bool
sees_all(const struct acl *acl)
{
	return acl_reads_prefix(acl, ACL_NODE, "") &&
	    acl_reads_prefix(acl, ACL_SERVICE, "");
}

/* Returns the error of a query that has failed for too long, or NULL. */
static const char *
lasting_error(const struct externals *e, uint64_t now)
{
	const struct watch	*watches[] = {
		&e->node_watch, &e->check_watch
	};
	size_t			 i;

	for (i = 0; i < NELEM(watches); i++)
		if (watches[i]->error != NULL &&
		    now - watches[i]->failed_ms >= GRACE_MS)
			return watches[i]->error;
	return NULL;
}

static void
withdraw(struct externals *e)
{
	set_offer(e, false);
	tasks_stop_all(e->tasks);
	memset(&e->report, 0, sizeof(e->report));
	e->changed = true;
}

static void
review_share(struct externals *e, uint64_t now)
{
	if (e->acl == NULL || !sees_all(e->acl) ||
	    lasting_error(e, now) != NULL || e->catalogd->leaving ||
	    link_to(e, PROC_CHECKD) == NULL) {
		withdraw(e);
		return;
	}
	if (!e->changed || !e->node_watch.loaded || !e->check_watch.loaded)
		return;
	e->changed = false;
	tasks_assign(e->tasks, &e->nodes.nodes, &e->checks.checks, &e->agents,
	    e->acl, &e->report);
	set_offer(e, e->report.permitted > 0 || e->report.denied.count == 0);
}

/* ---- conditions ---- */

static void
report_problem(enum condition_kind kind, const char *what,
    const struct tasks_problem *p)
{
	if (p->count == 0)
		condition_clear(kind, "");
	else
		condition_set(kind, "", "%s %zu of the checks, such as %s.",
		    what, p->count, p->example);
}

static void
report_conditions(const struct externals *e, uint64_t now)
{
	const char		*error = lasting_error(e, now);
	struct tasks_problem	 refused;

	if (error != NULL)
		condition_set(CONDITION_EXTERNAL_CHECKS_IDLE, "",
		    "It cannot read the catalog: %s.", error);
	else if (e->acl != NULL && !sees_all(e->acl))
		condition_set(CONDITION_EXTERNAL_CHECKS_IDLE, "",
		    "Its token may not read all nodes and services.");
	else
		condition_clear(CONDITION_EXTERNAL_CHECKS_IDLE, "");
	report_problem(CONDITION_EXTERNAL_CHECKS_DENIED,
	    "The token may not write", &e->report.denied);
	report_problem(CONDITION_EXTERNAL_CHECKS_UNSUPPORTED,
	    "This agent ignores", &e->report.unsupported);
	tasks_refused(e->tasks, &refused);
	if (e->write_error != NULL)
		condition_set(CONDITION_EXTERNAL_CHECKS_UNSYNCED, "",
		    "The last transaction failed: %s.", e->write_error);
	else
		report_problem(CONDITION_EXTERNAL_CHECKS_UNSYNCED,
		    "The servers refuse the results of", &refused);
}

static void
clear_conditions(void)
{
	condition_clear(CONDITION_EXTERNAL_CHECKS_IDLE, "");
	condition_clear(CONDITION_EXTERNAL_CHECKS_DENIED, "");
	condition_clear(CONDITION_EXTERNAL_CHECKS_UNSUPPORTED, "");
	condition_clear(CONDITION_EXTERNAL_CHECKS_UNSYNCED, "");
}

/* ---- the loop ---- */

/* A call that has failed is repeated at the next tick. */
static void
on_timer(void *arg)
{
	struct externals	*e = arg;
	uint64_t		 now = ev_now(e->catalogd->ev);
	bool			 tick = now >= e->tick_ms;

	if (tick) {
		e->tick_ms = now + TICK_MS;
		poll_members(e);
		poll_token(e);
		query_catalog(e, now);
	}
	review_share(e, now);
	if (tick || e->write_error == NULL)
		write_results(e, now);
	if (tick)
		report_conditions(e, now);
	run_within(e, e->tick_ms - now);
}

static struct externals *
externals_new(struct catalogd *c)
{
	struct externals	*e = xcalloc(1, sizeof(*e));
	const struct tasks_env	 env = {
		.start = start_check, .stop = stop_check, .arg = e,
		.node = c->conf.node_name, .conf = &c->cat
	};

	e->catalogd = c;
	e->node_watch.owner = e->check_watch.owner = e;
	e->tasks = tasks_new(&env);
	e->timer = ev_timer_new(c->ev, on_timer, e);
	run_within(e, 0);
	return e;
}

void
externals_free(struct externals *e)
{
	if (e == NULL)
		return;
	watch_reset(&e->node_watch);
	watch_reset(&e->check_watch);
	if (e->write != NULL)
		route_cancel(e->write, e->catalogd->route);
	tasks_free(e->tasks);
	ev_timer_free(e->timer);
	schema_clear(&indexed_nodes_schema, &e->nodes);
	schema_clear(&indexed_health_checks_schema, &e->checks);
	strs_clear(&e->agents);
	acl_drop(e->acl);
	free(e->write_error);
	free(e);
}

void
externals_configure(struct catalogd *c)
{
	if (c->cat.external_checks && c->externals == NULL)
		c->externals = externals_new(c);
	else if (!c->cat.external_checks && c->externals != NULL) {
		withdraw(c->externals);
		clear_conditions();
		externals_free(c->externals);
		c->externals = NULL;
	}
}
