/*
 * Alias checks: what they show is the worst of the node's own checks and those
 * of one service, other aliases among them.  alias.c evaluates the aliases of
 * this node's checks, and alias_remote.c those of other nodes.
 *
 * An alias that was registered through the API sees only what its token may
 * read.  This is decided at each update and not at registration, because both
 * the target and the token's permissions can change.
 */
#ifndef CATALOGD_ALIAS_H
#define CATALOGD_ALIAS_H

#include "catalogd/agent/registry/agent.h"
#include "common/privsep/call.h"

#define ALIAS_FAILURE	"Failure checking aliased node or service: "

/* Fed with checks one by one, then read. */
struct alias_sum {
	const char	*service;	/* "": the node's own alone */
	const char	*status;
	char		*text;		/* set by alias_end(); free() it */
	const char	*name, *output;	/* borrowed from the worst check */
	bool		 any;		/* a check was added */
	bool		 found;		/* a check of that service */
};
void alias_begin(struct alias_sum *, const char *service);
/* The check must be one of the node or of that service. */
void alias_add(struct alias_sum *, const struct health_check *);
/* Once all are in; exists: the service is known to be there. */
void alias_end(struct alias_sum *, bool exists, const char *node);

/* Does a check with that status replace the one that a sum shows so far? */
bool alias_prefers(const char *status, const char *so_far);

void alias_init(struct agent *);
/* Call it after all aliases have stopped. */
void alias_clear(struct agent *);
/*
 * Evaluates the stale aliases, and those that show them.  It defers those whose
 * owner has caused too much work, and agent_run() resumes them.
 */
void alias_update_stale(struct agent *, uint64_t now);
/* Evaluates the local aliases that are new, or whose permissions changed. */
void agent_aliases(struct agent *, uint64_t now);

struct aliases;
struct alias_ops {
	/* As in struct views_ops. */
	void	*(*call)(const char *method, struct schema *, const void *body,
		    uint64_t timeout_ms, call_fn *, void *fn_arg, void *route);
	void	(*cancel)(void *call, void *route);
	void	*route;
	uint64_t (*now)(void *arg);
	void	(*changed)(void *arg);
	void	*arg;
};
struct aliases *aliases_new(struct agent *, const struct alias_ops *);
void aliases_free(struct aliases *);
/* Follows what came, drops what went, asks what is due; the next time. */
uint64_t aliases_run(struct aliases *, uint64_t now);

#endif
