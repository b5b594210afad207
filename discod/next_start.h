/*
 * The trial of the next start: would it succeed, and give what is running now?
 *
 * The trial loads the configuration with the code of a real start, and with the
 * options that the service manager would pass today.  Its result is the source
 * of all conditions about edits that are broken, unapplied or overridden.
 */
#ifndef DISCOD_NEXT_START_H
#define DISCOD_NEXT_START_H

#include "discod/parent.h"

/*
 * Call this after the start and after each reload.  requested is true if a user
 * asked for the reload.  error is NULL on success.
 */
void next_start_loaded(struct parent *, bool requested, const char *error);
/*
 * Updates the conditions.  Unless a user is waiting for the result, it looks for
 * new changes only once a minute.
 */
void next_start_check(struct parent *, bool on_request);
/* Returns true if the files now have an edit that a reload has yet to apply. */
bool next_start_has_edit(struct parent *);
/* Returns why a start would fail now, or NULL.  The caller frees it. */
char *next_start_error(const struct parent *);
void next_start_free(struct parent *);

#endif
