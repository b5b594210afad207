/*
 * Delta decoding: rebuilds catalogd's result from the version that is in the
 * response cache.
 */
#include "apid/rpc/delta.h"
#include "apid/rpc/response_cache.h"
#include "common/base/delta.h"
#include "common/base/log.h"

void
delta_base_clear(struct delta_base *b)
{
	shared_drop(b->result);
	b->result = NULL;
}

uint64_t
delta_base_offer(struct delta_base *b, struct apid *a,
    const struct rpc_message *m)
{
	delta_base_clear(b);
	if (!b->lost)
		b->result = same_message(a, m->key);
	b->offered = b->result == NULL ? 0 : b->result->number;
	if (m->blocks)
		delta_base_clear(b);
	return b->offered;
}

/* Takes a reference to the cached result if it has this version. */
static bool
find_version(struct delta_base *b, struct apid *a, uint64_t key,
    uint64_t version)
{
	struct shared	*cached = same_message(a, key);

	if (cached == NULL || cached->number != version) {
		shared_drop(cached);
		return false;
	}
	shared_drop(b->result);
	b->result = cached;
	return true;
}

/* Replaces the base with the next version. */
static bool
apply(struct delta_base *b, struct apid *a, const char *method,
    const uint8_t *delta, size_t len)
{
	struct wbuf	 w;

	wb_init(&w, CALL_BODY_MAX);
	same_reserve_message(a, &w, b->result->len + len);
	if (delta_apply(b->result->p, b->result->len, delta, len, &w) == -1) {
		log_warnx("%s: the delta does not apply to the cached "
		    "response; requesting the full response", method);
		wb_free(&w);
		return false;
	}
	shared_drop(b->result);
	b->result = shared_new(&w);
	return true;
}

bool
delta_base_expand(struct delta_base *b, struct apid *a,
    const struct rpc_message *m, const struct calls *calls,
    const uint8_t **body, size_t *len)
{
	uint64_t	 version = calls_number(calls);
	uint64_t	 base = calls_before(calls);
	bool		 ok;

	if (base == 0 && (b->offered == 0 || b->offered != version))
		return true;		/* the body is the full result */
	if (find_version(b, a, m->key, version))
		ok = true;		/* the cache is current already */
	else if (base == 0)
		ok = b->result != NULL;
	else
		ok = (b->result != NULL || find_version(b, a, m->key, base)) &&
		    apply(b, a, m->method, *body, *len);
	if (!ok) {
		b->lost = true;
		return false;
	}
	*body = b->result->p;
	*len = b->result->len;
	return true;
}
