/*
 * Reads the folder that "apply" is given.
 */
#ifndef DISCOCTL_APPLY_FOLDER_H
#define DISCOCTL_APPLY_FOLDER_H

#include "discoctl/apply/plan.h"

/*
 * Fills in each section's wanted items and skipped files.  Returns false after
 * printing an error for every file that is invalid.
 */
bool folder_read(struct plan *);
/* Adds a path of -prune.  Returns false after printing why it is refused. */
bool folder_prune(struct plan *, const char *path);

#endif
