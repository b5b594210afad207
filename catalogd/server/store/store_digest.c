/*
 * Hashes of the records of a snapshot.  See store_digest.h.
 *
 * An empty value has the hash 0.  The hash of a map or of a section is the sum
 * over its members, so their order does not matter.
 */
#include "catalogd/server/store/store_digest.h"

#include <string.h>

#include "catalogd/server/store/store_snapshot.h"
#include "common/base/digest.h"
#include "common/base/mix.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

struct hasher {
	uint64_t	salt;
	uint64_t	sum[STORE_SECTIONS];
	bool		skip_indexes;
};

static uint64_t hash_value(const struct hasher *, struct rbuf *, unsigned);

static uint64_t
hash_map(const struct hasher *h, struct rbuf *r, unsigned depth)
{
	uint64_t	 sum = 0, value;
	const uint8_t	*key;
	size_t		 len;

	for (size_t n = mp_get_map(r); n > 0 && rb_ok(r); n--) {
		if (mp_peek(r) == MP_RAW)
			key = mp_get_raw(r, &len);
		else {
			key = r->p;
			mp_skip(r);
			len = (size_t)(r->p - key);
		}
		if ((value = hash_value(h, r, depth)) == 0)
			continue;
		if (!h->skip_indexes || (!mp_raw_is(key, len, "CreateIndex") &&
		    !mp_raw_is(key, len, "ModifyIndex")))
			sum += mix_bits(hash_bytes(key, len,
			    mix_bits(value ^ h->salt)));
	}
	return sum;
}

static uint64_t
hash_value(const struct hasher *h, struct rbuf *r, unsigned depth)
{
	const uint8_t	*p = r->p;
	uint64_t	 hash = 0;
	size_t		 n;

	switch (depth < MP_DEPTH_MAX ? mp_peek(r) : MP_EXT) {
	case MP_NIL:
		mp_skip(r);
		return 0;
	case MP_BOOL:
		return mp_get_bool(r);
	case MP_INT:
		return (uint64_t)mp_get_int(r);
	case MP_UINT:
		return mp_get_uint(r);
	case MP_RAW:
		p = mp_get_raw(r, &n);
		return n > 0 ? hash_bytes(p, n, h->salt) : 0;
	case MP_ARRAY:
		for (n = mp_get_array(r); n > 0 && rb_ok(r); n--)
			hash = mix_bits(hash + n) ^ hash_value(h, r, depth + 1);
		return hash;
	case MP_MAP:
		return hash_map(h, r, depth + 1);
	default:
		mp_skip(r);
		return hash_bytes(p, (size_t)(r->p - p), h->salt);
	}
}

static enum store_section
section_of(uint8_t type)
{
	switch (type) {
	case REC_KEY:
	case REC_TOMBSTONE:
		return SECTION_KEYS;
	case REC_REGISTER:
	case REC_COORDINATES:
		return SECTION_CATALOG;
	case REC_TOKEN:
	case REC_POLICY:
	case REC_ROLE:
	case REC_BINDING_RULE:
	case REC_AUTH_METHOD:
		return SECTION_ACL;
	default:
		return SECTION_OTHER;
	}
}

static void
hash_records(const uint8_t *p, size_t len, void *arg)
{
	struct hasher	*h = arg;
	struct rbuf	 r;
	uint8_t		 type;

	for (rb_init(&r, p, len); r.n > 0;) {
		type = rb_u8(&r);
		h->skip_indexes = type == REC_REGISTER;
		h->sum[section_of(type)] +=
		    mix_bits(hash_value(h, &r, 0) + type);
	}
}

struct store_digest
store_digest(const struct store *s, uint64_t salt)
{
	struct hasher		h = { .salt = salt };
	struct store_digest	d;
	struct wbuf		w;
	uint8_t			sha[DIGEST_SHA256_LEN];

	snap_each_piece(s, hash_records, &h);
	wb_init(&w, 0);
	for (size_t i = 0; i < STORE_SECTIONS; i++) {
		wb_reset(&w);
		wb_u64(&w, salt);
		wb_u64(&w, i);
		wb_u64(&w, h.sum[i]);
		digest_sha256(w.p, w.len, sha);
		memcpy(d.hash[i], sha, sizeof(d.hash[i]));
	}
	wb_free(&w);
	return d;
}

const char *
store_section_name(enum store_section section)
{
	static const char *const names[STORE_SECTIONS] = {
		[SECTION_KEYS] = "keys",
		[SECTION_CATALOG] = "the catalog",
		[SECTION_ACL] = "ACLs",
		[SECTION_OTHER] = "sessions or configuration"
	};

	return names[section];
}
