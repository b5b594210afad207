/*
 * discod -save: a snapshot from the data directory of a stopped server.
 */
#ifndef DISCOD_SAVE_H
#define DISCOD_SAVE_H

#include "discod/parent.h"

/* Writes the snapshot, prints the result, and returns the exit status. */
int save_state(struct parent *);

#endif
