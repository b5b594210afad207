/*
 * The log entries with which a secondary datacenter adopts the primary's root
 * and a new intermediate certificate.  The tables have Consul's layout.
 */
#ifndef CATALOGD_SERVER_CA_SECONDARY_ENTRY_H
#define CATALOGD_SERVER_CA_SECONDARY_ENTRY_H

#include "catalogd/server/ca/ca_int.h"

/* What the primary datacenter has provided. */
struct ca_delegation {
	/* The primary's active root.  cluster is that of its trust domain. */
	struct ca_root	 root;
	struct ca	 intermediate;
};

/* Returns true if the local CA has the same active root and trust domain. */
bool secondary_has_root(const struct ca_now *, const struct ca_root *);
/*
 * Builds an entry that makes proxies accept the root and its trust domain, but
 * does not change what signs.  The caller clears the entry.
 */
void secondary_announce_entry(const struct server *, const struct ca_now *,
    const struct ca_root *, struct ca_change *);
/*
 * Builds the entry that makes the intermediate sign, with for_hosts also for
 * the hosts of a secure cluster.  Returns 0, or -1 with the reason in err.  The
 * caller clears the entry in both cases.
 */
int secondary_switch_entry(const struct server *, const struct ca_now *,
    const struct ca_delegation *, bool for_hosts, struct ca_change *, char *err,
    size_t errlen);

#endif
