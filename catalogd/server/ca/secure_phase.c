/*
 * Disco.Phase and Disco.SetPhase: the security phase in the replicated log.
 *
 * The leader authorizes a change and commits it.  Every server then moves to
 * the phase of its own log, and the clients learn it from the servers
 * (catalogd/node/phase.c).
 *
 * A cluster that was created with -secure, or by version 0.4, has its phase
 * only in its servers' files at first.  The leader copies it to the log.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/ca/rekey.h"
#include "catalogd/server/ca/secure_phase.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/roster.h"
#include "catalogd/server/store/store_security.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/codec/msgpack.h"
#include "common/model/vault_options.h"
#include "common/pki/secure_phase.h"
#include "common/types/connect.h"
#include "common/types/phase.h"

/* The names of the rows of SECURITY_CLUSTER. */
#define ROW_PHASE	"phase"		/* a phase_row */
#define ROW_SETTINGS	"settings"	/* a secure_state without tokens */

/* The first order of an open cluster, at which one server creates the keys. */
#define FIRST_ORDER	STEP_KEYS

#define PHASE_ROW(F, T)							\
	F(T, UINT, , order, "Order", 0, NULL)				\
	F(T, STR, , founder, "Founder", 0, NULL) /* at FIRST_ORDER */
SCHEMA_DECLARE(phase_row, PHASE_ROW)
SCHEMA_DEFINE(phase_row, PHASE_ROW)

static const char *
phase_name(uint64_t order)
{
	static const char *const names[STEPS_MAX] = {
#define STEP(id, name, text) name,
		STEPS(STEP)
#undef STEP
	};

	return names[order_step(order) % STEPS_MAX];
}

/* ---- reading ---- */

/* Returns the row's index, or 0 and a zeroed row. */
static uint64_t
read_phase(const struct store *s, struct phase_row *row)
{
	return store_security_get(s, SECURITY_CLUSTER, ROW_PHASE,
	    &phase_row_schema, row);
}

static uint64_t
logged_order(const struct store *s)
{
	struct phase_row	row;
	uint64_t		order;

	(void)read_phase(s, &row);
	order = row.order;
	schema_clear(&phase_row_schema, &row);
	return order;
}

/* Returns the order in this server's files, or 0 if it has no keys. */
static uint64_t
own_order(const struct server *srv)
{
	return str_empty(srv->conf.certs.ca_key) ? 0 :
	    order_of(srv->conf.secure.order);
}

/*
 * Returns the order that is in force.  A leader without keys leads an open
 * cluster, whatever the log says, unless a live server is creating the keys.
 */
static uint64_t
current_order(const struct server *srv)
{
	const struct member_row	*founder;
	struct phase_row	 row;
	uint64_t		 order = own_order(srv);

	(void)read_phase(srv->store, &row);
	founder = member_find(srv, str_or(row.founder, ""));
	if (row.order > order && (order != 0 ||
	    (founder != NULL && founder->m.status == MEMBER_ALIVE)))
		order = row.order;
	schema_clear(&phase_row_schema, &row);
	return order;
}

uint64_t
phase_due(const struct server *srv)
{
	struct phase_row	row;
	uint64_t		own = own_order(srv), due = 0;

	if (srv->replica == NULL || !replica_current(srv->replica))
		return 0;
	(void)read_phase(srv->store, &row);
	if (row.order > own && (own != 0 || (row.founder != NULL &&
	    strcasecmp(row.founder, srv->agent.node_name) == 0)))
		due = row.order;
	schema_clear(&phase_row_schema, &row);
	return due;
}

bool
phase_settings(const struct store *s, struct secure_state *state)
{
	(void)store_security_get(s, SECURITY_CLUSTER, ROW_SETTINGS,
	    &secure_state_schema, state);
	state->order = logged_order(s);
	return state->order != 0;
}

enum secure_step
phase_of_backup(const struct store *backup)
{
	return (enum secure_step)order_step(logged_order(backup));
}

static void
phase_get_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct replica_server	s[REPLICA_SERVERS_MAX];
	struct phase_status	a = { .order = current_order(srv) };
	char			addr[ADDR_TEXT_MAX];
	size_t			n;

	(void)req;
	(void)meta;
	n = replica_servers(srv->replica, s, NELEM(s));
	for (size_t i = 0; i < n; i++) {
		membership_address(srv, &s[i], addr, sizeof(addr));
		strs_add(&a.servers, addr);
	}
	rekey_describe(srv, &a);
	reply_schema(r, &phase_status_schema, &a);
	schema_clear(&phase_status_schema, &a);
}

/* ---- writing ---- */

/* Adds a write of the phase, which fails if another one is applied first. */
static void
add_phase(const struct server *srv, const struct phase_row *next,
    struct security_change *c)
{
	struct security_op	*op;
	struct phase_row	 row;

	op = security_change_add(c, SECURITY_CLUSTER, ROW_PHASE,
	    &phase_row_schema, next);
	op->cas = true;
	op->row.index = read_phase(srv->store, &row);
	schema_clear(&phase_row_schema, &row);
}

