/*
 * Requests that change the agent, and their wait for the disk and the servers.
 */
#ifndef CATALOGD_AGENT_API_CHANGE_H
#define CATALOGD_AGENT_API_CHANGE_H

#include "catalogd/agent/api/request.h"

struct api_change {
	/* Obeys agent->staging.  Returns 0, or -1 with the error set. */
	int		(*run)(struct api_request *);
	const char	*failure;	/* starts the error of a failed write */
};

void api_changes_init(struct agent_api *);
void api_changes_free(struct agent_api *);
/* Stores and then applies a request.  Returns like a handler. */
int api_change(struct api_request *, const struct api_change *);
/*
 * After a write has been applied, this responds once the servers have it, or
 * after three seconds.  It passes on an rc of -1 and does nothing else.
 */
int api_answer_when_synced(struct api_request *, int rc);

#endif
