/*
 * Loose spellings in service definitions and configuration entries.  Each must
 * be decoded as its plain spelling is, or be refused.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "common/entries/config_entry.h"
#include "common/model/definition_file.h"
#include "tests/unit/common_unit.h"

/* A row without a plain spelling is refused. */
struct row {
	const char	*loose, *plain;
};

/* Returns the decoded value as JSON for the caller to free, or NULL. */
typedef char *decode_fn(const char *);

static char *
encode_and_clear(struct schema *s, void *value)
{
	struct jw	*w = jw_new(false);
	char		*text;

	schema_json_encode(s, value, w);
	text = xstrdup(jw_text(w, NULL));
	jw_free(w);
	schema_clear(s, value);
	return text;
}

static void
ignore_fault(const struct json *at, const char *why, void *arg)
{
	(void)at;
	(void)why;
	(void)arg;
}

static char *
decode_service(const char *text)
{
	struct service_def	 def;
	char			 err[256];
	struct json		*tree;
	bool			 ok;

	tree = hcl_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(tree != NULL, "%s: %s", text, err);
	ok = service_def_read(tree, "service", &def, ignore_fault, NULL);
	json_free(tree);
	return ok ? encode_and_clear(&service_def_schema, &def) : NULL;
}

static char *
decode_entry(const char *text)
{
	struct config_entry	 e;
	char			*error = config_entry_from_text(text, &e);

	if (error == NULL)
		return encode_and_clear(&config_entry_schema, &e);
	free(error);
	schema_clear(&config_entry_schema, &e);
	return NULL;
}

static void
check_rows(decode_fn *decode, const struct row *rows, size_t n)
{
	for (const struct row *r = rows; r < rows + n; r++) {
		char	*got = decode(r->loose);
		char	*want = r->plain == NULL ? NULL : decode(r->plain);

		ck_assert_msg(r->plain == NULL || want != NULL,
		    "%s is refused", r->plain);
		ck_assert_msg(strcmp(str_or(got, ""), str_or(want, "")) == 0,
		    "%s gives %s", r->loose, str_or(got, "an error"));
		free(got);
		free(want);
	}
}

START_TEST(services_take_null_and_repeated_lists)
{
	static const struct row rows[] = {
		{ "checks = [{ ttl = \"1s\" }] checks = [{ ttl = \"2s\" }]",
		  "checks = [{ ttl = \"1s\" }, { ttl = \"2s\" }]" },
		{ "{\"weights\": {\"passing\": 5, \"warning\": null}}",
		  "weights { passing = 5 warning = 1 }" },
		{ "{\"weights\": {\"passing\": null, \"warning\": 0}}",
		  "weights { passing = 1 warning = 0 }" },
		{ "{\"tags\": [\"a\", null, [\"b\"]], \"meta\": {\"k\": null}}",
		  "tags = [\"a\", \"\", \"b\"] meta { k = \"\" }" },
		{ "{\"check\": {\"header\": {\"A\": null, \"B\": [null]}}}",
		  "check { header { A = [] B = [\"\"] } }" },
		{ "{\"tagged_addresses\": {\"wan\": null}}",
		  "tagged_addresses { wan {} }" },
		{ "port = 8e1", "port = 80" },
		{ "port = 80.5", NULL },
		{ "port = \"80\"", NULL },
		{ "tags = \"a\"", NULL },
		{ "tags = [[\"a\", \"b\"]]", NULL }
	};

	check_rows(decode_service, rows, NELEM(rows));
}
END_TEST

#define RESOLVER(text)	"Kind = \"service-resolver\" Name = \"a\" " text
#define FAILOVER(text)	RESOLVER("Failover \"*\" { Datacenters = " text " }")
#define SUBSET(text)	RESOLVER("Subsets \"a\" { OnlyPassing = " text " }")
#define SPLIT(text)	"Kind = \"service-splitter\" Splits { Weight = " text " }"
#define ROUTE(text)	"Kind = \"service-router\" " \
			"Routes { Destination { " text " } }"
#define DEFAULTS(text)	"Kind = \"proxy-defaults\" " text

