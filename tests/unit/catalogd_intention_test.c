/*
 * Intentions in the store: precedence against an independent oracle, both
 * snapshot forms, Consul's log, and who is woken.
 */
#include <stdio.h>

#include "catalogd/server/acl/replicate_config.h"
#include "catalogd/server/store/store_config.h"
#include "common/entries/config_validate.h"
#include "common/entries/intention.h"
#include "common/schema/walk.h"
#include "tests/unit/catalogd_store_unit.h"

#define NAMES	5
#define ANY	(NAMES - 1)	/* the index of the wildcard */
#define STEPS	400

enum verdict { NO_RULE, DENY, ALLOW };

static const char *const names[NAMES] = { "api", "db", "pay", "web", "*" };

/* What the oracle knows, by source and then destination. */
struct oracle {
	enum verdict	rule[NAMES][NAMES];
	char		id[NAMES][NAMES][37];
	uint64_t	random;
};

static size_t
draw(struct oracle *o, size_t n)
{
	o->random = o->random * 6364136223846793005u + 1442695040888963407u;
	return (size_t)(o->random >> 33) % n;
}

static enum verdict
expected(const struct oracle *o, size_t from, size_t to)
{
	const enum verdict order[] = {
		o->rule[from][to], o->rule[ANY][to], o->rule[from][ANY],
		o->rule[ANY][ANY]
	};

	for (size_t i = 0; i < NELEM(order); i++)
		if (order[i] != NO_RULE)
			return order[i];
	return NO_RULE;
}

static enum verdict
decided(const struct store *s, const char *from, const char *to)
{
	struct intention_select		 sel = {
		.destination = to, .wildcards = true
	};
	struct indexed_intentions	 list = { 0 };
	const struct intention		*x;
	enum verdict			 v;

	store_intentions(s, &sel, &list.intentions);
	x = intention_for_source(&list.intentions, from);
	v = x == NULL ? NO_RULE : intention_allows(x) ? ALLOW : DENY;
	schema_clear(&indexed_intentions_schema, &list);
	return v;
}

static void
mutate(struct fixture *f, const char *op, const char *id, const char *from,
    const char *to, enum verdict v)
{
	struct source_mutation	m = {
		.id = strcmp(op, "create") == 0 ? NULL : (char *)id,
		.destination.name = (char *)to, .source.name = (char *)from,
		.value = { .name = (char *)from, .id = (char *)id,
		    .action = (char *)(v == ALLOW ? "allow" : "deny") }
	};
	struct wbuf		w;

	wb_init(&w, 0);
	store_entry_intention(&w, op, &m);
	apply(f, &w);
}

static void
write_text(struct fixture *f, const char *op, const char *text)
{
	struct config_entry	e;
	struct wbuf		w;

	ck_assert_ptr_null(config_entry_from_text(text, &e));
	wb_init(&w, 0);
	store_entry_config(&w, op, &e);
	schema_clear(&config_entry_schema, &e);
	apply(f, &w);
	ck_assert_ptr_null(f->a.error);
}

/* Applies an entry of type 12, which is given as JSON. */
static void
write_old(struct fixture *f, const char *op, const char *id, const char *from,
    const char *to, const char *more)
{
	struct json	*tree;
	struct wbuf	 w;
	char		*text, why[128];

	xasprintf(&text, "{\"Op\": \"%s\", \"Intention\": {\"ID\": \"%s\", "
	    "\"SourceName\": \"%s\", \"DestinationName\": \"%s\", %s}}", op, id,
	    from, to, more);
	tree = json_parse(text, strlen(text), why, sizeof(why));
	wb_init(&w, 0);
	wb_u8(&w, ENTRY_INTENTION);
	any_from_json(tree, &w);
	apply(f, &w);
	json_free(tree);
	free(text);
}

