/*
 * Watches on TCP ports in this host's other network namespaces, as behind a
 * bridge or DNAT.  sock_diag(7) cannot see those, so they are polled with TCP
 * probes (common/net/tcp_probe.h), which they answer within connect(2).
 */
#ifndef CHECKD_NETNS_PORTS_H
#define CHECKD_NETNS_PORTS_H

#include "common/model/cidr.h"
#include "common/net/ev.h"

struct netns_ports;
struct netns_watch;

/* Both get the argument of a watch.  Do not free a watch in them. */
struct netns_ops {
	/* The port has closed or returned. */
	void	(*changed)(void *arg);
	/* A further probe has failed. */
	void	(*still_closed)(void *arg);
};

/* The networks are those of check_allow_targets.  They and ops are borrowed. */
struct netns_ports *netns_ports_new(struct ev *, const struct nets *,
    const struct netns_ops *);
/* Free the watches first.  The argument may be NULL. */
void netns_ports_free(struct netns_ports *);

/*
 * Makes *watch follow the port that the connected socket has reached.  A watch
 * begins only if the connection was made `at_once`, within connect(2).
 *
 * *watch starts as NULL, and must stay at its address.  It becomes NULL again
 * when probes are no longer allowed, or no longer useful.
 *
 * Returns false, and begins no watch, if the peer does not refuse port 0 at once.
 * It is then another host, or has a firewall, which may ban a frequent caller.
 */
bool netns_ports_watch(struct netns_ports *, struct netns_watch **watch,
    int fd, bool at_once, void *arg);
/* Frees *watch, if there is one, and sets it to NULL. */
void netns_ports_unwatch(struct netns_ports *, struct netns_watch **watch);

#endif
