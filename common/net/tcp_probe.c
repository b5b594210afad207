/*
 * TCP probes; see tcp_probe.h.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/net/tcp_probe.h"

static enum tcp_probe_result
result_of(int error)
{
	switch (error) {
	case ECONNREFUSED:
		return TCP_PROBE_REFUSED;
	case ECONNRESET:	/* The handshake has ended, and then this. */
		return TCP_PROBE_OPEN;
	case ETIMEDOUT:
		return TCP_PROBE_SILENT;
	case EHOSTDOWN:
	case EHOSTUNREACH:
	case ENETDOWN:
	case ENETUNREACH:
	case ENONET:
		return TCP_PROBE_UNREACHABLE;
	default:
		return TCP_PROBE_NOT_SENT;
	}
}

/* Delays the last ACK of the handshake, and makes close() send a reset. */
static bool
withhold_ack(int fd)
{
	static const struct linger	reset = { .l_onoff = 1 };
	static const int		off = 0;

	if (setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off)) == -1)
		return false;
	return setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) == 0;
}

int
tcp_probe_begin(const struct sockaddr_storage *to,
    enum tcp_probe_result *failure)
{
	int fd = socket(to->ss_family, SOCK_STREAM | SOCK_NONBLOCK |
	    SOCK_CLOEXEC, 0);

	if (fd != -1 && withhold_ack(fd) &&
	    (connect(fd, (const struct sockaddr *)to, addr_len(to)) == 0 ||
	    errno == EINPROGRESS))
		return fd;
	*failure = result_of(errno);
	if (fd != -1)
		close(fd);
	return -1;
}

static enum tcp_probe_result
read_result(int fd)
{
	struct pollfd	p = { .fd = fd, .events = POLLOUT };
	int		error = 0;
	socklen_t	len = sizeof(error);

	if (poll(&p, 1, 0) == -1)
		return TCP_PROBE_NOT_SENT;
	if (p.revents == 0)
		return TCP_PROBE_SILENT;
	if (p.revents == POLLOUT)
		return TCP_PROBE_OPEN;
	(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
	return result_of(error);
}

enum tcp_probe_result
tcp_probe_end(int fd)
{
	enum tcp_probe_result result = read_result(fd);

	close(fd);
	return result;
}

enum tcp_probe_result
tcp_probe_now(const struct sockaddr_storage *to)
{
	enum tcp_probe_result	failure = TCP_PROBE_NOT_SENT;
	int			fd = tcp_probe_begin(to, &failure);

	return fd == -1 ? failure : tcp_probe_end(fd);
}
