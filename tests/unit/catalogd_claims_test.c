/*
 * Concurrent writes to one node, with ACLs.  They must grant nothing that the
 * same writes in some order would not.  A model of the permissions decides
 * that, and shares no code with the server.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/state.h"
#include "catalogd/store/store.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

#define ROUNDS		4000
#define AT_ONCE		5
#define IDS		3	/* of services, and of checks */
#define NAMES		2	/* of services */
#define NONE		(-1)	/* no row; for a check's service, the node */

/* ---- the tokens ---- */

/* The bits of a token's number.  Bits 0 and 1 are the two services. */
#define MAY_NODE	4
#define MANAGER		8
#define TOKENS		9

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

		(void)snprintf(holders[i].name, sizeof(holders[i].name), "t%d",
		    i);
		(void)snprintf(holders[i].rules, sizeof(holders[i].rules),
		    "service \"a\" { policy = \"%s\" } "
		    "service \"b\" { policy = \"%s\" } "
		    "node \"n\" { policy = \"%s\" }", i & 1 ? "write" : "read",
		    i & 2 ? "write" : "read", i & MAY_NODE ? "write" : "read");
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
	return *secret == 't' ? &holders[secret[1] - '0'].token : NULL;
}

static const struct acl_policy *
policy_of(const char *id, void *arg)
{
	(void)arg;
	return &holders[*id == 't' ? id[1] - '0' : MANAGER].policy;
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
struct catalog {
	int	node;
	struct { int mark, name; }	service[IDS];
	struct { int mark, service; }	check[IDS];
};

enum verb { PUT, PUT_NODE, DROP_SERVICE, DROP_CHECK, DROP_NODE };

struct write {
	enum verb	 verb;
	int		 token, mark;
	int		 service, name;		/* The service can be NONE. */
	int		 check, of;		/* and so can these */
	bool		 upper;			/* the case of the IDs */
	struct answer	 answer;
};

static bool
has(const struct write *w, int bits)
{
	return w->token == MANAGER || (w->token & bits) != 0;
}

/* Returns the bit of the permission that a check of this service needs. */
static int
owner(const struct catalog *m, int service)
{
	return service == NONE ? MAY_NODE : 1 << m->service[service].name;
}

static bool
may_remove_check(const struct catalog *m, const struct write *w)
{
	return m->check[w->check].mark == 0 ||
	    has(w, MAY_NODE | owner(m, m->check[w->check].service));
}

static bool
model_put(struct catalog *m, const struct write *w)
{
	if ((m->node == 0 && !has(w, MAY_NODE)) ||
	    (w->check != NONE && !may_remove_check(m, w)))
		return false;
	m->node = 1;
	if (w->service != NONE) {
		if (!has(w, 1 << w->name) ||
		    (m->service[w->service].mark != 0 &&
		    !has(w, owner(m, w->service))))
			return false;
		m->service[w->service].mark = w->mark;
		m->service[w->service].name = w->name;
	}
	if (w->check == NONE)
		return true;
	m->check[w->check].mark = w->mark;
	m->check[w->check].service = w->of;
	return (w->of == NONE || m->service[w->of].mark != 0) &&
	    has(w, owner(m, w->of));
}

/* Applies a write.  Returns false if it is not permitted in that state. */
static bool
model_apply(struct catalog *m, const struct write *w)
{
	bool	allowed = has(w, MAY_NODE);

	switch (w->verb) {
	case PUT:
		return model_put(m, w);
	case PUT_NODE:
		m->node = 1;
		break;
	case DROP_SERVICE:
		allowed |= m->service[w->service].mark == 0 ||
		    has(w, owner(m, w->service));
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

/* Is there an order in which all writes that are left lead to the result? */
static bool
has_order(const struct catalog *from, const struct write *writes, unsigned left,
    const struct catalog *result)
{
	struct catalog	next;

	for (unsigned i = 0; i < AT_ONCE; i++) {
		next = *from;
		if ((left & 1u << i) != 0 && model_apply(&next, &writes[i]) &&
		    has_order(&next, writes, left & ~(1u << i), result))
			return true;
	}
	return left == 0 && memcmp(from, result, sizeof(*from)) == 0;
}

/* ---- the server ---- */

static struct world	 world;
static struct tokens	*tokens;
static struct rights	*rights;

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
setup(void)
{
	const struct rights_ops	ops = { .token = token_of, .policy = policy_of,
				    .changed = never_changed,
				    .wall_ns = wall_ns };
	const struct conf_acl	conf = { .enabled = true };

	make_tokens();
	world_setup(&world);
	tokens = tokens_new("");
	rights = rights_new(world.ev, &ops, tokens);
	rights_configure(rights, &world.agent, &conf);
	server_set_rights(world.srv, rights);
}

static void
teardown(void)
{
	server_set_rights(world.srv, NULL);
	world_clear(&world);
	rights_free(rights);
	tokens_free(tokens);
}

static void
begin_put(struct write *w)
{
	char			 mark[16];
	struct node_service	 s = { .service = S(w->name == 0 ? "a" : "b"),
				    .port = w->mark };
	struct health_check	 c = { .notes = mark, .status = S("passing"),
				    .service_id = service_id(w->of, w->upper) };
	struct register_request	 r = { .datacenter = DC, .node = S("n"),
				    .address = w->verb == PUT_NODE ? mark :
				    S("10.0.0.1"),
				    .skip_node_update = w->verb == PUT,
				    .token = holders[w->token].name };

	(void)snprintf(mark, sizeof(mark), "%d", w->mark);
	if (w->verb == PUT && w->service != NONE) {
		if (w->service != 0 || w->name != 0)
			s.id = service_id(w->service, w->upper);
		r.service = &s;
	}
	if (w->verb == PUT && w->check != NONE) {
		*(w->upper ? &c.check_id : &c.name) =
		    check_id(w->check, w->upper);
		r.check = &c;
	}
	begin(&world, "Catalog.Register", &register_request_schema, &r,
	    &w->answer);
}

static void
begin_write(struct write *w)
{
	struct deregister_request r = { .datacenter = DC, .node = S("n"),
	    .token = holders[w->token].name };

	if (w->verb == PUT || w->verb == PUT_NODE) {
		begin_put(w);
		return;
	}
	if (w->verb == DROP_SERVICE)
		r.service_id = service_id(w->service, w->upper);
	if (w->verb == DROP_CHECK)
		r.check_id = check_id(w->check, w->upper);
	begin(&world, "Catalog.Deregister", &deregister_request_schema, &r,
	    &w->answer);
}

static struct catalog
read_catalog(void)
{
	const struct store		*store = world.srv->store;
	const struct node_service	*s;
	const struct health_check	*c;
	struct catalog			 m = { 0 };

	m.node = store_node(store, "n") != NULL;
	for (int i = 0; i < IDS; i++) {
		s = store_service(store, "n", service_id(i, false));
		if (s != NULL) {
			m.service[i].mark = (int)s->port;
			m.service[i].name = s->service[0] - 'a';
		}
		if ((c = store_check(store, "n", check_id(i, false))) == NULL)
			continue;
		m.check[i].mark = (int)strtol(c->notes, NULL, 10);
		m.check[i].service = str_empty(c->service_id) ? NONE :
		    c->service_id[1] == '\0' ? 0 : c->service_id[1] - '0';
	}
	return m;
}

/* ---- the tests ---- */

static struct write
random_write(struct rng *rng, int mark)
{
	static const enum verb	verbs[] = { PUT, PUT, PUT, PUT, PUT, PUT, PUT,
				    PUT, PUT, DROP_SERVICE, DROP_SERVICE,
				    DROP_SERVICE, DROP_CHECK, DROP_CHECK,
				    PUT_NODE, DROP_NODE };
	static const int	who[] = { 1, 1, 1, 2, 2, 2, 3, 4, 5, 7,
				    MANAGER };
	struct write		w = { .mark = mark };

	w.verb = verbs[rng_below(rng, NELEM(verbs))];
	w.token = who[rng_below(rng, NELEM(who))];
	w.name = w.token < 3 ? w.token - 1 : (int)rng_below(rng, NAMES);
	w.of = w.service = (int)rng_below(rng, IDS);
	w.check = (int)rng_below(rng, IDS);
	w.upper = rng_below(rng, 4) == 0;
	if (w.verb != PUT)
		return w;
	if (rng_below(rng, 4) == 0)
		w.of = (int)rng_below(rng, IDS + 1) - 1;
	if (rng_below(rng, 3) == 0)
		w.check = NONE;
	else if (rng_below(rng, 3) == 0)
		w.service = NONE;
	return w;
}

START_TEST(concurrent_writes_grant_only_what_some_order_would)
{
	struct write	 writes[AT_ONCE];
	struct catalog	 before = { 0 }, after;
	struct rng	 rng;
	unsigned	 granted, total = 0;

	setup();
	rng_seed(&rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	for (int round = 0; round < ROUNDS; round++, before = after) {
		for (int i = 0; i < AT_ONCE; i++) {
			writes[i] = random_write(&rng, 1 + round * AT_ONCE + i);
			begin_write(&writes[i]);
			if (rng_below(&rng, 8) == 0)
				(void)unit_loop(world.ev, 0);
		}
		granted = 0;
		for (int i = 0; i < AT_ONCE; i++) {
			await(&writes[i].answer);
			if (writes[i].answer.error == NULL)
				granted |= 1u << i;
			total += writes[i].answer.error == NULL;
			answer_clear(&writes[i].answer);
		}
		after = read_catalog();
		ck_assert_msg(has_order(&before, writes, granted, &after),
		    "round %d has no order", round);
	}
	ck_assert_uint_gt(total, ROUNDS);
	ck_assert_uint_lt(total, ROUNDS * (AT_ONCE - 1));
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_claims",
    concurrent_writes_grant_only_what_some_order_would)
