/*
 * The data directory of a Consul server that is to begin with a given state.
 */
#ifndef DISCOCTL_CMD_SNAPSHOT_CONSUL_H
#define DISCOCTL_CMD_SNAPSHOT_CONSUL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/snapshot/archive.h"

/*
 * Makes DIR/raft from a backup: its description and state.  address: "ip:port"
 * of the server, or NULL: as the description has it, by DIR/node-id.  follow: it
 * is to join another that leads, not to lead itself.  0, or -1: nothing has
 * changed, and why was said.
 */
int consul_dir_make(const char *dir, const struct archive_meta *,
    const char *address, bool follow, const uint8_t *state, size_t len);

#endif
