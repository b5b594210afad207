/*
 * Logging in with tokens of others: auth methods, the rules that bind them to
 * roles and names, and the tokens that come of it.  The answers are those of a
 * Consul 1.8.7.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "catalogd/server/acl/auth_method.h"
#include "catalogd/server/core/http_client.h"
#include "catalogd/server/acl/subject.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/privsep/condition.h"
#include "common/types/acl.h"
#include "tests/unit/catalogd_jwt.h"
#include "tests/unit/catalogd_world.h"

#define ALL "\"ClaimMappings\":{\"sub\":\"user\",\"n\":\"n\"}," \
	"\"ListClaimMappings\":{\"groups\":\"groups\"}"

struct place {
	struct world	 w;
	EVP_PKEY	*key;
	char		*pem;		/* of it, as JSON has it */
};

static bool	 fetch(uint32_t, const struct msg_fetch *, void *);

static void
enter(struct place *p)
{
	char *pem;
	struct wbuf w;

	p->key = key_new("P-256");
	world_init(&p->w, "");
	p->w.conf.acl.enabled = true;
	p->w.env.fetch = fetch;
	world_start(&p->w);
	pem = key_pem(p->key);
	wb_init(&w, 0);
	for (char *line = pem, *end; *line != '\0'; line = end + 1) {
		end = strchr(line, '\n');
		wb_bytes(&w, line, (size_t)(end - line));
		wb_str(&w, "\\n");
	}
	p->pem = wb_detach_str(&w);
	free(pem);
}

static void
leave(struct place *p)
{
	free(p->pem);
	EVP_PKEY_free(p->key);
	world_clear(&p->w);
}

/* ---- what an operator writes ---- */

static void
from_json(struct schema *s, const char *text, void *obj)
{
	char err[200];
	struct json *j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL && schema_json_decode(s, j, SJ_FOLD, obj, err,
	    sizeof(err), NULL) == 0, "%s: %s", text, err);
	json_free(j);
}

/* "" when it was taken. */
static const char *
set_method(struct place *p, const char *json)
{
	struct acl_auth_method_set req = { .datacenter = DC };
	const char *error;

	from_json(&acl_auth_method_schema, json, &req.method);
	error = error_of(&p->w, "ACL.AuthMethodSet",
	    &acl_auth_method_set_schema, &req);
	schema_clear(&acl_auth_method_schema, &req.method);
	return str_or(error, "");
}

/* Of the name "ab", with the place's key and these settings. */
static const char *
set_config(struct place *p, const char *others, const char *config)
{
	char *json;
	const char *error;

	xasprintf(&json, "{\"Name\":\"ab\",\"Type\":\"jwt\"%s,\"Config\":{"
	    "\"JWTValidationPubKeys\":[\"%s\"]%s%s}}", others, p->pem,
	    config[0] != '\0' ? "," : "", config);
	error = set_method(p, json);
	free(json);
	return error;
}

static const char *
set_rule(struct place *p, const char *type, const char *name,
    const char *selector)
{
	struct acl_binding_rule_set req = { .datacenter = DC, .rule = {
	    .auth_method = S("ab"), .bind_type = S(type), .bind_name = S(name),
	    .selector = S(selector) } };

	return str_or(error_of(&p->w, "ACL.BindingRuleSet",
	    &acl_binding_rule_set_schema, &req), "");
}

