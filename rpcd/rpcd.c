/*
 * rpcd: the transport of server RPC.  Owns the sockets of port 8300, sessions,
 * framing, the connection pool, the choice of a server and retries.  What a
 * method does, and where a call has to go, is catalogd's to say.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/privsep/helper.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "rpcd/rpcd.h"
#include "rpcd/ticket.h"

/* Nothing beyond sockets, which every child may use. */
static const struct sandbox_role rpcd_role = {
	.name = "rpcd", .dials = true
};

static void
on_socket(struct child *c, const struct msg_socket *m, int fd, void *arg)
{
	struct rpcd	*r = arg;

	(void)c;
	if (m->kind != SOCK_RPC_TCP || r->nlisten == NELEM(r->listen))
		fatalx("socket %s is not for rpcd", str_or(m->text, "?"));
	r->listen[r->nlisten++] = fd;
}

static void
on_conf_item(struct child *c, enum conf_kind kind, struct rbuf *b, void *arg)
{
	struct rpcd	*r = arg;

	(void)c;
	switch ((int)kind) {
	case CONF_AGENT:
		schema_clear(&conf_agent_schema, &r->agent);
		if (schema_decode(&conf_agent_schema, b, &r->agent) == -1)
			fatalx("agent configuration: %s", b->err);
		break;
	case CONF_RPC:
		schema_clear(&conf_rpc_schema, &r->conf);
		if (schema_decode(&conf_rpc_schema, b, &r->conf) == -1)
			fatalx("rpc configuration: %s", b->err);
		break;
	default:
		fatalx("configuration of kind %d is not for rpcd", (int)kind);
	}
}

/* Returns true if other agents call this node as a server. */
static bool
is_serving(const struct rpcd *r)
{
	return r->agent.server || r->agent.follower;
}

static void
set_limits(struct rpcd *r)
{
	struct serve_limits	 l = { 0 };

	l.handshake_ms = (uint64_t)(r->conf.rpc_handshake_timeout / NS_PER_MS);
	l.conns_per_ip = r->conf.max_conns_per_client > 0 ?
	    (size_t)r->conf.max_conns_per_client : SIZE_MAX;
	l.watch_memory = r->conf.watch_memory < SIZE_MAX ?
	    (size_t)r->conf.watch_memory : SIZE_MAX;
	l.private_only = r->conf.private_only;
	serve_set_limits(r->serve, &l);
	/* The other servers are assumed to have the same limit. */
	if (r->agent.follower)
		hand_set_relay(r->hand, l.conns_per_ip);
	if (r->conf.response_max > 0)
		pool_set_response_max(r->pool, (size_t)r->conf.response_max);
	forward_set_hold(r->forward,
	    (uint64_t)(r->conf.rpc_hold_timeout / NS_PER_MS));
}

/* discod's certificates, what the servers gave, and Connect's CA. */
static int
join_tls(struct rpcd *r, char *err, size_t errlen)
{
	struct conf_tls	 t;
	int		 rc;

	schema_copy(&conf_tls_schema, &t, &r->conf.tls);
	enroll_apply(r->enroll, &t);
	roots_apply(r->roots, &t);
	rc = rpc_tls_load(&r->tls, &t, str_or(r->agent.datacenter, ""),
	    str_or(r->agent.domain, ""), err, errlen);
	schema_clear(&conf_tls_schema, &t);
	/*
	 * Consul's Connect CA signs any name that a client asks for, and those
	 * certificates outlive the takeover.
	 */
	if (rc == 0 && r->tls.set != NULL && r->agent.takeover &&
	    r->conf.trusts_ca && str_empty(r->agent.secure) &&
	    !str_empty(r->conf.tls.ca))
		rpc_tls_set_server_cas(&r->tls, r->conf.tls.ca);
	if (r->hand != NULL)
		hand_review_streams(r->hand);
	return rc;
}

