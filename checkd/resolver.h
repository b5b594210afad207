/*
 * Names to addresses: literals and the hosts file here, the rest from dnsd.
 */
#ifndef CHECKD_RESOLVER_H
#define CHECKD_RESOLVER_H

#include "common/base/hosts.h"
#include "common/privsep/ipc.h"

#define RESOLVER_ADDRS_MAX 16

struct resolver;
struct lookup;

/* n is 0 on failure; then error says why.  Port is 0. */
typedef void lookup_fn(const struct sockaddr_storage *, size_t n,
    const char *error, void *arg);

struct resolver *resolver_new(const struct hosts *);
void resolver_free(struct resolver *);
/* The link to dnsd came up, or (NULL) broke. */
void resolver_link(struct resolver *, struct ipc *);
/* Hand it RESOLVED messages. */
void resolver_answer(struct resolver *, const struct imsg *);

/* What is known without asking: the number of addresses. */
size_t resolver_now(const struct resolver *, const char *host,
    struct sockaddr_storage *out, size_t max);
/* Returns NULL if dnsd is not there.  A NULL owner is the agent itself. */
struct lookup *resolver_ask(struct resolver *, const char *host,
    const char *owner, lookup_fn *, void *arg);
void resolver_cancel(struct lookup *);

#endif
