/*
 * Secondary indexes and wakeups: a write wakes every blocking query whose
 * result it changes and no other, and its work does not grow with the catalog.
 *
 * Entries bypass Raft, so the woken calls can be counted before they run.  JSON
 * is written with single quotes.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/node_token.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "common/codec/msgpack.h"
#include "tests/unit/catalogd_acl_stage.h"

#define PRINTF(n)	__attribute__((format(printf, n, (n) + 1)))
#define PICK(rng, ...)							\
	((const char *[]){ __VA_ARGS__ })[rng_below((rng),		\
	    NELEM(((const char *[]){ __VA_ARGS__ })))]
#define MSGPACK_NIL		0xc0
#define MSGPACK_EMPTY_ARRAY	0x90
/* UUIDs, as formats. */
#define POLICY		"bbbbbbbb-0000-4000-8000-%012u"
#define ROLE		"cccccccc-0000-4000-8000-%012u"
#define ACCESSOR	"dddddddd-0000-4000-8000-%012u"
#define SECRET		"secret-%u"
#define READ_ALL	"node_prefix \\'\\' { policy = \\'read\\' } " \
			"service_prefix \\'\\' { policy = \\'read\\' }"

struct query {
	const char	*method;
	struct schema	*schema;
	const char	*fields;
	const char	*scan;	/* the same query without an index, or NULL */
	bool		 exact;	/* only a change of its result wakes it */
};

#define RACK1		"'NodeMetaFilters':{'rack':'r1'}"
#define REVERSE		"'ServiceAddress':'10.0.0.1','HealthFilterType':1"
#define NODES		"Catalog.ListNodes", &dc_request_schema
#define NAMES		"Catalog.ListServices", &dc_request_schema
#define INSTANCES	"Catalog.ServiceNodes", &service_request_schema
#define HEALTH		"Health.ServiceNodes", &service_request_schema
#define STATE		"Health.ChecksInState", &checks_request_schema
#define OF_NODE(method)	method, &node_request_schema

/* The results of these stay small while the catalog grows. */
static const struct query small[] = {
	{ NODES, "'DiscoNodeAddress':'10.0.0.1'", "'Filter':'Address == "
	    "`10.0.0.1` or Address == `::ffff:10.0.0.1`'", true },
	{ NODES, "'DiscoNodeAddress':'2001:db8::a'",
	    "'Filter':'Address == `2001:DB8:0::A`'", true },
	{ NODES, RACK1, "'Filter':'Meta.rack == r1'", true },
	{ NAMES, RACK1, "'Filter':'NodeMeta.rack == r1'", false },
	{ "Catalog.ServiceList", &dc_request_schema, "", NULL, true },
	{ INSTANCES, "'ServiceAddress':'10.0.0.1'", NULL, true },
	{ INSTANCES, "'ServiceAddress':'10.9.9.9'", NULL, true },
	/* Any check of a shared address wakes this one. */
	{ INSTANCES, REVERSE, NULL, false },
	{ INSTANCES, "'ServiceName':'db'", NULL, true },
	{ INSTANCES, "'ServiceName':'web','TagFilter':true,'ServiceTag':'B'",
	    "'ServiceName':'web','Filter':'b in ServiceTags'", true },
	{ INSTANCES, "'ServiceName':'web','Connect':true", NULL, true },
	{ HEALTH, "'ServiceName':'db'", NULL, true },
	{ HEALTH, "'ServiceName':'WEB','TagFilter':true,'ServiceTags':['a']",
	    "'ServiceName':'web','Filter':'a in Service.Tags or "
	    "A in Service.Tags'", true },
	{ HEALTH, "'ServiceName':'web','TagFilter':true,"
	    "'ServiceTags':['common','b']", "'ServiceName':'web','Filter':"
	    "'common in Service.Tags and b in Service.Tags'", false },
	{ HEALTH, "'ServiceName':'web','Connect':true", NULL, true },
	{ STATE, "'State':'critical'",
	    "'State':'any','Filter':'Status == critical'", true },
	{ STATE, "'State':'any'," RACK1, NULL, false },
	{ STATE, "'State':'passing'," RACK1,
	    "'State':'any','Filter':'Status == passing'," RACK1, false },
	{ "Health.ServiceChecks", &service_request_schema,
	    "'ServiceName':'db'," RACK1, NULL, false },
	{ "Internal.ServiceDump", &service_dump_request_schema,
	    "'UseServiceKind':true,'ServiceKind':'connect-proxy'",
	    "'Filter':'Service.Kind == `connect-proxy`'", true },
	{ OF_NODE("Catalog.NodeServices"), "'Node':'n1'", NULL, true },
	{ OF_NODE("Catalog.NodeServices"), "'Node':'unknown'", NULL, true },
	{ OF_NODE("Catalog.NodeServices"), "'Node':'aa'", NULL, false },
	{ OF_NODE("Catalog.NodeServiceList"), "'Node':'AAAAAAA1-00'", NULL,
	    false },
	{ OF_NODE("Health.NodeChecks"), "'Node':'n1'", NULL, true },
	{ OF_NODE("Internal.NodeInfo"), "'Node':'n1'", NULL, true },
	{ OF_NODE("Coordinate.Node"), "'Node':'n1'", NULL, true },
	/* Every instance wakes this one.  It must be the last. */
	{ NAMES, "", "'Filter':'ServiceID != x'", false }
};

