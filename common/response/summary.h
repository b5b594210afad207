/*
 * Totals of nodes and services, as the web UI shows them.  A server computes
 * them.  apid does so only if the server is too old, or is Consul's.
 */
#ifndef COMMON_RESPONSE_SUMMARY_H
#define COMMON_RESPONSE_SUMMARY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/types/rpc.h"

/* An instance with its checks counted.  The pointers are borrowed. */
struct summary_instance {
	const char			*node;
	const struct node_service	*service;
	uint32_t			 passing, warning, critical;
};
struct summary_instances {
	struct summary_instance	*item;
	size_t			 n;
	bool			 set;
};

/* Adds an instance.  Start with a zeroed list. */
void summary_add(struct summary_instances *, const char *node,
    const struct node_service *, const struct health_check_vec *);
/*
 * Appends one row for each service name, in order, and frees the list.  The
 * caller clears the rows.
 */
void summary_services(struct summary_instances *, struct service_summary_vec *);
/* Appends one row for each node.  The caller clears the rows. */
void summary_nodes(const struct node_info_vec *, struct node_summary_vec *);

#endif
