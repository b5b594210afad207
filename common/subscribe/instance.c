/*
 * The encoder for service instances in the Subscribe protocol.
 *
 * The field numbers do not follow the order of the structs, so each message has
 * a table.  Like Consul, the encoder omits a zero number or an empty string,
 * but writes an embedded message even if it is empty.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/schema/schema_protobuf.h"
#include "common/schema/walk.h"
#include "common/subscribe/subscribe.h"
#include "common/types/proxy.h"

#define VARINT_MAX	10	/* bytes */
/* The nesting in a proxy's configuration beyond which values become null. */
#define VALUE_DEPTH_MAX	24

enum field_type {
	F_STR, F_BOOL, F_INT, F_DURATION, F_STRS, F_STRMAP,
	F_MESSAGE,	/* a struct */
	F_OPTIONAL,	/* a struct that is omitted if it is empty */
	F_POINTER,	/* a pointer to a struct, or NULL */
	F_CHECKS,	/* struct health_check_vec */
	F_EXTENSIONS,	/* struct envoy_extension_vec */
	F_PORTS,	/* struct service_port_vec */
	F_ADDRESSES,	/* struct service_address_map */
	F_HEADERS,	/* struct strsmap */
	F_CONFIG,	/* a msgpack map, sent as a google.protobuf.Struct */
	F_UPSTREAMS,	/* a msgpack array of proxy_upstream */
	F_PATHS		/* a msgpack array of expose_path */
};

/* A table ends with the number 0. */
struct field {
	unsigned		 number;
	enum field_type		 type;
	size_t			 offset;
	const struct field	*fields;	/* of an embedded message */
};

#define FIELD(number, type, tag, member) \
	{ number, type, offsetof(struct tag, member), NULL }
#define NESTED(number, type, tag, member, fields) \
	{ number, type, offsetof(struct tag, member), fields }
/* An embedded message whose fields are in the enclosing struct. */
#define FLAT(number, fields) { number, F_MESSAGE, 0, fields }
#define END { 0, F_STR, 0, NULL }
#define INDEXES(tag)							\
	static const struct field tag##_indexes[] = {			\
		FIELD(1, F_INT, tag, create_index),			\
		FIELD(2, F_INT, tag, modify_index),			\
		END							\
	}

INDEXES(node);
INDEXES(node_service);
INDEXES(health_check);

static const struct field no_fields[] = { END };

static const struct field locality_fields[] = {
	FIELD(1, F_STR, locality, region),
	FIELD(2, F_STR, locality, zone),
	END
};

static const struct field node_fields[] = {
	FIELD(1, F_STR, node, id),
	FIELD(2, F_STR, node, node),
	FIELD(3, F_STR, node, address),
	FIELD(4, F_STR, node, datacenter),
	FIELD(5, F_STRMAP, node, tagged_addresses),
	FIELD(6, F_STRMAP, node, meta),
	FLAT(7, node_indexes),
	NESTED(10, F_POINTER, node, locality, locality_fields),
	END
};

static const struct field gateway_fields[] = {
	FIELD(1, F_STR, mesh_gateway, mode),
	END
};

static const struct field upstream_gateway_fields[] = {
	FIELD(1, F_STR, upstream_gateway, mode),
	END
};

static const struct field upstream_fields[] = {
	FIELD(1, F_STR, proxy_upstream, destination_type),
	FIELD(2, F_STR, proxy_upstream, destination_namespace),
	FIELD(3, F_STR, proxy_upstream, destination_name),
	FIELD(4, F_STR, proxy_upstream, datacenter),
	FIELD(5, F_STR, proxy_upstream, local_bind_address),
	FIELD(6, F_INT, proxy_upstream, local_bind_port),
	FIELD(7, F_CONFIG, proxy_upstream, config),
	NESTED(8, F_MESSAGE, proxy_upstream, mesh_gateway,
	    upstream_gateway_fields),
	FIELD(9, F_BOOL, proxy_upstream, centrally_configured),
	FIELD(10, F_STR, proxy_upstream, local_bind_socket_path),
	FIELD(11, F_STR, proxy_upstream, local_bind_socket_mode),
	FIELD(12, F_STR, proxy_upstream, destination_partition),
	FIELD(13, F_STR, proxy_upstream, destination_peer),
	END
};

