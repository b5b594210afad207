/*
 * The requests of the Subscribe protocol, and the heads of its events.
 */
#include <stdlib.h>
#include <string.h>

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

int
subscribe_request_decode(const void *p, size_t n, struct subscribe_request *req)
{
	if (pb_decode(&subscribe_request_schema, p, n, req) == -1)
		return -1;
	if (req->subject != NULL) {
		str_set(&req->key, req->subject->key);
		str_set(&req->peer, req->subject->peer);
	}
	return 0;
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
