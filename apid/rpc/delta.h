/*
 * Delta decoding of catalogd's results.
 *
 * catalogd gives large results a version number.  A call names the version
 * that is in the response cache.  catalogd then sends the full result, nothing
 * if that version is current, or a delta against it (common/base/delta.h).
 */
#ifndef APID_RPC_DELTA_H
#define APID_RPC_DELTA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/context.h"
#include "apid/rpc/message.h"
#include "common/base/refbuf.h"
#include "common/privsep/call.h"

/* The delta state of one call.  Zero it before use. */
struct delta_base {
	struct shared	*result;	/* a reference, or NULL */
	uint64_t	 offered;	/* the version named in the call */
	bool		 lost;		/* offer no version any more */
};

/*
 * Returns the version number to send with the call, or 0.  A blocking query
 * holds no reference while it waits, so that the cache can evict the result.
 */
uint64_t delta_base_offer(struct delta_base *, struct apid *,
    const struct rpc_message *);
/*
 * Replaces *body and *len with the full result, which is valid until
 * delta_base_clear().  Call it only from the callback of a call on `calls`.
 * Returns false if the base was evicted or the delta is invalid.  The caller
 * must then send the call again.
 */
bool delta_base_expand(struct delta_base *, struct apid *,
    const struct rpc_message *, const struct calls *calls, const uint8_t **body,
    size_t *len);
void delta_base_clear(struct delta_base *);

#endif
