/*
 * Passing one descriptor over a Unix socket that is not a link between daemons.
 */
#ifndef COMMON_BASE_FD_PASS_H
#define COMMON_BASE_FD_PASS_H

#include <stddef.h>
#include <sys/types.h>

/* Like send(), with a copy of fd unless that is -1.  It raises no SIGPIPE. */
ssize_t fd_send(int sock, const void *, size_t, int fd);
/*
 * Like recv().  If a descriptor arrives, it is close-on-exec and replaces *fd,
 * which the caller closes.  *fd must be -1 or an earlier one, which is closed.
 */
ssize_t fd_receive(int sock, void *, size_t, int *fd);

#endif