/* Loads the certificates.  discod has checked them, so it rarely fails. */
static void
load_tls(struct rpcd *r, bool first)
{
	char	err[256];
	int	rc = join_tls(r, err, sizeof(err));

	if (rc == -1 && first) {
		child_refuse(r->child, "TLS: %s", err);
		r->refused = true;
	} else if (rc == -1)
		log_errorx("TLS: %s; keeping the previous certificates", err);
	else if (r->tls.set != NULL)
		log_info("TLS: certificates %s", first ? "loaded" :
		    "reloaded");
	if (rc == 0 && !first && r->agent.server && r->tls.set != NULL)
		hand_end_clear(r->hand, "this server now uses TLS");
	if (rc == 0 && !first)
		serve_end_unverified(r->serve);
	/* The contexts have copies of what they need; certificates that are
	 * still to come go with what is here. */
	if (!r->conf.enroll.wanted && !r->conf.trusts_ca)
		schema_clear(&conf_tls_schema, &r->conf.tls);
}

/* discod passes the certificate on to apid, if HTTPS has no other. */
static void
send_issued(struct rpcd *r)
{
	struct conf_tls	 t = { 0 };

	enroll_apply(r->enroll, &t);
	str_set(&t.ca, NULL);
	ipc_send_schema(child_parent(r->child), IMSG_ISSUED, 0,
	    &conf_tls_schema, &t);
	schema_clear(&conf_tls_schema, &t);
}

/* A certificate came from the servers, or there is none yet. */
static void
on_enrolled(const char *why, void *arg)
{
	struct rpcd	*r = arg;
	char		 err[256];

	if (why == NULL && join_tls(r, err, sizeof(err)) == -1) {
		log_errorx("TLS: %s; not using the certificate that the "
		    "servers issued", err);
		why = err;
	}
	if (why == NULL)
		send_issued(r);
	forward_set_barrier(r->forward, why);
}

static void
on_refused(const char *server, enum tls_refusal why, void *arg)
{
	struct rpcd	*r = arg;

	if (enroll_refused(r->enroll, server, why))
		forward_set_barrier(r->forward, "the servers reject this "
		    "host's certificate and have not issued a new one yet");
}

/* Connect's CA has other roots than before. */
static void
on_roots(void *arg)
{
	struct rpcd	*r = arg;
	char		 err[256];

	if (join_tls(r, err, sizeof(err)) == -1)
		log_errorx("TLS: %s; keeping the previous roots of the Connect "
		    "CA", err);
}

static void
set_roots(struct rpcd *r)
{
	bool	 wanted = is_serving(r) && r->conf.trusts_ca;

	if (wanted == (r->roots != NULL))
		return;
	roots_free(r->roots);
	r->roots = wanted ? roots_new(child_ev(r->child), r->calls,
	    r->agent.follower ? r->forward : NULL,
	    str_or(r->agent.datacenter, ""), on_roots, r) : NULL;
}

/* Begins or ends to get certificates from the servers, as configured. */
static void
set_enroll(struct rpcd *r)
{
	if (r->conf.enroll.wanted == (r->enroll != NULL))
		return;
	if (r->enroll != NULL) {
		enroll_free(r->enroll);
		r->enroll = NULL;
		forward_set_barrier(r->forward, NULL);
		return;
	}
	r->enroll = enroll_new(pool_dialler(r->pool), r->servers, &r->agent,
	    &r->conf.enroll, on_enrolled, r);
	forward_set_barrier(r->forward,
	    "the servers have not issued a certificate yet");
}

static void
on_conf_done(struct child *c, bool first, void *arg)
{
	struct rpcd	*r = arg;

	r->child = c;
	if (!first) {
		set_enroll(r);
		set_roots(r);
	}
	load_tls(r, first);
	if (first)
		return;
	enroll_again(r->enroll);
	set_limits(r);
}

/* The address to call from: the bind address, or NULL if that is 0.0.0.0. */
static const struct sockaddr_storage *
local_addr(const struct rpcd *r, struct sockaddr_storage *a)
{
	uint8_t	 bytes[16], zero[16] = { 0 };
	size_t	 n;

	if (addr_parse(str_or(r->agent.bind_addr, ""), 0, a) == -1)
		return NULL;
	n = addr_to_bytes(a, bytes);
	return memcmp(bytes, zero, n) == 0 ? NULL : a;
}

static bool
server_is_busy(const struct server_id *id, void *arg)
{
	const struct rpcd	*r = arg;

	return pool_is_busy(r->pool, id) || hand_has_streams(r->hand, id->name);
}

static void
on_probe_overdue(void *arg)
{
	struct rpcd	*r = arg;

	silence_suspect(r->silence);
}

