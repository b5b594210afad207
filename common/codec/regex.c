/*
 * Go's regular expressions on libpcre2; regex_re2.c translates them.
 *
 * A backtracking search comes first, because it is fast for most patterns.  If
 * it takes too long, the library's DFA algorithm follows all alternatives at
 * once.  The library's own limits do not bound either, so the work is counted
 * here: by a callout during the first, and in advance for the second.  A step
 * is about five nanoseconds.
 */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <sys/param.h>
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/regex.h"
#include "common/codec/regex_re2.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

#define NEST_MAX 250		/* what we write nests deeper than what we read */
#define QUICK_STEPS 2000	/* for backtracking, besides those per byte */
#define GROUPS_STEPS 2000000
#define ALL_STEPS 100000000	/* for all subjects */
#define MATCH_DEPTH 20000
#define QUICK_KB 256
#define GROUPS_KB 4096
/* Ways that are followed at once, and what the library needs for each. */
#define WAYS_MIN 8
#define WAYS_MAX 512
#define WAY_INTS 6

struct regex {
	char			*spelt;
	uint32_t		 flags;
	pcre2_code		*code;		/* with callouts; or NULL */
	pcre2_code		*steady;	/* for all ways at once; or NULL */
	pcre2_match_data	*data;		/* NULL: it has no groups */
	pcre2_match_context	*limits;
	struct regex_shape	 shape;
	uint64_t		 spent, allowed;	/* steps */
	uint64_t		 stop_at;	/* of spent, for this search */
	size_t			 position;	/* at the last callout */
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
	    PCRE2_NEVER_BACKSLASH_C | PCRE2_NO_AUTO_POSSESS | flags, &err, &at,
	    ctx);
	pcre2_compile_context_free(ctx);
	if (code != NULL)
		return code;
	if (pcre2_get_error_message(err, text, sizeof(text)) < 0)
		text[0] = '\0';
	xasprintf(why, "error parsing regexp: %s", (const char *)text);
	return NULL;
}

/* Returns what that many steps cost if each tests the largest class. */
static uint64_t
weighted(const struct regex *re, uint64_t steps)
{
	return steps * (1 + re->shape.class_members / 4);
}

/*
 * The library calls this before each item of the pattern.  It charges for the
 * text that the last item has passed, and that the next can read before it fails.
 */
static int
on_item(pcre2_callout_block *b, void *arg)
{
	struct regex	*re = arg;
	size_t		 at = b->current_position;
	size_t		 bytes = MIN(re->shape.repeat, b->subject_length - at);

	bytes += at - MIN(at, re->position);
	re->position = at;
	re->spent += weighted(re, 3 + bytes / 2);
	return re->spent > re->stop_at ? PCRE2_ERROR_MATCHLIMIT : 0;
}

static pcre2_code *
compile_steady(const struct regex *re, char **why)
{
	pcre2_code	*code;
	char		*anywhere;

	xasprintf(&anywhere, "(?s:.*?)(?:%s)", re->spelt);
	code = compile(anywhere, re->flags, why);
	free(anywhere);
	return code;
}

static pcre2_match_data *
match_data_new(uint32_t ngroups)
{
	pcre2_match_data *data = pcre2_match_data_create(ngroups, NULL);

	if (data == NULL)
		abort();
	return data;
}

/* Match data keeps the memory of its largest search, so patterns share it. */
static pcre2_match_data *
match_data_of(const struct regex *re)
{
	static _Thread_local pcre2_match_data *shared;

	if (re->data != NULL)
		return re->data;
	if (shared == NULL)
		shared = match_data_new(1);
	return shared;
}

