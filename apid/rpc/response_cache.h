/*
 * The response cache, which avoids encoding the same JSON twice.
 *
 * An entry holds a finished HTTP response and the result from catalogd that it
 * was made of.  Every request still makes its call, so the cache never serves
 * stale data.  It only skips the handler's callback when the path, parameters,
 * token and result are all unchanged.
 *
 * delta.h uses the cached results to avoid transferring them again.
 */
#ifndef APID_RPC_RESPONSE_CACHE_H
#define APID_RPC_RESPONSE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/request.h"
#include "apid/rpc/decode.h"
#include "common/base/refbuf.h"

/* Where a result came from. */
struct same_origin {
	const uint8_t	*body;
	struct shared	*message;	/* borrowed; may hold body; or NULL */
	struct shared	*holder;	/* from calls_shared(), or NULL */
	uint64_t	 number;	/* catalogd's version of it, or 0 */
	uint64_t	 question;	/* the key of the call: message.h */
};

/* Returns the state for apid->same. */
struct same *same_new(void);
/* Empties the cache.  A reload requires this, because it may change headers. */
void same_forget(struct apid *);

/* Replies from the cache, or calls fn and caches its reply if that is a 200. */
void same_answer(struct request *, answered_fn *fn, const uint8_t *body,
    size_t len);
/* Would the same result give both requests the same response? */
bool same_asked(const struct request *, const struct request *);

/*
 * Pass true before delivering one result to several coalesced requests, and
 * false afterwards.  They then share one response, whatever its size.
 */
void same_set_coalesced(struct apid *, bool);
bool same_is_coalesced(const struct apid *);
/*
 * Returns a response_source() of the result that is being delivered.  Coalesced
 * requests each get a reference to the same one.
 */
struct response *same_source(struct apid *, const uint8_t *body, size_t len);
/* Describes the result that is about to be delivered.  Pass NULL afterwards. */
void same_set_origin(struct apid *, const struct same_origin *);
/*
 * Returns the cached result of the call with this key, if catalogd gave it a
 * version number, or else NULL.  The caller releases it with shared_drop().
 */
struct shared *same_message(const struct apid *, uint64_t question);

/* Reserves about len bytes in an empty buffer, reusing a freed result. */
void same_reserve_message(struct apid *, struct wbuf *, size_t len);
/* Takes ownership of a response body, to reuse or free its memory. */
void same_take_text(struct apid *, uint8_t *text, size_t cap);

#endif
