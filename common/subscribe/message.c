/*
 * The requests and events of the Subscribe protocol, apart from instances in
 * Consul's form.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/schema/schema_protobuf.h"
#include "common/subscribe/subscribe.h"

SCHEMA_DEFINE(subscribe_subject, SUBSCRIBE_SUBJECT)
SCHEMA_DEFINE(subscribe_request, SUBSCRIBE_REQUEST)

/* The keys of the fields of Event and EventBatch. */
#define KEY_INDEX		(1 << 3 | PB_VARINT)
#define KEY_END_OF_SNAPSHOT	(2 << 3 | PB_VARINT)
#define KEY_NEW_SNAPSHOT	(3 << 3 | PB_VARINT)
#define KEY_BATCH		(4 << 3 | PB_BYTES)
#define KEY_UPDATE		(10 << 3 | PB_BYTES)
#define KEY_BATCH_EVENT		(1 << 3 | PB_BYTES)
/* Of ServiceHealthUpdate.  disco's own numbers stay clear of Consul's. */
#define KEY_OP			(1 << 3 | PB_VARINT)
#define KEY_ROW			(1000 << 3 | PB_BYTES)
#define KEY_PERMISSIONS		(1001 << 3 | PB_VARINT)
#define KEY_SUMMARY_HISTORY	(1002 << 3 | PB_VARINT)
#define KEY_SUMMARY_DIGEST	(1003 << 3 | PB_VARINT)
#define KEY_FILTERED		(1004 << 3 | PB_VARINT)
#define KEY_GRANTED		(1005 << 3 | PB_VARINT)
/* Of SubscribeRequest. */
#define KEY_DIGEST		(1000 << 3 | PB_VARINT)
#define KEY_HISTORY		(1001 << 3 | PB_VARINT)
#define KEY_RESUME		(1002 << 3 | PB_VARINT)

/*
 * A grant has a topic of its own on the wire.  An older server would ignore a
 * field, and send the rows.
 */
#define GRANT_OFFSET		100

static void
put_nonzero(struct wbuf *w, uint64_t key, uint64_t n)
{
	if (n == 0)
		return;
	pb_put(w, key);
	pb_put(w, n);
}

/* ---- requests ---- */

void
subscribe_request_encode(const struct subscribe_request *req, struct wbuf *w)
{
	struct subscribe_request	plain = *req;

	plain.digest = plain.history = 0;
	plain.resume = plain.grant = false;
	if (req->grant)
		plain.topic += GRANT_OFFSET;
	pb_encode(&subscribe_request_schema, &plain, w);
	put_nonzero(w, KEY_DIGEST, req->digest);
	put_nonzero(w, KEY_HISTORY, req->history);
	put_nonzero(w, KEY_RESUME, req->resume);
}

int
subscribe_request_decode(const void *p, size_t n, struct subscribe_request *req)
{
	struct rbuf	r;
	uint64_t	key;

	if (pb_decode(&subscribe_request_schema, p, n, req) == -1)
		return -1;
	/* The positions of our fields are numbers that Consul may use. */
	req->digest = req->history = 0;
	req->resume = false;
	req->grant = req->topic >= TOPIC_ROWS + GRANT_OFFSET &&
	    req->topic <= TOPIC_NODES + GRANT_OFFSET;
	if (req->grant)
		req->topic -= GRANT_OFFSET;
	for (rb_init(&r, p, n); r.n > 0;) {
		if ((key = pb_get(&r)) == KEY_DIGEST)
			req->digest = pb_get(&r);
		else if (key == KEY_HISTORY)
			req->history = pb_get(&r);
		else if (key == KEY_RESUME)
			req->resume = pb_get(&r) != 0;
		else
			pb_skip(&r, key);
	}
	if (req->subject != NULL) {
		str_set(&req->key, req->subject->key);
		str_set(&req->peer, req->subject->peer);
	}
	return 0;
}

/* ---- encoding events ---- */

void
subscribe_put_element(struct wbuf *w, enum update_op op, struct schema *schema,
    const void *row)
{
	struct wbuf	encoded;

	wb_init(&encoded, w->max);
	schema_encode_lean(schema, row, &encoded);
	put_nonzero(w, KEY_OP, op);
	pb_put(w, KEY_ROW);
	pb_put(w, encoded.len);
	wb_bytes(w, encoded.p, encoded.len);
	w->err |= encoded.err;
	wb_free(&encoded);
}

void
subscribe_put_summary(struct wbuf *w, const struct stream_summary *summary)
{
	pb_put(w, KEY_PERMISSIONS);
	pb_put(w, summary->permissions);
	put_nonzero(w, KEY_SUMMARY_HISTORY, summary->history);
	if (summary->has_digest) {
		pb_put(w, KEY_SUMMARY_DIGEST);
		pb_put(w, summary->digest);
	}
	put_nonzero(w, KEY_FILTERED, summary->filtered);
	put_nonzero(w, KEY_GRANTED, summary->granted);
}

uint64_t
subscribe_digest(const uint8_t *update, size_t n)
{
	return hash_bytes(update, n, 0);
}

