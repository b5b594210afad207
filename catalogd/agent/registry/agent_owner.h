/*
 * The owners of this agent's services and checks, and their shares of the
 * node's quotas.  The owner is the name of the service.
 */
#ifndef CATALOGD_AGENT_AGENT_OWNER_H
#define CATALOGD_AGENT_AGENT_OWNER_H

#include "catalogd/agent/registry/agent.h"
#include "common/model/owner.h"

/* The owner of the node's checks. */
#define AGENT_OWNER_NODE	"(node)"

/* A proxy belongs to its destination, and NULL stands for the node. */
const char *agent_owner_of(const struct node_service *);
/* Returns the owner of a registered service, or else AGENT_OWNER_NODE. */
const char *agent_owner_of_id(struct agent *, const char *service_id);
/*
 * Returns the name by which limits know an owner.  As on the servers, it
 * covers both names that a service's token may write.
 */
const char *agent_account(struct owner_name *, const char *owner);

/* These update the item's owner and weight, and charge the item to it. */
void agent_own_service(struct agent *, struct local_service *);
void agent_own_check(struct agent *, struct local_check *);
/* These take the charge back. */
void agent_disown_service(struct agent *, const struct local_service *);
void agent_disown_check(struct agent *, const struct local_check *);

/*
 * Returns the weight that the registration of a check would add.  The service
 * and the definition may be NULL.
 */
size_t agent_check_gain(struct agent *, const struct health_check *,
    const struct node_service *, const struct check_def *);

/* The same for a service, and for its old and new checks. */
size_t agent_service_gain(struct agent *, const struct node_service *);
size_t agent_service_checks_gain(struct agent *, const struct node_service *,
    const struct check_def **, size_t n);
/* Returns true if every owner is admitted until this much has been added. */
bool agent_quotas_are_open(const struct agent *, size_t services,
    size_t checks);

/*
 * These return 0 if the quotas have room for the change, or -1 with the error
 * set.  Quotas do not apply to management tokens.  The ACL is NULL for a change
 * that has no caller.
 */
int agent_admit_service(struct agent *, const struct acl *,
    const struct node_service *, const struct check_def **, size_t n,
    struct agent_error *);
/* This one needs an ACL.  The service is NULL for a check of the node. */
int agent_admit_check(struct agent *, const struct acl *,
    const struct health_check *, const struct node_service *,
    const struct check_def *, struct agent_error *);
int agent_admit_maintenance(struct agent *, const struct acl *,
    const struct agent_maintenance *, struct agent_error *);
/* Returns true if there is room for the tags that the catalog has. */
bool agent_admits_tags(struct agent *, const struct local_service *,
    const struct strs *tags);
/* May the owner use this much more of the quota of services? */
bool agent_admits_weight(struct agent *, const char *owner, size_t);
/* Returns true if the owner's checks alone exceed their quota. */
bool agent_checks_exceed_quota(const struct agent *, const char *owner);

#endif
