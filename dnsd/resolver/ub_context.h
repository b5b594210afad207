/*
 * The set-up of a libunbound context: its caches, retransmission and DNSSEC.
 */
#ifndef DNSD_RESOLVER_UB_CONTEXT_H
#define DNSD_RESOLVER_UB_CONTEXT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/schema/schema.h"

struct ub_ctx;
struct ub_event_base;

struct ub_context_conf {
	/*
	 * The least time before a packet is sent again.  libunbound ignores a
	 * response after that, and has one such value for the whole process.
	 */
	uint64_t		 resend_ms;
	unsigned		 sends;		/* at most, of one query */
	unsigned		 max_ttl_s;	/* in the cache; 0: no limit */
	bool			 dnssec;
	const struct strs	*anchors;	/* empty: the root's keys */
};

/*
 * Returns a context that forwards to the server or, if that is AF_UNSPEC,
 * begins at the root servers.  So many contexts share the memory for caches.
 * Returns NULL after logging an error.  Free it with ub_ctx_delete().
 */
struct ub_ctx *ub_context_new(struct ub_event_base *,
    const struct sockaddr_storage *server, size_t sharing,
    const struct ub_context_conf *);

#endif
