/*
 * The record of why "consul agent" last failed to start.  discod writes it, and
 * doctor reads it.  Such an agent logs to its standard output, and it may fail
 * before it knows its data directory.  So each user has a private file in a
 * directory that all users share.
 */
#ifndef COMMON_PRIVSEP_FAILED_START_H
#define COMMON_PRIVSEP_FAILED_START_H

#include <sys/stat.h>

/* Replaces this user's record, or removes it if reason is NULL. */
void failed_start_write(const char *reason);

/*
 * Returns the newest reason that the caller may read, which it frees, or NULL.
 * Any user can write a record, so show the owner from *st with it.
 */
char *failed_start_read(struct stat *st);

#endif
