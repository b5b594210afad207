/*
 * The rules for ports, as docs/reference/port-rules.md describes them.  This is
 * the only code that decides whether two uses of a port conflict.  catalogd
 * applies it to registrations, and checkd to each connection.  Pure.
 */
#ifndef COMMON_PORTS_RULES_H
#define COMMON_PORTS_RULES_H

#include "common/proxy/listen_table.h"
#include "common/types/msg.h"
#include "common/types/sidecar.h"

struct port_use {
	struct listen_entry	 at;		/* facts.address, parsed */
	struct mesh_port	 facts;
	/* port_decide() sets this.  It is NULL if the use is in force. */
	const struct port_use	*winner;
};

enum port_role port_role_of_check(const struct msg_check *);
bool port_is_check(const struct port_use *);
bool port_checks_host_name(const struct port_use *);
bool port_is_listener(const struct port_use *);
/* Returns true for the uses that own their port, which are a sidecar's. */
bool port_is_owned(const struct port_use *);

/*
 * Returns true if the holder keeps a later use of another service out, unless
 * the two may share the port.
 */
bool port_conflicts(const struct port_use *holder, const struct port_use *);
/* Returns the first of the holders that keeps the use out, or NULL. */
const struct port_use *port_find_winner(const struct port_use *const *holders,
    size_t n, const struct port_use *);
/* Sorts the uses of one port by precedence, and sets the winner of each. */
void port_decide(struct port_use **, size_t n);

#endif
