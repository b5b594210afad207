/*
 * The methods Agent.*, as the rest of catalogd calls them.
 */
#ifndef CATALOGD_AGENT_API_API_H
#define CATALOGD_AGENT_API_API_H

#include <netinet/in.h>

#include "catalogd/acl/rights.h"
#include "catalogd/agent/registry/agent.h"
#include "common/acl/acl.h"
#include "common/privsep/call.h"
#include "common/types/acl.h"
#include "common/types/sidecar.h"

struct agent_api;
struct agent_wait;
struct shared_response;

struct agent_api_ops {
	/* Tells the servers what changed; is that still under way? */
	void	(*push)(void *arg);
	bool	(*pushing)(void *arg);
	/* A registration was repeated, so the catalog may lack it.  Or NULL. */
	void	(*repeated)(void *arg);
	/* Returns true while no server responds.  It may be NULL. */
	bool	(*silent)(void *arg);
	/*
	 * Starts to write what the agent has staged.  Returns EINPROGRESS if
	 * agent_api_stored() will follow for each request, 0 if nothing needs
	 * to be written, or an errno value.  NULL: nothing is stored.
	 */
	int	(*commit)(void *arg);
	/* Follows the files of each request that has waited for a commit. */
	void	(*end_request)(void *arg);
	/* Follows each result.  If !applied, the files must be put back. */
	void	(*end_commit)(bool applied, void *arg);
	/* Optional.  The API has set one of the agent's tokens. */
	void	(*token_set)(void *arg);
	/* This agent has another token: servers may take what they refused. */
	void	(*new_token)(void *arg);
	/* More for Agent.Stats. */
	void	(*stats)(struct agent_stats *, bool numbers, void *arg);
	/* For Agent.Alone; nothing while a server leads. */
	void	(*alone)(struct agent_alone *, void *arg);
	/* For Agent.Sidecars.  NULL: there are none. */
	void	(*sidecars)(struct proxy_status *, void *arg);
	/* As sidecar_reports_add().  NULL: reports are dropped. */
	const char *(*report_sidecar)(struct sidecar_status *, size_t bytes,
		    void *arg);
	/* As in struct views_ops. */
	void	*(*call)(const char *method, struct schema *, const void *body,
		    uint64_t timeout_ms, call_fn *, void *fn_arg, void *route);
	void	(*cancel)(void *call, void *route);
	void	*route;
	/* Like call(), but it counts as a request of the body's token. */
	void	*(*forward)(const char *method, struct schema *,
		    const void *body, uint64_t timeout_ms, call_fn *,
		    void *fn_arg, void *arg);
	/* Looks an ID up in this server's store.  It is NULL on a client. */
	bool	(*is_shared)(const char *id, bool of_check, void *arg);
	/* Returns a shared check's TTL, or 0.  It is NULL on a client. */
	uint64_t (*shared_ttl_ms)(const char *id, void *arg);
	/* Returns true on a server that has lacked a leader for too long. */
	bool	(*is_cut_off)(void *arg);
	/* Shared instances need the time, and a call of agent_api_run(). */
	uint64_t (*now)(void *arg);
	void	(*wake)(void *arg);
	/*
	 * What a secret's owner may do by now, for calls that have waited: as
	 * rights_find(), with "" for this agent's users.  NULL: they are not
	 * judged again.
	 */
	enum rights_found (*judge)(const char *secret, const struct acl **,
		    const char **why, void *arg);
	/* Asks checkd about one check, or all for ""; false: it is down. */
	bool	(*ask_runs)(const char *id, void *arg);
	/* Asks dnsd about a name; false: it is down. */
	bool	(*ask_dns)(uint32_t id, const struct dns_name_request *,
		    void *arg);
	int64_t	(*wall_ns)(void *arg);
	void	*arg;
};

/* On whose behalf a call is made. */
struct agent_caller {
	const struct acl	*acl;		/* what he may do */
	const char		*secret;	/* he came with; or "" */
	const char		*shown;		/* to servers; "" is anonymous */
	bool			 admin;		/* needs no token */
	const char		*by;		/* who he is; "" or NULL: unknown */
	uint64_t		 received_ms;	/* see write_order.h; or 0 */
	bool			 abandoned;	/* It has hung up. */
	bool			 other_host;	/* see CALL_OTHER_HOST */
	bool			 vetted;	/* see CALL_VETTED */
	char			 address[INET6_ADDRSTRLEN];	/* of that host */
	/* shared_call.c sets this to the servers' rows when it passes a call on. */
	const struct shared_response *shared;
};

struct agent_api *agent_api_new(struct agent *, const struct agent_api_ops *);
void agent_api_free(struct agent_api *);	/* no callbacks */
/*
 * Whether the caller may use the method at all has been judged
 * (rights_suffice()); here it is what names and rows are about.
 *
 * Unlike other calls, the callback may come from within; then NULL is
 * returned.  Otherwise the answer comes from agent_api_run().
 */
struct agent_wait *agent_api_call(struct agent_api *, const char *method,
    const uint8_t *body, size_t len, const struct agent_caller *,
    uint64_t now, call_fn *, void *arg);
void agent_api_cancel(struct agent_wait *);
/*
 * Reports the result of the next request of a commit: 0, an errno value, or
 * EAGAIN if the files have changed meanwhile and it must be staged again.
 */
void agent_api_stored(struct agent_api *, int error, uint64_t now);
/* A user event "consul:event:NAME" that gossip brought. */
void agent_api_event(struct agent_api *, const struct msg_event *);
/* What checkd answered.  Takes its elements. */
void agent_api_runs(struct agent_api *, struct msg_check_runs *);
/* dnsd's response to ops.ask_dns.  The caller frees it; it may be changed. */
void agent_api_dns_verdict(struct agent_api *, uint32_t id,
    struct dns_verdict *, uint64_t now);
/* After a change, and when due: answers those that wait.  The next time. */
uint64_t agent_api_run(struct agent_api *, uint64_t now);

#endif
