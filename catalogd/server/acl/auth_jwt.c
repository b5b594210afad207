/*
 * Auth methods of the type "jwt": whose signatures they take, and what they make
 * of the claims.  The words for what is wrong are Consul's.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/auth_method.h"
#include "catalogd/server/core/reply.h"

#define NO_KEYS_YET "the keys of the auth method have not been fetched yet"
#define PEMS_MAX 64	/* they have no IDs, so a login may try each one */

/* For PEM's reader, which would ask at the terminal for a passphrase. */
static char no_phrase[] = "";

/* ---- judging ---- */

char *
auth_ca_check(const char *pem, const char *field)
{
	BIO *bio;
	X509 *cert;
	char *why;

	if (str_empty(pem) || (bio = BIO_new_mem_buf(pem, -1)) == NULL)
		return NULL;
	cert = PEM_read_bio_X509(bio, NULL, NULL, no_phrase);
	BIO_free(bio);
	X509_free(cert);
	ERR_clear_error();
	if (cert != NULL)
		return NULL;
	xasprintf(&why, "error checking %s: could not parse CA PEM value "
	    "successfully", field);
	return why;
}

static char *
pems_check(const struct strs *pems)
{
	struct jwt_keys *keys = jwt_keys_new();
	char *why = NULL;

	for (size_t i = 0; i < pems->n && why == NULL; i++)
		if (i == PEMS_MAX)
			xasprintf(&why, "more than %d keys", PEMS_MAX);
		else if (!jwt_keys_add_pem(keys, str_or(pems->item[i], "")))
			xasprintf(&why, "error parsing public key "
			    "JWTValidationPubKeys[%zu]: data does not contain "
			    "any valid RSA, ECDSA, or ED25519 public keys", i);
	jwt_keys_free(keys);
	return why;
}

static char *
algs_check(const struct strs *algs)
{
	const char *alg;
	char *why;

	for (size_t i = 0; i < algs->n; i++) {
		alg = str_or(algs->item[i], "");
		if (jwt_alg_known(alg))
			continue;
		xasprintf(&why, "Invalid supported algorithm: %s", alg);
		return why;
	}
	return NULL;
}

static char *
mappings_check(const struct strmap *m, const char *field)
{
	char *why;

	for (size_t i = 0; i < m->n; i++)
		for (size_t k = 0; k < i; k++)
			if (strcmp(str_or(m->item[i].val, ""),
			    str_or(m->item[k].val, "")) == 0) {
				xasprintf(&why, "%s contains multiple mappings "
				    "for key \"%s\"", field,
				    str_or(m->item[i].val, ""));
				return why;
			}
	return NULL;
}

bool
jwt_takes_any_audience(const struct jwt_config *c)
{
	return !str_empty(c->provider_url) && c->audiences.n == 0;
}

char *
jwt_config_check(const struct jwt_config *c)
{
	char *why;

	if ((c->pems.n > 0) + !str_empty(c->keys_url) +
	    !str_empty(c->provider_url) != 1)
		return xstrdup("exactly one of 'JWTValidationPubKeys', "
		    "'JWKSURL', or 'OIDCDiscoveryURL' must be set for type "
		    "\"jwt\"");
	if (str_empty(c->keys_url) && !str_empty(c->keys_ca))
		return xstrdup("'JWKSCACert' should not be set unless 'JWKSURL' "
		    "is set");
	if ((why = auth_ca_check(c->keys_ca, "JWKSCACert")) != NULL ||
	    (why = pems_check(&c->pems)) != NULL)
		return why;
	if (str_empty(c->provider_url) && !str_empty(c->provider_ca))
		return xstrdup("'OIDCDiscoveryCACert' should not be set unless "
		    "'OIDCDiscoveryURL' is set");
	if ((why = auth_ca_check(c->provider_ca,
	    "OIDCDiscoveryCACert")) != NULL ||
	    (why = algs_check(&c->algs)) != NULL ||
	    (why = mappings_check(&c->values, "ClaimMappings")) != NULL)
		return why;
	return mappings_check(&c->lists, "ListClaimMappings");
}

/* ---- a login ---- */

