/*
 * /v1/disco/history, writers, readers and kv/age: what has happened.
 */

#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/activity.h"
#include "common/types/condition.h"
#include "common/types/kv_session.h"

static void
history_list(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, true);
	reply_rows(r, &indexed_history_schema, body, len);
}

void
ep_disco_history(struct request *r)
{
	const char		*since = params_get(&r->params, "since");
	struct history_request	 q = { 0 };
	struct read_options	 o;

	if (!str_empty(since) && (dur_parse(since, &q.since) == -1 ||
	    q.since <= 0)) {
		reply_text(r, 400, "Invalid since: \"%s\"; use a positive "
		    "duration such as 2h", since);
		return;
	}
	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.service, params_get(&r->params, "service"));
	str_set(&q.node, params_get(&r->params, "node"));
	ask_catalogd(r, "Disco.History", &history_request_schema, &q,
	    history_list);
	schema_clear(&history_request_schema, &q);
	read_options_clear(&o);
}

static void
on_writers(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &writer_list_schema, body, len);
}

void
ep_disco_writers(struct request *r)
{
	ask_dc(r, "Disco.Writers", on_writers);
}

static void
on_readers(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &reader_list_schema, body, len);
}

void
ep_disco_readers(struct request *r)
{
	struct conditions_request	q = { 0 };
	struct read_options		o;

	if (read_options_at_once(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.node, params_get(&r->params, "server"));
	ask_catalogd(r, "Disco.Readers", &conditions_request_schema, &q,
	    on_readers);
	schema_clear(&conditions_request_schema, &q);
	read_options_clear(&o);
}

static void
on_key_age(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &key_age_schema, body, len);
}

void
ep_key_age(struct request *r)
{
	struct key_request	q = { 0 };
	struct read_options	o;

	if (!require_name(r, "key name") || read_options_at_once(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.key, r->tail);
	ask_catalogd(r, "Disco.KeyAge", &key_request_schema, &q, on_key_age);
	schema_clear(&key_request_schema, &q);
	read_options_clear(&o);
}
