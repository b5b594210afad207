/*
 * The rule by which a server with -dev becomes a client; see dev_yield.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/cluster_id.h"
#include "gossipd/dev_yield.h"
#include "gossipd/gossipd.h"
#include "gossipd/swim/tags.h"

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

void
dev_yield_review(struct gossipd *g)
{
	const struct serf_member	*m;
	struct sockaddr_storage		 ss;
	char				 addr[ADDR_TEXT_MAX];
	uint32_t			 i = 0;

	if (!g->dev_review_due || !g->agent.dev || !g->agent.server ||
	    !str_empty(child_setup(g->child)->restore))
		return;
	g->dev_review_due = false;
	while ((m = serf_member_next(g->lan.serf, &i)) != NULL)
		if (yields_to(g, m) &&
		    gaddr_to_sockaddr(&m->id->addr, &ss) == 0) {
			(void)addr_text(&ss, addr, sizeof(addr));
			ipc_send(child_parent(g->child), IMSG_YIELD, 0, addr,
			    strlen(addr), -1);
			return;
		}
}