static const struct query large[] = {
	{ NODES, "", NULL, true },
	{ NAMES, "'Filter':'ServicePort == 1'", NULL, false },
	{ HEALTH, "'ServiceName':'web'", NULL, true },
	{ STATE, "'State':'any'", NULL, true },
	{ "Internal.NodeDump", &dc_request_schema, "", NULL, true },
	{ "Coordinate.ListNodes", &dc_request_schema, "", NULL, true },
	{ "ACL.PolicyRead", &acl_policy_get_schema, "'PolicyName':'p1'", NULL,
	    true }
};

struct result {
	struct wbuf	 body;		/* without the index, or the error */
	uint64_t	 content;	/* its hash, with tags in any order */
	uint64_t	 index;
	bool		 failed;
};

struct watcher {
	const struct query	*query;
	char			 secret[40];
	struct result		 known;
	struct server_call	*call;		/* NULL between two calls */
	struct answer		 answer;
};

/* ---- writing ---- */

/* Decodes the text, frees it and returns the object. */
static void *
decode(struct schema *schema, char *text)
{
	void *obj = xcalloc(1, schema->size);
	struct json *json;
	char err[256];

	for (char *p = text; (p = strchr(p, '\'')) != NULL; p++)
		*p = '"';
	json = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(json != NULL && schema_json_decode(schema, json,
	    SJ_STRICT, obj, err, sizeof(err), NULL) == 0, "%s: %s", text, err);
	json_free(json);
	free(text);
	return obj;
}

static uint64_t
next_index(const struct stage *t)
{
	/* The gap makes the store skip what the leader writes by itself. */
	return store_applied(t->w.srv->store) + 100;
}

static void PRINTF(4)
apply(struct stage *t, enum store_entry type, struct schema *schema,
    const char *fmt, ...)
{
	struct wbuf entry;
	char *text;
	va_list ap;
	void *obj;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	obj = decode(schema, text);
	wb_init(&entry, 0);
	wb_u8(&entry, type);
	if (type == ENTRY_COORDINATES)
		mp_array(&entry, 1);
	schema_encode_lean(schema, obj, &entry);
	server_apply(next_index(t), entry.p, entry.len, NULL, t->w.srv);
	wb_free(&entry);
	schema_clear(schema, obj);
	free(obj);
}

#define REGISTER(t, ...)						\
	apply(t, ENTRY_REGISTER, &register_request_schema, __VA_ARGS__)
#define DEREGISTER(t, ...)						\
	apply(t, ENTRY_DEREGISTER, &deregister_request_schema, __VA_ARGS__)

static void
set_service(struct stage *t, const char *node, const char *id,
    const char *name, const char *fields)
{
	REGISTER(t, "{'Node':'%s','SkipNodeUpdate':true,'Service':"
	    "{'ID':'%s','Service':'%s',%s}}", node, id, name, fields);
}

static void
set_check(struct stage *t, const char *node, const char *id,
    const char *service_id, const char *status)
{
	REGISTER(t, "{'Node':'%s','SkipNodeUpdate':true,'Check':{'Node':'%s',"
	    "'CheckID':'%s','ServiceID':'%s','Status':'%s'}}", node, node, id,
	    service_id, status);
}

static void
set_coordinate(struct stage *t, const char *node)
{
	apply(t, ENTRY_COORDINATES, &coordinate_update_schema,
	    "{'Node':'%s','Coord':{'Height':%llu}}", node,
	    (unsigned long long)next_index(t));
}

static void
set_policy(struct stage *t, unsigned id, const char *rules, const char *text)
{
	apply(t, ENTRY_ACL_POLICIES, &acl_policies_set_schema,
	    "{'Policies':[{'ID':'" POLICY "','Name':'p%u','Rules':'%s',"
	    "'Description':'%s'}]}", id, id, rules, text);
}

static void
set_role(struct stage *t, unsigned id, unsigned policy)
{
	apply(t, ENTRY_ACL_ROLES, &acl_roles_set_schema,
	    "{'AllowMissingLinks':true,'Roles':[{'ID':'" ROLE "','Name':'r%u',"
	    "'Policies':[{'ID':'" POLICY "'}]}]}", id, id, policy);
}

static void
set_token(struct stage *t, unsigned id, unsigned policy, unsigned role,
    const char *text)
{
	apply(t, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    "{'AllowMissingLinks':true,'Tokens':[{'AccessorID':'" ACCESSOR "',"
	    "'SecretID':'" SECRET "','Policies':[{'ID':'" POLICY "'}],"
	    "'Roles':[{'ID':'" ROLE "'}],'Description':'%s','NodeIdentities':"
	    "[{'NodeName':'host%u','Datacenter':'dc9'}]}]}", id, id, policy,
	    role, text, id);
}