static const struct field path_fields[] = {
	FIELD(1, F_INT, expose_path, listener_port),
	FIELD(2, F_STR, expose_path, path),
	FIELD(3, F_INT, expose_path, local_path_port),
	FIELD(4, F_STR, expose_path, protocol),
	FIELD(5, F_BOOL, expose_path, parsed_from_check),
	END
};

static const struct field expose_fields[] = {
	FIELD(1, F_BOOL, expose, checks),
	NESTED(2, F_PATHS, expose, paths, path_fields),
	END
};

static const struct field transparent_fields[] = {
	FIELD(1, F_INT, transparent_proxy, outbound_listener_port),
	FIELD(2, F_BOOL, transparent_proxy, dialed_directly),
	END
};

static const struct field extension_fields[] = {
	FIELD(1, F_STR, envoy_extension, name),
	FIELD(2, F_BOOL, envoy_extension, required),
	FIELD(3, F_CONFIG, envoy_extension, arguments),
	FIELD(4, F_STR, envoy_extension, consul_version),
	FIELD(5, F_STR, envoy_extension, envoy_version),
	END
};

static const struct field access_logs_fields[] = {
	FIELD(1, F_BOOL, access_logs, enabled),
	FIELD(2, F_BOOL, access_logs, disable_listener_logs),
	FIELD(3, F_STR, access_logs, type),
	FIELD(4, F_STR, access_logs, path),
	FIELD(5, F_STR, access_logs, json_format),
	FIELD(6, F_STR, access_logs, text_format),
	END
};

static const struct field proxy_fields[] = {
	FIELD(1, F_STR, proxy_config, destination_service_name),
	FIELD(2, F_STR, proxy_config, destination_service_id),
	FIELD(3, F_STR, proxy_config, local_service_address),
	FIELD(4, F_INT, proxy_config, local_service_port),
	FIELD(5, F_CONFIG, proxy_config, config),
	NESTED(6, F_UPSTREAMS, proxy_config, upstreams, upstream_fields),
	NESTED(7, F_MESSAGE, proxy_config, mesh_gateway, gateway_fields),
	NESTED(8, F_MESSAGE, proxy_config, expose, expose_fields),
	FIELD(9, F_STR, proxy_config, mode),
	NESTED(10, F_MESSAGE, proxy_config, transparent_proxy,
	    transparent_fields),
	FIELD(11, F_STR, proxy_config, local_service_socket_path),
	NESTED(12, F_EXTENSIONS, proxy_config, envoy_extensions,
	    extension_fields),
	NESTED(13, F_OPTIONAL, proxy_config, access_logs, access_logs_fields),
	END
};

static const struct field weights_fields[] = {
	FIELD(1, F_INT, service_weights, passing),
	FIELD(2, F_INT, service_weights, warning),
	END
};

static const struct field connect_fields[] = {
	FIELD(1, F_BOOL, service_connect, native),
	END
};

static const struct field address_fields[] = {
	FIELD(1, F_STR, service_address, address),
	FIELD(2, F_INT, service_address, port),
	END
};

static const struct field port_fields[] = {
	FIELD(1, F_STR, service_port, name),
	FIELD(2, F_INT, service_port, port),
	FIELD(3, F_BOOL, service_port, is_default),
	END
};

static const struct field service_fields[] = {
	FIELD(1, F_STR, node_service, kind),
	FIELD(2, F_STR, node_service, id),
	FIELD(3, F_STR, node_service, service),
	FIELD(4, F_STRS, node_service, tags),
	FIELD(5, F_STR, node_service, address),
	FIELD(6, F_STRMAP, node_service, meta),
	FIELD(7, F_INT, node_service, port),
	NESTED(8, F_POINTER, node_service, weights, weights_fields),
	FIELD(9, F_BOOL, node_service, enable_tag_override),
	NESTED(11, F_MESSAGE, node_service, proxy, proxy_fields),
	NESTED(12, F_MESSAGE, node_service, connect, connect_fields),
	FIELD(13, F_BOOL, node_service, sidecar),
	FLAT(14, node_service_indexes),
	NESTED(15, F_ADDRESSES, node_service, tagged_addresses, address_fields),
	FLAT(16, no_fields),	/* EnterpriseMeta */
	FIELD(17, F_STR, node_service, socket_path),
	NESTED(19, F_POINTER, node_service, locality, locality_fields),
	/* Consul's number is not known, and a wrong one would break clients. */
	NESTED(1001, F_PORTS, node_service, ports, port_fields),
	END
};

