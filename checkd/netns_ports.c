/*
 * Watches on the ports of containers; see netns_ports.h.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>

#include "checkd/netns_ports.h"
#include "checkd/dial.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/net/tcp_probe.h"

#define TICK_MS		200
#define PROBES_MAX	20	/* per tick; the watches take turns */
/* These end a watch, because its address may now lead out of this host. */
#define SILENT_MAX	300

struct netns_watch {
	TAILQ_ENTRY(netns_watch)	  entry;
	struct netns_watch		**owner;
	void				 *arg;
	struct sockaddr_storage		  peer;
	unsigned			  failed, silent;	/* in a row */
	bool				  behind_dnat;
};
TAILQ_HEAD(watch_queue, netns_watch);

struct netns_ports {
	struct watch_queue		 watches;
	const struct nets		*allow;
	const struct netns_ops		*ops;
	struct ev_timer			*tick;
	int				 budget;	/* in this tick */
};

enum finding { FOUND_OPEN, FOUND_CLOSED, FOUND_NOTHING };

static enum tcp_probe_result
send_probe(struct netns_ports *all, const struct sockaddr_storage *to)
{
	all->budget--;
	return tcp_probe_now(to);
}

static bool
refuses_port_zero(struct netns_ports *all, struct sockaddr_storage to)
{
	addr_set_port(&to, 0);
	return send_probe(all, &to) == TCP_PROBE_REFUSED;
}

/*
 * A port is silent if its namespace is gone, but also if its accept queue is
 * full, and a busy instance must stay in DNS.  A namespace that exists refuses
 * port 0.  Behind DNAT, the two cases look alike.
 */
static bool
may_be_busy(struct netns_ports *all, const struct netns_watch *w)
{
	return w->behind_dnat || refuses_port_zero(all, w->peer);
}

static enum finding
examine(struct netns_ports *all, struct netns_watch *w)
{
	const enum tcp_probe_result result = send_probe(all, &w->peer);

	w->silent = result == TCP_PROBE_SILENT ? w->silent + 1 : 0;
	if (result == TCP_PROBE_OPEN)
		return FOUND_OPEN;
	if (result == TCP_PROBE_NOT_SENT)
		return FOUND_NOTHING;
	if (result == TCP_PROBE_SILENT && w->failed == 0 && may_be_busy(all, w))
		return FOUND_NOTHING;
	return FOUND_CLOSED;
}

/* Returns true if the next probe is urgent, as it may confirm a failure. */
static bool
take_turn(struct netns_ports *all, struct netns_watch *w)
{
	const enum finding	finding = examine(all, w);
	const bool		was_closed = w->failed > 0;

	if (finding == FOUND_NOTHING)
		return false;
	w->failed = finding == FOUND_CLOSED ? w->failed + 1 : 0;
	if (was_closed != (finding == FOUND_CLOSED))
		all->ops->changed(w->arg);
	else if (was_closed)
		all->ops->still_closed(w->arg);
	return w->failed == 1;
}

static void
on_tick(void *arg)
{
	struct netns_ports	*all = arg;
	struct netns_watch	*w;
	struct watch_queue	 urgent = TAILQ_HEAD_INITIALIZER(urgent);
	struct watch_queue	 done = TAILQ_HEAD_INITIALIZER(done), *next;

	while (all->budget > 0 && (w = TAILQ_FIRST(&all->watches)) != NULL) {
		if (w->silent >= SILENT_MAX ||
		    !may_dial(all->allow, &w->peer)) {
			netns_ports_unwatch(all, w->owner);
			continue;
		}
		next = take_turn(all, w) ? &urgent : &done;
		TAILQ_REMOVE(&all->watches, w, entry);
		TAILQ_INSERT_TAIL(next, w, entry);
	}
	TAILQ_CONCAT(&urgent, &all->watches, entry);
	TAILQ_CONCAT(&urgent, &done, entry);
	TAILQ_CONCAT(&all->watches, &urgent, entry);
	all->budget = PROBES_MAX;
	if (!TAILQ_EMPTY(&all->watches))
		ev_timer_set(all->tick, TICK_MS);
}

struct netns_ports *
netns_ports_new(struct ev *ev, const struct nets *allow,
    const struct netns_ops *ops)
{
	struct netns_ports *all = xcalloc(1, sizeof(*all));

	TAILQ_INIT(&all->watches);
	all->allow = allow;
	all->ops = ops;
	all->tick = ev_timer_new(ev, on_tick, all);
	all->budget = PROBES_MAX;
	return all;
}

void
netns_ports_free(struct netns_ports *all)
{
	if (all == NULL)
		return;
	ev_timer_free(all->tick);
	free(all);
}

/* Returns false if the connection has already ended. */
static bool
describe_peer(int fd, struct netns_watch *w)
{
	struct sockaddr_storage	here = { 0 };
	socklen_t		here_len = sizeof(here), len = sizeof(w->peer);
	uint8_t			ip[16];

	if (getsockname(fd, (struct sockaddr *)&here, &here_len) == -1 ||
	    getpeername(fd, (struct sockaddr *)&w->peer, &len) == -1)
		return false;
	w->behind_dnat = addr_equal_ip(&here, &w->peer) ||
	    ip_is_loopback(ip, addr_to_bytes(&w->peer, ip));
	return true;
}

/* Without DNAT, a silent watch has not failed only if port 0 is refused. */
static bool
seems_near(const struct netns_watch *w)
{
	return w->failed == 0 && (w->silent == 0 || !w->behind_dnat);
}

bool
netns_ports_watch(struct netns_ports *all, struct netns_watch **watch, int fd,
    bool at_once, void *arg)
{
	struct netns_watch next = { .owner = watch, .arg = arg }, *w = *watch;

	if (!describe_peer(fd, &next))
		return true;
	/*
	 * A connection can be late because the container has just returned.  If
	 * probes still fail, the peer is too far away for them.
	 */
	if (w != NULL && addr_equal_ip(&w->peer, &next.peer) &&
	    addr_port(&w->peer) == addr_port(&next.peer) &&
	    (at_once || seems_near(w) || (may_dial(all->allow, &w->peer) &&
	    send_probe(all, &w->peer) == TCP_PROBE_OPEN))) {
		w->failed = w->silent = 0;
		return true;
	}
	netns_ports_unwatch(all, watch);
	if (!at_once)
		return true;
	if (!next.behind_dnat && !refuses_port_zero(all, next.peer))
		return false;
	if (TAILQ_EMPTY(&all->watches))
		ev_timer_set(all->tick, TICK_MS);
	w = *watch = xcalloc(1, sizeof(*w));
	*w = next;
	TAILQ_INSERT_TAIL(&all->watches, w, entry);
	return true;
}

void
netns_ports_unwatch(struct netns_ports *all, struct netns_watch **watch)
{
	struct netns_watch *w = *watch;

	if (w == NULL)
		return;
	*watch = NULL;
	TAILQ_REMOVE(&all->watches, w, entry);
	free(w);
}
