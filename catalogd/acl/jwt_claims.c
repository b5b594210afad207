/*
 * What the claims of a token mean: whether it holds now and for us, and which
 * of them become values and lists that rules can select by.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/jwt.h"
#include "common/base/duration.h"
#include "common/base/util.h"

#define LEEWAY_NS	(150 * NS_PER_S) /* of a token with one end in time */
#define SKEW_NS		(60 * NS_PER_S)
/* An instant and two leeways fit 64 bits together, as nanoseconds. */
#define SECONDS_MAX	5000000000ll	/* the year 2128, for whatever is later */
#define LEEWAY_MAX	1000000000ll
#define INVALID		"error validating claims: "
#define UNREADABLE	"failed to unmarshal claims: "

SCHEMA_DEFINE(jwt_says, JWT_SAYS)

static bool
say(char *why, size_t whylen, const char *text)
{
	(void)snprintf(why, whylen, "%s", text);
	return false;
}

/* ---- the registered claims ---- */

struct known {
	const char	*issuer;
	struct strs	 audience;
	int64_t		 expires, begins, issued;	/* seconds; 0: unsaid */
};

static bool
is_unsaid(const struct json *j)
{
	return j == NULL || j->type == JSON_NULL;
}

static bool
get_text(const struct json *claims, const char *name, const char **out)
{
	const struct json	*j = json_get(claims, name);

	*out = "";
	if (is_unsaid(j))
		return true;
	if (j->type != JSON_STRING)
		return false;
	*out = j->str;
	return true;
}

static bool
get_instant(const struct json *claims, const char *name, int64_t *out)
{
	const struct json	*j = json_get(claims, name);
	double			 v;

	*out = 0;
	if (is_unsaid(j))
		return true;
	if (j->type != JSON_NUMBER)
		return false;
	v = strtod(j->str, NULL);
	*out = v > SECONDS_MAX ? SECONDS_MAX : v < -SECONDS_MAX ?
	    -SECONDS_MAX : (int64_t)v;
	return true;
}

/* One of them need not be in a list. */
static bool
get_audience(const struct json *claims, struct strs *out)
{
	const struct json	*j = json_get(claims, "aud"), *c;

	if (j == NULL)
		return true;
	if (j->type == JSON_STRING)
		strs_add(out, j->str);
	for (c = j->child; c != NULL; c = c->next) {
		if (c->type != JSON_STRING)
			return false;
		strs_add(out, c->str);
	}
	return j->type == JSON_STRING || j->type == JSON_ARRAY;
}

/* The name of a claim that is not what it has to be, or NULL. */
static const char *
known_read(const struct json *claims, struct known *k)
{
	const char	*unused;

	return !get_text(claims, "iss", &k->issuer) ? "iss" :
	    !get_text(claims, "sub", &unused) ? "sub" :
	    !get_text(claims, "jti", &unused) ? "jti" :
	    !get_instant(claims, "exp", &k->expires) ? "exp" :
	    !get_instant(claims, "nbf", &k->begins) ? "nbf" :
	    !get_instant(claims, "iat", &k->issued) ? "iat" :
	    !get_audience(claims, &k->audience) ? "aud" : NULL;
}

static int64_t
leeway_ns(int64_t ns, int64_t usual)
{
	return ns < 0 ? 0 : ns == 0 ? usual :
	    ns < LEEWAY_MAX * NS_PER_S ? ns : LEEWAY_MAX * NS_PER_S;
}

/* Whole seconds, as the instants of a token. */
static int64_t
leeway_s(int64_t ns)
{
	return leeway_ns(ns, LEEWAY_NS) / NS_PER_S;
}

/*
 * A token that says only when it ends began a while before that, and one that
 * says only when it began ends a while after.
 */
static void
complete(struct known *k, const struct jwt_terms *t)
{
	if (k->expires == 0)
		k->expires = leeway_s(t->expiration_leeway) +
		    (k->begins > k->issued ? k->begins : k->issued);
	if (k->begins == 0)
		k->begins = k->issued != 0 ? k->issued :
		    k->expires - leeway_s(t->not_before_leeway);
}

#define OF_JOSE "square/go-jose/jwt: validation "
static bool
known_hold(struct known *k, const struct jwt_terms *t, int64_t now, char *why,
    size_t whylen)
{
	int64_t	skew = leeway_ns(t->clock_skew_leeway, SKEW_NS);
	bool	ours = t->audiences->n == 0;

	if (k->expires == 0 && k->begins == 0 && k->issued == 0)
		return say(why, whylen, "no issue time, notbefore, or "
		    "expiration time encoded in token");
	complete(k, t);
	if (!str_empty(t->issuer) && strcmp(t->issuer, k->issuer) != 0)
		return say(why, whylen, INVALID OF_JOSE "failed, invalid issuer "
		    "claim (iss)");
	if (now < k->begins * NS_PER_S - skew)
		return say(why, whylen, INVALID OF_JOSE "failed, token not "
		    "valid yet (nbf)");
	if (now > k->expires * NS_PER_S + skew)
		return say(why, whylen, INVALID OF_JOSE "failed, token is "
		    "expired (exp)");
	if (now < k->issued * NS_PER_S - skew)
		return say(why, whylen, INVALID OF_JOSE "field, token issued in "
		    "the future (iat)");
	if (ours && k->audience.n > 0 && !t->any_audience)
		return say(why, whylen, INVALID "audience claim found in JWT "
		    "but no audiences are bound");
	for (size_t i = 0; i < k->audience.n && !ours; i++)
		ours = strs_has(t->audiences, k->audience.item[i]);
	return ours || say(why, whylen, INVALID "aud claim does not match any "
	    "bound audience");
}

