/*
 * The storing of the configuration's record (discod/config/record.h).  A failure
 * is only a warning, because a full disk must not keep the agent from running.
 */
#ifndef DISCOD_RECORD_STORE_H
#define DISCOD_RECORD_STORE_H

#include "discod/parent.h"

/*
 * Writes the record at once.  Call it when the listeners are open, so that a
 * setting that prevents the start does not outlast the content of its file.
 */
void record_store_start(struct parent *);
/* Queues the record of a new configuration, if it differs from the stored one. */
void record_store_update(struct parent *);
/* Waits for that write. */
void record_store_finish(struct parent *);

#endif