/* Replaces the store by its snapshot.  Returns a bit for each record type. */
static uint64_t
reload(struct fixture *f)
{
	struct store	*copy = store_new();
	struct wbuf	 first, second;
	struct rbuf	 r;
	const char	*why;
	uint64_t	 types = 0;

	wb_init(&first, 0);
	wb_init(&second, 0);
	store_dump(f->s, &first);
	ck_assert_int_eq(store_restore(copy, f->index, first.p, first.len,
	    &why), 0);
	store_dump(copy, &second);
	ck_assert_uint_eq(first.len, second.len);
	ck_assert_mem_eq(first.p, second.p, first.len);
	rb_init(&r, first.p, first.len);
	for (mp_skip(&r); r.n > 0; mp_skip(&r))
		types |= UINT64_C(1) << rb_u8(&r);
	wb_free(&first);
	wb_free(&second);
	store_free(f->s);
	f->s = copy;
	return types;
}

/* Returns true if all intentions of the destination have IDs. */
static bool
has_ids(const struct oracle *o, size_t to)
{
	for (size_t from = 0; from < NAMES; from++)
		if (o->rule[from][to] != NO_RULE && o->id[from][to][0] == '\0')
			return false;
	return true;
}

static void
step_by_id(struct fixture *f, struct oracle *o, size_t from, size_t to,
    enum verdict v)
{
	char	*id = o->id[from][to], fresh[37];
	bool	 possible = has_ids(o, to);

	if (*id != '\0')
		mutate(f, v == NO_RULE ? "delete" : "update", id, names[from],
		    names[to], v);
	else if (v != NO_RULE) {
		(void)snprintf(fresh, sizeof(fresh),
		    "%08x-0000-4000-8000-000000000000", (unsigned)f->index);
		mutate(f, "create", fresh, names[from], names[to], v);
		if (possible)
			memcpy(id, fresh, sizeof(fresh));
	} else
		return;
	ck_assert(possible == (f->a.error == NULL));
	if (possible && (o->rule[from][to] = v) == NO_RULE)
		*id = '\0';
}

static void
step_by_name(struct fixture *f, struct oracle *o, size_t from, size_t to,
    enum verdict v)
{
	mutate(f, v == NO_RULE ? "delete" : "upsert", NULL, names[from],
	    names[to], v);
	ck_assert_ptr_null(f->a.error);
	if (v == NO_RULE && o->rule[from][to] == NO_RULE)
		return;
	o->rule[from][to] = v;
	for (from = 0; from < NAMES; from++)
		o->id[from][to][0] = '\0';
}

static void
step_delete_entry(struct fixture *f, struct oracle *o, size_t to)
{
	char *text;

	xasprintf(&text, "Kind = \"" KIND_INTENTIONS "\" Name = \"%s\"",
	    names[to]);
	write_text(f, "delete", text);
	free(text);
	for (size_t from = 0; from < NAMES; from++) {
		o->rule[from][to] = NO_RULE;
		o->id[from][to][0] = '\0';
	}
}

/* Makes one store follow another, as a secondary datacenter does. */
static size_t
replicate(const struct store *primary, struct fixture *secondary)
{
	const struct config_entry	*e = NULL;
	struct config_entry_vec		 list = { 0 };
	struct follow_changes		 changes = { 0 };

	while ((e = store_config_next(primary, NULL, e)) != NULL)
		*(struct config_entry *)VEC_ADD(&list) = *e;
	follow_config_changes(secondary->s, &list, true, &changes);
	for (size_t i = 0; i < changes.n; i++)
		apply(secondary, &changes.item[i]);
	free(changes.item);
	free(list.item);
	return changes.n;
}

static void
check_step(const struct fixture *f, const struct fixture *secondary,
    const struct oracle *before, const struct oracle *o)
{
	for (size_t from = 0; from < ANY; from++)
		for (size_t to = 0; to < ANY; to++) {
			enum verdict v = expected(o, from, to);

			ck_assert(decided(f->s, names[from], names[to]) == v);
			ck_assert(decided(secondary->s, names[from],
			    names[to]) == v);
			if (v == expected(before, from, to))
				continue;
			ck_assert(changed(f, WATCH_INTENTIONS_TO, names[to]) ||
			    changed(f, WATCH_INTENTIONS_TO, "*"));
			ck_assert(changed(f, WATCH_INTENTIONS_FROM, "*") ||
			    changed(f, WATCH_INTENTIONS_FROM, names[from]));
		}
}