START_TEST(checks_auth_methods)
{
	static const struct { const char *method, *error; } all[] = {
		{ "{}", "no Name is set" },
		{ "{\"Name\":\"a b\"}", "invalid Name. Only alphanumeric "
		    "characters, '-' and '_' are allowed" },
		{ "{\"Name\":\"a\"}", "Type should be one of: [jwt kubernetes]" },
		{ "{\"Name\":\"a\",\"Type\":\"oidc\"}",
		    "Type should be one of: [jwt kubernetes]" },
		{ "{\"Name\":\"a\",\"Type\":\"kubernetes\"}",
		    "Config.Host is required" },
		{ "{\"Name\":\"a\",\"Type\":\"jwt\"}", "exactly one of "
		    "'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' "
		    "must be set for type \"jwt\"" },
		{ "{\"Name\":\"a\",\"Type\":\"jwt\",\"TokenLocality\":\"x\"}",
		    "TokenLocality should be one of 'local' or 'global'" },
		{ "{\"Name\":\"a\",\"Type\":\"jwt\",\"Config\":{\"Foo\":1,"
		    "\"Bar\":2}}", "error decoding config: 1 error(s) decoding:"
		    "\n\n* '' has invalid keys: Foo, Bar" },
		{ "{\"Name\":\"a\",\"Type\":\"jwt\",\"Config\":{"
		    "\"JWTValidationPubKeys\":\"x\"}}", "error parsing public "
		    "key JWTValidationPubKeys[0]: data does not contain any "
		    "valid RSA, ECDSA, or ED25519 public keys" },
		{ "{\"Name\":\"a\",\"Type\":\"jwt\",\"Config\":{\"JWKSURL\":"
		    "\"http://127.0.0.1:1/\",\"JWKSCACert\":\"x\"}}", "error "
		    "checking JWKSCACert: could not parse CA PEM value "
		    "successfully" }
	};
	static const struct { const char *config, *error; } configs[] = {
		{ "\"JWKSURL\":\"http://127.0.0.1:1/\"", "exactly one of "
		    "'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' "
		    "must be set for type \"jwt\"" },
		{ "\"JWKSCACert\":\"x\"", "'JWKSCACert' should not be set "
		    "unless 'JWKSURL' is set" },
		{ "\"OIDCDiscoveryCACert\":\"x\"", "'OIDCDiscoveryCACert' "
		    "should not be set unless 'OIDCDiscoveryURL' is set" },
		{ "\"JWTSupportedAlgs\":[\"HS256\"]", "Invalid supported "
		    "algorithm: HS256" },
		{ "\"ClaimMappings\":{\"a\":\"x\",\"b\":\"x\"}", "ClaimMappings "
		    "contains multiple mappings for key \"x\"" }
	};
	struct place p;
	const char *error;

	enter(&p);
	for (size_t i = 0; i < NELEM(all); i++) {
		error = set_method(&p, all[i].method);
		ck_assert_msg(strncmp(error, "Invalid Auth Method: ", 21) == 0 &&
		    strcmp(error + 21, all[i].error) == 0, "%s: %s",
		    all[i].method, error);
	}
	for (size_t i = 0; i < NELEM(configs); i++) {
		error = set_config(&p, "", configs[i].config);
		ck_assert_msg(strncmp(error, "Invalid Auth Method: ", 21) == 0 &&
		    strcmp(error + 21, configs[i].error) == 0, "%s: %s",
		    configs[i].config, error);
	}
	ck_assert_str_eq(set_config(&p, ",\"MaxTokenTTL\":\"1s\"", ""),
	    "MaxTokenTTL 1s cannot be less than 1m0s");
	ck_assert_str_eq(set_config(&p, ",\"MaxTokenTTL\":\"48h\"", ""), "");
	ck_assert_str_eq(set_config(&p, "", "\"ExpirationLeeway\":10,"
	    "\"BoundAudiences\":\"x\""), "");
	ck_assert_str_eq(set_config(&p, "", "\"ExpirationLeeway\":\"10\","
	    "\"NotBeforeLeeway\":\"10s\",\"BoundAudiences\":[1],"
	    "\"BoundIssuer\":5,\"ClaimMappings\":{\"x\":1}"), "");
	ck_assert_str_eq(set_method(&p, "{\"Name\":\"ab\",\"Type\":"
	    "\"kubernetes\"}"), "the Type field of an Auth Method is immutable");
	leave(&p);
}
END_TEST

START_TEST(checks_binding_rules)
{
	static const struct {
		const char *type, *name, *selector, *error;
	} all[] = {
		{ "", "", "", "Invalid Binding Rule: no BindType is set" },
		{ "role", "", "", "Invalid Binding Rule: no BindName is set" },
		{ "group", "x", "", "Invalid Binding Rule: unknown BindType "
		    "\"group\"" },
		{ "role", "x", "value == a", "invalid Binding Rule: Selector is "
		    "invalid: Invalid match operator \"Equal\" for selector "
		    "\"value\"" },
		{ "role", "x", "foo == a", "invalid Binding Rule: Selector is "
		    "invalid: Selector \"foo\" is not valid" },
		{ "role", "x", "list.groups.x == 1", "invalid Binding Rule: "
		    "Selector is invalid: Selector \"list.groups.x\" is not "
		    "valid" },
		{ "service", "A", "", "Invalid Binding Rule: invalid BindName" },
		{ "role", "a b", "", "Invalid Binding Rule: invalid BindName" },
		{ "role", "$${value.user}", "",
		    "Invalid Binding Rule: invalid BindName" },
		{ "role", "ab${zzz}", "", "Invalid Binding Rule: invalid "
		    "BindName: 1:5: unknown variable accessed: zzz" },
		{ "role", "${list.groups}", "", "Invalid Binding Rule: invalid "
		    "BindName: 1:3: unknown variable accessed: list.groups" },
		{ "role", "${value.user", "", "Invalid Binding Rule: invalid "
		    "BindName: parse error: only variables are supported, such "
		    "as ${value.user}" },
		{ "role", "A", "\"admin\" in list.groups", "" },
		{ "role", "${ value.user }-x", "value[\"user\"] == x", "" },
		{ "node", "${value.user}", "value.other != x", "" },
		{ "service", "a-${value.user}${value.n}", "", "" }
	};
	struct place p;
	const char *error;

	enter(&p);
	ck_assert_str_eq(set_rule(&p, "role", "x", ""),
	    "cannot find auth method with name \"ab\"");
	ck_assert_str_eq(set_config(&p, "", ALL), "");
	for (size_t i = 0; i < NELEM(all); i++) {
		error = set_rule(&p, all[i].type, all[i].name,
		    all[i].selector);
		ck_assert_msg(strcmp(error, all[i].error) == 0, "%s %s %s: %s",
		    all[i].type, all[i].name, all[i].selector, error);
	}
	leave(&p);
}
END_TEST

