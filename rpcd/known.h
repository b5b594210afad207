/*
 * Addresses of the cluster's servers.  Where no certificate tells who connects,
 * the address does.  Pure: fed with members as gossipd tells them, and with the
 * servers that the replicated log names, which gossip may not know yet: after a
 * restart of all servers the log is there before the first member.
 */
#ifndef RPCD_KNOWN_H
#define RPCD_KNOWN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/types/msg.h"

struct known;

struct known *known_new(const char *datacenter);
void known_free(struct known *);

/* gossipd tells the whole list between these: who is not in it is gone. */
void known_begin(struct known *);
void known_end(struct known *);
/* Any member, of either pool; what is no server is passed over. */
void known_member(struct known *, const struct member *);
/*
 * catalogd has asked for a connection of raft to that address, so the log names
 * a server there.  It counts for KNOWN_DIALLED_MS.
 */
#define KNOWN_DIALLED_MS 600000
void known_dialled(struct known *, const struct sockaddr_storage *,
    uint64_t now_ms);

/* Is there a server at that address?  own: of this datacenter. */
bool known_at(const struct known *, const struct sockaddr_storage *, bool own,
    uint64_t now_ms);
/* The datacenter of the i-th server that gossip told; NULL: there are fewer. */
const char *known_datacenter(const struct known *, size_t i);

#endif
