/*
 * Every recorded RPC, header and body, is read and written back byte for byte:
 * by its schema where there is one, as plain msgpack where there is none.
 */
#include <stdlib.h>
#include <string.h>

#include "common/codec/json.h"
#include "common/codec/msgpack.h"
#include "common/types/acl.h"
#include "common/types/rpc.h"
#include "common/types/kv_session.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define DIR "tests/vectors/rpc/"

static const struct {
	const char	*method;
	struct schema	*request, *answer;
} methods[] = {
	{ "Status.Ping", &empty_schema, &empty_schema },
	{ "Status.Leader", &dc_request_schema, NULL },
	{ "Status.Peers", &dc_request_schema, NULL },
	{ "Catalog.Register", &register_request_schema, &empty_schema },
	{ "Catalog.Deregister", &deregister_request_schema, &empty_schema },
	{ "Catalog.ListNodes", &dc_request_schema, &indexed_nodes_schema },
	{ "Catalog.ListServices", &dc_request_schema,
	    &indexed_services_schema },
	{ "Catalog.ServiceNodes", &service_request_schema,
	    &indexed_service_nodes_schema },
	{ "Catalog.NodeServices", &node_request_schema,
	    &indexed_node_services_schema },
	{ "Catalog.NodeServiceList", &node_request_schema,
	    &indexed_node_service_list_schema },
	{ "Catalog.GatewayServices", &service_request_schema, NULL },
	{ "Health.ServiceNodes", &service_request_schema,
	    &indexed_check_service_nodes_schema },
	{ "Health.ServiceChecks", &service_request_schema,
	    &indexed_health_checks_schema },
	{ "Health.NodeChecks", &node_request_schema,
	    &indexed_health_checks_schema },
	{ "Health.ChecksInState", &checks_request_schema,
	    &indexed_health_checks_schema },
	{ "KVS.Apply", &kvs_request_schema, NULL },
	{ "KVS.Get", &key_request_schema, &indexed_dir_entries_schema },
	{ "KVS.List", &key_request_schema, &indexed_dir_entries_schema },
	{ "KVS.ListKeys", &key_list_request_schema, &indexed_keys_schema },
	{ "Session.Apply", &session_request_schema, NULL },
	{ "Session.Get", &session_id_request_schema,
	    &indexed_sessions_schema },
	{ "Session.List", &session_id_request_schema,
	    &indexed_sessions_schema },
	{ "Session.NodeSessions", &node_request_schema,
	    &indexed_sessions_schema },
	{ "Session.Renew", &session_id_request_schema,
	    &indexed_sessions_schema },
	{ "Txn.Apply", &txn_request_schema, &txn_response_schema },
	{ "Txn.Read", &txn_read_request_schema, &txn_read_response_schema },
	{ "Coordinate.Update", &coordinate_update_schema, &empty_schema },
	{ "Coordinate.ListNodes", &dc_request_schema, NULL },
	{ "Coordinate.Node", &node_request_schema, NULL },
	{ "Coordinate.ListDatacenters", &empty_schema, NULL },
	{ "PreparedQuery.Apply", &query_request_schema, NULL },
	{ "PreparedQuery.List", &dc_request_schema, &indexed_queries_schema },
	{ "PreparedQuery.Execute", &query_execute_request_schema,
	    &query_execute_response_schema },
	{ "PreparedQuery.Explain", &query_execute_request_schema,
	    &query_explain_response_schema },
	{ "Operator.AutopilotGetConfiguration", &dc_request_schema,
	    &autopilot_config_schema },
	{ "Internal.NodeInfo", &node_request_schema, NULL },
	{ "Internal.NodeDump", &dc_request_schema, NULL },
	{ "Internal.ServiceDump", NULL, &indexed_check_service_nodes_schema },
	{ "Internal.EventFire", &event_fire_request_schema,
	    &query_meta_schema },
	{ "Operator.RaftGetConfiguration", &dc_request_schema,
	    &raft_configuration_schema },
	{ "ACL.TokenRead", &acl_token_get_schema, &acl_token_answer_schema },
	{ "ACL.TokenSet", &acl_token_set_schema, &acl_token_schema },
	{ "ACL.RoleResolve", &acl_role_batch_schema,
	    &acl_roles_answer_schema },
	{ "ACL.PolicyResolve", &acl_policy_batch_schema,
	    &acl_policies_answer_schema }
};

/* This one holds a bin8, which we read and write back as raw. */
#define BIN8 "092-error-decode-bin-string"

static uint8_t *
load_hex(const char *file, const char *suffix, size_t *len)
{
	char	*path, *text, *to;
	uint8_t	*bytes;
	size_t	 n, i;

	xasprintf(&path, DIR "%s.%s.hex", file, suffix);
	text = file_read(path, 1 << 24, &n);
	ck_assert_msg(text != NULL, "%s", path);
	for (i = 0, to = text; i < n; i++) {
		if (text[i] != '\n' && text[i] != ' ')
			*to++ = text[i];
	}
	n = (size_t)(to - text);
	bytes = xmalloc(n / 2);
	ck_assert_int_eq(hex_decode(text, n, bytes), 0);
	free(text);
	free(path);
	*len = n / 2;
	return bytes;
}