/* ---- logging in ---- */

static char *
bearer(struct place *p, const char *claims)
{
	long long now = (long long)time(NULL);
	char *all, *token;

	/* One JWT serves for a thousand logins, also in a slow emulator. */
	xasprintf(&all, "{\"nbf\":%lld,\"exp\":%lld%s%s}", now, now + 3600,
	    claims[0] != '\0' ? "," : "", claims);
	token = token_new(p->key, "ES256", "", all);
	free(all);
	return token;
}

/* Either the error, or "" and the token. */
static const char *
login_with(struct place *p, char *token, struct acl_token *t)
{
	static char error[512];
	struct str_pair meta[] = { { S("b"), S("<2>") }, { S("a"), S("1") } };
	struct acl_login_params auth = { .auth_method = S("ab"),
	    .bearer = token, .meta = { meta, 2, true } };
	struct acl_login req = { .datacenter = DC, .auth = &auth };
	struct answer a;

	memset(t, 0, sizeof(*t));
	begin(&p->w, "ACL.Login", &acl_login_schema, &req, &a);
	await(&a);
	free(token);
	if (a.status == CALL_OK) {
		answer_decode(&a, &acl_token_schema, t);
		return "";
	}
	(void)snprintf(error, sizeof(error), "%s", a.error);
	answer_clear(&a);
	return error;
}

/* Rights are written "s:web n:web r:admin" ...  Else it is the error. */
static const char *
login(struct place *p, const char *claims)
{
	static char what[512];
	struct acl_token t;
	struct wbuf w;
	const char *error = login_with(p, bearer(p, claims), &t);

	if (error[0] != '\0')
		return error;
	wb_init(&w, 0);
	for (size_t i = 0; i < t.service_identities.n; i++)
		wb_printf(&w, " s:%s", t.service_identities.item[i].service);
	for (size_t i = 0; i < t.node_identities.n; i++)
		wb_printf(&w, " n:%s@%s", t.node_identities.item[i].node,
		    t.node_identities.item[i].datacenter);
	for (size_t i = 0; i < t.roles.n; i++)
		wb_printf(&w, " r:%s", t.roles.item[i].name);
	(void)snprintf(what, sizeof(what), "%.*s", (int)w.len, (char *)w.p);
	wb_free(&w);
	schema_clear(&acl_token_schema, &t);
	return what;
}

static void
put_role(struct place *p, const char *name)
{
	struct acl_service_identity s = { .service = S("db") };
	struct acl_role_set req = { .datacenter = DC, .role = { .name = S(name),
	    .service_identities = { &s, 1, true } } };

	ck_assert_ptr_null(error_of(&p->w, "ACL.RoleSet", &acl_role_set_schema,
	    &req));
}

START_TEST(gives_what_the_rules_bind_to_a_bearer)
{
	struct place p;

	enter(&p);
	ck_assert_str_eq(login(&p, ""), "ACL not found");
	ck_assert_str_eq(set_config(&p, "", ALL), "");
	ck_assert_str_eq(login(&p, "\"sub\":\"web\""), "Permission denied");
	put_role(&p, "Admin");
	set_rule(&p, "service", "s-${value.user}", "value.user != nobody");
	set_rule(&p, "role", "Admin", "\"admin\" in list.groups");
	set_rule(&p, "role", "missing", "");
	set_rule(&p, "role", "${value.user}", "value.n == 1");
	set_rule(&p, "node", "${value.user}", "value.n == 1");

	ck_assert_str_eq(login(&p, "\"sub\":\"Web\""), " s:s-web");
	ck_assert_str_eq(login(&p, "\"sub\":\"web\",\"groups\":[\"x\","
	    "\"admin\"]"), " s:s-web r:Admin");
	ck_assert_str_eq(login(&p, "\"sub\":\"Admin\",\"n\":1,\"groups\":"
	    "\"admin\""), " s:s-admin n:admin@dc1 r:Admin");
	ck_assert_str_eq(login(&p, "\"sub\":\"nobody\""), "Permission denied");
	ck_assert_str_eq(login(&p, "\"sub\":\"${value.n}\""), "computed "
	    "\"service\" bind name for bind target is invalid: "
	    "\"s-${value.n}\"");
	ck_assert_str_eq(login(&p, ""), "computed \"service\" bind name for "
	    "bind target is invalid: \"s-\"");
	leave(&p);
}
END_TEST

