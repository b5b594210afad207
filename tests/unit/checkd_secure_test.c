/*
 * The TLS steps of a check, with a server that never finishes its handshake.
 */
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <string.h>
#include <unistd.h>

#include "checkd/secure.h"
#include "common/net/ev.h"
#include "tests/unit/common_unit.h"

#define RECORDS	200

static int
unread_bytes(int fd)
{
	int n;

	ck_assert_int_eq(ioctl(fd, FIONREAD, &n), 0);
	return n;
}

START_TEST(a_step_returns_although_hello_requests_keep_arriving)
{
	static const uint8_t	 hello[] = { 22, 3, 3, 0, 4, 0, 0, 0, 0 };
	struct secure_options	 options = { .skip_verify = true };
	struct secure		*s = secure_new("localhost", &options);
	struct trust		*trust = trust_new(-1);
	uint8_t			 all[RECORDS * sizeof(hello)];
	int			 fds[2], want, steps;

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    fds), 0);
	for (size_t i = 0; i < RECORDS; i++)
		memcpy(all + i * sizeof(hello), hello, sizeof(hello));
	ck_assert_int_eq(write(fds[1], all, sizeof(all)), sizeof(all));
	ck_assert_int_eq(secure_start(s, trust, fds[0]), 0);
	for (steps = 0; unread_bytes(fds[0]) > 0; steps++) {
		want = 0;
		ck_assert_int_eq(secure_handshake(s, &want), IO_AGAIN);
		ck_assert_int_eq(want, EV_READ);
	}
	ck_assert_int_ge(steps, 10);
	secure_free(s);
	trust_free(trust);
}
END_TEST

UNIT_MAIN("checkd_secure", a_step_returns_although_hello_requests_keep_arriving)
