/*
 * Check IDs that several services use.  Seeded random registrations, reloads and
 * restarts must never take a check from an instance unless a request removes it.
 */
#include <strings.h>

#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/restore.h"
#include "common/model/definition.h"
#include "tests/unit/catalogd_agent_unit.h"

#define SEEDS	40
#define STEPS	150
#define ROWS	256
#define FILES	2	/* The first services are defined in files. */

static const char *const names[] = { "a", "b", "c", "d" };

/* A check that an instance was given, and that has not been removed. */
struct promise {
	char	service[32], id[8];
	int	port;
	bool	in_file;
};

struct promises {
	struct promise	item[ROWS];
	size_t		n;
};

/* A file in the data directory. */
struct stored {
	char			*id;
	bool			 is_check, just_saved;
	struct node_service	 svc;
	struct health_check	 chk;
	struct check_def	 def;
};

static struct effects	 e;
static struct agent	*a;
static struct rng	 rng;
static struct promises	 promised, in_files;
static struct stored	 disk[ROWS];
static struct strmap	 probes;	/* what checkd runs: targets by ID */
static struct strs	 late_drops;
static bool		 applying;
static char		*files[FILES];
static char		 err[512];

/* ---- the disk and checkd ---- */

static struct stored *
disk_find(const char *id, bool is_check)
{
	for (struct stored *f = disk; f < disk + ROWS; f++)
		if (str_equal(f->id, id) &&
		    (id == NULL || f->is_check == is_check))
			return f;
	return NULL;
}

static void
disk_remove(struct stored *f)
{
	if (f == NULL)
		return;
	free(f->id);
	schema_clear(&node_service_schema, &f->svc);
	schema_clear(&health_check_schema, &f->chk);
	schema_clear(&check_def_schema, &f->def);
	memset(f, 0, sizeof(*f));
}

/* As in agent_files.c, a request does not remove a file that it has saved. */
static struct stored *
disk_stage(const char *id, bool is_check, bool saves)
{
	struct stored	*f = disk_find(id, is_check);

	if (saves || (f != NULL && !f->just_saved))
		disk_remove(f);
	if (!saves)
		return NULL;
	ck_assert_ptr_nonnull(f = disk_find(NULL, false));
	*f = (struct stored){ .id = xstrdup(id), .is_check = is_check,
	    .just_saved = true };
	return f;
}

static void
stage_service(const char *id, const struct local_service *s, void *arg)
{
	struct stored	*f = disk_stage(id, false, s != NULL);

	(void)arg;
	if (s != NULL)
		schema_copy(&node_service_schema, &f->svc, &s->svc);
}

static void
stage_check(const char *id, const struct local_check *c, void *arg)
{
	struct stored	*f = disk_stage(id, true, c != NULL);

	(void)arg;
	if (c == NULL)
		return;
	schema_copy(&health_check_schema, &f->chk, &c->chk);
	schema_copy(&check_def_schema, &f->def, &c->def);
}

static void
drop_service(const char *id, void *arg)
{
	(void)arg;
	disk_remove(disk_find(id, false));
}

static void
drop_check(const char *id, void *arg)
{
	(void)arg;
	if (applying)
		strs_add(&late_drops, id);
	else
		disk_remove(disk_find(id, true));
}

static void
end_request(void)
{
	const struct local_check	*c;

	applying = false;
	for (size_t i = 0; i < late_drops.n; i++)
		if ((c = agent_check_find(a, late_drops.item[i])) == NULL ||
		    c->source != AGENT_REMOTE)
			drop_check(late_drops.item[i], NULL);
	strs_clear(&late_drops);
	for (struct stored *f = disk; f < disk + ROWS; f++)
		f->just_saved = false;
}

static void
probe_set(const struct msg_check *m, void *arg)
{
	(void)arg;
	strmap_put(&probes, m->id, m->target);
}

static void
probe_remove(const char *id, void *arg)
{
	(void)arg;
	strmap_put(&probes, id, "");
}

/* ---- the oracle ---- */

