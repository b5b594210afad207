/*
 * discod -prepare-upgrade: runs catalogd alone, beside the agent of an older
 * version.  catalogd/upgrade.h describes what it does.
 */
#ifndef DISCOD_UPGRADE_H
#define DISCOD_UPGRADE_H

#include "discod/parent.h"

/* Prints the result, and returns the exit status. */
int upgrade_prepare(struct parent *);

#endif
