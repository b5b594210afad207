/*
 * Log entries that concern thousands of rows must call progress() as they go,
 * or the server sends no heartbeats while it applies them.
 *
 * The work on a row shows as calls that allocate, free, log or compare strings.
 * The linker redirects those calls and progress() to this file; see the
 * Makefile.  A loop that makes none of them goes unnoticed.  To find the loop
 * behind a failure, set CK_FORK=no and a breakpoint in report_overrun().
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/core/audit.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_key_history.h"
#include "catalogd/server/store/store_level.h"
#include "catalogd/server/store/store_use.h"
#include "catalogd/server/store/store_virtual.h"
#include "catalogd/server/stream/subscription.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/schema/walk.h"
#include "tests/unit/catalogd_world.h"

/* One row takes fewer calls than CALLS_MAX, and a loop over ROWS takes more. */
#define ROWS		2000u
#define CALLS_MAX	1000
/* The store frees this many keys of a deleted tree at once; see store_kv.c. */
#define TIDY_ROWS	10000u

#define UUID		"00000000-0000-4000-8000-%012u"
#define HOUR		"3600000000000"
#define CAUSE_JSON	"'DiscoCause':{'At':1700000000000000000,'By':'test'}"

/* ---- counting ---- */

static thread_local struct {
	const char	*work;		/* NULL while nothing is counted */
	unsigned	 calls;		/* since the last progress() */
	unsigned	 depth;		/* of counted calls */
} meter;

static void
report_overrun(void)
{
	const char *work = meter.work;

	meter.work = NULL;
	ck_abort_msg("%.200s: more than %d calls without progress()", work,
	    CALLS_MAX);
}

static void
enter(void)
{
	if (meter.depth++ == 0 && meter.work != NULL &&
	    ++meter.calls > CALLS_MAX)
		report_overrun();
}

/* Counts a call of the function, but not the calls that it makes itself. */
#define COUNTED(type, name, parameters, ...)				\
	typeof(name) __real_##name, __wrap_##name;			\
	type __wrap_##name parameters					\
	{								\
		enter();						\
		type result = __real_##name(__VA_ARGS__);		\
		meter.depth--;						\
		return result;						\
	}
#define COUNTED_VOID(name, parameters, ...)				\
	typeof(name) __real_##name, __wrap_##name;			\
	void __wrap_##name parameters					\
	{								\
		enter();						\
		__real_##name(__VA_ARGS__);				\
		meter.depth--;						\
	}

COUNTED(void *, malloc, (size_t n), n)
COUNTED(void *, calloc, (size_t n, size_t size), n, size)
COUNTED_VOID(free, (void *p), p)
COUNTED(int, strcmp, (const char *a, const char *b), a, b)
COUNTED(int, strcasecmp, (const char *a, const char *b), a, b)
COUNTED(int, strncmp, (const char *a, const char *b, size_t n), a, b, n)
COUNTED(void *, vec_add, (void *vec, size_t size), vec, size)
/* Decoding or clearing an entry or a record counts as one call. */
COUNTED(int, schema_decode, (struct schema *s, struct rbuf *r, void *obj), s,
    r, obj)
COUNTED(int, schema_decode_all, (struct schema *s, const void *p, size_t n,
    void *obj, const char **err), s, p, n, obj, err)
COUNTED_VOID(schema_clear, (struct schema *s, void *obj), s, obj)

typeof(log_audit) __wrap_log_audit;
typeof(progress) __wrap_progress;

void
__wrap_log_audit(const char *, ...)
{
	enter();
	meter.depth--;
}

void
__wrap_progress(void)
{
	meter.calls = 0;
}

static void
meter_start(const char *work)
{
	meter.work = work;
	meter.calls = 0;
}

static void
meter_stop(void)
{
	meter.work = NULL;
}

/* ---- a leader whose loop stands still ---- */

static struct world		 w;
static uint64_t			 last_index;
static struct subscriber	 subscribers[4];
static size_t			 nsubscribers;

/* Applies an entry as Raft would, and frees it. */
static void
apply_bytes(const char *name, struct wbuf *entry)
{
	meter_start(name);
	server_apply(++last_index, entry->p, entry->len, NULL, w.srv);
	meter_stop();
	wb_free(entry);
}