START_TEST(entries_convert_between_types)
{
	static const struct row rows[] = {
		{ FAILOVER("\"dc2\""), FAILOVER("[\"dc2\"]") },
		{ FAILOVER("2"), FAILOVER("[\"2\"]") },
		{ SUBSET("\"true\""), SUBSET("true") },
		{ SUBSET("\"False\""), SUBSET("false") },
		{ SUBSET("1"), SUBSET("true") },
		{ SUBSET("[true]"), SUBSET("true") },
		{ SPLIT("\"90.5\""), SPLIT("90.5") },
		{ RESOLVER("ConnectTimeout = 3e10"),
		  RESOLVER("ConnectTimeout = \"30s\"") },
		{ RESOLVER("Meta { a = true b = 1.10 }"),
		  RESOLVER("Meta { a = \"1\" b = \"1.10\" }") },
		{ ROUTE("NumRetries = 3.0"), ROUTE("NumRetries = 3") },
		{ ROUTE("NumRetries = \"010\""), ROUTE("NumRetries = 10") },
		{ ROUTE("NumRetries = \"\""), ROUTE("NumRetries = 0") },
		{ ROUTE("RetryOnStatusCodes = \"503\""),
		  ROUTE("RetryOnStatusCodes = [503]") },
		{ ROUTE("RequestHeaders { Remove = \"a\" }"),
		  ROUTE("RequestHeaders { Remove = [\"a\"] }") },
		{ DEFAULTS("AccessLogs { enabled = \"true\" }"),
		  DEFAULTS("AccessLogs { Enabled = true }") },
		{ SUBSET("\"yes\""), NULL },
		{ SPLIT("\"half\""), NULL },
		{ SPLIT("\"1e999\""), NULL },
		{ ROUTE("NumRetries = \"three\""), NULL },
		{ ROUTE("NumRetries = \"3.5\""), NULL }
	};

	check_rows(decode_entry, rows, NELEM(rows));
}
END_TEST

START_TEST(an_unset_variable_clears_no_list_or_flag)
{
	static const struct row rows[] = {
		{ FAILOVER("\"\""), NULL },
		{ FAILOVER("{}"), NULL },
		{ SUBSET("\"\""), NULL },
		{ SPLIT("\"\""), NULL }
	};

	check_rows(decode_entry, rows, NELEM(rows));
}
END_TEST

#define INTENTIONS(text) "Kind = \"service-intentions\" Name = \"db\" " text
#define DENY		"{ Name = \"a\" Action = \"deny\" }"
#define ALLOW		"{ Name = \"*\" Action = \"allow\" }"
#define RULES(text)	INTENTIONS("Sources { Name = \"a\" " text " }")

START_TEST(an_intention_loses_no_rule)
{
	static const struct row rows[] = {
		{ INTENTIONS("Sources = [[" DENY ", " ALLOW "]]"), NULL },
		{ INTENTIONS("Sources " DENY " sources " ALLOW), NULL },
		{ RULES("Permissions = [[{ Action = \"deny\" }, "
		    "{ Action = \"allow\" }]]"), NULL },
		{ RULES("Permissions { HTTP { PathPrefix = \"/a\" } "
		    "HTTP { PathPrefix = \"/b\" } }"), NULL },
		{ RULES("Permissions { HTTP { Header = [[{ Name = \"a\" }, "
		    "{ Name = \"b\" }]] } }"), NULL },
		{ INTENTIONS("Sources = [[" DENY "], [" ALLOW "]]"),
		  INTENTIONS("Sources = [" DENY ", " ALLOW "]") },
		{ INTENTIONS("Sources = [" DENY "] Sources " ALLOW),
		  INTENTIONS("Sources = [" DENY ", " ALLOW "]") },
		{ RULES("Permissions { HTTP { PathPrefix = \"/a\" } "
		    "HTTP { Methods = [\"GET\"] } }"),
		  RULES("Permissions { HTTP { PathPrefix = \"/a\" "
		    "Methods = [\"GET\"] } }") }
	};

	check_rows(decode_entry, rows, NELEM(rows));
}
END_TEST

START_TEST(the_values_of_a_users_map_are_not_converted)
{
	char	*got = decode_entry(DEFAULTS("Config { Port = \"80\" }"));

	ck_assert_ptr_nonnull(strstr(got, "{\"Port\":\"80\"}"));
	free(got);
}
END_TEST

UNIT_MAIN("common_loose",
    services_take_null_and_repeated_lists,
    entries_convert_between_types,
    an_unset_variable_clears_no_list_or_flag,
    an_intention_loses_no_rule,
    the_values_of_a_users_map_are_not_converted)