static void
add_event(uint64_t from, uint64_t to, struct security_change *c)
{
	struct history_row	*event = VEC_ADD(&c->events);

	event->kind = xstrdup(HISTORY_SECURITY);
	event->from = xstrdup(phase_name(from));
	event->to = xstrdup(phase_name(to));
}

/* Every phase but the last one admits callers without a token. */
static bool
judge_phase(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct phase_set	*q = req;

	(void)srv;
	return may(acl, ACL_OPERATOR, MAY_WRITE, "", r) &&
	    (order_step(q->order) == STEP_CLOSED ||
	    may(acl, ACL_ACL, MAY_WRITE, "", r));
}

/*
 * Only the first order of a neighbouring phase can follow, so that no caller
 * can use up the numbers.
 */
static bool
order_follows(uint64_t current, uint64_t order)
{
	unsigned	from = order_step(current), to = order_step(order);

	return to != STEP_OPEN && to <= STEP_CLOSED &&
	    (to == from + 1 || from == to + 1) && order > current &&
	    order == order_next(current, to);
}

static bool
uses_vault(const struct server *srv)
{
	struct ca_tables	t;
	bool			uses;

	store_ca(srv->store, &t);
	uses = srv->conf.ca.enabled && str_equal(t.config != NULL ?
	    t.config->provider : srv->conf.ca.provider, VAULT_PROVIDER);
	schema_clear(&ca_tables_schema, &t);
	return uses;
}

static void
phase_set_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct phase_set	*q = arg;
	struct security_change	 c = { 0 };
	struct phase_row	 row = { .order = q->order };
	uint64_t		 current = current_order(srv);

	if (!order_follows(current, q->order)) {
		reply_error(r, "the cluster cannot reach that security phase "
		    "from its current one (%s, order %llu)",
		    phase_name(current), (unsigned long long)current);
		return;
	}
	if (q->order == FIRST_ORDER && uses_vault(srv)) {
		reply_error(r, VAULT_NOT_SECURE);
		return;
	}
	if (q->order == FIRST_ORDER)
		row.founder = q->node;
	add_phase(srv, &row, &c);
	/* An open cluster can have an old roster, such as that of a backup. */
	if (order_step(q->order) == STEP_KEYS)
		roster_record(srv, q->order == FIRST_ORDER, &c);
	if (order_step(q->order) == STEP_CLOSED && q->rekey)
		rekey_request(srv, q->order, &c);
	add_event(current, q->order, &c);
	schema_copy(&cause_schema, &c.cause, &q->cause);
	history_stamp(srv, &c.cause, r->acl);
	store_entry_security(entry, &c);
	schema_clear(&security_change_schema, &c);
}

static void
phase_set_done(struct server *srv, const void *req, uint64_t index,
    struct reply *r)
{
	const struct phase_set	*q = req;
	struct rbuf		 result;

	(void)srv;
	(void)index;
	rb_init(&result, r->body.p, r->body.len);
	if (mp_get_bool(&result))
		log_info("secure: the cluster is moving to phase %s",
		    phase_name(q->order));
	else
		reply_error(r, "the security phase was changed at the same "
		    "time by another request; try again");
}

ANSWER_METHOD(phase_get)
WRITE_METHOD(phase_set, .judge = judge_phase, .done = phase_set_done)

/* ---- the leader's own entries ---- */

static void
add_settings(const struct server *srv, const char *gossip_key,
    struct security_change *c)
{
	const struct secure_state	*own = &srv->conf.secure;
	struct secure_state		 stored, want = {
		.datacenter = own->datacenter, .primary = own->primary,
		.domain = own->domain, .cluster = own->cluster,
		.encrypt = (char *)(uintptr_t)gossip_key
	};

	(void)store_security_get(srv->store, SECURITY_CLUSTER, ROW_SETTINGS,
	    &secure_state_schema, &stored);
	if (!schema_equal(&secure_state_schema, &stored, &want))
		security_change_add(c, SECURITY_CLUSTER, ROW_SETTINGS,
		    &secure_state_schema, &want);
	schema_clear(&secure_state_schema, &stored);
}

void
phase_record(struct server *srv, const char *gossip_key)
{
	struct security_change	c = { 0 };
	struct phase_row	row = { .order = own_order(srv) };
	struct wbuf		w;
	uint64_t		logged = logged_order(srv->store);

	if (row.order == 0 || !server_established(srv))
		return;
	if (row.order > logged)
		add_phase(srv, &row, &c);
	if (row.order > logged && logged != 0) {
		add_event(logged, row.order, &c);
		xasprintf(&c.cause.by, "server %s", srv->agent.node_name);
		history_stamp(srv, &c.cause, NULL);
	}
	if (gossip_key != NULL)
		add_settings(srv, gossip_key, &c);
	if (c.ops.n > 0 || store_has_legacy_tickets(srv->store)) {
		wb_init(&w, 0);
		store_entry_security(&w, &c);
		server_propose(srv, &w);
		wb_free(&w);
	}
	schema_clear(&security_change_schema, &c);
}

void
phase_changed(struct server *srv)
{
	if (srv->started && srv->env.phase != NULL)
		srv->env.phase(srv->env.arg);
}
