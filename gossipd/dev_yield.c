/*
 * The rule by which a server with -dev becomes a client; see dev_yield.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/cluster_id.h"
#include "gossipd/dev_yield.h"
#include "gossipd/gossipd.h"
#include "gossipd/swim/tags.h"

#define PING_NS		(2 * NS_PER_S)	/* the timeout, and the interval */
#define PINGS_MAX	16		/* in one round */
#define PING_SEQ	0		/* SWIM's own numbers begin at 1. */

/* The names decide a tie, so that only one of two agents yields. */
static bool
started_earlier(const struct gossipd *g, const char *name, struct span tag)
{
	char		*text = xmemdup_str(tag.p, tag.n);
	const uint64_t	 started_ms = strtoull(text, NULL, 10);

	free(text);
	return started_ms < g->started_ms ||
	    (started_ms == g->started_ms && strcmp(name, g->lan.name) < 0);
}

static bool
yields_to(const struct gossipd *g, const struct serf_member *m)
{
	const struct span	meta = ident_meta(m->id);
	struct span		started;

	if (m->status != MEMBER_ALIVE || !consul_valid_server(meta) ||
	    !tag_has(meta, TAG_DISCO))
		return false;
	if (tag_get(meta, TAG_DEV, &started))
		return started_earlier(g, ident_name(m->id), started);
	/* A server before 1.2 has no such tag, and probably has a log. */
	return !tag_is(meta, TAG_CLUSTER, CLUSTER_ID_NONE);
}

static bool
can_yield(const struct gossipd *g)
{
	return g->agent.dev && g->agent.server &&
	    str_empty(child_setup(g->child)->restore);
}

/* Returns false if there is no server to yield to. */
static bool
ping_servers(struct gossipd *g, uint64_t now)
{
	const struct serf_member	*m;
	uint32_t			 i = 0;
	unsigned			 sent = 0;

	while (sent < PINGS_MAX &&
	    (m = serf_member_next(g->lan.serf, &i)) != NULL)
		if (yields_to(g, m)) {
			net_tcp_ping(&g->lan, m->id, PING_SEQ, now + PING_NS);
			sent++;
		}
	if (sent > 0)
		g->dev.next_ping_ns = now + PING_NS;
	return sent > 0;
}

bool
dev_yield_review(struct gossipd *g)
{
	struct dev_yield	*d = &g->dev;
	char			 addr[ADDR_TEXT_MAX];
	uint64_t		 now;

	if (!d->due || !can_yield(g))
		return false;
	if (d->answered.len != 0) {
		(void)gaddr_text(&d->answered, addr);
		ipc_send(child_parent(g->child), IMSG_YIELD, 0, addr,
		    strlen(addr), -1);
		*d = (struct dev_yield){ 0 };
	} else if ((now = gossipd_now()) >= d->next_ping_ns)
		d->due = ping_servers(g, now);
	return d->due;
}

void
dev_yield_acked(struct pool *p, const struct ident *id)
{
	struct gossipd			*g = p->g;
	const struct serf_member	*m;

	if (!p->wan && g->dev.due && can_yield(g) &&
	    (m = serf_member_find(p->serf, ident_name_span(id))) != NULL &&
	    yields_to(g, m))
		g->dev.answered = id->addr;
}
