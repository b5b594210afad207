/*
 * The leader's test of a host that brings a ticket although it has enrolled.
 */
#ifndef CATALOGD_SERVER_RPC_TICKET_HOLDER_H
#define CATALOGD_SERVER_RPC_TICKET_HOLDER_H

#include <stdbool.h>

struct server;
struct ticket_use;

/*
 * Returns true if a live member has the name, ID, address, role and token in
 * the request, which must have a holder.
 */
bool ticket_holder_is_member(const struct server *, const struct ticket_use *);

#endif
