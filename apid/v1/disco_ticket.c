/*
 * Tickets: made, listed, revoked.  Whoever makes one keeps its secret, and says
 * the hash alone.
 */
#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/rpc.h"
#include "common/types/ticket.h"

static void
listed(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &ticket_list_schema, body, len);
}

static void
written(struct request *r, const uint8_t *body, size_t len)
{
	(void)body;
	(void)len;
	reply_empty(r, 200);
}

static void
list(struct request *r)
{
	struct dc_request	 q = { 0 };

	FILL_WRITE(&q, r);
	ask_catalogd(r, "Ticket.List", &dc_request_schema, &q, listed);
	schema_clear(&dc_request_schema, &q);
}

void
ep_disco_ticket(struct request *r)
{
	struct ticket_set	 q = { 0 };

	if (r->method == M_GET) {
		list(r);
		return;
	}
	if (r->method == M_PUT && body_json(r, &ticket_row_schema,
	    SJ_STRICT | SJ_FOLD, &q.ticket) == -1)
		return;
	if (r->method == M_DELETE && *r->tail == '\0') {
		reply_text(r, 400, "Missing ticket");
		return;
	}
	if (r->method == M_DELETE)
		str_set(&q.remove, r->tail);
	FILL_WRITE(&q, r);
	ask_catalogd(r, "Ticket.Set", &ticket_set_schema, &q, written);
	schema_clear(&ticket_set_schema, &q);
}
