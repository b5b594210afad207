/*
 * Connects the external checks, and those of shared instances, to the rest of
 * catalogd.
 */
#include <string.h>

#include "catalogd/node/leader.h"
#include "catalogd/agent/external/externals.h"
#include "catalogd/node/handlers.h"
#include "catalogd/node/shared_tasks.h"

static void
get_facts(struct externals_facts *facts, void *arg)
{
	struct catalogd *c = arg;

	*facts = (struct externals_facts){
		.token = tokens_get(c->tokens, TOKEN_EXTERNAL),
		.no_leader = leader_is_away(c), .leaving = c->leaving
	};
	if (rights_follow(c->rights, facts->token, &facts->acl, NULL) !=
	    RIGHTS_KNOWN)
		facts->acl = NULL;
}

static void
add_other_agents(struct strs *agents, void *arg)
{
	struct catalogd	*c = arg;
	struct peer	*p;

	RB_FOREACH(p, peers, &c->lan.peers)
		if (p->external_checks && p->status == MEMBER_ALIVE &&
		    strcmp(p->name, c->conf.node_name) != 0)
			strs_add(agents, p->name);
}

static struct ipc *
get_link(enum proc peer, void *arg)
{
	const struct catalogd *c = arg;

	return child_link(c->child, peer);
}

static void *
start_write(const struct txn_request *txn, uint64_t timeout_ms, call_fn *fn,
    void *fn_arg, void *arg)
{
	const struct catalogd *c = arg;

	return route_call("Txn.Apply", &txn_request_schema, txn, timeout_ms, fn,
	    fn_arg, c->route);
}

static void
cancel_write(void *write, void *arg)
{
	const struct catalogd *c = arg;

	route_cancel(write, c->route);
}

static void
doubt_leader(void *arg)
{
	leader_doubt(arg);
}

/* ---- shared instances ---- */

static void
get_shared_facts(struct externals_facts *facts, void *arg)
{
	struct catalogd	*c = arg;

	*facts = (struct externals_facts){
		.token = "", .no_leader = leader_is_away(c),
		.leaving = c->leaving
	};
}

static void
add_other_servers(struct strs *servers, void *arg)
{
	struct catalogd	*c = arg;
	struct peer	*p;

	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		if (p->shared_checks && p->status == MEMBER_ALIVE &&
		    strcmp(p->name, c->conf.node_name) != 0)
			strs_add(servers, p->name);
}

static void *
start_report(const struct txn_request *txn, uint64_t timeout_ms, call_fn *fn,
    void *fn_arg, void *arg)
{
	const struct catalogd	*c = arg;
	struct shared_report	 report;
	void			*call;

	shared_tasks_report(txn, &report);
	call = route_call("Shared.Report", &shared_report_schema, &report,
	    timeout_ms, fn, fn_arg, c->route);
	schema_clear(&shared_report_schema, &report);
	return call;
}

static bool
is_store_current(void *arg)
{
	const struct catalogd *c = arg;

	return server_is_current(c->server);
}

static void
update_tasks(struct tasks *tasks, const struct strs *servers, const char *id,
    void *arg)
{
	const struct catalogd	*c = arg;
	struct shared_tasks	 s = {
		tasks, server_store(c->server), servers, c->conf.node_name
	};

	if (id != NULL)
		shared_tasks_update(&s, id);
	else
		shared_tasks_update_all(&s);
}

void
catalogd_shared_check(const char *id, void *arg)
{
	const struct catalogd *c = arg;

	externals_shared_check(c->shared_checks, id);
}

/* ---- both ---- */

static void
configure(struct catalogd *c, struct externals **e, bool enabled,
    const struct externals_ops *ops)
{
	const struct externals_env env = {
		.ev = c->ev, .lists = c->lists, .agent = &c->conf,
		.conf = &c->cat, .ops = ops, .arg = c
	};

	if (enabled && *e == NULL)
		*e = externals_new(&env);
	else if (!enabled) {
		externals_disable(*e);
		externals_free(*e);
		*e = NULL;
	}
}

void
catalogd_configure_externals(struct catalogd *c)
{
	static const struct externals_ops external = {
		.facts = get_facts, .other_agents = add_other_agents,
		.link = get_link, .write = start_write, .cancel = cancel_write,
		.doubt_leader = doubt_leader
	};
	static const struct externals_ops shared = {
		.facts = get_shared_facts, .other_agents = add_other_servers,
		.link = get_link, .write = start_report, .cancel = cancel_write,
		.doubt_leader = doubt_leader,
		.store_is_current = is_store_current,
		.update_tasks = update_tasks
	};

	configure(c, &c->externals, c->cat.external_checks, &external);
	configure(c, &c->shared_checks,
	    c->cat.shared_registrations && c->server != NULL, &shared);
}
