/*
 * Hosts of a secure cluster follow its CA, which is in the catalog.  Each says in
 * a tag which roots its files have, that of its own certificate first.
 *
 *	a server	compares its files with its own catalog
 *	a client	compares its tag with those of living servers
 *
 * Where they differ discod is told, and renews the files (discod/provision/secure.c): a
 * server's with the CA that comes along, a client's by asking that server.  It
 * reads them again, and so the tag changes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/roots.h"
#include "catalogd/server/ca/cluster_ca.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/pki/secure_phase.h"
#include "common/pki/x509.h"
#include "common/query/query_loop.h"
#include "common/types/ticket.h"

/* For each member: clients do not come to the servers all at once. */
#define SPREAD_MS	5

/* discod logs why an attempt failed. */
static const struct query_pace pace = { 0, 2000, 300000, false };

struct roots {
	struct ev_timer	*timer;
	unsigned	 attempts;
	bool		 strange;	/* see is_strange() */
};

/* A server that knows others is worth another attempt at once. */
void
roots_look(struct catalogd *c, struct peer *p, const struct member *m)
{
	const char	*roots = str_or(strmap_get(&m->tags, TAG_ROOTS), "");

	if (strcmp(str_or(p->roots, ""), roots) == 0)
		return;
	str_set(&p->roots, roots);
	if (p->server && c->roots != NULL) {
		ev_timer_stop(c->roots->timer);
		c->roots->attempts = 0;
	}
}

/* Any living server that knows other roots, as "10.0.0.1:8300".  NULL: none does,
 * or but a few, which have not followed themselves. */
static char *
find_other(struct catalogd *c)
{
	struct peer		*p, *one = NULL;
	struct rng		 r;
	char			 addr[ADDR_TEXT_MAX];
	uint32_t		 n = 0, same = 0;

	rng_seed_os(&r);
	RB_FOREACH(p, server_peers, &c->lan.server_peers) {
		if (!p->server || p->status != MEMBER_ALIVE ||
		    str_empty(p->roots))
			continue;
		if (strcmp(p->roots, c->conf.roots) == 0)
			same++;
		else if (rng_below(&r, ++n) == 0)
			one = p;
	}
	if (one == NULL || same > n || !peer_address(one, addr))
		return NULL;
	return xstrdup(addr);
}

/* Do the files need anything?  Then the errand says what. */
static bool
is_behind(struct catalogd *c, struct errand *e)
{
	const struct secure_certs	*has = &c->cat.certs;

	if (str_empty(c->conf.roots))
		return false;
	if (c->server == NULL)
		return (e->ahead = find_other(c)) != NULL;
	return server_ca_certs(c->server, &e->certs) &&
	    (strcmp(e->certs.ca, str_or(has->ca, "")) != 0 ||
	    strcmp(e->certs.ca_key, str_or(has->ca_key, "")) != 0);
}

/* Does no other living server know the root that signed for this node?  Then it
 * was away until that had gone. */
static bool
is_strange(struct catalogd *c)
{
	struct peer	*p;
	char		 own[CRT_MARK_LEN + 1];
	bool		 strange = false;

	(void)snprintf(own, sizeof(own), "%s", str_or(c->conf.roots, ""));
	RB_FOREACH(p, server_peers, &c->lan.server_peers) {
		if (!p->server || p->status != MEMBER_ALIVE ||
		    str_empty(p->roots) ||
		    strcmp(p->name, c->conf.node_name) == 0)
			continue;
		if (strstr(p->roots, own) != NULL)
			return false;
		strange = true;
	}
	return strange;
}

/* A client hears from discod what to do, which asks a server. */
static void
warn_strange(struct catalogd *c)
{
	bool	 strange = c->server != NULL && !str_empty(c->conf.roots) &&
		    is_strange(c);

	if (strange && !c->roots->strange)
		log_warnx("no other server trusts the root CA that signed this "
		    "server's certificate; if this server was down during a CA "
		    "rotation, start it with a new ticket from \"discoctl "
		    "ticket -server -node=%s\"",
		    shell_word(c->conf.node_name).text);
	c->roots->strange = strange;
}

static void
on_roots(void *arg)
{
	struct catalogd	*c = arg;
	struct errand	 e = { 0 };

	warn_strange(c);
	if (is_behind(c, &e)) {
		ipc_send_schema(child_parent(c->child), IMSG_ROOTS, 0,
		    &errand_schema, &e);
		ev_timer_set(c->roots->timer,
		    query_backoff_ms(&pace, ++c->roots->attempts, NULL));
	} else
		c->roots->attempts = 0;
	schema_clear(&errand_schema, &e);
}

void
roots_review(void *arg)
{
	struct catalogd	*c = arg;
	struct rng	 r;
	uint64_t	 spread = 0;

	if (c->roots == NULL || ev_timer_pending(c->roots->timer))
		return;
	if (c->server == NULL) {
		rng_seed_os(&r);
		spread = rng_below(&r,
		    (uint32_t)(c->lan.npeers * SPREAD_MS + 1));
	}
	ev_timer_set(c->roots->timer, spread);
}

void
roots_start(struct catalogd *c)
{
	c->roots = xcalloc(1, sizeof(*c->roots));
	c->roots->timer = ev_timer_new(c->ev, on_roots, c);
}

void
roots_stop(struct catalogd *c)
{
	if (c->roots != NULL)
		ev_timer_free(c->roots->timer);
	free(c->roots);
	c->roots = NULL;
}