static struct regex *
make(const char *pattern, uint32_t flags, uint32_t ngroups, char **why)
{
	struct regex	*re;

	if (strlen(pattern) > REGEX_PATTERN_MAX) {
		xasprintf(why, "error parsing regexp: expression too long");
		return NULL;
	}
	re = xcalloc(1, sizeof(*re));
	re->flags = flags;
	re->allowed = ALL_STEPS;
	if ((re->spelt = regex_translate(pattern, &re->shape, why)) != NULL)
		re->code = compile(re->spelt, flags | PCRE2_AUTO_CALLOUT, why);
	/* A very large pattern can fit only without callouts. */
	if (re->spelt != NULL && re->code == NULL && ngroups == 1) {
		free(*why);
		*why = NULL;
		re->steady = compile_steady(re, why);
	}
	if (re->code == NULL && re->steady == NULL) {
		regex_free(re);
		return NULL;
	}
	if (ngroups > 1)
		re->data = match_data_new(ngroups);
	if ((re->limits = pcre2_match_context_create(NULL)) == NULL)
		abort();
	pcre2_set_depth_limit(re->limits, MATCH_DEPTH);
	pcre2_set_heap_limit(re->limits, ngroups == 1 ? QUICK_KB : GROUPS_KB);
	pcre2_set_callout(re->limits, on_item, re);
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

size_t
regex_folded(const struct regex *re)
{
	return re->shape.folded;
}

size_t
regex_size(const struct regex *re)
{
	size_t size = 0;

	(void)pcre2_pattern_info(re->code != NULL ? re->code : re->steady,
	    PCRE2_INFO_SIZE, &size);
	return size + strlen(re->spelt);
}

/* Charges for work that cannot be interrupted, or returns false. */
static bool
spend(struct regex *re, uint64_t steps)
{
	if (re->spent + steps > re->allowed)
		return false;
	re->spent += steps;
	return true;
}

/* One item can read the whole subject before the next callout. */
static int
backtrack(struct regex *re, const char *subject, size_t len, uint64_t steps,
    uint32_t flags)
{
	if (re->code == NULL || !spend(re, 50 + weighted(re, len)))
		return PCRE2_ERROR_MATCHLIMIT;
	re->position = 0;
	re->stop_at = MIN(re->spent + steps, re->allowed);
	return pcre2_match(re->code, (PCRE2_SPTR)subject, len, 0, flags,
	    match_data_of(re), re->limits);
}

/*
 * Makes one pass over the subject, and repeats it with more room if necessary.
 * At each byte, the library compares every way with all others.
 */
static int
match_steadily(struct regex *re, const char *subject, size_t len)
{
	int	 room[WAYS_MAX * WAY_INTS], rc = PCRE2_ERROR_DFA_WSSIZE;
	char	*why = NULL;

	if (re->steady == NULL)
		re->steady = compile_steady(re, &why);
	free(why);
	for (size_t ways = WAYS_MIN; ways <= WAYS_MAX &&
	    rc == PCRE2_ERROR_DFA_WSSIZE; ways *= 2) {
		if (re->steady == NULL || !spend(re,
		    (weighted(re, ways) + ways * ways / 16) * (len + 1)))
			return PCRE2_ERROR_MATCHLIMIT;
		rc = pcre2_dfa_match(re->steady, (PCRE2_SPTR)subject, len, 0,
		    PCRE2_ANCHORED | PCRE2_DFA_SHORTEST | PCRE2_NO_UTF_CHECK,
		    match_data_of(re), re->limits, room, ways * WAY_INTS);
	}
	return rc;
}

bool
regex_renew(struct regex *re)
{
	bool	 ran_out = re->gave_up;

	re->spent = 0;
	re->allowed = ALL_STEPS;
	re->gave_up = false;
	return ran_out;
}

size_t
regex_steps(const struct regex *re)
{
	return (size_t)re->spent;
}

void
regex_allow(struct regex *re, uint64_t steps)
{
	re->allowed = MIN(re->spent + steps, ALL_STEPS);
}

static int
match_good(struct regex *re, const char *subject, size_t len)
{
	uint64_t	 per_byte = weighted(re, 8 + 6 * re->shape.alternatives);
	int		 rc;

	rc = backtrack(re, subject, len, QUICK_STEPS + per_byte * (len + 1),
	    PCRE2_NO_UTF_CHECK);
	if (rc >= 0 || rc == PCRE2_ERROR_NOMATCH)
		return rc;
	return match_steadily(re, subject, len);
}

bool
regex_match(struct regex *re, const char *subject, size_t len)
{
	char	*good;
	size_t	 n;
	int	 rc;

	if (re->gave_up)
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

	(void)regex_renew(re);
	if (backtrack(re, subject, len, GROUPS_STEPS, 0) < 0)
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
