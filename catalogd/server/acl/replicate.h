/*
 * Replication.  The leader of a secondary datacenter copies configuration
 * entries and intentions from the primary datacenter.  With ACLs it also copies
 * policies, roles and, if configured, global tokens.
 */
#ifndef CATALOGD_SERVER_ACL_REPLICATE_H
#define CATALOGD_SERVER_ACL_REPLICATE_H

#include <stdbool.h>

struct acl_replication_status;
struct server;

/*
 * Starts or stops replication when the server gains or loses leadership.  Call
 * it after a restore as well, so that everything is compared again.
 */
void replicate_set_established(struct server *, bool);
void replicate_free(struct server *);
/* Fills in the status.  Its strings are borrowed, so do not clear it. */
void replicate_status(const struct server *, struct acl_replication_status *);

#endif
