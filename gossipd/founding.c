/*
 * Detection of an existing cluster by a server that would create a new one.
 */
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/types/names.h"
#include "gossipd/founding.h"
#include "gossipd/swim/tags.h"

#define USE_A_TICKET	"only one server creates a secure cluster, so run " \
			"\"discoctl ticket -server\" on a running server and " \
			"start this one with -ticket; if none is running " \
			"yet, start only one"

bool
founding_is_pending(const struct gossipd *g)
{
	return g->agent.server && g->agent.bootstrap && !g->agent.dev &&
	    !g->has_log && g->start_joins > 0 &&
	    child_setup(g->child)->restarts == 0;
}

bool
founding_is_restore(const struct gossipd *g)
{
	return g->agent.server && !g->agent.dev && !g->has_log &&
	    !str_empty(child_setup(g->child)->restore);
}

/* A restore replaces failed servers, and during a migration those of Consul. */
static bool
may_have_cluster(const struct gossipd *g, const struct serf_member *m)
{
	if (!founding_is_restore(g))
		return m->status != MEMBER_LEFT;
	return m->status == MEMBER_ALIVE &&
	    tag_has(ident_meta(m->id), TAG_DISCO);
}

const char *
founding_other_server(struct gossipd *g)
{
	const struct serf_member	*m;
	uint32_t			 i = 0;

	while ((m = serf_member_next(g->lan.serf, &i)) != NULL)
		if (may_have_cluster(g, m) &&
		    m->id->num != swim_self(serf_swim(g->lan.serf))->num &&
		    (consul_valid_server(ident_meta(m->id)) ||
		    tag_has(ident_meta(m->id), TAG_STANDBY)))
			return ident_name(m->id);
	return NULL;
}

char *
founding_obstacle(struct gossipd *g, bool final)
{
	const char	*server;
	char		*why = NULL;

	if (!founding_is_pending(g))
		return NULL;
	if (g->lan.foreign_peer[0] != '\0')
		xasprintf(&why, "refusing to create a second cluster: %s "
		    "belongs to a cluster whose gossip key this server lacks; "
		    "%s; for a separate cluster, empty the data directory and "
		    "do not join that address", g->lan.foreign_peer,
		    g->conf.new_keys ? USE_A_TICKET : "to join it, start this "
		    "server with a server ticket, or with its key in -encrypt");
	else if (!g->conf.new_keys)
		return NULL;
	else if ((server = founding_other_server(g)) != NULL)
		xasprintf(&why, "refusing to create a second cluster: %s is "
		    "already a server; " USE_A_TICKET, server);
	/* If all hosts have the same list, any two founders find each other. */
	else if (final && g->agent.bootstrap_expect > 1 &&
	    !g->lan.reached_itself)
		xasprintf(&why, "refusing to create a cluster: no join address "
		    "leads to this server; list all servers in -retry-join on "
		    "the first one, and start the others with -ticket");
	return why;
}

bool
founding_is_rival(const struct pool *p, const struct swim_said *a)
{
	return p->g->conf.rebuilds && founding_is_restore(p->g) &&
	    (a->state == SWIM_ALIVE || a->state == SWIM_SUSPECT) &&
	    !gaddr_same(&a->addr, &p->rules.addr) &&
	    consul_valid_server(a->meta) && tag_has(a->meta, TAG_DISCO) &&
	    !tag_has(a->meta, TAG_STANDBY) && tag_is(a->meta, "dc", p->rules.dc);
}

char *
founding_rival_error(const struct swim_said *a)
{
	char	*text, ip[ADDR_TEXT_MAX];

	xasprintf(&text, "refusing to restore the backup: the server %.*s at %s "
	    "is running; to rehearse a restore, use a host without join "
	    "addresses (see docs/guides/recovery.md); for a real recovery, no "
	    "earlier server may run", (int)a->name.n, (const char *)a->name.p,
	    gaddr_ip_text(&a->addr, ip));
	return text;
}

void
founding_note_key(struct pool *p, const struct sockaddr_storage *peer,
    bool incoming)
{
	struct gaddr	from = gaddr_from_sockaddr(peer);
	char		ip[ADDR_TEXT_MAX];

	if (p->wan || !p->g->agent.server)
		return;
	if (!incoming) {
		(void)addr_ip(peer, p->foreign_peer, sizeof(p->foreign_peer));
		return;
	}
	if (pool_take_line(p, SAY_FOREIGN, &from))
		log_errorx("%s contacts this server with an unknown gossip "
		    "key; if this server has lost its data directory, it now "
		    "runs a second, empty cluster and must be enrolled again; "
		    "otherwise that host has an outdated key",
		    gaddr_ip_text(&from, ip));
}
