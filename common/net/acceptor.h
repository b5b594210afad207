/*
 * Accepts on a listening socket; where descriptors have run out it pauses.
 */
#ifndef COMMON_NET_ACCEPTOR_H
#define COMMON_NET_ACCEPTOR_H

#include <sys/socket.h>

#include "common/net/ev.h"

struct acceptor;
/* Takes fd. */
typedef void acceptor_fn(int fd, const struct sockaddr_storage *, void *arg);

/* Returns a listening TCP socket that does not block, or -1 with errno. */
int acceptor_socket(const struct sockaddr_storage *);
/* The same, but the caller has yet to call listen(2). */
int acceptor_bind(const struct sockaddr_storage *);

struct acceptor *acceptor_new(struct ev *, int fd, acceptor_fn *, void *arg);
void acceptor_free(struct acceptor *);	/* does not close fd */

#endif
