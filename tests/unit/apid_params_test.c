/*
 * The query of a URL, and paths as Go's server cleans them.
 */
#include <stdlib.h>

#include "apid/http/params.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

START_TEST(first_of_repeated_keys_wins)
{
	struct params	p = { 0 };

	params_add(&p, "tag", "a");
	params_add(&p, "tag", "b");
	ck_assert_str_eq(params_get(&p, "tag"), "a");
	params_clear(&p);
}
END_TEST

START_TEST(repeated_keys_are_all_kept_in_order)
{
	struct params	p = { 0 };
	struct strs	all = { 0 };

	params_add(&p, "tag", "b");
	params_add(&p, "near", "n");
	params_add(&p, "tag", "a");
	params_all(&p, "tag", &all);
	ck_assert_uint_eq(all.n, 2);
	ck_assert_str_eq(all.item[0], "b");
	ck_assert_str_eq(all.item[1], "a");
	strs_clear(&all);
	params_clear(&p);
}
END_TEST

START_TEST(bare_key_is_there_and_empty)
{
	struct params	p = { 0 };

	params_add(&p, "stale", NULL);
	ck_assert_str_eq(params_get(&p, "stale"), "");
	ck_assert_ptr_null(params_get(&p, "Stale"));
	params_clear(&p);
}
END_TEST

START_TEST(parameters_past_the_limit_are_dropped)
{
	struct params	p = { 0 };
	int		i;

	for (i = 0; i < PARAMS_MAX + 5; i++)
		params_add(&p, i < PARAMS_MAX ? "a" : "late", "x");
	ck_assert_uint_eq(p.n, PARAMS_MAX);
	ck_assert_ptr_null(params_get(&p, "late"));
	params_clear(&p);
}
END_TEST

static const struct { const char *query, *written; } queries[] = {
	{ "", "" },
	{ "stale", "?stale" },
	{ "a=1&b&c=&", "?a=1&b&c" },
	{ "&a&&=b", "?&a&&=b" },
	{ "a=b=c%26d", "?a=b%3Dc%26d" },
	{ "a+b=c+d%2Be%2b", "?a%20b=c%20d%2Be%2B" },
	{ "note=at%2095%", "?note=at%2095%25" },
	{ "a=%zz%%41%2541%4&b=%+1", "?a=%25zz%25A%2541%254&b=%25%201" }
};

START_TEST(a_query_is_split_and_decoded)
{
	struct params	 p = { 0 };
	struct wbuf	 b;
	char		*text = xstrdup(queries[_i].query);

	ck_assert(params_parse(&p, text));
	free(text);
	wb_init(&b, 0);
	params_write(&p, &b);
	text = wb_detach_str(&b);
	ck_assert_str_eq(text, queries[_i].written);
	free(text);
	params_clear(&p);
}
END_TEST

START_TEST(a_query_with_too_many_parameters_is_reported)
{
	struct params	 p = { 0 };
	struct wbuf	 b;
	char		*text;

	wb_init(&b, 0);
	for (int i = 0; i < _i; i++)
		wb_str(&b, "a&");
	text = wb_detach_str(&b);
	ck_assert_int_eq(params_parse(&p, text), _i <= PARAMS_MAX);
	free(text);
	params_clear(&p);
}
END_TEST

static const struct { const char *path, *clean; } paths[] = {
	{ "/", NULL },
	{ "/v1/catalog/nodes", NULL },
	{ "/v1/catalog/nodes/", NULL },		/* the slash is the path's own */
	{ "/v1/agent/service/.hidden", NULL },
	{ "/v1/agent/service/..b", NULL },
	{ "/v1//catalog/nodes", "/v1/catalog/nodes" },
	{ "/v1/catalog/../catalog/nodes", "/v1/catalog/nodes" },
	{ "/v1/./catalog//nodes//", "/v1/catalog/nodes/" },
	{ "/../../etc", "/etc" },
	{ "/a/..", "/" },
	{ "/a/../", "/" },
	{ "/a/b/..", "/a" },
	{ "/a/b/.", "/a/b" },
	{ "", "/" },
	{ "v1/agent", "/v1/agent" },
};

START_TEST(paths_are_cleaned)
{
	char	*clean = path_clean(paths[_i].path);

	if (paths[_i].clean == NULL)
		ck_assert_ptr_null(clean);
	else
		ck_assert_str_eq(clean, paths[_i].clean);
	free(clean);
}
END_TEST

