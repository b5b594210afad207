/*
 * The named ports of a service.  Pure.
 *
 * A registered service always has its default port in Port as well, so code and
 * programs that know only Port need no change.
 */
#ifndef COMMON_MODEL_SERVICE_PORTS_H
#define COMMON_MODEL_SERVICE_PORTS_H

#include "common/types/rpc.h"

#define SERVICE_PORTS_MAX	128
#define SERVICE_PORT_NAME_MAX	63	/* a DNS label */

/*
 * Returns NULL if the list is empty, or is valid beside that Port.  Otherwise
 * returns the reason, which is static.
 */
const char *service_ports_fault(int64_t port, const struct service_port_vec *);
/* Returns port unless that is 0, and otherwise the list's default or 0. */
int64_t service_ports_default(int64_t port, const struct service_port_vec *);
/* Fills in *port, and makes an empty list nil. */
void service_ports_normalize(int64_t *port, struct service_port_vec *);
/* Gives the default port another number, as a tagged address may do. */
void service_ports_set_default(struct service_port_vec *, int64_t port);
/* Replaces a list by a copy of another. */
void service_ports_assign(struct service_port_vec *,
    const struct service_port_vec *);

#endif
