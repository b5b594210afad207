/*
 * Concurrent writes to the catalog, with ACLs.  Each write that is granted must
 * be permitted in the state to which it is applied.  A model of the permissions
 * decides that, and shares no code with the server.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

#define ROUNDS		2000
#define REPEATS		8
#define AT_ONCE		8
#define NODES		2
#define NODE_IDS	2
#define IDS		3	/* of services, and of checks */
#define NAMES		2	/* of services */
#define NONE		(-1)	/* no row; for a check's service, the node */

/* ---- the tokens ---- */

/* The bits of a token's number.  Bits 0 and 1 are the two services. */
#define MAY_NODE(i)	(4 << (i))
#define MANAGER		16
#define TOKENS		17

static struct {
	char			 name[8], rules[160];
	struct acl_link		 link;
	struct acl_token	 token;
	struct acl_policy	 policy;
} holders[TOKENS];

static void
make_tokens(void)
{
	for (int i = 0; i < TOKENS; i++) {
		char	*id = i == MANAGER ? S(ACL_POLICY_MANAGEMENT) :
			    holders[i].name;

		(void)snprintf(holders[i].name, sizeof(holders[i].name), "t%c",
		    'a' + i);
		(void)snprintf(holders[i].rules, sizeof(holders[i].rules),
		    "service \"a\" { policy = \"%s\" } "
		    "service \"b\" { policy = \"%s\" } "
		    "node \"n0\" { policy = \"%s\" } "
		    "node \"n1\" { policy = \"%s\" }",
		    i & 1 ? "write" : "read", i & 2 ? "write" : "read",
		    i & MAY_NODE(0) ? "write" : "read",
		    i & MAY_NODE(1) ? "write" : "read");
		holders[i].link.id = id;
		holders[i].token = (struct acl_token){
		    .accessor = holders[i].name, .secret = holders[i].name,
		    .policies = { &holders[i].link, 1, true } };
		holders[i].policy = (struct acl_policy){ .id = id, .name = id,
		    .rules = holders[i].rules };
	}
}

static const struct acl_token *
token_of(const char *secret, void *arg)
{
	(void)arg;
	return *secret == 't' ? &holders[secret[1] - 'a'].token : NULL;
}

static const struct acl_policy *
policy_of(const char *id, void *arg)
{
	(void)arg;
	return &holders[*id == 't' ? id[1] - 'a' : MANAGER].policy;
}

static uint64_t
never_changed(void *arg)
{
	(void)arg;
	return 0;
}

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return ev_wall_ns();
}

/* ---- the model ---- */

/* A mark identifies the write that a row comes from.  It is 0 without a row. */
struct rows {
	int	mark, id;	/* of the node itself; the ID can be 0 */
	struct { int mark, name; }	service[IDS];
	struct { int mark, service; }	check[IDS];
};

struct catalog {
	struct rows	node[NODES];
};

enum verb { PUT, DROP_SERVICE, DROP_CHECK, DROP_NODE };

struct write {
	enum verb	 verb;
	int		 token, mark;
	int		 node, id;
	int		 service, name;		/* The service can be NONE. */
	int		 check, of;		/* and so can these */
	bool		 updates_node;		/* even if it exists */
	bool		 upper;			/* the case of the IDs */
};

static bool
has(const struct write *w, int bits)
{
	return w->token == MANAGER || (w->token & bits) != 0;
}

/* Returns the bit of the permission that a check of this service needs. */
static int
owner(const struct rows *m, const struct write *w, int service)
{
	return service == NONE ? MAY_NODE(w->node) :
	    1 << m->service[service].name;
}

static bool
may_remove_check(const struct rows *m, const struct write *w)
{
	return m->check[w->check].mark == 0 ||
	    has(w, MAY_NODE(w->node) | owner(m, w, m->check[w->check].service));
}

/* Another node that has the ID is removed. */
static bool
model_put_node(struct catalog *all, const struct write *w)
{
	for (int i = 0; i < NODES; i++) {
		if (i == w->node || w->id == 0 || all->node[i].id != w->id)
			continue;
		if (!has(w, MAY_NODE(i)))
			return false;
		memset(&all->node[i], 0, sizeof(all->node[i]));
	}
	all->node[w->node].mark = w->mark;
	all->node[w->node].id = w->id;
	return has(w, MAY_NODE(w->node));
}

