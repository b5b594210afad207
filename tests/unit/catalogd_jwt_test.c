/*
 * Tokens of others: who signed them, whether they hold, what they say.  What a
 * Consul 1.8.7 answered to the same claims is what is expected here.
 */
#include "common/base/duration.h"
#include "tests/unit/common_unit.h"

#include "catalogd/acl/jwt.h"
#include "tests/unit/catalogd_jwt.h"

static char why[200];

static enum jwt_trust
trust(const char *token, const struct jwt_keys *keys)
{
	struct jwt *t = jwt_parse(token, why, sizeof(why));
	enum jwt_trust is;

	ck_assert_msg(t != NULL, "%s", why);
	is = jwt_check(t, keys);
	jwt_free(t);
	return is;
}

static struct jwt_keys *
keys_of(EVP_PKEY *k)
{
	struct jwt_keys *keys = jwt_keys_new();
	char *pem = key_pem(k);

	ck_assert(jwt_keys_add_pem(keys, pem));
	free(pem);
	return keys;
}

static const struct { const char *kind, *alg; } kinds[] = {
	{ "RSA", "RS256" }, { "RSA", "RS384" }, { "RSA", "RS512" },
	{ "RSA", "PS256" }, { "RSA", "PS384" }, { "RSA", "PS512" },
	{ "P-256", "ES256" }, { "P-384", "ES384" }, { "P-521", "ES512" },
	{ "ED25519", "EdDSA" }
};

/* By that key alone, and only as long as nothing is changed. */
START_TEST(takes_signatures_of_every_algorithm)
{
	EVP_PKEY *k = key_new(kinds[_i].kind), *other = key_new(kinds[_i].kind);
	struct jwt_keys *keys = keys_of(k), *others = keys_of(other);
	char *token = token_new(k, kinds[_i].alg, "", "{\"sub\":\"web\"}");
	char *dot = strchr(token, '.');

	ck_assert_int_eq(trust(token, keys), JWT_SIGNED);
	ck_assert_int_ne(trust(token, others), JWT_SIGNED);
	dot[4] = dot[4] == 'A' ? 'B' : 'A';
	ck_assert_int_ne(trust(token, keys), JWT_SIGNED);
	free(token);
	jwt_keys_free(keys);
	jwt_keys_free(others);
	EVP_PKEY_free(k);
	EVP_PKEY_free(other);
}
END_TEST

/*
 * The two ways to fool a careless program: no signature at all, and the public
 * key as the secret of an HMAC.
 */
START_TEST(refuses_what_is_not_signed_by_a_private_key)
{
	EVP_PKEY *k = key_new("RSA"), *mac;
	struct jwt_keys *keys = keys_of(k);
	char *pem = key_pem(k), *token;

	token = token_new(NULL, "none", "", "{}");
	ck_assert_int_ne(trust(token, keys), JWT_SIGNED);
	free(token);
	mac = EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL,
	    (uint8_t *)pem, strlen(pem));
	token = token_new(mac, "HS256", "", "{}");
	ck_assert_int_ne(trust(token, keys), JWT_SIGNED);
	ck_assert(!jwt_alg_known("none") && !jwt_alg_known("HS256"));
	free(token);
	free(pem);
	EVP_PKEY_free(mac);
	EVP_PKEY_free(k);
	jwt_keys_free(keys);
}
END_TEST

/* P-384 with the name of P-256; an extension that must be understood. */
START_TEST(refuses_other_curves_and_critical_extensions)
{
	EVP_PKEY *k = key_new("P-384");
	struct jwt_keys *keys = keys_of(k);
	char *token = token_new(k, "ES256", "", "{}");

	ck_assert_int_ne(trust(token, keys), JWT_SIGNED);
	free(token);
	token = token_new(k, "ES384", ",\"crit\":[\"exp\"],\"exp\":1", "{}");
	ck_assert_int_ne(trust(token, keys), JWT_SIGNED);
	free(token);
	jwt_keys_free(keys);
	EVP_PKEY_free(k);
}
END_TEST

