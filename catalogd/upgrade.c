/*
 * The preparation of an upgrade; see upgrade.h.
 */
#include <stdlib.h>

#include "catalogd/agent/agent_containers.h"
#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/agent_ports.h"
#include "catalogd/agent/container_wait.h"
#include "catalogd/agent/lifecycle.h"
#include "catalogd/agent/namesake.h"
#include "catalogd/handlers.h"
#include "catalogd/upgrade.h"
#include "common/base/log.h"
#include "common/net/capacity.h"
#include "common/privsep/helper.h"
#include "common/types/limits.h"

#define REPORTED_MAX	50	/* the log would cut a much longer list */
#define STORED_MAX_MB	256	/* of services, checks and their states */

/* There is no connection to a server. */
static enum rights_found
unresolved_token(const char *secret, const struct acl **acl, void *arg)
{
	(void)secret;
	(void)acl;
	(void)arg;
	return RIGHTS_ASKING;
}

static void
report_port(const struct port_conflict *conflict, void *arg)
{
	size_t *count = arg;

	if (++*count <= REPORTED_MAX)
		log_warnx("the %s %.200s %s %s, which %s%.200s",
		    conflict->of_check ? "check" : "service", conflict->id,
		    conflict->inherited ? "keeps" : "loses", conflict->address,
		    conflict->rival != NULL ? "belongs to the service " :
		    "is the agent's own or needs agent:write",
		    str_or(conflict->rival, ""));
}

static void
report_namesake(const char *kind, const char *id, const char *other, void *arg)
{
	size_t *count = arg;

	if (++*count <= REPORTED_MAX)
		log_warnx("the ID of the %s %.200s conflicts with %.200s, which "
		    "belongs to another service", kind, id, other);
}

/* The mesh is down until the start has read these files. */
static bool
is_too_large(const struct catalogd *c, struct agent_files *stored)
{
	const size_t mb = (size_t)(agent_files_size(stored) >> 20);

	if (mb <= quota_scaled(STORED_MAX_MB, c->cat.quota_multiplier))
		return false;
	log_warnx("the stored services and checks have %zu MiB, which would "
	    "delay the start; deregister those with the largest files in the "
	    "data directory, or raise limits.quota_multiplier", mb);
	return true;
}

/* Loads an agent that cannot change the running agent's registrations. */
static void
load(struct catalogd *c, struct agent_files *stored)
{
	struct agent_ops ops = catalogd_agent_ops;

	ops.token = unresolved_token;
	ops.arg = c;
	c->files = agent_files_open("", NULL);
	c->tokens = tokens_new("");
	c->agent = agent_new(&ops, c->tokens, 0);
	agent_configure(c->agent, &c->conf, &c->cat);
	agent_ports_enable(c->agent, capacity_listeners());
	if (c->cat.containers)
		agent_containers_expect(c->agent);
	catalogd_defs_load(c, stored);
}

static void
on_start(struct child *child, void *arg)
{
	struct catalogd		*c = arg;
	struct agent_files	*stored;
	const char		*largest;
	size_t			 ports = 0, ids = 0;

	c->child = child;
	c->ev = child_ev(child);
	if ((stored = agent_files_open(child_dir(child),
	    child_writer(child))) == NULL)
		exit(1);
	if (agent_files_kept_claims(stored))
		exit(PREPARE_UPGRADE_DONE);
	if (is_too_large(c, stored))
		exit(PREPARE_UPGRADE_CONFLICT);
	load(c, stored);
	ports_each_conflict(c->agent->ports, report_port, &ports);
	namesakes_audit(c->agent, report_namesake, &ids);
	if (ports > REPORTED_MAX || ids > REPORTED_MAX)
		log_warnx("more registrations conflict");
	if ((largest = agent_over_quota(c->agent)) != NULL)
		log_warnx("%.200s has more or larger registrations than fit on "
		    "this node; remove some, or raise limits.quota_multiplier",
		    largest);
	exit(ids == 0 && largest == NULL ? 0 : PREPARE_UPGRADE_CONFLICT);
}

int
upgrade_main(int argc, char **argv)
{
	static const struct sandbox_role role = {
		.name = "catalogd " PREPARE_UPGRADE_ARG,
		.files = true
	};
	static const struct child_ops	 ops = {
		.self = PROC_CATALOGD,
		.conf_item = catalogd_conf_item,
		.start = on_start,
		.role = &role
	};
	static struct catalogd		 c;

	(void)child_main(argc, argv, &ops, &c);
	return 1;
}
