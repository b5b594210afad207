/*
 * A standby looks for a log that it can join.  While a server of Consul's lives
 * in this datacenter there is none: the two do not mix.  Then each server of
 * disco's is asked in turn whether it knows a leader; with the first that does,
 * discod makes this node a server, and the leader adds it to the log.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/leader.h"
#include "catalogd/node/standby.h"
#include "common/base/log.h"

#define AGAIN_MS	500	/* none of them knew a leader */
#define PROMOTED_MS	30000	/* discod has said in its log why not */

struct standby {
	struct ev_timer		*timer;
	struct leader_poll	 poll;
	char			*asked;		/* the last one, or NULL */
};

/* The one after that which was asked last; NULL: none, or one is Consul's. */
static const struct peer *
next_server(struct catalogd *c)
{
	struct standby	*s = c->standby;
	struct peer	*p, *first = NULL, *next = NULL;

	RB_FOREACH(p, server_peers, &c->lan.server_peers) {
		if (p->consul)
			return NULL;
		if (!p->server)
			continue;
		if (first == NULL)
			first = p;
		if (next == NULL && s->asked != NULL &&
		    strcmp(p->name, s->asked) > 0)
			next = p;
	}
	return next != NULL ? next : first;
}

static void
on_leader(struct catalogd *c, bool known, const char *error)
{
	struct standby	*s = c->standby;

	if (!known) {
		log_debug("standby: server %s reports no leader: %s", s->asked,
		    str_or(error, "empty response"));
		ev_timer_set(s->timer, AGAIN_MS);
		return;
	}
	log_info("standby: server %s reports a leader; this node can join",
	    s->asked);
	ipc_send(child_parent(c->child), IMSG_PROMOTE, 0, NULL, 0, -1);
	ev_timer_set(s->timer, PROMOTED_MS);
}

static void
on_look(void *arg)
{
	struct catalogd		*c = arg;
	struct standby		*s = c->standby;
	const struct peer	*p = next_server(c);

	/* Else it is the next change of members that matters. */
	if (p == NULL || s->poll.call != NULL)
		return;
	str_set(&s->asked, p->name);
	leader_poll(&s->poll, s->asked);
}

void
standby_review(struct catalogd *c)
{
	if (c->standby != NULL && !ev_timer_pending(c->standby->timer))
		ev_timer_set(c->standby->timer, 0);
}

void
standby_start(struct catalogd *c)
{
	c->standby = xcalloc(1, sizeof(*c->standby));
	c->standby->poll = (struct leader_poll){ c, on_leader, NULL };
	c->standby->timer = ev_timer_new(c->ev, on_look, c);
}

void
standby_stop(struct catalogd *c)
{
	struct standby	*s = c->standby;

	if (s == NULL)
		return;
	if (s->poll.call != NULL)
		route_cancel(s->poll.call, c->route);
	ev_timer_free(s->timer);
	free(s->asked);
	free(s);
	c->standby = NULL;
}
