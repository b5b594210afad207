/*
 * TCP probes, on the loopback addresses of both families.
 */
#include <netinet/in.h>
#include <poll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/net/tcp_probe.h"
#include "tests/unit/common_unit.h"

static const char *const loopback[] = { "127.0.0.1", "::1" };

/* Returns a bound socket, or -1 if the host lacks the address. */
static int
bind_to(const char *ip, struct sockaddr_storage *at)
{
	socklen_t	len = sizeof(*at);
	int		fd;

	ck_assert_int_eq(addr_parse(ip, 0, at), 0);
	fd = socket(at->ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
	if (fd == -1 || bind(fd, (struct sockaddr *)at, addr_len(at)) == -1) {
		ck_assert(unit_skip_if(at->ss_family == AF_INET6, "no IPv6"));
		return -1;
	}
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)at, &len), 0);
	return fd;
}

static enum tcp_probe_result
probe_and_wait(const struct sockaddr_storage *to)
{
	enum tcp_probe_result	failure = TCP_PROBE_NOT_SENT;
	struct pollfd		p = { .events = POLLOUT };

	if ((p.fd = tcp_probe_begin(to, &failure)) == -1)
		return failure;
	ck_assert_int_eq(poll(&p, 1, -1), 1);
	return tcp_probe_end(p.fd);
}

static int64_t
clock_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

START_TEST(a_closed_port_refuses_and_an_open_one_answers)
{
	struct sockaddr_storage	at;
	int			fd;

	for (size_t i = 0; i < 2 && (fd = bind_to(loopback[i], &at)) != -1; i++) {
		ck_assert_int_eq(probe_and_wait(&at), TCP_PROBE_REFUSED);
		ck_assert_int_eq(listen(fd, 8), 0);
		ck_assert_int_eq(probe_and_wait(&at), TCP_PROBE_OPEN);
		close(fd);
	}
}
END_TEST

START_TEST(the_listener_accepts_nothing)
{
	struct sockaddr_storage	at;
	int64_t			began_ms;
	int			fd, accepted;

	for (size_t i = 0; i < 2 && (fd = bind_to(loopback[i], &at)) != -1; i++) {
		ck_assert_int_eq(listen(fd, 8), 0);
		/* The promise does not hold for a process that was held up. */
		do {
			began_ms = clock_ms();
			ck_assert_int_eq(probe_and_wait(&at), TCP_PROBE_OPEN);
			accepted = accept(fd, NULL, NULL);
		} while (clock_ms() - began_ms > 100);
		ck_assert_int_eq(accepted, -1);
		close(fd);
	}
}
END_TEST

START_TEST(a_full_accept_queue_is_silent)
{
	struct sockaddr_storage	at;
	struct pollfd		p = { .events = POLLIN };
	int			caller = socket(AF_INET, SOCK_STREAM, 0);

	p.fd = bind_to(loopback[0], &at);
	ck_assert(p.fd >= 0 && caller >= 0);
	ck_assert_int_eq(listen(p.fd, 0), 0);
	ck_assert_int_eq(connect(caller, (struct sockaddr *)&at, addr_len(&at)), 0);
	ck_assert_int_eq(poll(&p, 1, -1), 1);
	ck_assert_int_eq(tcp_probe_now(&at), TCP_PROBE_SILENT);
	close(caller);
	close(p.fd);
}
END_TEST

START_TEST(a_lack_of_descriptors_says_nothing_of_the_target)
{
	struct sockaddr_storage	at;
	struct rlimit		old, none;
	enum tcp_probe_result	result;
	int			fd = bind_to(loopback[0], &at);

	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &old), 0);
	none = (struct rlimit){ .rlim_max = old.rlim_max };
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
	result = tcp_probe_now(&at);
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &old), 0);
	ck_assert_int_eq(result, TCP_PROBE_NOT_SENT);
	close(fd);
}
END_TEST

UNIT_MAIN("common_tcp_probe",
    a_closed_port_refuses_and_an_open_one_answers,
    the_listener_accepts_nothing,
    a_full_accept_queue_is_silent,
    a_lack_of_descriptors_says_nothing_of_the_target)
