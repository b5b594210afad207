/*
 * The identity in a certificate: a role, a name and a datacenter.  These
 * functions look at names only.  The caller must have verified the
 * certificate's signature and validity period.
 *
 * Every certificate of the built-in CA has one of these SPIFFE IDs:
 *
 *	spiffe://TRUST-DOMAIN/agent/client/dc/DATACENTER/id/NODE
 *	spiffe://TRUST-DOMAIN/ns/default/dc/DATACENTER/svc/SERVICE
 *
 * A server has the first, and the DNS name server.DATACENTER.DOMAIN as well.
 * A certificate of the administrator's own CA needs no SPIFFE ID.
 */
#ifndef COMMON_PKI_IDENTITY_H
#define COMMON_PKI_IDENTITY_H

#include <openssl/x509.h>
#include <stdbool.h>

#define IDENTITY_SCHEME	"spiffe://"
/* The trust domain of a cluster is its ID with this suffix. */
#define CA_DOMAIN_END	".consul"

enum identity_role {
	IDENTITY_NONE,		/* the certificate names no role */
	IDENTITY_CLIENT,
	IDENTITY_SERVER,
	IDENTITY_SERVICE
};

/* The struct owns its strings.  Those that are not known are NULL. */
struct identity {
	enum identity_role	 role;
	char			*name;		/* of the node or service */
	char			*datacenter;
	char			*trust_domain;
};

/* Frees the strings and sets the role to IDENTITY_NONE. */
void identity_clear(struct identity *);

/*
 * Parses the SPIFFE ID of an agent or a service.  An agent gets the role
 * IDENTITY_CLIENT.  Returns 0, or -1 with an empty identity.
 */
int identity_from_uri(const char *uri, struct identity *);
/* Returns the SPIFFE ID in that trust domain; the caller frees it. */
char *identity_uri(const struct identity *, const char *trust_domain);

/*
 * Reads the identity of a certificate; the caller clears it.  A server's
 * certificate must list the server name of its own datacenter literally.
 * domain is the DNS domain of the cluster.  NULL matches any, and is only for a
 * host that has not joined a cluster yet.
 */
void identity_from_cert(const X509 *, const char *domain, struct identity *);

/*
 * Returns true if the certificate belongs to a server with that name, which
 * comes from identity_server_name().  Only a certificate without a SPIFFE ID
 * can match by a wildcard or by its common name.
 */
bool identity_is_server(X509 *, const char *server_name);

/*
 * Returns true if a name, which may be NULL, is valid for a datacenter.  It must
 * consist of one or more letters, digits, hyphens and underscores.
 */
bool identity_is_datacenter(const char *name);

/*
 * Returns "server.DATACENTER.DOMAIN" without a trailing dot; the caller frees
 * it.  A NULL domain means the default, "consul".  For an invalid datacenter,
 * identity_is_server() accepts no certificate under the returned name.
 */
char *identity_server_name(const char *datacenter, const char *domain);

/*
 * Returns true if a DNS name is that of the servers of any datacenter in the
 * domain, ignoring case and a trailing dot.  A NULL domain matches any.
 */
bool identity_is_server_name(const char *name, const char *domain);

#endif
