/*
 * The creation of a new cluster by a single server.
 */
#include <stdlib.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "discod/children.h"
#include "discod/config/config_int.h"
#include "discod/config/denial.h"
#include "discod/founding.h"
#include "discod/takeover/standby.h"

static void
remove_file(const struct parent *p, const char *name)
{
	char	*path = config_secure_path(p->cfg.data_dir, name);

	(void)unlink(path);
	free(path);
}

bool
founding_has_new_keys(const struct parent *p)
{
	char	*path;
	bool	 found;

	if (!p->cfg.secured || !p->cfg.agent.server ||
	    p->cfg.catalog.secure.servers.n > 0)
		return false;
	path = config_secure_path(p->cfg.data_dir, SECURE_FOUNDING);
	found = access(path, F_OK) == 0;
	free(path);
	return found;
}

/* Returns true if the keys came from the primary datacenter. */
static bool
is_secondary(const struct parent *p)
{
	return p->cfg.catalog.secure.join_wan.n > 0;
}

void
founding_configure(struct parent *p)
{
	struct conf_agent	*a = &p->cfg.agent;

	if (!a->server || a->read_replica || a->dev || standby_has_log(p))
		return;
	if (p->cfg.bootstrap_error != NULL) {
		a->bootstrap = false;
		a->bootstrap_expect = 0;
		return;
	}
	if (p->cfg.restore != NULL) {
		/* With these values, catalogd asks the other servers first. */
		if (p->servers_seen) {
			a->bootstrap = false;
			a->bootstrap_expect = 1;
		}
		return;
	}
	p->cfg.gossip.new_keys = founding_has_new_keys(p);
	if (!a->bootstrap && !p->cfg.gossip.new_keys)
		return;
	a->bootstrap = false;
	/* It joined with a ticket, or has had peers: the cluster exists. */
	if (p->cfg.catalog.secure.servers.n > 0)
		a->bootstrap_expect = 0;
	else if (p->servers_seen)
		a->bootstrap_expect = 1;
	else
		a->bootstrap = true;
}

void
founding_defer(struct parent *p)
{
	if (!p->log_pending)
		return;
	p->servers_seen = true;
	founding_configure(p);
}

void
founding_restore(struct parent *p)
{
	if (p->cfg.restore == NULL || !p->servers_seen ||
	    p->phase != SUITE_RUNNING)
		return;
	log_info("restore: no running server has a Raft log; restarting "
	    "catalogd with %s", p->cfg.restore);
	p->servers_seen = false;
	p->cfg.agent.bootstrap = true;
	kid_renew(p, PROC_CATALOGD);
}

void
founding_commit(struct parent *p)
{
	if (p->cfg.gossip.new_keys && !is_secondary(p))
		log_warnx("created a new, empty cluster with a new CA; if this "
		    "server belonged to a cluster before, restart it with a "
		    "server ticket from that cluster");
	if (p->cfg.secured)
		remove_file(p, SECURE_FOUNDING);
}

void
founding_abort(struct parent *p)
{
	static const char *const names[] = {
		SECURE_STATE_FILE, SECURE_NODE, SECURE_CA_KEY, SECURE_CA,
		SECURE_FOUNDING
	};
	char	*dir;
	size_t	 i;

	/* A secondary keeps its keys, because its ticket is used up. */
	if (!founding_has_new_keys(p) || standby_has_log(p) ||
	    is_secondary(p))
		return;
	denial_forget_phase(p->cfg.data_dir);
	for (i = 0; i < NELEM(names); i++)
		remove_file(p, names[i]);
	dir = config_secure_path(p->cfg.data_dir, "");
	(void)rmdir(dir);
	free(dir);
}
