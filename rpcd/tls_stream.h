/*
 * TLS for RPC: contexts made of the configuration's bytes, and a layer for
 * streams.  Reads no files, for its users have none; whether certificates are
 * good is looked at before by discod, who reads them.
 */
#ifndef RPCD_TLS_STREAM_H
#define RPCD_TLS_STREAM_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/types/conf.h"
#include "common/net/stream.h"
#include "common/privsep/condition.h"

/* The contexts of one configuration. */
struct tls_set;

/*
 * The library is set up by the first, for it takes half a megabyte that nodes
 * without TLS do without; so the system's openssl.cnf, which is out of reach
 * then, does not count.  NULL with a line in err.  alpn: the protocols
 * served, comma-separated; it must be a constant.
 */
struct tls_set *tls_set_new(const struct conf_tls *, const char *alpn,
    char *err, size_t errlen);
void tls_set_free(struct tls_set *);	/* connections go on; NULL is fine */
/* Has a certificate to serve with? */
bool tls_set_serves(const struct tls_set *);
/* Is every connection that comes in to be TLS, with a client's certificate? */
bool tls_set_requires(const struct tls_set *);
/* Are the names in servers' certificates to be relied on? */
bool tls_set_checks_names(const struct tls_set *);
/* Is a connection to a server to be TLS?  offers: it says it can. */
bool tls_set_dials(const struct tls_set *, bool offers);

extern const struct stream_layer tls_layer;

/*
 * The layer for a connection that came in.  anybody: no certificate of the
 * client's is asked for.  first: a byte of its that was read already, or -1.
 * NULL with a line in err.
 */
void *tls_layer_serve(struct tls_set *, bool anybody, int first, char *err,
    size_t errlen);
/*
 * For one going out to the server of that name.  first: a byte to be sent
 * before anything else, in clear.
 */
void *tls_layer_dial(struct tls_set *, const char *name, uint8_t first,
    char *err, size_t errlen);
/* Returns true if the peer's certificate is that of a server with this name. */
bool tls_layer_is_server(void *layer, const char *name);
/* Returns true if one of these CAs is in the peer's verified chain. */
bool tls_layer_has_anchor(void *layer, const STACK_OF(X509) *cas);
/* Returns true if the peer's certificate is the leaf of a Connect service. */
bool tls_layer_is_service(void *layer);
/* Has the client shown one at all? */
bool tls_layer_certified(void *layer);
/* Did the other end refuse our certificate, and for its CA or for its time? */
enum tls_refusal { TLS_NOT_REFUSED, TLS_UNKNOWN_CA, TLS_BAD_CERT };
enum tls_refusal tls_layer_refused(void *layer);
/* Returns the condition for the failure of a connection to a server. */
enum condition_kind tls_layer_fault(void *layer);
/* Returns true if the server closed the connection before its first byte. */
bool tls_layer_turned_away(void *layer);
/* Returns the certificates that a server has sent, which the layer owns. */
STACK_OF(X509) *tls_layer_chain(void *layer);
/* Returns true if the handshake has selected this protocol by ALPN. */
bool tls_layer_agreed(void *layer, const char *protocol);
/* "TLSv1.3", for logs. */
const char *tls_layer_version(void *layer);

#endif
