/*
 * /v1/kv: a key is the rest of the path; what is done with it is in the query.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/body_limit.h"
#include "apid/http/reply.h"
#include "apid/http/route.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/long_list.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/lease.h"
#include "common/types/kv_session.h"

static bool
has(const struct request *r, const char *param)
{
	return params_get(&r->params, param) != NULL;
}

static bool
refuse_keyless(struct request *r)
{
	if (*r->tail != '\0')
		return false;
	reply_text(r, 400, "Missing key name");
	return true;
}

/* ---- parameters that exclude each other ---- */

static void
put_escaped(struct wbuf *w, const char *s)
{
	for (; *s != '\0'; s++) {
		if (strchr("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
		    "0123456789-_.~", *s) != NULL)
			wb_u8(w, (uint8_t)*s);
		else if (*s == ' ')
			wb_u8(w, '+');
		else
			wb_printf(w, "%%%02X", (unsigned char)*s);
	}
}

static int
param_cmp(const void *a, const void *b)
{
	return strcmp(((const struct param *)a)->key,
	    ((const struct param *)b)->key);
}

/* Refuses the request and repeats its query, sorted by key, as Consul does. */
static void
reply_conflict(struct request *r)
{
	struct params	*p = &r->params;	/* nobody needs their order */
	struct wbuf	 w;
	char		*text;
	size_t		 i;

	qsort(p->item, p->n, sizeof(p->item[0]), param_cmp);
	wb_init(&w, 0);
	for (i = 0; i < p->n; i++) {
		if (i > 0)
			wb_u8(&w, '&');
		put_escaped(&w, p->item[i].key);
		wb_u8(&w, '=');
		put_escaped(&w, p->item[i].val);
	}
	text = wb_detach_str(&w);
	reply_text(r, 400, "Conflicting flags: %s", text);
	free(text);
}

static bool
refuse_conflict(struct request *r, const char *const *names, size_t n)
{
	size_t	i, found = 0;

	for (i = 0; i < n; i++)
		found += has(r, names[i]);
	if (found < 2)
		return false;
	reply_conflict(r);
	return true;
}

/* Reads a number from the query, if it is there.  -1: replied. */
static int
number(struct request *r, const char *name, uint64_t *out)
{
	const char		*s = params_get(&r->params, name);
	unsigned long long	 v;
	char			*end;

	if (s == NULL)
		return 0;
	errno = 0;
	v = *s >= '0' && *s <= '9' ? strtoull(s, &end, 10) : 0;
	if (*s < '0' || *s > '9' || *end != '\0') {
		reply_text(r, 500, "strconv.ParseUint: parsing \"%s\": invalid "
		    "syntax", s);
		return -1;
	}
	if (errno == ERANGE) {
		reply_text(r, 500, "strconv.ParseUint: parsing \"%s\": value "
		    "out of range", s);
		return -1;
	}
	*out = v;
	return 0;
}

/* ---- writes ---- */

static void
written(struct request *r, const uint8_t *body, size_t len)
{
	struct rbuf	rb;
	bool		done;

	rb_init(&rb, body, len);
	done = mp_get_bool(&rb);
	/* A write without a condition is done; the servers do not say so. */
	if (!has(r, "cas") && (r->method == M_DELETE ||
	    (!has(r, "acquire") && !has(r, "release"))))
		done = true;
	reply_bool(r, done);
}

static void
apply(struct request *r, struct kvs_request *q, const char *op)
{
	str_set(&q->op, op);
	str_set(&q->entry.key, r->tail);
	str_set(&q->cause.by, r->asker.user);
	FILL_WRITE(q, r);
	ask_catalogd(r, q->entry.ttl != 0 ? "KVS.ApplyTTL" : "KVS.Apply",
	    &kvs_request_schema, q, written);
	schema_clear(&kvs_request_schema, q);
}

static void
put(struct request *r, int64_t ttl_ns)
{
	static const char *const	 excluding[] = {
		"cas", "acquire", "release"
	};
	struct kvs_request		 q = { .entry.ttl = ttl_ns };
	const char			*op = "set";

	if (refuse_keyless(r) ||
	    refuse_conflict(r, excluding, NELEM(excluding)) ||
	    number(r, "flags", &q.entry.flags) == -1 ||
	    number(r, "cas", &q.entry.modify_index) == -1 ||
	    body_limit_refuse(r))
		return;
	if (has(r, "cas"))
		op = "cas";
	if (has(r, "acquire")) {
		op = "lock";
		str_set(&q.entry.session, params_get(&r->params, "acquire"));
	} else if (has(r, "release")) {
		op = "unlock";
		str_set(&q.entry.session, params_get(&r->params, "release"));
	}
	bytes_set(&q.entry.value, r->body.p, r->body.len);
	apply(r, &q, op);
}

