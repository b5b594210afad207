/*
 * The splits of a service: where its catch-all route and the splitters behind
 * that send a connection, before resolvers apply.
 */
#ifndef CATALOGD_STORE_STORE_SPLITS_H
#define CATALOGD_STORE_STORE_SPLITS_H

#include "catalogd/server/store/store_resolver.h"

#define SPLITS_MAX	64

struct split {
	struct resolver_target	to;
	double			weight;		/* in percent; above 0 */
};

/* It has the heaviest splits, in that order, and borrows from the store. */
struct splits {
	struct split	item[SPLITS_MAX];
	size_t		n;
	bool		has_splitter;	/* Otherwise there is one split. */
	bool		needs_http;	/* see routing_needs_http() */
};

/* Returns the kind of the service's router or splitter, or NULL. */
const char *store_routing_kind(const struct store *, const char *service);
/* A loop of splitters, which a write cannot create, contributes no split. */
void store_splits(const struct store *, struct resolver_target,
    struct splits *);

#endif
