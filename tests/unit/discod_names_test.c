/*
 * Aliases of configuration keys, and agreement between disco.conf(5) and the
 * tables of keys and aliases.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/discod_config_got.h"

static char	*page;

static void
setup(void)
{
	size_t	len;

	page = file_read("man/disco.conf.5", 1 << 20, &len);
	ck_assert_msg(page != NULL, "man/disco.conf.5: run from the top");
}

static void
teardown(void)
{
	free(page);
}

/* The lines of the page from one text up to another; the caller frees. */
static char *
part(const char *from, const char *to)
{
	char	*a = strstr(page, from), *b = a == NULL ? NULL : strstr(a, to);

	ck_assert_msg(b != NULL, "%s ... %s", from, to);
	return xstrndup(a, (size_t)(b - a));
}

static size_t
count(const char *text, const char *what)
{
	size_t	n = 0;

	for (; (text = strstr(text, what)) != NULL; text++)
		n++;
	return n;
}

/* Returns the line that the page must have for a name; the caller frees. */
static char *
row_of(const struct key_name *k)
{
	char	*row;

	if (k->key != KEY_MAX)
		xasprintf(&row, "\n.It Li %s Ta Cm %s%s\n", k->path,
		    config_keys[k->key].path, k->kind == NAME_OLD ?
		    " Pq warns" : "");
	else
		xasprintf(&row, "\n%s\n", k->path);
	return row;
}

static size_t
lines_in_display(const char *text)
{
	const char	*display = strstr(text, ".Bd ");

	ck_assert_ptr_nonnull(display);
	return count(display, "\n") - 1;
}

START_TEST(the_page_has_each_name_and_what_becomes_of_it)
{
	char	*aliases = part("\n.Ss Keys of other Consul versions", ".El");
	char	*warned = part("\nThese keys are ignored, with a warning", ".Ed");
	char	*silent = part("\nThese keys are ignored silently", ".Ed");
	size_t	 n;

	for (n = 0; config_names[n].path != NULL; n++) {
		const struct key_name	*k = &config_names[n];
		const char		*list = aliases;
		char			*row = row_of(k);

		if (k->key == KEY_MAX)
			list = k->kind == NAME_WARN ? warned : silent;
		ck_assert_msg(strstr(list, row) != NULL, "no row:%s", row);
		free(row);
	}
	ck_assert_uint_eq(count(aliases, "\n.It Li ") + lines_in_display(warned) +
	    lines_in_display(silent), n);
	free(aliases);
	free(warned);
	free(silent);
}
END_TEST

/* Returns the name that the page uses for a type. */
static const char *
type_name(enum key_type type)
{
	static const char *const names[] = {
		[T_BOOL] = "boolean",
		[T_INT] = "integer",
		[T_UINT] = "unsigned integer",
		[T_FLOAT] = "number",
		[T_PORT] = "port",
		[T_STR] = "string",
		[T_DUR] = "duration",
		[T_STRS] = "list of strings",
		[T_STRMAP] = "map of strings",
		[T_DURMAP] = "map of durations",
		[T_OBJ] = "object",
		[T_LIST] = "list of objects",
		[T_WATCHES] = "list of objects",
		[T_ENTRIES] = "list of objects",
		[T_SERVICE] = "object",
		[T_SERVICES] = "list of objects",
		[T_CHECK] = "object",
		[T_CHECKS] = "list of objects",
	};

	ck_assert_uint_lt(type, NELEM(names));
	return names[type];
}

/* Removes the suffix from the text, and returns whether it was there. */
static bool
cut_suffix(char *text, const char *suffix)
{
	size_t	len = strlen(text), n = strlen(suffix);

	if (len < n || strcmp(text + len - n, suffix) != 0)
		return false;
	text[len - n] = '\0';
	return true;
}

/* Ends the text at the separator, and returns what follows it, or NULL. */
static char *
cut_at(char *text, const char *separator)
{
	char	*at = strstr(text, separator);

	if (at == NULL)
		return NULL;
	*at = '\0';
	return at + strlen(separator);
}

