/*
 * Two connections made one: what comes on either goes out on the other.
 */
#ifndef COMMON_NET_RELAY_H
#define COMMON_NET_RELAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/net/stream.h"

struct relays;
struct relay;

/*
 * One on which nothing moves for still_ms is closed.  owned: the local ends are
 * processes of ours, which have deadlines of their own, so the time counts only
 * from a local end's end on.
 */
struct relays *relays_new(struct ev *, uint64_t still_ms, bool owned);
/*
 * Keeps the turns of the event loop short.  A side pauses after each burst of
 * data, and only one such side resumes in each turn, in the order of arrival.
 */
void relays_pace(struct relays *);
void relays_free(struct relays *);	/* closes all; NULL is fine */
/*
 * Takes both; whoever owned them hears no more of them.  What is queued for
 * one goes out before what the other brings.  The relay frees itself when both
 * have ended.
 */
struct relay *relay_join(struct relays *, struct stream *net,
    struct stream *local);
/* Called once, when the relay has ended by itself. */
typedef void relay_fn(void *arg);
void relay_on_end(struct relay *, relay_fn *, void *arg);
/*
 * Called once, with the argument of relay_on_end(), when the network side first
 * sends data or EOF.  If it fails before that, error is the reason and otherwise
 * NULL.  The function must not free the relay.
 */
typedef void relay_response_fn(const char *error, void *arg);
void relay_on_response(struct relay *, relay_response_fn *);
/*
 * Passes failures on as TCP would.  The other side receives what was sent
 * before, such as the response of a server that has not read the whole
 * request, and then a reset.  Both sides are also reset if the relay is freed
 * early or the process dies, so only an orderly end looks like one.
 */
void relay_pass_errors(struct relay *);
/* Adds the bytes from each side to a counter, which must outlive the relay. */
void relay_count(struct relay *, uint64_t *from_net, uint64_t *from_local);
/* Lowers the number of bytes that wait for a side before its source pauses. */
void relay_limit(struct relay *, size_t);
void relay_free(struct relay *);	/* closes both, no callback */
size_t relays_count(const struct relays *);
struct ev *relays_ev(const struct relays *);

#endif