bool
jwt_holds(const struct json *claims, const struct jwt_terms *t, int64_t now_ns,
    char *why, size_t whylen)
{
	struct known	 k = { 0 };
	const char	*odd;
	bool		 good = false;

	if ((odd = known_read(claims, &k)) != NULL)
		(void)snprintf(why, whylen, UNREADABLE "%s has the wrong type",
		    odd);
	else
		good = known_hold(&k, t, now_ns, why, whylen);
	strs_clear(&k.audience);
	return good;
}

/* ---- those that rules select by ---- */

/* The next part of a pointer, unescaped, new; NULL at its end. */
static char *
pointer_part(const char **at)
{
	const char	*s = *at;
	size_t		 len, n = 0;
	char		*part;

	if (*s != '/')
		return NULL;
	len = strcspn(++s, "/");
	part = xmalloc(len + 1);
	for (size_t i = 0; i < len; i++) {
		if (s[i] == '~' && i + 1 < len &&
		    (s[i + 1] == '0' || s[i + 1] == '1'))
			part[n++] = s[++i] == '0' ? '~' : '/';
		else
			part[n++] = s[i];
	}
	part[n] = '\0';
	*at = s + len;
	return part;
}

static const struct json *
element(const struct json *list, const char *number)
{
	const struct json	*c = list->child;
	unsigned long		 i;

	if (number[0] == '\0' || strspn(number, "0123456789") != strlen(number))
		return NULL;
	for (i = strtoul(number, NULL, 10); i > 0 && c != NULL; i--)
		c = c->next;
	return c;
}

/* "sub", or a pointer into objects and lists: "/realm/roles/0". */
static const struct json *
claim_at(const struct json *claims, const char *name)
{
	const struct json	*j = claims;
	char			*part;

	if (name[0] != '/')
		return json_get(claims, name);
	while (j != NULL && (part = pointer_part(&name)) != NULL) {
		j = j->type == JSON_OBJECT ? json_get(j, part) :
		    j->type == JSON_ARRAY ? element(j, part) : NULL;
		free(part);
	}
	return j;
}

/* Numbers lose what follows the point, as in Consul; new, NULL: no text. */
static char *
as_text(const struct json *j)
{
	char	*text;
	double	 v;

	switch (j->type) {
	case JSON_STRING:
		return xstrdup(j->str);
	case JSON_BOOL:
		return xstrdup(j->truth ? "true" : "false");
	case JSON_NUMBER:
		v = strtod(j->str, NULL);
		xasprintf(&text, "%lld", fabs(v) < 0x1p63 ? (long long)v :
		    INT64_MIN + 0ll);
		return text;
	default:
		return NULL;
	}
}

static bool
map_value(const struct json *j, const struct str_pair *to, struct jwt_says *out,
    char *why, size_t whylen)
{
	char	*text = as_text(j);

	if (text == NULL) {
		(void)snprintf(why, whylen, "error converting claim '%s' to "
		    "string from unknown type %s", to->key,
		    j->type == JSON_ARRAY ? "[]interface {}" :
		    "map[string]interface {}");
		return false;
	}
	strmap_put(&out->value, to->val, text);
	free(text);
	return true;
}

static bool
add_text(const struct json *j, struct strs *list)
{
	char	*text = as_text(j);
	bool	 good = text != NULL;

	if (good && text[0] != '\0')
		strs_add(list, text);
	free(text);
	return good;
}

/* A provider may leave out the brackets around a single one. */
static bool
map_list(const struct json *j, const struct str_pair *to, struct jwt_says *out,
    char *why, size_t whylen)
{
	struct strs_pair	*p = VEC_ADD(&out->list);
	const struct json	*c;

	p->key = xstrdup(str_or(to->val, ""));
	p->val.set = true;
	if (j->type == JSON_OBJECT) {
		(void)snprintf(why, whylen, "\"%s\" list claim could not be "
		    "converted to string list", to->key);
		return false;
	}
	if (j->type != JSON_ARRAY)
		return add_text(j, &p->val);
	for (c = j->child; c != NULL; c = c->next)
		if (!add_text(c, &p->val)) {
			(void)snprintf(why, whylen, "a value in \"%s\" list "
			    "claim could not be parsed as string", to->key);
			return false;
		}
	return true;
}

typedef bool map_fn(const struct json *, const struct str_pair *,
    struct jwt_says *, char *, size_t);

static bool
map_each(const struct json *claims, const struct strmap *names, map_fn *map,
    struct jwt_says *out, char *why, size_t whylen)
{
	const struct json	*j;

	for (size_t i = 0; i < names->n; i++) {
		j = claim_at(claims, str_or(names->item[i].key, ""));
		if (!is_unsaid(j) &&
		    !map(j, &names->item[i], out, why, whylen))
			return false;
	}
	return true;
}

bool
jwt_map(const struct json *claims, const struct strmap *values,
    const struct strmap *lists, struct jwt_says *out, char *why, size_t whylen)
{
	memset(out, 0, sizeof(*out));
	if (map_each(claims, values, map_value, out, why, whylen) &&
	    map_each(claims, lists, map_list, out, why, whylen))
		return true;
	schema_clear(&jwt_says_schema, out);
	return false;
}
