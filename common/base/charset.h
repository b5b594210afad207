/*
 * Text that people's programs saved: UTF-8, UTF-16 with a byte order mark, or
 * an old code page.
 */
#ifndef COMMON_BASE_CHARSET_H
#define COMMON_BASE_CHARSET_H

#include <stddef.h>

/*
 * Takes the bytes of a file; the text in UTF-8, without a mark, NUL-ended.
 * *odd is the line of the first NUL or invalid byte, or 0.  Invalid bytes become
 * U+FFFD.
 */
char *text_take(char *raw, size_t *len, unsigned *odd);
/*
 * Does the same for a file.  Use it for every text file that a person may have
 * saved.  len and odd may be NULL.  Failures are those of file_read(), and
 * EILSEQ for a file that contains a NUL.
 */
char *text_read(const char *path, size_t max, size_t *len, unsigned *odd);
/* Returns the message for such a failure. */
const char *text_strerror(int error);
/* What to do about it. */
#define TEXT_ODD "the file is not valid UTF-8; save it as UTF-8"

#endif
