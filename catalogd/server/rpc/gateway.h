/*
 * The services of ingress gateways.  They are computed from the configuration
 * entries for each read, and have no table.
 */
#ifndef CATALOGD_SERVER_RPC_GATEWAY_H
#define CATALOGD_SERVER_RPC_GATEWAY_H

#include "catalogd/server/store/store.h"
#include "common/types/config_entry.h"

struct depends;

/* Visits the instances of the gateways that list a service, by node and ID. */
void gateways_each_instance(const struct store *, const char *service,
    store_service_fn *, void *arg);
/* Makes a blocking query depend on those instances and their checks. */
void gateways_depend(const char *service, struct depends *);

/* Fills in what a gateway does on each port.  The caller clears the result. */
void gateway_ports(const struct store *, const char *gateway,
    struct ingress_ports *);

#endif
