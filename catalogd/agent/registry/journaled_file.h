/*
 * A file whose small changes go to a journal, so that they do not rewrite it.
 *
 * The journal is the file PATH.journal.  Each of its entries is a delta against
 * the previous contents, and is synced.  The file itself is rewritten while it
 * is small, when the journal has grown as large, at the first save, and at a
 * clean stop.  A version that knows no journal thus finds all in the file.  A
 * journal belongs to one text of the file, and is ignored with any other.
 */
#ifndef CATALOGD_AGENT_JOURNALED_FILE_H
#define CATALOGD_AGENT_JOURNALED_FILE_H

#include <stddef.h>

#include "common/net/writer.h"

#define JOURNAL_SUFFIX	".journal"

struct journaled_file;

/* Calls done(arg, error) after each write. */
struct journaled_file *journaled_file_new(const char *path, struct writer *,
    writer_done_fn *done, void *arg);
/* Moves the journal into the file, and waits for that.  NULL is allowed. */
void journaled_file_free(struct journaled_file *);

/*
 * Takes the new contents, and stores them in the background unless they are
 * stored already.  After a failed write, the next call rewrites the file.
 */
void journaled_file_save(struct journaled_file *, char *text, size_t len);

/* Like file_read(), but without a limit, and with the journal applied. */
char *journaled_file_read(const char *path, size_t *len);
/*
 * Applies the journal to the allocated text, up to its first entry that is not
 * valid.  Returns the number of the journal's bytes that it has used.
 */
size_t journaled_file_replay(char **text, size_t *len, const void *journal,
    size_t journal_len);

#endif
