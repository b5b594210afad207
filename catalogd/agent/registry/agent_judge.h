/*
 * Who may change this node's services and checks, and read them: the rights are
 * those of a service's name, and the node's for checks that belong to none.
 * An ID belongs to the service that has it.  With acl.strict_isolation, it also
 * belongs to the service that has reserved it (reserved_ids.h).
 */
#ifndef CATALOGD_AGENT_JUDGE_H
#define CATALOGD_AGENT_JUDGE_H

#include "catalogd/agent/registry/agent.h"
#include "common/acl/acl.h"

/* 0, or -1 with err set. */

/* To register: what has that id already is replaced, so its name counts too. */
int judge_service(struct agent *, const struct acl *,
    const struct node_service *, struct agent_error *err);
int judge_check(struct agent *, const struct acl *, const char *id,
    const char *service_id, struct agent_error *err);
/* That id alone: for a check that comes with its service. */
int judge_check_id(struct agent *, const struct acl *, const char *id,
    const char *service_id, struct agent_error *err);
/* To change or deregister what is there. */
int judge_service_change(struct agent *, const struct acl *, const char *id,
    struct agent_error *err);
int judge_check_change(struct agent *, const struct acl *, const char *id,
    struct agent_error *err);

bool may_read_service(const struct acl *, const struct local_service *);
bool may_read_check(const struct agent *, const struct acl *,
    const struct local_check *);

#endif
