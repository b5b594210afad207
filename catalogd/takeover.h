/*
 * catalogd's part of the takeover from Consul's servers.  It publishes this
 * standby's vote, asks discod for the steps that common/takeover/decide.h
 * chooses, and reports what the standby waits for.
 */
#ifndef CATALOGD_TAKEOVER_H
#define CATALOGD_TAKEOVER_H

#include "catalogd/context.h"

struct takeover *takeover_new(struct catalogd *);
/* NULL is allowed in all of these, and then they do nothing. */
void takeover_free(struct takeover *);
void takeover_on_member(struct takeover *, const struct member *);
/* Handles discod's message VOTE. */
void takeover_on_vote(struct takeover *, const struct imsg *);
/* Sets the polled conditions. */
void takeover_report(const struct takeover *);

/* Responds to a call from the network. */
void takeover_on_call(struct takeover *, struct ipc *, const struct imsg *);

#endif
