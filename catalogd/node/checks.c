/*
 * Messages to and from checkd, which runs this agent's checks and sends the
 * HTTP requests of a server.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/hints.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/node/handlers.h"
#include "catalogd/server/core/http_client.h"

/* ---- checks ---- */

/* Checks that exist at the start are sent by catalogd_send_checks(). */
void
catalogd_send_check(const struct msg_check *m, void *arg)
{
	struct catalogd	*c = arg;

	if (!c->started)
		return;
	ipc_send_schema(child_link(c->child, PROC_CHECKD), IMSG_CHECK_SET, 0,
	    &msg_check_schema, m);
}

void
catalogd_remove_check(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	ipc_send(child_link(c->child, PROC_CHECKD), IMSG_CHECK_REMOVE, 0, id,
	    strlen(id), -1);
}

void
catalogd_send_checks(struct catalogd *c)
{
	struct ipc	*l = child_link(c->child, PROC_CHECKD);

	ipc_send(l, IMSG_CHECKS_BEGIN, 0, NULL, 0, -1);
	agent_each_probe(c->agent, catalogd_send_check, c);
	ipc_send(l, IMSG_CHECKS_END, 0, NULL, 0, -1);
}

void
catalogd_on_result(struct catalogd *c, const struct imsg *im)
{
	struct msg_result	 r;

	if (!imsg_read(im, &msg_result_schema, &r))
		return;
	agent_result(c->agent, &r, ev_now(c->ev));
	hints_result(c, str_or(r.id, ""));
	schema_clear(&msg_result_schema, &r);
}

bool
catalogd_ask_runs(const char *id, void *arg)
{
	struct catalogd	*c = arg;
	struct ipc	*l = child_link(c->child, PROC_CHECKD);

	if (l == NULL)
		return false;
	ipc_send(l, IMSG_CHECKS_ASK, 0, id, strlen(id), -1);
	return true;
}

void
catalogd_on_check_runs(struct catalogd *c, const struct imsg *im)
{
	struct msg_check_runs	 m;

	if (!imsg_read(im, &msg_check_runs_schema, &m))
		return;
	agent_api_runs(c->api, &m);
	/* The next response replaces this one, and can be for another check. */
	(void)agent_api_run(c->api, ev_now(c->ev));
	catalogd_wake(c);
}

/* ---- HTTP requests ---- */

bool
catalogd_fetch(uint32_t id, const struct msg_fetch *m, void *arg)
{
	struct catalogd	*c = arg;
	struct ipc	*l = child_link(c->child, PROC_CHECKD);

	if (l != NULL)
		ipc_send_schema(l, IMSG_FETCH, id, &msg_fetch_schema, m);
	return l != NULL;
}

void
catalogd_on_fetched(struct catalogd *c, const struct imsg *im)
{
	struct msg_fetched	 m;

	if (!imsg_read(im, &msg_fetched_schema, &m))
		return;
	if (c->server != NULL)
		server_fetched(c->server, im->id, &m);
	schema_clear(&msg_fetched_schema, &m);
}
