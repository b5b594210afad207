/*
 * A standby: a server that has no log yet and may not begin one.  It is a
 * client to everybody, beside servers of any kind, and a server as soon as there
 * is a log of disco's that it can join.
 *
 *	start		no log below the data directory: a standby
 *	PROMOTE		catalogd has found a server that knows a leader: the
 *			daemons that are another thing on a server start anew,
 *			with the sockets, members and registrations they have
 *	a log exists	an ordinary server, whatever the key says
 */
#include <stdlib.h>

#include "common/base/log.h"
#include "common/snapshot/raft_dir.h"
#include "common/base/util.h"
#include "discod/children.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/listen.h"
#include "discod/takeover/standby.h"

/* What is another program on a server than on a client. */
static const enum proc changing[] = { PROC_GOSSIPD, PROC_RPCD, PROC_CATALOGD };

bool
standby_has_log(const struct parent *p)
{
	char	*path;
	bool	 found;

	xasprintf(&path, "%s/%s", str_or(p->cfg.data_dir, ""),
	    dirs_name(PROC_CATALOGD));
	found = replica_dir_has_log(path);
	free(path);
	return found;
}

/* Replaces the defaults of -dev and of a server with those of a client. */
static void
configure_dev_client(struct parent *p)
{
	const struct values	*v = p->cfg.values;
	struct conf_gossip	*g = &p->cfg.gossip;

	/* Its next start has a new node ID, so the name must become free. */
	if (!v_set(v, KEY_LEAVE_ON_TERM))
		p->cfg.leave_on_terminate = true;
	if (!v_set(v, KEY_SKIP_LEAVE_INT))
		p->cfg.skip_leave_on_interrupt = false;
	/* With short timeouts, it would declare healthy members failed. */
	if (v_where(v, KEY_LAN_PROBE_INTERVAL) == NULL)
		g->lan.probe_interval = 0;
	if (v_where(v, KEY_LAN_PROBE_TIMEOUT) == NULL)
		g->lan.probe_timeout = 0;
	if (v_where(v, KEY_LAN_SUSPICION) == NULL)
		g->lan.suspicion_mult = 0;
	/* The new gossipd has no snapshot of the members. */
	if (!strs_has(&g->retry_join, p->yielded_to))
		strs_add(&g->retry_join, p->yielded_to);
}

void
standby_configure(struct parent *p)
{
	struct conf_agent	*a = &p->cfg.agent;

	if (a->standby || p->was_standby) {
		/* It joins a log, and begins none beside it. */
		a->bootstrap = false;
		a->bootstrap_expect = 0;
	}
	if (p->yielded_to != NULL)
		configure_dev_client(p);
	a->standby = p->standby && p->yielded_to == NULL;
	a->takeover = p->ballot != NULL;
	a->follower = p->follower;
	a->server = a->server && !p->standby;
}

void
standby_init(struct parent *p)
{
	if (!p->cfg.agent.standby)
		return;
	p->standby = !standby_has_log(p);
	standby_configure(p);
}

static void
change_role(struct parent *p, bool server)
{
	p->standby = !server;
	p->follower = !server && p->yielded_to == NULL;
	p->cfg.agent.server = true;
	standby_configure(p);
	for (size_t i = 0; i < NELEM(changing); i++)
		kid_renew(p, changing[i]);
	kids_send_conf(p);
}

void
standby_promote(struct parent *p, const char *why)
{
	if (!p->cfg.agent.standby || p->phase != SUITE_RUNNING ||
	    listen_as_server(p) == -1)
		return;
	log_info("standby: %s; this node is now a server", why);
	change_role(p, true);
}

void
standby_demote(struct parent *p)
{
	change_role(p, false);
}

void
standby_yield(struct parent *p, const char *server)
{
	if (!p->cfg.agent.dev || !p->cfg.agent.server ||
	    (p->phase != SUITE_STARTING && p->phase != SUITE_RUNNING))
		return;
	log_warnx("-dev: %s is already a server; this agent becomes its client, "
	    "keeps its services, and drops its keys and other data", server);
	p->yielded_to = xstrdup(server);
	p->was_standby = true;
	p->log_pending = false;
	listen_as_client(p);
	standby_demote(p);
}
