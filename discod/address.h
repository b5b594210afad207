/*
 * Following the host to a new address, for example from DHCP.  This applies to
 * an address that was detected or comes from a template.
 */
#ifndef DISCOD_ADDRESS_H
#define DISCOD_ADDRESS_H

#include "discod/parent.h"

/* Begins to poll the interfaces, unless no address of the agent can change. */
void address_watch_start(struct parent *);
void address_watch_stop(struct parent *);

#endif
