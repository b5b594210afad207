/*
 * The sources of names outside the catalog: the hosts file, resolv.conf and the
 * recursors.  This module decides which name servers each kind of query uses.
 */
#ifndef DNSD_RESOLVER_UPSTREAM_H
#define DNSD_RESOLVER_UPSTREAM_H

#include "common/base/hosts.h"
#include "common/net/ev.h"
#include "common/types/conf.h"
#include "dnsd/resolver/name_servers.h"
#include "dnsd/resolver/resolv_conf.h"

enum upstream_use {
	UPSTREAM_DAEMONS,	/* lookups for the other daemons */
	UPSTREAM_CLIENTS,	/* forwarded queries */
	UPSTREAM_RESOLV_CONF,	/* lookups that bypass the recursors */
	UPSTREAM_USES
};

struct upstream;
/* Call it before the sandbox closes, because it reads the host name. */
struct upstream *upstream_new(struct ev *);
void upstream_free(struct upstream *);

/*
 * Returns the servers for that use, which are valid until upstream_drop().
 * Returns NULL while none of the recursors has an address.
 */
struct name_servers *upstream_servers(struct upstream *, enum upstream_use);
/* Frees the servers of all uses, and so cancels their queries. */
void upstream_drop(struct upstream *);
/* Returns how long a forwarded query waits for one recursor. */
uint64_t upstream_timeout_ms(const struct upstream *);

/*
 * Each of these returns true if the sources have changed.  The caller then
 * calls upstream_drop(); after upstream_conf(), it does so at once.
 */
bool upstream_conf(struct upstream *, const struct conf_dns *);
/* Reads a host file.  The descriptor stays the caller's. */
bool upstream_file(struct upstream *, enum host_file, int fd);
/* Sets the addresses of recursor k.  An empty list keeps the earlier ones. */
bool upstream_found(struct upstream *, size_t k, const struct strs *addrs);

/* Writes the name of recursor k.  Returns false if it is an address. */
bool upstream_name(const struct upstream *, size_t k, char *host, size_t len);
size_t upstream_recursors(const struct upstream *);
const struct hosts *upstream_hosts(const struct upstream *);
const struct resolv_conf *upstream_resolv_conf(const struct upstream *);

#endif