START_TEST(refuses_what_is_no_token)
{
	static const struct { const char *text, *why; } bad[] = {
		{ "", "three parts" }, { "x", "three parts" },
		{ "a.b", "three parts" }, { "e30.e30.e30.e30", "three parts" },
		{ "e30 .e30.e30", "three parts" },
		{ "a.b.c", "illegal base64 data at input byte 0" },
		{ "e30.e30.ab+d", "illegal base64 data at input byte 2" },
		{ "e30.e30.abc=", "illegal base64 data at input byte 3" },
		{ "W10.e30.AA", "the header is not a JSON object" },
		/* {"a":1,"a":2} */
		{ "eyJhIjoxLCJhIjoyfQ.e30.AA", "a duplicate key" },
		/* {"a\u0000":1} */
		{ "eyJhXHUwMDAwIjoxfQ.e30.AA", "a NUL" }
	};
	char *long_one = xmalloc(JWT_BYTES_MAX + 2);

	for (size_t i = 0; i < NELEM(bad); i++) {
		ck_assert_ptr_null(jwt_parse(bad[i].text, why, sizeof(why)));
		ck_assert_msg(strstr(why, bad[i].why) != NULL, "%s: %s",
		    bad[i].text, why);
	}
	memset(long_one, 'a', JWT_BYTES_MAX + 1);
	long_one[JWT_BYTES_MAX + 1] = '\0';
	ck_assert_ptr_null(jwt_parse(long_one, why, sizeof(why)));
	ck_assert_ptr_nonnull(strstr(why, "longer than"));
	free(long_one);
}
END_TEST

/* A login may have to wait for a newer key set, but not for a forgery. */
START_TEST(finds_keys_of_a_set_by_their_id)
{
	/* Two of RFC 7517, appendix A.1; one of a kind that we do not know. */
	static const char set[] = "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\","
	    "\"x\":\"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4\","
	    "\"y\":\"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM\","
	    "\"kid\":\"1\"},{\"kty\":\"oct\",\"k\":\"AA\",\"kid\":\"2\"},"
	    "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"3\",\"x\":"
	    "\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\"}]}";
	/* RFC 8037, appendix A.4. */
	static const char signed_by_3[] = "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiB"
	    "FZDI1NTE5IHNpZ25pbmc.hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dW"
	    "bhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg";
	struct jwt_keys *keys = jwt_keys_parse(set, strlen(set), why,
	    sizeof(why));
	EVP_PKEY *k = key_new("P-256");
	static const struct { const char *kid; enum jwt_trust is; } tokens[] = {
		{ ",\"kid\":\"1\"", JWT_FORGED },
		{ ",\"kid\":\"2\"", JWT_NO_KEY },
		{ ",\"kid\":\"x\"", JWT_NO_KEY }, { "", JWT_NO_KEY }
	};

	ck_assert_msg(keys != NULL, "%s", why);
	ck_assert_int_eq(trust(signed_by_3, keys), JWT_SIGNED);
	for (size_t i = 0; i < NELEM(tokens); i++) {
		char *token = token_new(k, "ES256", tokens[i].kid, "{}");

		ck_assert_int_eq(trust(token, keys), tokens[i].is);
		free(token);
	}
	jwt_keys_free(keys);
	EVP_PKEY_free(k);
	ck_assert_ptr_null(jwt_keys_parse("{}", 2, why, sizeof(why)));
	ck_assert_ptr_null(jwt_keys_parse("[", 1, why, sizeof(why)));
}
END_TEST

START_TEST(refuses_keys_that_sign_nothing)
{
	struct jwt_keys *keys = jwt_keys_new();
	EVP_PKEY *weak = EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)1024);
	EVP_PKEY *dh = key_new("X25519");
	char *pem[] = { key_pem(weak), key_pem(dh), xstrdup("x"), xstrdup("") };

	for (size_t i = 0; i < NELEM(pem); i++) {
		ck_assert(!jwt_keys_add_pem(keys, pem[i]));
		free(pem[i]);
	}
	jwt_keys_free(keys);
	EVP_PKEY_free(weak);
	EVP_PKEY_free(dh);
}
END_TEST

/* ---- does it hold? ---- */

#define NOW 1700000000ll

static struct json *
json_of(const char *text)
{
	struct json *j = json_parse(text, strlen(text), why, sizeof(why));

	ck_assert_msg(j != NULL, "%s: %s", text, why);
	return j;
}

static const char *
holds(const char *claims, struct jwt_terms t)
{
	struct json *j = json_of(claims);
	const struct strs none = { 0 };
	bool good;

	if (t.audiences == NULL)
		t.audiences = &none;
	good = jwt_holds(j, &t, NOW * NS_PER_S, why, sizeof(why));
	json_free(j);
	return good ? "yes" : why;
}