static const struct field definition_fields[] = {
	FIELD(1, F_STR, check_definition, http),
	FIELD(2, F_BOOL, check_definition, tls_skip_verify),
	FIELD(3, F_HEADERS, check_definition, header),
	FIELD(4, F_STR, check_definition, method),
	FIELD(5, F_STR, check_definition, tcp),
	FIELD(6, F_DURATION, check_definition, interval),
	FIELD(7, F_DURATION, check_definition, timeout),
	FIELD(8, F_DURATION, check_definition,
	    deregister_critical_service_after),
	FIELD(9, F_INT, check_definition, output_max_size),
	FIELD(10, F_STRS, check_definition, script_args),
	FIELD(11, F_STR, check_definition, docker_container_id),
	FIELD(12, F_STR, check_definition, shell),
	FIELD(13, F_STR, check_definition, grpc),
	FIELD(14, F_BOOL, check_definition, grpc_use_tls),
	FIELD(15, F_STR, check_definition, alias_node),
	FIELD(16, F_STR, check_definition, alias_service),
	FIELD(17, F_DURATION, check_definition, ttl),
	FIELD(18, F_STR, check_definition, body),
	FIELD(19, F_STR, check_definition, tls_server_name),
	FIELD(20, F_STR, check_definition, h2ping),
	FIELD(21, F_BOOL, check_definition, h2ping_use_tls),
	FIELD(22, F_BOOL, check_definition, disable_redirects),
	FIELD(23, F_STR, check_definition, udp),
	FIELD(24, F_STR, check_definition, os_service),
	FIELD(25, F_BOOL, check_definition, tcp_use_tls),
	/* These are disco's own, so their numbers are far from Consul's. */
	FIELD(1001, F_INT, check_definition, success_before_passing),
	FIELD(1002, F_INT, check_definition, failures_before_warning),
	FIELD(1003, F_INT, check_definition, failures_before_critical),
	FIELD(1004, F_STR, check_definition, session_name),
	END
};

static const struct field check_fields[] = {
	FIELD(1, F_STR, health_check, node),
	FIELD(2, F_STR, health_check, check_id),
	FIELD(3, F_STR, health_check, name),
	FIELD(4, F_STR, health_check, status),
	FIELD(5, F_STR, health_check, notes),
	FIELD(6, F_STR, health_check, output),
	FIELD(7, F_STR, health_check, service_id),
	FIELD(8, F_STR, health_check, service_name),
	FIELD(9, F_STRS, health_check, service_tags),
	NESTED(10, F_MESSAGE, health_check, definition, definition_fields),
	FLAT(11, health_check_indexes),
	FIELD(12, F_STR, health_check, type),
	FLAT(13, no_fields),	/* EnterpriseMeta */
	FIELD(14, F_INT, health_check, exposed_port),
	FIELD(15, F_STR, health_check, interval),
	FIELD(16, F_STR, health_check, timeout),
	END
};

static const struct field instance_fields[] = {
	NESTED(1, F_MESSAGE, check_service_node, node, node_fields),
	NESTED(2, F_MESSAGE, check_service_node, service, service_fields),
	NESTED(3, F_CHECKS, check_service_node, checks, check_fields),
	END
};

/* ---- scalars and lengths ---- */

static void
put_key(struct wbuf *w, unsigned number, enum pb_wire wire)
{
	pb_put(w, (uint64_t)number << 3 | wire);
}

static void
put_number(struct wbuf *w, unsigned number, uint64_t n)
{
	if (n == 0)
		return;
	put_key(w, number, PB_VARINT);
	pb_put(w, n);
}

/* Go rejects a whole message for one string that is not UTF-8. */
static void
put_text(struct wbuf *w, unsigned number, const char *s, size_t n)
{
	char	*copy = NULL;

	if (n > 0 && utf8_good(s, n) < n)
		s = copy = utf8_dup(s, n, &n);
	put_key(w, number, PB_BYTES);
	pb_put(w, n);
	wb_bytes(w, s, n);
	free(copy);
}

static void
put_string(struct wbuf *w, unsigned number, const char *s)
{
	s = str_or(s, "");
	put_text(w, number, s, strlen(s));
}

static void
put_strings(struct wbuf *w, unsigned number, const struct strs *list)
{
	for (size_t i = 0; i < list->n; i++)
		put_string(w, number, list->item[i]);
}

/* Starts an embedded message.  Returns the position for end_message(). */
static size_t
begin_message(struct wbuf *w, unsigned number)
{
	put_key(w, number, PB_BYTES);
	return w->len;
}

