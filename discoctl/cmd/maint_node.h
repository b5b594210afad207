/*
 * "maint -node": the maintenance of any node, through the servers.  Both
 * functions print their errors, and return the command's exit status.
 */
#ifndef DISCOCTL_CMD_MAINT_NODE_H
#define DISCOCTL_CMD_MAINT_NODE_H

#include "discoctl/lib/ctl.h"

struct maint_change {
	const char	*node;
	const char	*service_id;	/* "": the whole node */
	const char	*reason;	/* or NULL */
	int64_t		 lasts_ns;	/* 0: until it is ended */
	bool		 enable;
};

/* Sends the request, and waits for the agent unless its node is down. */
int maint_node_set(struct ctl *, const struct maint_change *);
/* Prints what the catalog has in maintenance on that node. */
int maint_node_show(struct ctl *, const char *node);

#endif