START_TEST(refuses_tokens_of_others)
{
	struct acl_token t;
	struct place p;
	EVP_PKEY *own, *other = key_new("P-256");

	enter(&p);
	ck_assert_str_eq(set_config(&p, "", ALL), "");
	set_rule(&p, "service", "web", "");
	ck_assert_str_eq(login_with(&p, xstrdup(""), &t), "missing jwt");
	ck_assert_str_eq(login_with(&p, xstrdup("x"), &t), "error parsing token: "
	    "square/go-jose: compact JWS format must have three parts");
	own = p.key;
	p.key = other;
	ck_assert_str_eq(login(&p, ""), "no known key successfully validated the "
	    "token signature");
	p.key = own;
	ck_assert_str_eq(login(&p, ""), " s:web");
	ck_assert_str_eq(login(&p, "\"aud\":\"x\""), "error validating claims: "
	    "audience claim found in JWT but no audiences are bound");
	ck_assert_str_eq(set_config(&p, "", "\"JWTSupportedAlgs\":[\"RS256\"]"),
	    "");
	ck_assert_ptr_nonnull(strstr(login(&p, ""), "is not in "
	    "JWTSupportedAlgs"));
	EVP_PKEY_free(other);
	leave(&p);
}
END_TEST

START_TEST(refuses_metadata_that_is_too_long)
{
	char value[2048] = "";
	struct str_pair meta = { S("a"), value };
	struct acl_login_params auth = { .auth_method = S("ab"),
	    .meta = { &meta, 1, true } };
	struct acl_login req = { .datacenter = DC, .auth = &auth };
	struct place p;

	enter(&p);
	ck_assert_str_eq(set_config(&p, "", ""), "");
	set_rule(&p, "service", "web", "");
	auth.bearer = bearer(&p, "");
	memset(value, 'x', 2015);
	ck_assert_ptr_null(error_of(&p.w, "ACL.Login", &acl_login_schema,
	    &req));
	/* JSON needs six bytes for this character. */
	value[0] = '<';
	ck_error(&p.w, "ACL.Login", &acl_login_schema, &req, "Meta is too "
	    "long: the token's description would have 2053 bytes (limit: "
	    "2048)");
	free(auth.bearer);
	leave(&p);
}
END_TEST

static const char *
logout(struct place *p, const char *secret)
{
	struct acl_logout req = { .datacenter = DC, .token = S(secret) };

	return str_or(error_of(&p->w, "ACL.Logout", &acl_logout_schema, &req),
	    "");
}

START_TEST(limits_the_tokens_of_one_subject)
{
	char value[2016] = "";
	struct str_pair meta = { S("a"), value };
	struct acl_login_params auth = { .auth_method = S("ab"),
	    .meta = { &meta, 1, true } };
	struct acl_login req = { .datacenter = DC, .auth = &auth };
	struct acl_token first;
	struct place p;

	enter(&p);
	ck_assert_str_eq(set_config(&p, "", ""), "");
	set_rule(&p, "service", "web", "");
	auth.bearer = bearer(&p, "\"sub\":\"web\"");
	/* Each description has 2048 bytes. */
	memset(value, 'x', sizeof(value) - 1);
	ask(&p.w, "ACL.Login", &acl_login_schema, &req, &acl_token_schema,
	    &first);
	for (unsigned i = 1; i < QUOTA_SUBJECT_BYTES / 2048; i++)
		ck_assert_ptr_null(error_of(&p.w, "ACL.Login",
		    &acl_login_schema, &req));
	/* A new JWT does not help, but other subjects are not affected. */
	ck_assert_ptr_nonnull(strstr(login(&p, "\"sub\":\"web\",\"n\":1"),
	    "this subject has too many tokens"));
	ck_assert_str_eq(login(&p, "\"sub\":\"db\""), " s:web");
	ck_assert_str_eq(logout(&p, first.secret), "");
	ck_assert_str_eq(login(&p, "\"sub\":\"web\""), " s:web");
	schema_clear(&acl_token_schema, &first);
	free(auth.bearer);
	leave(&p);
}
END_TEST

START_TEST(counts_a_jwt_without_a_subject_by_its_signed_text)
{
	struct acl_token first, padded, other;
	struct place p;
	char *jwt, *longer;

	enter(&p);
	ck_assert_str_eq(set_config(&p, "", ""), "");
	set_rule(&p, "service", "web", "");
	jwt = bearer(&p, "\"n\":1");
	xasprintf(&longer, " %s 1", jwt);
	ck_assert_str_eq(login_with(&p, jwt, &first), "");
	ck_assert_str_eq(login_with(&p, longer, &padded), "");
	ck_assert_str_eq(login_with(&p, bearer(&p, "\"n\":2"), &other), "");
	/* Tokens share a quota if their accessors begin alike. */
	ck_assert_int_eq(strncmp(first.accessor, padded.accessor, 13), 0);
	ck_assert_int_ne(strncmp(first.accessor, other.accessor, 13), 0);
	schema_clear(&acl_token_schema, &first);
	schema_clear(&acl_token_schema, &padded);
	schema_clear(&acl_token_schema, &other);
	leave(&p);
}
END_TEST

