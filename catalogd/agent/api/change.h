/*
 * Requests that change the agent, and their wait for the disk and the servers.
 */
#ifndef CATALOGD_AGENT_API_CHANGE_H
#define CATALOGD_AGENT_API_CHANGE_H

#include "catalogd/agent/api/request.h"

struct footprint;

struct api_change {
	/* Obeys agent->staging.  Returns 0, or -1 with the error set. */
	int		(*run)(struct api_request *);
	const char	*failure;	/* prefix of a failed write's error */
	/* As in footprint.h.  NULL: the request shares its commit with none. */
	bool		(*describe)(struct agent *, const void *body,
			    struct footprint *);
};

void api_changes_init(struct agent_api *);
void api_changes_free(struct agent_api *);
/* Stores and then applies a request.  Returns like a handler. */
int api_change(struct api_request *, const struct api_change *);
/*
 * Call this after a write has been applied. It responds once the servers have
 * the write, or after three seconds. If rc is -1, it only returns -1.
 */
int api_answer_when_synced(struct api_request *, int rc);

#endif
