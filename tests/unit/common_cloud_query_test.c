/*
 * The syntax of cloud queries, and the hiding of their secrets.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "tests/unit/common_unit.h"

START_TEST(values_can_have_quotes_and_escapes)
{
	struct cloud_query	q;

	ck_assert_ptr_null(cloud_query_parse(" tag_key = 'a' provider=aws "
	    "\"tag_value\"=\"b=\\\"c d\\\"\\x21\" region=\"\"\n", &q));
	ck_assert_int_eq(q.provider, CLOUD_AWS);
	ck_assert_str_eq(strmap_get(&q.values, "tag_key"), "'a'");
	ck_assert_str_eq(strmap_get(&q.values, "tag_value"), "b=\"c d\"!");
	ck_assert_ptr_null(strmap_get(&q.values, "region"));
	ck_assert_uint_eq(q.warnings.n, 0);
	cloud_query_clear(&q);
}
END_TEST

START_TEST(errors_name_the_fault_but_no_secret)
{
	static const struct {
		const char	*entry, *error;
	} cases[] = {
		{ "provider=k8s SECRET", "pair 2 of the query does not have" },
		{ "provider=k8s a=", "has no value" },
		{ "provider=k8s a=\"SECRET\\", "has an unclosed quote" },
		{ "provider=k8s a=SECRET=b", "needs double quotes" },
		{ "provider=k8s a=\"SECRET\\q\"", "has an invalid escape" },
		{ "provider=k8s a=SECRET a=SECRET", "repeats a key" },
		{ "provider=SECRET", "the provider is not supported" },
		{ "provider=os", "the providers are: aws azure" },
		{ "provder=aws a=SECRET", "has no key \"provider\"" },
		{ "provider=os password=SECRET", "\"exec=/path arguments\"" },
		{ "provider=aws service=ecs", "service=ecs is not supported" },
		{ "provider=gce label_key=SECRET", "needs these keys: "
		    "tag_value; or these: label_key label_value" }
	};
	struct cloud_query	 q;
	char			*error;
	size_t			 i;

	for (i = 0; i < NELEM(cases); i++) {
		error = cloud_query_parse(cases[i].entry, &q);
		ck_assert_msg(error != NULL &&
		    strstr(error, cases[i].error) != NULL &&
		    strstr(error, "SECRET") == NULL, "%s: %s", cases[i].entry,
		    str_or(error, "accepted"));
		free(error);
		cloud_query_clear(&q);
	}
}
END_TEST

START_TEST(unknown_keys_and_choices_are_ignored_with_a_warning)
{
	struct cloud_query	q;

	ck_assert_ptr_null(cloud_query_parse("provider=linode tag=a "
	    "address_type=public", &q));
	ck_assert_uint_eq(q.values.n, 1);
	ck_assert_uint_eq(q.warnings.n, 2);
	ck_assert(strstr(q.warnings.item[0], "unknown key \"tag\"") != NULL);
	ck_assert(strstr(q.warnings.item[1], "one of: private_v4") != NULL);
	cloud_query_clear(&q);
}
END_TEST

START_TEST(mask_hides_whatever_may_be_a_secret)
{
	static const char *const cases[][2] = {
		{ "provider=linode api_token=\"a b\" region=c",
		  "provider=linode api_token=xxxxx region=c" },
		{ "provider=os password=ab", "provider=os password=xx" },
		{ "provider=aws region=a=b c=d", "provider=aws xxxxxxxxxxxxxx" },
		{ "ab provider=aws", "xxxxxxxxxxxxxxx" },
		{ "exec=/bin/a provider=b c=d", "exec=/bin/a provider=b c=d" },
		{ "Provider=aws password=ab", "Provider=xxx password=xx" },
		{ "{{ a == b }}", "{{ a == b }}" },
		{ "10.0.0.2", "10.0.0.2" }
	};
	char	*entry;
	size_t	 i;

	for (i = 0; i < NELEM(cases); i++) {
		entry = xstrdup(cases[i][0]);
		cloud_query_mask(entry);
		ck_assert_str_eq(entry, cases[i][1]);
		free(entry);
	}
}
END_TEST

START_TEST(a_provider_gets_only_its_own_variables)
{
	ck_assert(cloud_uses_variable(CLOUD_AWS, "AWS_ACCESS_KEY_ID=a"));
	ck_assert(cloud_uses_variable(CLOUD_SRV, "DISCO_CLOUD_K8S=a"));
	ck_assert(cloud_uses_variable(CLOUD_K8S, "HOME=/"));
	ck_assert(!cloud_uses_variable(CLOUD_K8S, "HOMEPAGE=a"));
	ck_assert(!cloud_uses_variable(CLOUD_GCE, "AWS_ACCESS_KEY_ID=a"));
	ck_assert(!cloud_uses_variable(CLOUD_SRV, "CONSUL_HTTP_TOKEN=a"));
}
END_TEST

UNIT_MAIN("common_cloud_query",
    values_can_have_quotes_and_escapes,
    errors_name_the_fault_but_no_secret,
    unknown_keys_and_choices_are_ignored_with_a_warning,
    mask_hides_whatever_may_be_a_secret,
    a_provider_gets_only_its_own_variables)
