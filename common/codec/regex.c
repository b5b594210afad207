/*
 * Go's regular expressions on libpcre2 (regex_re2.c has the spelling).  Go
 * promises that time grows with the text alone.  Here an ordinary search comes
 * first, which is fast and for most expressions enough; where it tries too many
 * ways it is given up for the library's other algorithm, which follows all ways
 * at once and has that property, too.
 */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/regex.h"
#include "common/codec/regex_re2.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

#define NEST_MAX 250		/* what we write nests deeper than what we read */
#define QUICK_STEPS 1000	/* from one place in the subject */
#define GROUPS_STEPS 200000	/* some ms */
#define ALL_STEPS 100000000	/* for all subjects: some seconds at worst */
#define MATCH_DEPTH 20000
#define MATCH_KB 4096
/* Ways that are followed at once, and what the library needs for each. */
#define WAYS_MAX 500
#define WAY_INTS 6

struct regex {
	char			*spelt;
	uint32_t		 flags;
	pcre2_code		*code;
	pcre2_code		*steady;	/* for all ways at once; or NULL */
	pcre2_match_data	*data;
	pcre2_match_context	*limits;
	size_t			 spent;		/* steps, about */
	bool			 gave_up;
};

static pcre2_code *
compile(const char *spelt, uint32_t flags, char **why)
{
	pcre2_compile_context	*ctx;
	pcre2_code		*code;
	PCRE2_SIZE		 at;
	PCRE2_UCHAR		 text[128];
	int			 err;

	if ((ctx = pcre2_compile_context_create(NULL)) == NULL)
		abort();
	pcre2_set_parens_nest_limit(ctx, NEST_MAX);
	pcre2_set_newline(ctx, PCRE2_NEWLINE_LF);
	code = pcre2_compile((PCRE2_SPTR)spelt, strlen(spelt), PCRE2_UTF |
	    PCRE2_DOLLAR_ENDONLY | PCRE2_ALT_CIRCUMFLEX |
	    PCRE2_NEVER_BACKSLASH_C | flags, &err, &at, ctx);
	pcre2_compile_context_free(ctx);
	if (code != NULL)
		return code;
	if (pcre2_get_error_message(err, text, sizeof(text)) < 0)
		text[0] = '\0';
	xasprintf(why, "error parsing regexp: %s", (const char *)text);
	return NULL;
}

static struct regex *
make(const char *pattern, uint32_t flags, uint32_t ngroups, char **why)
{
	struct regex	*re;
	pcre2_code	*code;
	char		*spelt;

	if (strlen(pattern) > REGEX_PATTERN_MAX) {
		xasprintf(why, "error parsing regexp: expression too long");
		return NULL;
	}
	if ((spelt = regex_translate(pattern, why)) == NULL)
		return NULL;
	if ((code = compile(spelt, flags, why)) == NULL) {
		free(spelt);
		return NULL;
	}
	re = xcalloc(1, sizeof(*re));
	re->spelt = spelt;
	re->flags = flags;
	re->code = code;
	re->data = pcre2_match_data_create(ngroups, NULL);
	re->limits = pcre2_match_context_create(NULL);
	if (re->data == NULL || re->limits == NULL)
		abort();
	pcre2_set_depth_limit(re->limits, MATCH_DEPTH);
	pcre2_set_heap_limit(re->limits, MATCH_KB);
	return re;
}

struct regex *
regex_new(const char *pattern, char **why)
{
	return make(pattern, PCRE2_NO_AUTO_CAPTURE, 1, why);
}

struct regex *
regex_new_groups(const char *pattern, char **why)
{
	return make(pattern, PCRE2_MATCH_INVALID_UTF, REGEX_GROUPS_MAX, why);
}

void
regex_free(struct regex *re)
{
	if (re == NULL)
		return;
	pcre2_match_context_free(re->limits);
	pcre2_match_data_free(re->data);
	pcre2_code_free(re->steady);
	pcre2_code_free(re->code);
	free(re->spelt);
	free(re);
}

static int
match(struct regex *re, const char *subject, size_t len, uint32_t steps,
    uint32_t flags)
{
	pcre2_set_match_limit(re->limits, steps);
	return pcre2_match(re->code, (PCRE2_SPTR)subject, len, 0, flags,
	    re->data, re->limits);
}

/* All ways at once, from all places at once: one pass over the subject. */
static int
match_steadily(struct regex *re, const char *subject, size_t len)
{
	int	 room[WAYS_MAX * WAY_INTS];
	char	*anywhere, *why = NULL;

	if (re->steady == NULL) {
		xasprintf(&anywhere, "(?s:.*?)(?:%s)", re->spelt);
		re->steady = compile(anywhere, re->flags, &why);
		free(anywhere);
		free(why);
	}
	if (re->steady == NULL)
		return PCRE2_ERROR_MATCHLIMIT;
	pcre2_set_match_limit(re->limits, GROUPS_STEPS);
	return pcre2_dfa_match(re->steady, (PCRE2_SPTR)subject, len, 0,
	    PCRE2_ANCHORED | PCRE2_DFA_SHORTEST | PCRE2_NO_UTF_CHECK, re->data,
	    re->limits, room, NELEM(room));
}

bool
regex_renew(struct regex *re)
{
	bool	 ran_out = re->gave_up || re->spent >= ALL_STEPS;

	re->spent = 0;
	re->gave_up = false;
	return ran_out;
}

size_t
regex_steps(const struct regex *re)
{
	return re->spent;
}

static int
match_good(struct regex *re, const char *subject, size_t len)
{
	int	 rc;

	re->spent += 50 + len;
	rc = match(re, subject, len, QUICK_STEPS, PCRE2_NO_UTF_CHECK);
	if (rc >= 0 || rc == PCRE2_ERROR_NOMATCH)
		return rc;
	re->spent += QUICK_STEPS + len * WAYS_MAX;
	return match_steadily(re, subject, len);
}

bool
regex_match(struct regex *re, const char *subject, size_t len)
{
	char	*good;
	size_t	 n;
	int	 rc;

	if (re->gave_up || re->spent >= ALL_STEPS)
		return false;
	if (utf8_good(subject, len) == len)
		rc = match_good(re, subject, len);
	else {
		good = utf8_dup(subject, len, &n);
		rc = match_good(re, good, n);
		free(good);
	}
	if (rc < 0 && rc != PCRE2_ERROR_NOMATCH)
		re->gave_up = true;
	return rc >= 0;
}

size_t
regex_groups(struct regex *re, const char *subject, size_t len,
    struct regex_group g[REGEX_GROUPS_MAX])
{
	PCRE2_SIZE	*v;
	size_t		 i, n;
	uint32_t	 count = 0;

	if (match(re, subject, len, GROUPS_STEPS, 0) < 0)
		return 0;
	v = pcre2_get_ovector_pointer(re->data);
	pcre2_pattern_info(re->code, PCRE2_INFO_CAPTURECOUNT, &count);
	n = count + 1 < REGEX_GROUPS_MAX ? count + 1 : REGEX_GROUPS_MAX;
	for (i = 0; i < n; i++) {
		g[i].at = v[2 * i] == PCRE2_UNSET ? 0 : v[2 * i];
		g[i].len = v[2 * i] == PCRE2_UNSET ? 0 :
		    v[2 * i + 1] - v[2 * i];
	}
	return n;
}