static size_t
key_index(const char *name)
{
	size_t	i = 0;

	while (i < KEY_MAX && strcmp(config_keys[i].path, name) != 0)
		i++;
	ck_assert_msg(i < KEY_MAX, "%s: no such key", name);
	return i;
}

/*
 * A default in the table must appear literally.  Without one, the page has none
 * or describes how the value is computed.
 */
static bool
default_matches(const struct key_info *k, const char *shown)
{
	if (k->def != NULL)
		return shown != NULL && strcmp(shown, k->def) == 0;
	return shown == NULL || strncmp(shown, "the ", strlen("the ")) == 0 ||
	    strncmp(shown, "depends ", strlen("depends ")) == 0;
}

/* Checks "KEY[ , KEY ...] Pq TYPE[, default: VALUE][, reloadable]". */
static void
assert_heading(char *heading, unsigned ignored, unsigned seen[KEY_MAX])
{
	bool		 reloadable = cut_suffix(heading, ", reloadable");
	const char	*def = cut_at(heading, ", default: ");
	const char	*type = cut_at(heading, " Pq ");

	ck_assert_msg(type != NULL, "%s: no type", heading);
	for (char *name = heading, *next; name != NULL; name = next) {
		const struct key_info	*k;

		next = cut_at(name, " , ");
		k = &config_keys[key_index(name)];
		seen[k - config_keys]++;
		ck_assert_msg((k->flags & KF_WARN ? KF_WARN :
		    k->flags & KF_IDLE) == ignored, "%s: wrong section", name);
		ck_assert_msg(strcmp(type, type_name(k->type)) == 0,
		    "%s: the type is %s, the page has %s", name,
		    type_name(k->type), type);
		ck_assert_msg(default_matches(k, def), "%s: the default is %s",
		    name, k->def != NULL ? k->def : "not in the table");
		ck_assert_msg(reloadable == !(ignored || k->flags & KF_FIXED),
		    "%s: is %sreloadable", name, reloadable ? "not " : "");
	}
}

/*
 * Checks a section whose keys are ignored as the flag says, or are in use if it
 * is 0.  A heading that ends in a comma shares the next one's description.
 */
static void
assert_section(const char *from, const char *to, unsigned ignored,
    unsigned seen[KEY_MAX])
{
	static const char	 item[] = ".It Cm ";
	char			*section = part(from, to), *rest = section, *line;

	while ((line = strsep(&rest, "\n")) != NULL && rest != NULL) {
		if (strncmp(line, item, strlen(item)) != 0)
			continue;
		if (cut_suffix(line, " ,"))
			ck_assert_msg(strncmp(rest, item, strlen(item)) == 0,
			    "%s: no heading follows", line);
		else
			ck_assert_msg(ignored || rest[0] != '.',
			    "%s: no description", line);
		assert_heading(line + strlen(item), ignored, seen);
	}
	free(section);
}

START_TEST(the_page_has_type_default_and_reload_of_each_key)
{
	unsigned	seen[KEY_MAX] = { 0 };

	assert_section("\n.Sh CONFIGURATION KEYS", "\n.Sh SERVICE DEFINITIONS", 0,
	    seen);
	assert_section("\n.Ss Keys ignored with a warning", ".El", KF_WARN, seen);
	assert_section("\n.Ss Keys ignored silently", ".El", KF_IDLE, seen);
	for (size_t i = 0; i < KEY_MAX; i++)
		ck_assert_msg(seen[i] == 1, "%s: %u entries", config_keys[i].path,
		    seen[i]);
}
END_TEST

/* A value that asks for something, of whatever type. */
static void
build_name(struct got *g, const char *path, const char *value)
{
	struct nest	 n = { .jw = jw_new(false) };
	char		*text, *inner;

	jw_obj(n.jw);
	nest_key(&n, path);
	jw_str(n.jw, "@");
	nest_end(&n);
	jw_end_obj(n.jw);
	inner = strstr(jw_text(n.jw, NULL), "\"@\"");
	xasprintf(&text, "{" BASE ", %.*s%s%s", (int)(inner -
	    jw_text(n.jw, NULL) - 1), jw_text(n.jw, NULL) + 1, value,
	    inner + 3);
	build(g, text);
	free(text);
	jw_free(n.jw);
}

