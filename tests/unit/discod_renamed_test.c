/*
 * Files that set a key by both of its names.  The property test compares each
 * drawn file with one that uses only the names that Consul prefers.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/base/util.h"
#include "discod/config/renamed.h"
#include "tests/unit/discod_config_got.h"

#define DRAWS	600
#define CERTS	"\"ca_file\": \"/none/ca\", \"cert_file\": \"/none/cert\", " \
		"\"key_file\": \"/none/key\", \"ports\": {\"https\": 8501}"
#define BLOCK	"\"tls\": {\"defaults\": {\"verify_incoming\": true}}"

enum { OLD, NEW, NAMES };

/* The ranking is that of Consul 1.17.  Some values can prevent a start. */
static const struct pair {
	const char	*name[NAMES];
	unsigned	 preferred;
	const char	*value[2];
} pairs[] = {
#define BOOLS		{ "true", "false" }
#define TEXTS(a, b)	{ "\"" a "\"", "\"" b "\"" }
#define TLS(name)	{ name, "tls.defaults." name }
	{ { "acl.tokens.agent_master", "acl.tokens.agent_recovery" }, NEW,
	  TEXTS("s3cret-a", "s3cret-b") },
	{ { "acl.tokens.master", "acl.tokens.initial_management" }, NEW,
	  TEXTS("s3cret-c", "s3cret-d") },
	{ { "non_voting_server", "read_replica" }, NEW, BOOLS },
	{ TLS("ca_file"), NEW, TEXTS("/none/ca", "") },
	{ TLS("ca_path"), NEW, TEXTS("/none/a", "/none/b") },
	{ TLS("cert_file"), NEW, TEXTS("/none/a", "/none/b") },
	{ TLS("key_file"), NEW, TEXTS("/none/a", "/none/b") },
	{ TLS("tls_cipher_suites"), NEW,
	  TEXTS("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "") },
	{ TLS("tls_min_version"), NEW, TEXTS("tls10", "TLSv1_3") },
	{ TLS("verify_incoming"), NEW, BOOLS },
	{ TLS("verify_outgoing"), NEW, BOOLS },
	{ TLS("verify_server_hostname"), OLD, BOOLS },
	{ { "ui_content_path", "ui_config.content_path" }, NEW,
	  TEXTS("/a/", "/v1/") },
	{ { "ui_dir", "ui_config.dir" }, NEW, TEXTS("/none/a", "") },
	{ { "ui", "ui_config.enabled" }, NEW, BOOLS }
};

enum { BOTH, PREFERRED, FILES };

struct draw {
	struct wbuf	 text[FILES];
	bool		 conflict[NELEM(pairs)];
};

/* Loads the texts as validate does, which allows missing certificates. */
static void
load(struct got *g, const char *const *texts)
{
	struct config_env	env = env_default();
	struct defs		d = { 0 };
	char			err[128];

	memset(g, 0, sizeof(*g));
	env.validate = true;
	values_init(&g->v, false);
	for (; *texts != NULL; texts++) {
		struct json *j = json_parse(*texts, strlen(*texts), err,
		    sizeof(err));

		ck_assert_msg(j != NULL, "%s: %s", *texts, err);
		values_tree(&g->v, &d, j, "a.json", &g->c.warnings, &g->p);
		json_free(j);
	}
	ck_assert_uint_eq(g->p.line.n, 0);
	g->c.values = &g->v;
	renamed_report(&g->c);
	config_build(&g->v, &d, &env, &g->c, &g->p);
	g->c.values = NULL;
	defs_clear(&d);
}

static void
load_one(struct got *g, const char *text)
{
	load(g, (const char *const[]){ text, NULL });
}

/* Adds a member to an object, with a nested object for each dot. */
static void
put_setting(struct wbuf *w, const char *path, const char *value)
{
	size_t	len = strcspn(path, ".");

	wb_printf(w, "\"%.*s\": ", (int)len, path);
	if (path[len] == '\0') {
		wb_str(w, value);
		return;
	}
	wb_str(w, "{");
	put_setting(w, path + len + 1, value);
	wb_str(w, "}");
}

static void
add(struct wbuf *w, const struct pair *p, unsigned name,
    const unsigned value[NAMES])
{
	wb_str(w, ", ");
	put_setting(w, p->name[name], p->value[value[name]]);
}

static void
draw_files(struct rng *rng, struct draw *d)
{
	for (size_t i = 0; i < FILES; i++) {
		wb_init(&d->text[i], 0);
		wb_str(&d->text[i], "{" BASE);
	}
	for (size_t i = 0; i < NELEM(pairs); i++) {
		const struct pair	*p = &pairs[i];
		unsigned		 last = rng_below(rng, NAMES);
		unsigned		 value[NAMES];
		bool			 both = rng_below(rng, 2) == 0;

		value[OLD] = rng_below(rng, 2);
		value[NEW] = rng_below(rng, 2);
		d->conflict[i] = both && value[OLD] != value[NEW];
		if (!both && rng_below(rng, 2) == 0)
			continue;
		if (both)
			add(&d->text[BOTH], p, !last, value);
		add(&d->text[BOTH], p, last, value);
		add(&d->text[PREFERRED], p, both ? p->preferred : last, value);
	}
	for (size_t i = 0; i < FILES; i++)
		wb_str(&d->text[i], "}");
}

static bool
is_named_as_ignored(const struct got *g, const char *name)
{
	char	*part;
	bool	 found;

	xasprintf(&part, ": %s is ignored", name);
	found = any_line(&g->c.warnings, part);
	free(part);
	return found;
}

static void
assert_follows_ranking(const struct draw *d, const struct got g[FILES],
    const char *text)
{
	for (size_t i = 0; i < KEY_MAX; i++)
		ck_assert_msg(value_equal(&g[BOTH].v.v[i], &g[PREFERRED].v.v[i]),
		    "%s: %s", config_keys[i].path, text);
	for (size_t i = 0; i < NELEM(pairs); i++) {
		const struct pair *p = &pairs[i];

		ck_assert_msg(is_named_as_ignored(&g[BOTH],
		    p->name[!p->preferred]) == d->conflict[i] &&
		    !is_named_as_ignored(&g[BOTH], p->name[p->preferred]),
		    "the warning about %s: %s", p->name[OLD], text);
	}
}

/* Validation fails for a missing file only if it overrides another one. */
static bool
lacks_overriding_file(const struct got *g)
{
	return any_line(&g->p.line, "No such file") &&
	    (renamed_has_conflict(&g->v.v[KEY_CA_FILE]) ||
	    renamed_has_conflict(&g->v.v[KEY_CA_PATH]) ||
	    renamed_has_conflict(&g->v.v[KEY_CERT_FILE]) ||
	    renamed_has_conflict(&g->v.v[KEY_KEY_FILE]));
}

START_TEST(the_preferred_name_wins_in_either_order)
{
	struct rng	rng;
	unsigned	ranked = 0, refused = 0;

	rng_seed(&rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	for (unsigned n = 0; n < DRAWS; n++) {
		struct draw	 d;
		struct got	*g = xcalloc(FILES, sizeof(*g));
		char		*text[FILES];

		draw_files(&rng, &d);
		for (size_t i = 0; i < FILES; i++)
			load_one(&g[i], text[i] = wb_detach_str(&d.text[i]));
		ck_assert_msg(lacks_overriding_file(&g[BOTH]) ||
		    (g[BOTH].p.line.n == 0) == (g[PREFERRED].p.line.n == 0),
		    "the start: %s", text[BOTH]);
		ck_assert(!any_line(&g[BOTH].c.warnings, "s3cret"));
		if (g[PREFERRED].p.line.n == 0) {
			assert_follows_ranking(&d, g, text[BOTH]);
			ranked++;
		} else
			refused++;
		for (size_t i = 0; i < FILES; i++) {
			got_clear(&g[i]);
			free(text[i]);
		}
		free(g);
	}
	ck_assert_uint_gt(ranked, DRAWS / 20);
	ck_assert_uint_gt(refused, 0);
}
END_TEST

START_TEST(the_draws_cover_every_later_name)
{
	size_t	n = 0;

	for (const struct key_name *k = config_names; k->path != NULL; k++)
		n += k->kind == NAME_SAME;
	ck_assert_uint_eq(n, NELEM(pairs));
}
END_TEST

START_TEST(a_later_file_wins_by_either_name)
{
	struct got	g;

	load(&g, (const char *const[]){
	    "{" BASE ", " CERTS ", \"verify_incoming\": false, " BLOCK "}",
	    "{\"verify_incoming\": false}", NULL });
	ck_assert(!g.c.http.tls.verify_incoming);
	ck_assert(!is_named_as_ignored(&g, "verify_incoming"));
	got_clear(&g);
}
END_TEST

START_TEST(a_missing_ca_does_not_turn_verification_off)
{
	struct got	g;

	load_one(&g, "{" BASE ", " BLOCK ", \"verify_incoming\": false}");
	ck_assert(any_line(&g.p.line, "requires a CA certificate"));
	got_clear(&g);
}
END_TEST

START_TEST(https_can_be_exempt_from_version_1_12)
{
	static const struct {
		const char	*version, *more;
		bool		 verifies;
	} cases[] = {
		{ "1.11.0", "\"verify_incoming_https\": false", true },
		{ "1.12.0", "\"verify_incoming_https\": false", false },
		{ "1.12.0", "\"verify_incoming_https\": null", true },
		{ "1.12.0", "\"verify_incoming_rpc\": false", true },
		/* discod -n of disco 1.0.0 printed one of these two. */
		{ "1.12.0", "\"verify_incoming_rpc\": false, "
		  "\"verify_incoming_https\": false", true },
		{ "1.12.0", "\"verify_incoming_rpc\": true, "
		  "\"verify_incoming_https\": false", true },
		{ "1.12.0", "\"tls\": {\"https\": {\"verify_incoming\": true}}, "
		  "\"verify_incoming_https\": false", true }
	};

	for (size_t i = 0; i < NELEM(cases); i++) {
		struct got	 g, again;
		char		*text;

		xasprintf(&text, "{" BASE ", " CERTS ", \"version\": \"%s\", "
		    "\"verify_incoming\": true, %s}", cases[i].version,
		    cases[i].more);
		load_one(&g, text);
		ck_assert_msg(g.c.rpc.tls.verify_incoming &&
		    g.c.http.tls.verify_incoming == cases[i].verifies &&
		    is_named_as_ignored(&g, "verify_incoming") !=
		    cases[i].verifies, "%s", text);
		free(text);
		/* The output of discod -n means the same. */
		load_one(&again, text = config_show(&g.v, &g.c));
		ck_assert(again.c.http.tls.verify_incoming == cases[i].verifies);
		free(text);
		got_clear(&again);
		got_clear(&g);
	}
}
END_TEST

UNIT_MAIN("discod_renamed",
    the_preferred_name_wins_in_either_order,
    the_draws_cover_every_later_name, a_later_file_wins_by_either_name,
    a_missing_ca_does_not_turn_verification_off,
    https_can_be_exempt_from_version_1_12)
