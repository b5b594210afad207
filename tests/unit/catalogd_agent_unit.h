/*
 * An agent whose effects are written down: for the tests of what stands on it.
 */
#ifndef TESTS_UNIT_CATALOGD_AGENT_UNIT_H
#define TESTS_UNIT_CATALOGD_AGENT_UNIT_H

#include <bsd/string.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/api/api.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "common/base/duration.h"
#include "tests/unit/common_unit.h"

#define SEC 1000u	/* milliseconds */

/* Each effect is a line: "set web-tcp passing". */
struct effects {
	char	*text;
	int	 changes;
	int64_t	 ttl_ns;
	char	 said[512];	/* the last line of the log */
};

static void __attribute__((format(printf, 2, 3)))
note(struct effects *e, const char *fmt, ...)
{
	char	*line, *all;
	va_list	 ap;

	va_start(ap, fmt);
	ck_assert_int_ge(vasprintf(&line, fmt, ap), 0);
	va_end(ap);
	xasprintf(&all, "%s%s\n", e->text != NULL ? e->text : "", line);
	free(line);
	free(e->text);
	e->text = all;
}

static void
fx_set(const struct msg_check *m, void *arg)
{
	note(arg, "set %s %s", m->id, m->status);
}

static void
fx_remove(const char *id, void *arg)
{
	note(arg, "remove %s", id);
}

static void
fx_stage_service(const char *id, const struct local_service *s, void *arg)
{
	note(arg, "%s service %s", s != NULL ? "save" : "unsave", id);
}

static void
fx_stage_check(const char *id, const struct local_check *c, void *arg)
{
	note(arg, "%s check %s", c != NULL ? "save" : "unsave", id);
}

static void
fx_drop_service(const char *id, void *arg)
{
	note(arg, "drop service %s", id);
}

static void
fx_drop_check(const char *id, void *arg)
{
	note(arg, "drop check %s", id);
}

static void
fx_save_state(const char *id, const char *status, const char *output,
    int64_t ttl_ns, void *arg)
{
	struct effects	*e = arg;

	e->ttl_ns = ttl_ns;
	note(e, "state %s %s '%s'", id, status, output);
}

static void
fx_drop_state(const char *id, void *arg)
{
	note(arg, "forget %s", id);
}

static void
fx_changed(void *arg)
{
	((struct effects *)arg)->changes++;
}

static void
fx_log(bool warning, const char *owner, const char *text, void *arg)
{
	struct effects	*e = arg;

	(void)warning;
	(void)owner;
	(void)snprintf(e->said, sizeof(e->said), "%s", text);
}

/* For an agent's API that has nobody around it. */
static inline void
no_sync(void *arg)
{
	(void)arg;
}

static inline void
no_stats(struct agent_stats *st, bool numbers, void *arg)
{
	(void)st;
	(void)numbers;
	(void)arg;
}

static inline struct agent *
agent_make(struct effects *e)
{
	struct agent_ops	 ops = {
		.check_set = fx_set, .check_remove = fx_remove,
		.stage_service = fx_stage_service,
		.stage_check = fx_stage_check,
		.drop_service = fx_drop_service, .drop_check = fx_drop_check,
		.save_state = fx_save_state, .drop_state = fx_drop_state,
		.changed = fx_changed, .log = fx_log, .arg = e
	};
	struct conf_catalog	 cat;
	struct conf_agent	 conf;
	struct agent		*a;

	memset(e, 0, sizeof(*e));
	memset(&conf, 0, sizeof(conf));
	memset(&cat, 0, sizeof(cat));
	conf.node_name = xstrdup("node1");
	conf.node_id = xstrdup("22222222-2222-4222-8222-222222222222");
	conf.datacenter = xstrdup("dc1");
	conf.advertise_addr = xstrdup("10.77.0.2");
	strmap_put(&conf.tagged_addresses, "lan", "10.77.0.2");
	strmap_put(&conf.tagged_addresses, "wan", "10.77.0.2");
	cat.check_update_interval = 300 * NS_PER_S;
	cat.check_output_max_size = 4096;
	cat.script_checks_files = true;
	a = agent_new(&ops, NULL, 1);
	agent_configure(a, &conf, &cat);
	schema_clear(&conf_agent_schema, &conf);
	schema_clear(&conf_catalog_schema, &cat);
	return a;
}

static inline void
effects_clear(struct effects *e)
{
	free(e->text);
	e->text = NULL;
}

/* What happened since the last time. */
#define expect(e, want) do {						\
	ck_assert_str_eq(str_or((e)->text, ""), want);			\
	effects_clear(e);						\
} while (0)

/* From JSON as the API takes it. */
static inline void
from_json(struct schema *s, const char *text, void *obj)
{
	char		 err[256];
	struct json	*j;

	j = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(j != NULL, "%s", err);
	ck_assert_msg(schema_json_decode(s, j, SJ_FOLD | SJ_STRICT |
	    SJ_DURNUM, obj, err, sizeof(err), NULL) == 0, "%s", err);
	json_free(j);
}

