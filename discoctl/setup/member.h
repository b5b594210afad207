/*
 * The steps that cluster create, join and rename share.  A function that returns
 * false has printed an error.
 */
#ifndef DISCOCTL_SETUP_MEMBER_H
#define DISCOCTL_SETUP_MEMBER_H

#include "common/pki/ticket.h"
#include "discoctl/lib/local_agent.h"

/* What the agent reports about itself.  It starts zeroed. */
struct own_node {
	char	*name, *id, *datacenter;
	bool	 server, voter;
	bool	 token_unknown;	/* to the servers, at the last request */
};

/* Adds the host name to the request, and the node's name unless it is NULL. */
bool member_set_name(const struct local_agent *, const char *name,
    struct control_request *);

/*
 * Adds the ticket that is in the file, or on standard input if path is NULL.
 * Sets founds to the name of the datacenter that the ticket creates, or "".
 */
bool member_add_ticket(const struct local_agent *, const char *path,
    struct control_request *, char founds[TICKET_NAME_MAX + 1]);

/* `what` is used in the error message, as in request(). */
bool member_read_node(struct ctl *, const char *what, struct own_node *);
void member_clear_node(struct own_node *);

/* Makes the request, and waits until the cluster has the node. */
bool member_become(struct local_agent *, struct control_request *,
    struct own_node *);

/* Clears the agent, the request and the node, and returns the exit status. */
int member_finish(struct local_agent *, struct control_request *,
    struct own_node *, bool ok);

#endif
