/*
 * Watches on listening sockets; see listeners.h.
 */
#include <bsd/sys/queue.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "checkd/listeners.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/cidr.h"

#define TICK_MS		200
#define LOOKUPS_MAX	200	/* per tick; the watches take turns */

struct listener_watch {
	TAILQ_ENTRY(listener_watch)	 entry;
	struct inet_diag_req_v2		 query;
	uint64_t			 cookie;	/* 0: no listener */
	void				*arg;
	bool				 direct;	/* not behind DNAT */
};

struct listeners {
	TAILQ_HEAD(, listener_watch)	 watches;
	size_t				 count;
	struct ev_timer			*tick;
	listener_fn			*fn;
	int				 fd;
};

/* The start of a response.  recv() discards the rest. */
struct diag_response {
	struct nlmsghdr			header;
	union {
		struct inet_diag_msg	found;
		int			error;	/* a negative errno, or 0 */
	};
};

/* The kernel responds within send().  Returns 0, or -1 and sets errno. */
static int
exchange(int fd, const struct inet_diag_req_v2 *query, uint16_t flags,
    struct diag_response *response)
{
	const struct {
		struct nlmsghdr		header;
		struct inet_diag_req_v2	query;
	} request = { { .nlmsg_len = sizeof(request), .nlmsg_flags = flags,
	    .nlmsg_type = SOCK_DIAG_BY_FAMILY }, *query };

	memset(response, 0, sizeof(*response));
	if (send(fd, &request, sizeof(request), 0) == -1 ||
	    recv(fd, response, sizeof(*response), 0) == -1)
		return -1;
	if (response->header.nlmsg_type == SOCK_DIAG_BY_FAMILY ||
	    response->error == 0)
		return 0;
	errno = -response->error;
	return -1;
}

/* Returns the number that identifies the listener, or 0 if there is none. */
static uint64_t
find_cookie(const struct listeners *all, const struct inet_diag_req_v2 *query)
{
	struct diag_response response;

	if (exchange(all->fd, query, NLM_F_REQUEST, &response) == -1)
		return 0;
	return (uint64_t)response.found.id.idiag_cookie[1] << 32 |
	    response.found.id.idiag_cookie[0];
}

/* Returns true if this namespace has the other end of the connection. */
static bool
has_other_end(const struct listeners *all, struct inet_diag_req_v2 query,
    const struct sockaddr_storage *here)
{
	struct diag_response	response;
	struct sockaddr_storage	unmapped;
	uint8_t			ip[16];

	if (addr_from_bytes(ip, addr_to_bytes(here, ip), 0, &unmapped) == -1)
		return false;
	memcpy(query.id.idiag_dst, ip, addr_to_bytes(&unmapped, ip));
	query.id.idiag_dport = htons(addr_port(here));
	/* Without such a socket, the lookup falls back to a listener. */
	return exchange(all->fd, &query, NLM_F_REQUEST, &response) == 0 &&
	    response.found.id.idiag_dport != 0;
}

/*
 * Returns true if the addresses show that the peer is this host.  Another host
 * would match a local wildcard listener.
 */
static bool
describe_peer(int fd, struct inet_diag_req_v2 *query,
    struct sockaddr_storage *here)
{
	struct sockaddr_storage	peer = { 0 }, unmapped;
	socklen_t		here_len = sizeof(*here), peer_len = sizeof(peer);
	uint8_t			ip[16];
	size_t			len;

	if (getsockname(fd, (struct sockaddr *)here, &here_len) == -1 ||
	    getpeername(fd, (struct sockaddr *)&peer, &peer_len) == -1 ||
	    addr_from_bytes(ip, addr_to_bytes(&peer, ip), 0, &unmapped) == -1)
		return false;
	len = addr_to_bytes(&unmapped, ip);
	*query = (struct inet_diag_req_v2){
		.sdiag_family = (uint8_t)unmapped.ss_family,
		.sdiag_protocol = IPPROTO_TCP,
		.id.idiag_sport = htons(addr_port(&peer)),
		.id.idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE }
	};
	memcpy(query->id.idiag_src, ip, len);
	return ip_is_loopback(ip, len) || addr_equal_ip(here, &peer);
}

static void
on_tick(void *arg)
{
	struct listeners	*all = arg;
	struct listener_watch	*w;
	uint64_t		 previous;

	for (size_t i = 0; i < all->count && i < LOOKUPS_MAX; i++) {
		w = TAILQ_FIRST(&all->watches);
		TAILQ_REMOVE(&all->watches, w, entry);
		TAILQ_INSERT_TAIL(&all->watches, w, entry);
		previous = w->cookie;
		if ((w->cookie = find_cookie(all, &w->query)) == previous)
			continue;
		w->direct = false;
		all->fn(w->arg);
	}
	ev_timer_set(all->tick, TICK_MS);
}

struct listeners *
listeners_new(struct ev *ev, listener_fn *fn)
{
	/* This selects no socket, and fails on a kernel without tcp_diag. */
	static const struct inet_diag_req_v2 trial = {
		.sdiag_family = AF_INET, .sdiag_protocol = IPPROTO_TCP
	};
	struct diag_response	 response;
	struct listeners	*all;
	int			 fd;

	if ((fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    NETLINK_SOCK_DIAG)) == -1)
		return NULL;
	if (exchange(fd, &trial, NLM_F_REQUEST | NLM_F_DUMP, &response) == -1) {
		close(fd);
		return NULL;
	}
	all = xcalloc(1, sizeof(*all));
	TAILQ_INIT(&all->watches);
	all->tick = ev_timer_new(ev, on_tick, all);
	all->fn = fn;
	all->fd = fd;
	return all;
}

void
listeners_free(struct listeners *all)
{
	if (all == NULL)
		return;
	ev_timer_free(all->tick);
	close(all->fd);
	free(all);
}

bool
listeners_watch(struct listeners *all, struct listener_watch **watch, int fd,
    void *arg)
{
	struct listener_watch	 next = { .arg = arg }, *w = *watch;
	struct sockaddr_storage	 here = { 0 };
	bool			 local = describe_peer(fd, &next.query, &here);
	bool			 same;

	same = w != NULL &&
	    memcmp(&w->query, &next.query, sizeof(w->query)) == 0;
	next.direct = (local && same && w->direct) ||
	    has_other_end(all, next.query, &here);
	/* Linux reaches a second address of a subnet from the first. */
	local = local || next.direct;
	if (local && same) {
		w->direct = next.direct;
		/* It has returned, and may close again before its turn. */
		if (w->cookie == 0)
			w->cookie = find_cookie(all, &w->query);
		return next.direct;
	}
	listeners_unwatch(all, watch);
	/* No lookup finds a listener behind DNAT, or one bound to a device. */
	if (!local || (next.cookie = find_cookie(all, &next.query)) == 0)
		return next.direct;
	w = *watch = xcalloc(1, sizeof(*w));
	*w = next;
	TAILQ_INSERT_TAIL(&all->watches, w, entry);
	if (all->count++ == 0)
		ev_timer_set(all->tick, TICK_MS);
	return next.direct;
}

void
listeners_unwatch(struct listeners *all, struct listener_watch **watch)
{
	if (*watch == NULL)
		return;
	TAILQ_REMOVE(&all->watches, *watch, entry);
	free(*watch);
	*watch = NULL;
	if (--all->count == 0)
		ev_timer_stop(all->tick);
}
