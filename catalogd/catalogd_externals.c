/*
 * Connects the external checks to the rest of catalogd.
 */
#include <string.h>

#include "catalogd/catalogd_leader.h"
#include "catalogd/external/externals.h"
#include "catalogd/handlers.h"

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

void
catalogd_configure_externals(struct catalogd *c)
{
	static const struct externals_ops	ops = {
		.facts = get_facts, .other_agents = add_other_agents,
		.link = get_link, .write = start_write, .cancel = cancel_write,
		.doubt_leader = doubt_leader
	};
	const struct externals_env		env = {
		.ev = c->ev, .lists = c->lists, .agent = &c->conf,
		.conf = &c->cat, .ops = &ops, .arg = c
	};

	if (c->cat.external_checks && c->externals == NULL)
		c->externals = externals_new(&env);
	else if (!c->cat.external_checks) {
		externals_disable(c->externals);
		externals_free(c->externals);
		c->externals = NULL;
	}
}