/* Returns an error with its HTTP status in front, in a static buffer. */
static inline const char *
with_status(enum call_status status, const char *error)
{
	static char	 text[4096];

	if (call_status_http(status) == 0)
		return error;
	(void)snprintf(text, sizeof(text), "%u %s", call_status_http(status),
	    error);
	return text;
}

#define error_is(e, want) \
	ck_assert_str_eq(with_status((e).status, (e).text), want)

/* Sets rc to the result of a request, which runs as in api/change.c. */
#define STAGE_AND_APPLY(a, rc, request) do {				\
	(a)->staging = true;						\
	(rc) = (request);						\
	(a)->staging = false;						\
	if ((rc) == 0)							\
		(rc) = (request);					\
} while (0)

static inline int
register_service(struct agent *a, const char *json, bool replace,
    uint64_t now, char *err, size_t errlen)
{
	const struct acl	*acl = acl_new_manager("");
	struct agent_register	 r;
	struct agent_error	 e;
	int			 rc;

	memset(&r, 0, sizeof(r));
	from_json(&service_def_schema, json, &r.service);
	r.replace_existing_checks = replace;
	STAGE_AND_APPLY(a, rc, agent_register_service(a, &r, acl, now, &e));
	if (rc == -1)
		(void)strlcpy(err, with_status(e.status, e.text), errlen);
	acl_drop(acl);
	schema_clear(&agent_register_schema, &r);
	return rc;
}

static inline int
register_check(struct agent *a, const char *json, uint64_t now, char *err,
    size_t errlen)
{
	const struct acl	*acl = acl_new_manager("");
	struct check_def	 d;
	struct agent_error	 e;
	int			 rc;

	from_json(&check_def_schema, json, &d);
	STAGE_AND_APPLY(a, rc, agent_register_check(a, &d, acl, now, &e));
	if (rc == -1)
		(void)strlcpy(err, with_status(e.status, e.text), errlen);
	acl_drop(acl);
	schema_clear(&check_def_schema, &d);
	return rc;
}

static inline int
update_check(struct agent *a, const char *id, const char *status,
    const char *output, uint64_t now)
{
	struct agent_update	 u;
	struct agent_error	 e;

	memset(&u, 0, sizeof(u));
	u.id = (char *)(uintptr_t)id;
	u.status = (char *)(uintptr_t)status;
	u.output = (char *)(uintptr_t)output;
	return agent_update_check(a, &u, now, &e);
}

static inline void
result(struct agent *a, const char *id, const char *status,
    const char *output, uint64_t now)
{
	struct msg_result	 r;

	memset(&r, 0, sizeof(r));
	r.id = (char *)(uintptr_t)id;
	r.status = (char *)(uintptr_t)status;
	r.output = (char *)(uintptr_t)output;
	agent_result(a, &r, now);
}

/* Returns the permissions of a token that may write every service. */
static inline const struct acl *
acl_of_services(const char *accessor)
{
	struct acl_part		 part = { .name = "services" };
	const struct acl	*acl;
	char			*why = NULL;

	part.rules = acl_rules_parse("service_prefix \"\" { policy = "
	    "\"write\" }", ACL_SYNTAX_CURRENT, &why);
	ck_assert_ptr_nonnull(part.rules);
	acl = acl_new(accessor, &part, 1, ACL_DEFAULT_DENY);
	acl_rules_drop(part.rules);
	return acl;
}

/* An answer of a method, the last of n. */
struct got { int n; enum call_status status; char *error; struct wbuf body; };

static inline void
got_answer(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct got	*g = arg;

	g->n++;
	g->status = status;
	free(g->error);
	g->error = xstrdup(with_status(status, error));
	wb_reset(&g->body);
	wb_bytes(&g->body, p, len);
}

/* A call of one who may do everything. */
static inline struct agent_wait *
manager_calls(struct agent_api *api, const char *method, const uint8_t *p,
    size_t len, uint64_t now, call_fn *fn, void *arg)
{
	struct agent_caller	 caller = { .acl = acl_new_manager(""),
				    .secret = "", .shown = "" };
	struct agent_wait	*w;

	w = agent_api_call(api, method, p, len, &caller, now, fn, arg);
	acl_drop(caller.acl);
	return w;
}

static inline struct agent_wait *
agent_ask(struct agent_api *api, const char *method, struct schema *s,
    const void *obj, uint64_t now, struct got *g)
{
	struct agent_wait	*w;
	struct wbuf		 b;

	wb_init(&b, 0);
	schema_encode(s, obj, &b);
	w = manager_calls(api, method, b.p, b.len, now, got_answer, g);
	wb_free(&b);
	return w;
}

#define status_is(a, id, want) do {					\
	struct local_check *sc = agent_check_find(a, id);		\
	ck_assert_ptr_nonnull(sc);					\
	ck_assert_str_eq(sc->chk.status, want);				\
} while (0)
#define output_is(a, id, want) do {					\
	struct local_check *oc = agent_check_find(a, id);		\
	ck_assert_ptr_nonnull(oc);					\
	ck_assert_str_eq(str_or(oc->chk.output, ""), want);		\
} while (0)

#endif
