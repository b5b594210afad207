/*
 * The leader's decision to assign virtual addresses.  They are a new field of
 * instances, and older servers cannot apply them, so they wait until a sidecar
 * is transparent or the "version" key selects them.
 */
#ifndef CATALOGD_SERVER_CLUSTER_VIRTUAL_ENABLE_H
#define CATALOGD_SERVER_CLUSTER_VIRTUAL_ENABLE_H

struct node_service;
struct server;

/* Enables them if the stored instances call for it.  Only the leader may. */
void virtual_review(struct server *);
/* The same for an instance that is about to be proposed. */
void virtual_claim(struct server *, const struct node_service *);

#endif
