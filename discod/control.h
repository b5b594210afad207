/*
 * The agent's side of the control socket (common/privsep/control.h).
 *
 * An agent that is up only examines a request.  If it has to change, it stops
 * its daemons and executes itself again, which works under any service manager.
 * The new process makes the change before it reads its configuration.  If it
 * then fails to start, it takes the change back and executes itself once more.
 */
#ifndef DISCOD_CONTROL_H
#define DISCOD_CONTROL_H

#include "discod/parent.h"

/*
 * Carries out the request of a command that is waiting, if any.  Returns true
 * if the host has new credentials.  It takes over args, the command line with
 * its secrets.  Call it before the configuration is loaded.
 */
bool control_start(struct parent *, int argc, char **args);

/* Adds the requested backup to the configuration that was loaded. */
void control_configure(struct parent *);

/* Makes the change final.  Call it when the agent is up. */
void control_commit(struct parent *);

/* Handles CONTROL_SIGNAL.  Returns how the agent must end for a restart. */
enum control_next { CONTROL_GO_ON, CONTROL_STOP, CONTROL_LEAVE };
enum control_next control_poll(struct parent *);

/* Handles a start that has failed.  It sets p->restart if that is due. */
void control_note_failure(struct parent *);

/* Returns true if control_finish() will try to take a change back. */
bool control_will_undo(const struct parent *);

/*
 * Call it last, when no daemon runs.  After a failed start, it takes the change
 * back and reports p->failure.  If p->restart is set, it does not return.
 */
void control_finish(struct parent *);

#endif