/* NULL and 0 match everything. */
static void
forget(const char *service, const char *id, int port)
{
	size_t	n = 0;

	for (struct promise *p = promised.item; p < promised.item + promised.n;
	    p++)
		if (strcmp(p->service, service) != 0 ||
		    (id != NULL && strcmp(p->id, id) != 0) ||
		    (port != 0 && p->port != port))
			promised.item[n++] = *p;
	promised.n = n;
}

/* The new checks replace those of the same service with the same ID. */
static void
promise_all(const struct promises *given)
{
	for (size_t i = 0; i < given->n; i++)
		forget(given->item[i].service, given->item[i].id, 0);
	ck_assert_uint_le(promised.n + given->n, ROWS);
	for (size_t i = 0; i < given->n; i++)
		promised.item[promised.n++] = given->item[i];
}

/* The catalog has one row for all spellings of an ID. */
static bool
has_own_row(const struct local_check *c)
{
	struct local_check	*other;

	RB_FOREACH(other, local_checks, &a->checks)
		if (other != c && !other->deleted &&
		    strcasecmp(other->chk.check_id, c->chk.check_id) == 0)
			return false;
	return true;
}

/* Closes the port, runs all checks, and returns true if the instance fails. */
static bool
fails_without(const struct promise *p)
{
	struct local_check	*c = NULL;
	char			 dead[32];

	(void)snprintf(dead, sizeof(dead), "h:%d", p->port);
	for (size_t i = 0; i < probes.n; i++)
		if (!str_empty(probes.item[i].val))
			result(a, probes.item[i].key, strcmp(probes.item[i].val,
			    dead) == 0 ? "critical" : "passing", "", 0);
	effects_clear(&e);
	while ((c = agent_check_of(a, p->service, c)) != NULL)
		if (agent_check_failing(c) && has_own_row(c))
			return true;
	return false;
}

/* ---- random operations ---- */

/* Few ports exist, so that different services often have the same test. */
static const struct promise *
draw_check(const char *service, struct promises *given)
{
	struct promise	*p = &given->item[given->n++];

	*p = (struct promise){ .port = 1 + (int)rng_below(&rng, 6) };
	(void)strlcpy(p->service, service, sizeof(p->service));
	(void)strlcpy(p->id, rng_below(&rng, 3) == 0 ? "y" :
	    str_equal(service, "b") || str_equal(service, "d") ? "X" : "x",
	    sizeof(p->id));
	return p;
}

static void
draw_checks(struct wbuf *w, const char *service, struct promises *given)
{
	const struct promise	*p;

	wb_str(w, "\"Checks\":[");
	for (uint32_t n = rng_below(&rng, 4); n > 0; n--) {
		p = draw_check(service, given);
		wb_printf(w, "{\"CheckID\":\"%s\",\"TCP\":\"h:%d\","
		    "\"Interval\":\"1s\"}%s", p->id, p->port, n > 1 ? "," : "");
	}
	wb_str(w, "]");
}

static char *
draw_service(const char *name, const char *sidecar, struct promises *given)
{
	struct wbuf	w;

	wb_init(&w, 0);
	wb_printf(&w, "{\"Name\":\"%s\",\"Port\":80,", name);
	draw_checks(&w, name, given);
	if (sidecar != NULL) {
		wb_printf(&w, ",\"Connect\":{\"SidecarService\":{\"Port\":%d,",
		    21000 + *name);
		draw_checks(&w, sidecar, given);
		wb_str(&w, "}}");
	}
	wb_str(&w, "}");
	return wb_detach_str(&w);
}

static void
request_service(const char *name, const char *sidecar)
{
	static struct promises	 given;
	const bool		 replace = rng_below(&rng, 3) == 0;
	char			*json;

	given.n = 0;
	json = draw_service(name, sidecar, &given);
	ck_assert_msg(register_service(a, json, replace, 0, err,
	    sizeof(err)) == 0, "%s", err);
	if (replace)
		forget(name, NULL, 0);
	if (replace && sidecar != NULL)
		forget(sidecar, NULL, 0);
	promise_all(&given);
	free(json);
}

