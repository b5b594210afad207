/*
 * Which members say that they have a node id (common/join/node_identity.h): of thousands the
 * right ones are found at once.
 */
#ifndef GOSSIPD_SERF_NODE_IDS_H
#define GOSSIPD_SERF_NODE_IDS_H

#include <stdint.h>

#include "gossipd/swim/ident.h"

struct node_ids {
	struct node_id	*member;	/* by the numbers of their names */
	uint32_t	 nmember;
	uint32_t	*bucket;	/* a member, or IDENT_NONE */
	uint32_t	 nbucket;	/* 0 or a power of two */
	uint32_t	 n;		/* members that have one */
};

/* What this member says now; id.n 0: nothing, or it is forgotten. */
void node_ids_set(struct node_ids *, uint32_t member, struct span id);
/*
 * Members that may have it, from IDENT_NONE on until it is IDENT_NONE again.  Ask
 * them: another id may look the same here.
 */
uint32_t node_ids_next(const struct node_ids *, struct span id, uint32_t member);
void node_ids_clear(struct node_ids *);

#endif