/* The body is JSON with single quotes, and has the field names of msgpack. */
static void __attribute__((format(printf, 2, 3)))
apply(enum store_entry type, const char *format, ...)
{
	struct wbuf	 entry;
	struct json	*body;
	char		*text, err[256];
	va_list		 ap;

	va_start(ap, format);
	xvasprintf(&text, format, ap);
	va_end(ap);
	for (char *p = text; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	if ((body = json_parse(text, strlen(text), err, sizeof(err))) == NULL)
		ck_abort_msg("%s: %s", text, err);
	wb_init(&entry, 0);
	wb_u8(&entry, type);
	any_from_json(body, &entry);
	audit_stamp(&entry, "test");
	apply_bytes(text, &entry);
	json_free(body);
	free(text);
}

/* This stands for the work that the agent does for each name. */
static void
on_name(enum view_kind, const char *name, bool, void *)
{
	free(xstrdup(name));
}

static void
on_wake(void *)
{
}

static void
subscribe(enum subscribe_topic topic, const char *key)
{
	const struct subscribe_request	 req = {
		.topic = topic, .key = S(key)
	};
	struct subscriber		*s = &subscribers[nsubscribers++];
	const struct acl_part		 web = {
		"web", acl_rules_of_service("web")
	};
	struct acl			*acl;

	acl = acl_new("reader", &web, 1, ACL_DEFAULT_ALLOW);
	subscriber_init(s, subscriptions_topics(w.srv), on_wake, NULL);
	subscriber_start(s, &req,
	    &(struct start_context){ .store = w.srv->store, .acl = acl });
	ck_assert_ptr_nonnull(s->topic);
	acl_drop(acl);
	acl_rules_drop(web.rules);
}

/* An empty snapshot removes whatever the new leader has had time to write. */
static void
start(void)
{
	struct store	*empty = store_new();
	struct wbuf	 state;
	const char	*why = "";

	world_init(&w, "");
	w.env.name = on_name;
	world_start(&w);
	put_node(&w, "first", "10.0.0.1");
	ck_assert(server_established(w.srv));
	last_index = 1000;
	wb_init(&state, 0);
	store_dump(empty, &state);
	ck_assert_msg(snapshot_restore(last_index, state.p, state.len, &why,
	    w.srv) == 0, "%s", why);
	wb_free(&state);
	store_free(empty);
	apply(ENTRY_NOTE, "{'Keep':" HOUR ",'Level':{'Level':%u}}",
	    DISCO_LEVEL);
}

static void
stop(void)
{
	while (nsubscribers > 0)
		subscriber_clear(&subscribers[--nsubscribers]);
	world_clear(&w);
}

/* ---- rows ---- */

static void
add_node(const char *node, const char *address)
{
	apply(ENTRY_REGISTER, "{'Node':'%s','Address':'%s'," CAUSE_JSON "}",
	    node, address);
}

static void
remove_node(const char *node)
{
	apply(ENTRY_DEREGISTER, "{'Node':'%s'," CAUSE_JSON "}", node);
	ck_assert_ptr_null(store_node(w.srv->store, node));
}

static void
set_node_check(const char *status)
{
	apply(ENTRY_REGISTER, "{'Node':'n','SkipNodeUpdate':true,'Check':{"
	    "'Node':'n','CheckID':'alive','Status':'%s'}," CAUSE_JSON "}",
	    status);
}

/* Each instance has a check.  With a NULL name, each is its own service. */
static void
add_instances(const char *name, unsigned first, unsigned n)
{
	const size_t	before = store_count_services(w.srv->store);
	char		id[16];

	for (unsigned i = first; i < first + n; i++) {
		snprintf(id, sizeof(id), "s%u", i);
		apply(ENTRY_REGISTER, "{'Node':'n','SkipNodeUpdate':true,"
		    "'Service':{'ID':'%s','Service':'%s','Port':80,"
		    "'Tags':['%s'],'Connect':{'Native':true}},"
		    "'Check':{'Node':'n','CheckID':'%s','ServiceID':'%s',"
		    "'Status':'passing'}," CAUSE_JSON "}", id, str_or(name, id),
		    id, id, id);
	}
	ck_assert_uint_eq(store_count_services(w.srv->store), before + n);
}

static void
add_session(unsigned id, unsigned name, const char *behavior)
{
	apply(ENTRY_SESSION, "{'Op':'create','Session':{'ID':'" UUID "',"
	    "'Name':'%u','Node':'n','TTL':'1h','LockDelay':" HOUR ","
	    "'Behavior':'%s','NodeChecks':['alive']}}", id, name, behavior);
	ck_assert_uint_eq(store_index(w.srv->store)->sessions,
	    store_applied(w.srv->store));
}

static void
end_session(unsigned id)
{
	apply(ENTRY_SESSION, "{'Op':'destroy','Session':{'ID':'" UUID "'},"
	    CAUSE_JSON "}", id);
}

/* Adds a check whose status follows the sessions of that name. */
static void
add_session_check(unsigned id, unsigned name)
{
	apply(ENTRY_REGISTER, "{'Node':'n','SkipNodeUpdate':true,'Check':{"
	    "'Node':'n','CheckID':'c%u','Type':'session','Status':'critical',"
	    "'Definition':{'SessionName':'%u'}}}", id, name);
}

/* The keys have a TTL.  A lock belongs to the session 0. */
static void
write_keys(const char *op, const char *prefix, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		apply(ENTRY_KV, "{'Op':'%s','DirEnt':{'Key':'%s%u','Value':'v',"
		    "'TTL':" HOUR ",'Session':'" UUID "'}," CAUSE_JSON "}", op,
		    prefix, i, 0u);
	ck_assert_uint_eq(store_index(w.srv->store)->kvs,
	    store_applied(w.srv->store));
}

static void
delete_tree(const char *prefix)
{
	apply(ENTRY_KV, "{'Op':'delete-tree','DirEnt':{'Key':'%s'},"
	    CAUSE_JSON "}", prefix);
	ck_assert_uint_eq(store_index(w.srv->store)->kvs,
	    store_applied(w.srv->store));
}

static void
add_tombstones(const char *prefix)
{
	write_keys("set", prefix, ROWS);
	write_keys("delete", prefix, ROWS);
}

static void
keep_versions(const char *prefix, unsigned max_bytes)
{
	apply(ENTRY_KEY_HISTORY, "{'Format':%d,'Op':%d,'Rule':{'Prefix':'%s',"
	    "'Versions':10,'MaxAge':" HOUR ",'MaxBytes':%u}}",
	    KEY_HISTORY_FORMAT, KEY_HISTORY_SET_RULE, prefix, max_bytes);
	ck_assert(store_key_history_covers(w.srv->store, prefix));
}

/* The queries belong to the session 0. */
static void
add_queries(void)
{
	for (unsigned i = 0; i < ROWS; i++)
		apply(ENTRY_QUERY, "{'Op':'create','Query':{'ID':'" UUID "',"
		    "'Name':'q%u','Session':'" UUID "','Service':{"
		    "'Service':'web'}}," CAUSE_JSON "}", i, i, 0u);
	ck_assert_uint_eq(store_index(w.srv->store)->queries,
	    store_applied(w.srv->store));
}

/* The tokens and binding rules belong to the auth method "m". */
static void
add_logins(void)
{
	apply(ENTRY_ACL_AUTH_METHODS,
	    "{'AuthMethods':[{'Name':'m','Type':'jwt'}]}");
	for (unsigned i = 0; i < ROWS; i++) {
		apply(ENTRY_ACL_TOKENS, "{'Tokens':[{'AccessorID':'" UUID "',"
		    "'SecretID':'" UUID "','AuthMethod':'m','Local':true}]}",
		    i, ROWS + i);
		apply(ENTRY_ACL_BINDING_RULES, "{'BindingRules':[{'ID':'" UUID
		    "','AuthMethod':'m','BindType':'role','BindName':'r'}]}",
		    i);
	}
	ck_assert_uint_eq(store_index(w.srv->store)->acl_tokens + 1,
	    store_applied(w.srv->store));
	ck_assert_uint_eq(store_index(w.srv->store)->acl_binding_rules,
	    store_applied(w.srv->store));
}

static void
set_config(const char *kind, const char *name, const char *fields)
{
	struct config_entry	 e;
	struct wbuf		 entry;
	char			*text;

	xasprintf(&text, "{\"Kind\":\"%s\",\"Name\":\"%s\"%s}", kind, name,
	    fields);
	ck_assert_pstr_eq(config_entry_from_text(text, &e), NULL);
	wb_init(&entry, 0);
	store_entry_config(&entry, "upsert", &e);
	apply_bytes(text, &entry);
	ck_assert_uint_eq(store_config(w.srv->store, kind, name)->modify_index,
	    store_applied(w.srv->store));
	schema_clear(&config_entry_schema, &e);
	free(text);
}

/* Each of them redirects to the service "web". */
static void
add_resolvers(void)
{
	char name[16];

	for (unsigned i = 0; i < ROWS; i++) {
		snprintf(name, sizeof(name), "r%u", i);
		set_config("service-resolver", name,
		    ",\"Redirect\":{\"Service\":\"web\"}");
	}
}

static void
enable_virtual_addresses(void)
{
	struct wbuf entry;

	wb_init(&entry, 0);
	store_entry_virtual(&entry);
	apply_bytes("virtual addresses", &entry);
	ck_assert(store_virtual_enabled(w.srv->store));
}

/* Starts with the node "n", its check "alive" and its session 0. */
static void
start_with_session(const char *behavior)
{
	start();
	add_node("n", "10.0.0.1");
	set_node_check("passing");
	add_session(0, 0, behavior);
}

/* ---- keys ---- */

START_TEST(deleting_a_tree)
{
	start();
	add_tombstones("t/gone");
	write_keys("set", "t/", ROWS);
	subscribe(TOPIC_KEYS, "t/");
	delete_tree("t/");
	stop();
}
END_TEST

START_TEST(deleting_a_tree_that_is_freed_later)
{
	start_with_session("release");
	write_keys("lock", "t/", TIDY_ROWS + ROWS);
	delete_tree("t/");
	stop();
}
END_TEST

START_TEST(reaping_tombstones)
{
	start();
	add_tombstones("t/");
	apply(ENTRY_TOMBSTONE, "{'Op':'reap','ReapIndex':%llu}",
	    (unsigned long long)last_index);
	stop();
}
END_TEST

START_TEST(changing_the_history_of_keys)
{
	static const enum key_history_op removals[] = {
		KEY_HISTORY_PURGE_PREFIX, KEY_HISTORY_EXPIRE,
		KEY_HISTORY_REMOVE_RULE
	};

	start();
	keep_versions("t/", RETENTION_BYTES);
	for (size_t i = 0; i < NELEM(removals); i++) {
		write_keys("set", "t/a/", ROWS);
		delete_tree("t/");
		apply(ENTRY_KEY_HISTORY, "{'Format':%d,'Op':%d,'Key':'t/',"
		    "'Now':1800000000000000000}", KEY_HISTORY_FORMAT,
		    removals[i]);
	}
	keep_versions("t/", RETENTION_BYTES);
	write_keys("set", "t/a/", ROWS);
	keep_versions("t/", RETENTION_BYTES - 1);
	keep_versions("t/a/", RETENTION_BYTES);
	keep_versions("t/a/", RETENTION_BYTES_MIN);
	stop();
}
END_TEST

/* ---- sessions ---- */

static void
end_a_session_with_many_rows(const char *behavior)
{
	start_with_session(behavior);
	write_keys("lock", "t/", ROWS);
	add_queries();
	for (unsigned i = 0; i < ROWS; i++)
		add_session_check(i, 0);
	subscribe(TOPIC_KEYS, "t/");
	end_session(0);
	ck_assert_uint_eq(store_index(w.srv->store)->kvs,
	    store_applied(w.srv->store));
	stop();
}

START_TEST(ending_a_session_that_releases_its_keys)
{
	end_a_session_with_many_rows("release");
}
END_TEST

START_TEST(ending_a_session_that_deletes_its_keys)
{
	end_a_session_with_many_rows("delete");
}
END_TEST

/* Checks follow the first third, and the last third shares one name. */
START_TEST(failing_the_check_of_many_sessions)
{
	start_with_session("release");
	for (unsigned i = 1; i <= 3 * ROWS; i++) {
		if (i <= ROWS)
			add_session_check(i, i);
		add_session(i, i <= 2 * ROWS ? i : 1, "release");
	}
	set_node_check("critical");
	ck_assert_uint_eq(store_index(w.srv->store)->sessions,
	    store_applied(w.srv->store));
	stop();
}
END_TEST

/* ---- the catalog ---- */

static void
change_a_node_with_many_instances(const char *service)
{
	start_with_session("release");
	add_instances(service, 0, ROWS);
	for (unsigned i = 1; i < ROWS; i++)
		add_session(i, i, "release");
	subscribe(TOPIC_HEALTH, "web");
	subscribe(TOPIC_MESH, "web");
	subscribe(TOPIC_CHECKS, SUBSCRIBE_ANY);
	add_node("n", "10.0.0.2");
	set_node_check("warning");
	apply(ENTRY_REGISTER, "{'Node':'n','Address':'10.0.0.2',"
	    "'ID':'" UUID "','NodeMeta':{'external-node':'true'},"
	    CAUSE_JSON "}", 1u);
	remove_node("n");
	stop();
}

START_TEST(changing_a_node_with_one_large_service)
{
	change_a_node_with_many_instances("web");
}
END_TEST

START_TEST(changing_a_node_with_many_services)
{
	change_a_node_with_many_instances(NULL);
}
END_TEST

START_TEST(renaming_a_node)
{
	start();
	apply(ENTRY_REGISTER, "{'Node':'n','Address':'10.0.0.1','ID':'" UUID
	    "'}", 1u);
	add_instances(NULL, 0, ROWS);
	apply(ENTRY_REGISTER, "{'Node':'new','Address':'10.0.0.1','ID':'" UUID
	    "'," CAUSE_JSON "}", 1u);
	ck_assert_ptr_null(store_node(w.srv->store, "n"));
	stop();
}
END_TEST

/* The limit on external nodes counts their checks, once it has been used. */
START_TEST(making_a_node_external_and_back)
{
	struct store_use *use;

	start();
	add_node("n", "10.0.0.1");
	add_instances("web", 0, ROWS);
	use = store_use_get(w.srv->store, STORE_USE_EXTERNAL, NULL);
	apply(ENTRY_REGISTER, "{'Node':'n','Address':'10.0.0.1',"
	    "'NodeMeta':{'external-node':'true'}}");
	add_node("n", "10.0.0.1");
	store_use_drop(use);
	stop();
}
END_TEST

START_TEST(changing_an_instance_with_many_checks)
{
	start();
	add_node("n", "10.0.0.1");
	add_instances("web", 0, 1);
	for (unsigned i = 0; i < ROWS; i++)
		apply(ENTRY_REGISTER, "{'Node':'n','SkipNodeUpdate':true,"
		    "'Check':{'Node':'n','CheckID':'c%u','ServiceID':'s0',"
		    "'Status':'passing'}}", i);
	ck_assert_uint_eq(store_count_checks(w.srv->store), ROWS + 1);
	apply(ENTRY_REGISTER, "{'Node':'n','SkipNodeUpdate':true,'Service':{"
	    "'ID':'s0','Service':'db','Tags':['new']}," CAUSE_JSON "}");
	apply(ENTRY_DEREGISTER, "{'Node':'n','ServiceID':'s0'," CAUSE_JSON "}");
	ck_assert_uint_eq(store_count_checks(w.srv->store), 0);
	stop();
}
END_TEST

START_TEST(turning_the_history_off)
{
	start();
	add_node("n", "10.0.0.1");
	add_instances(NULL, 0, ROWS);
	ck_assert_uint_eq(store_history_index(w.srv->store),
	    store_applied(w.srv->store));
	apply(ENTRY_NOTE, "{'Keep':-1}");
	ck_assert_int_eq(store_history_keep(w.srv->store), 0);
	stop();
}
END_TEST

/* ---- the mesh ---- */

START_TEST(assigning_and_removing_virtual_addresses)
{
	start();
	add_node("n", "10.0.0.1");
	add_instances(NULL, 0, ROWS);
	add_resolvers();
	enable_virtual_addresses();
	/* Every 1,024th new address begins a search for unused ones. */
	add_instances(NULL, ROWS, 1024);
	apply(ENTRY_NOTE, "{'Level':{'Level':%d,'Checked':%llu}}",
	    LEVEL_VIRTUAL - 1, (unsigned long long)last_index);
	ck_assert(!store_virtual_enabled(w.srv->store));
	stop();
}
END_TEST

START_TEST(changing_an_entry_that_many_others_depend_on)
{
	start();
	add_resolvers();
	set_config("proxy-defaults", "global",
	    ",\"Config\":{\"protocol\":\"http\"}");
	set_config("service-defaults", "web", ",\"Protocol\":\"http\"");
	set_config("service-resolver", "web", ",\"ConnectTimeout\":\"1s\"");
	stop();
}
END_TEST

/* ---- access control ---- */

START_TEST(deleting_an_auth_method)
{
	start();
	add_logins();
	apply(ENTRY_ACL_AUTH_METHODS_DELETE, "{'AuthMethodNames':['m']}");
	ck_assert_uint_eq(store_index(w.srv->store)->acl_tokens,
	    store_applied(w.srv->store));
	stop();
}
END_TEST

START_TEST(parsing_a_large_policy)
{
	struct acl_rules	*rules;
	struct wbuf		 policy;
	char			*text, *why = NULL;

	wb_init(&policy, 0);
	for (unsigned i = 0; i < ROWS; i++)
		wb_printf(&policy, "key \"k%u\" { policy = \"read\" }\n", i);
	text = wb_detach_str(&policy);
	meter_start("a policy");
	rules = acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why);
	meter_stop();
	ck_assert_pstr_eq(why, NULL);
	acl_rules_drop(rules);
	free(text);
}
END_TEST

