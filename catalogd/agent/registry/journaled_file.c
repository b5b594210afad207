/*
 * A file with a journal; see journaled_file.h.
 *
 * An entry is the length of a delta (u32), the delta, and its CRC-32 (u32).
 * Each CRC continues the previous one, and the first continues that of the file.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "catalogd/agent/registry/journaled_file.h"
#include "common/base/delta.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define SMALL_BYTES	8192	/* Such a file is always rewritten. */
#define ENTRIES_MAX	512	/* A start copies the text once for each. */
#define ENTRY_PART	4	/* An entry is below this part of the text. */
#define GROWTH_MAX	2	/* A journal can at most double the text. */
#define FILE_MODE	0600

struct contents {
	char	*text;		/* NULL: none */
	size_t	 len;
};

struct journaled_file {
	char		*path, *journal_path;
	struct writer	*writer;
	writer_done_fn	*done;
	void		*arg;
	struct contents	 next;		/* waits for the current write */
	bool		 busy;		/* The writer reads the members below. */
	struct contents	 last;		/* is stored, or is being stored */
	struct wbuf	 entry;		/* empty: the file is rewritten */
	size_t		 entries, journal_bytes;	/* with that entry */
	uint32_t	 crc;		/* of the last entry, or of the file */
	size_t		 len_max;	/* of a text in the journal */
	bool		 failed;
};

static void	write_next(struct journaled_file *);

static uint32_t
crc_after(uint32_t crc, const void *p, size_t len)
{
	return (uint32_t)crc32_z(crc, p, len);
}

/* ---- the writer's thread ---- */

static int
append_synced(const char *path, const void *p, size_t len)
{
	int	fd, error = 0;

	if ((fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)) == -1)
		return errno;
	if (fd_write_all(fd, p, len) == -1 || fsync(fd) == -1)
		error = errno;
	close(fd);
	return error;
}

static int
write_work(void *arg)
{
	const struct journaled_file	*f = arg;

	if (f->entries > 1)
		return append_synced(f->journal_path, f->entry.p, f->entry.len);
	if (f->entries == 1)
		return file_write_atomic(f->journal_path, f->entry.p,
		    f->entry.len, FILE_MODE) == -1 ? errno : 0;
	/* The old journal would apply if the file has the same text again. */
	if (file_write_atomic(f->path, f->last.text, f->last.len,
	    FILE_MODE) == -1 ||
	    (file_remove(f->journal_path) == -1 && errno != ENOENT))
		return errno;
	return 0;
}

/* ---- writing ---- */

/* Leaves the entry empty if the file must be rewritten instead. */
static void
make_entry(struct journaled_file *f)
{
	struct wbuf	delta;

	if (f->last.text == NULL || f->failed || f->next.len <= SMALL_BYTES ||
	    f->next.len > f->len_max || f->entries == ENTRIES_MAX ||
	    f->journal_bytes >= f->next.len)
		return;
	wb_init(&delta, f->next.len / ENTRY_PART);
	delta_make(f->last.text, f->last.len, f->next.text, f->next.len, &delta);
	if (!delta.err) {
		f->crc = crc_after(f->crc, delta.p, delta.len);
		wb_u32(&f->entry, (uint32_t)delta.len);
		wb_bytes(&f->entry, delta.p, delta.len);
		wb_u32(&f->entry, f->crc);
		f->entries++;
		f->journal_bytes += f->entry.len;
	}
	wb_free(&delta);
}

static void
on_written(void *arg, int error)
{
	struct journaled_file	*f = arg;

	f->busy = false;
	f->failed = error != 0;
	wb_free(&f->entry);
	wb_init(&f->entry, 0);
	f->done(f->arg, error);
	write_next(f);
}

/* Stores f->last, as the entry if there is one. */
static void
start_write(struct journaled_file *f)
{
	int	error;

	if (f->entry.len == 0) {
		f->entries = f->journal_bytes = 0;
		f->len_max = GROWTH_MAX * f->last.len;
		f->crc = crc_after(0, f->last.text, f->last.len);
	}
	f->busy = true;
	if ((error = writer_run(f->writer, write_work, on_written, f,
	    f->entry.len > 0 ? f->entry.len : f->last.len)) != 0)
		on_written(f, error);
}

static void
write_next(struct journaled_file *f)
{
	bool	changed;

	if (f->busy || f->next.text == NULL)
		return;
	changed = f->last.text == NULL || f->last.len != f->next.len ||
	    memcmp(f->last.text, f->next.text, f->next.len) != 0;
	if (changed)
		make_entry(f);
	free(f->last.text);
	f->last = f->next;
	f->next.text = NULL;
	if (changed || f->failed)
		start_write(f);
}

void
journaled_file_save(struct journaled_file *f, char *text, size_t len)
{
	free(f->next.text);
	f->next.text = text;
	f->next.len = len;
	write_next(f);
}

struct journaled_file *
journaled_file_new(const char *path, struct writer *writer,
    writer_done_fn *done, void *arg)
{
	struct journaled_file	*f = xcalloc(1, sizeof(*f));

	f->path = xstrdup(path);
	xasprintf(&f->journal_path, "%s" JOURNAL_SUFFIX, path);
	f->writer = writer;
	f->done = done;
	f->arg = arg;
	wb_init(&f->entry, 0);
	return f;
}

void
journaled_file_free(struct journaled_file *f)
{
	if (f == NULL)
		return;
	(void)writer_wait(f->writer, 0);
	if (f->entries > 0 || f->failed) {
		start_write(f);
		(void)writer_wait(f->writer, 0);
	}
	wb_free(&f->entry);
	free(f->last.text);
	free(f->journal_path);
	free(f->path);
	free(f);
}

/* ---- reading ---- */

size_t
journaled_file_replay(char **text, size_t *len, const void *journal,
    size_t journal_len)
{
	const uint8_t	*delta;
	struct rbuf	 r;
	struct wbuf	 w;
	uint32_t	 crc = crc_after(0, *text, *len);
	size_t		 n, used = 0, len_max = GROWTH_MAX * *len;

	rb_init(&r, journal, journal_len);
	for (int i = 0; i < ENTRIES_MAX && r.n > 0; i++) {
		n = rb_u32(&r);
		if ((delta = rb_bytes(&r, n)) == NULL || n == 0)
			break;
		crc = crc_after(crc, delta, n);
		if (rb_u32(&r) != crc || !rb_ok(&r))
			break;
		wb_init(&w, len_max + 1);
		if (delta_apply(*text, *len, delta, n, &w) == -1) {
			wb_free(&w);
			break;
		}
		free(*text);
		*len = w.len;
		*text = wb_detach_str(&w);
		used = journal_len - r.n;
	}
	return used;
}

char *
journaled_file_read(const char *path, size_t *len)
{
	char	*text, *journal, *journal_path;
	size_t	 n, used;

	if ((text = file_read(path, SSIZE_MAX, len)) == NULL)
		return NULL;
	xasprintf(&journal_path, "%s" JOURNAL_SUFFIX, path);
	if ((journal = file_read(journal_path, SSIZE_MAX, &n)) == NULL) {
		if (errno != ENOENT)
			log_warn("cannot read %s", journal_path);
	} else if ((used = journaled_file_replay(&text, len, journal, n)) < n)
		log_warnx("%s: ignoring the last %zu bytes, which are "
		    "incomplete, damaged or outdated", journal_path, n - used);
	free(journal);
	free(journal_path);
	return text;
}
