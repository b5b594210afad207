/*
 * What the sidecars use of the rest of catalogd.  Everything is borrowed.
 */
#ifndef CATALOGD_SIDECAR_ENV_H
#define CATALOGD_SIDECAR_ENV_H

#include "catalogd/acl/rights.h"
#include "common/privsep/ipc.h"

struct sidecar_env {
	struct ev		*ev;
	struct agent		*agent;
	struct agent_api	*api;
	struct lists		*lists;
	struct sidecar_reports	*reports;
	const struct conf_agent	*conf;
	const struct conf_acl	*acl;
	bool			 servers_deny;	/* It overrides acl's default. */

	/* As route_call() and route_cancel(). */
	void	*(*call)(const char *method, struct schema *, const void *body,
		    uint64_t timeout_ms, call_fn *, void *fn_arg, void *route);
	void	(*cancel)(void *call, void *route);
	void	*route;

	/* Sends a message to proxyd, or drops it while proxyd is down. */
	void	(*send)(enum imsg_type, struct schema *, const void *body,
		    void *arg);
	/* Returns true while much of what was sent still waits for proxyd. */
	bool	(*congested)(void *arg);
	/* Has the agent do what a call of its API has made due. */
	void	(*wake)(void *arg);
	/* As rights_follow(): what the servers last reported about a token. */
	enum rights_found (*token)(const char *secret, const struct acl **,
		    void *arg);
	void	*arg;
};

#endif
