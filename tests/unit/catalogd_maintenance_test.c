/*
 * The agent's confirmation of a request for maintenance, against a real store.
 * The test replaces the route to the servers.
 */
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/node/maintenance.h"
#include "common/types/kv_session.h"
#include "common/types/maintenance.h"
#include "tests/unit/catalogd_store_unit.h"

#define REQUEST	MAINTENANCE_REQUEST "web"

/* The call that is in progress. */
static struct {
	const char	*method;
	struct wbuf	 entry;		/* of a transaction */
	call_fn		*fn;
	void		*arg;
} call;

void *
route_call(const char *method, struct schema *schema, const void *body,
    uint64_t, call_fn *fn, void *arg, void *)
{
	call.method = method;
	call.fn = fn;
	call.arg = arg;
	if (schema == &txn_request_schema) {
		wb_init(&call.entry, 0);
		store_entry_txn(&call.entry, body);
	}
	return &call;
}

void
route_cancel(void *, void *)
{
}

const char *
child_dir(struct child *)
{
	return NULL;
}

struct writer *
child_writer(struct child *)
{
	return NULL;
}

static void
ignore(void *)
{
}

static void
put_request(struct fixture *f, const char *notes)
{
	struct register_request r = node_request("", "n", "10.0.0.1");

	str_set(&with_check(&r, REQUEST, "", "passing")->notes, notes);
	put(f, &r);
}

/* Responds to the agent's read with the stored request. */
static void
send_request(const struct fixture *f)
{
	struct health_check		row = *store_check(f->s, "n", REQUEST);
	struct indexed_health_checks	rows = { .checks = { &row, 1, true } };
	struct wbuf			body;

	ck_assert_str_eq(call.method, "Health.NodeChecks");
	wb_init(&body, 0);
	schema_encode(&indexed_health_checks_schema, &rows, &body);
	call.fn(CALL_OK, NULL, body.p, body.len, call.arg);
	wb_free(&body);
}

START_TEST(a_confirmation_spares_a_newer_request)
{
	for (int replaced = 0; replaced <= 1; replaced++) {
		struct catalogd	*c = xcalloc(1, sizeof(*c));
		struct fixture	 f;

		setup(&f);
		put_request(&f, "{\"Enable\":false}");
		c->agent = agent_new(&(struct agent_ops){ .changed = ignore },
		    NULL, 1);
		maint_requests_start(c);
		maint_requests_compared(true, c);
		(void)maint_requests_run(c, 1);
		send_request(&f);
		/* The agent has no such instance, so it only confirms. */
		(void)maint_requests_run(c, 2);
		ck_assert_str_eq(call.method, "Txn.Apply");
		if (replaced)
			put_request(&f, "{\"Enable\":true}");
		apply(&f, &call.entry);
		ck_assert_int_eq(store_check(f.s, "n", REQUEST) != NULL, replaced);
		maint_requests_stop(c);
		agent_free(c->agent);
		free(c);
		teardown(&f);
	}
}
END_TEST

UNIT_MAIN("catalogd_maintenance",
    a_confirmation_spares_a_newer_request)
