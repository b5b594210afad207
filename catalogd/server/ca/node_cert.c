/*
 * See node_cert.h.
 */
#include <bsd/string.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "catalogd/server/signer/ca.h"
#include "catalogd/server/ca/node_cert.h"
#include "common/net/ev.h"
#include "common/pki/identity.h"
#include "common/pki/x509.h"
#include "common/base/duration.h"
#include "common/base/util.h"

/* A new datacenter's first intermediate lasts until its leader replaces it. */
#define FIRST_INTERMEDIATE_S	(30 * 24 * 3600ll)

uint64_t
grant_serial(void)
{
	uint64_t	 n;

	if (getrandom(&n, sizeof(n), 0) != sizeof(n))
		abort();	/* as xmalloc() */
	return n >> 1 | 1;
}

static int64_t
now_s(void)
{
	return ev_wall_ns() / NS_PER_S;
}

int
grant_root(struct secure_state *s, struct secure_certs *c, char *err,
    size_t errlen)
{
	struct ca	 ca;
	char		 id[37];

	uuid_make(id);
	if (ca_make(id, grant_serial(), now_s(), NULL, &ca, err, errlen) == -1)
		return -1;
	str_set(&s->cluster, id);
	str_set(&c->ca, ca.cert);
	str_set(&c->ca_key, ca.key);
	ca_clear(&ca);
	return 0;
}

int
grant_intermediate(const struct secure_state *s, struct secure_certs *c,
    char *err, size_t errlen)
{
	struct ca		 root = { c->ca, c->ca_key }, made = { 0 };
	struct ca_terms		 t = {
		.cluster = str_or(s->cluster, ""), .serial = grant_serial(),
		.now_s = now_s(), .life_s = FIRST_INTERMEDIATE_S
	};
	struct ca_request	 q = { 0 };
	char			*csr = NULL, *chain;
	int			 rc = -1;

	if (ca_check(&root, err, errlen) == -1)
		(void)strlcpy(err, "this datacenter does not have the root's "
		    "key; run \"discoctl tls rotate\" in it", errlen);
	else if (ca_intermediate_request(t.cluster, s->datacenter, &made.key,
	    &csr, err, errlen) == 0 &&
	    ca_intermediate_read(csr, t.cluster, &q, err, errlen) == 0)
		rc = ca_intermediate_sign(&root, &q, &t, &made.cert, err,
		    errlen);
	if (rc == 0) {
		chain = ca_certs_only(c->ca_key);
		crt_key_free(c->ca_key);
		xasprintf(&c->ca_key, "%s%s%s", made.key, made.cert, chain);
		free(chain);
	}
	ca_request_clear(&q);
	ca_clear(&made);
	free(csr);
	return rc;
}

static bool
is_for(const struct ca_request *q, const struct secure_state *s,
    const char *node)
{
	return q->id.role == IDENTITY_CLIENT &&
	    strcasecmp(q->id.name, node) == 0 &&
	    strcasecmp(q->id.datacenter, str_or(s->datacenter, "")) == 0;
}

/* Reads it; -1 with a line in err. */
static int
read_request(const struct secure_state *s, const char *node, const char *csr,
    struct ca_request *q, char *err, size_t errlen)
{
	if (ca_request_read(csr, q, err, errlen) == -1)
		return -1;
	if (is_for(q, s, node))
		return 0;
	ca_request_clear(q);
	(void)strlcpy(err,
	    "the certificate signing request is not for this node", errlen);
	return -1;
}

bool
grant_fits(const struct secure_state *s, const char *node, const char *csr,
    char *err, size_t errlen)
{
	struct ca_request	 q;

	if (read_request(s, node, csr, &q, err, errlen) == -1)
		return false;
	ca_request_clear(&q);
	return true;
}

int
grant_sign(const struct secure_state *s, struct secure_certs *c,
    const char *node, bool server, const char *csr, char *err, size_t errlen)
{
	struct ca		 ca = { c->ca, c->ca_key };
	struct ca_terms		 t = {
		.cluster = s->cluster, .serial = grant_serial(),
		.now_s = now_s(), .life_s = GRANT_LIFE_S, .backdated = true
	};
	struct ca_request	 q;
	char			*name, *chain, *cert = NULL;
	int			 rc;

	if (read_request(s, node, csr, &q, err, errlen) == -1)
		return -1;
	name = identity_server_name(s->datacenter, s->domain);
	t.server = server ? name : NULL;
	/* A secondary datacenter has its intermediate behind the key. */
	if (ca_check(&ca, err, errlen) == -1)
		ca.cert = c->ca_key;
	rc = ca_sign(&ca, &q, &t, &cert, err, errlen);
	if (rc == 0) {
		free(c->cert);
		chain = ca_certs_only(c->ca_key);
		xasprintf(&c->cert, "%s%s%s", cert, chain, c->ca);
		free(chain);
	}
	ca_request_clear(&q);
	free(cert);
	free(name);
	return rc;
}