/* ---- long lists in one entry ---- */

/* The last field is a list of ROWS elements, each of which has its own UUID. */
static void
apply_list(enum store_entry type, const char *fields, const char *before,
    const char *after)
{
	struct wbuf list;

	wb_init(&list, 0);
	for (unsigned i = 0; i < ROWS; i++)
		wb_printf(&list, "%s%s" UUID "%s", i > 0 ? "," : "", before, i,
		    after);
	apply(type, "{%s:[%.*s]}", fields, (int)list.len, (const char *)list.p);
	wb_free(&list);
}

START_TEST(registering_many_checks)
{
	start();
	apply_list(ENTRY_REGISTER, "'Node':'n','Address':'10.0.0.1',"
	    CAUSE_JSON ",'Checks'", "{'Node':'n','CheckID':'", "'}");
	ck_assert_uint_eq(store_count_checks(w.srv->store), ROWS);
	stop();
}
END_TEST

START_TEST(applying_long_transactions)
{
	struct member m = member("other", "10.0.0.9", MEMBER_ALIVE, "node");

	start();
	/* The leader looks for each changed node among the pending members. */
	server_member(w.srv, &m);
	schema_clear(&member_schema, &m);
	apply_list(ENTRY_TXN, "'Ops'", "{'KV':{'Verb':'set','DirEnt':{'Key':'",
	    "'}}}");
	ck_assert_uint_eq(store_count_keys(w.srv->store), ROWS);
	apply_list(ENTRY_TXN, "'Ops'", "{'KV':{'Verb':'get','DirEnt':{'Key':'",
	    "'}}}");
	apply_list(ENTRY_TXN, "'Ops'",
	    "{'Node':{'Verb':'set','Node':{'Address':'10.0.0.1','Node':'",
	    "'}}}");
	ck_assert_uint_eq(store_count_nodes(w.srv->store), ROWS);
	apply_list(ENTRY_TXN, "'Ops'", "{'Check':{'Verb':'set','Check':{"
	    "'CheckID':'c','Node':'", "'}}}");
	ck_assert_uint_eq(store_count_checks(w.srv->store), ROWS);
	apply_list(ENTRY_TXN, "'Ops'", "{'Node':{'Verb':'get','Node':{"
	    "'Node':'missing-", "'}}}");
	apply_list(ENTRY_TXN, "'Ops'", "{'Node':{'Verb':'delete','Node':{"
	    "'Node':'", "'}}}");
	ck_assert_uint_eq(store_count_nodes(w.srv->store), 0);
	stop();
}
END_TEST

