/*
 * A property test of the selectors of binding rules and the claim assertions of
 * auto_config.  It draws expressions and claims, and evaluates them in a model
 * that shares no code with common/filter.
 */
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/jwt.h"
#include "catalogd/server/acl/auth_method.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "tests/unit/common_unit.h"

#define CLAIMS		3
#define DEPTH_MAX	3
#define DRAWS		5000

static const char *const texts[] = { "", "web", "billing-api" };
static const char *const patterns[] = {
	".*", ".+", "^$", "^billing-", "web|^$", "i"
};

enum test { EQUALS, CONTAINS, MATCHES, IN_LIST, LIST_EMPTY, TESTS };

/* A login has the values c0 to c2, and the lists c0 to c2 with the same text. */
struct draw {
	struct rng	 rng;
	const char	*claim[CLAIMS];	/* NULL: the JWT lacks it. */
	struct wbuf	 selector;
};

struct verdict {
	bool	before;		/* in disco 1.0.0 */
	bool	as_empty;	/* if each missing claim is empty */
};

static bool
pattern_matches(const char *pattern, const char *text)
{
	regex_t	re;
	bool	found;

	ck_assert_int_eq(regcomp(&re, pattern, REG_EXTENDED | REG_NOSUB), 0);
	found = regexec(&re, text, 0, NULL, 0) == 0;
	regfree(&re);
	return found;
}

/* Writes one comparison, and returns its result without the negation. */
static bool
put_test(struct draw *d, enum test test, unsigned n, bool negated)
{
	const char	*claim = str_or(d->claim[n], "");
	const char	*word = negated ? "not " : "";
	const char	*text = texts[rng_below(&d->rng, NELEM(texts))];

	switch (test) {
	case EQUALS:
		wb_printf(&d->selector, "value.c%u %s \"%s\"", n,
		    negated ? "!=" : "==", text);
		return strcmp(claim, text) == 0;
	case CONTAINS:
		wb_printf(&d->selector, "\"%s\" %sin value.c%u", text, word, n);
		return strstr(claim, text) != NULL;
	case MATCHES:
		text = patterns[rng_below(&d->rng, NELEM(patterns))];
		wb_printf(&d->selector, "value.c%u %smatches \"%s\"", n, word,
		    text);
		return pattern_matches(text, claim);
	case IN_LIST:
		wb_printf(&d->selector, "\"%s\" %sin list.c%u", text, word, n);
		return *claim != '\0' && strcmp(claim, text) == 0;
	default:
		wb_printf(&d->selector, "list.c%u is %sempty", n, word);
		return *claim == '\0';
	}
}

static struct verdict
put_comparison(struct draw *d)
{
	/* The results of 1.0.0 for a missing claim, plain and negated. */
	static const bool missing[TESTS][2] = {
		[EQUALS] = { false, true }, [CONTAINS] = { false, true },
		[MATCHES] = { true, true }, [IN_LIST] = { false, true },
		[LIST_EMPTY] = { true, false }
	};
	enum test	test = rng_below(&d->rng, TESTS);
	unsigned	n = rng_below(&d->rng, CLAIMS);
	bool		negated = rng_below(&d->rng, 2) == 1;
	bool		holds = put_test(d, test, n, negated) != negated;

	return (struct verdict){
		d->claim[n] != NULL ? holds : missing[test][negated], holds
	};
}

static struct verdict
put_expression(struct draw *d, unsigned depth)
{
	enum { COMPARISON, NOT, AND, OR, FORMS } form;
	struct verdict	a, b;

	form = depth == DEPTH_MAX ? COMPARISON : rng_below(&d->rng, FORMS);
	if (form == COMPARISON)
		return put_comparison(d);
	wb_str(&d->selector, form == NOT ? "not (" : "(");
	a = put_expression(d, depth + 1);
	wb_str(&d->selector, ")");
	if (form == NOT)
		return (struct verdict){ !a.before, !a.as_empty };
	wb_str(&d->selector, form == AND ? " and (" : " or (");
	b = put_expression(d, depth + 1);
	wb_str(&d->selector, ")");
	if (form == AND)
		return (struct verdict){
			a.before && b.before, a.as_empty && b.as_empty
		};
	return (struct verdict){ a.before || b.before, a.as_empty || b.as_empty };
}

/* Draws the claims of a JWT, and maps them as a login does. */
static void
draw_claims(struct draw *d, struct jwt_says *says)
{
	static const char *const names[CLAIMS] = { "c0", "c1", "c2" };
	struct strmap	 mappings = { 0 };
	struct jw	*jw = jw_new(false);
	struct json	*claims;
	const char	*text;
	char		 why[128];
	size_t		 len;

	jw_obj(jw);
	for (size_t i = 0; i < CLAIMS; i++) {
		strmap_put(&mappings, names[i], names[i]);
		d->claim[i] = NULL;
		if (rng_below(&d->rng, 2) == 0)
			continue;
		d->claim[i] = texts[rng_below(&d->rng, NELEM(texts))];
		jw_key(jw, names[i]);
		jw_str(jw, d->claim[i]);
	}
	jw_end_obj(jw);
	text = jw_text(jw, &len);
	claims = json_parse(text, len, why, sizeof(why));
	ck_assert(jwt_map(claims, &mappings, &mappings, says, why, sizeof(why)));
	json_free(claims);
	jw_free(jw);
	strmap_clear(&mappings);
}

/* Returns the result of ?filter, which must stay that of 1.0.0. */
static bool
query_selects(const char *selector, const struct jwt_says *says)
{
	char		*why = NULL;
	struct filter	*f = filter_new(&jwt_says_schema, selector, &why);
	bool		 selects;

	ck_assert_msg(f != NULL, "%s: %s", selector, why);
	selects = filter_match(f, says);
	filter_free(f);
	return selects;
}

START_TEST(a_login_needs_its_former_result_and_that_of_empty_claims)
{
	struct draw	d;
	unsigned	lost = 0, not_gained = 0;

	rng_seed(&d.rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	for (unsigned i = 0; i < DRAWS; i++) {
		struct jwt_says	 says;
		struct verdict	 v;
		char		*selector;
		bool		 granted;

		draw_claims(&d, &says);
		wb_init(&d.selector, 0);
		v = put_expression(&d, 0);
		selector = wb_detach_str(&d.selector);
		granted = binding_selects(selector, &jwt_says_schema, &says);
		ck_assert_msg(query_selects(selector, &says) == v.before,
		    "draw %u: the filter has changed: %s", i, selector);
		ck_assert_msg(v.before || !granted,
		    "draw %u: 1.0.0 refused: %s", i, selector);
		ck_assert_msg(granted == (v.before && v.as_empty),
		    "draw %u: %s: %s", i, granted ? "granted" : "refused",
		    selector);
		lost += v.before && !v.as_empty;
		not_gained += !v.before && v.as_empty;
		free(selector);
		schema_clear(&jwt_says_schema, &says);
	}
	ck_assert_uint_gt(lost, 0);
	ck_assert_uint_gt(not_gained, 0);
}
END_TEST

UNIT_MAIN("catalogd_selectors",
    a_login_needs_its_former_result_and_that_of_empty_claims)
