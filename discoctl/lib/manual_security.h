/*
 * Recognizes a cluster that is secured by hand, so that no command advises its
 * operator to secure it.
 */
#ifndef DISCOCTL_LIB_MANUAL_SECURITY_H
#define DISCOCTL_LIB_MANUAL_SECURITY_H

struct ctl;

/*
 * Returns the agent's protections, such as "gossip key and ACLs, but no TLS", or
 * NULL if it has none.  The caller must know that they do not come from
 * "discoctl secure", which refuses a cluster that has any of them.
 */
const char *manual_security(struct ctl *c);

#endif