#define DELETE_TOKEN(t, id) apply(t, ENTRY_ACL_TOKENS_DELETE,		\
	&acl_tokens_delete_schema, "{'TokenIDs':['" ACCESSOR "']}", id)
#define DELETE_POLICY(t, id) apply(t, ENTRY_ACL_POLICIES_DELETE,	\
	&acl_policies_delete_schema, "{'PolicyIDs':['" POLICY "']}", id)
#define DELETE_ROLE(t, id) apply(t, ENTRY_ACL_ROLES_DELETE,		\
	&acl_roles_delete_schema, "{'RoleIDs':['" ROLE "']}", id)

static void
restore(struct stage *t, const struct wbuf *snapshot)
{
	const char *why = "";

	ck_assert_msg(snapshot_restore(next_index(t), snapshot->p,
	    snapshot->len, &why, t->w.srv) == 0, "%s", why);
}

/* ---- reading ---- */

/* Runs the queued calls until each has responded or waits. */
static void
settle(struct stage *t)
{
	while (!TAILQ_EMPTY(&t->w.srv->list[CALL_QUEUED]))
		world_run(&t->w, 0);
}

static struct server_call *
start(struct stage *t, const struct watcher *w, const char *fields,
    uint64_t index, struct answer *answer)
{
	struct server_call *call;
	char *text;
	void *req;

	xasprintf(&text, "{'Datacenter':'dc1','Token':'%s',"
	    "'MinQueryIndex':%llu%s%s}", w->secret, (unsigned long long)index,
	    *fields != '\0' ? "," : "", fields);
	req = decode(w->query->schema, text);
	call = begin(&t->w, w->query->method, w->query->schema, req, answer);
	schema_clear(w->query->schema, req);
	free(req);
	return call;
}

static uint64_t
hash_names(const struct wbuf *body)
{
	struct indexed_services list;
	const struct strs *tags;
	uint64_t sum = 0, name;

	ck_assert_int_eq(schema_decode_all(&indexed_services_schema, body->p,
	    body->len, &list, NULL), 0);
	for (size_t i = 0; i < list.services.n; i++) {
		name = hash_bytes(list.services.item[i].key,
		    strlen(list.services.item[i].key), 1);
		sum += name;
		tags = &list.services.item[i].val;
		for (size_t j = 0; j < tags->n; j++)
			sum += hash_bytes(tags->item[j], strlen(tags->item[j]),
			    name);
	}
	schema_clear(&indexed_services_schema, &list);
	return sum;
}

/* Clears the answer. */
static struct result
result_of(const struct query *query, struct answer *answer)
{
	struct result result = { .failed = answer->status != CALL_OK };
	const uint8_t *field, *key, *value;
	struct rbuf r;
	size_t len;

	wb_init(&result.body, 0);
	wb_str(&result.body, result.failed ? answer->error : "ok");
	rb_init(&r, answer->body.p, answer->body.len);
	for (size_t n = result.failed ? 0 : mp_get_map(&r); n > 0; n--) {
		field = r.p;
		key = mp_get_raw(&r, &len);
		if (len == 5 && memcmp(key, "Index", len) == 0) {
			result.index = mp_get_uint(&r);
			continue;
		}
		value = r.p;
		mp_skip(&r);
		/* A filter turns a nil list into an empty one. */
		if (*value != MSGPACK_NIL && *value != MSGPACK_EMPTY_ARRAY)
			wb_bytes(&result.body, field, (size_t)(r.p - field));
	}
	result.content = hash_bytes(result.body.p, result.body.len, 0);
	if (!result.failed &&
	    strcmp(query->method, "Catalog.ListServices") == 0)
		result.content = hash_names(&answer->body);
	answer_clear(answer);
	return result;
}

static struct result
fetch(struct stage *t, const struct watcher *w, const char *fields)
{
	struct answer answer;

	start(t, w, fields, 0, &answer);
	await(&answer);
	return result_of(w->query, &answer);
}

static bool
same(const struct result *a, const struct result *b)
{
	return a->content == b->content;
}

static void
learn(struct watcher *w, struct result result)
{
	wb_free(&w->known.body);
	w->known = result;
}

/* Takes the response, if there is one. */
static void
collect(struct watcher *w)
{
	if (w->call != NULL && w->answer.there) {
		w->call = NULL;
		learn(w, result_of(w->query, &w->answer));
	}
}

/* Calls again, as a client does, until the call waits or fails. */
static void
resume(struct stage *t, struct watcher *w)
{
	for (int tries = 0; w->call == NULL; tries++) {
		ck_assert_int_lt(tries, 2);
		w->call = start(t, w, w->query->fields, w->known.index,
		    &w->answer);
		settle(t);
		collect(w);
		if (w->call == NULL && w->known.failed)
			return;
	}
}

static bool
is_woken(const struct watcher *w)
{
	return w->call != NULL && w->call->state != CALL_BLOCKED;
}