#define EXPIRED "error validating claims: square/go-jose/jwt: validation " \
	"failed, token is expired (exp)"
#define EARLY "error validating claims: square/go-jose/jwt: validation " \
	"failed, token not valid yet (nbf)"
#define FUTURE "error validating claims: square/go-jose/jwt: validation " \
	"field, token issued in the future (iat)"
#define TIMELESS "no issue time, notbefore, or expiration time encoded in token"

START_TEST(judges_time_with_leeways)
{
	static const struct {
		const char	*claims;
		struct jwt_terms terms;
		const char	*answer;
	} all[] = {
		{ "{}", { 0 }, TIMELESS },
		{ "{\"exp\":0}", { 0 }, TIMELESS },
		{ "{\"exp\":null}", { 0 }, TIMELESS },
		{ "{\"exp\":1699999945}", { 0 }, "yes" },	/* 55 s ago */
		{ "{\"exp\":1699999930}", { 0 }, EXPIRED },
		{ "{\"exp\":-5}", { 0 }, EXPIRED },
		{ "{\"exp\":1700000005.5}", { 0 }, "yes" },
		/* It began 150 s before its end. */
		{ "{\"exp\":1700000200}", { 0 }, "yes" },
		{ "{\"exp\":1700000220}", { 0 }, EARLY },
		{ "{\"exp\":9999999999,\"iat\":1700000000}", { 0 }, "yes" },
		{ "{\"nbf\":1700000055}", { 0 }, "yes" },
		{ "{\"nbf\":1700000080}", { 0 }, EARLY },
		{ "{\"iat\":1700000080}", { 0 }, EARLY },
		{ "{\"iat\":1700000080,\"nbf\":1700000000,\"exp\":1700000900}",
		    { 0 }, FUTURE },
		{ "{\"iat\":1699999800}", { 0 }, "yes" },
		{ "{\"iat\":1699999780}", { 0 }, EXPIRED },
		{ "{\"exp\":1699999995}", { .clock_skew_leeway = -1 }, EXPIRED },
		{ "{\"exp\":1699999993}", { .clock_skew_leeway = 10 * NS_PER_S },
		    "yes" },
		{ "{\"exp\":1699999970}", { .clock_skew_leeway = 10 * NS_PER_S },
		    EXPIRED },
		{ "{\"iat\":1699999940}", { .expiration_leeway = 10 * NS_PER_S },
		    "yes" },
		{ "{\"iat\":1699999920}", { .expiration_leeway = 10 * NS_PER_S },
		    EXPIRED },
		{ "{\"exp\":1700000100}", { .not_before_leeway = -1 }, EARLY },
		{ "{\"nbf\":1e300}", { .clock_skew_leeway = INT64_MAX,
		    .expiration_leeway = INT64_MAX }, EARLY },
		{ "{\"exp\":\"5\"}", { 0 },
		    "failed to unmarshal claims: exp has the wrong type" },
		{ "{\"exp\":5,\"sub\":5}", { 0 },
		    "failed to unmarshal claims: sub has the wrong type" }
	};

	for (size_t i = 0; i < NELEM(all); i++)
		ck_assert_msg(strcmp(holds(all[i].claims, all[i].terms),
		    all[i].answer) == 0, "%s: %s", all[i].claims, why);
}
END_TEST

START_TEST(judges_issuer_and_audience)
{
	struct strs bound = { 0 };
	struct jwt_terms t = { .issuer = "me", .audiences = &bound };

	ck_assert_str_eq(holds("{\"exp\":1700000000,\"iss\":\"x\"}",
	    (struct jwt_terms){ 0 }), "yes");
	ck_assert_ptr_nonnull(strstr(holds("{\"exp\":1700000000,\"iss\":\"x\"}",
	    t), "invalid issuer claim (iss)"));
	ck_assert_ptr_nonnull(strstr(holds("{\"exp\":1700000000}", t),
	    "invalid issuer claim (iss)"));
#define MINE "{\"exp\":1700000000,\"iss\":\"me\""
	ck_assert_str_eq(holds(MINE ",\"aud\":\"x\"}", t), "error validating "
	    "claims: audience claim found in JWT but no audiences are bound");
	strs_add(&bound, "x");
	strs_add(&bound, "y");
	ck_assert_str_eq(holds(MINE ",\"aud\":\"x\"}", t), "yes");
	ck_assert_str_eq(holds(MINE ",\"aud\":[\"z\",\"y\"]}", t), "yes");
	ck_assert_str_eq(holds(MINE ",\"aud\":[\"z\"]}", t), "error validating "
	    "claims: aud claim does not match any bound audience");
	ck_assert_str_eq(holds(MINE "}", t), "error validating claims: aud "
	    "claim does not match any bound audience");
	ck_assert_ptr_nonnull(strstr(holds(MINE ",\"aud\":[5]}", t),
	    "aud has the wrong type"));
	ck_assert_ptr_nonnull(strstr(holds(MINE ",\"aud\":null}", t),
	    "aud has the wrong type"));
	strs_clear(&bound);
}
END_TEST

