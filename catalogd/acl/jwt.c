/*
 * Taking a token apart: header, claims and signature, each in base64, with dots
 * between them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/jwt.h"
#include "common/base/util.h"

#define BLANKS " \t\r\n"

struct jwt {
	char		*text;		/* what is signed */
	size_t		 len;
	struct json	*header, *claims;
	uint8_t		*sig;
	size_t		 siglen;
};

void
jwt_free(struct jwt *t)
{
	if (t == NULL)
		return;
	json_free(t->header);
	json_free(t->claims);
	free(t->text);
	free(t->sig);
	free(t);
}

/* Where Go's decoder stops: it says "illegal base64 data at input byte". */
static size_t
bad_at(const char *s, size_t len)
{
	uint8_t	 none[3];
	size_t	 i;

	for (i = 0; i < len; i++)
		if (base64url_decode((char[]){ s[i], 'A' }, 2, none,
		    sizeof(none)) == -1)
			return i;
	return len - 1;
}

/* One part, new; NULL: why. */
static uint8_t *
part_decode(const char *s, size_t len, size_t *n, char *why, size_t whylen)
{
	uint8_t	*out = xmalloc(len + 1);
	int	 got = base64url_decode(s, len, out, len);

	if (got == -1) {
		(void)snprintf(why, whylen, "illegal base64 data at input byte "
		    "%zu", bad_at(s, len));
		free(out);
		return NULL;
	}
	*n = (size_t)got;
	return out;
}

/*
 * An object in which each name stands once: with two, programs would differ in
 * what a token says.
 */
static bool
is_plain(const struct json *j)
{
	const struct json	*c;
	size_t			 n = 0;

	if (j->type != JSON_OBJECT)
		return false;
	for (c = j->child; c != NULL; c = c->next)
		if (++n > JWT_MEMBERS_MAX || json_get(j, c->key) != c)
			return false;
	return true;
}

static struct json *
json_part(const char *s, size_t len, char *why, size_t whylen)
{
	static const char	 nul[] = "\\u0000";
	struct json		*j = NULL;
	uint8_t			*text;
	size_t			 n;

	if ((text = part_decode(s, len, &n, why, whylen)) == NULL)
		return NULL;
	/* "admin\u0000x" would be "admin" to whoever compares strings of C. */
	if (memmem(text, n, nul, sizeof(nul) - 1) != NULL)
		(void)snprintf(why, whylen, "the token contains a NUL byte");
	else
		j = json_parse((char *)text, n, why, whylen);
	free(text);
	return j;
}

static bool
parts_decode(struct jwt *t, const char *s, const char *const dot[2], size_t len,
    char *why, size_t whylen)
{
	const char	*claims = dot[0] + 1, *sig = dot[1] + 1;
	char		 odd[128];

	t->len = (size_t)(dot[1] - s);
	t->text = xstrndup(s, t->len);
	t->header = json_part(s, (size_t)(dot[0] - s), why, whylen);
	if (t->header == NULL)
		return false;
	if (!is_plain(t->header)) {
		(void)snprintf(why, whylen,
		    "the header is not a JSON object, or has a duplicate key");
		return false;
	}
	t->sig = part_decode(sig, len - (size_t)(sig - s), &t->siglen, why,
	    whylen);
	if (t->sig == NULL)
		return false;
	/* Claims are judged after the signature. */
	t->claims = json_part(claims, (size_t)(dot[1] - claims), odd,
	    sizeof(odd));
	return true;
}

struct jwt *
jwt_parse(const char *s, char *why, size_t whylen)
{
	struct jwt	*t;
	const char	*dot[2];
	size_t		 len;

	/* From files it comes with the end of a line. */
	s += strspn(s, BLANKS);
	len = strcspn(s, BLANKS);
	if (len > JWT_BYTES_MAX) {
		(void)snprintf(why, whylen, "the token is longer than %d bytes",
		    JWT_BYTES_MAX);
		return NULL;
	}
	dot[0] = memchr(s, '.', len);
	dot[1] = dot[0] == NULL ? NULL : strchr(dot[0] + 1, '.');
	if (dot[1] == NULL || dot[1] >= s + len ||
	    memchr(dot[1] + 1, '.', len - (size_t)(dot[1] + 1 - s)) != NULL) {
		(void)snprintf(why, whylen, "square/go-jose: compact JWS format "
		    "must have three parts");
		return NULL;
	}
	t = xcalloc(1, sizeof(*t));
	if (!parts_decode(t, s, dot, len, why, whylen)) {
		jwt_free(t);
		return NULL;
	}
	return t;
}

const char *
jwt_alg(const struct jwt *t)
{
	return json_text(t->header, "alg");
}

const char *
jwt_signed_text(const struct jwt *t)
{
	return t->text;
}

enum jwt_trust
jwt_check(const struct jwt *t, const struct jwt_keys *k)
{
	struct jwt_signature	 s = { jwt_alg(t), json_text(t->header, "kid"),
				    t->text, t->sig, t->len, t->siglen };

	/* Whoever does not know what is critical must refuse (RFC 7515). */
	if (json_get(t->header, "crit") != NULL)
		return JWT_FORGED;
	return jwt_keys_check(k, &s);
}

const struct json *
jwt_claims(const struct jwt *t)
{
	return t->claims != NULL && is_plain(t->claims) ? t->claims : NULL;
}
