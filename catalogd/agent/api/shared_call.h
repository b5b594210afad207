/*
 * A call of the agent's API that needs the servers, because it may concern a
 * shared instance.
 */
#ifndef CATALOGD_AGENT_API_SHARED_CALL_H
#define CATALOGD_AGENT_API_SHARED_CALL_H

#include "catalogd/agent/api/request.h"

/*
 * Returns false if the agent's own handler must serve the call.  Otherwise the
 * call has its response or will get one.  body is the encoded request.
 */
bool shared_call_start(struct api_request *, const struct method *,
    const uint8_t *body);

#endif
