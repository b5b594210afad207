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

#include "catalogd/views/overlay.h"
#include "common/schema/rpc.h"

struct health;
/* Of other datacenters gossip knows nothing: theirs is answered as it was. */
struct health *health_new(const char *datacenter);
void health_free(struct health *);

/* May the answer to this request be an old one? */
bool health_takes_old(const struct service_request *);
/* Writes the request so that it waits neither for news nor for a leader. */
void health_at_once(const struct service_request *, struct wbuf *);

/* What this agent knows of the service. */
struct health_known {
	struct overlay		 overlay;
	const struct msg_view	*view;	/* DNS has it, for a question that was
					   never asked; or NULL */
	uint64_t		 now;
};
/* A server has answered. */
void health_keep(struct health *, const struct service_request *,
    const struct health_known *, const uint8_t *body, size_t len);

enum health_found {
	HEALTH_NONE,		/* there is none, or it is older than max_ms */
	HEALTH_SAME,		/* agents know no better */
	HEALTH_CORRECTED
};
/* Writes the last answer. */
enum health_found health_last(struct health *, const struct service_request *,
    const struct health_known *, uint64_t max_ms, struct wbuf *out);
/* Was one given without a leader so lately that servers may be behind it? */
bool health_recovering(const struct health *, uint64_t now);

#endif
