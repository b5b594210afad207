/*
 * proxyd: the service mesh proxy of a node.  It connects the proxy engine
 * (common/proxy/engine.h) to catalogd, which sends the state of the sidecars,
 * to discod, which binds their sockets, and to dnsd, which resolves host names.
 * It holds no ACL token.
 */
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/net/capacity.h"
#include "common/privsep/child.h"
#include "common/privsep/condition.h"
#include "common/privsep/loop_report.h"
#include "common/proxy/engine.h"
#include "common/proxy/host_cache.h"

#define NO_DNSD		"dnsd is being restarted"
#define STATUS_MS	1000
/* The pause after a status grows with all its sidecars and listeners. */
#define LISTENERS_PER_MS 20

struct proxyd {
	struct child		*child;
	struct engine		*engine;
	struct host_cache	*hosts;
	struct ev_timer		*timer;		/* sends the status */
	struct proxy_status	 sent;
	uint64_t		 version;	/* of that status */
	uint64_t		 pause_until;	/* of the next status */
	bool			 has_ids;	/* from this catalogd */
};

static void
send_status(struct proxyd *p)
{
	ipc_send_schema(child_link(p->child, PROC_CATALOGD), IMSG_PROXY_STATUS,
	    0, &proxy_status_schema, &p->sent);
}

static uint64_t
pause_after(const struct proxy_status *status)
{
	uint64_t ms = status->sidecars.n;

	for (size_t i = 0; i < status->sidecars.n; i++)
		ms += status->sidecars.item[i].paths.n;
	ms /= LISTENERS_PER_MS;
	return ms < STATUS_MS ? ms : STATUS_MS;
}

static void
report_soon(struct proxyd *p)
{
	uint64_t now = ev_now(child_ev(p->child));

	ev_timer_set(p->timer, p->pause_until > now ? p->pause_until - now : 0);
}

static void
on_timer(void *arg)
{
	struct proxyd		*p = arg;
	struct proxy_status	 old = p->sent;
	struct ipc		*link = child_link(p->child, PROC_CATALOGD);

	ev_timer_set(p->timer, STATUS_MS);
	if (p->version == engine_status_version(p->engine) ||
	    (link != NULL && ipc_queued(link) > IPC_CHUNK))
		return;
	p->version = engine_status_version(p->engine);
	engine_status(p->engine, &p->sent);
	p->pause_until = ev_now(child_ev(p->child)) + pause_after(&p->sent);
	if (!schema_equal(&proxy_status_schema, &old, &p->sent))
		send_status(p);
	schema_clear(&proxy_status_schema, &old);
}

static void
request_socket(const struct sidecar_socket *request, void *arg)
{
	struct proxyd *p = arg;

	ipc_send_schema(child_parent(p->child), IMSG_BIND, 0,
	    &sidecar_socket_schema, request);
}

static void
on_socket(struct proxyd *p, const struct imsg *m)
{
	struct sidecar_socket	 reply;
	const char		*id, *address;

	if (!imsg_read(m, &sidecar_socket_schema, &reply)) {
		if (m->fd != -1)
			close(m->fd);
		return;
	}
	id = str_or(reply.id, "");
	address = str_or(reply.address, "");
	if (m->fd != -1)
		engine_listen(p->engine, id, address, m->fd);
	else
		engine_bind_failed(p->engine, id, address,
		    str_or(reply.error, "too many open files"));
	schema_clear(&sidecar_socket_schema, &reply);
	/* The sidecar's check fails until catalogd knows that it listens. */
	if (m->fd != -1)
		report_soon(p);
}

static void
request_lookup(uint32_t id, const char *name, void *arg)
{
	struct proxyd	*p = arg;
	struct ipc	*link = child_link(p->child, PROC_DNSD);

	if (link != NULL)
		ipc_send(link, IMSG_RESOLVE, id, name, strlen(name), -1);
	else
		host_cache_abort(p->hosts, NO_DNSD);
}