/* A token of 0 stands for the management token. */
static void
watcher_init(struct stage *t, struct watcher *w, const struct query *query,
    unsigned token)
{
	memset(w, 0, sizeof(*w));
	w->query = query;
	if (token == 0)
		(void)snprintf(w->secret, sizeof(w->secret), "%s", t->secret);
	else
		(void)snprintf(w->secret, sizeof(w->secret), SECRET, token);
	resume(t, w);
}

static void
watchers_clear(struct watcher *w, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (w[i].call != NULL)
			server_call_cancel(w[i].call);
		answer_clear(&w[i].answer);
		wb_free(&w[i].known.body);
	}
}

/* Returns the number of calls that the last write woke, and renews them. */
static size_t
count_woken(struct stage *t, struct watcher *w, size_t n)
{
	size_t woken = 0;

	for (size_t i = 0; i < n; i++)
		woken += is_woken(&w[i]);
	settle(t);
	for (size_t i = 0; i < n; i++) {
		collect(&w[i]);
		resume(t, &w[i]);
	}
	return woken;
}

/* ---- random writes ---- */

static void
write_catalog(struct stage *t, struct rng *rng)
{
	const char *node = PICK(rng, "n1", "n1", "n2", "n3");
	const char *id = PICK(rng, "s1", "s2"), *check = PICK(rng, "c1", "c2");
	uint32_t op = rng_below(rng, 20);
	char fields[256];

	if (op < 3)
		REGISTER(t, "{'Node':'%s','ID':'%s','Address':'%s',"
		    "'NodeMeta':{%s}}", node, PICK(rng, "", "",
		    "aaaaaaa1-0000-4000-8000-000000000000",
		    "aaaaaaa2-0000-4000-8000-000000000000"),
		    PICK(rng, "10.0.0.1", "10.0.0.2", "::ffff:10.0.0.1",
		    "2001:DB8:0::A"), PICK(rng, "'rack':'r1'", "'rack':'r2'"));
	else if (store_node(t->w.srv->store, node) == NULL)
		REGISTER(t, "{'Node':'%s','Address':'10.0.0.1',"
		    "'NodeMeta':{'rack':'r1'}}", node);
	else if (op < 9) {
		(void)snprintf(fields, sizeof(fields), "'Tags':[%s],"
		    "'Address':'%s','Port':%u%s", PICK(rng, "", "'a'", "'A'",
		    "'b','a','b'", "'common','b'", "'common'"),
		    PICK(rng, "", "", "10.0.0.1", "10.9.9.9"),
		    rng_below(rng, 3), PICK(rng, "", "",
		    ",'Connect':{'Native':true}", ",'Kind':'connect-proxy',"
		    "'Proxy':{'DestinationServiceName':'Web'}"));
		set_service(t, node, id, PICK(rng, "web", "web", "db"), fields);
	} else if (op < 15)
		set_check(t, node, check, PICK(rng, "", id),
		    PICK(rng, "passing", "warning", "critical"));
	else if (op == 15)
		set_coordinate(t, node);
	else if (op < 18)
		DEREGISTER(t, "{'Node':'%s','ServiceID':'%s'}", node, id);
	else
		DEREGISTER(t, "{'Node':'%s','CheckID':'%s'}", node,
		    op == 18 ? check : "");
}

static void
write_acl(struct stage *t, struct rng *rng)
{
	unsigned id = 1 + rng_below(rng, 2), other = 1 + rng_below(rng, 2);
	uint32_t op = rng_below(rng, 12);

	if (op < 4)
		set_policy(t, id, PICK(rng, "", READ_ALL, READ_ALL,
		    "node \\'n2\\' { policy = \\'deny\\' }"),
		    PICK(rng, "x", "y"));
	else if (op < 6)
		set_role(t, id, other);
	else if (op < 9)
		set_token(t, id, other, 1 + rng_below(rng, 2),
		    PICK(rng, "x", "y"));
	else if (op == 9)
		DELETE_TOKEN(t, id);
	else if (op == 10)
		DELETE_POLICY(t, id);
	else
		DELETE_ROLE(t, id);
}

struct comparison {
	struct term	 term;
	struct wbuf	 rows;		/* their addresses in memory */
};

static bool
note_if_matching(const struct node *n, const struct node_service *s, void *arg)
{
	struct comparison *c = arg;
	const char *proxied = strcmp(str_or(s->kind, ""), "") != 0 ?
	    s->proxy.destination_service_name :
	    s->connect.native ? s->service : "";

	if (c->term.kind == TERM_CONNECT ?
	    strcasecmp(proxied, c->term.scope) == 0 :
	    strcmp(str_or(str_empty(s->address) ? n->address : s->address, ""),
	    c->term.value) == 0)
		wb_u64(&c->rows, (uintptr_t)s);
	return true;
}

/* No filter expression can stand in for these terms. */
static void
ck_index_equals_scan(const struct store *store, struct term term)
{
	struct comparison index = { .term = term }, scan = { .term = term };

	wb_init(&index.rows, 0);
	wb_init(&scan.rows, 0);
	store_each_service_with(store, &term, note_if_matching, &index);
	store_each_service(store, NULL, NULL, note_if_matching, &scan);
	ck_assert_uint_eq(store_count_with(store, &term),
	    scan.rows.len / sizeof(uint64_t));
	ck_assert_uint_eq(index.rows.len, scan.rows.len);
	ck_assert(scan.rows.len == 0 ||
	    memcmp(index.rows.p, scan.rows.p, scan.rows.len) == 0);
	wb_free(&index.rows);
	wb_free(&scan.rows);
}

