/*
 * Signs certificates as the built-in provider of Consul 1.8 does: a root for a
 * cluster, and leaves for those who ask with a request (CSR).  Everything is
 * PEM.  Pure but for the randomness of keys: no files, no clock; serial numbers
 * are the caller's, who never gives one twice.
 *
 * What returns an int is 0, or -1 with a line in err; what it makes is then
 * empty.
 */
#ifndef CATALOGD_CA_CA_H
#define CATALOGD_CA_CA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/pki/identity.h"
#include "common/schema/schema.h"

/* A certificate and its key. */
struct ca {
	char	*cert, *key;
};
void ca_clear(struct ca *);		/* wipes the key */

/*
 * Roots, cross-signed roots and node certificates are valid from this time,
 * 2025-01-01.  A cluster cannot work without them, so they must also be valid
 * if the clock was ahead when they were signed.
 */
#define CA_BACKDATE_S	1735689600

/*
 * A root for the next ten years.  key: one that it is to have, or NULL for a
 * new one on P-256.
 */
int ca_make(const char *cluster, uint64_t serial, int64_t now_s,
    const char *key, struct ca *, char *err, size_t errlen);
/* The same for a root that expires at end_s. */
int ca_make_until(const char *cluster, uint64_t serial, int64_t now_s,
    int64_t end_s, const char *key, struct ca *, char *err, size_t errlen);
/* Returns a new "ec" or "rsa" key as PEM for crt_key_free(), or NULL. */
char *ca_key_new(const char *type, int bits);
/* The certificate as it is, with its key: do they belong together? */
int ca_check(const struct ca *, char *err, size_t errlen);
/*
 * These split a PEM text that has both certificates and a private key, and copy
 * any other text unchanged.  The caller frees the result, a key with
 * crt_key_free().
 */
char *ca_certs_only(const char *);
char *ca_key_only(const char *);
/* Returns the next certificate at *at, which the caller frees, or NULL. */
char *ca_next_cert(const char **at);

/* ---- requests ---- */

/* What a request asks for.  None of it has been authorized. */
struct ca_request {
	struct identity	 id;		/* a client's or a service's */
	struct strs	 dns, ip;	/* without the loopback names */
	bool		 loopback;	/* it has a loopback name */
	void		*csr;		/* libcrypto's */
	char		*verified;	/* its text, once that is verified */
};

/*
 * Reads a request that anybody sent.  Its signature is verified: who asks has
 * the key.
 */
int ca_request_read(const char *pem, struct ca_request *, char *err,
    size_t errlen);
void ca_request_clear(struct ca_request *);
/*
 * Returns 0 if a caller that is not a server may have the DNS names and
 * addresses in a request.  A service gets none.  An agent gets no wildcard and
 * no server name in any domain, because a joining host accepts any domain.
 */
int ca_request_check_names(const struct ca_request *, char *err, size_t errlen);

/* The SPIFFE ID that its certificate has in that cluster; the caller frees. */
char *ca_request_uri(const struct ca_request *, const char *cluster);

/* ---- for a signer that copies the names from the request ---- */

struct ca_terms;

/* Returns the request in PEM, which the caller frees. */
char *ca_request_text(const struct ca_request *);
/*
 * Returns true if a certificate on these terms may have all of the request's
 * names as they are.  Only an agent's trust domain may differ from the terms.
 */
bool ca_request_is_exact(const struct ca_request *, const struct ca_terms *);
/*
 * Returns true for a leaf with the request's key and a URI.  It may have only
 * the names that ca_sign() would give it, or without terms, the request's.
 */
bool ca_leaf_fits_request(const char *cert, const struct ca_request *,
    const struct ca_terms *);

/* ---- signing ---- */

struct ca_terms {
	const char	*cluster;	/* its ID */
	const char	*server;	/* one more DNS name, by which it is a
					   server's: "server.dc1.consul" */
	uint64_t	 serial;
	int64_t		 now_s, life_s;	/* since 1970; for how long */
	bool		 backdated;	/* it is valid from CA_BACKDATE_S */
	const struct strs *dns, *ip;	/* further names, or NULL */
};

/*
 * Signs the key of a request for its identity, which the caller has authorized.
 * The certificate has the SPIFFE ID, the names in the terms and, for an agent,
 * the loopback names.  Other names in the request are ignored.  A tenth of its life
 * is over already, but two hours at most: the clocks of those who are to believe
 * it may be so much behind this one.
 */
int ca_sign(const struct ca *, const struct ca_request *,
    const struct ca_terms *, char **cert, char *err, size_t errlen);
/*
 * Another root signed by this one: whoever trusts this one alone believes what
 * the other signs, if he is shown the result, too.  Of the terms: serial,
 * now_s, life_s.
 */
int ca_cross_sign(const struct ca *, const char *root,
    const struct ca_terms *, char **cert, char *err, size_t errlen);

/* ---- the intermediate certificate of a secondary datacenter ---- */

/*
 * Creates a request for one.  If *key is NULL, it gets a new key.  The caller
 * frees the request, and the key with crt_key_free().
 */
int ca_intermediate_request(const char *cluster, const char *datacenter,
    char **key, char **csr, char *err, size_t errlen);
/*
 * Reads such a request from a peer.  It may have no other name than the
 * cluster's SPIFFE ID.  The result has no identity.
 */
int ca_intermediate_read(const char *pem, const char *cluster,
    struct ca_request *, char *err, size_t errlen);
/* Signs it.  The terms that count are cluster, serial, now_s and life_s. */
int ca_intermediate_sign(const struct ca *, const struct ca_request *,
    const struct ca_terms *, char **cert, char *err, size_t errlen);
/* Returns true if the issuer has signed the certificate. */
bool ca_has_signed(const char *issuer, const char *cert);

/* ---- what a certificate says ---- */

#define CA_ID_MAX	(3 * 20)	/* SHA-1, "f2:8b:...", with its NUL */
#define CA_KEY_ID_MAX	(3 * 64)

struct ca_facts {
	char		 id[CA_ID_MAX];		/* its fingerprint */
	char		 key_id[CA_KEY_ID_MAX];	/* of its key, or "" */
	char		 serial_hex[3 * 20];	/* "0a" */
	uint64_t	 serial;		/* the last 64 bits */
	int64_t		 from_s, to_s;
	const char	*key_type;		/* "ec", "rsa" */
	int		 key_bits;
	bool		 is_ca;
	bool		 leaves_only;		/* its path length is 0 */
};

/* Of the first certificate in a text. */
int ca_look(const char *pem, struct ca_facts *, char *err, size_t errlen);

#endif
