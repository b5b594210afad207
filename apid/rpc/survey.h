/*
 * Collects the conditions of all servers of this datacenter.
 *
 * The first call goes to any server, whose response also names the others.
 * These are then called at the same time.  A server that does not respond
 * becomes a skipped check.
 */
#ifndef APID_RPC_SURVEY_H
#define APID_RPC_SURVEY_H

#include "apid/http/request.h"
#include "common/types/condition.h"

/* Receives the sorted report, which is valid only during the call. */
typedef void survey_fn(struct request *, const struct condition_report *);

/*
 * Adds the servers' conditions to this node's, which are copied.  The survey
 * counts as the request's one call (call.h).
 */
void survey_servers(struct request *, const struct condition_report *own,
    survey_fn *);

#endif
