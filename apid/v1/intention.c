/*
 * /v1/connect/intentions.  Servers of disco have none, and refuse writes; an
 * agent whose servers are Consul's passes everything on to them.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"
#include "common/types/intention.h"

#define ID_LEN 36

/* ---- lists ---- */

static void
intentions_json(struct jw *jw, const struct intention_vec *v)
{
	size_t	i;

	jw_arr(jw);
	for (i = 0; i < v->n; i++)
		schema_json_encode(&intention_schema, &v->item[i], jw);
	jw_end_arr(jw);
}

static void
list(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_intentions	 a;
	struct jw			*jw;

	if (decoded(r, &indexed_intentions_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	jw = json_of(r);
	intentions_json(jw, &a.intentions);
	schema_clear(&indexed_intentions_schema, &a);
	reply_json(r, jw);
}

/* Copies one list of matching intentions; -1: it does not decode. */
static int
matched(struct rbuf *rb, struct jw *jw)
{
	struct intention	 in;
	size_t			 n, i;

	if (mp_get_nil(rb)) {
		jw_null(jw);
		return 0;
	}
	n = mp_get_array(rb);
	jw_arr(jw);
	for (i = 0; i < n && rb->err == NULL; i++) {
		if (schema_decode(&intention_schema, rb, &in) == -1)
			return -1;
		schema_json_encode(&intention_schema, &in, jw);
		schema_clear(&intention_schema, &in);
	}
	jw_end_arr(jw);
	return rb->err == NULL ? 0 : -1;
}

static void
matches(struct request *r, const uint8_t *body, size_t len)
{
	struct intention_matches	 a;
	struct strs			 names = { 0 };
	struct jw			*jw;
	struct rbuf			 rb;
	size_t				 i;
	bool				 good;

	if (decoded(r, &intention_matches_schema, body, len, &a) == -1)
		return;
	params_all(&r->params, "name", &names);
	rb_init(&rb, a.matches.p, a.matches.n);
	jw = json_of(r);
	jw_obj(jw);
	good = mp_get_array(&rb) == names.n;
	for (i = 0; good && i < names.n; i++) {
		jw_key(jw, names.item[i]);
		good = matched(&rb, jw) == 0;
	}
	strs_clear(&names);
	schema_clear(&intention_matches_schema, &a);
	if (good) {
		jw_end_obj(jw);
		reply_json(r, jw);
		return;
	}
	jw_free(jw);
	reply_text(r, 500, "internal error: match response count didn't match "
	    "input count");
}

/* ---- questions ---- */

/* "name" or "namespace/name"; -1: replied. */
static int
qualified(struct request *r, const char *what, const char *text, char **ns,
    char **name)
{
	const char	*slash = strchr(text, '/');

	if (slash != NULL && strchr(slash + 1, '/') != NULL) {
		reply_text(r, 500, "%s \"%s\" is invalid: input can contain at "
		    "most one '/'", what, text);
		return -1;
	}
	*ns = slash == NULL ? xstrdup("default") :
	    xstrndup(text, (size_t)(slash - text));
	*name = xstrdup(slash == NULL ? text : slash + 1);
	return 0;
}

static void
ask_servers(struct request *r, const char *method,
    struct intention_request *q, answered_fn *fn)
{
	struct read_options	o;

	if (read_options(r, &o) == 0) {
		FILL_OPTIONS(q, &o);
		ask_catalogd(r, method, &intention_request_schema, q, fn);
		read_options_clear(&o);
	}
}

void
ep_intention_match(struct request *r)
{
	const char		*by = params_get(&r->params, "by");
	struct intention_request q = { 0 };
	struct intention_name	*e;
	struct strs		 names = { 0 };
	size_t			 i;

	params_all(&r->params, "name", &names);
	if (by == NULL)
		reply_text(r, 500, "required query parameter 'by' not set");
	else if (strcmp(by, "source") != 0 && strcmp(by, "destination") != 0)
		reply_text(r, 500, "'by' parameter must be one of 'source' or "
		    "'destination'");
	else if (names.n == 0)
		reply_text(r, 500, "required query parameter 'name' not set");
	else {
		q.match = xcalloc(1, sizeof(*q.match));
		str_set(&q.match->type, by);
		for (i = 0; i < names.n; i++) {
			e = VEC_ADD(&q.match->entries);
			if (qualified(r, "name", names.item[i], &e->ns,
			    &e->name) == -1)
				break;
		}
		if (i == names.n)
			ask_servers(r, "Intention.Match", &q, matches);
		schema_clear(&intention_request_schema, &q);
	}
	strs_clear(&names);
}

static void
allowed(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &intention_allowed_schema, body, len);
}

void
ep_intention_check(struct request *r)
{
	const char	*from = params_get(&r->params, "source");
	const char	*to = params_get(&r->params, "destination");
	const char	*type = params_get(&r->params, "source-type");
	struct intention_request q = { 0 };
	struct intention_check	*c;
	int		 rc = 0;

	if (from == NULL || to == NULL) {
		reply_text(r, 500, "required query parameter '%s' not set",
		    from == NULL ? "source" : "destination");
		return;
	}
	q.check = c = xcalloc(1, sizeof(*c));
	str_set(&c->source_type, type == NULL ? "consul" : type);
	if (strcmp(c->source_type, "consul") == 0)
		rc = qualified(r, "source", from, &c->source_ns,
		    &c->source_name);
	else
		str_set(&c->source_name, from);
	if (rc == 0 && qualified(r, "destination", to, &c->destination_ns,
	    &c->destination_name) == 0)
		ask_servers(r, "Intention.Check", &q, allowed);
	schema_clear(&intention_request_schema, &q);
}

/* ---- one intention ---- */

static void
one(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_intentions	 a;
	struct jw			*jw;

	if (decoded(r, &indexed_intentions_schema, body, len, &a) == -1)
		return;
	if (a.intentions.n == 0)
		reply_empty(r, 404);
	else {
		jw = json_of(r);
		schema_json_encode(&intention_schema, &a.intentions.item[0],
		    jw);
		reply_json(r, jw);
	}
	schema_clear(&indexed_intentions_schema, &a);
}

static void
get(struct request *r)
{
	struct intention_request	q = { 0 };

	if (strlen(r->tail) != ID_LEN) {
		reply_text(r, 400, "Bad request: %sfailed intention lookup: "
		    "index error: UUID must be 36 characters",
		    r->apid->agent.server ? "" : ERR_CALL_PREFIX);
		return;
	}
	str_set(&q.id, r->tail);
	ask_servers(r, "Intention.Get", &q, one);
	schema_clear(&intention_request_schema, &q);
}

static void
apply(struct request *r, const char *op, const char *id, answered_fn *fn)
{
	struct intention_apply	q = { 0 };

	r->blame = "Bad request: Request decode failed: ";
	if (strcmp(op, "delete") != 0 && body_json(r, &intention_said_schema,
	    SJ_FOLD, &q.intention) == -1)
		return;
	if (id != NULL)
		str_set(&q.intention.id, id);
	str_set(&q.op, op);
	FILL_WRITE(&q, r);
	ask_catalogd(r, "Intention.Apply", &intention_apply_schema, &q, fn);
	schema_clear(&intention_apply_schema, &q);
}

/* ---- routes ---- */

void
ep_intentions(struct request *r)
{
	if (r->method == M_POST)
		apply(r, "create", NULL, done_id);
	else
		ask_dc(r, "Intention.List", list);
}

void
ep_intention(struct request *r)
{
	if (r->method == M_PUT)
		apply(r, "update", r->tail, done_id);
	else if (r->method == M_DELETE)
		apply(r, "delete", r->tail, done_true);
	else
		get(r);
}
