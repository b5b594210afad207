/*
 * The requests to which Consul would apply a proxy from the environment.
 */
#include "common/base/util.h"
#include "common/model/ignored_variables.h"
#include "tests/unit/common_unit.h"

START_TEST(a_proxy_is_named_only_where_it_would_apply)
{
	static const struct { const char *url; bool applies; } cases[] = {
		{ "https://vault.test:8200/v1", true },
		{ "http://vault.test", false },
		{ "https://localhost:8200", false },
		{ "https://[::1]/", false },
		{ "https://user@A.corp.test?x", false },
		{ "https://corp.test", false },
		{ "https://notcorp.test", true },
		{ "https://sub.test", true },
		{ "https://a.sub.test", false },
		{ "https://10.1.2.3:6443", false },
		{ "https://10.2.2.3:6443", true },
		{ "https://port.test", false },
		{ "https://port.test:444", true },
		{ "", false }
	};
	struct conf_ignored	 set = { 0 };
	char			 on[] = "https_proxy=p", off[] = "HTTP_PROXY=";
	char			 exempt[] = "NO_PROXY=corp.test, .sub.test,,"
				    "10.1.0.0/16,port.test:443";
	char			*env[] = { on, off, exempt, NULL };

	ignored_read(&set, env);
	for (size_t i = 0; i < NELEM(cases); i++)
		ck_assert_msg((ignored_proxy(&set, cases[i].url) != NULL) ==
		    cases[i].applies, "%s", cases[i].url);
	schema_clear(&conf_ignored_schema, &set);
}
END_TEST

UNIT_MAIN("common_ignored", a_proxy_is_named_only_where_it_would_apply)
