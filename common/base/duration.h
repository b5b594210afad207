/*
 * Durations in Go's notation ("1h30m", "250ms", "-1.5s", "0"), which the
 * configuration and the HTTP API use.  Values are in nanoseconds.
 */
#ifndef COMMON_BASE_DURATION_H
#define COMMON_BASE_DURATION_H

#include <stddef.h>
#include <stdint.h>

#define NS_PER_MS 1000000ll
#define NS_PER_S 1000000000ll

/* Returns 0, or -1 if the text is NULL, malformed or out of range. */
int dur_parse(const char *, int64_t *ns);

/*
 * Writes the reason why dur_parse() rejected the text.  The wording is Go's
 * ("time: unknown unit ..."), because it appears in responses of the API.
 */
void dur_fault(const char *, char *why, size_t size);

/* Formats a duration as Go does ("1m30s", "0s") and returns buf. */
const char *dur_format(int64_t ns, char *buf, size_t len);

#endif
