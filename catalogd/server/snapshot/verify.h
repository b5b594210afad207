/*
 * Reads a state that came from outside into a store, a little at a time, and
 * says whether a log can go on with it.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_VERIFY_H
#define CATALOGD_SERVER_SNAPSHOT_VERIFY_H

#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/store/store.h"

struct state_check;

/* The store is new.  It and the bytes stay the caller's, and stay there. */
struct state_check *state_check_new(struct store *, uint64_t meta_index,
    const uint8_t *, size_t);
/*
 * 1: to be called again; 0: the state is good, and *index is later than
 * anything in it; -1 and err.
 */
int state_check_some(struct state_check *, uint64_t *index, char *err,
    size_t errlen);
void state_check_free(struct state_check *);

#endif
