/*
 * dockd: the only daemon that talks to the container engine.  It reports the
 * services that containers declare to catalogd, and runs Docker checks for
 * checkd.  It holds no ACL token.
 */
#include "common/base/log.h"
#include "dockd/follow.h"
#include "dockd/runs.h"

struct dockd {
	struct conf_agent	 agent;
	struct conf_dock	 conf;
	struct docker		*engine;
	struct runs		*runs;		/* NULL before the start */
	struct follower		*follower;	/* NULL: Docker checks only */
};

static void
on_conf_item(struct child *child, enum conf_kind kind, struct rbuf *r,
    void *arg)
{
	struct dockd	*d = arg;
	struct schema	*schema = &conf_dock_schema;
	void		*conf = &d->conf;

	(void)child;
	if (kind == CONF_AGENT) {
		schema = &conf_agent_schema;
		conf = &d->agent;
	}
	schema_clear(schema, conf);
	if (schema_decode(schema, r, conf) == -1)
		fatalx("configuration: %s: %s", schema->name, r->err);
}

/* The node's address may have changed, and checks with it. */
static void
on_conf_done(struct child *child, bool first, void *arg)
{
	struct dockd	*d = arg;

	(void)child;
	if (!first && d->follower != NULL)
		follow_refresh(d->follower);
}

static void
on_start(struct child *child, void *arg)
{
	struct dockd	*d = arg;

	d->engine = docker_new(child);
	d->runs = runs_new(child, d->engine, &d->conf);
	if (d->conf.follow)
		d->follower = follow_new(child, d->engine, &d->agent);
}

static void
on_link(struct child *child, enum proc peer, struct ipc *link, void *arg)
{
	struct dockd	*d = arg;

	(void)child;
	if (peer == PROC_CATALOGD && link != NULL && d->follower != NULL)
		follow_report(d->follower);
	else if (peer == PROC_CHECKD && link == NULL && d->runs != NULL)
		runs_disown(d->runs);
}

static void
on_message(struct child *child, enum proc peer, struct ipc *link,
    const struct imsg *m, void *arg)
{
	struct dockd	*d = arg;

	(void)child;
	(void)peer;
	(void)link;
	switch ((int)m->type) {
	case IMSG_ENGINE_DIALED:
	case IMSG_ENGINE_FAILED:
		docker_dialed(d->engine, m);
		break;
	case IMSG_DOCKER_RUN:
		runs_start(d->runs, m);
		break;
	default:
		imsg_fault(m, NULL);
	}
}

static void
on_stop(struct child *child, void *arg)
{
	struct dockd	*d = arg;

	(void)child;
	follow_free(d->follower);
	runs_free(d->runs);
	docker_free(d->engine);
	schema_clear(&conf_agent_schema, &d->agent);
	schema_clear(&conf_dock_schema, &d->conf);
}

int
main(int argc, char **argv)
{
	static const struct sandbox_role role = { .name = "dockd" };
	static const struct child_ops	 ops = {
		.self = PROC_DOCKD, .conf_item = on_conf_item,
		.conf_done = on_conf_done, .start = on_start, .link = on_link,
		.msg = on_message, .stop = on_stop, .role = &role
	};
	struct dockd			 d = { 0 };

	return child_main(argc, argv, &ops, &d);
}
