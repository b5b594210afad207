/*
 * Text that people's programs saved: with a byte order mark, in UTF-16, or in
 * an old code page.
 */
#ifndef COMMON_BASE_CHARSET_H
#define COMMON_BASE_CHARSET_H

#include <stddef.h>

/*
 * Takes the bytes of a file; the text in UTF-8, without a mark, NUL-ended.
 * *odd is the line of the first bytes that are no character, which become
 * U+FFFD, or 0.
 */
char *text_take(char *raw, size_t *len, unsigned *odd);
/*
 * Does the same for a file.  Use it for every text file that a person may have
 * saved.  len and odd may be NULL.  Failures are those of file_read().
 */
char *text_read(const char *path, size_t max, size_t *len, unsigned *odd);
/* What to do about it. */
#define TEXT_ODD "the file is not valid UTF-8; save it as UTF-8"

#endif
