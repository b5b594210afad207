/*
 * Peers that connect to a daemon, by address: how many connections each has,
 * and how many lines the log has about it.  Pure; times are monotonic
 * milliseconds.
 */
#ifndef COMMON_NET_CONN_LIMIT_H
#define COMMON_NET_CONN_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

struct peers;
struct peer;

/* data_size: bytes that each peer has for the caller; see peer_data(). */
struct peers *peers_new(size_t data_size);
void peers_free(struct peers *);

/* Counts a connection from the address, until peer_left(). */
struct peer *peer_came(struct peers *, const struct sockaddr_storage *);
void peer_left(struct peers *, struct peer *);
/* The number of connections from the address. */
size_t peers_conns(const struct peers *, const struct sockaddr_storage *);
size_t peer_conns(const struct peer *);

/* Returns a number above 0 that no other peer has or had. */
uint64_t peer_id(const struct peer *);
/* Returns the caller's storage in the peer.  It is zeroed in a new peer. */
void *peer_data(struct peer *);

/*
 * May a line about the peer be logged?  A few may at once, then one a minute.
 * *hidden is the number of lines that were not logged since the last one.
 */
bool peer_take_line(struct peer *, uint64_t now_ms, uint64_t *hidden);
/* The same for what a peer does again and again: one line a minute at most. */
bool peer_take_refusal(struct peer *, uint64_t now_ms, uint64_t *hidden);

#endif