START_TEST(limits_the_number_of_logins)
{
	struct acl_login_params auth = { .auth_method = S("ab") };
	struct acl_login req = { .datacenter = DC, .auth = &auth };
	struct acl_token t;
	struct acl_token_set copy = { .datacenter = DC };
	struct answer batch[100];
	size_t pending = 0;
	struct place p;

	enter(&p);
	ck_assert_str_eq(set_config(&p, "", ""), "");
	set_rule(&p, "service", "web", "");
	auth.bearer = bearer(&p, "\"sub\":\"web\"");
	ask(&p.w, "ACL.Login", &acl_login_schema, &req, &acl_token_schema, &t);
	/*
	 * Real logins would take too long.  A token counts against a subject if
	 * its accessor begins like those of the subject's tokens.
	 */
	copy.create = true;
	copy.acl.accessor = t.accessor;
	for (unsigned i = 2; i < QUOTA_SUBJECT_TOKENS; i++) {
		(void)snprintf(t.accessor + 24, 13, "%012x", i);
		begin(&p.w, "ACL.TokenSet", &acl_token_set_schema, &copy,
		    &batch[pending++]);
		if (pending < NELEM(batch) && i + 1 < QUOTA_SUBJECT_TOKENS)
			continue;
		while (pending > 0) {
			await(&batch[--pending]);
			ck_assert_ptr_null(batch[pending].error);
			answer_clear(&batch[pending]);
		}
	}
	ck_assert_str_eq(login(&p, "\"sub\":\"web\""), " s:web");
	ck_assert_ptr_nonnull(strstr(login(&p, "\"sub\":\"web\""),
	    "this subject has too many tokens"));
	schema_clear(&acl_token_schema, &t);
	free(auth.bearer);
	leave(&p);
}
END_TEST

START_TEST(makes_a_token_that_only_a_logout_ends)
{
	struct acl_token t;
	struct acl_token_set other = { .datacenter = DC };
	struct place p;

	enter(&p);
	ck_assert_str_eq(set_config(&p, ",\"MaxTokenTTL\":\"5m\","
	    "\"TokenLocality\":\"global\"", ""), "");
	set_rule(&p, "service", "web", "");
	ck_assert_str_eq(login_with(&p, bearer(&p, ""), &t), "");
	ck_assert_str_eq(t.description, "token created via login: "
	    "{\"a\":\"1\",\"b\":\"\\u003c2\\u003e\"}");
	ck_assert_str_eq(t.auth_method, "ab");
	ck_assert(!t.local);
	ck_assert_int_eq(gotime_ns(&t.expires) - gotime_ns(&t.created),
	    300 * NS_PER_S);
	ck_assert_str_eq(logout(&p, t.secret), "");
	ck_assert_str_eq(logout(&p, t.secret), "ACL not found");
	ck_assert_str_eq(logout(&p, ""), "ACL not found");
	schema_clear(&acl_token_schema, &t);

	ask(&p.w, "ACL.TokenSet", &acl_token_set_schema, &other,
	    &acl_token_schema, &t);
	ck_assert_str_eq(logout(&p, t.secret), "Permission denied");
	schema_clear(&acl_token_schema, &t);
	leave(&p);
}
END_TEST