static bool
signed_by_own(const struct jwt_config *c, const struct jwt *t, struct reply *r)
{
	struct jwt_keys *keys = jwt_keys_new();

	for (size_t i = 0; i < c->pems.n; i++)
		(void)jwt_keys_add_pem(keys, str_or(c->pems.item[i], ""));
	if (jwt_check(t, keys) != JWT_SIGNED)
		reply_error(r, "no known key successfully validated the token "
		    "signature");
	jwt_keys_free(keys);
	return r->error == NULL;
}

/* The provider may have added a key, or replaced one and kept its ID. */
static bool
signed_by_provider(struct server *srv, const struct jwt_config *c,
    const struct jwt *t, struct reply *r)
{
	const struct jwt_keys *keys;
	const char *why;
	enum jwt_trust trust;

	switch (key_set_find(srv, c, ev_now(srv->ev), &keys, &why)) {
	case KEYS_COMING:
		r->later = NO_KEYS_YET;
		return false;
	case KEYS_FAILED:
		reply_error(r, "error verifying token: fetching keys %s", why);
		return false;
	case KEYS_KEPT:
		break;
	}
	if ((trust = jwt_check(t, keys)) != JWT_SIGNED)
		r->later = key_set_renew(srv, c) ? NO_KEYS_YET : NULL;
	if (trust != JWT_SIGNED && !r->later)
		reply_error(r, "error verifying token: failed to verify id "
		    "token signature");
	return trust == JWT_SIGNED;
}

static bool
is_signed(struct server *srv, const struct jwt_config *c, const struct jwt *t,
    struct reply *r)
{
	if (c->algs.n > 0 && !strs_has(&c->algs, jwt_alg(t))) {
		reply_error(r, "error verifying token: algorithm \"%.16s\" is "
		    "not in JWTSupportedAlgs", jwt_alg(t));
		return false;
	}
	return c->pems.n > 0 ? signed_by_own(c, t, r) :
	    signed_by_provider(srv, c, t, r);
}

bool
jwt_url_check(struct server *srv, const struct jwt_config *c, struct reply *r)
{
	const struct jwt_keys *keys;
	const char *why;

	if (c->pems.n > 0)
		return true;
	switch (key_set_find(srv, c, ev_now(srv->ev), &keys, &why)) {
	case KEYS_COMING:
		r->later = NO_KEYS_YET;
		return false;
	case KEYS_FAILED:
		reply_error(r, "Invalid Auth Method: error checking %s: %s",
		    str_empty(c->keys_url) ? "OIDCDiscoveryURL" : "JWKSURL",
		    why);
		return false;
	case KEYS_KEPT:
		break;
	}
	return true;
}

static bool
claims_read(const struct jwt_config *c, const struct json *claims,
    struct jwt_says *says, struct reply *r)
{
	/* A provider speaks for itself, and to many. */
	const struct jwt_terms terms = {
		.issuer = str_or(c->provider_url, c->issuer),
		.audiences = &c->audiences,
		.any_audience = jwt_takes_any_audience(c),
		.expiration_leeway = c->expiration_leeway,
		.not_before_leeway = c->not_before_leeway,
		.clock_skew_leeway = c->clock_skew_leeway
	};
	char why[256];

	if (claims == NULL)
		reply_error(r, "failed to unmarshal claims: not a JSON object, "
		    "or a key is duplicated");
	else if (!jwt_holds(claims, &terms, ev_wall_ns(), why, sizeof(why)) ||
	    !jwt_map(claims, &c->values, &c->lists, says, why, sizeof(why)))
		reply_error(r, "%s", why);
	return r->error == NULL;
}

bool
jwt_login(struct server *srv, const struct jwt_config *c, const char *bearer,
    struct jwt_says *says, struct reply *r)
{
	char why[256];
	struct jwt *t;
	bool good;

	if (str_empty(bearer)) {
		reply_error(r, "missing jwt");
		return false;
	}
	if ((t = jwt_parse(bearer, why, sizeof(why))) == NULL) {
		reply_error(r, "error parsing token: %s", why);
		return false;
	}
	good = is_signed(srv, c, t, r) &&
	    claims_read(c, jwt_claims(t), says, r);
	jwt_free(t);
	return good;
}
