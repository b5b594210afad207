/*
 * The watches of the configuration: a process of discoctl for each, which
 * follows the API and runs the handler.
 */
#ifndef EXECD_WATCHES_H
#define EXECD_WATCHES_H

#include "common/net/ev.h"
#include "common/types/conf.h"
#include "execd/run.h"

struct watches;

/* runs reaps all processes of execd, and tells of those of watches. */
struct watches *watches_new(struct ev *, struct runs *, bool own_user);
/* Kills what runs. */
void watches_free(struct watches *);
/*
 * Starts the watches that are new in the configuration, and ends those that are
 * gone from it; the others run on.
 */
void watches_set(struct watches *, const struct conf_exec *);

#endif