START_TEST(deleting_many_tokens)
{
	start();
	add_logins();
	apply_list(ENTRY_ACL_TOKENS_DELETE, "'TokenIDs'", "'", "'");
	ck_assert_uint_eq(store_index(w.srv->store)->acl_tokens,
	    store_applied(w.srv->store));
	stop();
}
END_TEST

/* ---- the whole state ---- */

static void
add_all_kinds_of_rows(void)
{
	char node[16];

	enable_virtual_addresses();
	keep_versions("t/", RETENTION_BYTES);
	for (unsigned i = 1; i < ROWS; i++) {
		snprintf(node, sizeof(node), "n%u", i);
		add_node(node, "10.0.0.1");
		add_session(i, i, "release");
	}
	add_instances(NULL, 0, ROWS);
	add_tombstones("gone/");
	write_keys("lock", "t/", ROWS);
	add_queries();
	add_logins();
	add_resolvers();
}

/* Applies one of a restore's entries, which snapshot.c describes. */
static void
apply_restore(uint8_t op, const void *body, size_t len)
{
	struct wbuf entry;

	wb_init(&entry, 0);
	wb_u8(&entry, ENTRY_RESTORE);
	wb_u8(&entry, op);
	wb_u64(&entry, 1);
	wb_bytes(&entry, body, len);
	apply_bytes("a restore", &entry);
}