START_TEST(answers_lists_and_single_ones)
{
	struct dc_request all = { .datacenter = DC };
	struct acl_auth_method_get one = { .datacenter = DC, .name = S("ab") };
	struct acl_binding_rule_list of = { .datacenter = DC,
	    .auth_method = S("ab") };
	struct acl_binding_rule_get rule = { .datacenter = DC, .id = S("x") };
	struct acl_auth_methods_answer methods;
	struct acl_auth_method_answer method;
	struct acl_binding_rules_answer rules;
	struct place p;

	enter(&p);
	ck_assert_str_eq(set_config(&p, ",\"DisplayName\":\"D\"", ALL), "");
	set_rule(&p, "service", "web", "");
	ask(&p.w, "ACL.AuthMethodList", &dc_request_schema, &all,
	    &acl_auth_methods_answer_schema, &methods);
	ck_assert_uint_eq(methods.methods.n, 1);
	ck_assert_str_eq(methods.methods.item[0].display_name, "D");
	schema_clear(&acl_auth_methods_answer_schema, &methods);
	ask(&p.w, "ACL.AuthMethodRead", &acl_auth_method_get_schema, &one,
	    &acl_auth_method_answer_schema, &method);
	ck_assert_uint_gt(method.method->config.n, 100);
	schema_clear(&acl_auth_method_answer_schema, &method);
	one.name = S("no");
	ask(&p.w, "ACL.AuthMethodRead", &acl_auth_method_get_schema, &one,
	    &acl_auth_method_answer_schema, &method);
	ck_assert_ptr_null(method.method);
	schema_clear(&acl_auth_method_answer_schema, &method);
	ask(&p.w, "ACL.BindingRuleList", &acl_binding_rule_list_schema, &of,
	    &acl_binding_rules_answer_schema, &rules);
	ck_assert_uint_eq(rules.rules.n, 1);
	ck_assert_str_eq(rules.rules.item[0].bind_name, "web");
	schema_clear(&acl_binding_rules_answer_schema, &rules);
	of.auth_method = S("other");
	ask(&p.w, "ACL.BindingRuleList", &acl_binding_rule_list_schema, &of,
	    &acl_binding_rules_answer_schema, &rules);
	ck_assert_uint_eq(rules.rules.n, 0);
	schema_clear(&acl_binding_rules_answer_schema, &rules);
	ck_error(&p.w, "ACL.BindingRuleRead", &acl_binding_rule_get_schema,
	    &rule, "failed acl binding rule lookup: index error: UUID must be "
	    "36 characters");
	leave(&p);
}
END_TEST

/* ---- keys behind a URL ---- */

#define PROVIDER "http://provider.test"

/* What stands there, and who has asked for it. */
static struct {
	struct world	*w;
	struct ev_timer	*timer;
	uint32_t	 id;
	char		 url[128];
	size_t		 n;
	char		*keys;		/* NULL: it is down */
	bool		 silent;
} site;

static void
on_site(void *arg)
{
	static const char plain[] = "{\"issuer\":\"" PROVIDER "\","
	    "\"jwks_uri\":\"" PROVIDER "/keys\"}";
	static const char mixed[] = "{\"issuer\":\"https://provider.test\","
	    "\"jwks_uri\":\"" PROVIDER "/keys\"}";
	const char *found = strstr(site.url, "https:") != NULL ? mixed : plain;
	bool first = strstr(site.url, "/.well-known/") != NULL;
	const char *text = first ? found : str_or(site.keys, "");
	struct msg_fetched m = { .status = 200 };

	(void)arg;
	bytes_set(&m.body, text, strlen(text));
	if (site.keys == NULL)
		m.error = xstrdup("connection refused");
	server_fetched(site.w->srv, site.id, &m);
	schema_clear(&msg_fetched_schema, &m);
}

static bool
fetch(uint32_t id, const struct msg_fetch *m, void *arg)
{
	(void)arg;
	ck_assert_str_eq(m->ca, "");
	site.id = id;
	site.n++;
	(void)snprintf(site.url, sizeof(site.url), "%s", m->url);
	if (site.silent)
		ev_stop(site.w->ev);
	else
		ev_timer_set(site.timer, 0);
	return true;
}

/* Publishes the key under that id. */
static void
publish(EVP_PKEY *k, const char *kid)
{
	uint8_t point[65];
	struct wbuf w;
	size_t n;

	ck_assert_int_eq(EVP_PKEY_get_octet_string_param(k, "pub", point,
	    sizeof(point), &n), 1);
	ck_assert_uint_eq(n, sizeof(point));
	wb_init(&w, 0);
	wb_printf(&w, "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"kid\":"
	    "\"%s\",\"x\":\"", kid);
	put_base64url(&w, point + 1, 32);
	wb_str(&w, "\",\"y\":\"");
	put_base64url(&w, point + 33, 32);
	wb_str(&w, "\"}]}");
	free(site.keys);
	site.keys = wb_detach_str(&w);
}

static const char *
login_as(struct place *p, EVP_PKEY *k, const char *kid, const char *more)
{
	char *header, *claims;
	struct acl_token t;
	const char *error;

	xasprintf(&header, ",\"kid\":\"%s\"", kid);
	xasprintf(&claims, "{\"exp\":%lld%s}", (long long)time(NULL) + 100,
	    more);
	error = login_with(p, token_new(k, "ES256", header, claims), &t);
	schema_clear(&acl_token_schema, &t);
	free(header);
	free(claims);
	return error;
}

static void
enter_site(struct place *p)
{
	memset(&site, 0, sizeof(site));
	enter(p);
	site.w = &p->w;
	site.timer = ev_timer_new(p->w.ev, on_site, NULL);
}

static void
leave_site(struct place *p)
{
	free(site.keys);
	ev_timer_free(site.timer);
	leave(p);
}

