/*
 * The conditions that discod finds by looking: at the configuration, the disk,
 * the address, the certificates and the daemons.
 */
#ifndef DISCOD_SELF_CHECK_H
#define DISCOD_SELF_CHECK_H

#include "discod/parent.h"

/* Call this after the start and after each successful reload. */
void self_check_configuration(struct parent *);
/* Sets the polled conditions.  The watchdog's round calls it. */
void self_check_poll(struct parent *);
/* The same with the checks that are worth their cost only if a user asks. */
void self_check_on_request(struct parent *);
void self_check_free(struct parent *);

#endif
