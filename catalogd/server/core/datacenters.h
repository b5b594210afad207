/*
 * The known datacenters: this one, and those of the servers in the WAN pool
 * that have not left.  Pure.
 */
#ifndef CATALOGD_SERVER_CORE_DATACENTERS_H
#define CATALOGD_SERVER_CORE_DATACENTERS_H

#include "common/types/msg.h"

struct datacenters;

struct datacenters *datacenters_new(const char *own);
void datacenters_free(struct datacenters *);

/* Takes members from gossipd.  A whole list is between begin and end. */
void datacenters_begin(struct datacenters *);
void datacenters_end(struct datacenters *);
void datacenters_member(struct datacenters *, const struct member *);

const char *datacenters_own(const struct datacenters *);
/* Returns true once gossipd has sent a whole list of members. */
bool datacenters_listed(const struct datacenters *);
/* Is there one of that name?  Before the first whole list: it may be. */
bool datacenters_known(const struct datacenters *, const char *name);
/* Adds the gossip addresses of this datacenter's servers in the WAN pool. */
void datacenters_own_addresses(const struct datacenters *, struct strs *);
/* Their names, sorted.  strs_clear() them. */
void datacenters_names(const struct datacenters *, struct strs *);
/*
 * The same, nearest first: this one, then by the median round-trip time to
 * their servers; by name where that is equal or unknown.
 */
void datacenters_nearest(const struct datacenters *,
    const struct gossip_coordinates *, struct strs *);

#endif
