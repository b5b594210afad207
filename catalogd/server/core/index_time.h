/*
 * The age of a Raft index.  Keys and sessions have no timestamps, so each server
 * samples the times at which it applies entries.
 */
#ifndef CATALOGD_SERVER_CORE_INDEX_TIME_H
#define CATALOGD_SERVER_CORE_INDEX_TIME_H

#include <stdint.h>

struct server;

/* Call this for each entry that the store has applied. */
void index_time_applied(struct server *, uint64_t index);
/* Returns a lower bound for the seconds since that index was committed. */
uint64_t index_time_age(const struct server *, uint64_t index);
void index_time_free(struct server *);

#endif