static void
run_seed(uint64_t seed)
{
	struct oracle	o = { .random = seed }, before;
	struct fixture	f, secondary;

	setup(&f);
	setup(&secondary);
	for (int i = 0; i < STEPS; i++) {
		size_t from = draw(&o, NAMES), to = draw(&o, NAMES);
		size_t how = draw(&o, 10);
		enum verdict v = (enum verdict)draw(&o, 3);

		before = o;
		changes_clear(&f.ch);
		if (how == 0)
			step_delete_entry(&f, &o, to);
		else if (how < 3)
			step_by_name(&f, &o, from, to, v);
		else
			step_by_id(&f, &o, from, to, v);
		for (size_t other = 0; other < NAMES; other++)
			ck_assert(other == to ||
			    !changed(&f, WATCH_INTENTIONS_TO, names[other]));
		if (draw(&o, 8) == 0)
			ck_assert((reload(&f) & 1u << ENTRY_CONFIG) == 0);
		(void)replicate(f.s, &secondary);
		ck_assert_uint_eq(replicate(f.s, &secondary), 0);
		check_step(&f, &secondary, &before, &o);
	}
	teardown(&secondary);
	teardown(&f);
}

START_TEST(random_writes_agree_with_the_oracle)
{
	const char *seed = getenv("SEED");

	for (uint64_t i = 1; i <= 4; i++)
		run_seed(strtoull(str_or(seed, "0"), NULL, 10) * 4 + i);
}
END_TEST

#define ALLOWS	"\"Action\": \"allow\""
#define DENIES	"\"Action\": \"deny\""

START_TEST(the_old_log_is_applied_as_consul_did)
{
	struct fixture f;

	setup(&f);
	write_old(&f, "create", S1, "web", "db", DENIES);
	write_old(&f, "create", S2, "WEB", "DB", ALLOWS);	/* rejected */
	ck_assert_ptr_null(store_intention_entry(f.s, S2));
	write_old(&f, "update", S1, "web", "pay", DENIES);
	ck_assert(decided(f.s, "web", "db") == NO_RULE);
	ck_assert(decided(f.s, "web", "pay") == DENY);
	write_old(&f, "create", S2, "*", "*", DENIES ", \"SourceNS\": \"*\", "
	    "\"DestinationNS\": \"*\"");
	write_old(&f, "create", S3, "*", "*", ALLOWS);
	(void)reload(&f);
	ck_assert(decided(f.s, "api", "db") == ALLOW);
	write_old(&f, "delete", S3, "", "", ALLOWS);
	ck_assert(decided(f.s, "api", "db") == DENY);
	write_old(&f, "create", S3, "api", "db",
	    ALLOWS ", \"SourceNS\": \"x\"");
	ck_assert(decided(f.s, "api", "db") == DENY);
	teardown(&f);
}
END_TEST

START_TEST(consuls_conversion_leaves_only_its_entries)
{
	struct fixture f;

	setup(&f);
	write_old(&f, "create", S1, "web", "db", ALLOWS);
	write_old(&f, "create", S2, "old", "vault", ALLOWS);
	write_text(&f, "upsert", "Kind = \"" KIND_INTENTIONS "\" Name = \"db\" "
	    "Sources { Name = \"web\" Action = \"deny\" Precedence = 9 }");
	write_old(&f, "delete-all", "", "", "", ALLOWS);
	ck_assert((reload(&f) & 1u << ENTRY_INTENTION) == 0);
	ck_assert(decided(f.s, "web", "db") == DENY);
	ck_assert(decided(f.s, "old", "vault") == NO_RULE);
	teardown(&f);
}
END_TEST

