/*
 * The sidecar's end of the switch for outbound IPv6; see ipv6_switch.h.
 */
#include <netinet/in.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "discoctl/proxy/ipv6_switch.h"

/* The rules can be installed after the sidecar has started. */
#define REPEAT_MS	2000

struct ipv6_switch {
	struct ev_timer	*timer;
	bool		 blocked, warned;
};

/* Returns true if IPv6 works, and no rule has consumed the datagram. */
static bool
is_delivered(uint16_t port)
{
	const struct sockaddr_in6	to = {
		.sin6_family = AF_INET6, .sin6_port = htons(port),
		.sin6_addr = IN6ADDR_LOOPBACK_INIT
	};
	bool				delivered;
	int				fd;

	if ((fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return false;
	delivered = sendto(fd, "", 0, MSG_DONTWAIT,
	    (const struct sockaddr *)&to, sizeof(to)) == 0;
	close(fd);
	return delivered;
}

static void
send_position(void *arg)
{
	struct ipv6_switch *s = arg;

	ev_timer_set(s->timer, REPEAT_MS);
	if (!s->blocked)
		(void)is_delivered(IPV6_SWITCH_ALLOW_PORT);
	else if (is_delivered(IPV6_SWITCH_BLOCK_PORT) && !s->warned) {
		s->warned = true;
		log_warnx("cannot apply MeshDestinationsOnly to IPv6: this "
		    "network lacks the rules for it; redirect its traffic "
		    "again, on a kernel that has xt_recent");
	}
}

struct ipv6_switch *
ipv6_switch_new(struct ev *ev)
{
	struct ipv6_switch *s = xcalloc(1, sizeof(*s));

	s->timer = ev_timer_new(ev, send_position, s);
	return s;
}

void
ipv6_switch_set(struct ipv6_switch *s, bool blocked)
{
	s->blocked = blocked;
	send_position(s);
}