/* Inserts the length in front of the message. */
static void
end_message(struct wbuf *w, size_t at)
{
	uint8_t		room[VARINT_MAX];
	struct wbuf	length;
	size_t		n = w->len - at;

	wb_init_in(&length, room, sizeof(room));
	pb_put(&length, n);
	if (wb_reserve(w, length.len) == NULL)
		return;
	memmove(w->p + at + length.len, w->p + at, n);
	memcpy(w->p + at, length.p, length.len);
}

/* ---- google.protobuf.Struct, from msgpack ---- */

enum {
	VALUE_NULL = 1, VALUE_NUMBER, VALUE_STRING, VALUE_BOOL, VALUE_STRUCT,
	VALUE_LIST
};

static void put_value(struct wbuf *, unsigned, struct rbuf *, unsigned);

static void
put_raw(struct wbuf *w, unsigned number, struct rbuf *r)
{
	size_t		 n;
	const uint8_t	*p = mp_get_raw(r, &n);

	put_text(w, number, p != NULL ? (const char *)p : "",
	    p != NULL ? n : 0);
}

static void
put_double(struct wbuf *w, unsigned number, double d)
{
	uint64_t	bits;

	memcpy(&bits, &d, sizeof(bits));
	put_key(w, number, PB_64);
	for (size_t i = 0; i < sizeof(bits); i++, bits >>= 8)
		wb_u8(w, (uint8_t)bits);
}

/* A pair whose key is not a string is omitted. */
static void
put_struct(struct wbuf *w, unsigned number, struct rbuf *r, unsigned depth)
{
	size_t	at = begin_message(w, number), pair;

	for (size_t n = mp_get_map(r); n > 0 && rb_ok(r); n--) {
		if (mp_peek(r) != MP_RAW) {
			mp_skip(r);
			mp_skip(r);
			continue;
		}
		pair = begin_message(w, 1);
		put_raw(w, 1, r);
		put_value(w, 2, r, depth + 1);
		end_message(w, pair);
	}
	end_message(w, at);
}

static void
put_value(struct wbuf *w, unsigned number, struct rbuf *r, unsigned depth)
{
	size_t	at = begin_message(w, number), list;

	switch (depth > VALUE_DEPTH_MAX ? MP_NIL : mp_peek(r)) {
	case MP_BOOL:
		put_key(w, VALUE_BOOL, PB_VARINT);
		pb_put(w, mp_get_bool(r));
		break;
	case MP_INT:
	case MP_UINT:
	case MP_FLOAT:
		put_double(w, VALUE_NUMBER, mp_get_double(r));
		break;
	case MP_RAW:
		put_raw(w, VALUE_STRING, r);
		break;
	case MP_MAP:
		put_struct(w, VALUE_STRUCT, r, depth);
		break;
	case MP_ARRAY:
		list = begin_message(w, VALUE_LIST);
		for (size_t n = mp_get_array(r); n > 0 && rb_ok(r); n--)
			put_value(w, 1, r, depth + 1);
		end_message(w, list);
		break;
	case MP_NIL:
	case MP_EXT:
	case MP_NONE:
		mp_skip(r);
		put_key(w, VALUE_NULL, PB_VARINT);
		pb_put(w, 0);
		break;
	}
	end_message(w, at);
}

static void
put_config(struct wbuf *w, unsigned number, const struct bytes *any)
{
	struct rbuf	r;

	rb_init(&r, any->p, any->n);
	if (mp_peek(&r) == MP_MAP)
		put_struct(w, number, &r, 0);
}

/* ---- messages ---- */

static void put_fields(struct wbuf *, const struct field *, const void *);
static void put_message(struct wbuf *, unsigned, const struct field *,
    const void *);

static void
put_duration(struct wbuf *w, unsigned number, int64_t ns)
{
	size_t	at = begin_message(w, number);

	put_number(w, 1, (uint64_t)(ns / NS_PER_S));
	put_number(w, 2, (uint64_t)(ns % NS_PER_S));
	end_message(w, at);
}

/* For messages that Consul 1.10 does not have. */
static void
put_optional(struct wbuf *w, const struct field *f, const void *obj)
{
	size_t	start = w->len, at = begin_message(w, f->number);

	put_fields(w, f->fields, obj);
	if (w->len == at)
		w->len = start;
	else
		end_message(w, at);
}

/* Starts an entry of a map.  Its value is field 2. */
static size_t
begin_entry(struct wbuf *w, unsigned number, const char *key)
{
	size_t	at = begin_message(w, number);

	put_string(w, 1, key);
	return at;
}

