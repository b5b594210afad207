/*
 * Filter expressions of ?filter= over the rows of an answer, in the language
 * of Consul 1.8 (go-bexpr), with its words for what is wrong:
 *
 *	Service.Tags contains "v1" and not (Node.Meta["rack"] == r2 or
 *	    Checks.Status != passing)
 *
 * A selector is resolved against a schema table, once; a match then follows
 * offsets.  It has no descriptor or log, and the caller supplies the clock.
 */
#ifndef COMMON_FILTER_FILTER_H
#define COMMON_FILTER_FILTER_H

#include "common/schema/schema.h"

#define FILTER_BYTES_MAX 16384	/* of the text; a URL has less */
#define FILTER_DEPTH_MAX 100	/* of parentheses and "not" */
#define FILTER_WORK_MAX 20000000 /* comparisons for one result */

struct filter;

/*
 * For rows of that schema.  NULL when the text is no such filter, with *why
 * (the caller frees it), which Consul begins with FILTER_BLAME.
 */
#define FILTER_BLAME "Failed to create boolean expression evaluator: "
#define FILTER_TOO_MUCH "the filter is too expensive for this many results; " \
    "simplify it or narrow the query"
struct filter *filter_new(struct schema *, const char *text, char **why);
void filter_free(struct filter *);		/* NULL is fine */
bool filter_match(const struct filter *, const void *row);
/*
 * Use this instead where a match grants access.  For filter_match(), as in
 * Consul, a key that a map lacks matches every pattern and differs from "".
 * Here the row must also match when such a key counts as an empty string.
 */
bool filter_grants(const struct filter *, const void *row);
/*
 * Call filter_begin() before matching rows one by one.  It allows that many
 * comparisons (0: any number), and returns false if the rows will need more.
 * Each element of a list counts.  Afterwards, filter_ran_out() returns true if
 * the work exceeded a limit, which makes the results meaningless.
 */
bool filter_begin(const struct filter *, size_t rows, size_t most);
bool filter_ran_out(const struct filter *);
/*
 * Also makes the filter run out once now() has reached end, because the time
 * of a comparison depends on the data and the machine.  The clock is read
 * only every few thousand comparisons, so a small task always completes.
 */
void filter_set_deadline(struct filter *, uint64_t (*now)(void), uint64_t end);

/*
 * Puts the rows of the filter's schema that match in front, wherever in obj
 * (of schema s) there is a list or map of them, and cuts the list there.
 * Nothing is freed: filter_restore() gives the list its length again, so that
 * whoever made it can free it.  `most` bounds the work.
 */
struct filter_cut { size_t *n, was; };
#define FILTER_CUTS_MAX 4
struct filter_cuts {
	struct filter_cut	 cut[FILTER_CUTS_MAX];
	size_t			 n;
	size_t			 most;		/* comparisons; 0: any number */
	bool			 too_many;	/* it took more: not cut */
};
void filter_rows(const struct filter *, struct schema *s, void *obj,
    struct filter_cuts *);
void filter_restore(struct filter_cuts *);

#endif
