/*
 * Whose token a request has.
 */

#include "apid/http/caller.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

/* Each as Consul 1.8.7 found it, or did not. */
START_TEST(token_is_found_where_consul_finds_it)
{
	static const struct {
		const char	*query, *header, *authorization, *token;
	} t[] = {
		{ NULL, NULL, NULL, NULL },
		{ "q", "h", "Bearer b", "q" },
		{ NULL, "h", "Bearer b", "h" },
		{ "", "h", NULL, "h" },
		{ "", "", "Bearer b", "b" },
		{ NULL, NULL, "bearer b", "b" },
		{ NULL, NULL, "BEARER   b c", "b" },
		{ NULL, NULL, "Bearer\tb", NULL },
		{ NULL, NULL, "Bearerb", NULL },
		{ NULL, NULL, "Bearer", NULL },
		{ NULL, NULL, "Bearer ", NULL },
		{ NULL, NULL, "Basic b", NULL },
	};
	struct asker	a = { 0 };
	size_t		i;

	for (i = 0; i < NELEM(t); i++) {
		asker_read(&a, t[i].query, t[i].header, t[i].authorization);
		ck_assert_msg((a.token == NULL) == (t[i].token == NULL), "%zu",
		    i);
		if (t[i].token != NULL)
			ck_assert_str_eq(a.token, t[i].token);
	}
	asker_clear(&a);
}
END_TEST

START_TEST(root_and_nobody_differ_though_neither_has_a_token)
{
	char		x[] = "x", y[] = "y", none[] = "";
	struct asker	nobody = { 0 }, empty = { .token = none };
	struct asker	root = { .admin = true };
	struct asker	one = { .token = x }, two = { .token = y };

	ck_assert(asker_same(&nobody, &empty));
	ck_assert(asker_same(&one, &one));
	ck_assert(!asker_same(&nobody, &root));
	ck_assert(!asker_same(&nobody, &one));
	ck_assert(!asker_same(&one, &two));
}
END_TEST

UNIT_MAIN("apid_asker",
    token_is_found_where_consul_finds_it,
    root_and_nobody_differ_though_neither_has_a_token)
