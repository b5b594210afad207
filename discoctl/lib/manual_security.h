/*
 * Recognizes a cluster that is secured by hand, so that no command advises its
 * operator to secure it.
 */
#ifndef DISCOCTL_LIB_MANUAL_SECURITY_H
#define DISCOCTL_LIB_MANUAL_SECURITY_H

#include <stdbool.h>

struct ctl;

/*
 * Returns true if the agent has a gossip key, TLS and ACLs.  The caller must
 * know that they do not come from "discoctl secure".
 */
bool has_manual_security(struct ctl *c);

#endif