static void
request_check(const char *name)
{
	static struct promises	 given;
	const struct promise	*p;
	char			*json;

	given.n = 0;
	p = draw_check(name, &given);
	xasprintf(&json, "{\"Name\":\"%s\",\"ServiceID\":\"%s\",\"TCP\":\"h:%d\","
	    "\"Interval\":\"1s\"}", p->id, name, p->port);
	if (register_check(a, json, 0, err, sizeof(err)) == 0)
		promise_all(&given);
	free(json);
}

static void
remove_check(const char *name)
{
	struct local_check	*c = agent_live_check_of(a, name, NULL);

	while (c != NULL && rng_below(&rng, 2) == 0)
		c = agent_live_check_of(a, name, c);
	if (c == NULL)
		return;
	forget(name, NULL, (int)strtol(c->def.tcp + strlen("h:"), NULL, 10));
	for (int staging = 1; staging >= 0; staging--) {
		a->staging = staging;
		agent_deregister_check(a, c->chk.check_id, 0);
	}
}

static void
remove_service(const char *name, const char *sidecar)
{
	if (agent_service_find(a, name) == NULL)
		return;
	forget(name, NULL, 0);
	forget(sidecar, NULL, 0);
	for (int staging = 1; staging >= 0; staging--) {
		a->staging = staging;
		agent_deregister_service(a, name, 0);
	}
}

/* The operator's edit removes the checks that the files had. */
static void
edit_files(void)
{
	size_t	n = 0;

	for (size_t i = 0; i < promised.n; i++)
		if (!promised.item[i].in_file)
			promised.item[n++] = promised.item[i];
	promised.n = n;
	in_files.n = 0;
	for (size_t i = 0; i < FILES; i++) {
		free(files[i]);
		files[i] = draw_service(names[i], NULL, &in_files);
	}
	for (size_t i = 0; i < in_files.n; i++)
		in_files.item[i].in_file = true;
}

static void
read_files(void)
{
	struct service_def	d[FILES];
	struct agent_error	error;

	for (size_t i = 0; i < FILES; i++) {
		from_json(&service_def_schema, files[i], &d[i]);
		ck_assert_int_eq(agent_file_service(a, &d[i], 0, &error), 0);
	}
	for (size_t i = 0; i < FILES; i++) {
		ck_assert_int_eq(agent_file_sidecar(a, &d[i], 0, &error), 0);
		schema_clear(&service_def_schema, &d[i]);
	}
}

static void
reload(enum files_pass pass)
{
	agent_files_begin(a, pass);
	read_files();
	agent_drop_unseen(a, 0);
	if (pass == FILES_RELOAD)
		promise_all(&in_files);
}

static void
restore(const struct stored *f)
{
	struct stored		copy;
	struct agent_error	error;

	if (f->is_check) {
		schema_copy(&health_check_schema, &copy.chk, &f->chk);
		schema_copy(&check_def_schema, &copy.def, &f->def);
		ck_assert_msg(agent_restore_check(a, &copy.chk, &copy.def, NULL,
		    0, 0, &error) == 0, "%s", error.text);
	} else {
		schema_copy(&node_service_schema, &copy.svc, &f->svc);
		ck_assert_int_eq(agent_restore_service(a, &copy.svc, NULL, true,
		    &error), 0);
	}
}

static void
restart(void)
{
	const size_t	first = rng_below(&rng, ROWS);

	agent_free(a);
	effects_clear(&e);
	strmap_clear(&probes);
	a = agent_make(&e);
	a->ops.stage_service = stage_service;
	a->ops.stage_check = stage_check;
	a->ops.drop_service = drop_service;
	a->ops.drop_check = drop_check;
	a->ops.check_set = probe_set;
	a->ops.check_remove = probe_remove;
	read_files();
	for (int checks = 0; checks <= 1; checks++)
		for (size_t i = 0; i < ROWS; i++) {
			const struct stored *f = &disk[(first + i * 37) % ROWS];

			if (f->id != NULL && f->is_check == checks)
				restore(f);
		}
	promise_all(&in_files);
}

