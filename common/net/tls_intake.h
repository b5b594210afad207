/*
 * A limit on the input that GnuTLS reads without producing data.  The library
 * buffers an unfinished handshake message of up to 16 MiB, even after the
 * handshake.  It rejects data between the fragments of such a message, so data
 * proves that this buffer is empty.
 */
#ifndef COMMON_NET_TLS_INTAKE_H
#define COMMON_NET_TLS_INTAKE_H

#include <sys/types.h>

#define TLS_INTAKE_MAX	(96 * 1024)

/*
 * Like a nonblocking recv(2), but it adds to *intake, and fails with ENOBUFS
 * above the limit.  The caller sets *intake to 0 whenever data arrives.
 */
ssize_t tls_intake_recv(size_t *intake, int fd, void *, size_t);

#endif
