/*
 * The TLS contexts that rpcd uses, and the name in servers' certificates.
 * incoming.c and outgoing.c use them for connections.
 */
#ifndef RPCD_TLS_H
#define RPCD_TLS_H

#include "rpcd/tls_stream.h"

/* The protocols of native TLS, and the type bytes that they stand for. */
#define RPC_ALPN "consul/rpc-single,consul/raft,consul/rpc-multi," \
	"consul/rpc-snapshot,consul/rpc-grpc"

struct rpc_tls {
	struct tls_set	*set;		/* NULL: no TLS at all */
	char		*name;		/* server.<datacenter>.<domain> */
	char		*domain;	/* without a dot at its end */
	/* If this is set, only these CAs can certify a peer as a server. */
	STACK_OF(X509)	*server_cas;
};

#define RPC_TLS_NAME_MAX 256
/* The name in the certificates of a datacenter's servers; dc NULL: of ours. */
const char *rpc_tls_name(const struct rpc_tls *, const char *dc,
    char buf[RPC_TLS_NAME_MAX]);

/*
 * Replaces what there was; connections that are open go on.  -1 with a line in
 * err: everything stays as it was.
 */
int rpc_tls_load(struct rpc_tls *, const struct conf_tls *, const char *dc,
    const char *domain, char *err, size_t errlen);
void rpc_tls_clear(struct rpc_tls *);
/* Sets server_cas from PEM text.  Call it after each successful load. */
void rpc_tls_set_server_cas(struct rpc_tls *, const char *pem);
/* Adds certificates to the CAs of a configuration. */
void rpc_tls_add_ca(struct conf_tls *, const char *);

#endif
