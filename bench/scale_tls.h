/*
 * The TLS of simulated clients.  It does no more work than the protocol
 * demands, and so does not verify the server.
 */
#ifndef BENCH_SCALE_TLS_H
#define BENCH_SCALE_TLS_H

#include <openssl/ssl.h>

#include "common/net/stream.h"

/* Exits if it cannot use the file, which has a certificate and its key. */
SSL_CTX *scale_tls_new(const char *path);
/* Starts a full handshake on a stream that has just connected. */
void scale_tls_start(SSL_CTX *, struct stream *, stream_fn *secured);
/* Returns true if the server closed the stream before its first byte of TLS. */
bool scale_tls_turned_away(struct stream *);

#endif