static const struct {
	const char	*path;
	bool		 writes;
	const char	*settled;
} requests[] = {
	{ "/v1/kv/a//b", true, "/v1/kv/a//b" },
	{ "/v1/kv/a//b", false, "/v1/kv/a//b" },
	{ "/v1/kv/a/../b/.", true, "/v1/kv/a/../b/." },
	{ "/v1/kv//a//b//", true, "/v1/kv/a//b//" },
	{ "//v1//kv///a", false, "/v1/kv/a" },
	{ "/v1/disco/kv/history/a//b", true, "/v1/disco/kv/history/a//b" },
	{ "/v1//disco/kv/rollback//a/..", true, "/v1/disco/kv/rollback/a/.." },
	{ "/v1/kv", true, "/v1/kv" },
	{ "//v1/agent/check/pass/a://b", true, "/v1/agent/check/pass/a://b" },
	{ "/v1/agent/service/deregister//a", true,
	    "/v1/agent/service/deregister/a" },
	{ "/v1/kvs//a", true, "/v1/kvs/a" },
	{ "//v1/agent//reload", true, "/v1/agent/reload" },
	{ "//v1/agent//self", false, "//v1/agent//self" },
	{ "/v1/query/../agent/leave", true, "/v1/query/../agent/leave" },
	{ "/v1/query//..a", true, "/v1/query/..a" },
	{ "*", false, "*" },
};

START_TEST(a_write_is_not_redirected)
{
	char	*settled = path_settle(requests[_i].path, requests[_i].writes);

	ck_assert_str_eq(settled, requests[_i].settled);
	free(settled);
}
END_TEST

START_TEST(a_path_is_written_as_it_can_be_read_again)
{
	struct wbuf	b;

	wb_init(&b, 0);
	path_write("/v1/kv/a b?c#d%e&f+g\"<\xc3\xa4>\n", &b);
	wb_u8(&b, 0);
	ck_assert_str_eq((char *)b.p,
	    "/v1/kv/a%20b%3Fc%23d%25e&f+g%22%3C%C3%A4%3E%0A");
	wb_free(&b);
}
END_TEST

START_TEST(a_query_is_written_as_it_can_be_read_again)
{
	struct params	p = { 0 };
	struct wbuf	b;

	wb_init(&b, 0);
	params_write(&p, &b);
	ck_assert_uint_eq(b.len, 0);
	params_add(&p, "recurse", NULL);
	params_add(&p, "dc", "a b&\"\r\xc3");
	params_write(&p, &b);
	wb_u8(&b, 0);
	ck_assert_str_eq((char *)b.p, "?recurse&dc=a%20b%26%22%0D%C3");
	wb_free(&b);
	params_clear(&p);
}
END_TEST

START_TEST(booleans_are_those_of_go)
{
	bool	b = false;

	ck_assert_int_eq(bool_parse("True", &b), 0);
	ck_assert(b);
	ck_assert_int_eq(bool_parse("f", &b), 0);
	ck_assert(!b);
	ck_assert_int_eq(bool_parse("yes", &b), -1);
	ck_assert_int_eq(bool_parse("tRUE", &b), -1);
	ck_assert_int_eq(bool_parse("", &b), -1);
	ck_assert(!b);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("apid_params");

	tcase_add_test(tc, first_of_repeated_keys_wins);
	tcase_add_test(tc, repeated_keys_are_all_kept_in_order);
	tcase_add_test(tc, bare_key_is_there_and_empty);
	tcase_add_test(tc, parameters_past_the_limit_are_dropped);
	tcase_add_loop_test(tc, a_query_is_split_and_decoded, 0,
	    (int)NELEM(queries));
	tcase_add_loop_test(tc, a_query_with_too_many_parameters_is_reported,
	    PARAMS_MAX - 1, PARAMS_MAX + 2);
	tcase_add_loop_test(tc, paths_are_cleaned, 0, (int)NELEM(paths));
	tcase_add_loop_test(tc, a_write_is_not_redirected, 0,
	    (int)NELEM(requests));
	tcase_add_test(tc, a_path_is_written_as_it_can_be_read_again);
	tcase_add_test(tc, a_query_is_written_as_it_can_be_read_again);
	tcase_add_test(tc, booleans_are_those_of_go);
	return unit_case_run("apid_params", tc);
}
