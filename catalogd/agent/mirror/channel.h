/*
 * A client's one gRPC connection, which carries all of its subscriptions.  It
 * is opened for the first one, and closed some time after the last.
 */
#ifndef CATALOGD_MIRROR_CHANNEL_H
#define CATALOGD_MIRROR_CHANNEL_H

#include "common/net/ev.h"
#include "common/subscribe/subscribe.h"

struct channel;
struct channel_call;

/*
 * Asks for a connection to a server, after its type byte.  The result is passed
 * to channel_dialed() later.  Returns false if it cannot ask.
 */
typedef bool channel_dial_fn(uint32_t id, void *arg);

/* These never run from within channel_subscribe() or channel_cancel(). */
struct channel_call_ops {
	/* One message, without its prefix.  It may cancel the call. */
	void	(*message)(const uint8_t *, size_t, void *arg);
	/* The call has ended, and its handle is invalid. */
	void	(*end)(enum grpc_status, const char *why, void *arg);
	/* Optional.  The server has no leader, but the call continues. */
	void	(*leaderless)(void *arg);
};

/* IDs of dials are below this. */
#define CHANNEL_DIAL_END 0x40000000u

struct channel *channel_new(struct ev *, channel_dial_fn *, void *arg,
    uint64_t seed);
/* All calls must have been cancelled.  NULL is fine. */
void channel_free(struct channel *);
/* Takes over the descriptor, which is -1 if the dial has failed. */
void channel_dialed(struct channel *, uint32_t id, int fd, const char *why);
/* Reports that a dial in progress will get no result. */
void channel_dial_lost(struct channel *);
/* Returns known_leader and last_contact, as the server has reported them. */
struct query_meta channel_freshness(const struct channel *);

/* The request is copied, and the ops are borrowed. */
struct channel_call *channel_subscribe(struct channel *,
    const struct subscribe_request *, const struct channel_call_ops *,
    void *arg);
/* Ends a call without a callback. */
void channel_cancel(struct channel_call *);

#endif
