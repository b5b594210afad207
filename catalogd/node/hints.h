/*
 * The relay of hints (common/types/hint.h): this node's go to gossipd, and
 * those of all agents come from there and go to dnsd.
 */
#ifndef CATALOGD_CATALOGD_HINTS_H
#define CATALOGD_CATALOGD_HINTS_H

#include "catalogd/node/context.h"

void hints_start(struct catalogd *);
void hints_stop(struct catalogd *);
/* Call this when a link has come up, or is NULL because it is lost. */
void hints_link(struct catalogd *, enum proc peer, struct ipc *);
/* Call this after the agent has taken a result of that check. */
void hints_result(struct catalogd *, const char *check_id);
void hints_heard(struct catalogd *, const struct imsg *);
/* Sends what has changed.  Returns when to call it again, or AGENT_NEVER. */
uint64_t hints_run(struct catalogd *, uint64_t now);
/* For server_env.hints. */
const struct wbuf *hints_list(void *catalogd);

#endif
