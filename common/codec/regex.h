/*
 * Regular expressions that came from outside: filters of events and queries,
 * `matches` of an operator.  The syntax is that of Go (RE2), which Consul's
 * clients write; matching is libpcre2's, in time that grows with the text alone.
 */
#ifndef COMMON_CODEC_REGEX_H
#define COMMON_CODEC_REGEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REGEX_PATTERN_MAX 8192	/* bytes; an event as a whole has 512 */
/* To compile a range under (?i), the library looks up each of its characters. */
#define REGEX_FOLDED_MAX 1200000
#define REGEX_TOO_FOLDED "the ranges are too large to ignore case; put them " \
    "in (?-i:)"

struct regex;

/*
 * NULL when it is not one, with *why (the caller frees it) in Go's words:
 * "error parsing regexp: missing closing ]: `[`".
 */
struct regex *regex_new(const char *pattern, char **why);
void regex_free(struct regex *);		/* NULL is fine */
/* Returns the number of characters in non-ASCII ranges that ignore case. */
size_t regex_folded(const struct regex *);
/* Returns the bytes of the compiled pattern.  A hard search can double them. */
size_t regex_size(const struct regex *);
/*
 * Anywhere in the subject, unless the pattern is anchored; `$` is the very end.
 * A pattern that has to follow too many ways at once through a subject matches
 * nothing until regex_renew(), which says so: no answer may lack rows in
 * silence.
 */
bool regex_match(struct regex *, const char *subject, size_t len);
/*
 * Work on many subjects adds up, too: after half a second nothing matches until
 * this is called.  True: one of the two had happened.
 */
bool regex_renew(struct regex *);
/* Returns an estimate of the steps taken since regex_renew(). */
size_t regex_steps(const struct regex *);
/* Lowers the limit on work to that many more steps, until regex_renew(). */
void regex_allow(struct regex *, uint64_t steps);

/*
 * One whose groups can be asked for: how many it has, the whole match counted
 * as the first (0: no match), and where they are; one that took no part is
 * empty.  Too much work is no match of this subject; others may have theirs.
 */
#define REGEX_GROUPS_MAX 32	/* further ones are not seen */
struct regex_group { size_t at, len; };
struct regex *regex_new_groups(const char *pattern, char **why);
size_t regex_groups(struct regex *, const char *subject, size_t len,
    struct regex_group [REGEX_GROUPS_MAX]);

#endif
