/*
 * Configuration from files and directories: their order, what is wrong in
 * them, what a start keeps and a reload takes.
 */
#include <sys/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bsd/string.h"
#include "common/base/util.h"
#include "tests/unit/discod_config_got.h"

static char dir[64];

static void
setup(void)
{
	unit_dir_make(dir, sizeof(dir));
}

static void
teardown(void)
{
	unit_dir_remove(dir);
}

static void
put(const char *name, const char *text)
{
	char path[128];
	FILE *fp;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	ck_assert_ptr_nonnull(fp = fopen(path, "w"));
	fputs(text, fp);
	fclose(fp);
}

/* Arguments with % standing for the test's directory. */
static enum config_result
load(struct config *c, char *err, size_t errlen, const char *line)
{
	char text[1024] = "", *save, *tok, *argv[32];
	enum config_result res;
	int argc = 0;

	for (; *line != '\0'; line++) {
		if (*line == '%')
			strlcat(text, dir, sizeof(text));
		else
			strlcat(text, (char[]){ *line, '\0' }, sizeof(text));
	}
	for (tok = strtok_r(text, " ", &save); tok != NULL;
	    tok = strtok_r(NULL, " ", &save))
		argv[argc++] = tok;
	err[0] = '\0';
	res = config_load(argc, argv, c, err, errlen);
	return res;
}

#define START	"discod -bind 127.0.0.1 -data-dir %/data -config-file %/a.hcl"

static void
put_hcl(const char *before, const char *file, const char *after)
{
	char *text;

	xasprintf(&text, "%s = \"%s/%s\" %s", before, dir, file, after);
	put("a.hcl", text);
	free(text);
}

START_TEST(a_secret_file_is_trimmed_hidden_and_read_again)
{
	char err[1024], *shown;
	struct config c, next;

	put("token", "\357\273\277first-secret\r\n");
	put_hcl("acl { tokens { agent = \"earlier\" agent_file", "token", "} }");
	ck_assert_int_eq(load(&c, err, sizeof(err), START), CONFIG_RUN);
	ck_assert_str_eq(c.catalog.acl.agent, "first-secret");
	shown = config_show(c.values, &c);
	ck_assert_ptr_nonnull(strstr(shown, "\"agent_file\""));
	ck_assert_ptr_null(strstr(shown, "first-secret"));
	ck_assert_ptr_null(strstr(c.http.debug_config, "first-secret"));
	free(shown);
	put("token", "second-secret\n");
	ck_assert_int_eq(config_reload(&c, &next, err, sizeof(err)),
	    CONFIG_RUN);
	ck_assert_str_eq(next.catalog.acl.agent, "second-secret");
	config_clear(&next);
	config_clear(&c);
}
END_TEST

START_TEST(the_circonus_submission_url_is_hidden)
{
	char err[1024], *shown;
	struct config c;

	put("a.hcl", "telemetry { circonus_submission_url = \"http://a/hush\" }");
	ck_assert_int_eq(load(&c, err, sizeof(err), START), CONFIG_RUN);
	shown = config_show(c.values, &c);
	ck_assert_ptr_null(strstr(shown, "hush"));
	ck_assert_ptr_null(strstr(c.http.debug_config, "hush"));
	free(shown);
	config_clear(&c);
}
END_TEST

START_TEST(a_credential_applies_unless_the_key_is_set)
{
	char err[1024];
	struct config c;

	put("disco.acl.tokens.agent", "from-systemd\n");
	put("disco.acl.tokens.default", "from-systemd\n");
	put("a.hcl", "acl { tokens { default = \"configured\" } }");
	setenv("CREDENTIALS_DIRECTORY", dir, 1);
	ck_assert_int_eq(load(&c, err, sizeof(err), START), CONFIG_RUN);
	unsetenv("CREDENTIALS_DIRECTORY");
	ck_assert_str_eq(c.catalog.acl.agent, "from-systemd");
	ck_assert_str_eq(c.catalog.acl.default_token, "configured");
	config_clear(&c);
}
END_TEST

START_TEST(errors_about_secret_files_quote_no_secret)
{
	static const char *const texts[] = { "", "hush\nhush\n", "hush\n" };
	char err[1024];
	struct config c;
	size_t i;

	put_hcl("encrypt_file", "key", "");
	ck_assert_int_eq(load(&c, err, sizeof(err), START), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "No such file"));
	for (i = 0; i < NELEM(texts); i++) {
		put("key", texts[i]);
		ck_assert_int_eq(load(&c, err, sizeof(err), START), CONFIG_BAD);
		ck_assert_ptr_null(strstr(err, "hush"));
	}
	put("a.hcl", "encrypt_file = \"hush\"");
	ck_assert_int_eq(load(&c, err, sizeof(err), START), CONFIG_BAD);
	ck_assert_ptr_null(strstr(err, "hush"));
}
END_TEST

