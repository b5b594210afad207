/*
 * Disco.Departure, which marks a node as stopped, or records that an operator
 * removes one; see common/types/departure.h.
 */
#include <stdlib.h>
#include <strings.h>

#include "catalogd/server/cluster/member_rules.h"
#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/version_gate.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/key_history.h"
#include "common/base/log.h"
#include "common/codec/msgpack.h"
#include "common/schema/walk.h"
#include "common/types/departure.h"
#include "common/types/names.h"

#define LEVEL_STOPPED	15	/* A leader of 1.2 would remove the node. */
#define ENTRY_CHECKS	32	/* in one log entry */

struct stop {
	struct server		*srv;
	const struct acl	*acl;
	struct health_check_vec	 checks;	/* that become critical */
	struct strs		 sessions;	/* that those do not end */
};

static bool
judge_departure(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct departure	*q = req;

	if (str_equal(q->kind, DEPARTURE_FORCE_LEAVE))
		return may(acl, ACL_OPERATOR, MAY_WRITE, "", r);
	return may_write_node(srv->store, acl, str_or(q->node, ""), r);
}

/* ---- a stop ---- */

static void
add_failed(struct stop *x, const struct health_check *check)
{
	struct health_check	*c = VEC_ADD(&x->checks);

	schema_copy(&health_check_schema, c, check);
	str_set(&c->status, HEALTH_CRITICAL);
	str_set(&c->output, SERF_STOPPED);
}

/*
 * Gossip finds a returning agent before its results arrive.  Until then, those
 * from before the reboot must not bring an instance back.
 */
static bool
add_service_check(const struct node *, const struct health_check *c, void *arg)
{
	if (!str_empty(c->service_id) && !check_is_for_session(c) &&
	    !str_equal(c->status, HEALTH_CRITICAL))
		add_failed(arg, c);
	return true;
}

static bool
add_session(const struct session *s, void *arg)
{
	struct stop	*x = arg;

	if (!strs_has(&s->checks, SERF_HEALTH) &&
	    !strs_has(&s->node_checks, SERF_HEALTH))
		strs_add(&x->sessions, s->id);
	return true;
}

static void
end_session(const struct stop *x, char *id)
{
	char			op[] = "destroy";
	struct session_request	req = { .datacenter = x->srv->agent.datacenter,
				    .op = op, .session.id = id };
	struct wbuf		entry;

	wb_init(&entry, 0);
	key_history_stamp(x->srv, &req.cause, x->acl);
	store_entry_session(&entry, &req);
	server_propose(x->srv, &entry);
	schema_clear(&cause_schema, &req.cause);
	wb_free(&entry);
}

/* Proposes all entries but the last, which it leaves in entry. */
static void
fail_checks(const struct stop *x, const struct node *n, struct wbuf *entry)
{
	struct register_request	req = { .datacenter = x->srv->agent.datacenter,
				    .node = n->node, .address = n->address,
				    .skip_node_update = true };

	history_stamp(x->srv, &req.cause, x->acl);
	for (size_t i = 0; i < x->checks.n; i += ENTRY_CHECKS) {
		const size_t	rest = x->checks.n - i;

		if (i > 0)
			server_propose(x->srv, entry);
		wb_reset(entry);
		req.checks = (struct health_check_vec){ x->checks.item + i,
		    rest < ENTRY_CHECKS ? rest : ENTRY_CHECKS, true };
		store_entry_register(entry, &req);
	}
	schema_clear(&cause_schema, &req.cause);
}

static void
stop_node(struct server *srv, const char *name, struct wbuf *entry,
    struct reply *r)
{
	const struct node	*n = store_node(srv->store, name);
	const struct health_check *health;
	struct stop		 x = { .srv = srv, .acl = r->acl };

	if (!level_reached(srv, LEVEL_STOPPED, r))
		return;
	health = store_check(srv->store, name, SERF_HEALTH);
	if (!srv->conf.acl.enabled || health == NULL ||
	    membership_in_raft(srv, n->id, NULL)) {
		reply_error(r, "node \"%s\" is not a client of a cluster with "
		    "ACLs", name);
		return;
	}
	log_info("member %s: stopped: marking it critical", n->node);
	leader_expect_leave(srv, name);
	add_failed(&x, health);
	store_each_check(srv->store, name, add_service_check, &x);
	store_each_session(srv->store, name, add_session, &x);
	fail_checks(&x, n, entry);
	for (size_t i = 0; i < x.sessions.n; i++)
		end_session(&x, x.sessions.item[i]);
	value_clear(K_LIST, &health_check_schema, &x.checks);
	strs_clear(&x.sessions);
}

/* ---- a removal ---- */

struct leave_search {
	const char	*node;
	bool		 left, requested;	/* since it was last alive */
};

static bool
follow_leaves(const struct history_row *row, void *arg)
{
	struct leave_search	*x = arg;

	if (strcasecmp(str_or(row->node, ""), x->node) != 0)
		return true;
	if (str_equal(row->kind, HISTORY_REMOVAL))
		x->requested = true;
	else if (str_equal(row->kind, HISTORY_MEMBER)) {
		x->left = str_equal(row->to, "left");
		x->requested &= !str_equal(row->to, "alive");
	}
	return true;
}

/*
 * Returns true if the node has left, and no operator has accepted that yet.  Only
 * the history knows such a node after a restart of the servers.
 */
static bool
has_left_unasked(const struct server *srv, const char *node)
{
	struct leave_search	x = { .node = node };

	store_each_history(srv->store, follow_leaves, &x);
	return x.left && !x.requested;
}

/* Gossip removes any other node, which may still refute a forced leave. */
static void
note_removal(struct server *srv, const struct departure *q, struct reply *r)
{
	const struct member_row	*member = member_find(srv, q->node);
	const struct node	*n = store_node(srv->store, q->node);
	const bool		 stopped = member_is_stopped(srv, q->node);
	const bool		 left = n == NULL && has_left_unasked(srv, q->node);
	char			 kind[] = HISTORY_REMOVAL, to[] = "requested";
	struct history_row	 row = { .kind = kind, .to = to, .why = q->kind };

	if (n != NULL && (member != NULL || stopped)) {
		row.node = n->node;
		row.address = n->address;
	} else if (member != NULL) {
		row.node = member->m.name;
		row.address = member->m.addr;
	} else if (left)
		row.node = q->node;
	if (row.node != NULL) {
		row.by = history_author(srv, r->acl, q->by);
		history_add_row(srv, &row);
		free(row.by);
	}
	if (stopped)
		leader_deregister_node(srv, q->node, "left");
	mp_bool(&r->body, stopped || left);
}

static void
departure_write(struct server *srv, void *req, struct wbuf *entry,
    struct reply *r)
{
	const struct departure	*q = req;

	if (str_empty(q->node))
		reply_error(r, "missing node name");
	else if (str_equal(q->kind, DEPARTURE_STOP))
		stop_node(srv, q->node, entry, r);
	else if (str_equal(q->kind, DEPARTURE_LEAVE) ||
	    str_equal(q->kind, DEPARTURE_FORCE_LEAVE))
		note_removal(srv, q, r);
	else
		reply_error(r, "unknown kind of departure");
}

WRITE_METHOD(departure, .judge = judge_departure)
