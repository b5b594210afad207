/*
 * Starts that follow each other in one data directory: what the record keeps in
 * force after a file is damaged, and that nothing else depends on the last run.
 */
#include <sys/stat.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "discod/config/denial.h"
#include "discod/config/record.h"
#include "tests/unit/discod_config_got.h"

#define SECRET	"5b0c1f7e-3a44-4d0b-9c55-0e6f2a81d7c3"
#define ACLS	"acl {\n enabled = true\n default_policy = \"deny\"\n" \
		" tokens { master = \"" SECRET "\" }\n}\n"
#define PARTS	"acl = [{ enabled = true, default_policy = \"deny\" }]\n" \
		"acl = [{ down_policy = \"deny\" }]\n"
#define BLOCK(path)	"http_config { block_endpoints = [\"" path "\"] }"
#define LOG		"data/catalog/raft/log-1"
#define FOUNDER		"-server -bootstrap-expect=1"

static char		dir[64], err[4096];
static struct config	cfg;

static void
setup(void)
{
	unit_dir_make(dir, sizeof(dir));
	ck_assert_int_eq(chdir(dir), 0);
	ck_assert_int_eq(mkdir("conf", 0755), 0);
}

static void
teardown(void)
{
	config_clear(&cfg);
	ck_assert_int_eq(chdir("/"), 0);
	unit_dir_remove(dir);
}

static void
put(const char *path, const char *text)
{
	ck_assert_int_eq(file_write_unsynced(path, text, strlen(text), 0600), 0);
}

static void
store_record(void)
{
	char *text = record_text(cfg.record);

	ck_assert_ptr_null(strstr(text, SECRET));
	put("data/" RECORD_FILE, text);
	free(text);
}

/* Loads cfg, and leaves in the data directory what a start would. */
static bool
starts(const char *options)
{
	char	*line, *rest, *argv[32];
	int	 argc = 0;
	bool	 ok;

	xasprintf(&line, "discod -bind 127.0.0.1 -data-dir data -config-dir "
	    "conf %s", options);
	for (char *word = strtok_r(line, " ", &rest); word != NULL;
	    word = strtok_r(NULL, " ", &rest))
		argv[argc++] = word;
	config_clear(&cfg);
	err[0] = '\0';
	ok = config_load(argc, argv, &cfg, err, sizeof(err)) == CONFIG_RUN;
	free(line);
	if (!ok)
		return false;
	store_record();
	ck_assert_int_eq(path_make("data/dns", 0700), 0);
	return true;
}

static bool
denies(const struct config *c)
{
	return c->catalog.acl.enabled && !c->catalog.acl.default_allow;
}

#define START(options)		ck_assert_msg(starts(options), "%s", err)
#define START_CLOSED(options)	\
	ck_assert_msg(starts(options) && denies(&cfg), "%s", err)
#define START_OPEN(options)	\
	ck_assert_msg(starts(options) && !denies(&cfg), "%s", err)
#define REFUSED(options, cause)	\
	ck_assert_msg(!starts(options) && strstr(err, cause) != NULL, "%s", err)

static void
put_log(void)
{
	ck_assert_int_eq(path_make("data/catalog/raft", 0700), 0);
	put(LOG, "");
}

static void
reload(void)
{
	struct config next;

	ck_assert_msg(config_reload(&cfg, &next, err, sizeof(err)) == CONFIG_RUN,
	    "%s", err);
	config_clear(&cfg);
	cfg = next;
}

/* ---- damaged files ---- */

/* Each file has one statement, so no cut leaves a shorter, valid one. */
static const struct { const char *path, *text; } secure_files[] = {
	{ "conf/acl.hcl", "# Managed by a template.\n" ACLS },
	{ "conf/api.json", "{ \"http_config\": { \"block_endpoints\": [\"/v1/kv\"],"
	  " \"allow_write_http_from\": [\"10.0.0.0/8\"] } }" },
	{ "conf/gossip.hcl", "serf_lan_allowed_cidrs = [\"127.0.0.0/8\"]\n" }
};

