/*
 * The HTTP server: libmicrohttpd on apid's event loop.
 *
 * discod opens the listening sockets and passes them to apid.  The server reads
 * requests from them, enforces the limits on connections and bodies, and passes
 * each request to the dispatch hook (context.h).  It knows no endpoint.
 */
#ifndef APID_HTTP_SERVER_H
#define APID_HTTP_SERVER_H

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "apid/http/context.h"
#include "common/types/msg.h"

#define LISTENERS_MAX 33	/* sockets, including that of the watches */

struct loop_report;

/* A listening socket.  Code outside apid/http reads only `kind`. */
struct listener {
	SLIST_ENTRY(listener)	 entry;
	struct apid		*apid;
	struct MHD_Daemon	*mhd;
	struct ev_io		*io;		/* on its epoll descriptor */
	struct ev_io		*arrivals;	/* on SOCK_WATCHES, or NULL */
	struct ev_timer		*timer;
	enum socket_kind	 kind;
	bool			 closing;	/* replaced; has clients left */
	size_t			 npending;	/* pending requests: conn.c */
	bool			 kick;		/* run it after this turn */
};

/* Returns the state for apid->server. */
struct http_server *http_server_new(void);
/* Adds the limits on connections and handshakes. */
void http_server_report(const struct http_server *, struct loop_report *);

/*
 * Serves a listening socket and takes fd.  Logs and returns -1 on failure.
 * Without a certificate, HTTPS clients wait until listeners_renew() has one.
 */
int listener_open(struct apid *, int fd, enum socket_kind);
/* Prepares for listener_adopt_sidecar().  Logs and returns -1 on failure. */
int listener_open_sidecars(struct apid *);
/* Takes an HTTP/1 connection of the port that sidecars share with gRPC. */
void listener_adopt_sidecar(struct apid *, int fd,
    const struct sockaddr_storage *);
/*
 * Replaces the TLS listeners after a reload, so that new connections get the
 * new certificates.  Returns false if no listener is open yet.
 */
bool listeners_renew(struct apid *);
/* Sends the responses that are ready and stops serving.  Only before exit. */
void listeners_close(struct apid *);

#endif
