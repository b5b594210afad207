/*
 * Proxies of Connect services.  See proxy.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/msgpack.h"
#include "common/model/definition.h"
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

/* ---- central defaults ---- */

/* Decodes a translated proxy's upstreams, up to the first malformed one. */
static void
upstreams_read(const struct proxy_config *p, struct proxy_upstream_vec *list)
{
	struct proxy_upstream	 u;
	struct rbuf		 r;
	size_t			 n;

	memset(list, 0, sizeof(*list));
	rb_init(&r, p->upstreams.p, p->upstreams.n);
	for (n = p->upstreams.n > 0 ? mp_get_array(&r) : 0; n > 0 &&
	    schema_decode(&proxy_upstream_schema, &r, &u) == 0; n--)
		*(struct proxy_upstream *)VEC_ADD(list) = u;
}

bool
proxy_selects_port(const struct proxy_config *p)
{
	struct proxy_upstream_vec	list;
	bool				selects = false;

	upstreams_read(p, &list);
	for (size_t i = 0; i < list.n; i++)
		selects |= !str_empty(list.item[i].destination_port);
	value_clear(K_LIST, &proxy_upstream_schema, &list);
	return selects;
}

static bool
is_service(const struct proxy_upstream *u)
{
	return strcmp(str_or(u->destination_type, "service"), "service") == 0;
}

void
proxy_defaults_request(const struct proxy_config *p, struct resolve_query *q)
{
	struct proxy_upstream_vec	 list;
	struct resolve_id		*id;

	memset(q, 0, sizeof(*q));
	str_set(&q->name, p->destination_service_name);
	str_set(&q->mode, p->mode);
	str_set(&q->gateway.mode, p->mesh_gateway.mode);
	upstreams_read(p, &list);
	for (size_t i = 0; i < list.n; i++) {
		if (!is_service(&list.item[i]))
			continue;
		id = VEC_ADD(&q->ids);
		str_set(&id->id, list.item[i].destination_name);
	}
	value_clear(K_LIST, &proxy_upstream_schema, &list);
}

/* Moves the members that an object lacks from its defaults, at any depth. */
static void
merge_tree(struct json *own, struct json *defaults)
{
	struct json	**from = &defaults->child, *given = own->child;
	struct json	 *member, *same;

	while ((member = *from) != NULL) {
		for (same = given; same != NULL; same = same->next)
			if (strcmp(same->key, member->key) == 0)
				break;
		if (same == NULL) {
			*from = member->next;
			member->next = own->child;
			own->child = member;
			continue;
		}
		if (same->type == JSON_OBJECT && member->type == JSON_OBJECT)
			merge_tree(same, member);
		from = &member->next;
	}
}

/* Returns the object in a Config, or an empty one. */
static struct json *
config_tree(const struct bytes *config)
{
	struct json *tree = config->n > 0 ? any_to_tree(config) : NULL;

	if (tree != NULL && tree->type == JSON_OBJECT)
		return tree;
	json_free(tree);
	return json_new(JSON_OBJECT, NULL, 0, NULL, 0);
}

/* Frees the defaults. */
static void
merge_config(struct bytes *config, struct json *defaults)
{
	struct json	*own;
	struct wbuf	 w;

	if (defaults->child != NULL) {
		own = config_tree(config);
		merge_tree(own, defaults);
		wb_init(&w, 0);
		any_from_json(own, &w);
		bytes_take(config, &w);
		json_free(own);
	}
	json_free(defaults);
}

static void
remove_member(struct json *object, const char *key)
{
	struct json **at = &object->child, *member;

	while ((member = *at) != NULL)
		if (strcmp(member->key, key) == 0) {
			*at = member->next;
			member->next = NULL;
			json_free(member);
		} else
			at = &member->next;
}

/* The servers put an upstream's gateway mode into its Config. */
static void
merge_upstream(struct proxy_upstream *u, const struct bytes *config)
{
	struct json		*defaults = config_tree(config);
	const struct json	*gateway = json_get(defaults, "mesh_gateway");

	if (gateway != NULL && str_empty(u->mesh_gateway.mode))
		str_set(&u->mesh_gateway.mode,
		    str_or(json_text(gateway, "Mode"), NULL));
	remove_member(defaults, "mesh_gateway");
	merge_config(&u->config, defaults);
}

/* Stops merging once the result is too large for the caller to use. */
static void
merge_upstreams(struct proxy_config *p, const struct defaults_upstream_vec *all)
{
	struct proxy_upstream_vec	 list;
	struct proxy_upstream		*u;
	struct wbuf			 w;

	upstreams_read(p, &list);
	if (list.n == 0)
		return;
	wb_init(&w, 0);
	mp_array(&w, list.n);
	for (u = list.item; u < list.item + list.n; u++) {
		for (size_t i = 0; i < all->n && is_service(u) &&
		    w.len <= DEF_BYTES_MAX; i++)
			if (strcmp(str_or(all->item[i].upstream.id, ""),
			    str_or(u->destination_name, "")) == 0)
				merge_upstream(u, &all->item[i].config);
		schema_encode(&proxy_upstream_schema, u, &w);
	}
	bytes_take(&p->upstreams, &w);
	value_clear(K_LIST, &proxy_upstream_schema, &list);
}

void
proxy_merge(struct proxy_config *p, const struct defaults_response *defaults)
{
	const struct bytes *paths = &defaults->expose.paths;

	merge_config(&p->config, config_tree(&defaults->config));
	merge_upstreams(p, &defaults->upstreams);
	if (str_empty(p->mode) && !str_empty(defaults->mode))
		str_set(&p->mode, defaults->mode);
	if (p->transparent_proxy.outbound_listener_port == 0)
		p->transparent_proxy.outbound_listener_port =
		    defaults->transparent.outbound_listener_port;
	if (str_empty(p->mesh_gateway.mode) &&
	    !str_empty(defaults->mesh_gateway.mode))
		str_set(&p->mesh_gateway.mode, defaults->mesh_gateway.mode);
	p->expose.checks |= defaults->expose.checks;
	/* Both nil and an empty list take one byte. */
	if (p->expose.paths.n <= 1 && paths->n > 1)
		bytes_set(&p->expose.paths, paths->p, paths->n);
}

void
proxy_merge_for_host(struct proxy_config *p,
    const struct defaults_response *defaults)
{
	struct json *config = config_tree(&defaults->config);

	remove_member(config, "bind_port");
	remove_member(config, "local_service_address");
	remove_member(config, "external");
	merge_config(&p->config, config);
	merge_upstreams(p, &defaults->upstreams);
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

/* Returns the length of an encoded list, but at least 1, as for a lone object. */
static size_t
list_length(const struct bytes *list)
{
	struct rbuf	r;
	size_t		n;

	rb_init(&r, list->p, list->n);
	n = mp_get_array(&r);
	return n > 1 ? n : 1;
}

bool
proxy_same(const struct proxy_config *a, const struct proxy_config *b)
{
	struct json	*x, *y;
	bool		 same;

	if (schema_equal(&proxy_config_schema, a, b))
		return true;
	/* Translation makes an empty element much larger. */
	if (list_length(&a->upstreams) != list_length(&b->upstreams) ||
	    list_length(&a->expose.paths) != list_length(&b->expose.paths))
		return false;
	x = proxy_tree(a);
	y = proxy_tree(b);
	same = x != NULL && y != NULL && tree_same(x, y);
	json_free(x);
	json_free(y);
	return same;
}