static void
put_strmap(struct wbuf *w, unsigned number, const struct strmap *map)
{
	for (size_t i = 0; i < map->n; i++) {
		size_t	at = begin_entry(w, number, map->item[i].key);

		put_string(w, 2, map->item[i].val);
		end_message(w, at);
	}
}

static void
put_headers(struct wbuf *w, unsigned number, const struct strsmap *map)
{
	for (size_t i = 0; i < map->n; i++) {
		size_t	at = begin_entry(w, number, map->item[i].key);
		size_t	values = begin_message(w, 2);

		put_strings(w, 1, &map->item[i].val);
		end_message(w, values);
		end_message(w, at);
	}
}

static void
put_addresses(struct wbuf *w, const struct field *f,
    const struct service_address_map *map)
{
	for (size_t i = 0; i < map->n; i++) {
		size_t	at = begin_entry(w, f->number, map->item[i].key);

		put_message(w, 2, f->fields, &map->item[i].val);
		end_message(w, at);
	}
}

static void
put_list(struct wbuf *w, const struct field *f, const struct any_vec *list,
    size_t size)
{
	for (size_t i = 0; i < list->n; i++)
		put_message(w, f->number, f->fields, item_at(list, i, size));
}

/* Converts a msgpack array of structs, as far as it can be decoded. */
static void
put_array(struct wbuf *w, const struct field *f, struct schema *schema,
    const struct bytes *any)
{
	struct rbuf	 r;
	void		*item;

	rb_init(&r, any->p, any->n);
	if (mp_peek(&r) != MP_ARRAY)
		return;
	item = xmalloc(schema->size);
	for (size_t n = mp_get_array(&r);
	    n > 0 && schema_decode(schema, &r, item) == 0; n--) {
		put_message(w, f->number, f->fields, item);
		schema_clear(schema, item);
	}
	free(item);
}

static void
put_field(struct wbuf *w, const struct field *f, const void *p)
{
	switch (f->type) {
	case F_STR:
		if (!str_empty(*(char *const *)p))
			put_string(w, f->number, *(char *const *)p);
		break;
	case F_BOOL:
		put_number(w, f->number, *(const bool *)p);
		break;
	case F_INT:
		put_number(w, f->number, *(const uint64_t *)p);
		break;
	case F_DURATION:
		put_duration(w, f->number, *(const int64_t *)p);
		break;
	case F_STRS:
		put_strings(w, f->number, p);
		break;
	case F_STRMAP:
		put_strmap(w, f->number, p);
		break;
	case F_MESSAGE:
		put_message(w, f->number, f->fields, p);
		break;
	case F_OPTIONAL:
		put_optional(w, f, p);
		break;
	case F_POINTER:
		if (*(void *const *)p != NULL)
			put_message(w, f->number, f->fields, *(void *const *)p);
		break;
	case F_CHECKS:
		put_list(w, f, p, sizeof(struct health_check));
		break;
	case F_EXTENSIONS:
		put_list(w, f, p, sizeof(struct envoy_extension));
		break;
	case F_PORTS:
		put_list(w, f, p, sizeof(struct service_port));
		break;
	case F_ADDRESSES:
		put_addresses(w, f, p);
		break;
	case F_HEADERS:
		put_headers(w, f->number, p);
		break;
	case F_CONFIG:
		put_config(w, f->number, p);
		break;
	case F_UPSTREAMS:
		put_array(w, f, &proxy_upstream_schema, p);
		break;
	case F_PATHS:
		put_array(w, f, &expose_path_schema, p);
		break;
	}
}

static void
put_fields(struct wbuf *w, const struct field *fields, const void *obj)
{
	for (const struct field *f = fields; f->number != 0; f++)
		put_field(w, f, (const char *)obj + f->offset);
}

static void
put_message(struct wbuf *w, unsigned number, const struct field *fields,
    const void *obj)
{
	size_t	at = begin_message(w, number);

	put_fields(w, fields, obj);
	end_message(w, at);
}

/* ---- ServiceHealthUpdate ---- */

enum { UPDATE_OP = 1, UPDATE_INSTANCE };

void
subscribe_put_instance(struct wbuf *w, enum update_op op,
    const struct check_service_node *row)
{
	put_number(w, UPDATE_OP, op);
	put_message(w, UPDATE_INSTANCE, instance_fields, row);
}
