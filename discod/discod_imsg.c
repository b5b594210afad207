/*
 * Dispatch of the children's messages, and the methods Parent.*, which only
 * apid may call.
 */
#include <stdlib.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "common/privsep/call.h"
#include "common/privsep/sandbox_omit.h"
#include "discod/address.h"
#include "discod/children.h"
#include "discod/collectors.h"
#include "discod/conditions.h"
#include "discod/config/ca_settings.h"
#include "discod/control.h"
#include "discod/discod_imsg.h"
#include "discod/engine_dial.h"
#include "discod/founding.h"
#include "discod/host.h"
#include "discod/lifecycle.h"
#include "discod/log_monitor.h"
#include "discod/logfile.h"
#include "discod/peers_json.h"
#include "discod/process_status.h"
#include "discod/programs.h"
#include "discod/provision/consul_links.h"
#include "discod/reload.h"
#include "discod/renew.h"
#include "discod/self_check.h"
#include "discod/sidecar_bind.h"
#include "discod/takeover/standby.h"
#include "discod/takeover/takeover.h"
#include "discod/watchdog.h"

static void
add_daemon(struct parent *p, struct parent_status *s, struct kid *k)
{
	struct daemon_status	*d;
	bool			 self = k->proc == PROC_DISCOD;
	pid_t			 pid = self ? getpid() : k->pid;
	uint64_t		 now = ev_hrtime() / NS_PER_MS, since;

	if (!self && k->state == KID_OFF)
		return;
	d = VEC_ADD(&s->daemons);
	str_set(&d->name, k->name);
	str_set(&d->state, self ? "running" : kid_state_name(k->state));
	d->pid = pid;
	d->restarts = k->restarts;
	watchdog_describe(k, d);
	if (pid == 0)
		return;
	since = self ? p->started_ms : k->started_ms;
	d->uptime = (int64_t)(now - since) * NS_PER_MS;
	process_status_read(d, &k->sample, !self && p->as_root &&
	    !sandbox_omits(SANDBOX_CHROOT) && k->proc != PROC_EXECD,
	    k->landlock, now);
}

static void
list_conditions(struct parent *p, struct strs *kinds)
{
	struct condition_report	r = { 0 };
	size_t			i;

	node_conditions(p, &r);
	for (i = 0; i < r.conditions.n; i++)
		if (!strs_has(kinds, r.conditions.item[i].kind))
			strs_add(kinds, r.conditions.item[i].kind);
	schema_clear(&condition_report_schema, &r);
}

static void
on_parent_status(void *arg, struct ipc *l, uint32_t id, void *body)
{
	struct parent		*p = arg;
	struct parent_status	 s = { 0 };
	struct statvfs		 fs;
	int64_t			 ends;
	size_t			 i;

	(void)body;
	s.daemons.set = true;
	for (i = 0; i < p->nkids; i++)
		add_daemon(p, &s, &p->kids[i]);
	list_conditions(p, &s.conditions);
	str_set(&s.version, DISCO_VERSION);
	s.uptime = (int64_t)(ev_hrtime() / NS_PER_MS - p->started_ms) *
	    NS_PER_MS;
	s.started_s = p->started_s;
	s.certificates.set = true;
	ends = config_expiring(&p->cfg, true, &s.certificates);
	if (ends != INT64_MAX)
		s.cert_ends = gotime_of_s(ends);
	if (host_disk(p->cfg.data_dir, &fs)) {
		s.disk_size = (uint64_t)fs.f_blocks * fs.f_frsize;
		s.disk_free = (uint64_t)fs.f_bavail * fs.f_frsize;
	}
	call_answer_schema(l, id, &parent_status_schema, &s);
	schema_clear(&parent_status_schema, &s);
}

static void
on_parent_conditions(void *arg, struct ipc *l, uint32_t id, void *body)
{
	struct condition_report	r = { 0 };

	(void)body;
	self_check_on_request(arg);
	watchdog_check(arg, true);
	node_conditions(arg, &r);
	call_answer_schema(l, id, &condition_report_schema, &r);
	schema_clear(&condition_report_schema, &r);
}

