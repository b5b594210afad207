/*
 * apid: the HTTP API, on TCP and on the Unix socket that discoctl uses.  Owns
 * its listening sockets and connections; knows nothing of the catalog: a
 * request becomes a CALL, an ANSWER becomes JSON.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "apid/grpc/ports.h"
#include "apid/http/csrf.h"
#include "apid/http/response.h"
#include "apid/http/server.h"
#include "apid/metrics/counters.h"
#include "apid/rpc/response_cache.h"
#include "apid/rpc/retry.h"
#include "apid/setup.h"
#include "apid/telemetry.h"
#include "apid/v1/agent_monitor.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/loop_report.h"

struct waiting { int fd; enum socket_kind kind; };

/* Sockets come before the configuration that serving them needs. */
struct start {
	struct apid	apid;
	struct waiting	socket[LISTENERS_MAX];
	size_t		nsockets;
};

static void
on_prepare(struct child *c, void *arg)
{
	struct start	*st = arg;

	st->apid.child = c;
	apid_setup(&st->apid, child_ev(c));
	browser_own_names(&st->apid.own_names);
}

static void
on_socket(struct child *c, const struct msg_socket *s, int fd, void *arg)
{
	struct start	*st = arg;

	(void)c;
	if (st->nsockets == LISTENERS_MAX) {
		log_warnx("cannot use socket %s: the limit is %d sockets",
		    s->text, LISTENERS_MAX);
		close(fd);
		return;
	}
	st->socket[st->nsockets].fd = fd;
	st->socket[st->nsockets++].kind = (enum socket_kind)s->kind;
}

static void
on_link(struct child *c, enum proc peer, struct ipc *ipc, void *arg)
{
	struct apid	*a = arg;
	struct calls	*calls = retry_calls(a->retry, peer);

	(void)c;
	if (calls == NULL)
		return;
	calls_link(calls, ipc);
	retry_link(a->retry, peer, ipc != NULL);
}

/* Wipes the private key, once the HTTP library has read it. */
static void
forget_key(struct apid *a)
{
	char	*key = a->http.tls.key;

	if (key != NULL)
		explicit_bzero(key, strlen(key));
	str_set(&a->http.tls.key, NULL);
}

static void
on_conf_item(struct child *c, enum conf_kind kind, struct rbuf *r, void *arg)
{
	struct apid		*a = arg;
	struct conf_agent	 agent;
	struct conf_http	 http;

	(void)c;
	switch ((int)kind) {
	case CONF_AGENT:
		if (schema_decode(&conf_agent_schema, r, &agent) == -1)
			fatalx("cannot decode the configuration: %s", r->err);
		schema_clear(&conf_agent_schema, &a->agent);
		a->agent = agent;
		same_forget(a);
		break;
	case CONF_HTTP:
		if (schema_decode(&conf_http_schema, r, &http) == -1)
			fatalx("cannot decode the configuration: %s", r->err);
		schema_clear(&conf_http_schema, &a->http);
		a->http = http;
		(void)nets_set(&a->may_write, &http.allow_write_from);
		same_forget(a);
		grpc_ports_configure(a->grpc, &a->http.grpc_tls);
		if (listeners_renew(a))
			forget_key(a);
		break;
	}
}

static void
on_start(struct child *c, void *arg)
{
	struct start	*st = arg;
	struct apid	*a = &st->apid;
	struct waiting	*w;

	calls_link(retry_calls(a->retry, PROC_DISCOD), child_parent(c));
	for (w = st->socket; w < st->socket + st->nsockets; w++)
		if (!grpc_ports_open(a->grpc, w->fd, w->kind) &&
		    listener_open(a, w->fd, w->kind) == -1)
			fatalx("cannot start the HTTP server");
	forget_key(a);
	telemetry_start(a);
}

static void
on_metrics(struct apid *a, const struct imsg *m)
{
	struct metric_report	r;

	if (!imsg_read(m, &metric_report_schema, &r))
		return;
	counters_merge(a->counters, &r);
	schema_clear(&metric_report_schema, &r);
}

static void
on_msg(struct child *c, enum proc peer, struct ipc *ipc, const struct imsg *m,
    void *arg)
{
	struct apid	*a = arg;
	struct calls	*calls = retry_calls(a->retry, peer);

	(void)c;
	(void)ipc;
	if (m->type == IMSG_LOG_LINE)
		monitor_line(a, m->body, m->len);
	if (m->type == IMSG_SERVER_ACLS) {
		a->server_acls |= (m->id & SERVER_ACLS_ENABLED) != 0;
		a->servers_deny = (m->id & SERVER_ACLS_DENY_MESH) != 0;
		a->follows_deny = (m->id & SERVER_ACLS_DENY_REQUESTS) != 0;
		same_forget(a);
	}
	if (m->type == IMSG_METRICS)
		on_metrics(a, m);
	if (m->type == IMSG_COLLECTOR || m->type == IMSG_COLLECTOR_ERR)
		telemetry_collector(a, m);
	if (m->type == IMSG_ANSWER && calls != NULL)
		(void)calls_answer(calls, m);	/* drops late answers */
}

static void
on_report(struct loop_report *report, void *arg)
{
	struct apid	*a = arg;

	http_server_report(a->server, report);
	grpc_ports_report(a->grpc, report);
	response_report(a, report);
}

static void
on_stop(struct child *c, void *arg)
{
	struct apid	*a = arg;

	(void)c;
	grpc_ports_close(a->grpc);
	listeners_close(a);
}

/* What the HTTP library calls beyond the common list. */
static const char *const syscalls[] = {
	"accept4", "sendfile", "shutdown", "getpeername", "writev", NULL
};

static const struct sandbox_role role = {
	.name = "apid", .syscalls = syscalls
};

static const struct child_ops ops = {
	.self = PROC_APID,
	.prepare = on_prepare,
	.socket = on_socket,
	.link = on_link,
	.conf_item = on_conf_item,
	.start = on_start,
	.msg = on_msg,
	.report = on_report,
	.stop = on_stop,
	.role = &role,
};

int
main(int argc, char **argv)
{
	static struct start	st;

	return child_main(argc, argv, &ops, &st);
}
