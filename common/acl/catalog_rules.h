/*
 * The rules of a token for nodes and services, in a form that one daemon can
 * send to another: one byte for the default, followed by a policy in JSON.
 */
#ifndef COMMON_ACL_CATALOG_RULES_H
#define COMMON_ACL_CATALOG_RULES_H

#include <stddef.h>
#include <stdint.h>

#include "common/acl/acl.h"
#include "common/base/buf.h"

/* Appends at least one byte.  A NULL acl stands for a token that is denied. */
void acl_catalog_encode(const struct acl *, struct wbuf *);
/*
 * Returns an authorizer that the caller drops.  Returns NULL if the token is
 * denied or the rules cannot be parsed.
 */
struct acl *acl_catalog_decode(const uint8_t *, size_t len);

#endif