#define ck_watcher(w, condition) ck_assert_msg(condition,		\
	"%s: step %u: %s {%s} with %s", #condition, step,		\
	(w)->query->method, (w)->query->fields, (w)->secret)

/* needless: it was woken, and only a change of its result may do that. */
static void
ck_current(struct stage *t, struct watcher *w, bool needless, bool renew,
    unsigned step)
{
	struct result now = fetch(t, w, w->query->fields), scan;
	bool admin = strcmp(w->secret, t->secret) == 0;

	if (admin && w->query->scan != NULL) {
		scan = fetch(t, w, w->query->scan);
		ck_watcher(w, !now.failed && now.body.len == scan.body.len &&
		    memcmp(now.body.p, scan.body.p, now.body.len) == 0);
		wb_free(&scan.body);
	}
	ck_watcher(w, !(needless && admin && same(&now, &w->known)));
	if (w->call != NULL) {
		collect(w);
		ck_watcher(w, same(&now, &w->known));
	}
	if (w->call == NULL && renew) {
		/* Between two calls, only a higher index signals a change. */
		if (now.index <= w->known.index)
			learn(w, fetch(t, w, w->query->fields));
		resume(t, w);
		ck_watcher(w, same(&now, &w->known));
	}
	wb_free(&now.body);
}

static unsigned
setting(const char *name, unsigned usual)
{
	const char *text = getenv(name);

	return text != NULL ? (unsigned)strtoul(text, NULL, 10) : usual;
}

/* SEED and STEPS in the environment select another run. */
START_TEST(indexes_equal_a_scan_and_no_change_is_missed)
{
	static struct watcher w[2 * NELEM(small) + NELEM(large)];
	bool needless[NELEM(w)], restored;
	unsigned steps = setting("STEPS", 400);
	struct wbuf snapshot;
	struct stage t;
	struct rng rng;
	size_t n = 0;

	rng_seed(&rng, setting("SEED", 1));
	stage_setup(&t, "");
	set_policy(&t, 1, READ_ALL, "");
	set_token(&t, 1, 1, 1, "");
	for (unsigned i = 0; i < NELEM(small); i++) {
		watcher_init(&t, &w[n++], &small[i], 0);
		watcher_init(&t, &w[n++], &small[i], 1 + i % 2);
	}
	for (size_t i = 0; i < NELEM(large); i++)
		watcher_init(&t, &w[n++], &large[i], 0);
	wb_init(&snapshot, 0);
	for (unsigned step = 0; step < steps; step++) {
		if ((restored = step % 50 == 49))
			restore(&t, &snapshot);
		else if (rng_below(&rng, 5) == 0)
			write_acl(&t, &rng);
		else
			write_catalog(&t, &rng);
		if (step % 50 == 44) {
			wb_reset(&snapshot);
			store_dump(t.w.srv->store, &snapshot);
		}
		for (size_t i = 0; i < n; i++)
			needless[i] = is_woken(&w[i]) && w[i].query->exact &&
			    !restored;
		settle(&t);
		for (size_t i = 0; i < n; i++)
			ck_current(&t, &w[i], needless[i],
			    rng_below(&rng, 2) == 0, step);
		ck_index_equals_scan(t.w.srv->store,
		    (struct term){ TERM_ADDRESS, NULL, "10.0.0.1" });
		ck_index_equals_scan(t.w.srv->store,
		    (struct term){ TERM_CONNECT, "web", NULL });
	}
	wb_free(&snapshot);
	watchers_clear(w, n);
	stage_clear(&t);
}
END_TEST

/* ---- the work for one change ---- */

#define CHANGES 10

/* Adds nodes that are in none of the small results. */
static void
add_background(struct stage *t, unsigned from, unsigned to)
{
	char node[16];

	for (unsigned i = from; i < to; i++) {
		(void)snprintf(node, sizeof(node), "other%u", i);
		REGISTER(t, "{'Node':'%s','ID':'ee%06u-0000-4000-8000-"
		    "000000000000','Address':'10.1.%u.%u','NodeMeta':"
		    "{'rack':'r2'}}", node, i, i / 256, i % 256);
		set_service(t, node, "s", "web", "'Tags':['common']");
		set_check(t, node, "c", "s", "passing");
		set_coordinate(t, node);
		set_token(t, 100 + i, 1, 1, "");
	}
}

