/*
 * The listeners on ports.grpc and ports.grpc_tls, and their connections.
 *
 * With connect.sidecar_api, the plain port also has a part of the HTTP API.  A
 * connection that does not begin like HTTP/2 then goes to the HTTP server.
 */
#ifndef APID_GRPC_PORTS_H
#define APID_GRPC_PORTS_H

#include "apid/http/context.h"
#include "common/types/msg.h"

struct loop_report;

/* Returns the state for apid->grpc. */
struct grpc_ports *grpc_ports_new(struct apid *);
/* Serves a listening socket, and takes fd.  Returns false for another kind. */
bool grpc_ports_open(struct grpc_ports *, int fd, enum socket_kind);
/* Loads the certificates of a new configuration, and wipes its private key. */
void grpc_ports_configure(struct grpc_ports *, struct conf_tls *);
/* Adds the limit on connections. */
void grpc_ports_report(const struct grpc_ports *, struct loop_report *);
/* Accepts no more connections.  Only before exit. */
void grpc_ports_close(struct grpc_ports *);

#endif