START_TEST(http_permissions_alone_need_the_new_form)
{
	struct fixture f;

	setup(&f);
	mutate(&f, "upsert", NULL, "web", "db", DENY);
	write_text(&f, CONFIG_OP_COPY, "Kind = \"" KIND_INTENTIONS "\" "
	    "Name = \"api\" Sources { Name = \"web\" Precedence = 9 "
	    "Permissions { Action = \"allow\" HTTP { PathExact = \"/\" } } }");
	ck_assert((reload(&f) & 1u << ENTRY_INTENTION) == 0);
	ck_assert(decided(f.s, "web", "api") == DENY);
	mutate(&f, "delete", NULL, "web", "api", DENY);
	ck_assert((reload(&f) & (1u << ENTRY_CONFIG | 1u << 31)) == 0);
	ck_assert(decided(f.s, "web", "DB") == DENY);
	teardown(&f);
}
END_TEST

#define TXN_OP_JSON(op, id, from)					\
	"{\"Intention\": {\"Op\": \"" op "\", \"Intention\": {\"ID\": \"" id \
	"\", \"SourceName\": \"" from "\", \"DestinationName\": \"db\", " \
	DENIES "}}}"

START_TEST(only_an_import_applies_the_intentions_of_a_transaction)
{
	static const char	 text[] = "{\"Ops\": ["
	    TXN_OP_JSON("delete", S1, "") ", "
	    TXN_OP_JSON("update", S2, "web") ", "
	    TXN_OP_JSON("update", S3, "api") "]}";
	struct fixture		 f;
	struct wbuf		 w;
	char			 why[128];
	struct json		*tree = json_parse(text, strlen(text), why,
				    sizeof(why));

	setup(&f);
	write_old(&f, "create", S1, "web", "db", ALLOWS);
	wb_init(&w, 0);
	wb_u8(&w, ENTRY_TXN);
	any_from_json(tree, &w);
	apply(&f, &w);
	ck_assert(decided(f.s, "web", "db") == ALLOW);
	wb_init(&w, 0);
	any_from_json(tree, &w);
	store_import_intentions(f.s, ++f.index, w.p, w.len);
	ck_assert(decided(f.s, "web", "db") == DENY);
	ck_assert(decided(f.s, "api", "db") == DENY);
	wb_free(&w);
	json_free(tree);
	teardown(&f);
}
END_TEST

START_TEST(a_change_drops_the_hash_that_consul_replicates_by)
{
	struct fixture f;

	setup(&f);
	write_text(&f, "upsert", "Kind = \"" KIND_INTENTIONS "\" Name = \"db\" "
	    "Hash = 7 Sources { Name = \"web\" Action = \"allow\" }");
	ck_assert_uint_eq(store_config(f.s, KIND_INTENTIONS, "db")->hash, 7);
	mutate(&f, "upsert", NULL, "web", "db", DENY);
	ck_assert_uint_eq(store_config(f.s, KIND_INTENTIONS, "db")->hash, 0);
	teardown(&f);
}
END_TEST

