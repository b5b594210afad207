/*
 * The preparation of an upgrade; see upgrade.h.
 */
#include <stdlib.h>

#include "catalogd/agent/agent_containers.h"
#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/mesh_claims.h"
#include "catalogd/agent/namesake.h"
#include "catalogd/catalogd.h"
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
report(const struct mesh_conflict *conflict, void *arg)
{
	const struct mesh_party	*loser = &conflict->loser;
	const struct mesh_party	*rival = &conflict->rival;
	size_t			*count = arg;

	if (++*count > REPORTED_MAX)
		return;
	if (rival->owner == NULL)
		log_warnx("the %s %.200s of %.200s uses the address %s, which "
		    "now needs agent:write; check that it is intended",
		    loser->kind, loser->id, loser->owner, conflict->address);
	else
		log_warnx("the %s %.200s of %.200s conflicts at %s with the %s "
		    "%.200s of %.200s", loser->kind, loser->id, loser->owner,
		    conflict->address, rival->kind, str_or(rival->id, ""),
		    rival->owner);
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

/*
 * Loads an agent that cannot change the running agent's registrations.  It does
 * not read the record of the claims, which the older version does not update.
 */
static bool
load(struct catalogd *c, struct agent_files *stored)
{
	struct agent_ops ops = catalogd_agent_ops;

	ops.token = unresolved_token;
	ops.arg = c;
	c->files = agent_files_open("", NULL);
	c->tokens = tokens_new("");
	c->agent = agent_new(&ops, c->tokens, 0);
	agent_configure(c->agent, &c->conf, &c->cat);
	mesh_claims_enable(c->agent, capacity_listeners());
	if (c->cat.containers)
		agent_containers_expect(c->agent);
	return catalogd_defs_load(c, stored);
}

static void
on_start(struct child *child, void *arg)
{
	struct catalogd		*c = arg;
	struct agent_files	*stored;
	const char		*largest;
	size_t			 conflicts = 0;
	bool			 complete;

	c->child = child;
	c->ev = child_ev(child);
	if ((stored = agent_files_open(child_dir(child),
	    child_writer(child))) == NULL)
		exit(1);
	if (agent_files_kept_claims(stored))
		exit(PREPARE_UPGRADE_DONE);
	if (is_too_large(c, stored))
		exit(PREPARE_UPGRADE_CONFLICT);
	/* A sidecar that does not load could hide a conflict. */
	complete = load(c, stored);
	mesh_claims_audit(c->agent, report, &conflicts);
	namesakes_audit(c->agent, report_namesake, &conflicts);
	if (conflicts > REPORTED_MAX)
		log_warnx("%zu more registrations conflict",
		    conflicts - REPORTED_MAX);
	if ((largest = mesh_claims_over_budget(c->agent)) != NULL)
		log_warnx("%.200s has more than its share of this node's "
		    "listeners, named ports or automatic ports; see proxyd(8) "
		    "for the limits", largest);
	else if ((largest = agent_over_quota(c->agent)) != NULL)
		log_warnx("%.200s has more or larger registrations than fit on "
		    "this node; remove some, or raise limits.quota_multiplier",
		    largest);
	agent_files_save_claims(stored, c->agent);
	if (agent_files_flush(stored) != 0)
		exit(1);
	exit(complete && conflicts == 0 && largest == NULL ? 0 :
	    PREPARE_UPGRADE_CONFLICT);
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
