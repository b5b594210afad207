/*
 * Adds or replaces a single service or check that has been validated, or stages
 * its file.
 */
#ifndef CATALOGD_AGENT_ADD_H
#define CATALOGD_AGENT_ADD_H

#include "catalogd/agent/registry/agent.h"

/* A check to be added. Adding it takes ownership of chk and def. */
struct new_check {
	struct health_check	 chk;
	struct check_def	 def;
	const char		*token;
	enum agent_source	 source;
	const struct local_check *original;	/* see displace.h; or NULL */
	bool			 found;		/* A run produced its state. */
	bool			 unconfirmed;	/* That state is from disk. */
	bool			 inherited;	/* see admission.h */
	uint64_t		 left_ms;	/* rest of a saved TTL, or 0 */
};

void new_check_clear(struct new_check *);

/* Takes ownership of svc. See exposed.h for the last argument. */
struct local_service *agent_service_add(struct agent *, struct node_service *svc,
    const char *token, enum agent_source, bool exposes_nothing);
/* Takes ownership of the contents of n. */
struct local_check *agent_check_add(struct agent *, struct new_check *n, uint64_t now);
/* Clears n.  svc is the service that the check will belong to, or NULL. */
void agent_stage_check(struct agent *, struct new_check *n, const struct node_service *svc,
    uint64_t until);
void agent_stage_check_removal(struct agent *, const struct local_check *);

/*
 * When an ID passes to a service with another name, a check from the API stays
 * only if it has the token of that service.  Any other token was authorized
 * for the old name alone, and cannot be resolved here without a server.
 */
bool agent_check_loses_service(const struct agent *, const struct health_check *,
    const char *check_token, const char *name, const char *token);
void agent_log_left_behind(struct agent *, const struct health_check *,
    const char *name);

#endif
