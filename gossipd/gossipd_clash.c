/*
 * Consul's servers in a pool of ours: servers of a datacenter do not mix, for
 * either would take the other's log for its own.
 *
 *	a server with a log	starts, logs whom it sees, does not let him in
 *	one without		is a newcomer: it lets them in, and discod makes
 *				it a follower.  It asks those whom others name,
 *				for what they name may be gone, or be this host
 *				as it was before
 *	one that restores a	does not start, because it would begin a log
 *	backup or has new keys	beside theirs
 *	a stranger comes	is told why, and is not let in
 *	others name him		is not let in by their word, and asked: disco
 *				may have taken his place, and answers the pings
 *				that keep his old tags alive
 *	another knows him	is a member all the same; he is left out of what
 *				it tells
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/snapshot/raft_dir.h"
#include "common/base/util.h"
#include "gossipd/founding.h"
#include "gossipd/gossipd.h"
#include "gossipd/reunion.h"

bool
clash_log_exists(const struct msg_setup *s)
{
	const char	*dir = str_empty(s->chroot) ? s->dir : s->chroot;
	char		*path;
	bool		 found;

	if (str_empty(dir))
		return false;
	(void)xasprintf(&path, "%s/../catalog", dir);
	found = replica_dir_has_log(path);
	free(path);
	return found;
}

bool
clash_is_newcomer(const struct gossipd *g)
{
	const struct conf_agent	*a = &g->agent;

	return a->server && !a->takeover && !a->dev && !g->has_log &&
	    !g->conf.new_keys && str_empty(child_setup(g->child)->restore);
}

void
clash_log_begun(struct gossipd *g)
{
	g->has_log = true;
	g->lan.rules.newcomer = g->wan.rules.newcomer = g->consul_seen = false;
}

void
clash_report(struct gossipd *g)
{
	if (g->consul_seen)
		ipc_send(child_parent(g->child), IMSG_CONSUL_SEEN, 0, NULL, 0,
		    -1);
	g->consul_seen = false;
}

void
clash_heard(struct pool *p, const struct swim_said *a)
{
	struct sockaddr_storage	ss;

	if (pool_allowed(p, &a->addr) &&
	    gaddr_to_sockaddr(&a->addr, &ss) == 0 &&
	    pool_take_line(p, SAY_HEARD, &a->addr))
		net_exchange(p, &ss, NET_LOOK, NULL, NULL);
}

static void
clash_say(struct pool *p, const struct swim_said *a)
{
	if (pool_take_line(p, SAY_CLASH, &a->addr))
		log_errorx("%smember %.*s: rejected: %s", p->prefix,
		    (int)a->name.n, (const char *)a->name.p,
		    consul_server_clash(&p->rules, a));
}

/* Is it this node, as it is now? */
static bool
is_this_node(const struct pool *p, const struct swim_said *a)
{
	const struct ident	*self = swim_self(serf_swim(p->serf));

	return span_same(a->name, ident_name_span(self)) &&
	    gaddr_same(&a->addr, &self->addr) &&
	    span_same(a->meta, ident_meta(self));
}

static void
note_heard(struct seen *seen, const struct gaddr *a)
{
	if (seen->nheard < NELEM(seen->heard))
		seen->heard[seen->nheard++] = *a;
}

/*
 * Reads one member at a time, so that it also checks a state with more members
 * than this node accepts.
 */
char *
clash_in(struct pool *p, const struct sockaddr_storage *peer, const uint8_t *m,
    size_t n)
{
	struct gaddr		 from = gaddr_from_sockaddr(peer);
	struct ml_header	 h;
	struct swim_said	 a;
	struct rbuf		 r;
	char			*why = NULL;
	size_t			 i;
	bool			 rival;

	memset(&p->seen, 0, sizeof(p->seen));
	rb_init(&r, m + 1, n - 1);
	body_decode(&ml_header_body, &r, &h);
	for (i = 0; rb_ok(&r) && i < h.nodes && why == NULL; i++) {
		if (!swim_state_member(&r, &a))
			continue;
		p->seen.itself = h.nodes == 1 && is_this_node(p, &a);
		/* A voter may advertise another of its addresses by now. */
		p->seen.voter |= a.state == SWIM_ALIVE &&
		    reunion_is_voter(p, a.meta);
		pool_note_features(p, a.meta);
		rival = founding_is_rival(p, &a);
		if (!rival && consul_server_clash(&p->rules, &a) == NULL)
			continue;
		if (h.nodes != 1 && !gaddr_same_ip(&a.addr, &from)) {
			note_heard(&p->seen, &a.addr);
			continue;
		}
		if (rival) {
			why = founding_rival_error(&a);
			retry_refuse(p->g, why);
			break;
		}
		if (p->rules.newcomer) {
			p->g->consul_seen = true;
			continue;
		}
		clash_say(p, &a);
		rejection_note(&p->rejected, &from,
		    consul_server_clash(&p->rules, &a));
		(void)xasprintf(&why, "%.*s: %s", (int)a.name.n,
		    (const char *)a.name.p, consul_server_clash(&p->rules, &a));
	}
	pool_announce_features(p->g);
	return why;
}
