/*
 * The file raft/peers.json, which Consul's outage runbook has the operator write.
 * catalogd sees only its own directory, so discod copies the file there.
 */
#ifndef DISCOD_PEERS_JSON_H
#define DISCOD_PEERS_JSON_H

#include "discod/parent.h"

/*
 * Copies the file for catalogd, or logs why it is ignored.  Call it before
 * catalogd starts.  It exits through start_fail() if the copy fails.
 */
void peers_json_offer(struct parent *);

/*
 * Renames the operator's file if catalogd has used the copy, and otherwise
 * removes the copy.  Call it when catalogd is ready, or the start has failed.
 */
void peers_json_finish(struct parent *);

#endif