/* These changes reach every small result, and together they cancel out. */
static void
change(struct stage *t, unsigned which)
{
	switch (which) {
	case 0:
	case 1:
		REGISTER(t, "{'Node':'n1','ID':'aaaaaaa1-0000-4000-8000-"
		    "000000000000','Address':'%s','NodeMeta':{'rack':'r1'}}",
		    which == 0 ? "2001:DB8:0::A" : "10.0.0.1");
		break;
	case 2:
		set_service(t, "n1", "s1", "web", "'Tags':['a','b','common']");
		break;
	case 3:
		set_service(t, "n1", "s2", "db", "'Address':'10.9.9.9','Kind':"
		    "'connect-proxy','Proxy':{'DestinationServiceName':'web'}");
		break;
	case 4:
	case 5:
		set_check(t, "n1", "c", "s2",
		    which == 4 ? "critical" : "passing");
		break;
	case 6:
		set_coordinate(t, "n1");
		break;
	case 7:
	case 8:
		REGISTER(t, "{'Node':'%s','Address':'10.0.0.3'}",
		    which == 7 ? "unknown" : "n2");
		DEREGISTER(t, "{'Node':'%s'}", which == 7 ? "unknown" : "n2");
		break;
	default:
		DEREGISTER(t, "{'Node':'n1'}");
	}
}

/* Sets the rows visited plus the calls woken for each change. */
static void
measure(struct stage *t, const struct query *query, uint64_t work[CHANGES])
{
	const struct store *store = t->w.srv->store;
	struct watcher w;
	uint64_t before;
	size_t woken = 0, n;

	watcher_init(t, &w, query, 0);
	for (unsigned i = 0; i < CHANGES; i++) {
		before = store_count_visits(store);
		change(t, i);
		n = count_woken(t, &w, 1);
		work[i] = n + store_count_visits(store) - before;
		woken += n;
	}
	ck_assert_msg(woken > 0, "no change reaches {%s}", query->fields);
	watchers_clear(&w, 1);
}

START_TEST(work_for_a_change_does_not_grow_with_the_catalog)
{
	uint64_t few[NELEM(small)][CHANGES], many[CHANGES];
	struct stage t;

	stage_setup(&t, "");
	add_background(&t, 0, 30);
	for (size_t i = 0; i < NELEM(small); i++)
		measure(&t, &small[i], few[i]);
	add_background(&t, 30, 300);
	for (size_t i = 0; i < NELEM(small); i++) {
		measure(&t, &small[i], many);
		for (unsigned j = 0; j < CHANGES; j++)
			ck_assert_msg(2 * many[j] <= 3 * few[i][j],
			    "%s {%s}, change %u: %llu instead of %llu",
			    small[i].method, small[i].fields, j,
			    (unsigned long long)many[j],
			    (unsigned long long)few[i][j]);
	}
	stage_clear(&t);
}
END_TEST

/* Makes one write of each kind that none of the small results depends on. */
static void
write_unrelated(struct stage *t, unsigned i)
{
	add_background(t, i, i + 1);
	DEREGISTER(t, "{'Node':'other%u'}", i);
	DELETE_TOKEN(t, 100 + i);
	set_policy(t, 9, READ_ALL, "");
	set_role(t, 9, 9);
	DELETE_ROLE(t, 9U);
	DELETE_POLICY(t, 9U);
	apply(t, ENTRY_KV, &kvs_request_schema,
	    "{'Op':'set','DirEnt':{'Key':'k%u'}}", i);
	apply(t, ENTRY_SESSION, &session_request_schema, "{'Op':'create',"
	    "'Session':{'ID':'" ROLE "','Node':'other0'}}", i);
}

START_TEST(unrelated_writes_neither_wake_a_call_nor_end_the_next)
{
	struct watcher w[NELEM(small) - 1];
	struct stage t;
	size_t answers;

	stage_setup(&t, "");
	set_policy(&t, 1, READ_ALL, "");
	set_token(&t, 1, 1, 1, "");
	add_background(&t, 0, 10);
	for (unsigned i = 0; i < CHANGES - 1; i++)
		change(&t, i);
	for (size_t i = 0; i < NELEM(w); i++)
		watcher_init(&t, &w[i], &small[i], 1);
	write_unrelated(&t, 10);
	ck_assert_uint_eq(count_woken(&t, w, NELEM(w)), 0);

	/* The indexes of the tables have risen beyond those that are known. */
	answers = t.w.nanswers;
	for (size_t i = 0; i < NELEM(w); i++) {
		server_call_cancel(w[i].call);
		w[i].call = NULL;
		resume(&t, &w[i]);
	}
	ck_assert_uint_eq(t.w.nanswers, answers);
	watchers_clear(w, NELEM(w));
	stage_clear(&t);
}
END_TEST

START_TEST(another_instance_of_a_known_service_ends_a_watch_on_the_list)
{
	struct watcher w;
	struct stage t;
	size_t answers;

	stage_setup(&t, "");
	set_policy(&t, 1, READ_ALL, "");
	set_token(&t, 1, 1, 1, "");
	add_background(&t, 0, 1);
	watcher_init(&t, &w, &small[NELEM(small) - 1], 1);
	server_call_cancel(w.call);
	w.call = NULL;
	set_service(&t, "other0", "second", "web", "'Tags':['common']");
	answers = t.w.nanswers;
	resume(&t, &w);
	ck_assert_uint_gt(t.w.nanswers, answers);
	watchers_clear(&w, 1);
	stage_clear(&t);
}
END_TEST

