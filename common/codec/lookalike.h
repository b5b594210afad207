/*
 * Unicode characters that look like a plain space or quote, or are invisible.
 * Text from a web page or a word processor often has them, and an error that
 * does not name them leaves the user with a file that looks correct.
 */
#ifndef COMMON_CODEC_LOOKALIKE_H
#define COMMON_CODEC_LOOKALIKE_H

#include <stdbool.h>
#include <stddef.h>

struct lookalike {
	const char	*error;		/* static, or NULL if there is none */
	size_t		 offset;	/* of the character, in bytes */
};

/* Returns the first such character in the text. */
struct lookalike lookalike_find(const char *, size_t len);
/* Returns the first one that looks like a double quote. */
struct lookalike lookalike_find_quote(const char *, size_t len);
/* Returns the error for the character at the start of the text, or NULL. */
const char *lookalike_at(const char *, size_t len);
/* Returns ": " and the error for such a character in a name, or "". */
const char *lookalike_suffix(const char *name);
/* Returns true if the word starts with a plain or a typographic quote. */
bool lookalike_is_quoted(const char *word);

#endif
