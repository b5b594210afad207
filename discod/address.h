/*
 * Following the host to a new address, for example from DHCP.  This applies to
 * an address that was detected or comes from a template.  With ACLs, catalogd
 * also learns of every other address that the host gains.
 */
#ifndef DISCOD_ADDRESS_H
#define DISCOD_ADDRESS_H

#include "discod/parent.h"

/* Begins to poll the interfaces, except in development mode. */
void address_watch_start(struct parent *);
void address_watch_stop(struct parent *);
/* Takes gossipd's IMSG_LAST_ADDRESS.  Its ID is 1 if that is unconfirmed. */
void address_set_last(struct parent *, const struct imsg *);

#endif
