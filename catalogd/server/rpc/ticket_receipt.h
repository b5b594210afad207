/*
 * Receipts: which ticket each node last used, and with which claim
 * (common/pki/enrollment.h).  A host whose join failed after the leader had
 * counted it sends the same claim again, and is not counted twice.
 *
 * Tickets and claims are given by their hashes.
 */
#ifndef CATALOGD_SERVER_RPC_TICKET_RECEIPT_H
#define CATALOGD_SERVER_RPC_TICKET_RECEIPT_H

#include <stdbool.h>

struct security_change;
struct store;
struct ticket_use;

/* Returns true if the request repeats the last join of its node. */
bool receipt_matches(const struct store *, const struct ticket_use *);

/*
 * Adds the request's receipt to a change.  It also removes a few receipts whose
 * tickets are gone, so that their number does not grow without limit.
 */
void receipt_add(const struct store *, const struct ticket_use *,
    struct security_change *);

#endif
