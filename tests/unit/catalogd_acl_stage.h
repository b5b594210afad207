/*
 * A server half with access control, and calls of ACL.* to it: requests and
 * answers stand in tests as JSON.
 */
#ifndef TESTS_UNIT_CATALOGD_ACL_STAGE_H
#define TESTS_UNIT_CATALOGD_ACL_STAGE_H

#include "catalogd/acl/rights.h"
#include "common/types/acl.h"
#include "tests/unit/catalogd_world.h"

struct stage {
	struct world	 w;
	struct tokens	*tokens;
	struct rights	*rights;
	char		*secret, *accessor;	/* of the first token */
	char		*said;			/* the last answer */
};

struct how {
	const char	*method;
	struct schema	*request, *answer;	/* NULL: a text */
};
extern const struct how TOKEN_SET, TOKEN_CLONE, TOKEN_READ, TOKEN_LIST,
    TOKEN_BATCH, TOKEN_DELETE, POLICY_SET, POLICY_READ, POLICY_LIST,
    POLICY_RESOLVE, POLICY_DELETE, ROLE_SET, ROLE_LIST, ROLE_RESOLVE,
    ROLE_DELETE, BOOTSTRAP, REPLICATION;

/* Between them the test may change w.agent, w.conf and w.env. */
void stage_init(struct stage *, const char *dir);
void stage_launch(struct stage *);
void stage_start(struct stage *);	/* the same, until it leads */
void stage_bootstrap(struct stage *);
/* All of them, in memory or in dir. */
void stage_setup(struct stage *, const char *dir);
/* Applies w.conf to the running server, as a reload does. */
void stage_reload(struct stage *);
void stage_clear(struct stage *);

/*
 * What the server says to a request: a JSON object, without its Datacenter and
 * Token.  Valid until the next.
 */
const char *say_as(struct stage *, const char *secret, const struct how *,
    const char *request);
const char *say(struct stage *, const struct how *, const char *request);
#define ck_say(t, h, request, want)					\
	ck_assert_str_eq(say((t), &(h), (request)), (want))
/* Does the answer have it? */
#define ck_has(t, want) ck_assert_msg(strstr((t)->said, (want)) != NULL,	\
    "%s\nin %s", (want), (t)->said)
#define ck_hasnt(t, what) ck_assert_msg(strstr((t)->said, (what)) == NULL,	\
    "%s\nin %s", (what), (t)->said)
/* The text of a member of the last answer, for the caller to free. */
char *member_of(const struct stage *, const char *name);

#endif