static const struct probes_ops probes_ops = {
	.busy = server_is_busy, .changed = rpcd_fail_over,
	.overdue = on_probe_overdue
};

static void
on_start(struct child *c, void *arg)
{
	struct rpcd		*r = arg;
	struct ev		*ev = child_ev(c);
	struct sockaddr_storage	 a;
	struct ipc		*ipc;
	size_t			 i;

	if (r->refused)
		return;
	r->servers = servers_new(str_or(r->agent.datacenter, ""));
	r->known = known_new(str_or(r->agent.datacenter, ""));
	r->pool = pool_new(ev, local_addr(r, &a), &r->tls);
	if (is_serving(r) && addr_parse(str_or(r->agent.advertise_addr, ""),
	    0, &a) == 0)
		pool_set_home(r->pool, &a);
	pool_set_refused(r->pool, on_refused, r);
	r->forward = forward_new(ev, r->pool, r->servers, rpcd_answer, r);
	r->probes = probes_new(ev, r->pool, r->servers, &probes_ops, r);
	forward_set_probes(r->forward, r->probes);
	r->reach = reach_new(ev, r->pool, r->servers);
	if (!r->agent.server) {
		r->rebalance = rebalance_new(ev, r->pool, r->servers);
		r->silence = silence_new(ev, r->pool, r->servers, r->probes,
		    rpcd_send_silence, r);
		forward_set_silence(r->forward, r->silence);
	}
	if (!is_serving(r))
		r->home_probe = home_probe_new(ev, r->pool, r->servers,
		    rpcd_send_home_found, r);
	r->calls = calls_new(ev);
	r->serve = serve_new(ev, r->calls, &r->tls);
	serve_set_known(r->serve, r->known);
	forward_set_serve(r->forward, r->serve);
	r->hand = hand_new(ev, pool_dialler(r->pool), r->servers, r->known,
	    r->probes);
	if (is_serving(r))
		serve_set_hand(r->serve, hand_in, r->hand);
	if (r->agent.follower) {
		servers_set_following(r->servers);
		serve_set_relay(r->serve, r->forward);
	}
	set_limits(r);
	set_enroll(r);
	ipc = child_link(c, PROC_CATALOGD);
	calls_link(r->calls, ipc);
	set_roots(r);
	hand_link(r->hand, ipc);
	serve_catalog_up(r->serve, ipc != NULL);
	for (i = 0; i < r->nlisten; i++)
		serve_listen(r->serve, r->listen[i]);
}

static void
on_report(struct loop_report *report, void *arg)
{
	struct rpcd	*r = arg;

	if (r->pool != NULL)
		pool_report(r->pool, report);
	if (r->reach != NULL)
		reach_report(r->reach);
	enroll_report(r->enroll);
	if (r->serve != NULL && is_serving(r))
		serve_report(r->serve, report);
}

static void
on_stop(struct child *c, void *arg)
{
	struct rpcd	*r = arg;

	(void)c;
	enroll_free(r->enroll);
	roots_free(r->roots);
	if (r->forward != NULL)
		forward_cancel_all(r->forward);
	serve_free(r->serve);
	hand_free(r->hand);
	rebalance_free(r->rebalance);
	reach_free(r->reach);
	forward_free(r->forward);
	silence_free(r->silence);
	home_probe_free(r->home_probe);
	probes_free(r->probes);
	pool_free(r->pool);
	servers_free(r->servers);
	known_free(r->known);
	calls_free(r->calls);
	r->calls = NULL;
	rpc_tls_clear(&r->tls);
	schema_clear(&conf_agent_schema, &r->agent);
	schema_clear(&conf_rpc_schema, &r->conf);
}

static const struct child_ops rpcd_ops = {
	.self = PROC_RPCD,
	.socket = on_socket,
	.link = rpcd_link,
	.conf_item = on_conf_item,
	.conf_done = on_conf_done,
	.start = on_start,
	.msg = rpcd_msg,
	.report = on_report,
	.stop = on_stop,
	.role = &rpcd_role
};

int
main(int argc, char **argv)
{
	struct rpcd	 r;

	if (argc > 1 && strcmp(argv[1], ERRAND_ARG) == 0)
		return ticket_main(argc, argv);
	memset(&r, 0, sizeof(r));
	return child_main(argc, argv, &rpcd_ops, &r);
}