static void
assert_closed_or_refused(const char *path, const char *text)
{
	put(path, text);
	if (!starts("")) {
		ck_assert_msg(strstr(err, path) != NULL, "%s", err);
		return;
	}
	ck_assert_msg(denies(&cfg) &&
	    strs_has(&cfg.values->v[KEY_HTTP_BLOCK].list, "/v1/kv") &&
	    strs_has(&cfg.http.allow_write_from, "10.0.0.0/8") &&
	    cfg.values->v[KEY_LAN_CIDRS].list.n > 0, "%s is '%s'", path, text);
}

START_TEST(no_cut_of_a_file_opens_the_agent)
{
	for (size_t i = 0; i < NELEM(secure_files); i++)
		put(secure_files[i].path, secure_files[i].text);
	START_CLOSED("");
	for (size_t i = 0; i < NELEM(secure_files); i++)
		for (size_t n = 0; n <= strlen(secure_files[i].text); n++) {
			char *part = xstrndup(secure_files[i].text, n);

			assert_closed_or_refused(secure_files[i].path, part);
			free(part);
		}
}
END_TEST

START_TEST(protections_last_until_the_empty_file_is_deleted)
{
	put("conf/acl.hcl", ACLS);
	START_CLOSED("");
	put("conf/acl.hcl", "\n");
	reload();
	ck_assert_uint_eq(cfg.need_restart.n, 1);	/* the token */
	START_CLOSED("");
	ck_assert(any_line(&cfg.warnings, "acl.enabled, acl.default_policy"));
	ck_assert_int_eq(unlink("conf/acl.hcl"), 0);
	ck_assert_int_eq(mkdir("conf/acl.hcl", 0755), 0);
	START_CLOSED("");
	ck_assert_int_eq(rmdir("conf/acl.hcl"), 0);
	START_OPEN("");
	put("conf/acl.hcl", "");
	START_OPEN("");
}
END_TEST

START_TEST(a_mistyped_key_of_any_tls_block_is_refused)
{
	static const char *const blocks[] = {
		"defaults", "internal_rpc", "https", "grpc"
	};
	char	*text;

	for (size_t i = 0; i < NELEM(blocks); i++) {
		xasprintf(&text, "tls { %s { verify_incomming = true } }",
		    blocks[i]);
		put("conf/tls.hcl", text);
		REFUSED("", "invalid config key");
		free(text);
	}
}
END_TEST

START_TEST(an_empty_object_is_intended)
{
	put("conf/acl.hcl", ACLS);
	START_CLOSED("");
	put("conf/acl.hcl", "{}");
	START_OPEN("");
}
END_TEST

START_TEST(only_a_new_setting_replaces_a_lost_one)
{
	put("conf/1.hcl", "acl { default_policy = \"allow\" }" BLOCK("/v1/a"));
	put("conf/2.hcl", ACLS BLOCK("/v1/b"));
	put("conf/3.hcl", "http_config { block_endpoints = [] }");
	START_CLOSED("");
	put("conf/2.hcl", "");
	for (int i = 0; i < 2; i++) {
		START_CLOSED("");
		ck_assert_uint_eq(cfg.values->v[KEY_HTTP_BLOCK].list.n, 2);
	}
	put("conf/1.hcl", "acl { enabled = false }");
	put("conf/3.hcl", "");
	START_OPEN("-hcl http_config{block_endpoints=[]}");
	ck_assert_uint_eq(cfg.values->v[KEY_HTTP_BLOCK].list.n, 0);
}
END_TEST

START_TEST(another_extension_is_a_mistake_but_a_suffix_is_not)
{
	put("conf/acl.hcl", ACLS);
	START_CLOSED("");
	ck_assert_int_eq(rename("conf/acl.hcl", "conf/acl.conf"), 0);
	START_CLOSED("");
	ck_assert(any_line(&cfg.warnings, "conf/acl.conf, which is not read"));
	ck_assert_int_eq(rename("conf/acl.conf", "conf/acl.hcl.off"), 0);
	START_OPEN("");
}
END_TEST

