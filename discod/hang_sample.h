/*
 * Samples of a child process for the watchdog, read from /proc.
 */
#ifndef DISCOD_HANG_SAMPLE_H
#define DISCOD_HANG_SAMPLE_H

#include <sys/types.h>

#include "discod/hang.h"

/* Describes the main thread, which runs the loop.  starting is left false. */
struct hang_sample hang_sample(pid_t);

#endif