static void
on_resolved(struct proxyd *p, const struct imsg *m)
{
	struct msg_resolved result;

	if (!imsg_read(m, &msg_resolved_schema, &result))
		return;
	host_cache_resolved(p->hosts, m->id, &result);
	schema_clear(&msg_resolved_schema, &result);
}

static void
on_sidecar(struct proxyd *p, const struct imsg *m)
{
	struct sidecar sidecar;

	if (!imsg_read(m, &sidecar_schema, &sidecar))
		return;
	engine_update(p->engine, &sidecar);
	schema_clear(&sidecar_schema, &sidecar);
}

static void
on_rows(struct proxyd *p, const struct imsg *m)
{
	struct sidecar_rows change;

	if (!imsg_read(m, &sidecar_rows_schema, &change))
		return;
	engine_change_table(p->engine, &change);
	schema_clear(&sidecar_rows_schema, &change);
}

static void
on_ids(struct proxyd *p, const struct imsg *m)
{
	struct sidecar_ids list;

	if (!imsg_read(m, &sidecar_ids_schema, &list))
		return;
	engine_retain(p->engine, &list.ids);
	schema_clear(&sidecar_ids_schema, &list);
	/* A catalogd that has just started sends this list first. */
	if (!p->has_ids)
		send_status(p);
	p->has_ids = true;
}

static void
on_message(struct child *child, enum proc peer, struct ipc *link,
    const struct imsg *m, void *arg)
{
	(void)child;
	(void)peer;
	(void)link;
	switch ((int)m->type) {
	case IMSG_BOUND:
	case IMSG_BIND_FAILED:
		on_socket(arg, m);
		break;
	case IMSG_RESOLVED:
		on_resolved(arg, m);
		break;
	case IMSG_SIDECAR:
		on_sidecar(arg, m);
		break;
	case IMSG_SIDECAR_ROWS:
		on_rows(arg, m);
		break;
	case IMSG_SIDECARS:
		on_ids(arg, m);
		break;
	default:
		imsg_fault(m, NULL);
	}
}

/* Each catalogd numbers its tables from the start. */
static void
on_link(struct child *child, enum proc peer, struct ipc *link, void *arg)
{
	struct proxyd *p = arg;

	(void)child;
	(void)link;
	if (peer == PROC_DNSD && p->hosts != NULL)
		host_cache_abort(p->hosts, NO_DNSD);
	if (peer != PROC_CATALOGD)
		return;
	p->has_ids = false;
	if (p->engine != NULL)
		engine_end_tables(p->engine);
}

static void
on_start(struct child *child, void *arg)
{
	struct proxyd *p = arg;

	p->child = child;
	p->engine = engine_new(child_ev(child), capacity_connections() / 2,
	    request_socket, p);
	p->hosts = host_cache_new(child_ev(child), request_lookup, p);
	engine_use_hosts(p->engine, p->hosts);
	p->timer = ev_timer_new(child_ev(child), on_timer, p);
	ev_timer_set(p->timer, STATUS_MS);
}

static void
on_report(struct loop_report *report, void *arg)
{
	struct proxyd		*p = arg;
	struct engine_load	 load;

	if (p->engine == NULL)
		return;
	load = engine_load(p->engine);
	loop_report_limit(report, "proxy_connections", load.conns,
	    load.max_conns, load.refused);
}

static void
on_stop(struct child *child, void *arg)
{
	struct proxyd *p = arg;

	(void)child;
	ev_timer_free(p->timer);
	engine_free(p->engine);
	host_cache_free(p->hosts);
	schema_clear(&proxy_status_schema, &p->sent);
}

int
main(int argc, char **argv)
{
	static const struct sandbox_role role = {
		.name = "proxyd", .dials = true
	};
	static const struct child_ops	 ops = {
		.self = PROC_PROXYD, .start = on_start, .msg = on_message,
		.link = on_link, .report = on_report, .stop = on_stop,
		.role = &role
	};
	struct proxyd			 p = { 0 };

	return child_main(argc, argv, &ops, &p);
}
