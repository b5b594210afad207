/*
 * Proxies of Connect services.  See proxy.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/msgpack.h"
#include "common/model/proxy.h"
#include "common/types/proxy.h"
#include "common/schema/walk.h"
#include "common/base/util.h"

/* ---- translating ---- */

/* Takes what is written; nothing is nil. */
static void
bytes_take(struct bytes *b, struct wbuf *w)
{
	free(b->p);
	memset(b, 0, sizeof(*b));
	if (w->len > 0)
		bytes_set(b, w->p, w->len);
	wb_free(w);
}

/*
 * HCL has a list of one object where a block was written.  Nested lists of one
 * are removed too, so that a second translation changes nothing.
 */
static void
only_objects(struct json *object)
{
	struct json	*k;

	for (k = object->child; k != NULL; k = k->next)
		while (k->type == JSON_ARRAY && k->child != NULL &&
		    k->child->next == NULL)
			json_only(k);
}

/* One of a list, with Consul's default. */
static int
element(struct schema *s, struct json *j, struct wbuf *out, char *why,
    size_t size)
{
	struct proxy_upstream	*u;
	void		*obj = xcalloc(1, s->size);

	if (j->type == JSON_OBJECT)
		only_objects(j);
	if (schema_json_decode(s, j, SJ_FOLD, obj, why, size, NULL) == -1) {
		free(obj);
		return -1;
	}
	if (s == &proxy_upstream_schema) {
		u = obj;
		if (str_empty(u->destination_type))
			str_set(&u->destination_type, "service");
	}
	schema_encode(s, obj, out);
	schema_clear(s, obj);
	free(obj);
	return 0;
}

/* A list of such objects; one by itself is a list of it. */
static int
translate_list(struct schema *s, struct bytes *b, char *why, size_t size)
{
	struct json	*tree, *k;
	struct wbuf	 w;
	size_t		 n = 0;
	int		 rc = 0;

	if (b->n == 0)
		return 0;
	if ((tree = any_to_tree(b)) == NULL) {
		(void)snprintf(why, size, "nested too deep");
		return -1;
	}
	wb_init(&w, 0);
	if (tree->type == JSON_ARRAY) {
		for (k = tree->child; k != NULL; k = k->next)
			n++;
		mp_array(&w, n);
		for (k = tree->child; k != NULL && rc == 0; k = k->next)
			rc = element(s, k, &w, why, size);
	} else if (tree->type != JSON_NULL) {
		mp_array(&w, 1);
		rc = element(s, tree, &w, why, size);
	}
	if (rc == 0)
		bytes_take(b, &w);
	else
		wb_free(&w);
	json_free(tree);
	return rc;
}

static int
translate_config(struct bytes *b, char *why, size_t size)
{
	struct json	*tree;
	struct rbuf	 r;
	struct wbuf	 w;
	bool		 object;

	rb_init(&r, b->p, b->n);
	if (b->n == 0 || mp_peek(&r) == MP_MAP || mp_peek(&r) == MP_NIL)
		return 0;
	if ((tree = any_to_tree(b)) != NULL)
		json_only(tree);
	object = tree != NULL && tree->type == JSON_OBJECT;
	if (object) {
		wb_init(&w, 0);
		any_from_json(tree, &w);
		bytes_take(b, &w);
	} else
		(void)snprintf(why, size, "Config: not an object");
	json_free(tree);
	return object ? 0 : -1;
}

int
proxy_translate(struct proxy_config *p, char *why, size_t size)
{
	char	 what[256];
	int	 upstreams, paths;

	if (translate_config(&p->config, why, size) == -1)
		return -1;
	upstreams = translate_list(&proxy_upstream_schema, &p->upstreams, what,
	    sizeof(what));
	paths = upstreams == -1 ? 0 : translate_list(&expose_path_schema,
	    &p->expose.paths, what, sizeof(what));
	if (upstreams == 0 && paths == 0)
		return 0;
	(void)snprintf(why, size, "%s: %s", upstreams == -1 ? "Upstreams" :
	    "Expose.Paths", what);
	return -1;
}

/* ---- comparing ---- */

static int
key_cmp(const void *a, const void *b)
{
	const struct json	*x = *(const struct json *const *)a;
	const struct json	*y = *(const struct json *const *)b;

	return x->key == NULL ? 0 : strcmp(x->key, y->key);
}

static const struct json **
children(const struct json *j, size_t *n)
{
	const struct json	**v, *k;
	size_t			  i = 0;

	for (*n = 0, k = j->child; k != NULL; k = k->next)
		(*n)++;
	v = xcalloc(*n + 1, sizeof(*v));
	for (k = j->child; k != NULL; k = k->next)
		v[i++] = k;
	if (j->type == JSON_OBJECT)
		qsort(v, *n, sizeof(*v), key_cmp);
	return v;
}

static bool
tree_same(const struct json *a, const struct json *b)
{
	const struct json	**x, **y;
	size_t			  i, n, m;
	bool			  same;

	if (a->type != b->type)
		return false;
	switch (a->type) {
	case JSON_NULL:
		return true;
	case JSON_BOOL:
		return a->truth == b->truth;
	case JSON_NUMBER:
		return strcmp(a->str, b->str) == 0 ||
		    strtod(a->str, NULL) == strtod(b->str, NULL);
	case JSON_STRING:
		return a->len == b->len && memcmp(a->str, b->str, a->len) == 0;
	case JSON_ARRAY:
	case JSON_OBJECT:
		break;
	}
	x = children(a, &n);
	y = children(b, &m);
	same = n == m;
	for (i = 0; i < n && same; i++)
		same = (a->type == JSON_ARRAY ||
		    strcmp(x[i]->key, y[i]->key) == 0) &&
		    tree_same(x[i], y[i]);
	free(x);
	free(y);
	return same;
}

/* Translated if it can be, and as JSON, which leaves out what is empty. */
static struct json *
proxy_tree(const struct proxy_config *p)
{
	struct proxy_config	 copy;
	struct json		*tree;
	struct jw		*w = jw_new(false);
	const char		*text;
	size_t			 len;
	char			 err[128];

	schema_copy(&proxy_config_schema, &copy, p);
	(void)proxy_translate(&copy, err, sizeof(err));
	schema_json_encode(&proxy_config_schema, &copy, w);
	text = jw_text(w, &len);
	tree = json_parse(text, len, err, sizeof(err));
	schema_clear(&proxy_config_schema, &copy);
	jw_free(w);
	return tree;
}

bool
proxy_same(const struct proxy_config *a, const struct proxy_config *b)
{
	struct json	*x, *y;
	bool		 same;

	if (schema_equal(&proxy_config_schema, a, b))
		return true;
	x = proxy_tree(a);
	y = proxy_tree(b);
	same = x != NULL && y != NULL && tree_same(x, y);
	json_free(x);
	json_free(y);
	return same;
}
