/*
 * Answers a list of questions "may I?", as agents and servers are asked them
 * (ACL.Authorize).
 */
#ifndef CATALOGD_ACL_AUTHORIZE_H
#define CATALOGD_ACL_AUTHORIZE_H

#include "common/acl/acl.h"
#include "common/types/acl.h"

/*
 * acl NULL: access control is off, and everything allowed.  The strings of the
 * answers are those of the questions; the caller frees item.  NULL, or the error
 * of the first question that makes no sense, which the caller frees.
 */
char *authorize(const struct acl *, const struct acl_asked_vec *,
    struct acl_decided_vec *);

#endif
