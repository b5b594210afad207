/*
 * The listening sockets.  discod binds them before any child starts and keeps
 * them open, so that connections wait in the backlog while a child restarts.
 */
#ifndef DISCOD_LISTEN_H
#define DISCOD_LISTEN_H

#include "discod/parent.h"

/* A bound socket: kept open for as long as we live. */
struct bound {
	int			 fd;
	enum socket_kind	 kind;
	unsigned		 worker;	/* whose it is */
	char			*key;		/* "ports.dns" */
	char			*text, *ip;	/* ip NULL: Unix */
	uint16_t		 port;
	bool			 waiting;	/* a server port of a standby:
						   bound, but not listening */
	bool			 late;		/* The host has not had the
						   address yet. */
};

/* Binds every configured address, or exits through start_fail(). */
void listen_all(struct parent *);

/*
 * Returns why another start could not bind this address of next, or NULL.  The
 * caller frees the text.  A port that is in the running list counts as free.
 */
char *listen_try(const struct listen_vec *running,
    const struct listen_vec *next, const struct listen_addr *);

/* Sets the polled condition for each address that has not appeared yet. */
void listen_report_late(struct parent *);
/* The same for each Unix socket whose file has been deleted. */
void listen_report_deleted(const struct parent *);

/* Opens a standby's server ports.  Returns 0, or -1 after logging why not. */
int listen_as_server(struct parent *);
/* Closes the server ports for good. */
void listen_as_client(struct parent *);

/*
 * Moves each socket from one address to another if the list has that kind of
 * listener only at the latter, and sets its daemon's entry in moved.  Returns 0,
 * or -1 after logging an error, with no socket moved.
 */
int listen_move(struct parent *, const struct listen_vec *, const char *from,
    const char *to, bool moved[PROC_MAX]);

/* Passes a child duplicates of the sockets that it serves. */
void listen_send(struct parent *, struct kid *);

/* Closes all sockets and removes the files of Unix sockets. */
void listen_close(struct parent *);

/* Returns "udp", "tcp" or "unix". */
const char *bound_proto(const struct bound *);

#endif
