/*
 * The last answers to health/service, for when no server gives another.  Pure.
 *
 * Kept is what clients asked for with ?stale, ?cached or ?or-stale, for each
 * question and token.  Without a server, or a leader, it is answered again,
 * corrected by what agents know, as views are (overlay.h).
 *
 * Who waits for another index has to hear of each correction, and a server that
 * is back has to answer him at once.  So what is corrected has an index of its
 * own: a low one, and another each time it changes.
 */
#ifndef CATALOGD_HEALTH_H
#define CATALOGD_HEALTH_H

#include "catalogd/agent/mirror/list.h"
#include "catalogd/agent/views/overlay.h"
#include "common/acl/acl.h"
#include "common/types/rpc.h"

struct health;
/* Of other datacenters gossip knows nothing: theirs is answered as it was. */
struct health *health_new(const char *datacenter);
void health_free(struct health *);

/* May the answer to this request be an old one? */
bool health_takes_old(const struct service_request *);
/* Writes the request so that it waits neither for news nor for a leader. */
void health_at_once(const struct service_request *, struct wbuf *);
/* Writes the request so that it waits for at most QUERY_RESYNC_NS. */
void health_wait_briefly(const struct service_request *, struct wbuf *);

/* The list that DNS follows, which may be newer than a saved response. */
struct health_list {
	uint64_t			 index;	/* 0: there is no list */
	uint64_t			 at_ms;	/* its last confirmation */
	int64_t				 lag_ns; /* LastContact at that time */
	const struct acl		*acl;	/* of DNS; NULL allows all */
	const struct list_reader	*reader;
	/* NULL if the rows must not be used. */
	void	(*each_row)(const struct list_reader *, list_row_fn *, void *);
};

/* What this agent knows of the service. */
struct health_known {
	struct overlay		 overlay;
	const struct msg_view	*view;	/* DNS has it, for a question that was
					   never asked; or NULL */
	struct health_list	 list;
	uint64_t		 now;
	/*
	 * The token's current permissions, borrowed; NULL allows everything.  A
	 * cached answer is used only if they are confirmed and allow all of it.
	 */
	const struct acl	*acl;
	bool			 unconfirmed;
};
/* A server has answered. */
void health_keep(struct health *, const struct service_request *,
    const struct health_known *, const uint8_t *body, size_t len);

enum health_found {
	HEALTH_NONE,		/* there is none, or it is older than max_ms */
	HEALTH_DENIED,		/* the token was deleted or has expired */
	HEALTH_SAME,		/* agents know no better */
	HEALTH_CORRECTED
};
/* Writes the last answer, unless it is older than the request allows. */
enum health_found health_last(struct health *, const struct service_request *,
    const struct health_known *, uint64_t max_ms, struct wbuf *out);
/* Drops the answers for the token and the datacenter of this request. */
void health_forget(struct health *, const struct service_request *);
/* Drops the answers older than max_ms, and those of tokens that keep() rejects. */
typedef bool health_token_fn(const char *token, void *arg);
void health_prune(struct health *, uint64_t now, uint64_t max_ms,
    health_token_fn *keep, void *arg);
/* Was one given without a leader so lately that servers may be behind it? */
bool health_recovering(const struct health *, uint64_t now);
/*
 * Returns true if the request's index is of a recent response that was made from
 * the list of DNS.  A server can have other rows at that index, because DNS has
 * another token, and this agent may have used outdated permissions.
 */
bool health_doubts_index(struct health *, const struct service_request *,
    uint64_t now);

#endif