static uint32_t
step(void)
{
	const uint32_t	 op = rng_below(&rng, 14);
	const char	*name = names[rng_below(&rng, NELEM(names))];
	char		 sidecar[32];

	(void)snprintf(sidecar, sizeof(sidecar), "%s-sidecar-proxy", name);
	applying = op < 9;
	if (op < 5)
		request_service(name, op == 0 ? sidecar : NULL);
	else if (op < 7)
		request_check(name);
	else if (op == 7)
		remove_check(name);
	else if (op == 8)
		remove_service(name, sidecar);
	else if (op == 9)
		reload(FILES_REFRESH);
	else {
		if (op % 2 == 0)
			edit_files();
		if (op < 12)
			reload(FILES_RELOAD);
		else
			restart();
	}
	end_request();
	return op;
}

static void
teardown(void)
{
	agent_free(a);
	a = NULL;
	effects_clear(&e);
	strmap_clear(&probes);
	for (struct stored *f = disk; f < disk + ROWS; f++)
		disk_remove(f);
	for (size_t i = 0; i < FILES; i++)
		str_set(&files[i], NULL);
	promised.n = 0;
}

START_TEST(no_order_of_registrations_takes_a_check_away)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		rng_seed(&rng, seed);
		edit_files();
		restart();
		for (int i = 0; i < STEPS; i++) {
			const uint32_t		 op = step();
			const struct promise	*p = promised.item;

			while (p < promised.item + promised.n && fails_without(p))
				p++;
			ck_assert_msg(p == promised.item + promised.n, "seed %d, "
			    "step %d, operation %u: %s passes without the check "
			    "%s of port %d", (int)seed, i, op, p->service, p->id,
			    p->port);
		}
		teardown();
	}
}
END_TEST

/* ---- single cases ---- */

#define add(json, replace, now) \
	ck_assert_int_eq(register_service(a, json, replace, now, err, sizeof(err)), 0)
#define TTL(name)	"{\"Name\":\"" name "\",\"Check\":{\"CheckID\":\"t\"," \
			"\"TTL\":\"10s\"}}"
#define TCP(port)	"{\"CheckID\":\"t\",\"TCP\":\"h:" port "\"," \
			"\"Interval\":\"1s\"}"

static void
ids_are(const char *want)
{
	struct local_check	*c;
	struct wbuf		 w;
	char			*text;

	wb_init(&w, 0);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted)
			wb_printf(&w, "%s=%s ", c->chk.check_id, c->chk.status);
	text = wb_detach_str(&w);
	ck_assert_str_eq(text, want);
	free(text);
}

START_TEST(displaced_ttl_check_keeps_its_state_and_deadline)
{
	a = agent_make(&e);
	add(TTL("blue"), false, 0);
	ck_assert_int_eq(update_check(a, "t", "passing", "", 0), 0);
	add(TTL("green"), false, 6 * SEC);
	ids_are("t=passing t:for:blue=passing ");
	(void)agent_run(a, 10 * SEC);
	ids_are("t=passing t:for:blue=critical ");
	add(TTL("blue"), false, 11 * SEC);
	ids_are("t=critical t:for:green=passing ");
	agent_deregister_service(a, "green", 11 * SEC);
	ids_are("t=critical ");
	teardown();
}
END_TEST

START_TEST(result_of_another_test_is_not_inherited)
{
	a = agent_make(&e);
	add("{\"Name\":\"a\",\"Check\":" TCP("1") "}", false, 0);
	result(a, "t", "passing", "up", 0);
	effects_clear(&e);
	add("{\"Name\":\"b\",\"Check\":" TCP("2") "}", false, 0);
	ids_are("t=critical t:for:a=passing ");
	expect(&e, "save check t:for:a\nsave check t\nsave service b\n"
	    "set t:for:a passing\nstate t:for:a passing 'up'\n"
	    "remove t\nset t critical\nforget t\n");
	teardown();
}
END_TEST

