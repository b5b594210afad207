/*
 * The limit on TLS input without data; see tls_intake.h.
 */
#include <errno.h>
#include <sys/socket.h>

#include "common/net/tls_intake.h"

ssize_t
tls_intake_recv(size_t *intake, int fd, void *p, size_t len)
{
	ssize_t n;

	if (*intake > TLS_INTAKE_MAX) {
		errno = ENOBUFS;
		return -1;
	}
	if ((n = recv(fd, p, len, MSG_DONTWAIT)) > 0)
		*intake += (size_t)n;
	return n;
}
