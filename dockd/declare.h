/*
 * Turns the description of a container into service definitions.  Pure.
 *
 * Labels can come from an image, so they choose no ID, token or address, and a
 * check can only probe the address and port of its own service.
 */
#ifndef DOCKD_DECLARE_H
#define DOCKD_DECLARE_H

#include "common/codec/json.h"
#include "common/types/container.h"

/*
 * Fills out, which the caller clears.  Returns NULL, or what is wrong with the
 * labels, which the caller frees; the list is then empty.  node_ip is the
 * address that this node advertises.  *warning is NULL, or says why a service
 * in the list is probably not what the user wants; the caller frees it.
 */
char *declare_services(const struct json *container, const char *node_ip,
    struct container_list *out, char **warning);

#endif
