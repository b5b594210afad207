/*
 * The state of the response cache.  Private to response_cache.c and
 * response_rows.c.
 */
#ifndef APID_RPC_RESPONSE_CACHE_INT_H
#define APID_RPC_RESPONSE_CACHE_INT_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "apid/rpc/response_cache.h"
#include "common/base/bufcache.h"

#define SAME_SLOTS 256		/* the maximum number of entries */

/* A cache entry. */
struct given {
	RB_ENTRY(given)		 by_hash;
	TAILQ_ENTRY(given)	 by_use;
	uint64_t		 hash;		/* of question and asker */
	answered_fn		*fn;
	struct asker		 asker;
	struct wbuf		 question;	/* path, parameters, headers */
	struct shared		*message;	/* catalogd's result */
	uint64_t		 asked;		/* index key for `numbered` */
	struct response		*answer;
	struct list_rows	 rows;
	struct wbuf		 plain;		/* a list's body before gzip */
	uint64_t		 used_ms;
};

struct same {
	RB_HEAD(given_tree, given) by_hash;
	TAILQ_HEAD(, given)	 by_use;	/* least recently used first */
	size_t			 n, bytes;
	struct ev_timer		*forget;	/* expires entries; or NULL */
	struct spare		 message, text;	/* freed buffers, for reuse */
	/* Entries whose result has a version number, by the call's key. */
	struct given		*numbered[SAME_SLOTS];

	/* The delivery that is in progress. */
	struct wbuf		 asked;		/* the request's question */
	struct same_origin	 said;
	bool			 crowd;		/* requests were coalesced */
	const uint8_t		*body;		/* their result ... */
	struct given		*given;		/* ... and its entry */
	struct response		*source;	/* ... or its copy, if long */
};

#endif
