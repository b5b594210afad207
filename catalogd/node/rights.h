/*
 * The agent's tokens, and the review of what they may read.
 */
#ifndef CATALOGD_CATALOGD_RIGHTS_H
#define CATALOGD_CATALOGD_RIGHTS_H

#include "catalogd/node/context.h"

void catalogd_rights_start(struct catalogd *);
void catalogd_rights_configure(struct catalogd *);
void catalogd_rights_stop(struct catalogd *);
/*
 * Checks the tokens that have cached data, and drops what they may no longer
 * read.  Call it when a token or the ACL tables may have changed.
 */
void catalogd_rights_changed(void *);
/* The same after the server has caught up or replaced its store. */
void catalogd_store_changed(void *);
const char *catalogd_replication_token(void *);
/* Like rights_find() for a user of this node. "" means the default token. */
enum rights_found catalogd_judge(const char *secret, const struct acl **,
    const char **why, void *);
/* These implement views_ops. They authorize a reader without any server. */
void catalogd_learn_rights(const char *token, void *);
overlay_may_fn catalogd_may_alone;
views_token_fn catalogd_token_state;
/* This implements token() of struct agent_ops. */
enum rights_found catalogd_alias_token(const char *secret, const struct acl **,
    void *);
void catalogd_token_not_found(const char *token, void *);

#endif
