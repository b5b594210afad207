/*
 * Test connections; see attempt.h.
 */
#include <sys/socket.h>

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "discoctl/why/attempt.h"

#define INSTANCES_MAX	8
#define CONNECT_MS	2000	/* for all of them */

int
attempt_begin(const char *address)
{
	struct sockaddr_storage	 to;
	int			 fd, error;

	if (addr_parse(address, 0, &to) == -1) {
		errno = EINVAL;
		return -1;
	}
	fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd == -1 || connect(fd, (struct sockaddr *)&to,
	    addr_len(&to)) == 0 || errno == EINPROGRESS)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

enum attempt_result
attempt_wait(int fd, int timeout_ms)
{
	struct pollfd	 p = { .fd = fd, .events = POLLOUT };
	char		 byte;

	if (poll(&p, 1, timeout_ms) != 1)
		return ATTEMPT_PENDING;
	/* If this fails, the read has the reason. */
	(void)shutdown(fd, SHUT_WR);
	p.events = POLLIN;
	if (poll(&p, 1, timeout_ms) != 1)
		return ATTEMPT_PENDING;
	if (recv(fd, &byte, 1, 0) != -1)
		return ATTEMPT_ARRIVED;
	if (errno == EAGAIN || errno == EINTR)
		return ATTEMPT_PENDING;
	return errno == ECONNREFUSED ? ATTEMPT_REFUSED : ATTEMPT_RESET;
}

static bool
can_try(const struct why_item *item)
{
	struct sockaddr_storage	to;
	char			ip[ADDR_TEXT_MAX];

	return item->answered && addr_parse(item->address, 0, &to) == 0 &&
	    addr_port(&to) != 0 &&
	    !addr_names_loopback(addr_ip(&to, ip, sizeof(ip)));
}

/* Returns the errno of a connection, or 0, and closes it. */
static int
finish_connect(int fd, uint64_t until_ms)
{
	struct pollfd	p = { .fd = fd, .events = POLLOUT };
	uint64_t	now_ms = ev_hrtime() / NS_PER_MS;
	int		error = ETIMEDOUT;
	socklen_t	len = sizeof(error);

	if (poll(&p, 1, now_ms < until_ms ? (int)(until_ms - now_ms) : 0) == 1)
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
	close(fd);
	return error;
}

void
attempt_instances(const struct why *w, struct strs *failures)
{
	struct {
		const struct why_item	*item;
		int			 fd, error;
	}		 tries[INSTANCES_MAX];
	size_t		 n = 0;
	uint64_t	 until_ms;
	char		*text;

	for (size_t i = 0; i < w->n && n < INSTANCES_MAX; i++) {
		if (!can_try(&w->item[i]))
			continue;
		tries[n].item = &w->item[i];
		tries[n].fd = attempt_begin(w->item[i].address);
		tries[n++].error = errno;
	}
	until_ms = ev_hrtime() / NS_PER_MS + CONNECT_MS;
	for (size_t i = 0; i < n; i++) {
		if (tries[i].fd != -1)
			tries[i].error = finish_connect(tries[i].fd, until_ms);
		if (tries[i].error == 0)
			continue;
		xasprintf(&text, "This host cannot connect to %s at %s over "
		    "TCP: %s.", tries[i].item->id, tries[i].item->address,
		    strerror(tries[i].error));
		strs_add(failures, text);
		free(text);
	}
}