static void
on_parent_host(void *arg, struct ipc *l, uint32_t id, void *body)
{
	struct parent		*p = arg;
	struct parent_host	 h;

	(void)body;
	host_read(p->cfg.data_dir, &h);
	call_answer_schema(l, id, &parent_host_schema, &h);
	schema_clear(&parent_host_schema, &h);
}

static void
on_parent_reload(void *arg, struct ipc *l, uint32_t id, void *body)
{
	const struct reload_request	*q = body;

	reload_for_call(arg, l, id, q->by);
}

static void
on_parent_secure(void *arg, struct ipc *l, uint32_t id, void *body)
{
	const char	*why = secure_refusal(arg);

	(void)body;
	if (why != NULL)
		call_error(l, id, "%s", why);
	else
		call_answer(l, id, NULL, 0);
}

/* Answered when the node has left. */
static void
on_parent_leave(void *arg, struct ipc *l, uint32_t id, void *body)
{
	struct parent	*p = arg;

	(void)body;
	if (p->phase != SUITE_STARTING && p->phase != SUITE_RUNNING) {
		call_error(l, id, "the agent is already leaving or stopping");
		return;
	}
	p->leave_asked = true;
	p->leave_call = id;
	if (suite_leave(p) == -1) {
		p->leave_asked = false;
		call_error(l, id,
		    "the agent is still starting; try again later");
	}
}

static void
send_dns_log(struct kid *k)
{
	uint32_t	every = k->parent->dns_log;
	uint8_t		body[4] = { (uint8_t)(every >> 24),
			    (uint8_t)(every >> 16), (uint8_t)(every >> 8),
			    (uint8_t)every };

	ipc_send(k->ipc, IMSG_DNS_LOG, 0, body, sizeof(body), -1);
}

/* One that is away hears of it when it is READY. */
static void
on_parent_dns_log(void *arg, struct ipc *l, uint32_t id, void *body)
{
	struct parent			*p = arg;
	const struct dns_log_request	*q = body;
	size_t				 i;

	p->dns_log = q->every > UINT32_MAX ? UINT32_MAX : (uint32_t)q->every;
	for (i = 0; i < p->nkids; i++)
		if (p->kids[i].proc == PROC_DNSD &&
		    p->kids[i].state == KID_RUNNING)
			send_dns_log(&p->kids[i]);
	call_answer(l, id, NULL, 0);
}