/* In a directory Consul passes it over; who names a file means it. */
START_TEST(a_named_file_may_be_in_capitals)
{
	char err[1024];
	struct config c;

	put("AGENT.JSON", "{\"datacenter\": \"dc4\"}");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data -config-file %/AGENT.JSON"), CONFIG_RUN);
	ck_assert_str_eq(c.agent.datacenter, "dc4");
	config_clear(&c);
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data -config-dir %"), CONFIG_RUN);
	ck_assert_str_eq(c.agent.datacenter, "dc1");
	config_clear(&c);
}
END_TEST

START_TEST(flags_win_over_files_and_directories_are_read_in_order)
{
	char err[1024];
	struct config c;

	put("z.json", "{\"node_name\": \"file\", \"datacenter\": \"dc9\"}");
	ck_assert_int_eq(mkdir(strcat(strcpy(err, dir), "/d"), 0755), 0);
	put("d/20-b.json", "{\"datacenter\": \"dc3\"}");
	put("d/10-a.json", "{\"datacenter\": \"dc2\"}");
	put("d/readme.txt", "not json");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -node flag -bind "
	    "127.0.0.1 -data-dir %/data -config-file %/z.json -config-dir "
	    "%/d"), CONFIG_RUN);
	ck_assert_str_eq(c.agent.node_name, "flag");
	ck_assert_str_eq(c.agent.datacenter, "dc3");
	ck_assert(any_line(&c.warnings, "skipping file"));
	ck_assert_ptr_nonnull(strstr(c.http.debug_config,
	    "\"Datacenter\":\"dc3\""));
	config_clear(&c);
}
END_TEST

START_TEST(a_file_named_twice_counts_once_at_its_last_place)
{
	char err[1024];
	struct config c;

	snprintf(err, sizeof(err), "%s/d", dir);
	ck_assert_int_eq(mkdir(err, 0755), 0);
	put("d/a.json", "{\"datacenter\": \"a\", \"retry_join\": [\"x\"]}");
	put("d/b.json", "{\"datacenter\": \"b\"}");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data -config-dir %/d -config-file %/d/a.json"),
	    CONFIG_RUN);
	ck_assert_str_eq(c.agent.datacenter, "a");
	ck_assert_uint_eq(c.gossip.retry_join.n, 1);
	config_clear(&c);
}
END_TEST

START_TEST(a_service_does_not_give_up_joining)
{
	struct problems p = { 0 };
	struct values v;

	values_init(&v, false);
	service_defaults(&v);
	values_text(&v, KEY_START_JOIN, "a", "-join", &p);
	values_text(&v, KEY_RETRY_JOIN, "b", "b.json:1", &p);
	values_text(&v, KEY_START_JOIN_WAN, "c", "-join-wan", &p);
	service_joins(&v);
	ck_assert_uint_eq(v.v[KEY_START_JOIN].list.n, 0);
	ck_assert_uint_eq(v.v[KEY_RETRY_JOIN].list.n, 2);
	ck_assert_uint_eq(v.v[KEY_START_JOIN_WAN].list.n, 0);
	ck_assert_uint_eq(v.v[KEY_RETRY_JOIN_WAN].list.n, 1);
	ck_assert_str_eq(v_str(&v, KEY_DATA_DIR), "/var/lib/disco");
	values_clear(&v);
}
END_TEST

START_TEST(bad_files_are_named_with_line_and_column)
{
	char err[1024];
	struct config c;

	put("a.json", "{\n  \"server\": true,\n}");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -dev -config-file "
	    "%/a.json"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "a.json: invalid JSON: line 2, "
	    "column 17"));
	put("a.hcl", "server = true\nports {\n  http 1\n}\n");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -dev -config-file "
	    "%/a.hcl"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "a.hcl: invalid HCL: line 3, column 8"));
	put("a.hcl", "ports {\n  htp = 1\n}\n");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -dev -config-file "
	    "%/a.hcl"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "a.hcl:2:"));
	ck_assert_ptr_nonnull(strstr(err, "invalid config key ports.htp"));
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -dev -config-file "
	    "%/nosuch.json"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "No such file"));
}
END_TEST

