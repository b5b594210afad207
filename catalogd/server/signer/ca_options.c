/*
 * See ca_options.h.  Names of options compare without regard to case, and
 * numbers may be texts, as in Consul.  Others than these mean nothing to it.
 */
#include <openssl/sha.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/signer/ca_i.h"
#include "catalogd/server/signer/ca_options.h"
#include "common/pki/x509.h"
#include "common/codec/msgpack.h"
#include "common/base/duration.h"
#include "common/base/util.h"

#define HOUR_NS		(3600 * NS_PER_S)
#define TEXT_MAX	65536

enum kind { DURATION, TEXT, NUMBER, REAL, FLAG };

static const struct option {
	const char	*name;
	enum kind	 kind;
	size_t		 off;
} options[] = {
	{ "LeafCertTTL", DURATION, offsetof(struct ca_options, leaf_ns) },
	{ "IntermediateCertTTL", DURATION, offsetof(struct ca_options,
	    intermediate_ns) },
	{ "RootCertTTL", DURATION, offsetof(struct ca_options, root_ns) },
	{ "PrivateKey", TEXT, offsetof(struct ca_options, key) },
	{ "RootCert", TEXT, offsetof(struct ca_options, cert) },
	{ "PrivateKeyType", TEXT, offsetof(struct ca_options, key_type) },
	{ "PrivateKeyBits", NUMBER, offsetof(struct ca_options, key_bits) },
	{ "CSRMaxPerSecond", REAL, offsetof(struct ca_options, per_second) },
	{ "SkipValidate", FLAG, offsetof(struct ca_options, unbounded) }
};

static const struct option *
option_find(const uint8_t *key, size_t len)
{
	size_t	 i;

	for (i = 0; key != NULL && i < NELEM(options); i++)
		if (strlen(options[i].name) == len &&
		    strncasecmp(options[i].name, (const char *)key, len) == 0)
			return &options[i];
	return NULL;
}

/* ---- reading ---- */

static int
bad_value(const struct option *o, const char *why, char *err, size_t errlen)
{
	(void)snprintf(err, errlen, "error decoding config: 1 error(s) "
	    "decoding:\n\n* error decoding '%s': %s", o->name, why);
	return -1;
}

static int
read_text(const struct option *o, const char *text, void *to, char *err,
    size_t errlen)
{
	char	 why[128], *end = NULL;

	switch (o->kind) {
	case DURATION:
		if (dur_parse(text, to) == 0)
			return 0;
		dur_fault(text, why, sizeof(why));
		return bad_value(o, why, err, errlen);
	case NUMBER:
		*(int64_t *)to = strtoll(text, &end, 10);
		break;
	case REAL:
		*(double *)to = strtod(text, &end);
		break;
	case FLAG:
		*(bool *)to = strcmp(text, "true") == 0;
		return 0;
	case TEXT:
		crt_key_free(*(char **)to);
		*(char **)to = str_empty(text) ? NULL : xstrdup(text);
		return 0;
	}
	return end != text && *end == '\0' ? 0 :
	    bad_value(o, "expected a number", err, errlen);
}

static int
read_value(const struct option *o, struct rbuf *r, struct ca_options *c,
    char *err, size_t errlen)
{
	void		*to = (char *)c + o->off;
	const uint8_t	*p;
	double		 number;
	char		*text;
	size_t		 n;
	int		 rc;

	switch (mp_peek(r)) {
	case MP_NIL:
		mp_skip(r);
		return 0;
	case MP_RAW:
		p = mp_get_raw(r, &n);
		if (n > TEXT_MAX)
			return bad_value(o, "the value is too long", err,
			    errlen);
		text = xmemdup_str(p, n);
		rc = read_text(o, text, to, err, errlen);
		crt_key_free(text);
		return rc;
	case MP_BOOL:
		if (o->kind != FLAG)
			break;
		*(bool *)to = mp_get_bool(r);
		return 0;
	case MP_INT:
	case MP_UINT:
	case MP_FLOAT:
		if (o->kind == TEXT || o->kind == FLAG)
			break;
		number = mp_get_double(r);
		if (!(number > -9e18 && number < 9e18))
			break;
		if (o->kind == REAL)
			*(double *)to = number;
		else
			*(int64_t *)to = (int64_t)number;
		return 0;
	default:
		break;
	}
	return bad_value(o, "the value has the wrong type", err, errlen);
}

/* Its rules, in Consul's words. */
static const char *
life_fault(const struct ca_options *c)
{
	if (c->unbounded)
		return c->leaf_ns < NS_PER_S ?
		    "leaf cert TTL must be at least one second" : NULL;
	if (c->leaf_ns < HOUR_NS)
		return "leaf cert TTL must be greater or equal than 1h0m0s";
	if (c->leaf_ns > 365 * 24 * HOUR_NS)
		return "leaf cert TTL must be less than 8760h0m0s";
	if (c->intermediate_ns < 3 * HOUR_NS)
		return "Intermediate Cert TTL must be greater or equal than 3h";
	return NULL;
}

