/* See catalogd_views_bench.h. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/catalogd_views_bench.h"

/* ---- a servers' end ---- */

static void *
on_call(const char *method, struct schema *s, const void *body,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *arg)
{
	struct bench	*b = arg;
	struct call	*c = xcalloc(1, sizeof(*c));

	if (strncmp(method, "PreparedQuery.", 14) != 0)
		ck_assert_uint_gt(timeout_ms, 600000);
	c->method = xstrdup(method);
	wb_init(&c->body, 0);
	schema_encode(s, body, &c->body);
	c->fn = fn;
	c->arg = fn_arg;
	ck_assert_uint_lt(b->nopen, NELEM(b->open));
	b->open[b->nopen++] = c;
	return c;
}

void
bench_call_done(struct bench *b, struct call *c)
{
	size_t	 i;

	for (i = 0; b->open[i] != c; i++)
		ck_assert_uint_lt(i, b->nopen);
	memmove(&b->open[i], &b->open[i + 1],
	    (b->nopen - i - 1) * sizeof(b->open[0]));
	b->nopen--;
	free(c->method);
	wb_free(&c->body);
	free(c);
}

static void
on_cancel(void *handle, void *arg)
{
	struct bench	*b = arg;

	b->cancelled++;
	bench_call_done(b, handle);
}

static void
on_send(const struct msg_view *v, uint64_t workers, void *arg)
{
	struct bench	*b = arg;

	b->sent++;
	b->to = workers;
	schema_clear(&msg_view_schema, &b->last);
	schema_copy(&msg_view_schema, &b->last, v);
}

static uint64_t
on_now(void *arg)
{
	return ((struct bench *)arg)->now;
}

static void
on_changed(void *arg)
{
	(void)arg;
}

enum member_status
bench_member(const char *node, bool member, const char **address, void *arg)
{
	if (address != NULL)
		*address = "10.0.0.1";
	if (strcmp(node, "n1") == 0)
		return ((struct bench *)arg)->n1;
	return member && strcmp(node, "lost") == 0 ? MEMBER_FAILED :
	    MEMBER_NONE;
}

static bool
on_may(const char *token, enum view_kind kind, const char *name, void *arg)
{
	(void)token;
	(void)kind;
	(void)arg;
	return strcmp(name, "secret") != 0;
}

static void
on_learn(const char *token, void *arg)
{
	(void)token;
	(void)arg;
}

static enum token_state
on_token(const char *token, const struct acl **acl, void *arg)
{
	(void)token;
	(void)arg;
	*acl = NULL;
	return TOKEN_VALID;
}

static void
on_trim(unsigned worker, size_t n, void *arg)
{
	struct bench	*b = arg;

	ck_assert_uint_lt(worker, NELEM(b->trim));
	b->trim[worker] = n;
}

void
bench_setup(struct bench *b)
{
	struct views_ops	 ops = { on_call, on_cancel, b, on_send,
				    on_now, on_changed, b, "here",
				    bench_member, on_may, on_learn, on_token,
				    on_learn, on_trim };

	memset(b, 0, sizeof(*b));
	b->now = 1000;
	b->vs = views_new(&ops, "dc1", VIEWS, 3);
	views_correct(b->vs, true);
}

void
bench_teardown(struct bench *b)
{
	views_free(b->vs);
	ck_assert_uint_eq(b->nopen, 0);
	schema_clear(&msg_view_schema, &b->last);
}

void
bench_run(struct bench *b)
{
	b->now += 20000;
	views_run(b->vs, b->now);
}

/* Answers the oldest call, which is one of that method. */
void
bench_answer(struct bench *b, const char *method, struct schema *s, const void *obj)
{
	struct call	*c = b->open[0];
	struct wbuf	 w;
	call_fn		*fn = c->fn;
	void		*arg = c->arg;

	ck_assert_uint_ge(b->nopen, 1);
	ck_assert_str_eq(c->method, method);
	bench_call_done(b, c);
	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	fn(CALL_OK, NULL, w.p, w.len, arg);
	wb_free(&w);
}

void
bench_answer_error(struct bench *b, const char *error)
{
	struct call	*c = b->open[0];
	call_fn		*fn = c->fn;
	void		*arg = c->arg;

	ck_assert_uint_ge(b->nopen, 1);
	bench_call_done(b, c);
	fn(CALL_ERROR, error, NULL, 0, arg);
}

/* ---- what servers say ---- */

struct check_service_node *
bench_instance(struct indexed_check_service_nodes *a, const char *node,
    const char *status)
{
	struct check_service_node	*n = VEC_ADD(&a->nodes);
	struct health_check		*c;

	n->node.node = xstrdup(node);
	n->node.address = xstrdup("10.0.0.1");
	strmap_put(&n->node.meta, "b", "2");
	strmap_put(&n->node.meta, "a", "1");
	n->service.id = xstrdup("web1");
	n->service.service = xstrdup("web");
	n->service.port = 80;
	n->service.weights = xcalloc(1, sizeof(*n->service.weights));
	n->service.weights->passing = 5;
	n->service.weights->warning = 2;
	c = VEC_ADD(&n->checks);
	c->check_id = xstrdup("serfHealth");
	c->status = xstrdup("passing");
	c = VEC_ADD(&n->checks);
	c->check_id = xstrdup("c");
	c->status = xstrdup(status);
	return n;
}

uint64_t
bench_asked_index(struct bench *b)
{
	struct service_request	 r;
	const char		*why;
	uint64_t		 index;

	ck_assert_uint_ge(b->nopen, 1);
	ck_assert_int_eq(schema_decode_all(&service_request_schema,
	    b->open[0]->body.p, b->open[0]->body.len, &r, &why), 0);
	ck_assert(r.allow_stale);
	ck_assert(!r.tag_filter);
	ck_assert_str_eq(r.datacenter, "dc1");
	index = r.min_query_index;
	schema_clear(&service_request_schema, &r);
	return index;
}