START_TEST(hcl_says_what_json_says)
{
	char err[1024] = "";
	struct config c;

	snprintf(err, sizeof(err), "%s/hcl", dir);
	ck_assert_int_eq(mkdir(err, 0755), 0);
	put("hcl/a.json", "{\"services\": [{\"name\": \"json\"}]}");
	put("hcl/b.hcl", "# as Consul's users have it\n"
	    "node_name = \"n\"\nports { http = 8501 }\n"
	    "service {\n  name = \"one\"\n  port = 80\n"
	    "  checks { name = \"c\" ttl = \"10s\" }\n}\n"
	    "services { name = \"only\" }\n"
	    "check { name = \"x\" ttl = \"1s\" }\n"
	    "node_meta { rack = \"r1\" }\n");
	ck_assert_msg(load(&c, err, sizeof(err), "discod -dev -config-dir "
	    "%/hcl") == CONFIG_RUN, "%s", err);
	ck_assert_str_eq(c.agent.node_name, "n");
	ck_assert_uint_eq(c.services.n, 3);
	ck_assert_str_eq(c.services.item[0].name, "json");
	ck_assert_uint_eq(c.checks.n, 1);
	config_clear(&c);

	put("conf", "datacenter = \"dc7\"");
	ck_assert_msg(load(&c, err, sizeof(err), "discod -dev -config-format "
	    "hcl -config-file %/conf") == CONFIG_RUN, "%s", err);
	ck_assert_str_eq(c.agent.datacenter, "dc7");
	config_clear(&c);
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -dev "
	    "-config-format yaml -config-file %/conf"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "use json or hcl"));
}
END_TEST

START_TEST(watches_go_to_execd_and_need_no_listener)
{
	char err[1024] = "", *shown;
	struct config c;

	put("w.hcl", "watches {\n  type = \"key\"\n  key = \"k\"\n"
	    "  token = \"secret\"\n  args = [\"/bin/true\"]\n}\n");
	ck_assert_msg(load(&c, err, sizeof(err), "discod -dev -config-file "
	    "%/w.hcl -http-port 8512") == CONFIG_RUN, "%s", err);
	ck_assert(c.need_exec);
	ck_assert_uint_eq(c.exec.watches.n, 1);
	ck_assert_ptr_nonnull(strstr(c.exec.watches.item[0], "secret"));
	ck_assert(c.confine_scripts);
	ck_assert_uint_eq(c.exec.environment.n, 0);
	shown = config_show(c.values, &c);
	ck_assert_ptr_nonnull(strstr(shown, "\"/bin/true\""));
	ck_assert_ptr_null(strstr(shown, "secret"));
	ck_assert_ptr_null(strstr(c.http.debug_config, "secret"));
	free(shown);
	config_clear(&c);

	ck_assert_msg(load(&c, err, sizeof(err), "discod -dev -config-file "
	    "%/w.hcl -http-port -1") == CONFIG_RUN, "%s", err);
	config_clear(&c);
}
END_TEST

START_TEST(a_text_of_hcl_comes_after_all_else)
{
	char err[1024] = "";
	struct config c;

	ck_assert_msg(load(&c, err, sizeof(err), "discod -dev -hcl "
	    "datacenter=\"dc8\" -datacenter dc9") == CONFIG_RUN, "%s", err);
	ck_assert_str_eq(c.agent.datacenter, "dc8");
	ck_assert(c.run_temporary);
	config_clear(&c);
}
END_TEST

START_TEST(the_node_id_is_made_once_and_kept)
{
	char err[1024], id[37], path[128];
	struct config c;
	struct stat st;

	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data"), CONFIG_RUN);
	ck_assert(uuid_valid(c.agent.node_id));
	strlcpy(id, c.agent.node_id, sizeof(id));
	config_clear(&c);
	snprintf(path, sizeof(path), "%s/data/node-id", dir);
	ck_assert_int_eq(stat(path, &st), 0);
	ck_assert_int_eq(st.st_mode & 0777, 0600);
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data"), CONFIG_RUN);
	ck_assert_str_eq(c.agent.node_id, id);
	config_clear(&c);
	put("data/node-id", "rubbish");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err,
	    "node-id: the file does not contain a UUID"));
}
END_TEST

START_TEST(an_impossible_data_directory_is_named)
{
	char err[1024];
	struct config c;

	put("file", "");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/file/data"), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "/file/data"));
}
END_TEST

START_TEST(relative_paths_hold_after_a_change_of_directory)
{
	char err[1024], was[512];
	struct config c, n;

	ck_assert_ptr_nonnull(getcwd(was, sizeof(was)));
	ck_assert_int_eq(chdir(dir), 0);
	put("a.json", "{\"service\": {\"name\": \"web\"}}");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir data -log-file log/ -config-file a.json"), CONFIG_RUN);
	ck_assert_int_eq(chdir(was), 0);
	ck_assert_msg(config_reload(&c, &n, err, sizeof(err)) == CONFIG_RUN,
	    "%s", err);
	ck_assert_str_eq(n.data_dir, c.data_dir);
	ck_assert_str_eq(n.log_dir, c.log_dir);
	ck_assert_uint_eq(n.services.n, 1);
	config_clear(&n);
	config_clear(&c);
}
END_TEST