static const char *
key_fault(const struct ca_options *c)
{
	const char	*type = str_or(c->key_type, "ec");
	int64_t		 bits = c->key_bits;

	if (strcmp(type, "ec") != 0 && strcmp(type, "rsa") != 0)
		return "private key type must be either 'ec' or 'rsa'";
	if (strcmp(type, "rsa") == 0 && bits != 2048 && bits != 4096)
		return "RSA key length must be 2048 or 4096 bits";
	if (strcmp(type, "ec") == 0 && bits != 224 && bits != 256 &&
	    bits != 384 && bits != 521)
		return "EC key length must be one of (224, 256, 384, 521) bits";
	return NULL;
}

static const char *
fault(const struct ca_options *c, bool builtin)
{
	const char	*why;

	if ((why = life_fault(c)) != NULL ||
	    (!c->unbounded && (why = key_fault(c)) != NULL))
		return why;
	if (builtin && c->key == NULL && c->cert != NULL)
		return "must provide a private key when providing a root cert";
	if (!(c->per_second >= 0))
		return "CSRMaxPerSecond must not be negative";
	return NULL;
}

static int
read_map(const struct bytes *b, bool builtin, struct ca_options *c, char *err,
    size_t errlen)
{
	const struct option	*o;
	const uint8_t		*key;
	const char		*why;
	struct rbuf		 r;
	size_t			 n, len;

	*c = (struct ca_options){ .leaf_ns = 72 * HOUR_NS,
	    .intermediate_ns = 365 * 24 * HOUR_NS, .key_bits = 256,
	    .per_second = 50 };
	rb_init(&r, b->p, b->n);
	for (n = b->n > 0 ? mp_get_map(&r) : 0; n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &len);
		if ((o = option_find(key, len)) == NULL)
			mp_skip(&r);
		else if (read_value(o, &r, c, err, errlen) == -1)
			goto fail;
	}
	why = rb_ok(&r) ? fault(c, builtin) : "expected a map";
	if (why == NULL)
		return 0;
	(void)snprintf(err, errlen, "%s", why);
fail:
	ca_options_clear(c);
	return -1;
}

int
ca_options_read(const struct bytes *b, struct ca_options *c, char *err,
    size_t errlen)
{
	return read_map(b, true, c, err, errlen);
}

int
ca_options_read_vault(const struct bytes *b, struct ca_options *c, char *err,
    size_t errlen)
{
	if (read_map(b, false, c, err, errlen) == -1)
		return -1;
	vault_options_read(b, &c->vault);
	if (vault_options_check(&c->vault, err, errlen) == 0)
		return 0;
	ca_options_clear(c);
	return -1;
}

void
ca_options_clear(struct ca_options *c)
{
	vault_options_clear(&c->vault);
	crt_key_free(c->key);
	free(c->cert);
	free(c->key_type);
	memset(c, 0, sizeof(*c));
}

static void
state_id(const struct ca_options *c, bool primary, char id[CA_KEY_ID_MAX])
{
	uint8_t	 hash[SHA256_DIGEST_LENGTH];
	char	*text;

	xasprintf(&text, "%s,%s,%s", str_or(c->key, ""), str_or(c->cert, ""),
	    primary ? "true" : "false");
	SHA256((const uint8_t *)text, strlen(text), hash);
	crt_key_free(text);
	ca_put_hex(id, CA_KEY_ID_MAX, hash, sizeof(hash));
}

/* An RSA key of 4096 bits would stop the leader's loop for seconds. */
bool
ca_options_can_generate(const struct ca_options *c)
{
	return str_equal(c->key_type, "rsa") ? c->key_bits == 2048 :
	    c->key_bits == 256 || c->key_bits == 384 || c->key_bits == 521;
}

void
ca_options_id(const struct ca_options *c, char id[CA_KEY_ID_MAX])
{
	state_id(c, true, id);
}

void
ca_options_secondary_id(const struct ca_options *c, char id[CA_KEY_ID_MAX])
{
	state_id(c, false, id);
}

/* ---- the map itself ---- */

/* Has the map this key with this very value? */
static bool
has(const struct bytes *b, const uint8_t *key, size_t keylen,
    const uint8_t *value, size_t len)
{
	const uint8_t	*k, *from;
	struct rbuf	 r;
	size_t		 n, klen;

	rb_init(&r, b->p, b->n);
	for (n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		k = mp_get_raw(&r, &klen);
		from = r.p;
		mp_skip(&r);
		if (k != NULL && klen == keylen && memcmp(k, key, klen) == 0)
			return (size_t)(r.p - from) == len &&
			    memcmp(from, value, len) == 0;
	}
	return false;
}