static void
delete(struct request *r)
{
	static const char *const	excluding[] = { "recurse", "cas" };
	struct kvs_request		q = { 0 };
	bool				recurse;

	recurse = params_flag(&r->params, "recurse");
	if ((recurse ? refuse_conflict(r, excluding, NELEM(excluding)) :
	    refuse_keyless(r)) || number(r, "cas", &q.entry.modify_index) == -1)
		return;
	apply(r, &q, recurse ? "delete-tree" :
	    has(r, "cas") ? "delete-cas" : "delete");
}

/* ---- reads ---- */

/* Consul has no key with doubled slashes, and sends who reads one to the other. */
static void
reply_no_key(struct request *r)
{
	if (!reply_clean(r))
		reply_empty(r, 404);
}

/* Replies and returns true if the result is a long list. */
static bool
replied_long(struct request *r, struct schema *s, const uint8_t *body,
    size_t len)
{
	if (!is_long_list(r, len))
		return false;
	reply_long_list(r, json_of(r), s, body, len, NULL, LIST_HEADERS_META);
	return true;
}

static void
keys_list(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_keys	 a;
	struct jw		*jw;
	size_t			 i;

	if (replied_long(r, &indexed_keys_schema, body, len) ||
	    decoded(r, &indexed_keys_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	/* A prefix without keys is 404, but not the empty prefix. */
	if (a.keys.n == 0 && *r->tail != '\0') {
		reply_no_key(r);
	} else {
		jw = json_of(r);
		jw_arr(jw);
		for (i = 0; i < a.keys.n; i++)
			jw_str(jw, a.keys.item[i]);
		jw_end_arr(jw);
		reply_json(r, jw);
	}
	schema_clear(&indexed_keys_schema, &a);
}

static void
get_keys(struct request *r, const struct read_options *o)
{
	struct key_list_request	q = { 0 };

	FILL_OPTIONS(&q, o);
	str_set(&q.prefix, r->tail);
	str_set(&q.separator, params_get(&r->params, "separator"));
	ask_catalogd(r, "KVS.ListKeys", &key_list_request_schema, &q,
	    keys_list);
	schema_clear(&key_list_request_schema, &q);
}

static void
raw_value(struct request *r, const struct dir_entry *e)
{
	add_header(r, "X-Content-Type-Options", "nosniff");
	add_header(r, "Content-Security-Policy", "sandbox");
	wb_bytes(&r->answer, e->value.p, e->value.n);
	r->type = "text/plain";
	reply_empty(r, 200);
}

static void
entries(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_dir_entries	 a;
	struct jw			*jw;
	size_t				 i;
	const bool			 recurse = params_flag(&r->params,
					    "recurse");

	if ((recurse &&
	    replied_long(r, &indexed_dir_entries_schema, body, len)) ||
	    decoded(r, &indexed_dir_entries_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	if (a.entries.n == 0) {
		reply_no_key(r);
	} else if (params_flag(&r->params, "raw") && !recurse) {
		raw_value(r, &a.entries.item[0]);
	} else {
		jw = json_of(r);
		jw_arr(jw);
		for (i = 0; i < a.entries.n; i++)
			schema_json_encode(&dir_entry_schema,
			    &a.entries.item[i], jw);
		jw_end_arr(jw);
		reply_json(r, jw);
	}
	schema_clear(&indexed_dir_entries_schema, &a);
}

static void
get(struct request *r)
{
	struct read_options	o;
	struct key_request	q = { 0 };
	const bool		recurse = params_flag(&r->params, "recurse");

	if (read_options(r, &o) == -1)
		return;
	if (params_flag(&r->params, "keys")) {
		get_keys(r, &o);
	} else if (recurse || !refuse_keyless(r)) {
		FILL_OPTIONS(&q, &o);
		str_set(&q.key, r->tail);
		ask_catalogd(r, recurse ? "KVS.List" : "KVS.Get",
		    &key_request_schema, &q, entries);
		schema_clear(&key_request_schema, &q);
	}
	read_options_clear(&o);
}

/*
 * A write with a TTL has a path of its own, because Consul and older agents
 * would ignore a parameter and store the key for good.
 */
void
ep_kv_ttl(struct request *r)
{
	const char	*fault;
	int64_t		 ns;

	if (dur_parse(params_get(&r->params, "ttl"), &ns) == -1)
		ns = 0;
	r->tail += strspn(r->tail, "/");
	if ((fault = ttl_fault(ns)) != NULL)
		reply_text(r, 400, "invalid parameter ttl: %s", fault);
	else if (has(r, "acquire") || has(r, "release"))
		reply_text(r, 400, "a lock cannot have a TTL; give its session "
		    "a TTL and the behavior \"delete\" instead");
	else
		put(r, ns);
}

void
ep_kv(struct request *r)
{
	if (r->method == M_PUT)
		put(r, 0);
	else if (r->method == M_DELETE)
		delete(r);
	else
		get(r);
}