START_TEST(later_settings_are_stored_with_a_warning)
{
	static const struct {
		const char	*kind, *text, *stored, *warning;
		bool		 limits;
	} cases[] = {
		{ KIND_SERVICE_DEFAULTS, "mutual_tls_mode = \"strict\"",
		    "\"MutualTLSMode\":\"strict\"", NULL, false },
		{ KIND_PROXY_DEFAULTS, "MutualTLSMode = \"permissive\"",
		    "\"permissive\"", ": MutualTLSMode", true },
		{ KIND_SERVICE_DEFAULTS, "LocalConnectTimeoutMs = 5",
		    "Ms\":5", ": LocalConnectTimeoutMs", false },
		{ KIND_SERVICE_DEFAULTS, "max_inbound_connections = 5",
		    "Connections\":5", NULL, false },
		{ KIND_SERVICE_DEFAULTS, "max_inbound_connections = 5 "
		    "Protocol = \"http\" "
		    "EnvoyExtensions = [{ Name = \"x\" }]",
		    "[{\"Name\":\"x\"}]",
		    ": EnvoyExtensions, MaxInboundConnections", true },
		{ KIND_RESOLVER, "RequestTimeout = \"10s\"",
		    "\"RequestTimeout\":\"10s\"", ": RequestTimeout", false },
		{ KIND_INTENTIONS, "Sources { Name = \"web\" Permissions { "
		    "Action = \"allow\" JWT { Providers = [] } } }",
		    "\"JWT\":{\"Providers\":[]}", "denies", false }
	};

	for (size_t i = 0; i < NELEM(cases); i++) {
		struct config_entry	 e;
		struct fixture		 f;
		struct wbuf		 w;
		struct jw		*jw = jw_new(false);
		char			*text;

		setup(&f);
		xasprintf(&text, "Kind = \"%s\" Name = \"global\" %s",
		    cases[i].kind, cases[i].text);
		ck_assert_ptr_null(config_entry_from_text(text, &e));
		ck_assert_ptr_null(config_entry_check(&e));
		write_text(&f, CONFIG_OP_COPY, text);
		free(text);
		text = config_entry_warning(&e);
		ck_assert(cases[i].warning == NULL ? text == NULL :
		    strstr(str_or(text, ""), cases[i].warning) != NULL);
		ck_assert(config_limits_ignored(&e) == cases[i].limits);
		free(text);
		(void)reload(&f);
		wb_init(&w, 0);
		config_entry_to_json(store_config(f.s, e.kind, e.name), jw);
		ck_assert_int_eq(jw_take(jw, &w), 0);
		jw_free(jw);
		text = wb_detach_str(&w);
		ck_assert_msg(strstr(text, cases[i].stored) != NULL, "%s",
		    text);
		free(text);
		schema_clear(&config_entry_schema, &e);
		teardown(&f);
	}
}
END_TEST

START_TEST(consul_1_8_is_not_told_to_allow_more)
{
	const struct intention_select	all = { 0 };
	struct indexed_intentions	list = { 0 };
	struct fixture			f;

	setup(&f);
	write_text(&f, "upsert", "Kind = \"" KIND_INTENTIONS "\" Name = \"db\" "
	    "JWT { Providers = [{ Name = \"x\" }] } Sources = ["
	    "{ Name = \"api\" Peer = \"far\" Action = \"allow\" },"
	    "{ Name = \"web\" Action = \"allow\" }]");
	store_intentions(f.s, &all, &list.intentions);
	intentions_for_1_8(&list.intentions);
	ck_assert_uint_eq(list.intentions.n, 1);
	ck_assert_str_eq(list.intentions.item[0].source_name, "web");
	ck_assert_str_eq(list.intentions.item[0].action, "deny");
	schema_clear(&indexed_intentions_schema, &list);
	teardown(&f);
}
END_TEST

/* Returns the verdict of the first intention that a match by source lists. */
static enum verdict
listed_first(const struct store *s, const char *from, const char *to)
{
	const struct intention_select	 sel = {
		.source = from, .destination = to, .wildcards = true
	};
	struct indexed_intentions	 list = { 0 };
	enum verdict			 v = NO_RULE;

	store_intentions(s, &sel, &list.intentions);
	if (list.intentions.n > 0)
		v = intention_allows(list.intentions.item) ? ALLOW : DENY;
	schema_clear(&indexed_intentions_schema, &list);
	return v;
}

