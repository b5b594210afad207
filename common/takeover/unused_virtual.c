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
copy_registration(struct rbuf body, struct wbuf *copy)
{
	struct register_request	q;
	struct rbuf		r = body;
	bool			transparent;

	if (schema_decode(&register_request_schema, &r, &q) == -1)
		return false;
	transparent = q.service != NULL && service_is_transparent(q.service);
	if (q.service != NULL && service_drop_virtual_tag(q.service))
		schema_encode(&register_request_schema, &q, copy);
	else
		wb_bytes(copy, body.p, body.n);
	schema_clear(&register_request_schema, &q);
	return !transparent;
}

/* Returns false if the record shows that the addresses must stay. */
static bool
copy_record(uint8_t type, struct rbuf body, struct wbuf *copy)
{
	wb_u8(copy, type);
	if (type == RECORD_REGISTER)
		return copy_registration(body, copy);
	wb_bytes(copy, body.p, body.n);
	return type != RECORD_METADATA || memmem(body.p, body.n, CONSUL_ASSIGNS,
	    strlen(CONSUL_ASSIGNS)) == NULL;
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
drop_unused_virtual(const uint8_t *state, size_t len, struct wbuf *copy)
{
	struct rbuf	r, value;
	uint8_t		type;
	bool		found = false;

	rb_init(&r, state, len);
	value = next_value(&r);		/* This is the header. */
	wb_bytes(copy, value.p, value.n);
	while (rb_ok(&r) && r.n > 0) {
		type = rb_u8(&r);
		value = next_value(&r);
		if (type == RECORD_VIRTUAL || type == RECORD_VIRTUAL_FREE)
			found = true;
		else if (!copy_record(type, value, copy))
			return false;
	}
	return found && rb_ok(&r);
}
