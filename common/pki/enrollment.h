/*
 * The credentials with which a member calls Ticket.Join without a ticket.
 *
 * A claim is a secret that discod creates when its open cluster is being
 * secured.  The member publishes the hash in a gossip tag, and sends the secret
 * to a server.  Other users of the host can read the tag but not the secret.
 *
 * A proof renews a node certificate.  It is a signature of the new certificate
 * signing request (CSR) by the key of the current certificate.
 *
 * All certificates, keys and requests are PEM strings.
 */
#ifndef COMMON_PKI_ENROLLMENT_H
#define COMMON_PKI_ENROLLMENT_H

#include <stdbool.h>

#include "common/pki/identity.h"
#include "common/schema/schema.h"

/* A node certificate expires this long after it is signed. */
#define GRANT_LIFE_S	(3 * 365 * 24 * 3600ll)

struct enrollment_proof {
	/* The certificate, its issuer, and the root if that is another CA. */
	char		*certs;
	struct bytes	 signature;
};

/*
 * Signs the CSR with the key in node_pem, which holds a certificate, its issuer
 * and its key.  Returns false if one is missing.  Otherwise the caller frees
 * the proof's members.  roots are those that the node trusts, or NULL.
 */
bool enrollment_prove(const char *node_pem, const char *roots, const char *csr,
    struct enrollment_proof *);

/*
 * Verifies a proof.  Returns NULL and the certificate's identity, which the
 * caller clears, or a static error message and an empty identity.
 *
 * The issuer or its root must be one of roots, or must have issued one of
 * cross_certs.  If only its root has issued one, the issuer must also have the
 * name of one of cross_certs.  A host that was down until its root was removed
 * can therefore still renew.  For the same reason, the certificate may have
 * expired.  A proof is thus no evidence that the node is still welcome; the
 * caller checks its token.
 */
const char *enrollment_verify(const struct enrollment_proof *, const char *csr,
    const char *roots, const char *cross_certs, struct identity *);

#endif
