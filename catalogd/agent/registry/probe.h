/*
 * Starts and stops the runs of checks, which are checkd's unless they are
 * aliases.
 */
#ifndef CATALOGD_AGENT_PROBE_H
#define CATALOGD_AGENT_PROBE_H

#include "catalogd/agent/registry/agent.h"

void agent_probe_start(struct agent *, struct local_check *);
/* Sends a check to checkd.  If it has changed, this also updates its ports. */
void agent_probe_send(struct agent *, const struct local_check *, bool changed);
/*
 * Stops the runs of a check, but not its deadlines.  With keep_port, its use of
 * a port stays until agent_probe_start() replaces it.
 */
void agent_probe_pause(struct agent *, struct local_check *, bool keep_port);
void agent_probe_stop(struct agent *, struct local_check *, bool keep_port);
/* Calls the function for each check that checkd must run. */
void agent_each_probe(struct agent *, void (*)(const struct msg_check *,
    void *arg), void *arg);

#endif