/* A follower that was behind has not applied the entries in a snapshot. */
START_TEST(change_that_arrives_in_a_snapshot_ends_the_next_call)
{
	struct stage follower, leader;
	struct wbuf snapshot;
	struct watcher w;
	uint64_t known;

	stage_setup(&follower, "");
	stage_setup(&leader, "");
	set_policy(&follower, 1, READ_ALL, "");
	set_policy(&leader, 1, READ_ALL, "");
	set_token(&follower, 2, 1, 1, "");
	set_token(&leader, 2, 1, 1, "");
	add_background(&follower, 0, 1);
	add_background(&leader, 0, 2);
	watcher_init(&follower, &w, &large[0], 2);
	server_call_cancel(w.call);
	w.call = NULL;
	known = w.known.index;
	while (next_index(&follower) < next_index(&leader))
		set_coordinate(&follower, "other0");
	wb_init(&snapshot, 0);
	store_dump(leader.w.srv->store, &snapshot);
	restore(&follower, &snapshot);
	resume(&follower, &w);
	ck_assert(!w.known.failed);
	ck_assert_uint_gt(w.known.index, known);
	wb_free(&snapshot);
	watchers_clear(&w, 1);
	stage_clear(&leader);
	stage_clear(&follower);
}
END_TEST

/* ---- tokens ---- */

START_TEST(acl_write_wakes_only_the_calls_whose_permissions_it_changes)
{
	struct watcher w[40];
	const size_t n = NELEM(w);
	struct stage t;

	stage_setup(&t, "");
	set_policy(&t, 1, READ_ALL, "");
	set_policy(&t, 2, "", "");
	for (unsigned i = 0; i < n; i++) {
		set_token(&t, i + 1, i < 10 ? 2 : 1, i < 5 ? 1 : 2, "");
		watcher_init(&t, &w[i], &large[0], i + 1);
	}
	set_token(&t, 99, 1, 1, "");
	set_token(&t, 20, 1, 2, "another description");
	set_policy(&t, 1, READ_ALL, "another description");
	ck_assert_uint_eq(count_woken(&t, w, n), 0);
	set_policy(&t, 2, READ_ALL, "");
	ck_assert_uint_eq(count_woken(&t, w, n), 10);
	/* Replication can deliver a role or policy after the link to it. */
	set_role(&t, 1, 3);
	ck_assert_uint_eq(count_woken(&t, w, n), 5);
	set_policy(&t, 3, READ_ALL, "");
	ck_assert_uint_eq(count_woken(&t, w, n), 5);
	DELETE_POLICY(&t, 1U);
	ck_assert_uint_eq(count_woken(&t, w, n), 30);
	DELETE_TOKEN(&t, 7U);
	ck_assert_uint_eq(count_woken(&t, w, n), 1);
	ck_assert(w[6].known.failed);
	watchers_clear(w, n);
	stage_clear(&t);
}
END_TEST

START_TEST(token_with_more_links_than_watches_follows_each_of_them)
{
	struct acl_token token = { .secret = S("secret-1"),
	    .accessor = S("dddddddd-0000-4000-8000-000000000001") };
	struct acl_tokens_set set = { .tokens = { &token, 1, true } };
	struct acl_link links[WATCH_MAX + 1] = { 0 };
	char ids[NELEM(links)][40];
	struct watcher w;
	struct wbuf entry;
	struct stage t;

	stage_setup(&t, "");
	for (unsigned i = 0; i < NELEM(links); i++) {
		set_policy(&t, i, "", "");
		(void)snprintf(ids[i], sizeof(ids[i]), POLICY, i);
		links[i].id = ids[i];
	}
	token.policies = (struct acl_link_vec){ links, NELEM(links), true };
	wb_init(&entry, 0);
	store_entry_acl(&entry, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &set);
	server_apply(next_index(&t), entry.p, entry.len, NULL, t.w.srv);
	wb_free(&entry);
	watcher_init(&t, &w, &large[0], 1);
	for (unsigned i = 0; i < NELEM(links); i++) {
		DELETE_POLICY(&t, i);
		ck_assert_uint_eq(count_woken(&t, &w, 1), 1);
	}
	watchers_clear(&w, 1);
	stage_clear(&t);
}
END_TEST

START_TEST(node_and_management_tokens_are_found_without_a_scan)
{
	struct stage t;
	uint64_t before;

	stage_setup(&t, "");
	for (unsigned i = 0; i < 50; i++)
		set_token(&t, i, 1, 1, "");
	before = store_count_visits(t.w.srv->store);
	node_token_revoke(t.w.srv, "HOST4", t.w.srv->agent.datacenter);
	ck_assert_str_eq(rights_admin_secret(t.rights), t.secret);
	ck_assert_uint_eq(store_count_visits(t.w.srv->store) - before, 2);
	stage_clear(&t);
}
END_TEST

