/*
 * The kinds of authors in the history, in the forms that servers store.
 */
#include "common/base/util.h"
#include "common/model/history_author.h"
#include "tests/unit/common_unit.h"

#define TOKEN	"token 60beb988-367a-416b-97bf-ddca6e02d73f"

START_TEST(an_author_has_the_same_kind_with_and_without_acls)
{
	static const struct {
		const char	*by;
		enum author	 kind;
	} rows[] = {
		{ "DeregisterCriticalServiceAfter", AUTHOR_KIND_CRITICAL },
		{ TOKEN " (reported as DeregisterCriticalServiceAfter)",
		  AUTHOR_KIND_CRITICAL },
		{ "shared checks on node1", AUTHOR_KIND_CHECKER },
		{ TOKEN " (reported as external checks on node1)",
		  AUTHOR_KIND_CHECKER },
		{ "", AUTHOR_KIND_OTHER },
		{ TOKEN, AUTHOR_KIND_OTHER },
		{ TOKEN " (reported as user 1000)", AUTHOR_KIND_OTHER },
		{ "server DeregisterCriticalServiceAfter", AUTHOR_KIND_OTHER }
	};

	for (size_t i = 0; i < NELEM(rows); i++)
		ck_assert_msg(history_author_kind(rows[i].by) == rows[i].kind,
		    "%s", rows[i].by);
}
END_TEST

UNIT_MAIN("common_history_author",
    an_author_has_the_same_kind_with_and_without_acls)
