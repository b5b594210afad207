/*
 * A certificate that servers sign for this client, as texts: the request that
 * goes out, and what the answer is good for.  Pure; enroll.c asks for it.
 */
#ifndef RPCD_CERT_H
#define RPCD_CERT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/types/connect.h"

struct cert_who {
	const char		*datacenter, *node;
	const struct strs	*dns, *ip;	/* names beside localhost */
};

/*
 * A new key and a request for its certificate, both as PEM; the caller frees
 * them, the key by crt_key_free().  -1 with a line in err.
 */
int cert_request(const struct cert_who *, char **key, char **csr, char *err,
    size_t errlen);

struct cert {
	char	*cert;		/* and those who signed it */
	char	*roots;
	bool	 verify_name;	/* the servers' certificates have names */
	int64_t	 from_s, to_s;	/* valid, since 1970 */
};

/*
 * Reads the body of the answer: certificates written anew, so that nothing else
 * of the text stays.  The certificate has to be for the key, if that is not
 * NULL.  -1 with a line in err, and *c is empty.
 */
int cert_answer(const uint8_t *, size_t, const char *key, struct cert *c,
    char *err, size_t errlen);
/* The same of an answer that was decoded. */
int cert_take(const struct sign_answer *, const char *key, struct cert *c,
    char *err, size_t errlen);
void cert_clear(struct cert *);
/* The roots of a CA, written anew; the caller frees the text. */
char *cert_roots(const struct ca_root_vec *);

#endif
