/*
 * The sidecars that proxyd serves.  Each proxy that is registered with this
 * agent gets a follower (common/proxy/follow.h), whose state is sent to proxyd.
 * Every function but sidecars_new() accepts NULL, which means that the node has
 * no proxyd.
 */
#ifndef CATALOGD_SIDECARS_H
#define CATALOGD_SIDECARS_H

struct catalogd;
struct sidecars;

struct sidecars *sidecars_new(struct catalogd *);
void sidecars_free(struct sidecars *);
/* Call this whenever the agent's services may have changed; it is cheap. */
void sidecars_review(struct sidecars *);
/* Call this when the agent's tokens or its configuration have changed. */
void sidecars_refresh(struct sidecars *);
/* Sends everything to a proxyd that has just started. */
void sidecars_send_all(struct sidecars *);

#endif
