/*
 * checkd: probes services over the network and by scripts.  Owns when a check
 * runs, with which limits, and what its result is; which checks there are, and
 * what becomes of a result, is catalogd's.  Also fetches documents for it.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "checkd/checkd.h"
#include "checkd/ports.h"
#include "checkd/roots.h"

/* Results wait in the outbox while this much is unsent. */
#define BACKLOG_BYTES	(256u << 10)

/* Nothing beyond sockets, which every child may use. */
static const struct sandbox_role checkd_role = {
	.name = "checkd", .dials = true
};

static void
on_prepare(struct child *c, void *arg)
{
	struct checkd	*k = arg;
	int		 roots = roots_open();

	(void)c;
	k->hosts = hosts_load(NULL);
	ports_load();
	k->prober.net.trust = trust_new(roots);
	trust_allow_legacy(k->prober.net.trust);
	k->system = trust_new(roots == -1 ? -1 : dup(roots));
	k->external.net.trust = trust_new(roots == -1 ? -1 : dup(roots));
	trust_allow_legacy(k->external.net.trust);
}

static void
on_conf_item(struct child *c, enum conf_kind kind, struct rbuf *b, void *arg)
{
	struct checkd	*k = arg;

	(void)c;
	if (kind == CONF_AGENT)
		return;
	if (kind != CONF_CHECKD)
		fatalx("configuration of kind %d is not for checkd",
		    (int)kind);
	schema_clear(&conf_checkd_schema, &k->conf);
	if (schema_decode(&conf_checkd_schema, b, &k->conf) == -1)
		fatalx("check configuration: %s", b->err);
}

static void
on_conf_done(struct child *c, bool first, void *arg)
{
	struct checkd	*k = arg;

	(void)c;
	(void)first;
	k->prober.output_max = k->conf.output_max_size;
	str_set(&k->prober.agent_name, k->conf.agent_name);
	if (nets_set(&k->prober.net.allow, &k->conf.allow_targets) == -1 ||
	    nets_set(&k->external.net.allow, &k->conf.allow_targets) == -1)
		fatalx("check_allow_targets contains an invalid network");
	trust_configure(k->prober.net.trust, &k->conf.tls);
	trust_extend(k->external.net.trust, k->conf.tls.ca);
	str_set(&k->external.agent_name, k->conf.agent_name);
	if (k->conf.tls.key != NULL)
		explicit_bzero(k->conf.tls.key, strlen(k->conf.tls.key));
}

/*
 * External checks are defined by any client that may write the catalog.  They
 * therefore never get the agent's certificate, or a link to execd or dockd.
 */
static void
start_external(struct checkd *k, uint64_t seed)
{
	struct net	*net = &k->external.net;

	net->ev = k->prober.net.ev;
	net->poller = k->prober.net.poller;
	net->resolver = k->prober.net.resolver;
	net->guard = k->prober.net.guard;
	net->external = true;
	k->external.outbox = k->prober.outbox;
	k->external.scripts = k->external.docker = scripts_new();
	k->external_checks = checks_new(net->ev, &k->external, seed,
	    checkd_external_result, k);
}

static void
stop_external(struct checkd *k)
{
	checks_free(k->external_checks);
	scripts_free(k->external.scripts);
	free(k->external.agent_name);
	trust_free(k->external.net.trust);
	nets_clear(&k->external.net.allow);
}

static bool
is_congested(void *child)
{
	return ipc_queued(child_link(child, PROC_CATALOGD)) >= BACKLOG_BYTES;
}

static void
on_start(struct child *c, void *arg)
{
	struct checkd	*k = arg;
	struct ev	*ev = child_ev(c);
	struct rng	 rng;

	k->child = c;
	rng_seed_os(&rng);
	k->prober.net.ev = ev;
	k->prober.net.poller = poller_new(ev);
	k->prober.net.resolver = resolver_new(k->hosts);
	k->prober.net.guard = mesh_guard_new();
	k->prober.outbox = outbox_new(ev, is_congested, c);
	k->prober.scripts = scripts_new();
	k->prober.docker = scripts_new();
	k->checks = checks_new(ev, &k->prober, rng_next(&rng), checkd_result,
	    k);
	if (k->conf.fast_checks)
		checks_enable_fast(k->checks);
	else if (k->conf.hints)
		checks_enable_hints(k->checks);
	start_external(k, rng_next(&rng));
	k->fetches = fetches_new(&k->prober.net, k->system, checkd_fetched, k);
	resolver_link(k->prober.net.resolver, child_link(c, PROC_DNSD));
	scripts_link(k->prober.scripts, child_link(c, PROC_EXECD));
	scripts_link(k->prober.docker, child_link(c, PROC_DOCKD));
}

static void
on_report(struct loop_report *report, void *arg)
{
	const struct checkd	*k = arg;

	if (k->checks == NULL)
		return;
	checks_report(k->checks, report);
	if (checks_count(k->external_checks) > 0)
		checks_report(k->external_checks, report);
}

static void
on_leave(struct child *c, void *arg)
{
	struct checkd	*k = arg;

	checks_stop(k->checks);
	checks_stop(k->external_checks);
	child_left(c);
}

static void
on_stop(struct child *c, void *arg)
{
	struct checkd	*k = arg;

	(void)c;
	checks_free(k->checks);
	k->checks = NULL;
	stop_external(k);
	fetches_free(k->fetches);
	mesh_guard_free(k->prober.net.guard);
	free(k->prober.agent_name);
	scripts_free(k->prober.scripts);
	scripts_free(k->prober.docker);
	resolver_free(k->prober.net.resolver);
	trust_free(k->prober.net.trust);
	outbox_free(k->prober.outbox);
	poller_free(k->prober.net.poller);
	nets_clear(&k->prober.net.allow);
	hosts_free(k->hosts);
	schema_clear(&conf_checkd_schema, &k->conf);
}

static const struct child_ops checkd_ops = {
	.self = PROC_CHECKD,
	.prepare = on_prepare,
	.link = checkd_link,
	.conf_item = on_conf_item,
	.conf_done = on_conf_done,
	.start = on_start,
	.msg = checkd_msg,
	.report = on_report,
	.leave = on_leave,
	.stop = on_stop,
	.role = &checkd_role
};

int
main(int argc, char **argv)
{
	struct checkd	 k;

	memset(&k, 0, sizeof(k));
	return child_main(argc, argv, &checkd_ops, &k);
}
