/*
 * Detects NUL bytes in the ACL rules of a request.  Decoding a string replaces
 * them, so only the encoded request shows them.
 */
#ifndef CATALOGD_SERVER_CORE_RAW_RULES_H
#define CATALOGD_SERVER_CORE_RAW_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/privsep/method.h"

/* Returns false for a method that stores no rules, and for a malformed body. */
bool raw_rules_have_nul(const struct method *, const uint8_t *body, size_t len);

#endif