START_TEST(a_record_that_is_unusable_skips_nothing)
{
	static const char *const texts[] = {
		"", "[]", "{}", "{\"version\": 1, \"skipped\": 1}",
		"{\"version\": 2, \"skipped\": [\"acl.conf\"]}"
	};

	put("acl.conf", ACLS);
	START_CLOSED("-config-file acl.conf");
	for (size_t i = 0; i < NELEM(texts); i++) {
		put("data/" RECORD_FILE, texts[i]);
		START_CLOSED("-config-file acl.conf");
		ck_assert(any_line(&cfg.warnings, "cannot use the record"));
	}
}
END_TEST

START_TEST(version_1_of_the_record_opens)
{
	put("conf/acl.hcl", "");
	put("conf/parts.hcl", "acl = [{ token_ttl = \"1s\" }] acl = [{}]");
	put("old.conf", "node_name = \"new\"");
	ck_assert_int_eq(mkdir("data", 0755), 0);
	put("data/" RECORD_FILE, "{\"version\": 1, \"settings\": ["
	    "{\"file\": \"conf/acl.hcl\", \"key\": \"acl.enabled\", "
	    "\"values\": [\"true\"]}, {}, "
	    "{\"file\": \"conf/acl.hcl\", \"key\": \"node_name\", "
	    "\"values\": [\"old\"]}, "
	    "{\"file\": \"conf/acl.hcl\", \"key\": \"acl.default_policy\", "
	    "\"values\": [\"deny\"]}], \"default_policy\": \"deny\", "
	    "\"skipped\": [\"old.conf\"], \"last_acl_only\": [\"conf/parts.hcl\"], "
	    "\"of_a_later_version\": 1}");
	START_CLOSED("-config-file old.conf");
	ck_assert_str_eq(cfg.agent.node_name, "new");
	ck_assert(any_line(&cfg.warnings, "old.conf: this file now counts"));
	ck_assert(any_line(&cfg.warnings, "parts.hcl: every acl block"));
}
END_TEST

/* ---- files that earlier versions misread ---- */

static const struct { const char *path, *text, *options; } misread[] = {
	{ "acl.conf", ACLS, "-config-file acl.conf" },
	{ "conf/.acl.hcl", ACLS, "" },
	{ "conf/acl.hcl", PARTS, "" }
};

START_TEST(a_new_host_reads_them)
{
	put(misread[_i].path, misread[_i].text);
	START_CLOSED(misread[_i].options);
	START_CLOSED(misread[_i].options);
	ck_assert_uint_eq(cfg.warnings.n, 0);
	put(misread[_i].path, "");
	START_CLOSED(misread[_i].options);
}
END_TEST

START_TEST(a_host_that_skipped_them_reads_them_too)
{
	ck_assert_int_eq(path_make("data/dns", 0700), 0);
	put(misread[_i].path, misread[_i].text);
	START_CLOSED(misread[_i].options);
	ck_assert(any_line(&cfg.warnings, "now counts") ==
	    (strcmp(misread[_i].text, PARTS) != 0));
	START_CLOSED(misread[_i].options);
	ck_assert_uint_eq(cfg.warnings.n, 0);
}
END_TEST

START_TEST(only_what_consul_skipped_is_named)
{
	ck_assert_int_eq(path_make("data/serf", 0700), 0);
	put("conf/.acl.hcl", ACLS);
	put("name.conf", "node_name = \"new\"");
	START_CLOSED("-config-file name.conf");
	ck_assert_str_eq(cfg.agent.node_name, "new");
	ck_assert_uint_eq(cfg.warnings.n, 1);
	ck_assert(any_line(&cfg.warnings, "name.conf: this file now counts"));
}
END_TEST

START_TEST(certificates_and_copies_are_no_configuration)
{
	put("ca", "-----BEGIN CERTIFICATE-----\n");
	put("agent.key", "a b c");
	put("acl.hcl~", ACLS);
	START_OPEN("-config-file ca -config-file agent.key -config-file acl.hcl~");

	ck_assert_int_eq(mkdir("all", 0755), 0);
	put("all/README", "Ask first.");
	put("all/acl", ACLS);
	put("all/name.old", "node_name = \"old\"");
	START_CLOSED("-config-file all/README -config-file all/acl "
	    "-config-file all/name.old");
	ck_assert_str_ne(cfg.agent.node_name, "old");
	REFUSED("-config-file all/README", "all/README: invalid HCL");
}
END_TEST