/* One value as it stands, in our own hand. */
static void
copy_value(struct rbuf *r, struct wbuf *w)
{
	const uint8_t	*p;
	size_t		 n, i;

	switch (mp_peek(r)) {
	case MP_NIL:
		ck_assert(mp_get_nil(r));
		mp_nil(w);
		break;
	case MP_BOOL:
		mp_bool(w, mp_get_bool(r));
		break;
	case MP_INT:
		mp_int(w, mp_get_int(r));
		break;
	case MP_UINT:
		mp_uint(w, mp_get_uint(r));
		break;
	case MP_FLOAT:
		mp_double(w, mp_get_double(r));
		break;
	case MP_RAW:
		p = mp_get_raw(r, &n);
		mp_raw(w, p, n);
		break;
	case MP_ARRAY:
		n = mp_get_array(r);
		mp_array(w, n);
		for (i = 0; i < n && rb_ok(r); i++)
			copy_value(r, w);
		break;
	case MP_MAP:
		n = mp_get_map(r);
		mp_map(w, n);
		for (i = 0; i < 2 * n && rb_ok(r); i++)
			copy_value(r, w);
		break;
	case MP_EXT:
	case MP_NONE:
		rb_fail(r, "not expected here");
		break;
	}
}

/* Reads one value or struct and writes it: the same bytes? */
static void
ck_again(struct schema *s, struct rbuf *r, bool exact, const char *what)
{
	const uint8_t	*from = r->p;
	struct wbuf	 w;
	void		*obj;
	size_t		 n, i;

	wb_init(&w, 0);
	if (s == NULL)
		copy_value(r, &w);
	else {
		obj = xmalloc(s->size);
		if (schema_decode(s, r, obj) == 0)
			schema_encode(s, obj, &w);
		schema_clear(s, obj);
		free(obj);
	}
	ck_assert_msg(rb_ok(r), "%s: %s", what, r->err);
	n = (size_t)(r->p - from);
	if (exact) {
		for (i = 0; i < n && i < w.len && from[i] == w.p[i]; i++)
			;
		ck_assert_msg(n == w.len && i == n,
		    "%s: differs at byte %zu of %zu (ours %zu)", what, i, n,
		    w.len);
	}
	wb_free(&w);
}

static void
ck_vector(const char *file, const char *suffix, struct schema *header,
    struct schema *body, bool exact)
{
	struct rbuf	 r;
	uint8_t		*bytes;
	size_t		 len;

	bytes = load_hex(file, suffix, &len);
	rb_init(&r, bytes, len);
	/* Consul's own begin with Seq; hand-made ones have another order and
	 * leave fields out. */
	if (header == &rpc_request_header_schema && bytes[1] != 0xa3)
		header = body = NULL;
	ck_again(header, &r, true, file);
	ck_again(body, &r, exact, file);
	ck_assert_msg(rb_done(&r), "%s: left over", file);
	free(bytes);
}

static bool
is_error(const char *file)
{
	struct rpc_response_header	 h;
	struct rbuf			 r;
	uint8_t				*bytes;
	size_t				 len;
	bool				 error;

	bytes = load_hex(file, "resp", &len);
	rb_init(&r, bytes, len);
	ck_assert_int_eq(schema_decode(&rpc_response_header_schema, &r, &h),
	    0);
	error = !str_empty(h.error);
	schema_clear(&rpc_response_header_schema, &h);
	free(bytes);
	return error;
}

static struct json *
load_index(void)
{
	struct json	*j;
	char		*text, err[256];
	size_t		 n;

	text = file_read(DIR "index.json", 1 << 20, &n);
	ck_assert(text != NULL);
	j = json_parse(text, n, err, sizeof(err));
	ck_assert_msg(j != NULL, "%s", err);
	free(text);
	return j;
}

START_TEST(recorded_calls_are_written_back_byte_for_byte)
{
	struct json		*index = load_index();
	const struct json	*j;
	const char		*file, *method;
	struct schema		*request, *answer;
	size_t			 i, n = 0, by_schema = 0;

	for (j = index->child; j != NULL; j = j->next, n++) {
		file = json_get(j, "file")->str;
		method = json_get(j, "method")->str;
		request = answer = NULL;
		for (i = 0; i < NELEM(methods); i++) {
			if (strcmp(methods[i].method, method) == 0) {
				request = methods[i].request;
				answer = methods[i].answer;
			}
		}
		if (is_error(file))
			answer = NULL;	/* an empty map, whatever the method */
		by_schema += request != NULL;
		ck_vector(file, "req", &rpc_request_header_schema, request,
		    strcmp(file, BIN8) != 0);
		ck_vector(file, "resp", &rpc_response_header_schema, answer,
		    true);
	}
	ck_assert_uint_ge(n, 100);
	ck_assert_uint_ge(by_schema, 40);
	json_free(index);
}
END_TEST

START_TEST(every_cut_of_a_recorded_call_is_short_and_not_wrong)
{
	struct register_request	 req;
	struct rpc_request_header h;
	struct rbuf		 r;
	uint8_t			*bytes;
	size_t			 len, cut;

	bytes = load_hex("004-register-service-2-checks", "req", &len);
	for (cut = 0; cut < len; cut++) {
		rb_init(&r, bytes, cut);
		if (schema_decode(&rpc_request_header_schema, &r, &h) == 0) {
			schema_clear(&rpc_request_header_schema, &h);
			ck_assert_int_eq(schema_decode(
			    &register_request_schema, &r, &req), -1);
		}
		ck_assert(!rb_ok(&r));
		ck_assert(r.more);
	}
	free(bytes);
}
END_TEST

UNIT_MAIN("common_rpc_vectors",
    recorded_calls_are_written_back_byte_for_byte,
    every_cut_of_a_recorded_call_is_short_and_not_wrong)
