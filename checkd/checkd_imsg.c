/*
 * What checkd hears and says: checks of catalogd and their results, the ports
 * of the mesh, names of dnsd, commands of execd and dockd.
 */
#include <stdlib.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "checkd/checkd.h"

static void
on_check_set(struct checks *checks, const struct imsg *m)
{
	struct msg_check	 def;

	if (!imsg_read(m, &msg_check_schema, &def))
		return;
	checks_set(checks, &def);
	schema_clear(&msg_check_schema, &def);
}

static void
on_check_remove(struct checks *checks, const struct imsg *m)
{
	char	*id = xmemdup_str(m->body, m->len);

	checks_remove(checks, id);
	free(id);
}

static void
on_checks_ask(struct checkd *k, struct ipc *ipc, const struct imsg *im)
{
	struct msg_check_runs	 m;
	char			*id = xmemdup_str(im->body, im->len);

	checks_runs(k->checks, id, &m);
	free(id);
	ipc_send_schema(ipc, IMSG_CHECK_RUNS, 0, &msg_check_runs_schema, &m);
	schema_clear(&msg_check_runs_schema, &m);
}

void
checkd_result(const struct msg_result *r, void *arg)
{
	struct checkd	*k = arg;

	ipc_send_schema(child_link(k->child, PROC_CATALOGD),
	    IMSG_CHECK_RESULT, 0, &msg_result_schema, r);
}

void
checkd_external_result(const struct msg_result *r, void *arg)
{
	struct checkd	*k = arg;

	ipc_send_schema(child_link(k->child, PROC_CATALOGD),
	    IMSG_EXTERNAL_RAN, 0, &msg_result_schema, r);
}

static void
on_fetch(struct checkd *k, const struct imsg *m)
{
	struct msg_fetch	 f;

	if (!imsg_read(m, &msg_fetch_schema, &f))
		return;
	fetch_start(k->fetches, m->id, &f);
	schema_clear(&msg_fetch_schema, &f);
}

void
checkd_fetched(uint32_t id, const struct msg_fetched *m, void *arg)
{
	struct checkd	*k = arg;

	ipc_send_schema(child_link(k->child, PROC_CATALOGD), IMSG_FETCHED, id,
	    &msg_fetched_schema, m);
}

static void
on_mesh_ports(struct checkd *k, struct ipc *ipc, const struct imsg *m)
{
	struct mesh_ports	 list;

	if (!imsg_read(m, &mesh_ports_schema, &list))
		return;
	mesh_guard_set(k->prober.net.guard, &list);
	ipc_send(ipc, IMSG_PORTS_SEEN, 0, NULL, 0, -1);
}

void
checkd_msg(struct child *c, enum proc peer, struct ipc *ipc,
    const struct imsg *m, void *arg)
{
	struct checkd	*k = arg;

	(void)c;
	(void)peer;
	switch ((int)m->type) {
	case IMSG_CHECKS_BEGIN:
		checks_begin(k->checks);
		break;
	case IMSG_CHECK_SET:
		on_check_set(k->checks, m);
		break;
	case IMSG_CHECKS_END:
		checks_end(k->checks);
		break;
	case IMSG_CHECK_REMOVE:
		on_check_remove(k->checks, m);
		break;
	case IMSG_EXTERNAL_SET:
		on_check_set(k->external_checks, m);
		break;
	case IMSG_EXTERNAL_STOP:
		on_check_remove(k->external_checks, m);
		break;
	case IMSG_CHECKS_ASK:
		on_checks_ask(k, ipc, m);
		break;
	case IMSG_FETCH:
		on_fetch(k, m);
		break;
	case IMSG_EXITED:
		scripts_exited(k->prober.scripts, m);
		break;
	case IMSG_DOCKER_EXITED:
		scripts_exited(k->prober.docker, m);
		break;
	case IMSG_MESH_PORTS:
		on_mesh_ports(k, ipc, m);
		break;
	case IMSG_HOST_FILE:
		if (m->fd == -1)
			break;
		(void)hosts_reread(k->hosts, m->fd);
		close(m->fd);
		break;
	case IMSG_RESOLVED:
		resolver_answer(k->prober.net.resolver, m);
		break;
	default:
		imsg_fault(m, NULL);
	}
}

/* Links that come before start() are picked up there. */
void
checkd_link(struct child *c, enum proc peer, struct ipc *ipc, void *arg)
{
	struct checkd	*k = arg;

	(void)c;
	if (k->checks == NULL)
		return;
	/* A new catalogd has no requests, and no share of external checks. */
	if (peer == PROC_CATALOGD) {
		fetches_forget(k->fetches);
		checks_begin(k->external_checks);
		checks_end(k->external_checks);
	} else if (peer == PROC_DNSD)
		resolver_link(k->prober.net.resolver, ipc);
	else if (peer == PROC_EXECD)
		scripts_link(k->prober.scripts, ipc);
	else if (peer == PROC_DOCKD)
		scripts_link(k->prober.docker, ipc);
}