START_TEST(a_pipe_is_read_once)
{
	char	option[64];
	int	fds[2];

	ck_assert_int_eq(pipe(fds), 0);
	ck_assert_int_eq(fd_write_all(fds[1], ACLS, strlen(ACLS)), 0);
	close(fds[1]);
	(void)snprintf(option, sizeof(option), "-config-file /dev/fd/%d", fds[0]);
	START_CLOSED(option);
	close(fds[0]);
	reload();
	ck_assert_uint_eq(cfg.need_restart.n, 0);
}
END_TEST

/* ---- servers that have denied ---- */

/* NULL deletes the file. */
static const char *const omissions[] = {
	NULL, "{}", "log_level = \"info\"", "acl {}", "acl { enabled = true }",
	"acl { default_policy = \"deny\" }",
	"acl { enabled = true default_policy = \"\" }",
	"{ \"acl\": { \"enabled\": null, \"default_policy\": null } }"
};

static void
put_or_delete(const char *path, const char *text)
{
	if (text != NULL)
		put(path, text);
	else
		(void)unlink(path);
}

START_TEST(no_omission_opens_a_server)
{
	put("conf/acl.hcl", ACLS);
	START_CLOSED("-server");
	put_or_delete("conf/acl.hcl", omissions[_i]);
	reload();
	ck_assert(!strs_has(&cfg.need_restart, "acl.enabled") &&
	    !strs_has(&cfg.need_restart, "acl.default_policy"));
	for (int i = 0; i < 2; i++) {
		START_CLOSED("-server");
		ck_assert(any_line(&cfg.warnings, "goes on doing so"));
		START_OPEN("");
	}
	START_OPEN(_i % 2 == 0 ? "-server -hcl acl{enabled=false}" :
	    "-server -hcl acl{default_policy=\"allow\"}");
	START_OPEN("-server");
}
END_TEST

START_TEST(a_lost_block_gives_no_token_more_permissions)
{
	put("conf/acl.hcl", "primary_datacenter = \"other\" acl { enabled = true "
	    "default_policy = \"deny\" enable_key_list_policy = true "
	    "strict_isolation = true }");
	START_CLOSED("-server");
	put("conf/acl.hcl", "{}");
	for (int i = 0; i < 2; i++) {
		START_CLOSED("-server");
		ck_assert(cfg.catalog.acl.key_list && cfg.catalog.acl.strict);
		ck_assert_str_eq(v_str(cfg.values, KEY_PRIMARY_DC), "other");
	}
	put("conf/acl.hcl", ACLS);
	START_CLOSED("-server");
	ck_assert(!cfg.catalog.acl.key_list && !cfg.catalog.acl.strict);
	ck_assert_ptr_null(v_str(cfg.values, KEY_PRIMARY_DC));
}
END_TEST

START_TEST(a_secure_cluster_closes_until_a_key_or_an_undo)
{
	const char *record = "{\"version\": 1, \"denial\": {\"by_phase\": true}}";

	ck_assert_int_eq(mkdir("data", 0755), 0);
	put("data/" RECORD_FILE, record);
	START_CLOSED("-server");
	denial_forget_phase("data");
	START_CLOSED("-server");
	put("data/" RECORD_FILE, record);
	denial_forget_phase("data");
	START_OPEN("-server");
	put("data/" RECORD_FILE, record);
	START_OPEN("-server -hcl secure=false");
}
END_TEST

#define SETTING(key, value) "{\"file\": \"/gone.hcl\", \"key\": \"acl." key \
	"\", \"values\": [\"" value "\"]}"
#define ENABLED		SETTING("enabled", "true")
#define DENYING		SETTING("default_policy", "deny")

