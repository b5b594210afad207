/*
 * The file raft/peers.json, which Consul's outage runbook has the operator write.
 * catalogd sees only its own directory, so discod copies the file there.
 */
#ifndef DISCOD_PEERS_JSON_H
#define DISCOD_PEERS_JSON_H

#include "discod/parent.h"

/*
 * Copies the file for catalogd or logs why it is ignored, and renames it.  Call
 * it before catalogd starts.  It exits through start_fail() if a file that it
 * would use cannot be renamed or copied.
 */
void peers_json_offer(struct parent *);

/*
 * Removes the copy and restores the file's name, unless catalogd has used the
 * copy.  Call it when catalogd is ready, or the start has failed.
 */
void peers_json_finish(struct parent *);

#endif