START_TEST(names_without_a_key_do_what_the_table_says)
{
	const struct key_name	*k;
	struct got		 g;

	for (k = config_names; k->path != NULL; k++) {
		if (k->key != KEY_MAX)
			continue;
		build_name(&g, k->path, "true");
		ck_assert_msg(g.p.line.n == 0, "%s: %s", k->path,
		    g.p.line.n > 0 ? g.p.line.item[0] : "");
		ck_assert_msg((g.c.warnings.n > 0) == (k->kind == NAME_WARN),
		    "%s: %s", k->path, g.c.warnings.n > 0 ?
		    g.c.warnings.item[0] : "no warning");
		got_clear(&g);
		build_name(&g, k->path, "-1");
		ck_assert_msg(g.p.line.n + g.c.warnings.n == 0, "%s: -1",
		    k->path);
		got_clear(&g);
	}
}
END_TEST

START_TEST(later_names_set_the_key)
{
	struct got	g;

	build_ok(&g, "{" BASE ", \"ui_config\": {\"enabled\": true, "
	    "\"content_path\": \"/x/\"}, \"acl\": {\"tokens\": {\"agent\": \"t\", "
	    "\"config_file_service_registration\": \"f\"}}, \"service\": "
	    "{\"name\": \"a\"}, \"services\": [{\"name\": \"b\", \"token\": "
	    "\"own\"}], \"tagged_addresses\": {\"lan\": \"1.1.1.1\", \"x\": "
	    "\"1.1.1.2\"}, \"tls\": {\"defaults\": {\"tls_min_version\": "
	    "\"TLSv1_3\"}}}");
	ck_assert_str_eq(g.c.http.ui_path, "/x/");
	ck_assert_str_eq(g.c.catalog.acl.files, "f");
	ck_assert_str_eq(g.c.services.item[1].token, "own");
	ck_assert_str_eq(strmap_get(&g.c.agent.tagged_addresses, "x"),
	    "1.1.1.2");
	ck_assert_str_eq(strmap_get(&g.c.agent.tagged_addresses, "lan"),
	    "10.0.0.2");
	ck_assert_str_eq(g.c.rpc.tls.min_version, "tls13");
	ck_assert_uint_eq(g.c.warnings.n, 0);
	got_clear(&g);
}
END_TEST

/* Each once, whatever the number of files, with what to do instead. */
START_TEST(telemetry_is_taken_or_said_to_be_ignored)
{
	static const char *const	 texts[] = {
		"{" BASE ", \"telemetry\": {\"metrics_prefix\": \"site\", "
		"\"statsd_address\": \"127.0.0.1:1\", \"filter_default\": false, "
		"\"circonus_api_token\": \"x\"}}",
		"{\"telemetry\": {\"prefix_filter\": [\"-a\", \"b\"], "
		"\"circonus_api_token\": \"y\", \"disable_hostname\": true}}", NULL
	};
	struct config_env		 env = env_default();
	struct got			 g;

	build_env(&g, &env, texts);
	ck_assert_uint_eq(g.p.line.n, 0);
	ck_assert_uint_eq(g.c.warnings.n, 2);
	ck_assert(any_line(&g.c.warnings, "telemetry.circonus_api_token is "
	    "accepted, but has no effect: send metrics to "
	    "telemetry.statsd_address"));
	ck_assert(any_line(&g.c.warnings, "telemetry.prefix_filter: ignoring "
	    "\"b\"; a filter must begin with + or -"));
	ck_assert_str_eq(g.c.http.metrics.prefix, "site");
	ck_assert_ptr_null(g.c.http.metrics.host);
	ck_assert(!g.c.http.metrics.rest);
	ck_assert_uint_eq(g.c.http.metrics.filter.n, 1);
	ck_assert_str_eq(g.c.http.metrics.statsd, "127.0.0.1:1");
	got_clear(&g);
	build_ok(&g, "{" BASE ", \"telemetry\": {\"statsd_address\": \"\"}}");
	ck_assert_uint_eq(g.c.warnings.n, 0);
	ck_assert_ptr_null(conf_collector(&g.c.http.metrics, COLLECTOR_STATSD));
	ck_assert_ptr_nonnull(g.c.http.metrics.host);
	got_clear(&g);
}
END_TEST

