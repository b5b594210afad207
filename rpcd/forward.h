/*
 * Calls from this node's catalogd to servers: which one to call, when to try
 * again, what the failure is called (rpc.md 6, "Agent retries").
 */
#ifndef RPCD_FORWARD_H
#define RPCD_FORWARD_H

#include "common/base/rng.h"
#include "common/privsep/call.h"
#include "rpcd/pool.h"
#include "rpcd/probes.h"
#include "rpcd/servers.h"
#include "rpcd/silence.h"

struct forward;
struct link_call;
struct serve;

typedef void forward_answer_fn(uint32_t id, enum call_status,
    const char *error, const uint8_t *body, size_t len, void *arg);

struct forward *forward_new(struct ev *, struct pool *, struct servers *,
    forward_answer_fn *, void *arg);
void forward_free(struct forward *);
/* The servers that are chosen for calls are reported to these probes. */
void forward_set_probes(struct forward *, struct probes *);
/* Overdue calls are reported to this observer, which only a client has. */
void forward_set_silence(struct forward *, struct silence *);
/*
 * A call with a payer counts as a blocking query of that address in these
 * budgets, which must outlive the calls.
 */
void forward_set_serve(struct forward *, struct serve *);
void forward_set_hold(struct forward *, uint64_t hold_ms);
/*
 * Until this is NULL, calls wait for as long as they may be tried again, and
 * then fail with the text.
 */
void forward_set_barrier(struct forward *, const char *why);
/*
 * The callback may come before this returns.  False: the id is in use.
 */
bool forward_call(struct forward *, uint32_t id, const struct msg_call *,
    const uint8_t *body, size_t len);
void forward_cancel(struct forward *, uint32_t id);
/*
 * Sends a call on for a follower, to a server of this datacenter.  The callback
 * comes once, and not from within.  It gets the server's own error, "No cluster
 * leader" if the call was not sent, or CALL_LOST if the outcome is unknown.
 * from_server says whether the caller is a server.
 */
struct link_call *forward_relay(struct forward *, const char *method,
    bool from_server, const uint8_t *body, size_t len, call_fn *, void *arg);
void forward_relay_cancel(struct link_call *);
/*
 * Call this after the list of servers has changed.  It moves reads and unsent
 * writes away from servers for which servers_have_better() is true.  No
 * callback runs from within this.
 */
void forward_fail_over(struct forward *);
/* Drops catalogd's calls without their callbacks when catalogd is down. */
void forward_cancel_all(struct forward *);

/*
 * Pure: may a call that failed with this text be repeated?  Any call, if there
 * was no leader to take it; a read also if the stream ended before the answer.
 */
bool forward_retryable(const char *error, bool is_write);
/*
 * Returns the random delay before a retry: up to a sixteenth of the hold time.
 * After a refusal for overload it is at least half of that, and it doubles with
 * each further refusal until it is a quarter to a half of the hold time.
 */
uint64_t forward_delay_ms(uint64_t hold_ms, unsigned nrefusals, struct rng *);

#endif
