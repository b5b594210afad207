/*
 * The gRPC methods with which HashiCorp's programs for Kubernetes find a server
 * and log in.  Each becomes a call to catalogd.
 */
#ifndef APID_GRPC_METHODS_H
#define APID_GRPC_METHODS_H

#include "apid/http/context.h"
#include "common/grpc/grpc.h"

/*
 * The route() of grpc_ops, for a client with that IP address.  If `served` is
 * false, the port is only for sidecars, and every call is refused.
 */
enum grpc_status grpc_method_route(bool served, const char *ip,
    const char *path, const char **message);
/* The open(), read() and close() of grpc_ops. */
void *grpc_method_open(struct apid *, const char *ip, struct grpc_call *,
    const uint8_t *request, size_t);
size_t grpc_method_read(void *handle, uint8_t *buf, size_t len,
    enum grpc_status *, const char **message);
void grpc_method_close(void *handle);

#endif
