/*
 * The topology: the address and network coordinate of every node, with which
 * dnsd puts the instances that are nearest to a client first.  Pure.
 */
#ifndef DNSD_TOPOLOGY_H
#define DNSD_TOPOLOGY_H

#include "common/types/msg.h"

struct topology;
/* Copies what it needs from a VIEW_COORDS. */
struct topology *topology_new(const struct msg_view *);
void topology_free(struct topology *);

/*
 * Returns the name of the node with an address of 4 or 16 bytes, or NULL.  Of
 * several nodes, it prefers one with a coordinate.  The name is borrowed.
 */
const char *topology_at(const struct topology *, const uint8_t *ip, size_t len);
/* Returns a node's coordinate, which the topology owns, or NULL. */
const struct coordinate *topology_coordinate(const struct topology *,
    const char *node);

#endif