START_TEST(reload_that_changes_permissions_ends_a_blocked_call)
{
	static const struct query web = { HEALTH, "'ServiceName':'web'", NULL,
	    true };
	struct watcher w = { .query = &web };
	uint64_t content;
	struct stage t;

	stage_init(&t, "");
	t.w.conf.acl.enabled = false;
	stage_start(&t);
	put_service(&t.w, "n1", "s1", "web", NULL);
	resume(&t, &w);
	/* The first round enables ACLs, and the second allows by default. */
	for (int round = 0; round < 2; round++) {
		content = w.known.content;
		stage_reload(&t);
		ck_assert(!is_woken(&w));
		t.w.conf.acl.enabled = true;
		t.w.conf.acl.default_allow = round == 1;
		stage_reload(&t);
		ck_assert_uint_eq(count_woken(&t, &w, 1), 1);
		ck_assert(!w.known.failed);
		ck_assert_uint_ne(w.known.content, content);
	}
	watchers_clear(&w, 1);
	stage_clear(&t);
}
END_TEST

#define N1_ID	"abcdef01-0000-4000-8000-000000000001"
#define N1	"{'Node':'n1','Address':'10.0.0.1','ID':'" N1_ID "'}"

static bool
has_text(const struct watcher *w, const char *text)
{
	return memmem(w->known.body.p, w->known.body.len, text,
	    strlen(text)) != NULL;
}

START_TEST(health_matters_to_a_reverse_lookup_only_if_the_address_is_shared)
{
	static const struct query reverse = { INSTANCES, REVERSE, NULL, false };
	struct watcher w[2];
	struct stage t;

	stage_setup(&t, "");
	set_policy(&t, 1, READ_ALL " service \\'beta\\' { policy = \\'deny\\' }",
	    "");
	set_token(&t, 1, 1, 1, "");
	REGISTER(&t, N1);
	set_service(&t, "n1", "s1", "alpha", "'Port':1");
	for (unsigned i = 0; i < NELEM(w); i++)
		watcher_init(&t, &w[i], &reverse, i);
	set_check(&t, "n1", "c1", "s1", "critical");
	ck_assert_uint_eq(count_woken(&t, w, NELEM(w)), 0);
	set_service(&t, "n1", "s2", "beta", "'Port':2");
	ck_assert_uint_eq(count_woken(&t, w, NELEM(w)), NELEM(w));
	ck_assert(has_text(&w[0], "beta") && !has_text(&w[0], "alpha"));
	/* This token cannot see the live one. */
	ck_assert(!has_text(&w[1], "beta") && has_text(&w[1], "alpha"));
	set_check(&t, "n1", "c2", "s2", "critical");
	ck_assert_uint_eq(count_woken(&t, w, NELEM(w)), NELEM(w));
	ck_assert(has_text(&w[0], "beta") && has_text(&w[0], "alpha"));
	watchers_clear(w, NELEM(w));
	stage_clear(&t);
}
END_TEST

static void
miss_removal_of_node(const struct query *node)
{
	uint64_t content, index;
	struct watcher w;
	struct stage t;

	stage_setup(&t, "");
	REGISTER(&t, N1);
	watcher_init(&t, &w, node, 0);
	server_call_cancel(w.call);
	answer_clear(&w.answer);
	w.call = NULL;
	content = w.known.content;
	index = w.known.index;
	DEREGISTER(&t, "{'Node':'n1'}");
	resume(&t, &w);
	ck_assert_uint_ne(w.known.content, content);
	/* A client that never lowers its index must not repeat the call. */
	ck_assert_uint_gt(w.known.index, index);
	REGISTER(&t, N1);
	ck_assert_uint_eq(count_woken(&t, &w, 1), 1);
	watchers_clear(&w, 1);
	stage_clear(&t);
}

START_TEST(node_removed_between_two_calls_ends_only_the_next)
{
	static const struct query nodes[] = {
		{ OF_NODE("Catalog.NodeServices"), "'Node':'n1'", NULL, true },
		{ OF_NODE("Catalog.NodeServices"), "'Node':'" N1_ID "'", NULL,
		    true },
		{ OF_NODE("Catalog.NodeServices"), "'Node':'ABCD'", NULL, true },
		{ OF_NODE("Catalog.NodeServiceList"), "'Node':'" N1_ID "'", NULL,
		    true }
	};

	for (size_t i = 0; i < NELEM(nodes); i++)
		miss_removal_of_node(&nodes[i]);
}
END_TEST

UNIT_MAIN("catalogd_wake",
    indexes_equal_a_scan_and_no_change_is_missed,
    work_for_a_change_does_not_grow_with_the_catalog,
    unrelated_writes_neither_wake_a_call_nor_end_the_next,
    another_instance_of_a_known_service_ends_a_watch_on_the_list,
    change_that_arrives_in_a_snapshot_ends_the_next_call,
    acl_write_wakes_only_the_calls_whose_permissions_it_changes,
    token_with_more_links_than_watches_follows_each_of_them,
    node_and_management_tokens_are_found_without_a_scan,
    reload_that_changes_permissions_ends_a_blocked_call,
    health_matters_to_a_reverse_lookup_only_if_the_address_is_shared,
    node_removed_between_two_calls_ends_only_the_next)