/* Writes the record as version 1.2 does.  Both lists are the text of JSON. */
static void
put_old_record(const char *settings, const char *policy, const char *skipped)
{
	char *text;

	xasprintf(&text, "{\"version\": 1, \"settings\": [%s], \"default_policy\": "
	    "\"%s\", \"skipped\": [%s], \"last_acl_only\": [%s]}", settings, policy,
	    skipped, skipped);
	ck_assert_int_eq(path_make("data/dns", 0700), 0);
	put("data/" RECORD_FILE, text);
	free(text);
}

START_TEST(an_old_record_is_closed_only_with_acls)
{
	put_old_record(DENYING, "deny", "");
	START_OPEN("-server");
	put_old_record(ENABLED "," DENYING "," SETTING("enabled", "false"), "deny",
	    "");
	START_OPEN("-server");
	/* This file was reloaded, but needed a restart. */
	put_old_record(ENABLED "," DENYING, "allow", "");
	START_OPEN("-server");
	put_old_record(ENABLED "," DENYING, "deny", "");
	START_OPEN("");
	START_OPEN("-server");

	put_old_record(ENABLED "," DENYING, "deny", "");
	START_CLOSED("-server");
	put_old_record(ENABLED "," DENYING, "deny", "");
	put_log();
	START_OPEN("");
	START_CLOSED("-server");
}
END_TEST

/* ---- equal files ---- */

enum choice { UNSET, NO, YES };
struct access { enum choice enabled, deny; };

/* These are in the order of reading.  A repeated block gets its keys in parts. */
static const char *const varied[] = {
	"conf/.hidden.hcl", "conf/parts.hcl", "conf/usual.hcl", "named.conf"
};
#define VARIED	"\"conf/.hidden.hcl\", \"conf/parts.hcl\", \"named.conf\""

/* Writes random files, and returns what they say.  None of them is empty. */
static struct access
vary_files(struct rng *rng)
{
	static const char *const enabled[] = {
		"", "enabled = false", "enabled = true"
	}, *const policy[] = {
		"", "default_policy = \"allow\"", "default_policy = \"deny\""
	};
	static const enum choice odds[] = {
		UNSET, UNSET, UNSET, UNSET, UNSET, NO, YES, YES
	};
	struct access	 said = { UNSET, UNSET };
	char		*text;

	for (size_t i = 0; i < NELEM(varied); i++) {
		const struct access a = { odds[rng_next(rng) % NELEM(odds)],
		    odds[rng_next(rng) % NELEM(odds)] };

		xasprintf(&text, i == 1 ? "acl = [{%s}] acl = [{%s}] acl = [{}]" :
		    "acl { %s %s }", enabled[a.enabled], policy[a.deny]);
		put_or_delete(varied[i], a.enabled == UNSET && a.deny == UNSET &&
		    i != NELEM(varied) - 1 ? NULL : text);
		free(text);
		said.enabled = a.enabled != UNSET ? a.enabled : said.enabled;
		said.deny = a.deny != UNSET ? a.deny : said.deny;
	}
	return said;
}

/* Sometimes gives the host another past.  Returns whether it is closed then. */
static bool
vary_past(struct rng *rng, bool closed)
{
	const uint64_t past = rng_next(rng) % 16;

	if (past > 4)
		return closed;
	(void)unlink("data/" RECORD_FILE);
	(void)unlink(LOG);
	(void)rmdir("data/dns");
	(void)rmdir("data/serf");
	if (past == 1 || past == 2)
		ck_assert_int_eq(path_make(past == 1 ? "data/serf" : "data/dns",
		    0700), 0);
	else if (past == 3)
		put_old_record(DENYING, "deny", VARIED);
	else if (past == 4) {
		put_old_record(ENABLED "," DENYING, "deny", VARIED);
		put_log();
	}
	return past == 4;
}

