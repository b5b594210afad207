/*
 * catalogd's part when the agent leaves the cluster; see leave.h.
 */
#include "catalogd/node/leave.h"
#include "common/base/log.h"
#include "common/types/departure.h"
#include "common/types/errors.h"

#define CALL_MS	3000	/* how long a leave waits for the servers */

static void
on_handed_over(void *arg)
{
	struct catalogd	*c = arg;

	child_left(c->child);
}

static void
on_deregistered(enum call_status status, const char *error, const uint8_t *,
    size_t, void *arg)
{
	struct catalogd	*c = arg;

	c->leave_call = NULL;
	if (status != CALL_OK)
		log_warnx("leave: cannot deregister this node: %s; the leader "
		    "will remove it later", str_or(error, "no response"));
	child_left(c->child);
}

/* With ACLs, the leader does not act at once on a leave that is gossiped. */
static void
deregister_self(struct catalogd *c)
{
	char				 why[] = "left";
	struct deregister_request	 q = {
		.datacenter = c->conf.datacenter, .node = c->conf.node_name,
		.token = agent_token(c->agent, TOKEN_AGENT), .cause.why = why
	};

	c->leave_call = route_call("Catalog.Deregister",
	    &deregister_request_schema, &q, CALL_MS, on_deregistered, c,
	    c->route);
}

static struct route_call *
send_departure(struct catalogd *c, const char *kind, call_fn *fn)
{
	struct departure	q = {
		.datacenter = c->conf.datacenter, .node = c->conf.node_name,
		.kind = (char *)(uintptr_t)kind,
		.token = agent_token(c->agent, TOKEN_AGENT)
	};

	return route_call("Disco.Departure", &departure_schema, &q, CALL_MS, fn,
	    c, c->route);
}

/* Older servers refuse the call.  A second timeout would only delay the end. */
static void
on_stopped(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct catalogd	*c = arg;

	c->leave_call = NULL;
	if (status == CALL_OK) {
		log_info("leave: this node stays in the catalog as stopped");
		child_left(c->child);
	} else if (err_is_timeout(error))
		on_deregistered(status, error, body, len, c);
	else {
		log_info("leave: this node cannot stay in the catalog: %s",
		    str_or(error, "no response"));
		deregister_self(c);
	}
}

static void
on_noted(enum call_status status, const char *error, const uint8_t *, size_t,
    void *)
{
	if (status != CALL_OK)
		log_debug("leave: cannot record the request in the history: %s",
		    str_or(error, "no response"));
}

static void
on_server_noted(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct catalogd	*c = arg;

	c->leave_call = NULL;
	on_noted(status, error, body, len, c);
	server_leave(c->server, on_handed_over, c);
}

/* Returns true if the catalog's node is this host, and not a namesake. */
static bool
owns_node(const struct catalogd *c)
{
	return c->agent->node_in_sync && c->agent->node_refused == 0;
}

static bool
has_consul_server(struct catalogd *c)
{
	struct peer	*p;

	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		if (p->server && p->consul)
			return true;
	return false;
}

void
catalogd_leave(struct child *child, void *arg)
{
	struct catalogd		*c = arg;
	const enum leave_cause	 cause = child_leave_cause(child);
	const bool		 noted = cause == LEAVE_REQUESTED &&
				    !has_consul_server(c);

	if (c->leaving)
		return;
	if (noted && c->server == NULL)
		(void)send_departure(c, DEPARTURE_LEAVE, on_noted);
	c->leaving = true;
	/* Nothing may be registered again after the node has been removed. */
	sync_stop(c->sync);
	coord_send_stop(c->coord);
	/* A server that has begun to leave passes on no call. */
	if (c->server != NULL && noted)
		c->leave_call = send_departure(c, DEPARTURE_LEAVE,
		    on_server_noted);
	else if (c->server != NULL)
		server_leave(c->server, on_handed_over, c);
	else if (!c->conf.use_acl || c->conf.follower || c->lan.nservers == 0 ||
	    !owns_node(c))
		child_left(child);
	else if (cause == LEAVE_STOPPED)
		c->leave_call = send_departure(c, DEPARTURE_STOP, on_stopped);
	else
		deregister_self(c);
}
