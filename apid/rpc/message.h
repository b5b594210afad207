/*
 * The encoded request of a call to another daemon.
 *
 * coalesce.c compares these, and retry.c sends one as often as necessary.
 */
#ifndef APID_RPC_MESSAGE_H
#define APID_RPC_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "apid/http/caller.h"
#include "common/base/buf.h"
#include "common/privsep/proc.h"
#include "common/schema/schema.h"

struct rpc_message {
	struct asker	 asker;
	enum proc	 peer;
	const char	*method;	/* static */
	struct schema	*schema;	/* static */
	struct wbuf	 body;
	bool		 is_query;	/* it has Consul's query options */
	bool		 blocks;	/* a query with an index */
	/*
	 * For a query, a hash of the method and the body; otherwise 0.  The
	 * index and wait time of a blocking query are not part of it.
	 */
	uint64_t	 key;
};

/* Copies the asker and encodes obj. */
void rpc_message_init(struct rpc_message *, const struct asker *,
    enum proc peer, const char *method, struct schema *, const void *obj);
void rpc_message_clear(struct rpc_message *);
/* Do both have the same method, body and credentials? */
bool rpc_message_equal(const struct rpc_message *, const struct rpc_message *);

#endif