static bool
model_put(struct catalog *all, const struct write *w)
{
	struct rows	*m = &all->node[w->node];

	if (((m->mark == 0 || w->updates_node) && !model_put_node(all, w)) ||
	    (w->check != NONE && !may_remove_check(m, w)))
		return false;
	if (w->service != NONE) {
		if (!has(w, 1 << w->name) ||
		    (m->service[w->service].mark != 0 &&
		    !has(w, owner(m, w, w->service))))
			return false;
		m->service[w->service].mark = w->mark;
		m->service[w->service].name = w->name;
	}
	if (w->check == NONE)
		return true;
	m->check[w->check].mark = w->mark;
	m->check[w->check].service = w->of;
	return (w->of == NONE || m->service[w->of].mark != 0) &&
	    has(w, owner(m, w, w->of));
}

/* Applies a write.  Returns false if it is not permitted in that state. */
static bool
model_apply(struct catalog *all, const struct write *w)
{
	struct rows	*m = &all->node[w->node];
	bool		 allowed = has(w, MAY_NODE(w->node));

	switch (w->verb) {
	case PUT:
		return model_put(all, w);
	case DROP_SERVICE:
		allowed |= m->service[w->service].mark == 0 ||
		    has(w, owner(m, w, w->service));
		memset(&m->service[w->service], 0, sizeof(m->service[0]));
		for (int i = 0; i < IDS; i++)
			if (m->check[i].service == w->service)
				memset(&m->check[i], 0, sizeof(m->check[0]));
		break;
	case DROP_CHECK:
		allowed = may_remove_check(m, w);
		memset(&m->check[w->check], 0, sizeof(m->check[0]));
		break;
	case DROP_NODE:
		memset(m, 0, sizeof(*m));
	}
	return allowed;
}

/* ---- the server ---- */

static struct world	 world;
static struct tokens	*tokens;
static struct rights	*rights;
static struct catalog	 model;
static size_t		 nsent, nanswered, ngranted;

static const char *const node_names[NODES] = { "n0", "n1" };
static const char *const node_ids[1 + NODE_IDS] = { NULL,
	"10000000-0000-4000-8000-000000000000",
	"20000000-0000-4000-8000-000000000000"
};

/* The first ID is also a service's name, so that a request can omit it. */
static char *
service_id(int i, bool upper)
{
	static const char *const ids[2][IDS] = {
		{ "a", "s1", "s2" }, { "A", "S1", "S2" }
	};

	return i == NONE ? NULL : S(ids[upper][i]);
}

static char *
check_id(int i, bool upper)
{
	static const char *const ids[2][IDS] = {
		{ "c0", "c1", "s2" }, { "C0", "C1", "S2" }
	};

	return S(ids[upper][i]);
}

static void
setup(const char *dir)
{
	const struct rights_ops	ops = { .token = token_of, .policy = policy_of,
				    .changed = never_changed,
				    .wall_ns = wall_ns };
	const struct conf_acl	conf = { .enabled = true };

	make_tokens();
	world_init(&world, dir);
	world_start(&world);
	tokens = tokens_new("");
	rights = rights_new(world.ev, &ops, tokens);
	rights_configure(rights, &world.agent, &conf);
	server_set_rights(world.srv, rights);
	memset(&model, 0, sizeof(model));
	nsent = nanswered = ngranted = 0;
}

static void
teardown(void)
{
	server_set_rights(world.srv, NULL);
	world_clear(&world);
	rights_free(rights);
	tokens_free(tokens);
}

/* The leader responds to a write when it applies it. */
static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	const struct write	*w = arg;

	(void)error;
	(void)body;
	(void)len;
	nanswered++;
	ngranted += status == CALL_OK;
	if (status == CALL_OK && !model_apply(&model, w))
		ck_abort_msg("write %d is not permitted", w->mark);
	ev_stop(world.ev);
}

static void
send_write(struct write *w, const char *method, struct schema *s,
    const void *request)
{
	const struct msg_call	head = { .method = S(method) };
	struct wbuf		body;

	wb_init(&body, 0);
	schema_encode(s, request, &body);
	(void)server_call(world.srv, &head, body.p, body.len, on_answer, w);
	wb_free(&body);
}