START_TEST(access_depends_only_on_the_files_and_on_a_past_denial)
{
	struct rng	rng;
	bool		closed = false;
	unsigned	kept = 0;

	rng_seed(&rng, 1 + (uint64_t)_i);
	for (int step = 0; step < 150; step++) {
		const bool	server = rng_next(&rng) % 4 != 0;
		struct access	want = vary_files(&rng);

		closed = vary_past(&rng, closed);
		if (server && closed && want.enabled != NO && want.deny != NO) {
			kept += want.enabled == UNSET || want.deny == UNSET;
			want = (struct access){ YES, YES };
		}
		START(server ? "-config-file named.conf -server" :
		    "-config-file named.conf");
		for (int i = 0; i < 2; i++) {
			ck_assert_msg(cfg.catalog.acl.enabled ==
			    (want.enabled == YES) && cfg.catalog.acl.default_allow ==
			    (want.deny != YES), "step %d", step);
			(void)vary_files(&rng);
			reload();
			store_record();
		}
		if (server)
			closed = want.enabled == YES && want.deny == YES;
	}
	ck_assert_uint_gt(kept, 0);
}
END_TEST

/* ---- one directory for configuration and data ---- */

static void
put_own_files(void)
{
	static const char *const names[] = {
		"data/node-id.a1B2c3", "data/mdb", "data/peers.json.stale",
		"data/config-record.json.a1B2c3", "data/checkpoint-signature"
	};

	put_log();
	for (size_t i = 0; i < NELEM(names); i++)
		put(names[i], "no configuration");
	put("data/auto-config.json", "{ \"Config\": {} }");
	ck_assert_int_eq(symlink("catalog/acl-tokens.json",
	    "data/acl-tokens.json"), 0);
	ck_assert_int_eq(symlink("catalog/checks", "data/checks"), 0);
}

static const char *const shared_options[] = {
	"-config-dir data", "-config-dir data -config-format hcl", "-config-dir .",
	("-config-file data/acl.hcl -config-file data/" RECORD_FILE)
};

START_TEST(the_agents_own_files_are_no_configuration)
{
	uint64_t stamp;

	ck_assert_int_eq(mkdir("data", 0755), 0);
	put("data/acl.hcl", ACLS);
	put("acl.hcl", ACLS);
	START_CLOSED(shared_options[_i]);
	stamp = config_stamp(&cfg);
	put_own_files();
	reload();
	START_CLOSED(shared_options[_i]);
	ck_assert_uint_eq(cfg.warnings.n + cfg.unread.n, 0);
	ck_assert_uint_eq(config_stamp(&cfg), stamp);
	put("data/acl.hcl", "{}");
	put("acl.hcl", "{}");
	ck_assert_uint_ne(config_stamp(&cfg), stamp);
}
END_TEST

START_TEST(an_operator_may_use_the_same_names)
{
	put("conf/acl-tokens.json", "{ \"acl\": { \"enabled\": true } }");
	put("conf/auto-config.json", "{ \"acl\": { \"default_policy\": \"deny\" } }");
	put("mdb", "node_name = \"mine\"");
	START_CLOSED("-config-file mdb");
	ck_assert_str_eq(cfg.agent.node_name, "mine");
}
END_TEST

/* ---- templates ---- */

START_TEST(an_empty_policy_keeps_its_last_value)
{
	put("conf/acl.hcl", "acl { enabled = true default_policy = \"${P}\" }");
	for (int i = 0; i < 3; i++) {
		setenv("P", i == 0 ? "" : i == 1 ? "allow" : "deny", 1);
		START("-config-env");
		setenv("P", "", 1);
		START("-config-env");
		ck_assert(denies(&cfg) == (i != 1));
		ck_assert(any_line(&cfg.warnings, "variable P is empty"));
	}
	ck_assert_int_eq(unlink("data/" RECORD_FILE), 0);
	START_CLOSED("-config-env");
	unsetenv("P");
}
END_TEST

static const char *const founding_mistakes[] = {
	"acl { enabled = true tokens { master = \"${TOKEN}\" } }",
	"config_entries { bootstrap { kind = \"service-intentions\" name = \"db\" "
	"sources { name = \"*\" acton = \"deny\" } } }",
	"config_entries { bootstrap { kind = \"service-intension\" name = \"db\" "
	"sources { name = \"*\" action = \"deny\" } } }"
};