START_TEST(a_deny_covers_other_names_and_an_allow_does_not)
{
	static const struct {
		const char	*from, *to;
		enum verdict	 verdict;
	} cases[] = {
		{ "Web", "db", DENY }, { "WEB", "DB", DENY },
		{ "web-sidecar-proxy", "db", DENY },
		{ "wEb-Sidecar-Proxy", "db", DENY },
		{ "web-2", "db", ALLOW }, { "we", "db", ALLOW },
		{ "web-sidecar-proxy-2", "db", ALLOW },
		/* At equal precedence, a deny overrides an allow. */
		{ "Batch", "db", DENY }, { "batch", "db", DENY },
		{ "batch-sidecar-proxy", "db", DENY },
		/* HTTP permissions count as a deny. */
		{ "CRON", "db", DENY },
		{ "web", "pay", ALLOW }, { "Web", "pay", NO_RULE },
		{ "web-sidecar-proxy", "pay", NO_RULE },
		/* A higher precedence still overrides a deny. */
		{ "OLD", "api", DENY }, { "OLD", "db", ALLOW },
		{ "old-sidecar-proxy", "pay", ALLOW }, { "old", "pay", DENY }
	};
	struct fixture f;

	setup(&f);
	write_text(&f, "upsert", "Kind = \"service-defaults\" Name = \"db\" "
	    "Protocol = \"http\"");
	write_text(&f, "upsert", "Kind = \"" KIND_INTENTIONS "\" Name = \"db\" "
	    "Sources = [{ Name = \"cron\" Permissions = ["
	    "{ Action = \"allow\" HTTP { PathPrefix = \"/\" } }] }]");
	mutate(&f, "upsert", NULL, "*", "db", ALLOW);
	mutate(&f, "upsert", NULL, "web", "db", DENY);
	mutate(&f, "upsert", NULL, "Batch", "db", ALLOW);
	mutate(&f, "upsert", NULL, "batch", "db", DENY);
	mutate(&f, "upsert", NULL, "batch-sidecar-proxy", "db", ALLOW);
	mutate(&f, "upsert", NULL, "web", "pay", ALLOW);
	mutate(&f, "upsert", NULL, "old", "*", DENY);
	mutate(&f, "upsert", NULL, "old-sidecar-proxy", "pay", ALLOW);
	for (size_t i = 0; i < NELEM(cases); i++) {
		const char *from = cases[i].from, *to = cases[i].to;

		ck_assert_msg(decided(f.s, from, to) == cases[i].verdict &&
		    listed_first(f.s, from, to) == cases[i].verdict,
		    "%s => %s", from, to);
	}
	teardown(&f);
}
END_TEST

/* The API refuses these fields, but Consul's data can have them. */
static void
allow_source(struct config_entry *e, const char *name, const char *msgpack)
{
	struct entry_source *s = VEC_ADD(&e->sources);

	str_set(&s->name, name);
	str_set(&s->action, "allow");
	s->unknown.p = (uint8_t *)xstrdup(msgpack);
	s->unknown.n = strlen(msgpack);
}

START_TEST(a_source_in_another_namespace_or_partition_allows_nothing)
{
	struct config_entry	e = { 0 };
	struct fixture		f;
	struct wbuf		w;

	setup(&f);
	str_set(&e.kind, KIND_INTENTIONS);
	str_set(&e.name, "db");
	allow_source(&e, "web", "\201\251Namespace\244shop");
	allow_source(&e, "pay", "\201\251Partition\244shop");
	allow_source(&e, "api", "\201\251Namespace\247default");
	wb_init(&w, 0);
	store_entry_config(&w, CONFIG_OP_COPY, &e);
	schema_clear(&config_entry_schema, &e);
	apply(&f, &w);
	ck_assert_int_eq(decided(f.s, "web", "db"), NO_RULE);
	ck_assert_int_eq(decided(f.s, "pay", "db"), NO_RULE);
	ck_assert_int_eq(decided(f.s, "api", "db"), ALLOW);
	teardown(&f);
}
END_TEST

UNIT_MAIN("catalogd_intention", random_writes_agree_with_the_oracle,
    a_source_in_another_namespace_or_partition_allows_nothing,
    a_deny_covers_other_names_and_an_allow_does_not,
    consul_1_8_is_not_told_to_allow_more,
    only_an_import_applies_the_intentions_of_a_transaction,
    a_change_drops_the_hash_that_consul_replicates_by,
    later_settings_are_stored_with_a_warning,
    the_old_log_is_applied_as_consul_did,
    consuls_conversion_leaves_only_its_entries,
    http_permissions_alone_need_the_new_form)
