/*
 * The roster: the members of a cluster that is being secured, recorded with the
 * phase "keys".  Only these can enroll without a ticket, each once.
 */
#ifndef CATALOGD_SERVER_RPC_ROSTER_H
#define CATALOGD_SERVER_RPC_ROSTER_H

#include <stdbool.h>

struct reply;
struct security_change;
struct server;
struct ticket_use;
struct wbuf;

/*
 * Adds the current members to the change that sets the phase "keys".  An
 * existing roster is kept unless replace is true.
 */
void roster_record(const struct server *, bool replace,
    struct security_change *);

/*
 * Handles Ticket.Use for a member.  It fails the reply if the member cannot
 * enroll.  Otherwise it writes the entry that binds the row to the member's
 * claim, unless an earlier attempt has done so.
 */
void roster_use(const struct server *, const struct ticket_use *,
    struct wbuf *entry, struct reply *);

#endif
