/*
 * "maint -node": the maintenance of any node, through the servers.  The
 * commands' functions print their errors.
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

/*
 * Sends the request, and waits for the agent unless its node is down.  This and
 * the next return the exit status.
 */
int maint_node_set(struct ctl *, const struct maint_change *);
/* Prints what the catalog has in maintenance on that node. */
int maint_node_show(struct ctl *, const char *node);
/*
 * Returns 0 once the node is up, and each check of the instance or of the whole
 * node has succeeded in a run that began after this call.  Else it returns -1.
 */
int maint_node_wait(struct ctl *, const struct maint_change *, int64_t limit_ns);

/* Returns a path that ends with the node's name.  The caller frees it. */
char *maint_node_path(const struct ctl *, const char *prefix, const char *node);
/* Returns the check with that ID in a list, or NULL.  It ignores case. */
const struct json *maint_node_check(const struct answer *, const char *id);

#endif
