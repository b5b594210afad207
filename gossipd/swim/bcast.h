/*
 * The broadcast queues: which messages are to be gossiped, how often each was
 * sent, and which of them fill a packet (gossip.md 9.6).
 */
#ifndef GOSSIPD_SWIM_BCAST_H
#define GOSSIPD_SWIM_BCAST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "gossipd/swim/packet.h"

/* In the order they are drained. */
enum bcast_kind { BC_MEMBER, BC_INTENT, BC_QUERY, BC_EVENT, BC_HINT, BC_MAX };
#define BCAST_NAMELESS	UINT32_MAX
#define PART_COST	2	/* bytes for its length in a compound */
/*
 * Memory that the messages of one kind may take.  Those about members are one
 * for each, and do not count.
 */
#define BCAST_BYTES_MAX	(4u << 20)

struct bcast;
struct bcast *bcast_new(void);
void bcast_free(struct bcast *);

/*
 * Queues a copy of msg (type byte included), which replaces one of the same
 * name and kind.  watched: bcast_watched() counts it until it was sent often
 * enough, replaced or pruned.
 */
void bcast_add(struct bcast *, enum bcast_kind, uint32_t name, bool watched,
    const uint8_t *msg, size_t n);
/* Drops the messages about a member that was forgotten. */
void bcast_forget(struct bcast *, uint32_t name);
/*
 * Adds to c the messages that fit into room bytes, each of which costs
 * PART_COST more.  One that was sent limit times is dropped.
 */
void bcast_take(struct bcast *, unsigned limit, size_t room,
    struct compound *c);
size_t bcast_count(const struct bcast *, enum bcast_kind);
bool bcast_empty(const struct bcast *);
/* Returns true if nothing but hints is queued. */
bool bcast_idle(const struct bcast *);
unsigned bcast_watched(const struct bcast *);
/*
 * Drops those sent most often, until max are left, which take no more than
 * BCAST_BYTES_MAX.
 */
void bcast_prune(struct bcast *, enum bcast_kind, size_t max);

#endif
