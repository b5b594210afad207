/*
 * The history log that discod opens for a server, and this node's reports for
 * the cluster's history.
 */
#include <unistd.h>

#include "catalogd/node/handlers.h"
#include "catalogd/server/core/history_log.h"
#include "common/base/log.h"

#define REPORT_MS	10000

void
catalogd_open_log(void *arg)
{
	struct catalogd	*c = arg;

	ipc_send(child_parent(c->child), IMSG_HISTORY_ASK, 0, NULL, 0, -1);
}

void
catalogd_on_history_log(struct catalogd *c, const struct imsg *m)
{
	if (c->server != NULL && m->fd != -1)
		server_history_log(c->server, m->fd, m->body[0] != 0);
	else if (m->fd != -1)
		close(m->fd);
}

static void
on_reported(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	(void)body;
	(void)len;
	(void)arg;
	if (status != CALL_OK)
		log_debug("cannot record this node's event in the history: %s",
		    str_or(error, "no response"));
}

void
catalogd_report(const struct history_report *q, void *arg)
{
	struct catalogd		*c = arg;
	struct history_report	 mine = *q;

	mine.datacenter = c->conf.datacenter;
	mine.node = c->conf.node_name;
	(void)route_call("Disco.Report", &history_report_schema, &mine,
	    REPORT_MS, on_reported, NULL, c->route);
}

/* Consul's servers keep no history, so they get no report. */
void
catalogd_on_reloaded(struct catalogd *c, const struct imsg *im)
{
	struct history_report	 q;
	struct peer		*p;
	bool			 consul = false;

	if (!imsg_read(im, &history_report_schema, &q))
		return;
	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		consul = consul || (p->server && p->consul);
	str_set(&q.token, agent_token(c->agent, TOKEN_AGENT));
	if (!consul)
		catalogd_report(&q, c);
	schema_clear(&history_report_schema, &q);
}