/* ---- what does it say? ---- */

START_TEST(maps_claims_to_values_and_lists)
{
	static const struct { const char *from, *to, *is; } values[] = {
		{ "sub", "user", "web" }, { "/a/b", "deep", "z" },
		{ "/l/1", "second", "true" }, { "/l/9", "ninth", NULL },
		{ "/l/x", "no-number", NULL }, { "/x~1y/~0", "escaped", "e" },
		{ "a/b", "plain", "p" }, { "f", "float", "-1" },
		{ "big", "big", "-9223372036854775808" }, { "n", "nil", NULL }
	};
	struct json *j = json_of("{\"sub\":\"web\",\"a\":{\"b\":\"z\"},\"l\":"
	    "[\"q\",true,\"\",5],\"x/y\":{\"~\":\"e\"},\"a/b\":\"p\",\"f\":-1.9,"
	    "\"big\":1e19,\"n\":null,\"one\":\"o\"}");
	struct strmap value = { 0 }, list = { 0 };
	struct jwt_says says;
	const char *got;

	for (size_t i = 0; i < NELEM(values); i++)
		strmap_put(&value, values[i].from, values[i].to);
	strmap_put(&list, "l", "all");
	strmap_put(&list, "one", "one");
	ck_assert_msg(jwt_map(j, &value, &list, &says, why, sizeof(why)), "%s",
	    why);
	for (size_t i = 0; i < NELEM(values); i++) {
		got = strmap_get(&says.value, values[i].to);
		ck_assert_msg((got == NULL) == (values[i].is == NULL) &&
		    strcmp(str_or(got, ""), str_or(values[i].is, "")) == 0,
		    "%s: %s", values[i].to, str_or(got, "nothing"));
	}
	ck_assert_uint_eq(says.list.n, 2);
	ck_assert_uint_eq(says.list.item[0].val.n, 3);	/* "" is left out */
	ck_assert_str_eq(says.list.item[0].val.item[2], "5");
	ck_assert_str_eq(says.list.item[1].val.item[0], "o");
	schema_clear(&jwt_says_schema, &says);

	strmap_clear(&value);
	strmap_put(&value, "a", "a");
	ck_assert(!jwt_map(j, &value, &list, &says, why, sizeof(why)));
	ck_assert_str_eq(why, "error converting claim 'a' to string from "
	    "unknown type map[string]interface {}");
	strmap_clear(&value);
	strmap_put(&list, "a", "a");
	ck_assert(!jwt_map(j, &value, &list, &says, why, sizeof(why)));
	ck_assert_str_eq(why, "\"a\" list claim could not be converted to string "
	    "list");
	strmap_clear(&list);
	json_free(j);
}
END_TEST

int
main(void)
{
	TCase *tc = unit_case("catalogd_jwt");

	tcase_add_loop_test(tc, takes_signatures_of_every_algorithm, 0,
	    (int)NELEM(kinds));
	tcase_add_test(tc, refuses_what_is_not_signed_by_a_private_key);
	tcase_add_test(tc, refuses_other_curves_and_critical_extensions);
	tcase_add_test(tc, refuses_what_is_no_token);
	tcase_add_test(tc, finds_keys_of_a_set_by_their_id);
	tcase_add_test(tc, refuses_keys_that_sign_nothing);
	tcase_add_test(tc, judges_time_with_leeways);
	tcase_add_test(tc, judges_issuer_and_audience);
	tcase_add_test(tc, maps_claims_to_values_and_lists);
	return unit_case_run("catalogd_jwt", tc);
}
