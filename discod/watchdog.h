/*
 * The watchdog.  It pings every child's loop, keeps the figures from the
 * replies, and kills a child that hangs, which children.c then restarts.  It
 * also sends the keep-alive messages for systemd's watchdog.
 */
#ifndef DISCOD_WATCHDOG_H
#define DISCOD_WATCHDOG_H

#include "common/types/msg.h"
#include "discod/parent.h"

/* Starts the timers.  Call this after sinks_open(). */
void watchdog_start(struct parent *);
void watchdog_free(struct parent *);

/* Handles a child's PONG. */
void watchdog_pong(struct kid *, const struct imsg *);

/*
 * Adds the figures of a child, or of discod itself, to its status.  It replaces
 * the state "running" if the child does not respond.
 */
void watchdog_describe(struct kid *, struct daemon_status *);

/*
 * Sets the conditions that follow from the figures.  With thorough, it also
 * samples the children that have responded to their last ping.
 */
void watchdog_check(struct parent *, bool thorough);

#endif
