/*
 * The named ports of a service in msgpack, which version 0.5 has stored and
 * compared as bytes.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/rpc.h"
#include "tests/unit/common_unit.h"

START_TEST(the_list_has_one_encoding)
{
	struct service_port	port = { .port = 80 };
	struct wbuf		whole, lean;

	wb_init(&whole, 0);
	wb_init(&lean, 0);
	schema_encode(&service_port_schema, &port, &whole);
	schema_encode_lean(&service_port_schema, &port, &lean);
	ck_assert_uint_eq(whole.len, lean.len);
	ck_assert_mem_eq(whole.p, lean.p, lean.len);
	wb_free(&whole);
	wb_free(&lean);
}
END_TEST

START_TEST(a_malformed_list_stays_an_unknown_field)
{
	struct node_service	s;
	struct wbuf		w;

	wb_init(&w, 0);
	mp_map(&w, 2);
	mp_str(&w, "Ports");
	mp_array(&w, 2);
	mp_map(&w, 1);
	mp_str(&w, "Name");
	mp_str(&w, "http");
	mp_str(&w, "no port");
	mp_str(&w, "Service");
	mp_str(&w, "web");
	ck_assert_int_eq(schema_decode_all(&node_service_schema, w.p, w.len, &s,
	    NULL), 0);
	ck_assert_str_eq(s.service, "web");
	ck_assert_uint_eq(s.ports.n, 0);
	ck_assert_ptr_nonnull(memmem(s.unknown.p, s.unknown.n, "no port", 7));
	schema_clear(&node_service_schema, &s);
	wb_free(&w);
}
END_TEST

UNIT_MAIN("common_service_ports",
    the_list_has_one_encoding,
    a_malformed_list_stays_an_unknown_field)