static const struct call_handler handlers[METHODS] = {
#define BY_DISCOD(id, name, access, door, right, request, ...)		\
	[METHOD_##id] = { request, on_##id },
#include "common/privsep/method.def"
};

static void
on_ahead(struct parent *p, const struct imsg *m)
{
	char	*server = xmemdup_str(m->body, m->len);

	secure_follow(p, server);
	free(server);
}

static void
on_yield(struct parent *p, const struct imsg *m)
{
	char	*server = xmemdup_str(m->body, m->len);

	standby_yield(p, server);
	free(server);
}

static void
on_phase(struct parent *p, const struct imsg *m)
{
	struct secure_request	 q;

	if (imsg_read(m, &secure_request_schema, &q))
		secure_order(p, q.order);
}

static void
on_roots(struct parent *p, const struct imsg *m)
{
	struct errand	 e;

	if (!imsg_read(m, &errand_schema, &e))
		return;
	secure_take_roots(p, &e);
	schema_clear(&errand_schema, &e);
}

static void
on_reset_look(struct parent *p, struct ipc *link)
{
	struct provision	 pv = programs_provision(p);
	char			*text = NULL;

	if (p->cfg.agent.dev)
		text = shared_take_reset();
	else
		shared_move_reset(&pv, p->data_fd);
	ipc_send(link, IMSG_RESET_LOOKED, 0, text,
	    strnlen(str_or(text, ""), SHARED_RESET_MAX), -1);
	free(text);
}

static void
on_servers(struct parent *p, const struct imsg *m)
{
	struct secure_state	 list;

	if (!imsg_read(m, &secure_state_schema, &list))
		return;
	schema_clear(&secure_state_schema, &p->servers);
	p->servers = list;
	secure_store_servers(p);
}

static void
on_issued(struct parent *p, const struct imsg *m)
{
	struct conf_tls	issued;

	if (imsg_read(m, &conf_tls_schema, &issued))
		kids_use_issued(p, &issued);
}

static void
on_message(struct kid *k, const struct imsg *m)
{
	struct parent	*p = k->parent;

	switch ((int)m->type) {
	case IMSG_JOINED:
		if (m->body[0] != 0)
			founding_defer(p);
		kids_joined(p);
		suite_check_ready(p);
		break;
	case IMSG_LAST_ADDRESS:
		address_set_last(p, m);
		break;
	case IMSG_LEFT:
		suite_kid_left(p, k);
		break;
	case IMSG_PONG:
		watchdog_pong(k, m);
		break;
	case IMSG_CONDITIONS:
		node_conditions_take(k, m);
		break;
	case IMSG_HISTORY_ASK:
		sink_history(p);
		break;
	case IMSG_PROMOTE:
		founding_restore(p);
		if (p->ballot == NULL)
			standby_promote(p, "a disco server is the leader and "
			    "no Consul server remains");
		break;
	case IMSG_YIELD:
		on_yield(p, m);
		break;
	case IMSG_TAKEOVER:
		takeover_step(p, m);
		break;
	case IMSG_CONSUL_SEEN:
		if (!takeover_consul_seen(p) && p->phase == SUITE_STARTING) {
			log_errorx("this datacenter has a Consul server, and a "
			    "server without a data directory cannot join it");
			suite_stop(p, 1);
		}
		break;
	case IMSG_MONITOR:
		monitor_set(p, m->body[0]);
		break;
	case IMSG_AHEAD:
		on_ahead(p, m);
		break;
	case IMSG_PHASE:
		on_phase(p, m);
		break;
	case IMSG_ROOTS:
		on_roots(p, m);
		break;
	case IMSG_SERVERS:
		on_servers(p, m);
		break;
	case IMSG_ISSUED:
		on_issued(p, m);
		break;
	case IMSG_CA_FILES_ASK:
		ca_settings_reread(&p->cfg);
		ipc_send_schema(k->ipc, IMSG_CA_FILES, 0, &conf_ca_schema,
		    &p->cfg.catalog.ca);
		break;
	case IMSG_RESET_LOOK:
		on_reset_look(p, k->ipc);
		break;
	case IMSG_ENGINE_DIAL:
		engine_dial(p->cfg.engine, m);
		break;
	case IMSG_COLLECTOR_ASK:
		collectors_ask(p, m);
		break;
	case IMSG_RESOLVED:
		collectors_resolved(p, m);
		break;
	case IMSG_BIND:
		sidecar_bind(k, m);
		break;
	case IMSG_CALL:
		if (k->proc == PROC_APID)
			call_handle(handlers, k->ipc, m, p);
		else
			call_error(k->ipc, m->id,
			    "discod accepts calls only from apid");
		break;
	default:	/* an ANSWER, but discod makes no calls */
		break;
	}
}

static void
on_ready(struct kid *k)
{
	if (k->proc == PROC_DNSD && k->parent->dns_log > 0)
		send_dns_log(k);
	if (k->proc == PROC_CATALOGD) {
		peers_json_finish(k->parent);
		takeover_catalogd_ready(k->parent);
	}
	suite_check_ready(k->parent);
}

static void
on_link_closed(struct kid *k)
{
	node_conditions_forget(k);
	if (k->proc == PROC_APID)
		monitor_set(k->parent, LOG_LEVEL_NONE);
}

static void
on_gone(struct kid *k)
{
	suite_kid_left(k->parent, k);
	suite_kid_gone(k->parent);
}

static void
on_failed(struct parent *p)
{
	if (p->phase == SUITE_STARTING)
		control_note_failure(p);
	suite_stop(p, 1);
}

const struct kid_hooks discod_hooks = {
	.ready = on_ready,
	.message = on_message,
	.link_closed = on_link_closed,
	.gone = on_gone,
	.failed = on_failed
};
