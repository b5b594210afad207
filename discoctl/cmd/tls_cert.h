/*
 * Certificates of agents, and the CA that signs them, made in memory.
 */
#ifndef DISCOCTL_CMD_TLS_CERT_H
#define DISCOCTL_CMD_TLS_CERT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/schema/schema.h"

/* PEM of a certificate and its key; the caller frees by cert_pem_clear(). */
struct cert_pem {
	char	*cert, *key;
	size_t	 cert_len, key_len;
};

/* What a certificate is to say. */
struct cert_wish {
	const char	*name;		/* its common name; one of dns, too */
	long		 days;
	struct strs	 dns, ips;
	bool		 server, client;	/* use, if any is to be named */
	bool		 client_first;
};

/* What the certificate of a CA is to say. */
struct ca_wish {
	const char	*name;		/* its common name; NULL: the default */
	char		*uri;		/* an alternative name, or NULL */
	long		 days;
	struct strs	 constraints;	/* domains it may sign for; none: any */
};

/* Returns NULL, or what went wrong, which the caller frees. */
char *cert_make_ca(const struct ca_wish *, struct cert_pem *);
/*
 * A certificate signed by a CA, PEM of both given.  It is verified as a peer
 * would.  NULL, or what went wrong.
 */
char *cert_make(const struct cert_wish *, const char *ca, size_t ca_len,
    const char *key, size_t key_len, struct cert_pem *);
void cert_pem_clear(struct cert_pem *);

#endif