START_TEST(corrected_registration_leaves_no_second_id)
{
	a = agent_make(&e);
	for (int i = 0; i < 2; i++) {
		add("{\"Name\":\"a\",\"Checks\":[" TCP("1") "," TCP("2") ","
		    TCP("2") "]}", false, 0);
		ids_are("t=critical t:for:a~1=critical ");
	}
	add("{\"Name\":\"a\",\"Check\":" TCP("2") "}", false, 0);
	ids_are("t=critical ");
	teardown();
}
END_TEST

START_TEST(longest_ids_have_a_valid_second_id)
{
	struct local_check	*c;
	char			*json;

	a = agent_make(&e);
	for (int i = 0; i < 3; i++) {
		xasprintf(&json, "{\"Name\":\"a\",\"ID\":\"%01024d\",\"Check\":"
		    "{\"CheckID\":\"%01024d\",\"TTL\":\"1s\"}}", i, 7);
		add(json, false, 0);
		free(json);
	}
	ck_assert_uint_eq(a->nchecks, 3);
	RB_FOREACH(c, local_checks, &a->checks)
		ck_assert_uint_le(strlen(c->chk.check_id), DEF_ID_MAX);
	teardown();
}
END_TEST

static bool
not_pushing(void *arg)
{
	(void)arg;
	return false;
}

/* Sends a heartbeat with a token that has these rules.  Returns its status. */
static enum call_status
heartbeat(const char *rules, const char *status)
{
	const struct agent_api_ops	 ops = { .push = no_sync,
					    .pushing = not_pushing };
	struct agent_api		*api = agent_api_new(a, &ops);
	struct agent_update		 u = { 0 };
	struct got			 got = { 0 };
	struct wbuf			 w;
	char				*why = NULL;
	struct acl_part			 part = { .name = "p", .rules =
	    acl_rules_parse(rules, ACL_SYNTAX_CURRENT, &why) };
	struct agent_caller		 caller = { .secret = "s", .shown = "s",
	    .acl = acl_new("t", &part, 1, ACL_DEFAULT_DENY) };

	str_set(&u.id, "t");
	str_set(&u.status, status);
	wb_init(&w, 0);
	schema_encode(&agent_update_schema, &u, &w);
	ck_assert_ptr_null(agent_api_call(api, "Agent.UpdateCheck", w.p, w.len,
	    &caller, 0, got_answer, &got));
	schema_clear(&agent_update_schema, &u);
	wb_free(&w);
	wb_free(&got.body);
	free(got.error);
	acl_drop(caller.acl);
	acl_rules_drop(part.rules);
	agent_api_free(api);
	return got.status;
}

#define WRITES(prefix)	"service_prefix \"" prefix "\" { policy = \"write\" }"

START_TEST(heartbeat_reaches_the_checks_that_its_token_may_write)
{
	a = agent_make(&e);
	a->cat.acl.enabled = true;
	add(TTL("a"), false, 0);
	add(TTL("b"), false, 0);
	ck_assert_int_eq(heartbeat(WRITES("c"), "passing"), CALL_DENIED);
	ids_are("t=critical t:for:a=critical ");
	ck_assert_int_eq(heartbeat(WRITES("b"), "passing"), CALL_OK);
	ids_are("t=passing t:for:a=critical ");
	ck_assert_int_eq(heartbeat(WRITES("a"), "warning"), CALL_OK);
	ids_are("t=passing t:for:a=warning ");
	ck_assert_int_eq(heartbeat(WRITES(""), "critical"), CALL_OK);
	ids_are("t=critical t:for:a=critical ");
	agent_deregister_service(a, "b", 0);
	ck_assert_int_eq(heartbeat(WRITES("a"), "passing"), CALL_OK);
	ids_are("t:for:a=passing ");
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_check_ids",
    no_order_of_registrations_takes_a_check_away,
    displaced_ttl_check_keeps_its_state_and_deadline,
    result_of_another_test_is_not_inherited,
    corrected_registration_leaves_no_second_id,
    longest_ids_have_a_valid_second_id,
    heartbeat_reaches_the_checks_that_its_token_may_write)
