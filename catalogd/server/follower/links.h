/*
 * A follower's Raft connections to and from Consul's servers.  rpcd accepts and
 * dials them, and has checked that an accepted one comes from a server.
 */
#ifndef CATALOGD_FOLLOWER_LINKS_H
#define CATALOGD_FOLLOWER_LINKS_H

#include "catalogd/server/follower/wire.h"
#include "common/net/ev.h"

/* This bit is set in the ID of each dial. */
#define LINKS_DIAL	0x40000000u

struct links;

/* What is to happen with a request. */
enum link_verdict {
	LINK_LATER,	/* Offer it again after links_resume(). */
	LINK_RESPOND,
	LINK_HOLD,	/* Send the response at links_resume(). */
	LINK_RELAY,	/* links_end_relay() gives the response. */
	LINK_CLOSE
};

struct links_ops {
	enum link_verdict (*request)(const struct consul_request *,
	    struct consul_response *, void *arg);
	/*
	 * Takes the response to a call of that type and term, or NULL if it has
	 * failed.  False has a response offered again after links_resume().
	 */
	bool	(*response)(const char *address, enum consul_rpc, uint64_t term,
		    const struct consul_response *, void *arg);
	/* Asks for a connection, which comes in links_dialed(). */
	void	(*dial)(uint32_t id, const char *address, void *arg);
	void	*arg;
};

struct links *links_new(struct ev *, const struct links_ops *);
void links_free(struct links *);

/* These take the descriptor.  A failed dial has -1, and ID 0 is every dial. */
void links_accept(struct links *, int fd, const char *from);
void links_dialed(struct links *, uint32_t id, int fd);

/* Sends a request.  The callback `response` runs once, and never from within. */
void links_call(struct links *, const char *address,
    const struct consul_request *);
void links_resume(struct links *);
/* Responds to the TimeoutNow requests that wait. */
void links_end_relay(struct links *, bool ok);

#endif
