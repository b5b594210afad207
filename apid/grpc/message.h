/*
 * The protocol buffers of Consul's gRPC calls for logging in and out.
 */
#ifndef APID_GRPC_MESSAGE_H
#define APID_GRPC_MESSAGE_H

#include "common/types/acl.h"

/*
 * These convert a request to that of the RPC method.  They return false if it
 * is malformed.  Otherwise the caller clears the struct.
 */
bool grpc_login_decode(const uint8_t *, size_t, struct acl_login *);
bool grpc_logout_decode(const uint8_t *, size_t, struct acl_logout *);
/* Appends the response to a login that has created this token. */
void grpc_login_encode(const struct acl_token *, struct wbuf *);

#endif
