/*
 * Removes virtual addresses from a snapshot's state; see unused_virtual.h.
 */
#include <string.h>

#include "common/codec/msgpack.h"
#include "common/takeover/unused_virtual.h"
#include "common/types/rpc.h"
#include "common/types/virtual.h"

/* Consul has this key in its system metadata once it assigns addresses. */
#define CONSUL_ASSIGNS	"virtual-ips"

enum {
	RECORD_REGISTER = 0, RECORD_METADATA = 31, RECORD_VIRTUAL = 32,
	RECORD_VIRTUAL_FREE = 33
};

/* A later Consul would give the address in a remaining tag to another service. */
static bool
copy_registration(struct rbuf body, struct wbuf *copy, struct virtual_use *use)
{
	struct register_request	q;
	struct rbuf		r = body;

	if (schema_decode(&register_request_schema, &r, &q) == -1)
		return false;
	use->transparent += q.service != NULL &&
	    service_is_transparent(q.service);
	if (q.service != NULL && service_drop_virtual_tag(q.service))
		schema_encode(&register_request_schema, &q, copy);
	else
		wb_bytes(copy, body.p, body.n);
	schema_clear(&register_request_schema, &q);
	return true;
}

/* Returns false if the record is malformed. */
static bool
copy_record(uint8_t type, struct rbuf body, struct wbuf *copy,
    struct virtual_use *use)
{
	if (type == RECORD_VIRTUAL || type == RECORD_VIRTUAL_FREE) {
		use->records++;
		use->addresses += type == RECORD_VIRTUAL;
	} else if (type == RECORD_METADATA && memmem(body.p, body.n,
	    CONSUL_ASSIGNS, strlen(CONSUL_ASSIGNS)) != NULL)
		use->by_consul = true;
	else {
		wb_u8(copy, type);
		if (type == RECORD_REGISTER)
			return copy_registration(body, copy, use);
		wb_bytes(copy, body.p, body.n);
	}
	return true;
}

/* Moves the cursor past one value, and returns that value. */
static struct rbuf
next_value(struct rbuf *r)
{
	struct rbuf value = *r;

	mp_skip(r);
	value.n = rb_ok(r) ? value.n - r->n : 0;
	return value;
}

bool
drop_virtual(const uint8_t *state, size_t len, struct wbuf *copy,
    struct virtual_use *use)
{
	struct rbuf	r, value;
	uint8_t		type;

	memset(use, 0, sizeof(*use));
	rb_init(&r, state, len);
	value = next_value(&r);		/* This is the header. */
	wb_bytes(copy, value.p, value.n);
	while (rb_ok(&r) && r.n > 0) {
		type = rb_u8(&r);
		if (!copy_record(type, next_value(&r), copy, use))
			return false;
	}
	return rb_ok(&r);
}

bool
drop_unused_virtual(const uint8_t *state, size_t len, struct wbuf *copy)
{
	struct virtual_use	use;

	return drop_virtual(state, len, copy, &use) && use.records > 0 &&
	    use.transparent == 0 && !use.by_consul;
}
