/*
 * The control socket, on which discoctl has discod create or join a cluster.
 *
 * The command listens and the agent connects: at its start, and when it gets
 * CONTROL_SIGNAL.  So a request also reaches an agent that cannot start without
 * it, it is never stored, and it ends with the command.  The HTTP API cannot
 * make such a request.
 *
 * On each connection, the command sends its request and the agent replies.
 * The request describes a state.  The command repeats the signal until an agent
 * that is up reports this state, or a failure.
 */
#ifndef COMMON_PRIVSEP_CONTROL_H
#define COMMON_PRIVSEP_CONTROL_H

#include <sys/socket.h>
#include <sys/un.h>

#include <signal.h>
#include <stdbool.h>

#include "common/types/control.h"

#define CONTROL_SOCKET	"control.sock"	/* in the run directory */
#define CONTROL_RUN_DIR	"/run/disco"	/* the default for root */
/* It is ignored by an agent that is starting, and by older versions. */
#define CONTROL_SIGNAL	SIGURG

/* Fills in the address of a socket.  Returns false if the path is too long. */
bool control_address(struct sockaddr_un *, const char *dir, const char *name);

/*
 * Connects to a socket in the directory, and fills in the credentials of the
 * process that listens.  Each later operation fails after timeout_s seconds.
 * Returns the descriptor, or -1 with errno set.
 */
int control_connect(const char *dir, const char *name, int type, int timeout_s,
    struct ucred *peer);

/*
 * Send and receive one message on a SOCK_SEQPACKET socket.  They return false
 * after an error or at the end.  The caller clears a message that it received.
 */
bool control_send(int fd, struct schema *, const void *message);
bool control_receive(int fd, struct schema *, void *message);

#endif