START_TEST(enabling_remote_exec_gives_a_warning)
{
	struct got	g;

	build_ok(&g, "{" BASE ", \"disable_remote_exec\": false}");
	ck_assert_uint_eq(g.c.warnings.n, 1);
	ck_assert(any_line(&g.c.warnings, "disable_remote_exec is accepted, "
	    "but has no effect: this agent never runs"));
	got_clear(&g);
	build_ok(&g, "{" BASE ", \"disable_remote_exec\": true}");
	ck_assert_uint_eq(g.c.warnings.n, 0);
	got_clear(&g);
}
END_TEST

START_TEST(only_execd_gets_a_cloud_query)
{
	struct got	g;

	build_ok(&g, "{" BASE ", \"retry_join\": [\"10.0.0.3\", \"provider=aws "
	    "tag_key=role tag_value=consul tag_vlaue=hidden\"]}");
	ck_assert_uint_eq(g.c.gossip.retry_join.n, 2);
	ck_assert_str_eq(g.c.gossip.retry_join.item[1],
	    "provider=aws (retry_join entry 2)");
	ck_assert(g.c.need_exec);
	ck_assert_uint_eq(g.c.exec.commands.n, 1);
	ck_assert_str_eq(g.c.exec.commands.item[0].args.item[0],
	    g.c.gossip.retry_join.item[1]);
	ck_assert_str_eq(g.c.exec.commands.item[0].args.item[1],
	    "provider=aws tag_key=role tag_value=consul tag_vlaue=hidden");
	ck_assert(any_line(&g.c.warnings, "unknown key \"tag_vlaue\""));
	ck_assert(!any_line(&g.c.warnings, "hidden"));
	got_clear(&g);
}
END_TEST

START_TEST(an_unsupported_cloud_beside_addresses_is_ignored)
{
	struct got	g;

	/* What it names may be secret. */
	build_ok(&g, "{" BASE ", \"retry_join\": [\"provider=os "
	    "password=hidden\", \"10.0.0.3\"]}");
	ck_assert_uint_eq(g.c.gossip.retry_join.n, 1);
	ck_assert_str_eq(g.c.gossip.retry_join.item[0], "10.0.0.3");
	ck_assert(any_line(&g.c.warnings, "\"exec=/path arguments\""));
	ck_assert(any_line(&g.c.warnings,
	    "this entry is ignored"));
	ck_assert(!any_line(&g.c.warnings, "hidden"));
	got_clear(&g);
}
END_TEST

START_TEST(a_program_to_join_by_may_run)
{
	struct got	g;

	build_ok(&g, "{" BASE ", \"retry_join\": [\"10.0.0.3\", \"exec=/bin/p "
	    "provider=x '{{a b}}'\"]}");
	ck_assert_uint_eq(g.c.gossip.retry_join.n, 2);
	ck_assert_uint_eq(g.c.exec.commands.n, 1);
	ck_assert_str_eq(g.c.exec.commands.item[0].args.item[2], "{{a b}}");
	ck_assert(g.c.need_exec);
	got_clear(&g);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("discod_names");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, the_page_has_each_name_and_what_becomes_of_it);
	tcase_add_test(tc, the_page_has_type_default_and_reload_of_each_key);
	tcase_add_test(tc, names_without_a_key_do_what_the_table_says);
	tcase_add_test(tc, later_names_set_the_key);
	tcase_add_test(tc, telemetry_is_taken_or_said_to_be_ignored);
	tcase_add_test(tc, enabling_remote_exec_gives_a_warning);
	tcase_add_test(tc, only_execd_gets_a_cloud_query);
	tcase_add_test(tc, an_unsupported_cloud_beside_addresses_is_ignored);
	tcase_add_test(tc, a_program_to_join_by_may_run);
	return unit_case_run("discod_names", tc);
}
