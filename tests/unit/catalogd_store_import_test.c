/*
 * The replay of Consul's log: doubtful intentions, and the report.
 * interop/import-random compares the other rules with Consul itself.
 */
#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_import.h"
#include "tests/unit/catalogd_store_unit.h"

#define ENTRY(kind, name) "Kind = \"" kind "\" Name = \"" name "\" "
#define PROTOCOL(p)	ENTRY("service-defaults", "db") "Protocol = \"" p "\""
#define GLOBAL(p)	ENTRY("proxy-defaults", "global") \
			"Config { protocol = \"" p "\" }"
#define SOURCES(list)	ENTRY("service-intentions", "db") "Sources = [" list "]"
#define ALLOW(name)	"{ Name = \"" name "\" Action = \"allow\" },"
#define DENY(name)	"{ Name = \"" name "\" Action = \"deny\" },"
#define HTTP(name)	"{ Name = \"" name "\" Permissions = [{ Action = " \
			"\"allow\" HTTP { PathPrefix = \"/\" } }] },"
#define OLD		SOURCES(ALLOW("a") ALLOW("b") ALLOW("c") DENY("d"))
#define NEW		SOURCES(ALLOW("a") HTTP("c") ALLOW("d") DENY("e"))
#define INGRESS		ENTRY("ingress-gateway", "in") "Listeners = [{ Port " \
			"= 80 Services = [{ Name = \"db\" }] }]"

#define AS_OLD		"a:allow b:allow c:allow d:deny "
#define AS_BOTH		"a:allow c:deny d:deny e:deny "
#define RESTRICTED	"These entries may deny callers that Consul allows: " \
			"service-intentions/db."

static const struct {
	const char	*writes[6];	/* One with a ModifyIndex is a CAS. */
	const char	*intentions, *doubts;
} logs[] = {
	/* A service that never had HTTP leaves no doubt about the refusal. */
	{ { OLD, NEW }, AS_OLD, "The import refuses the last write to these "
	    "entries: service-intentions/db." },
	{ { OLD, NEW, OLD }, AS_OLD, "" },
	{ { OLD, INGRESS, PROTOCOL("http"), NEW },
	    "a:allow c: d:allow e:deny ", "" },

	{ { PROTOCOL("http"), PROTOCOL("tcp"), OLD, NEW }, AS_BOTH, RESTRICTED },
	{ { GLOBAL("http"), GLOBAL("tcp"), OLD, NEW }, AS_BOTH, RESTRICTED },
	{ { PROTOCOL(""), GLOBAL("http"), OLD, NEW }, AS_BOTH, RESTRICTED },
	{ { GLOBAL("http"), PROTOCOL(""), NEW }, "c:deny e:deny ", RESTRICTED },
	{ { OLD, SOURCES(ALLOW("a")) " JWT { Providers = [{ Name = \"x\" }] }" },
	    "a:deny d:deny ", RESTRICTED },
	/* HTTP permissions allow some requests, so they can be revoked too. */
	{ { PROTOCOL("http"), SOURCES(HTTP("a") HTTP("b")),
	    SOURCES(DENY("a")) " JWT { Providers = [{ Name = \"x\" }] }" },
	    "a:deny b:deny ", RESTRICTED },

	/* A later CAS is doubtful too, but a plain write ends the doubt. */
	{ { GLOBAL("http"), GLOBAL("tcp"), OLD, NEW,
	    SOURCES(ALLOW("f")) " ModifyIndex = 4" }, "c:deny d:deny e:deny ",
	    RESTRICTED },
	{ { GLOBAL("http"), GLOBAL("tcp"), NEW, OLD }, AS_OLD, "" }
};

static void
replay(struct store *s, const char *text)
{
	struct config_entry	e;
	struct wbuf		w;

	ck_assert_pstr_eq(config_entry_from_text(text, &e), NULL);
	wb_init(&w, 0);
	store_entry_config(&w, e.modify_index > 0 ? "upsert-cas" : "upsert", &e);
	ck_assert_ptr_null(store_import_apply(s, store_applied(s) + 1, w.p,
	    w.len));
	schema_clear(&config_entry_schema, &e);
	wb_free(&w);
}

static void
expect_intentions(const struct store *s, const char *expected)
{
	struct indexed_intentions	 list = { 0 };
	struct wbuf			 w;
	char				*text;

	store_intentions(s, &(struct intention_select){ 0 }, &list.intentions);
	wb_init(&w, 0);
	for (size_t i = 0; i < list.intentions.n; i++)
		wb_printf(&w, "%s:%s ", list.intentions.item[i].source_name,
		    str_or(list.intentions.item[i].action, ""));
	text = wb_detach_str(&w);
	ck_assert_str_eq(text, expected);
	free(text);
	schema_clear(&indexed_intentions_schema, &list);
}

START_TEST(a_doubtful_write_only_takes_access_away)
{
	for (size_t i = 0; i < NELEM(logs); i++) {
		struct store		*s = store_new();
		struct import_report	 report;

		store_import_begin(s);
		for (size_t k = 0; logs[i].writes[k] != NULL; k++)
			replay(s, logs[i].writes[k]);
		report = store_import_end(s);
		expect_intentions(s, logs[i].intentions);
		ck_assert_str_eq(str_or(report.doubts, ""), logs[i].doubts);
		ck_assert_uint_eq(report.restricted,
		    str_equal(logs[i].doubts, RESTRICTED));
		free(report.doubts);
		store_free(s);
	}
}
END_TEST

START_TEST(the_report_counts_what_it_cannot_name)
{
	struct store	*s = store_new();
	char		*text;

	store_import_begin(s);
	for (int i = 100; i < 200; i++) {
		xasprintf(&text, ENTRY("service-router", "%d"), i);
		replay(s, text);
		free(text);
	}
	text = store_import_end(s).doubts;
	ck_assert_msg(strstr(text, "router/115, 84 more.") != NULL, "%s", text);
	free(text);
	store_free(s);
}
END_TEST

UNIT_MAIN("catalogd_store_import",
    a_doubtful_write_only_takes_access_away,
    the_report_counts_what_it_cannot_name)
