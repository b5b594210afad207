/*
 * Peers that connect to a daemon, by address: how many connections and open
 * calls each has, and how many lines the log has about it.  Pure; times are
 * monotonic milliseconds.
 */
#ifndef COMMON_NET_CONN_LIMIT_H
#define COMMON_NET_CONN_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

struct peers;
struct peer;

/* window: open calls that all of them may have together. */
struct peers *peers_new(size_t window);
void peers_free(struct peers *);
void peers_set_window(struct peers *, size_t);

/* Counts a connection from the address, until peer_left(). */
struct peer *peer_came(struct peers *, const struct sockaddr_storage *);
void peer_left(struct peers *, struct peer *);
/* The number of connections from the address. */
size_t peers_conns(const struct peers *, const struct sockaddr_storage *);

/*
 * May the peer open another call?  A peer has at most as much of the window as
 * is left free: a half if it is alone, a quarter beside one that has a half,
 * and so on.  True: the call is counted until peer_call_end().
 */
bool peer_call_begin(struct peers *, struct peer *);
void peer_call_end(struct peers *, struct peer *);

/*
 * May a line about the peer be logged?  A few may at once, then one a minute.
 * *hidden is the number of lines that were not logged since the last one.
 */
bool peer_take_line(struct peer *, uint64_t now_ms, uint64_t *hidden);
/* The same for what a peer does again and again: one line a minute at most. */
bool peer_take_refusal(struct peer *, uint64_t now_ms, uint64_t *hidden);

#endif
