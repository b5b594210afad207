/*
 * The mark in a node's gossip tag that its files have an edit which is not in
 * effect.  It exists only in the security phase "tokens", where the operator
 * adds the tokens that the next phase requires.  "discoctl secure" stops for it.
 */
#ifndef DISCOD_PHASE_RELOAD_H
#define DISCOD_PHASE_RELOAD_H

#include <stdbool.h>

struct config;
struct parent;

/*
 * Call this with each configuration before it takes effect.  It adds the mark to
 * its tag if that is due.  reloaded is true if the files have just been read.
 */
void phase_reload_prepare(struct parent *, struct config *, bool reloaded);
void phase_reload_free(struct parent *);

#endif
