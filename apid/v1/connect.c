/*
 * /v1/connect/ca and /v1/agent/connect/ca: the roots of Connect's CA, its
 * configuration, certificates for services.
 */
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/schema/walk.h"
#include "common/types/connect.h"

#define DAY_S	86400

/* ---- roots ---- */

/* All certificates in one text, each root with those that lead to it. */
static void
reply_pem(struct request *r, const struct ca_roots *a)
{
	const struct ca_root	*x;
	size_t			 i, j;

	for (i = 0; i < a->roots.n; i++) {
		x = &a->roots.item[i];
		wb_str(&r->answer, str_or(x->cert, ""));
		for (j = 0; j < x->intermediates.n; j++)
			wb_str(&r->answer, x->intermediates.item[j]);
	}
	r->type = "application/pem-certificate-chain";
	reply_done(r, 200);
}

static void
count_days_remaining(struct ca_root_vec *roots)
{
	for (size_t i = 0; i < roots->n; i++)
		roots->item[i].days_remaining = (roots->item[i].to.sec -
		    gotime_of(ev_wall_ns()).sec) / DAY_S;
}

static void
roots(struct request *r, const uint8_t *body, size_t len)
{
	const char	*pem = params_get(&r->params, "pem");
	struct ca_roots	 a;
	struct jw	*jw;
	bool		 text = false;

	if (!str_empty(pem) && bool_parse(pem, &text) == -1) {
		reply_text(r, 400, "Bad request: The \"pem\" query parameter "
		    "must be a boolean value");
		return;
	}
	if (decoded(r, &ca_roots_schema, body, len, &a) == -1)
		return;
	if (text)
		reply_pem(r, &a);
	else {
		meta_headers(r, body, len, false);
		count_days_remaining(&a.roots);
		jw = json_of(r);
		schema_json_encode(&ca_roots_schema, &a, jw);
		reply_json(r, jw);
	}
	schema_clear(&ca_roots_schema, &a);
}

void
ep_connect_roots(struct request *r)
{
	ask_dc(r, "ConnectCA.Roots", roots);
}

/* ---- the configuration ---- */

static void
config(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &ca_config_schema, body, len);
}

/* The configuration file's names, such as private_key, do not work here. */
static void
warn_of_file_names(struct request *r, const struct ca_config *c)
{
	struct json	*tree;
	bool		 found = false;

	if (!str_equal(c->provider, "consul") || c->config.n == 0 ||
	    (tree = any_to_tree(&c->config)) == NULL)
		return;
	for (const struct json *m = tree->child; m != NULL; m = m->next)
		found |= strchr(str_or(m->key, ""), '_') != NULL;
	if (found)
		add_header(r, "X-Disco-Warning", "the built-in CA ignores names "
		    "with an underscore; for example, write private_key as "
		    "PrivateKey");
	json_free(tree);
}

void
ep_connect_config(struct request *r)
{
	struct ca_change	 q = { 0 };

	if (r->method == M_GET) {
		ask_dc(r, "ConnectCA.ConfigurationGet", config);
		return;
	}
	r->blame = "Bad request: Request decode failed: ";
	q.config = xcalloc(1, sizeof(*q.config));
	if (body_json(r, &ca_config_schema, SJ_FOLD, q.config) == 0) {
		warn_of_file_names(r, q.config);
		FILL_WRITE(&q, r);
		str_set(&q.cause.by, r->asker.user);
		ask_catalogd(r, "ConnectCA.ConfigurationSet", &ca_change_schema,
		    &q, done_empty);
	}
	schema_clear(&ca_change_schema, &q);
}

void
ep_disco_ca_rotate(struct request *r)
{
	struct ca_change	 q = { 0 };

	FILL_WRITE(&q, r);
	str_set(&q.cause.by, r->asker.user);
	ask_catalogd(r, "ConnectCA.Rotate", &ca_change_schema, &q, done_empty);
	schema_clear(&ca_change_schema, &q);
}

static void
joined(struct request *r, const uint8_t *body, size_t len)
{
	struct rbuf	 result;
	struct jw	*jw = json_of(r);

	rb_init(&result, body, len);
	jw_bool(jw, mp_get_bool(&result));
	reply_json(r, jw);
}

void
ep_disco_ca_join(struct request *r)
{
	struct ca_change	 q = { 0 };

	FILL_WRITE(&q, r);
	ask_catalogd(r, "ConnectCA.JoinPrimary", &ca_change_schema, &q,
	    joined);
	schema_clear(&ca_change_schema, &q);
}

/* ---- certificates ---- */

static void
leaf(struct request *r, const uint8_t *body, size_t len)
{
	struct issued_cert	 a;
	struct jw		*jw;

	if (decoded(r, &issued_cert_schema, body, len, &a) == -1)
		return;
	add_header(r, "X-Consul-Index", "%llu",
	    (unsigned long long)a.modify_index);
	jw = json_of(r);
	schema_json_encode(&issued_cert_schema, &a, jw);
	schema_clear(&issued_cert_schema, &a);
	reply_json(r, jw);
}

void
ep_connect_leaf(struct request *r)
{
	struct leaf_request	 q = { 0 };
	struct read_options	 o;

	if (read_options_local(r, &o) == -1)
		return;
	q.index = o.index;
	q.wait = o.wait_ns;
	str_set(&q.service, r->tail);
	ask_catalogd(r, "Agent.Leaf", &leaf_request_schema, &q, leaf);
	schema_clear(&leaf_request_schema, &q);
	read_options_clear(&o);
}
