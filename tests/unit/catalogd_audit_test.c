/*
 * The history and the log name the caller that the server authenticated.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_acl_stage.h"

static void
start(struct stage *t)
{
	stage_init(t, "");
	t->w.conf.history_retain = 3600 * NS_PER_S;
	stage_start(t);
	stage_bootstrap(t);
}

static bool
copy_author(const struct history_row *r, void *arg)
{
	str_set(arg, r->by);
	return true;
}

/* Checks that the newest row names the stage's token, followed by suffix. */
static void
ck_author(struct stage *t, const char *suffix)
{
	char *got = NULL, *want;

	store_each_history(t->w.srv->store, copy_author, &got);
	xasprintf(&want, "token %s%s", t->accessor, suffix);
	ck_assert_str_eq(str_or(got, ""), want);
	free(got);
	free(want);
}

static void
register_as(struct stage *t, const char *service, const char *claim)
{
	struct register_request req = node_request("n", "10.0.0.1");
	struct node_service svc = { .id = S(service), .service = S(service) };

	req.service = &svc;
	req.token = t->secret;
	req.cause.by = S(claim);
	req.cause.accessor = S("another");
	ck_assert_ptr_null(error_of(&t->w, "Catalog.Register",
	    &register_request_schema, &req));
}

START_TEST(no_field_of_a_request_replaces_the_token)
{
	struct history_report report = { .datacenter = DC, .node = S("n"),
	    .by = S("user 0") };
	struct stage t;
	char *same;

	start(&t);
	register_as(&t, "a", "user 0");
	ck_author(&t, " (reported as user 0)");
	register_as(&t, "b", NULL);
	ck_author(&t, "");
	register_as(&t, "c", "\n), by x");
	ck_author(&t, " (reported as ??? by x)");
	xasprintf(&same, "token %s", t.accessor);
	register_as(&t, "d", same);
	ck_author(&t, "");
	free(same);
	report.token = t.secret;
	ck_assert_ptr_null(error_of(&t.w, "Disco.Report",
	    &history_report_schema, &report));
	ck_author(&t, " (reported as user 0)");
	stage_clear(&t);
}
END_TEST

UNIT_MAIN("catalogd_audit", no_field_of_a_request_replaces_the_token)
