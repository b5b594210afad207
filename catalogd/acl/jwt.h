/*
 * JSON web tokens that others made: is one signed by a key that we trust (RFC
 * 7515, 7519), does it hold now and for us, and what does it say of its owner.
 * Pure: keys and the time are given.
 *
 * Signatures are RS*, PS*, ES* and EdDSA.  "none" is no signature, and HS* would
 * make a secret of a public key.
 */
#ifndef CATALOGD_ACL_JWT_H
#define CATALOGD_ACL_JWT_H

#include "common/schema/schema.h"

#define JWT_BYTES_MAX	65536	/* of a token; hundreds of groups take 20,000 */
#define JWT_MEMBERS_MAX	256	/* of its header, and of its claims */

/* ---- keys ---- */

struct jwt_keys;
struct jwt_keys *jwt_keys_new(void);
void jwt_keys_free(struct jwt_keys *);		/* NULL is fine */
/* A public key, or a certificate with one.  False: it is none that signs. */
bool jwt_keys_add_pem(struct jwt_keys *, const char *pem);
/*
 * A key set as providers publish it (RFC 7517).  Keys of kinds that we do not
 * know are passed over.  NULL: why says in what it is no key set.
 */
struct jwt_keys *jwt_keys_parse(const char *json, size_t len, char *why,
    size_t whylen);
/* Can tokens be signed so? */
bool jwt_alg_known(const char *);

/* Who signed which bytes, by its own account. */
struct jwt_signature {
	const char	*alg, *kid;	/* kid: "" is any of the keys */
	const void	*text, *sig;
	size_t		 len, siglen;
};
enum jwt_trust {
	JWT_SIGNED,
	JWT_FORGED,		/* not by the key with that id */
	JWT_NO_KEY		/* there is none with it; without ids, none of the
				   keys signed it, but a newer one may have */
};
enum jwt_trust jwt_keys_check(const struct jwt_keys *,
    const struct jwt_signature *);

/* ---- a token ---- */

struct jwt;
/* Takes a token apart, believing nothing.  NULL: why. */
struct jwt *jwt_parse(const char *token, char *why, size_t whylen);
void jwt_free(struct jwt *);			/* NULL is fine */
const char *jwt_alg(const struct jwt *);
/* Returns the signed text, "header.claims", which the token owns. */
const char *jwt_signed_text(const struct jwt *);
enum jwt_trust jwt_check(const struct jwt *, const struct jwt_keys *);
/* What a token says once it is trusted: an object, or NULL if it says nothing. */
const struct json *jwt_claims(const struct jwt *);

/* Durations are nanoseconds: 0 is the default, less is none. */
struct jwt_terms {
	const char		*issuer;	/* "": any */
	const struct strs	*audiences;	/* one of them */
	bool			 any_audience;	/* if there are none */
	int64_t			 expiration_leeway, not_before_leeway;
	int64_t			 clock_skew_leeway;
};
/* Does the token hold now (of the clock of Unix), and for us?  False: why. */
bool jwt_holds(const struct json *claims, const struct jwt_terms *,
    int64_t now_ns, char *why, size_t whylen);

/* What rules select by: value.user == web and "admin" in list.groups */
#define JWT_SAYS(F, T)							\
	F(T, STRMAP, , value, "value", 0, NULL)				\
	F(T, STRSMAP, , list, "list", 0, NULL)
SCHEMA_DECLARE(jwt_says, JWT_SAYS)
/*
 * Copies claims to the names that values and lists have for them: from "sub" or
 * "/a/b" (RFC 6901) to "user".  False: why, and out is empty.
 */
bool jwt_map(const struct json *claims, const struct strmap *values,
    const struct strmap *lists, struct jwt_says *out, char *why,
    size_t whylen);

#endif