static size_t
count(const struct bytes *b)
{
	struct rbuf	 r;

	rb_init(&r, b->p, b->n);
	return b->n > 0 ? mp_get_map(&r) : 0;
}

bool
ca_options_same(const struct bytes *a, const struct bytes *b)
{
	const uint8_t	*key, *from;
	struct rbuf	 r;
	size_t		 n = count(a), len;

	if (n != count(b))
		return false;
	rb_init(&r, a->p, a->n);
	if (n > 0)
		(void)mp_get_map(&r);
	for (; n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &len);
		from = r.p;
		mp_skip(&r);
		if (key == NULL || !has(b, key, len, from,
		    (size_t)(r.p - from)))
			return false;
	}
	return rb_ok(&r);
}

static bool
is_of_root(const struct option *o)
{
	return strncmp(o->name, "PrivateKey", strlen("PrivateKey")) == 0 ||
	    strcmp(o->name, "RootCert") == 0;
}

static bool
has_pem_key(const uint8_t *p, size_t n)
{
	return memmem(p, n, "PRIVATE KEY", strlen("PRIVATE KEY")) != NULL;
}

/* Copies the value of RootCert, without a private key that is in its text. */
static void
put_root_cert(struct wbuf *w, const uint8_t *value, size_t len)
{
	const uint8_t	*p;
	struct rbuf	 r;
	size_t		 n;
	char		*text, *certs;

	rb_init(&r, value, len);
	if (mp_peek(&r) != MP_RAW || (p = mp_get_raw(&r, &n)) == NULL ||
	    !has_pem_key(p, n)) {
		wb_bytes(w, value, len);
		return;
	}
	text = xmemdup_str(p, n);
	certs = ca_certs_only(text);
	mp_str(w, certs);
	free(certs);
	crt_key_free(text);
}

struct bytes
ca_options_rekey(const struct bytes *b, const char *text)
{
	const struct option	*o;
	const uint8_t		*key, *from;
	struct bytes		 out = { 0 };
	struct rbuf		 r;
	struct wbuf		 w;
	size_t			 n = count(b), len;

	wb_init(&w, 0);
	mp_map(&w, n);
	rb_init(&r, b->p, b->n);
	if (n > 0)
		(void)mp_get_map(&r);
	for (; n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &len);
		mp_raw(&w, key, len);
		from = r.p;
		mp_skip(&r);
		o = option_find(key, len);
		if (text == NULL && o != NULL && is_of_root(o))
			mp_nil(&w);
		else if (text != NULL && o != NULL &&
		    strcmp(o->name, "PrivateKey") == 0 &&
		    *from != 0xa0 && *from != 0xc0)	/* "", nil */
			mp_str(&w, text);
		else if (o != NULL && strcmp(o->name, "RootCert") == 0)
			put_root_cert(&w, from, (size_t)(r.p - from));
		else
			wb_bytes(&w, from, (size_t)(r.p - from));
	}
	if (rb_ok(&r))
		bytes_set(&out, w.p, w.len);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return out;
}

/* Copies a member's name and value, with the mask in place of a private key. */
static void
put_shown(struct wbuf *w, struct rbuf *r, const char *mask)
{
	const uint8_t	*p;
	size_t		 len = 0;
	char		*name;
	bool		 is_text;

	p = mp_get_raw(r, &len);
	mp_raw(w, p, len);
	name = p != NULL ? xmemdup_str(p, len) : xstrdup("");
	is_text = mp_peek(r) == MP_RAW;
	p = r->p;
	mp_skip(r);
	len = (size_t)(r->p - p);
	if (is_text && vault_name_equal(name, "RootCert"))
		put_root_cert(w, p, len);
	else if (has_pem_key(p, len) ||
	    (len > 1 && vault_name_equal(name, "PrivateKey")))	/* not "", nil */
		mp_str(w, mask);
	else
		wb_bytes(w, p, len);
	free(name);
}

void
ca_options_hide(struct bytes *config, const char *mask)
{
	struct rbuf	 r;
	struct wbuf	 w;
	size_t		 n;

	vault_options_hide(config, mask);
	rb_init(&r, config->p, config->n);
	n = config->n > 0 ? mp_get_map(&r) : 0;
	wb_init(&w, 0);
	mp_map(&w, n);
	for (; n > 0 && rb_ok(&r); n--)
		put_shown(&w, &r, mask);
	free(config->p);
	*config = (struct bytes){ 0 };
	if (rb_ok(&r))
		bytes_set(config, w.p, w.len);
	wb_free(&w);
}
