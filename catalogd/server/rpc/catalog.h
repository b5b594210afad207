/*
 * The parts of the Catalog service that other services use: validation of
 * registrations, and the filters of node and service lists.
 */
#ifndef CATALOGD_SERVER_RPC_CATALOG_H
#define CATALOGD_SERVER_RPC_CATALOG_H

#include <stdbool.h>

struct depends;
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
/* Returns true if the node's metadata has every pair in filters. */
bool node_meta_matches(const struct node *, const struct strmap *filters);
/* Returns true if the tags satisfy the request's tag filter. */
bool tags_match(const struct strs *tags, const struct service_request *);

/* Makes a blocking query depend on all nodes. */
void depends_on_nodes(const struct server *, struct depends *);
/* The same, but only if it has a node metadata filter. */
void depends_on_meta(const struct server *, const struct strmap *filters,
    struct depends *);

#endif
