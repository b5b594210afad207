/*
 * The rule for gossip between two public addresses, in a pool that
 * config_keep_private() has marked.  The sender must advertise a private
 * address.  This keeps out an agent on the Internet, but not an attacker, who
 * can claim any address.
 */
#ifndef GOSSIPD_OUTSIDERS_H
#define GOSSIPD_OUTSIDERS_H

#include "gossipd/gossipd.h"

/* The reason for the log, and for the sender of a stream. */
#define OUTSIDER_REFUSAL \
	"an agent without ACLs, a gossip key or bind_addr accepts only " \
	"members with private addresses at its public address; use its " \
	"private address"

enum outsider_verdict {
	OUTSIDER_REFUSED,
	OUTSIDER_ACCEPTED,
	/* A server looks at a pool with an empty state before it joins. */
	OUTSIDER_LOOKS
};

/* Returns true if the rule applies to this source. */
bool outsiders_restricted(const struct pool *, const struct gaddr *from);
/* Applies the rule to one message, which begins with its type. */
enum outsider_verdict outsiders_judge(const struct gaddr *from,
    const uint8_t *msg, size_t n);

#endif
