/*
 * The parts of the Catalog service that other services use: validation of
 * registrations, and the filters of node and service lists.
 */
#ifndef CATALOGD_SERVER_RPC_CATALOG_H
#define CATALOGD_SERVER_RPC_CATALOG_H

#include <stdbool.h>

#include "catalogd/server/store/store_term.h"
#include "common/response/instance_match.h"

struct depends;
struct instances;
struct node;
struct node_service;
struct reply;
struct server;
struct service_node;
struct service_request;
struct strmap;
struct strs;

/* Sets the reply's error if id is neither empty nor a UUID. */
void check_node_id(const char *id, struct reply *);
/*
 * Validates a service and fills in the fields that follow from others.  from
 * is the prefix for the errors that Consul reports from its state store.
 */
void check_service(const char *node, struct node_service *, const char *from,
    struct reply *);

/* Joins an instance with its node.  All pointers are borrowed from them. */
void service_node_of(struct service_node *, const struct node *,
    const struct node_service *);

/*
 * Finds the pair of a node metadata filter that the fewest nodes have.  Returns
 * false if the filter is empty.  The term borrows from the filter.
 */
bool node_meta_term(const struct store *, const struct strmap *filters,
    struct term *);
/* Makes a blocking query depend on the nodes that a metadata filter selects. */
void depends_on_meta(const struct server *, const struct strmap *filters,
    struct depends *);

/*
 * Visits the instances that may satisfy the request, through the narrowest
 * index.  The callback must still apply the request's conditions.
 */
void instances_each(const struct store *, const struct service_request *,
    store_service_fn *, void *arg);
/* Makes a blocking query depend on them, with or without their checks. */
void depends_on_instances(const struct store *, const struct service_request *,
    bool checks, struct depends *);
/* Returns true if a stored instance passes that HEALTH_FILTER_*. */
bool instance_is_healthy(const struct node_service *, int64_t filter);
/* Sorts stored instances by service, node and ID. */
void instances_sort(struct instances *);

#endif
