/*
 * The size limits of request bodies.  See body_limit.h.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "apid/http/body_limit.h"
#include "apid/http/reply.h"
#include "apid/http/request.h"
#include "common/base/util.h"

#define CONFIGURED_DEFAULT	524288
#define SEE	"See https://www.consul.io/docs/agent/options.html#"

struct route_limit {
	uint64_t	 bytes;
	const char	*key;		/* that sets it, or NULL */
};

uint64_t
body_limit_value(const struct request *r)
{
	uint64_t	max = r->apid->http.kv_max_value_size;

	return max != 0 ? max : CONFIGURED_DEFAULT;
}

static uint64_t
txn_limit(const struct request *r)
{
	uint64_t	max = r->apid->http.txn_max_req_len;

	if (max == 0)
		max = CONFIGURED_DEFAULT;
	return max > body_limit_value(r) ? max : body_limit_value(r);
}

size_t
body_limit_kept(const struct request *r)
{
	return txn_limit(r) > BODY_MAX_BYTES ? txn_limit(r) : BODY_MAX_BYTES;
}

static struct route_limit
limit_of(const struct request *r)
{
	const struct route	*t = r->route != NULL ? r->route :
				    route_find(r->apid, r->path);

	if (t != NULL && (t->flags & R_VALUE) != 0)
		return (struct route_limit){ body_limit_value(r),
		    "kv_max_value_size" };
	if (t != NULL && (t->flags & R_TXN) != 0)
		return (struct route_limit){ txn_limit(r), "txn_max_req_len" };
	return (struct route_limit){ body_limit_kept(r), NULL };
}

char *
body_limit_error(const struct request *r, uint64_t length)
{
	struct route_limit	 limit = limit_of(r);
	char			*text;

	if (limit.key == NULL)
		xasprintf(&text, "Request body too large, max size: %" PRIu64
		    " bytes", limit.bytes);
	else
		xasprintf(&text, "Request body(%" PRIu64 " bytes) too large, "
		    "max size: %" PRIu64 " bytes. " SEE "%s.", length,
		    limit.bytes, limit.key);
	return text;
}

void
body_limit_reply(struct request *r, uint64_t length)
{
	char	*text = body_limit_error(r, length);

	add_header(r, "Connection", "close");
	reply_text(r, 413, "%s", text);
	free(text);
}

bool
body_limit_refuse(struct request *r)
{
	if (r->body.len <= limit_of(r).bytes)
		return false;
	body_limit_reply(r, r->body.len);
	return true;
}