START_TEST(a_mistake_creates_no_cluster)
{
	put("conf/a.hcl", founding_mistakes[_i]);
	REFUSED(FOUNDER, "cannot create a cluster");
	START("-server -bootstrap-expect=3");
	ck_assert_ptr_nonnull(cfg.bootstrap_error);
	START(FOUNDER " -hcl primary_datacenter=\"other\"");
	put_log();
	START(FOUNDER);
	ck_assert_ptr_null(cfg.bootstrap_error);
	ck_assert_ptr_null(cfg.catalog.acl.master);
}
END_TEST

START_TEST(a_reload_lists_only_stricter_keys)
{
	put("conf/a.hcl", "acl { enabled = true down_policy = \"deny\" }");
	START("");
	put("conf/a.hcl", ACLS "alt_domain = \"other\"");
	reload();
	ck_assert_uint_eq(cfg.need_restart.n, 4);
	ck_assert_uint_eq(cfg.stricter.n, 1);
	ck_assert_str_eq(cfg.stricter.item[0], "acl.default_policy");
}
END_TEST

START_TEST(deny_without_enabled_is_reported_on_a_server)
{
	put("conf/a.hcl", "acl { default_policy = \"deny\" }");
	START_OPEN("-server");
	ck_assert(any_line(&cfg.warnings, "acl.enabled is not set"));
	REFUSED(FOUNDER, "true for a cluster that denies, or to false");
	REFUSED(FOUNDER " -hcl primary_datacenter=\"other\"", "cannot create");
	ck_assert(!starts(FOUNDER " -secure") && err[0] == '\0');
	START_OPEN("-server -bootstrap-expect=3");
	ck_assert_ptr_nonnull(cfg.bootstrap_error);
	put_log();
	START_OPEN(FOUNDER);
	ck_assert_ptr_null(cfg.bootstrap_error);
	START("-server -hcl acl{enabled=false}");
	ck_assert_uint_eq(cfg.warnings.n, 0);
	START("");
	ck_assert_uint_eq(cfg.warnings.n, 0);
}
END_TEST

int
main(void)
{
	TCase *tc = unit_case("discod_record");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, no_cut_of_a_file_opens_the_agent);
	tcase_add_test(tc, protections_last_until_the_empty_file_is_deleted);
	tcase_add_test(tc, a_mistyped_key_of_any_tls_block_is_refused);
	tcase_add_test(tc, an_empty_object_is_intended);
	tcase_add_test(tc, only_a_new_setting_replaces_a_lost_one);
	tcase_add_test(tc, another_extension_is_a_mistake_but_a_suffix_is_not);
	tcase_add_test(tc, a_record_that_is_unusable_skips_nothing);
	tcase_add_test(tc, version_1_of_the_record_opens);
	tcase_add_loop_test(tc, a_new_host_reads_them, 0, NELEM(misread));
	tcase_add_loop_test(tc, a_host_that_skipped_them_reads_them_too, 0,
	    NELEM(misread));
	tcase_add_test(tc, only_what_consul_skipped_is_named);
	tcase_add_test(tc, certificates_and_copies_are_no_configuration);
	tcase_add_test(tc, a_pipe_is_read_once);
	tcase_add_loop_test(tc, no_omission_opens_a_server, 0, NELEM(omissions));
	tcase_add_test(tc, a_lost_block_gives_no_token_more_permissions);
	tcase_add_test(tc, a_secure_cluster_closes_until_a_key_or_an_undo);
	tcase_add_test(tc, an_old_record_is_closed_only_with_acls);
	tcase_add_loop_test(tc, access_depends_only_on_the_files_and_on_a_past_denial,
	    0, 4);
	tcase_add_loop_test(tc, the_agents_own_files_are_no_configuration, 0,
	    NELEM(shared_options));
	tcase_add_test(tc, an_operator_may_use_the_same_names);
	tcase_add_test(tc, an_empty_policy_keeps_its_last_value);
	tcase_add_loop_test(tc, a_mistake_creates_no_cluster, 0,
	    NELEM(founding_mistakes));
	tcase_add_test(tc, a_reload_lists_only_stricter_keys);
	tcase_add_test(tc, deny_without_enabled_is_reported_on_a_server);
	return unit_case_run("discod_record", tc);
}
