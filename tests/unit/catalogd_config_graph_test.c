/*
 * The rules between configuration entries: which chains a write validates, and
 * that the results of a log do not depend on that.
 */
#include "catalogd/server/store/store_config_i.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_store_unit.h"

#define ENTRY(kind, name) "Kind = \"service-" kind "\" Name = \"" name "\" "
#define PICK(list) (list)[rng_below(rng, NELEM(list))]

/* The digest of the random logs' results in disco 0.5.0.  Never update it. */
#define RESULTS_0_5_0 UINT64_C(12977783459752730239)

/* Returns the error, or NULL. */
static const char *
write_entry(struct fixture *f, const char *op, const char *text)
{
	struct config_entry	e;
	struct wbuf		w;

	if (config_entry_from_text(text, &e) != NULL)
		ck_abort_msg("cannot parse %s", text);
	wb_init(&w, 0);
	store_entry_config(&w, op, &e);
	schema_clear(&config_entry_schema, &e);
	changes_clear(&f->ch);
	store_answer_clear(&f->a);
	store_apply(f->s, ++f->index, w.p, w.len, &f->a, &f->ch);
	wb_free(&w);
	return f->a.error;
}

static bool
finds_error(const struct fixture *f, const char *name)
{
	struct config_entry	 changed = {
		.kind = (char *)KIND_SERVICE_DEFAULTS, .name = (char *)name
	};
	char			*error = config_graph_error(f->s, &changed);
	bool			 found = error != NULL;

	free(error);
	return found;
}

START_TEST(a_write_validates_only_the_chains_that_it_can_affect)
{
	struct fixture f;

	setup(&f);
	/* The router is invalid, so a validation that visits it fails. */
	write_entry(&f, CONFIG_OP_COPY, ENTRY("router", "ads")
	    "Routes = [ { Destination { Service = \"old\" } } ]");
	write_entry(&f, CONFIG_OP_COPY, ENTRY("resolver", "old")
	    "Redirect { Service = \"new\" }");
	ck_assert(finds_error(&f, "ads"));
	ck_assert(finds_error(&f, "NEW"));
	ck_assert(!finds_error(&f, "web"));
	write_entry(&f, CONFIG_OP_DROP, ENTRY("resolver", "old"));
	ck_assert(finds_error(&f, "old"));
	ck_assert(!finds_error(&f, "new"));
	teardown(&f);
}
END_TEST

/* In the text, $ stands for a service, ? for a subset and ! for a protocol. */
static char *
draw_entry(struct rng *rng)
{
	static const char *const entries[] = {
		ENTRY("defaults", "$") "Protocol = \"!\"",
		ENTRY("router", "$") "Routes = [ { Destination { Service = "
		    "\"$\" ServiceSubset = \"?\" } }, { Destination { "
		    "Service = \"$\" } } ]",
		ENTRY("splitter", "$") "Splits = [ { Service = \"$\" }, "
		    "{ ServiceSubset = \"?\" } ]",
		ENTRY("resolver", "$") "Subsets { z {} x {} y {} }",
		ENTRY("resolver", "$") "Redirect { Service = \"$\" "
		    "ServiceSubset = \"?\" }",
		ENTRY("resolver", "$") "DefaultSubset = \"?\" Subsets { y {} "
		    "x {} } Failover { y { Service = \"$\" } \"*\" { Service = "
		    "\"$\" ServiceSubset = \"?\" } }",
		ENTRY("intentions", "$") "Sources = [ { Name = \"s\" "
		    "Permissions = [ { Action = \"deny\" } ] } ]",
		"Kind = \"ingress-gateway\" Name = \"$\" Listeners = [ { "
		    "Protocol = \"!\" Services = [ { Name = \"$\" } ] } ]",
		"Kind = \"terminating-gateway\" Name = \"$\"",
		"Kind = \"proxy-defaults\" Name = \"global\" "
		    "Config { protocol = \"!\" }"
	};
	static const char *const services[] = {
		"a", "A", "b", "B", "c", "d", "e", "f", "g", ""
	};
	static const char *const subsets[] = { "", "", "", "x", "y", "z" };
	static const char *const protocols[] = {
		"http", "http", "HTTP", "tcp"
	};
	struct wbuf		 w;

	wb_init(&w, 0);
	for (const char *p = PICK(entries); *p != '\0'; p++)
		if (*p == '$')
			wb_str(&w, PICK(services));
		else if (*p == '?')
			wb_str(&w, PICK(subsets));
		else if (*p == '!')
			wb_str(&w, PICK(protocols));
		else
			wb_u8(&w, (uint8_t)*p);
	return wb_detach_str(&w);
}

/* Replication is rare, because it tends to leave rules broken. */
static const char *
draw_op(struct rng *rng)
{
	bool deletes = rng_below(rng, 3) == 0;

	if (rng_below(rng, 60) == 0)
		return deletes ? CONFIG_OP_DROP : CONFIG_OP_COPY;
	return deletes ? "delete" : "upsert";
}

START_TEST(random_logs_have_the_results_of_0_5_0)
{
	struct fixture	 f;
	struct rng	 rng;
	uint64_t	 digest = 0;
	const char	*result;
	char		*text;

	rng_seed(&rng, 1);
	for (unsigned log = 0; log < 100; log++) {
		setup(&f);
		for (unsigned i = 0; i < 200; i++) {
			text = draw_entry(&rng);
			result = str_or(write_entry(&f, draw_op(&rng), text),
			    "accepted");
			digest = hash_bytes(result, strlen(result), digest);
			free(text);
		}
		teardown(&f);
	}
	ck_assert_uint_eq(digest, RESULTS_0_5_0);
}
END_TEST

UNIT_MAIN("catalogd_config_graph",
    a_write_validates_only_the_chains_that_it_can_affect,
    random_logs_have_the_results_of_0_5_0)
