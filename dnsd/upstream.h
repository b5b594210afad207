/*
 * Whom names outside the catalog are asked of: the recursors, or the name
 * servers in the host's resolv.conf, or those of the world; each by a libunbound
 * context of its own, made at its first use.
 */
#ifndef DNSD_UPSTREAM_H
#define DNSD_UPSTREAM_H

#include <unbound.h>

#include "common/net/ev.h"
#include "common/base/hosts.h"
#include "common/types/conf.h"
#include "common/base/util.h"

/* Addresses may change before the TTL of their name is over; who looks a name up
 * again has often found that none of them answers. */
#define UPSTREAM_DAEMONS_TTL "10"

enum upstream_use {
	UPSTREAM_DAEMONS,	/* lookups for the other daemons */
	UPSTREAM_CLIENTS,	/* clients' questions */
	UPSTREAM_NAMES,		/* the recursors that are given by name */
	UPSTREAM_USES
};

struct upstream;
struct upstream *upstream_new(struct ev *);
void upstream_free(struct upstream *);

/* Are all recursors given by names whose addresses are not here yet? */
bool upstream_waits(const struct upstream *, enum upstream_use);
/* NULL: there is nobody to ask. */
struct ub_ctx *upstream_ctx(struct upstream *, enum upstream_use);
/* Drops the contexts: libunbound will not call back for what is under way. */
void upstream_drop(struct upstream *);

/* Each is true if others are to be asked now, or other names are known: then
 * the contexts have to be dropped, though not from within a callback of them. */
bool upstream_conf(struct upstream *, const struct conf_dns *);
/* The file as it is now; the descriptor stays the caller's. */
bool upstream_file(struct upstream *, enum host_file, int fd);
/* The k-th recursor has these addresses.  None: they stay as they were. */
bool upstream_found(struct upstream *, size_t k, const struct strs *addrs);

/* Writes the name of the k-th recursor; false: it is an address. */
bool upstream_name(const struct upstream *, size_t k, char *host, size_t len);
size_t upstream_recursors(const struct upstream *);
const struct hosts *upstream_hosts(const struct upstream *);
const struct strs *upstream_search(const struct upstream *);

#endif
