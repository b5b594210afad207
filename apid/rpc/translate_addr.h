/*
 * Answers of other datacenters show the addresses by which their nodes and
 * services are reached from here.
 */
#ifndef APID_RPC_TRANSLATE_ADDR_H
#define APID_RPC_TRANSLATE_ADDR_H

#include "apid/http/request.h"
#include "common/types/rpc.h"

void far_node(const struct request *, struct node *);
void far_service(const struct request *, const char *dc,
    struct node_service *);
void far_row(const struct request *, struct service_node *);
void far_instance(const struct request *, struct check_service_node *);
void far_instances(const struct request *, struct check_service_node_vec *);

#endif
