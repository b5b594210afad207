/*
 * Bytes of which most are those of an older version, as the reader has it:
 * parts of new bytes, each with the old ones that follow them.
 */
#ifndef COMMON_BASE_DELTA_H
#define COMMON_BASE_DELTA_H

#include "common/base/buf.h"

/* One part: n new bytes, then `len` of the old version from `at` on. */
void delta_put(struct wbuf *, const void *fresh, size_t n, size_t at,
    size_t len);
/*
 * Writes the delta between two versions.  It gives up early, and sets the
 * buffer's error, if the delta exceeds the buffer's limit.
 */
void delta_make(const void *old, size_t old_len, const void *next, size_t len,
    struct wbuf *);
/*
 * Writes the new version behind what `to` has.  -1: that is no delta to these
 * old bytes, or the result has no room.
 */
int delta_apply(const void *old, size_t old_len, const void *delta,
    size_t len, struct wbuf *to);

#endif
