/* See catalogd_views_bench.h. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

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

/* ---- lists ---- */

struct list_reader {
	struct bench			*b;
	const struct list_ops		*ops;
	void				*arg;
	struct indexed_check_service_nodes copy;
};

static struct list_reader *
on_follow(const struct list_query *q, const struct list_ops *ops,
    void *reader_arg, void *arg)
{
	struct bench		*b = arg;
	struct list_reader	*r = xcalloc(1, sizeof(*r));

	ck_assert(q->kind == LIST_SERVICE && b->nlists < NELEM(b->list));
	*r = (struct list_reader){ .b = b, .ops = ops, .arg = reader_arg };
	return b->list[b->nlists++] = r;
}

static void
on_unfollow(struct list_reader *r)
{
	struct bench	*b = r->b;
	size_t		 i, n = 0;

	for (i = 0; i < b->nlists; i++)
		if (b->list[i] != r)
			b->list[n++] = b->list[i];
	b->nlists = n;
	schema_clear(&indexed_check_service_nodes_schema, &r->copy);
	free(r);
}

static void
on_refresh(struct list_reader *r)
{
	r->b->refreshed++;
}

/* As in the catalog, a key ignores the case of the node's name. */
static void
give_row(const struct check_service_node *n, bool removed, list_row_fn *fn,
    void *arg)
{
	struct wbuf	 key, data;

	wb_init(&key, 0);
	wb_init(&data, 0);
	for (const char *p = n->node.node; *p != '\0'; p++)
		wb_u8(&key, (uint8_t)tolower((unsigned char)*p));
	wb_printf(&key, "/%s", n->service.id);
	if (!removed)
		schema_encode(&check_service_node_schema, n, &data);
	fn(&(struct list_row){ key.p, key.len, data.p, data.len }, arg);
	wb_free(&key);
	wb_free(&data);
}

static void
on_each_row(const struct list_reader *r, list_row_fn *fn, void *arg)
{
	for (size_t i = 0; i < r->copy.nodes.n; i++)
		give_row(&r->copy.nodes.item[i], false, fn, arg);
}

static const struct check_service_node *
find_row(const struct check_service_node_vec *v,
    const struct check_service_node *n)
{
	for (size_t i = 0; i < v->n; i++)
		if (strcasecmp(v->item[i].node.node, n->node.node) == 0 &&
		    strcmp(v->item[i].service.id, n->service.id) == 0)
			return &v->item[i];
	return NULL;
}

void
bench_list(struct bench *b, const struct indexed_check_service_nodes *a)
{
	const struct check_service_node	*n, *old;
	struct query_meta		 meta = { .index = a->index };
	struct list_reader		*r = b->list[0];
	size_t				 i;

	ck_assert_uint_ge(b->nlists, 1);
	for (i = 0; i < a->nodes.n; i++) {
		n = &a->nodes.item[i];
		if ((old = find_row(&r->copy.nodes, n)) == NULL ||
		    !schema_equal(&check_service_node_schema, old, n))
			give_row(n, false, r->ops->row, r->arg);
	}
	for (i = 0; i < r->copy.nodes.n; i++)
		if (find_row(&a->nodes, &r->copy.nodes.item[i]) == NULL)
			give_row(&r->copy.nodes.item[i], true, r->ops->row,
			    r->arg);
	schema_clear(&indexed_check_service_nodes_schema, &r->copy);
	schema_copy(&indexed_check_service_nodes_schema, &r->copy, a);
	r->ops->current(&meta, r->arg);
}

void
bench_list_error(struct bench *b, const char *error)
{
	ck_assert_uint_ge(b->nlists, 1);
	b->list[0]->ops->failed(CALL_ERROR, error, b->list[0]->arg);
}

/* ---- dnsd's end ---- */

static void
apply_partial(struct msg_view *v, const struct msg_view *changes)
{
	const struct view_entry	*e, *old;
	struct view_entry	*all;
	size_t			 at;

	for (size_t i = 0; i < changes->entries.n; i++) {
		e = &changes->entries.item[i];
		all = v->entries.item;
		if ((old = view_find(v, e)) != NULL) {
			at = (size_t)(old - all);
			schema_clear(&view_entry_schema, &all[at]);
			all[at] = all[--v->entries.n];
		}
		if (str_empty(e->ended))
			schema_copy(&view_entry_schema, VEC_ADD(&v->entries),
			    e);
		view_sort(v);
	}
	v->index = changes->index;
}

static void
on_send(const struct msg_view *v, uint64_t workers, void *arg)
{
	struct bench	*b = arg;

	b->sent++;
	b->to = workers;
	b->rows = v->partial ? v->entries.n : 0;
	if (v->partial) {
		apply_partial(&b->last, v);
		return;
	}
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
	static char		 node[8];
	struct views_ops	 ops = { on_call, on_cancel, b, on_send,
				    on_now, on_changed, b, node,
				    bench_member, on_may, on_learn, on_token,
				    on_learn, on_trim, on_follow, on_unfollow,
				    on_refresh, on_each_row };

	memset(b, 0, sizeof(*b));
	b->now = 1000;
	memcpy(node, "here", sizeof("here"));
	b->vs = views_new(&ops, "dc1", VIEWS, 3);
	/* A reload frees the configuration that the name came from. */
	memcpy(node, "freed", sizeof("freed"));
	views_correct(b->vs, true);
}

void
bench_teardown(struct bench *b)
{
	views_free(b->vs);
	ck_assert_uint_eq(b->nopen, 0);
	ck_assert_uint_eq(b->nlists, 0);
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