START_TEST(fetches_keys_anew_when_it_lacks_one)
{
	static const char method[] = "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"JWKSURL\":\"" PROVIDER "/keys\"}}";
	struct place p;
	EVP_PKEY *other = key_new("P-256");

	enter_site(&p);
	ck_assert_str_eq(set_method(&p, method), "Invalid Auth Method: error "
	    "checking JWKSURL: connection refused");
	world_run(&p.w, 2100);		/* then it is tried again */
	publish(p.key, "1");
	ck_assert_str_eq(set_method(&p, method), "");
	set_rule(&p, "service", "web", "");
	site.n = 0;
	ck_assert_str_eq(login_as(&p, p.key, "1", ""), "");
	ck_assert_uint_eq(site.n, 0);
	publish(other, "2");
	ck_assert_str_eq(login_as(&p, other, "2", ""), "");
	ck_assert_uint_eq(site.n, 1);
	ck_assert_str_eq(login_as(&p, other, "3", ""), "error verifying token: "
	    "failed to verify id token signature");
	ck_assert_uint_eq(site.n, 1);
	EVP_PKEY_free(other);
	leave_site(&p);
}
END_TEST

static void
enter_with_key_set(struct place *p)
{
	enter_site(p);
	publish(p->key, "1");
	ck_assert_str_eq(set_method(p, "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"JWKSURL\":\"" PROVIDER "/keys\"}}"), "");
	set_rule(p, "service", "web", "");
	site.n = 0;
}

START_TEST(fetches_keys_anew_when_a_signature_fails)
{
	struct place p;
	EVP_PKEY *other = key_new("P-256");

	enter_with_key_set(&p);
	publish(other, "1");
	ck_assert_str_eq(login_as(&p, other, "1", ""), "");
	ck_assert_str_eq(login_as(&p, p.key, "1", ""), "error verifying token: "
	    "failed to verify id token signature");
	ck_assert_uint_eq(site.n, 1);
	EVP_PKEY_free(other);
	leave_site(&p);
}
END_TEST

START_TEST(trusts_a_withdrawn_key_for_ten_minutes_at_most)
{
	const struct jwt_config c = { .keys_url = S(PROVIDER "/keys") };
	const struct jwt_keys *keys;
	const char *why;
	struct place p;
	EVP_PKEY *other = key_new("P-256");

	enter_with_key_set(&p);
	publish(other, "2");
	ck_assert_str_eq(login_as(&p, p.key, "1", ""), "");
	ck_assert_int_eq(key_set_find(p.w.srv, &c, ev_now(p.w.ev) + 600000,
	    &keys, &why), KEYS_COMING);
	ck_assert_str_eq(login_as(&p, p.key, "1", ""), "error verifying token: "
	    "failed to verify id token signature");
	ck_assert_str_eq(login_as(&p, other, "2", ""), "");
	EVP_PKEY_free(other);
	leave_site(&p);
}
END_TEST

/* checkd was restarted, and nobody answers what it was asked before. */
START_TEST(waits_for_no_answer_that_cannot_come)
{
	struct acl_auth_method_set req = { .datacenter = DC };
	struct answer a;
	struct place p;

	enter_site(&p);
	site.silent = true;
	from_json(&acl_auth_method_schema, "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"JWKSURL\":\"" PROVIDER "/keys\"}}", &req.method);
	begin(&p.w, "ACL.AuthMethodSet", &acl_auth_method_set_schema, &req, &a);
	world_until(&p.w, &site.n, 1);
	ck_assert(!a.there);
	server_fetches_lost(p.w.srv);
	await(&a);
	ck_assert_str_eq(a.error, "Invalid Auth Method: error checking "
	    "JWKSURL: checkd exited during the request");
	answer_clear(&a);
	schema_clear(&acl_auth_method_schema, &req.method);
	leave_site(&p);
}
END_TEST

#define NO_AUDIENCES	"Invalid Auth Method: OIDCDiscoveryURL needs " \
			"BoundAudiences, or the JWTs of every application of " \
			"that provider could log in"
#define UNBOUND		"{\"Name\":\"ab\",\"Type\":\"jwt\",\"Config\":" \
			"{\"OIDCDiscoveryURL\":\"" PROVIDER "\"}}"

static size_t
unbound_findings(struct place *p)
{
	struct condition_report	report = { 0 };
	size_t			n = 0;

	auth_methods_report(p->w.srv);
	conditions_sweep(ev_now(p->w.ev));
	conditions_list(&report, ev_now(p->w.ev));
	for (size_t i = 0; i < report.conditions.n; i++)
		n += str_equal(report.conditions.item[i].kind, "auth-any-audience");
	schema_clear(&condition_report_schema, &report);
	return n;
}