static void
begin_put(struct write *w)
{
	char			 mark[16];
	struct node_service	 s = { .service = S(w->name == 0 ? "a" : "b"),
				    .port = w->mark };
	struct health_check	 c = { .notes = mark, .status = S("passing"),
				    .service_id = service_id(w->of, w->upper) };
	struct register_request	 r = { .datacenter = DC, .address = mark,
				    .node = S(node_names[w->node]),
				    .id = S(node_ids[w->id]),
				    .skip_node_update = !w->updates_node,
				    .token = holders[w->token].name };

	(void)snprintf(mark, sizeof(mark), "%d", w->mark);
	if (w->service != NONE) {
		if (w->service != 0 || w->name != 0)
			s.id = service_id(w->service, w->upper);
		r.service = &s;
	}
	if (w->check != NONE) {
		*(w->upper ? &c.check_id : &c.name) =
		    check_id(w->check, w->upper);
		r.check = &c;
	}
	send_write(w, "Catalog.Register", &register_request_schema, &r);
}

static void
begin_write(struct write *w)
{
	struct deregister_request r = { .datacenter = DC,
	    .node = S(node_names[w->node]), .token = holders[w->token].name };

	w->mark = (int)++nsent;
	if (w->verb == PUT) {
		begin_put(w);
		return;
	}
	if (w->verb == DROP_SERVICE)
		r.service_id = service_id(w->service, w->upper);
	if (w->verb == DROP_CHECK)
		r.check_id = check_id(w->check, w->upper);
	send_write(w, "Catalog.Deregister", &deregister_request_schema, &r);
}

static struct rows
read_rows(const char *node)
{
	const struct store		*store = world.srv->store;
	const struct node_service	*s;
	const struct health_check	*c;
	const struct node		*n = store_node(store, node);
	struct rows			 m = { 0 };

	if (n == NULL)
		return m;
	m.mark = (int)strtol(n->address, NULL, 10);
	m.id = str_empty(n->id) ? 0 : n->id[0] - '0';
	for (int i = 0; i < IDS; i++) {
		s = store_service(store, node, service_id(i, false));
		if (s != NULL) {
			m.service[i].mark = (int)s->port;
			m.service[i].name = s->service[0] - 'a';
		}
		if ((c = store_check(store, node, check_id(i, false))) == NULL)
			continue;
		m.check[i].mark = (int)strtol(c->notes, NULL, 10);
		m.check[i].service = str_empty(c->service_id) ? NONE :
		    c->service_id[1] == '\0' ? 0 : c->service_id[1] - '0';
	}
	return m;
}

/* ---- the tests ---- */

/* Mostly the services' tokens write the rows of one node. */
static struct write
random_row_write(struct rng *rng)
{
	static const enum verb	verbs[] = { PUT, PUT, PUT, PUT, PUT, PUT, PUT,
				    PUT, PUT, PUT, PUT, PUT, DROP_SERVICE,
				    DROP_SERVICE, DROP_SERVICE, DROP_CHECK,
				    DROP_CHECK, DROP_CHECK, DROP_NODE };
	static const int	who[] = { 1, 1, 1, 2, 2, 2, 3, 3, 4, 5, 7,
				    MANAGER };
	struct write		w = { 0 };

	w.verb = verbs[rng_below(rng, NELEM(verbs))];
	w.token = who[rng_below(rng, NELEM(who))];
	w.name = w.token < 3 ? w.token - 1 : (int)rng_below(rng, NAMES);
	w.of = w.service = (int)rng_below(rng, IDS);
	w.check = (int)rng_below(rng, IDS);
	w.upper = rng_below(rng, 4) == 0;
	if (w.verb != PUT)
		return w;
	w.updates_node = rng_below(rng, 12) == 0;
	if (rng_below(rng, 4) == 0)
		w.of = (int)rng_below(rng, IDS + 1) - 1;
	if (rng_below(rng, 3) == 0)
		w.check = NONE;
	else if (rng_below(rng, 3) == 0)
		w.service = NONE;
	return w;
}

/* Each node's token competes with the other's for the node IDs. */
static struct write
random_node_write(struct rng *rng)
{
	struct write	w = { .check = NONE, .of = NONE };

	w.verb = rng_below(rng, 5) == 0 ? DROP_NODE : PUT;
	w.node = (int)rng_below(rng, NODES);
	w.token = rng_below(rng, 12) == 0 ? MANAGER : 3 | MAY_NODE(w.node);
	w.id = (int)rng_below(rng, 1 + NODE_IDS);
	w.updates_node = rng_below(rng, 3) != 0;
	w.service = w.updates_node && rng_below(rng, 2) == 0 ? NONE : 1;
	w.name = (int)rng_below(rng, NAMES);
	return w;
}

