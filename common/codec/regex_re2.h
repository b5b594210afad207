/*
 * Reads a regular expression as Go does (RE2) and writes it for libpcre2, in a
 * spelling that leaves nothing to differences between the two.
 */
#ifndef COMMON_CODEC_REGEX_RE2_H
#define COMMON_CODEC_REGEX_RE2_H

#include <stddef.h>

/* The properties of a pattern that the cost of a search depends on. */
struct regex_shape {
	size_t	class_members;	/* the most non-ASCII members in one class */
	size_t	repeat;		/* the largest minimum count of a repetition */
	size_t	alternatives;	/* the number of | */
	size_t	folded;		/* see regex_folded() */
};

/*
 * The other spelling, which the caller frees; groups keep their numbers and lose
 * their names.  NULL: not an expression of Go's, and *why in Go's words.
 */
char *regex_translate(const char *pattern, struct regex_shape *, char **why);

#endif
