/*
 * The gRPC connections of a server.  rpcd accepts them, applies its rules for
 * TLS and for connections per address, and relays their bytes.
 */
#ifndef CATALOGD_SERVER_STREAM_LISTENER_H
#define CATALOGD_SERVER_STREAM_LISTENER_H

struct loop_report;
struct server;
struct strmap;

void listener_init(struct server *);
/* Closes all connections, and so frees their subscriptions. */
void listener_free(struct server *);
/* Takes over a connection after its type byte.  from is the peer's address. */
void listener_accept(struct server *, int fd, const char *from);
/* Adds the metrics of change streams. */
void listener_metrics(const struct server *, struct strmap *);
/* Adds the use of their memory limit. */
void listener_report(const struct server *, struct loop_report *);

#endif
