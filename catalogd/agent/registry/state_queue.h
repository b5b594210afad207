/*
 * The queue of check states that wait for the disk.  No request waits for a
 * state, so a token can cause them faster than the disk takes them.  The queue
 * holds only the newest state of each check, and passes a few at a time to the
 * writer, whose own queue therefore keeps room.  The owners take turns.
 */
#ifndef CATALOGD_AGENT_STATE_QUEUE_H
#define CATALOGD_AGENT_STATE_QUEUE_H

#include "catalogd/agent/registry/agent_persist.h"
#include "common/net/writer.h"

struct state_queue;

/* done is called with the result of each write. */
struct state_queue *state_queue_new(struct writer *, writer_done_fn *done,
    void *arg);
/* Call writer_wait() first, which also empties this queue.  Accepts NULL. */
void state_queue_free(struct state_queue *);
/* Copies the state, and replaces one that waits for the same path. */
void state_queue_put(struct state_queue *, const char *owner, const char *path,
    const struct persisted_state *);
/* Discards a state that has not been passed to the writer. */
void state_queue_cancel(struct state_queue *, const char *path);

#endif
