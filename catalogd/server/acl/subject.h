/*
 * Tokens that are issued for a JWT, and the quota of each subject.
 *
 * Such a token's accessor begins with a hash of its issuer and subject.  The
 * store sorts tokens by accessor, so those of one subject can be counted
 * without a further field in the token, also after a restore.
 */
#ifndef CATALOGD_SERVER_ACL_SUBJECT_H
#define CATALOGD_SERVER_ACL_SUBJECT_H

#include <stdbool.h>

struct acl_token;
struct reply;
struct server;

/* The limits are in core/quota_use.h. */

/*
 * Gives a new token its accessor.  issuer is the name of an auth method, or
 * another text that no auth method can have.  Returns false and sets the
 * reply's error if the subject has used up its quota.
 */
bool subject_admit(struct server *, const char *issuer,
    const char *subject, struct acl_token *, struct reply *);

#endif
