/*
 * The handlers of messages, calls and events from the children.
 */
#ifndef DISCOD_DISCOD_IMSG_H
#define DISCOD_DISCOD_IMSG_H

#include "discod/children.h"

extern const struct kid_hooks discod_hooks;

#endif
