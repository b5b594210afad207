/*
 * A cache of the parsed policies that are in use, so that tokens share them.
 *
 * The caller derives each key from the whole content, so a member never becomes
 * outdated.  The cache holds no references: a member leaves it when its last
 * user drops it.
 */
#ifndef COMMON_ACL_CACHE_H
#define COMMON_ACL_CACHE_H

#include <stdint.h>

#include "common/acl/acl.h"

#define ACL_KEY_LEN 32

struct acl_cache;

struct acl_cache *acl_cache_new(void);
/* The members stay valid. */
void acl_cache_free(struct acl_cache *);
/* Returns the approximate memory of all members, in bytes. */
size_t acl_cache_size(const struct acl_cache *);
/* The same for what a token holds besides members.  NULL has no size. */
size_t acl_private_size(const struct acl *);

/* Returns a reference for the caller to drop, or NULL. */
struct acl_rules *acl_cache_find(struct acl_cache *,
    const uint8_t key[ACL_KEY_LEN]);
/* The key must be new, and the rules must be in no cache. */
void acl_cache_add(struct acl_cache *, const uint8_t key[ACL_KEY_LEN],
    struct acl_rules *);

#endif