static void
restore(const struct wbuf *state)
{
	const struct store	*before = w.srv->store;
	struct wbuf		 head;

	wb_init(&head, 0);
	wb_u64(&head, last_index);
	wb_u64(&head, state->len);
	apply_restore(0, head.p, head.len);
	apply_restore(1, state->p, state->len);
	apply_restore(2, "", 0);
	ck_assert(w.srv->store != before);
	wb_free(&head);
}

/* The second backup has none of the rows, so all locks are lost. */
START_TEST(saving_and_restoring_a_backup)
{
	struct wbuf small, large;

	start_with_session("release");
	wb_init(&small, 0);
	store_dump(w.srv->store, &small);
	add_all_kinds_of_rows();
	wb_init(&large, 0);
	meter_start("saving a backup");
	store_dump(w.srv->store, &large);
	meter_stop();
	subscribe(TOPIC_KEYS, "t/");
	restore(&large);
	restore(&small);
	wb_free(&small);
	wb_free(&large);
	stop();
}
END_TEST

START_TEST(writing_and_loading_a_raft_snapshot)
{
	struct wbuf	 state;
	const char	*why = "";
	int		 rc;

	start_with_session("delete");
	write_keys("lock", "delayed/", ROWS);
	end_session(0);
	add_session(0, 0, "release");
	add_all_kinds_of_rows();
	wb_init(&state, 0);
	meter_start("writing a snapshot");
	snapshot_dump(&state, w.srv);
	meter_start("loading a snapshot");
	rc = snapshot_restore(last_index, state.p, state.len, &why, w.srv);
	meter_stop();
	ck_assert_msg(rc == 0, "%s", why);
	ck_assert_uint_eq(store_count_services(w.srv->store), ROWS);
	wb_free(&state);
	stop();
}
END_TEST

UNIT_MAIN("catalogd_progress",
    deleting_a_tree,
    deleting_a_tree_that_is_freed_later,
    reaping_tombstones,
    changing_the_history_of_keys,
    ending_a_session_that_releases_its_keys,
    ending_a_session_that_deletes_its_keys,
    failing_the_check_of_many_sessions,
    changing_a_node_with_one_large_service,
    changing_a_node_with_many_services,
    renaming_a_node,
    making_a_node_external_and_back,
    changing_an_instance_with_many_checks,
    turning_the_history_off,
    assigning_and_removing_virtual_addresses,
    changing_an_entry_that_many_others_depend_on,
    deleting_an_auth_method,
    parsing_a_large_policy,
    registering_many_checks,
    applying_long_transactions,
    deleting_many_tokens,
    saving_and_restoring_a_backup,
    writing_and_loading_a_raft_snapshot)
