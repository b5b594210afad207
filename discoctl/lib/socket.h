/*
 * The choice between the agent's Unix socket and its HTTP port.
 *
 * An administrator needs no token on the socket, so discoctl prefers it when
 * the user gives neither an address nor a token.  It never changes which agent
 * a command reaches, and it never has fewer permissions than the port.
 *
 * Any local user can listen on a port that the agent does not hold.  So a
 * command that has used a response from the port is no administrator if it
 * then falls back to the socket, and a command that began on the socket never
 * moves to the port.
 *
 * disco's own commands also use the socket of "consul agent".  Consul's
 * commands do so only for root, and only if the cluster has tickets, because
 * such a cluster has given root no token.  Elsewhere, root's scripts for Consul
 * must not become administrators.  The exceptions are "maint -restart", an
 * option that Consul lacks, and force-leave on a client that shuns all live
 * servers, because that client cannot look up a token.
 */
#ifndef DISCOCTL_LIB_SOCKET_H
#define DISCOCTL_LIB_SOCKET_H

#include <stdbool.h>

#include "discoctl/lib/ctl.h"

#define DEFAULT_ADDR	"127.0.0.1:8500"
#define DEFAULT_SOCKET	"/run/disco/disco.sock"

/*
 * Returns the address of the socket for a request for this path, or NULL if
 * the port comes first.  Call it only if the user gave no address.  The first
 * call may query the agent.  It prints nothing.
 */
const char *socket_address(struct ctl *, const char *path);
/* Returns the address of this host's socket, whether or not it exists. */
const char *socket_default(const struct ctl *);
/*
 * Lets the next request choose again, as in a new command.  The caller must
 * discard everything that it has taken from earlier responses.
 */
void socket_forget(struct ctl *);
/*
 * Sends all further requests to the socket, without a token.  Returns false,
 * and changes nothing, unless the socket leads to the same agent as before.
 */
bool socket_switch(struct ctl *);
/*
 * Sends all further requests to the socket, without a token, if the caller
 * administers the same agent there.  It is for a command that inherits an
 * application's environment, so it overrides the variables but no option.
 * The address is valid until socket_forget().
 */
void socket_override_environment(struct ctl *);
/* Returns true if the agent is on this host, so that it has our loopback. */
bool target_is_local(const struct target *);

#endif
