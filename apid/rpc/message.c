/*
 * Encoding and comparison of the requests that apid sends to other daemons.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/rpc/message.h"
#include "common/base/util.h"
#include "common/types/rpc.h"

static uint64_t
query_key(const struct rpc_message *m, const void *obj)
{
	uint64_t	 seed = hash_bytes(m->method, strlen(m->method), 0);
	uint64_t	 key;
	struct wbuf	 w;

	wb_init(&w, 0);
	key = m->blocks && query_encode(m->schema, obj, &w) ?
	    hash_bytes(w.p, w.len, seed) :
	    hash_bytes(m->body.p, m->body.len, seed);
	wb_free(&w);
	return key;
}

void
rpc_message_init(struct rpc_message *m, const struct asker *asker,
    enum proc peer, const char *method, struct schema *schema, const void *obj)
{
	size_t	off = schema_offset(schema, "MinQueryIndex");

	memset(m, 0, sizeof(*m));
	asker_copy(&m->asker, asker);
	m->peer = peer;
	m->method = method;
	m->schema = schema;
	wb_init(&m->body, 0);
	schema_encode_lean(schema, obj, &m->body);
	if (off == SIZE_MAX)
		return;
	m->is_query = true;
	m->blocks = *(const uint64_t *)((const char *)obj + off) > 0;
	m->key = query_key(m, obj);
}

void
rpc_message_clear(struct rpc_message *m)
{
	asker_clear(&m->asker);
	wb_free(&m->body);
}

bool
rpc_message_equal(const struct rpc_message *a, const struct rpc_message *b)
{
	return a->key == b->key && a->method == b->method &&
	    a->body.len == b->body.len &&
	    memcmp(a->body.p, b->body.p, a->body.len) == 0 &&
	    asker_same(&a->asker, &b->asker);
}
