/*
 * The wait time of a blocking query that is sent again.  See query_wait.h.
 */
#include <string.h>

#include "common/base/buf.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "common/query/query_wait.h"
#include "common/types/conf.h"
#include "common/types/rpc.h"

#define BLOCK_DEFAULT_NS (300 * NS_PER_S)
#define BLOCK_MAX_NS (600 * NS_PER_S)
#define JITTER_FRACTION 16

#define WAIT_KEY "MaxQueryTime"
#define INDEX_KEY "MinQueryIndex"
#define STALE_KEY "AllowStale"

uint64_t
query_wait_ms(int64_t wait_ns, const struct conf_catalog *conf, struct rng *rng)
{
	int64_t		usual = conf->default_query_time;
	int64_t		most = conf->max_query_time;
	uint64_t	ms;

	if (usual <= 0)
		usual = BLOCK_DEFAULT_NS;
	if (most <= 0)
		most = BLOCK_MAX_NS;
	if (wait_ns <= 0)
		wait_ns = usual;
	ms = (uint64_t)((wait_ns < most ? wait_ns : most) / NS_PER_MS);
	return ms + rng_below(rng, (uint32_t)(ms / JITTER_FRACTION) + 1);
}

int64_t
query_wait_within_ns(uint64_t ms)
{
	return (int64_t)(ms - ms / (JITTER_FRACTION + 1)) * NS_PER_MS;
}

int64_t
query_wait_left_ns(int64_t wait_ns, uint64_t elapsed_ms)
{
	if (wait_ns <= NS_PER_MS)
		return wait_ns;
	if (elapsed_ms >= (uint64_t)(wait_ns / NS_PER_MS))
		return NS_PER_MS;
	return wait_ns - (int64_t)elapsed_ms * NS_PER_MS;
}

/* Reads a key of a map.  Returns true if it is that name. */
static bool
take_key(struct rbuf *r, const char *name)
{
	size_t		 len;
	const uint8_t	*key = mp_get_raw(r, &len);

	return key != NULL && len == strlen(name) &&
	    memcmp(key, name, len) == 0;
}

/* Moves the cursor to a field's value.  Returns false if there is none. */
static bool
find_field(struct rbuf *r, const char *name)
{
	size_t	n;

	for (n = mp_get_map(r); n > 0 && rb_ok(r); n--) {
		if (take_key(r, name))
			return true;
		mp_skip(r);
	}
	return false;
}

bool
query_is_blocking(const uint8_t *request, size_t len)
{
	struct rbuf	r;
	size_t		n;

	rb_init(&r, request, len);
	for (n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		if (!take_key(&r, INDEX_KEY))
			mp_skip(&r);
		else if (mp_get_uint(&r) > 0)
			return true;
	}
	return false;
}

bool
query_has_history(const uint8_t *request, size_t len)
{
	struct rbuf	r;

	rb_init(&r, request, len);
	return find_field(&r, HISTORY_ID_KEY) && mp_get_uint(&r) > 0;
}

static void
rewrite_wait(uint8_t *request, size_t *len, uint64_t elapsed_ms, int64_t max_ns)
{
	struct rbuf	r;
	struct wbuf	w;
	int64_t		wait_ns;
	size_t		at;

	rb_init(&r, request, *len);
	if (!find_field(&r, WAIT_KEY))
		return;
	at = *len - r.n;
	wb_init(&w, 0);
	wait_ns = query_wait_left_ns(mp_get_int(&r), elapsed_ms);
	mp_int(&w, wait_ns < max_ns ? wait_ns : max_ns);
	if (rb_ok(&r) && w.len <= *len - r.n - at) {
		memmove(request + at + w.len, r.p, r.n);
		memcpy(request + at, w.p, w.len);
		*len = at + w.len + r.n;
	}
	wb_free(&w);
}

void
query_wait_shorten(uint8_t *request, size_t *len, uint64_t elapsed_ms)
{
	rewrite_wait(request, len, elapsed_ms, INT64_MAX);
}

void
query_wait_limit(uint8_t *request, size_t *len, int64_t max_ns)
{
	rewrite_wait(request, len, 0, max_ns);
}

bool
query_went_back(const uint8_t *request, size_t len, const uint8_t *response,
    size_t response_len)
{
	struct rbuf	r;
	uint64_t	seen;

	rb_init(&r, request, len);
	if (!find_field(&r, STALE_KEY) || !mp_get_bool(&r))
		return false;
	rb_init(&r, request, len);
	if (!find_field(&r, INDEX_KEY) || (seen = mp_get_uint(&r)) == 0)
		return false;
	rb_init(&r, response, response_len);
	return find_field(&r, "Index") && mp_get_uint(&r) < seen && rb_ok(&r);
}

static int64_t
duration_field(const uint8_t *map, size_t len, const char *name)
{
	struct rbuf	r;

	rb_init(&r, map, len);
	return find_field(&r, name) ? mp_get_int(&r) : 0;
}

int64_t
query_max_stale_ns(const uint8_t *request, size_t len)
{
	struct rbuf	r;
	int64_t		ns = duration_field(request, len, "MaxStaleDuration");

	rb_init(&r, request, len);
	return ns > 0 && find_field(&r, STALE_KEY) && mp_get_bool(&r) ? ns : 0;
}

int64_t
query_last_contact_ns(const uint8_t *response, size_t len)
{
	return duration_field(response, len, "LastContact");
}

/* Sets a boolean to false or an integer to zero, and keeps its length. */
static void
zero_field(uint8_t *request, size_t len, const char *name, uint8_t one_byte)
{
	struct rbuf	r;
	size_t		at, size;

	rb_init(&r, request, len);
	if (!find_field(&r, name))
		return;
	at = len - r.n;
	mp_skip(&r);
	if (!rb_ok(&r))
		return;
	if ((size = len - r.n - at) == 1)
		request[at] = one_byte;
	else
		memset(request + at + 1, 0, size - 1);
}

void
query_ask_leader(uint8_t *request, size_t len)
{
	zero_field(request, len, STALE_KEY, 0xc2);
	zero_field(request, len, INDEX_KEY, 0);
}
