/*
 * The messages about the probes of hosts (reach.h).  Only the first worker sends
 * probes, so more workers add no traffic, and all of them answer alike.
 *
 *	catalogd -> all		DNS_PEERS: the pool and the rules
 *	others ---> first	DNS_PROBE: an answer has had this address
 *	first ----> others	DNS_LOST: a host is lost, or no longer
 *	first ----> catalogd	the same, for the metric
 *
 * While the first worker is not running, no host is lost.
 */
#include <string.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "dnsd/dnsd.h"

#define QUEUE_MAX	(256U << 10)	/* Beyond it, DNS_PROBE is dropped. */
#define TARGET_BYTES	34		/* without the struct's padding */

static_assert(offsetof(struct reach_target, service_port) + 2 == TARGET_BYTES);

static void
send_verdict(struct ipc *link, const struct in6_addr *host, bool lost)
{
	uint8_t	body[DNS_LOST_BYTES];

	memcpy(body, host, sizeof(*host));
	body[sizeof(*host)] = lost;
	ipc_send(link, IMSG_DNS_LOST, 0, body, sizeof(body), -1);
}

static void
send_lost(const struct in6_addr *host, void *link)
{
	send_verdict(link, host, true);
}

static void
on_changed(const struct in6_addr *host, bool lost, void *arg)
{
	struct dnsd		*d = arg;
	struct sockaddr_storage	 ss;
	char			 text[ADDR_TEXT_MAX];

	if (d->worker > 0)
		return;
	(void)addr_from_bytes(host->s6_addr, sizeof(*host), 0, &ss);
	log_debug("dns: the host %s %s", addr_ip(&ss, text, sizeof(text)),
	    lost ? "does not answer probes" : "no longer counts as unreachable");
	send_verdict(child_link(d->child, PROC_CATALOGD), host, lost);
	for (size_t i = 0; i < NELEM(d->others); i++)
		send_verdict(d->others[i], host, lost);
}

static void
on_delegate(const struct reach_target *t, void *arg)
{
	struct ipc	*first = child_link(((struct dnsd *)arg)->child,
			    PROC_DNSD);

	if (first != NULL && ipc_queued(first) <= QUEUE_MAX)
		ipc_send(first, IMSG_DNS_PROBE, 0, t, TARGET_BYTES, -1);
}

void
dnsd_probes_init(struct dnsd *d, uint64_t seed)
{
	const struct prober_ops	ops = {
		.changed = on_changed,
		.delegate = d->worker > 0 ? on_delegate : NULL
	};

	d->prober = prober_new(d->ev, &ops, d, seed);
}

void
dnsd_probes_link(struct dnsd *d, enum proc peer, struct ipc *link)
{
	struct reach	*r = prober_reach(d->prober);

	if (d->worker > 0 && peer == PROC_DNSD)
		reach_forget(r);
	else if (d->worker == 0 && link != NULL &&
	    (peer == PROC_DNSD || peer == PROC_CATALOGD))
		reach_each_lost(r, send_lost, link);
}

static void
on_peers(struct reach *r, const struct imsg *m)
{
	struct dns_peers	peers;

	if (!imsg_read(m, &dns_peers_schema, &peers))
		return;
	reach_configure(r, &peers);
	schema_clear(&dns_peers_schema, &peers);
}

void
dnsd_probes_msg(struct dnsd *d, const struct imsg *m)
{
	struct reach		*r = prober_reach(d->prober);
	struct reach_target	 t;

	if (m->type == IMSG_DNS_PEERS)
		on_peers(r, m);
	else if (m->type == IMSG_DNS_PROBE && d->worker == 0) {
		memcpy(&t, m->body, TARGET_BYTES);
		reach_want(r, &t, ev_now(d->ev));
	} else if (m->type == IMSG_DNS_LOST && d->worker > 0) {
		memcpy(&t.host, m->body, sizeof(t.host));
		reach_adopt(r, &t.host, m->body[sizeof(t.host)] != 0);
	} else
		imsg_fault(m, NULL);
}
