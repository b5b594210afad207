/*
 * Spelling suggestions for mistyped commands, options and names.
 */
#ifndef DISCOCTL_LIB_SPELLING_H
#define DISCOCTL_LIB_SPELLING_H

#include <stdbool.h>
#include <stddef.h>

/* Returns true if typed looks like a misspelling or an abbreviation of name. */
bool spelling_is_near(const char *typed, const char *name);
/*
 * Returns the one of n names that is nearest to typed, or NULL if none is near.
 * Of equally near names, it returns the first.
 */
const char *spelling_nearest(const char *typed, const char *const *names,
    size_t n);

#endif