START_TEST(a_stored_method_without_audiences_works_and_is_reported)
{
	struct acl_auth_method m;
	struct acl_auth_methods_set stored = { { &m, 1, true } };
	struct place p;
	struct wbuf entry;

	enter_site(&p);
	publish(p.key, "1");
	from_json(&acl_auth_method_schema, UNBOUND, &m);
	wb_init(&entry, 0);
	store_entry_acl(&entry, ENTRY_ACL_AUTH_METHODS,
	    &acl_auth_methods_set_schema, &stored);
	server_propose(p.w.srv, &entry);
	set_rule(&p, "service", "web", "");
	ck_assert_str_eq(login_as(&p, p.key, "1", ",\"aud\":\"x\",\"iss\":\""
	    PROVIDER "\""), "");
	ck_assert_uint_eq(unbound_findings(&p), 1);
	ck_assert_str_eq(set_method(&p, UNBOUND), "");
	ck_assert_str_eq(set_config(&p, "", ""), "");
	ck_assert_uint_eq(unbound_findings(&p), 0);
	ck_assert_str_eq(set_method(&p, UNBOUND), NO_AUDIENCES);
	wb_free(&entry);
	schema_clear(&acl_auth_method_schema, &m);
	leave_site(&p);
}
END_TEST

START_TEST(finds_keys_by_their_provider)
{
	struct place p;

	enter_site(&p);
	publish(p.key, "1");
	ck_assert_str_eq(set_method(&p, "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"OIDCDiscoveryURL\":\"http://other.test\"}}"),
	    "Invalid Auth Method: error checking OIDCDiscoveryURL: oidc: issuer "
	    "did not match the issuer returned by provider, expected "
	    "\"http://other.test\" got \"" PROVIDER "\"");
	ck_assert_str_eq(set_method(&p, "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"OIDCDiscoveryURL\":\"https://provider.test\"}}"),
	    "Invalid Auth Method: error checking OIDCDiscoveryURL: the "
	    "provider uses HTTPS, but the jwks_uri in its discovery document "
	    "does not");
	ck_assert_str_eq(set_method(&p, "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"OIDCDiscoveryURL\":\"" PROVIDER "\"}}"), NO_AUDIENCES);
	ck_assert_str_eq(set_method(&p, "{\"Name\":\"ab\",\"Type\":\"jwt\","
	    "\"Config\":{\"OIDCDiscoveryURL\":\"" PROVIDER "\","
	    "\"BoundAudiences\":[\"x\"]}}"), "");
	ck_assert_str_eq(site.url, PROVIDER "/keys");
	set_rule(&p, "service", "web", "");
	ck_assert_str_eq(login_as(&p, p.key, "1", ",\"aud\":\"x\",\"iss\":\""
	    PROVIDER "\""), "");
	ck_assert_ptr_nonnull(strstr(login_as(&p, p.key, "1",
	    ",\"aud\":\"x\",\"iss\":\"x\""), "invalid issuer claim"));
	leave_site(&p);
}
END_TEST

START_TEST(deleting_a_changed_method_deletes_all_its_tokens)
{
	struct acl_auth_method_delete del = { .datacenter = DC,
	    .name = S("ab") };
	struct acl_token t[2];
	struct place p;
	char *json;

	/* The first round changes the locality, the second also the name. */
	for (int round = 0; round < 2; round++) {
		enter(&p);
		ck_assert_str_eq(set_config(&p, "", ""), "");
		set_rule(&p, "service", "web", "");
		ck_assert_str_eq(login_with(&p, bearer(&p, ""), &t[0]), "");
		ck_assert_str_eq(set_config(&p,
		    ",\"TokenLocality\":\"global\"", ""), "");
		ck_assert_str_eq(login_with(&p, bearer(&p, ""), &t[1]), "");
		xasprintf(&json, "{\"Name\":\"AB\",\"Config\":{"
		    "\"JWTValidationPubKeys\":[\"%s\"]}}", p.pem);
		if (round == 1)
			ck_assert_str_eq(set_method(&p, json), "");
		free(json);
		ck_error(&p.w, "ACL.AuthMethodDelete",
		    &acl_auth_method_delete_schema, &del, NULL);
		for (size_t i = 0; i < NELEM(t); i++) {
			ck_assert_ptr_null(store_acl_token(p.w.srv->store,
			    t[i].secret));
			schema_clear(&acl_token_schema, &t[i]);
		}
		leave(&p);
	}
}
END_TEST

UNIT_MAIN("catalogd_login", fetches_keys_anew_when_it_lacks_one,
    fetches_keys_anew_when_a_signature_fails,
    trusts_a_withdrawn_key_for_ten_minutes_at_most,
    waits_for_no_answer_that_cannot_come, finds_keys_by_their_provider,
    a_stored_method_without_audiences_works_and_is_reported, checks_auth_methods, checks_binding_rules,
    gives_what_the_rules_bind_to_a_bearer, refuses_tokens_of_others,
    refuses_metadata_that_is_too_long, limits_the_tokens_of_one_subject,
    limits_the_number_of_logins,
    counts_a_jwt_without_a_subject_by_its_signed_text,
    makes_a_token_that_only_a_logout_ends, answers_lists_and_single_ones,
    deleting_a_changed_method_deletes_all_its_tokens)