/* Appends the fields of an Event, up to its body. */
static void
put_event(struct wbuf *w, enum event_head head, uint64_t index, size_t body_len)
{
	if (index != 0) {
		wb_u8(w, KEY_INDEX);
		pb_put(w, index);
	}
	switch (head) {
	case HEAD_UPDATE:
	case HEAD_BATCHED_UPDATE:
	case HEAD_BATCH:
		wb_u8(w, head == HEAD_BATCH ? KEY_BATCH : KEY_UPDATE);
		pb_put(w, body_len);
		break;
	case HEAD_END_OF_SNAPSHOT:
	case HEAD_NEW_SNAPSHOT:
		wb_u8(w, head == HEAD_NEW_SNAPSHOT ? KEY_NEW_SNAPSHOT :
		    KEY_END_OF_SNAPSHOT);
		wb_u8(w, 1);
		break;
	}
}

size_t
subscribe_head(enum event_head head, uint64_t index, size_t body_len,
    uint8_t out[EVENT_HEAD_MAX])
{
	uint8_t		fields[EVENT_HEAD_MAX];
	struct wbuf	event, w;

	/* Both fit into their arrays, so there is nothing to free. */
	wb_init_in(&event, fields, sizeof(fields));
	wb_init_in(&w, out, EVENT_HEAD_MAX);
	put_event(&event, head, index, body_len);
	if (head == HEAD_BATCHED_UPDATE) {
		wb_u8(&w, KEY_BATCH_EVENT);
		pb_put(&w, event.len + body_len);
	} else {
		wb_u8(&w, 0);
		wb_u32(&w, (uint32_t)(event.len + body_len));
	}
	wb_bytes(&w, event.p, event.len);
	return w.len;
}

/* ---- decoding events ---- */

struct decoder {
	row_update_fn	*fn;
	void		*arg;
};

/* Returns a cursor over a field that has a length.  It is empty on an error. */
static struct rbuf
get_sized(struct rbuf *r)
{
	uint64_t	n = pb_get(r);
	struct rbuf	field;

	if (n > r->n) {
		rb_fail(r, "length");
		n = 0;
	}
	rb_init(&field, rb_bytes(r, (size_t)n), (size_t)n);
	return field;
}

/* Reads a field of the summary, and skips any other. */
static void
get_summary_field(struct rbuf *r, uint64_t key, struct stream_summary *summary)
{
	switch (key) {
	case KEY_PERMISSIONS:
		summary->permissions = pb_get(r);
		break;
	case KEY_SUMMARY_HISTORY:
		summary->history = pb_get(r);
		break;
	case KEY_SUMMARY_DIGEST:
		summary->digest = pb_get(r);
		summary->has_digest = true;
		break;
	case KEY_FILTERED:
		summary->filtered = pb_get(r) != 0;
		break;
	case KEY_GRANTED:
		summary->granted = pb_get(r) != 0;
		break;
	default:
		pb_skip(r, key);
		break;
	}
}

static bool
get_update(struct rbuf r, const struct decoder *d)
{
	struct row_update	u = { .digest = subscribe_digest(r.p, r.n) };
	struct rbuf		row;
	uint64_t		key, op = UPDATE_REGISTER;
	bool			known = false;

	while (r.n > 0) {
		key = pb_get(&r);
		known |= key == KEY_ROW || key == KEY_PERMISSIONS;
		if (key == KEY_OP)
			op = pb_get(&r);
		else if (key == KEY_ROW) {
			row = get_sized(&r);
			u.row = row.p;
			u.row_len = row.n;
		} else
			get_summary_field(&r, key, &u.summary);
	}
	if (!rb_ok(&r) || !known || op > UPDATE_DEREGISTER)
		return false;
	u.op = (enum update_op)op;
	return d->fn(&u, d->arg);
}

/* An event in a batch can only be an update, so batches do not nest. */
static bool
get_batched(struct rbuf r, const struct decoder *d)
{
	uint64_t	key;

	while (r.n > 0) {
		if ((key = pb_get(&r)) == KEY_BATCH)
			return false;
		if (key != KEY_UPDATE)
			pb_skip(&r, key);
		else if (!get_update(get_sized(&r), d))
			return false;
	}
	return rb_ok(&r);
}

static bool
get_batch(struct rbuf r, const struct decoder *d)
{
	uint64_t	key;

	while (r.n > 0) {
		if ((key = pb_get(&r)) != KEY_BATCH_EVENT)
			pb_skip(&r, key);
		else if (!get_batched(get_sized(&r), d))
			return false;
	}
	return rb_ok(&r);
}

int
subscribe_event_decode(const uint8_t *p, size_t n, struct subscribe_event *e,
    row_update_fn *fn, void *arg)
{
	const struct decoder	d = { fn, arg };
	struct rbuf		r;
	uint64_t		key;
	bool			ok = true;

	memset(e, 0, sizeof(*e));
	for (rb_init(&r, p, n); ok && r.n > 0;) {
		switch (key = pb_get(&r)) {
		case KEY_INDEX:
			e->index = pb_get(&r);
			break;
		case KEY_END_OF_SNAPSHOT:
			e->end_of_snapshot = pb_get(&r) != 0;
			break;
		case KEY_NEW_SNAPSHOT:
			e->new_snapshot = pb_get(&r) != 0;
			break;
		case KEY_BATCH:
			ok = get_batch(get_sized(&r), &d);
			break;
		case KEY_UPDATE:
			ok = get_update(get_sized(&r), &d);
			break;
		default:
			pb_skip(&r, key);
			break;
		}
	}
	return ok && rb_ok(&r) ? 0 : -1;
}