static void
assert_catalog_matches(int round)
{
	struct rows	stored;

	for (int i = 0; i < NODES; i++) {
		stored = read_rows(node_names[i]);
		if (memcmp(&stored, &model.node[i], sizeof(stored)) != 0)
			ck_abort_msg("round %d has another result", round);
	}
}

static void
run_rounds(struct write (*random_write)(struct rng *))
{
	struct write	 writes[AT_ONCE];
	struct rng	 rng;

	setup("");
	rng_seed(&rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	for (int round = 0; round < ROUNDS; round++) {
		for (int i = 0; i < AT_ONCE; i++) {
			writes[i] = random_write(&rng);
			begin_write(&writes[i]);
			if (rng_below(&rng, 4) == 0)
				(void)unit_loop(world.ev, 0);
		}
		world_until(&world, &nanswered, nsent);
		assert_catalog_matches(round);
	}
	ck_assert_uint_gt(ngranted, nsent / 5);
	ck_assert_uint_lt(ngranted, nsent - nsent / 10);
	teardown();
}

START_TEST(a_write_to_rows_is_permitted_when_it_is_applied)
{
	run_rounds(random_row_write);
}
END_TEST

START_TEST(a_write_to_nodes_is_permitted_when_it_is_applied)
{
	run_rounds(random_node_write);
}
END_TEST

#define ROWS(t, s, n, c, o)	{ .token = (t), .service = (s), .name = (n), \
				    .check = (c), .of = (o) }
#define HOST(t, n, i)		{ .token = (t), .node = (n), .id = (i), \
				    .updates_node = true, .service = NONE, \
				    .check = NONE }

/*
 * One token gives a row an owner, and another owner in the next commit.  The
 * third write comes in between, when the store shows the first owner.
 */
static const struct write interludes[][3] = {
	{ ROWS(3, 1, 0, NONE, NONE), ROWS(3, 1, 1, NONE, NONE),
	    { .verb = DROP_SERVICE, .token = 1, .service = 1 } },
	{ ROWS(3, 1, 0, NONE, NONE), ROWS(3, 1, 1, NONE, NONE),
	    ROWS(1, NONE, 0, 0, 1) },
	{ ROWS(MANAGER, 1, 0, 0, 1), ROWS(MANAGER, 1, 1, NONE, NONE),
	    { .verb = DROP_CHECK, .token = 1 } },
	{ ROWS(MANAGER, 1, 0, 0, 1), ROWS(MANAGER, 2, 1, 0, 2),
	    { .verb = DROP_CHECK, .token = 1 } },
	{ HOST(MAY_NODE(0), 0, 0), HOST(MAY_NODE(0), 0, 1),
	    HOST(MAY_NODE(1), 1, 1) }
};

static void
write_and_wait(struct write w)
{
	begin_write(&w);
	world_until(&world, &nanswered, nsent);
}

/* A log in memory applies all entries at once, so this one is on disk. */
START_TEST(a_write_between_two_commits_waits_for_the_second)
{
	struct write	w[3];
	char		dir[64];

	unit_dir_make(dir, sizeof(dir));
	setup(dir);
	for (size_t i = 0; i < REPEATS * NELEM(interludes); i++) {
		write_and_wait((struct write){ .verb = DROP_NODE,
		    .token = MANAGER });
		write_and_wait((struct write)HOST(MANAGER, 0, 1));
		memcpy(w, interludes[i % NELEM(interludes)], sizeof(w));
		begin_write(&w[0]);
		(void)unit_loop(world.ev, 0);
		begin_write(&w[1]);
		world_until(&world, &nanswered, nsent - 1);
		begin_write(&w[2]);
		world_until(&world, &nanswered, nsent);
		assert_catalog_matches((int)i);
	}
	ck_assert_uint_ge(ngranted, nsent - REPEATS * NELEM(interludes));
	teardown();
	unit_dir_remove(dir);
}
END_TEST

UNIT_MAIN("catalogd_claims",
    a_write_to_rows_is_permitted_when_it_is_applied,
    a_write_to_nodes_is_permitted_when_it_is_applied,
    a_write_between_two_commits_waits_for_the_second)