START_TEST(a_reload_takes_what_can_change_and_keeps_the_rest)
{
	char err[1024];
	struct config c, n;

	put("a.json", "{\"node_name\": \"a\", \"ports\": {\"http\": 8500}, "
	    "\"service\": {\"name\": \"web\"}}");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data -config-file %/a.json"), CONFIG_RUN);
	put("a.json", "{\"node_name\": \"b\", \"ports\": {\"http\": 9500}, "
	    "\"log_level\": \"debug\", \"services\": [{\"name\": \"web\"}, "
	    "{\"name\": \"db\"}], \"dns_workers\": 3, \"encrypt\": \"AAAAAAAAAAAAAAAAAAAAAA==\"}");
	ck_assert_msg(config_reload(&c, &n, err, sizeof(err)) == CONFIG_RUN,
	    "%s", err);
	ck_assert_str_eq(n.agent.node_name, "a");
	ck_assert_str_eq(n.agent.node_id, c.agent.node_id);
	ck_assert_str_eq(n.data_dir, c.data_dir);
	ck_assert_str_eq(n.agent.advertise_addr, c.agent.advertise_addr);
	ck_assert_uint_eq(listener(&n, SOCK_HTTP_TCP, 0)->port, 8500);
	ck_assert(str_empty(n.gossip.encrypt));
	ck_assert_uint_eq(n.dns_workers, 1);
	ck_assert_int_eq(n.log_level, LOG_L_DEBUG);
	ck_assert_uint_eq(n.services.n, 2);
	ck_assert(any_line(&n.warnings,
	    "node_name cannot be changed by a reload"));
	ck_assert(any_line(&n.warnings,
	    "ports.http cannot be changed by a reload"));
	ck_assert(any_line(&n.warnings,
	    "encrypt cannot be changed by a reload"));
	ck_assert(any_line(&n.warnings,
	    "dns_workers cannot be changed by a reload"));
	ck_assert(!any_line(&n.warnings, "data_dir"));
	config_clear(&n);

	put("a.json", "{\"enable_local_script_checks\": true, \"check\": "
	    "{\"name\": \"s\", \"args\": [\"true\"], "
	    "\"interval\": \"1s\"}}");
	ck_assert_int_eq(config_reload(&c, &n, err, sizeof(err)), CONFIG_BAD);
	config_clear(&c);
	put("a.json", "{\"enable_local_script_checks\": true}");
	ck_assert_int_eq(load(&c, err, sizeof(err), "discod -bind 127.0.0.1 "
	    "-data-dir %/data -config-file %/a.json"), CONFIG_RUN);
	ck_assert(!c.need_exec);
	put("a.json", "{\"enable_local_script_checks\": true, \"check\": "
	    "{\"name\": \"s\", \"args\": [\"true\"], "
	    "\"interval\": \"1s\"}}");
	ck_assert_int_eq(config_reload(&c, &n, err, sizeof(err)), CONFIG_RUN);
	ck_assert(n.need_exec);
	config_clear(&n);

	put("a.json", "{bad");
	ck_assert_int_eq(config_reload(&c, &n, err, sizeof(err)), CONFIG_BAD);
	ck_assert_ptr_nonnull(strstr(err, "a.json"));
	config_clear(&c);
}
END_TEST

int
main(void)
{
	TCase *tc = unit_case("discod_files");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc,
	    flags_win_over_files_and_directories_are_read_in_order);
	tcase_add_test(tc, a_file_named_twice_counts_once_at_its_last_place);
	tcase_add_test(tc, a_named_file_may_be_in_capitals);
	tcase_add_test(tc, a_service_does_not_give_up_joining);
	tcase_add_test(tc, bad_files_are_named_with_line_and_column);
	tcase_add_test(tc, hcl_says_what_json_says);
	tcase_add_test(tc, watches_go_to_execd_and_need_no_listener);
	tcase_add_test(tc, a_text_of_hcl_comes_after_all_else);
	tcase_add_test(tc, the_node_id_is_made_once_and_kept);
	tcase_add_test(tc, an_impossible_data_directory_is_named);
	tcase_add_test(tc, relative_paths_hold_after_a_change_of_directory);
	tcase_add_test(tc, a_reload_takes_what_can_change_and_keeps_the_rest);
	tcase_add_test(tc, a_secret_file_is_trimmed_hidden_and_read_again);
	tcase_add_test(tc, the_circonus_submission_url_is_hidden);
	tcase_add_test(tc, a_credential_applies_unless_the_key_is_set);
	tcase_add_test(tc, errors_about_secret_files_quote_no_secret);
	return unit_case_run("discod_files", tc);
}
