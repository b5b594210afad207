/*
 * A batch of changes to several files.  See file_batch.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/file_batch.h"
#include "common/base/util.h"

struct batched_file {
	char	*path;
	char	*text;		/* NULL: the file is removed */
	char	*temp;		/* holds text until it is renamed */
};

void
file_batch_add(struct file_batch *b, const char *path, const char *text)
{
	b->item = xreallocarray(b->item, b->n + 1, sizeof(*b->item));
	b->item[b->n++] = (struct batched_file){ .path = xstrdup(path),
	    .text = text == NULL ? NULL : xstrdup(text) };
	b->bytes += text == NULL ? 0 : strlen(text);
}

static int
write_temps(struct file_batch *b)
{
	struct batched_file	*f;

	for (f = b->item; f < b->item + b->n; f++) {
		if (f->text == NULL)
			continue;
		f->temp = file_write_temp(f->path, f->text, strlen(f->text),
		    0600);
		if (f->temp == NULL)
			return -1;
	}
	return 0;
}

static int
install(struct batched_file *f)
{
	if (f->text == NULL)
		return unlink(f->path) == 0 || errno == ENOENT ? 0 : -1;
	if (rename(f->temp, f->path) == -1)
		return -1;
	free(f->temp);
	f->temp = NULL;
	return 0;
}

static bool
same_dir(const char *a, const char *b)
{
	const char	*end_a = strrchr(a, '/'), *end_b = strrchr(b, '/');

	return end_a != NULL && end_b != NULL && end_a - a == end_b - b &&
	    memcmp(a, b, (size_t)(end_a - a)) == 0;
}

static bool
is_installed(const struct batched_file *f)
{
	size_t	 len;
	char	*text;
	bool	 same;

	if (f->text == NULL)
		return access(f->path, F_OK) == -1 && errno == ENOENT;
	if ((text = file_read(f->path, strlen(f->text), &len)) == NULL)
		return false;
	same = len == strlen(f->text) && memcmp(text, f->text, len) == 0;
	explicit_bzero(text, len);
	free(text);
	return same;
}

static bool
changes_a_file(const struct file_batch *b)
{
	for (size_t i = 0; i < b->n; i++)
		if (!is_installed(&b->item[i]))
			return true;
	return false;
}

static bool
has_unsynced(const struct file_batch *b)
{
	return b->error == 0 && b->synced < b->done;
}

/* Installs the next files that are in one directory.  False: there are none. */
static bool
install_run(struct file_batch *b)
{
	while (b->error == 0 && b->done < b->n && (b->done == b->synced ||
	    same_dir(b->item[b->synced].path, b->item[b->done].path))) {
		b->began = b->changes;
		if (b->changes && install(&b->item[b->done]) == -1)
			b->error = errno;
		b->done++;
	}
	return has_unsynced(b);
}

/*
 * Syncs the directory of the first batch's run, for the others too.  A batch
 * that changes nothing needs that as well, because an earlier one may have
 * ended before its sync.
 */
static void
sync_directory(struct file_batch *const *b, size_t n)
{
	const char	*path = b[0]->item[b[0]->synced].path;
	const int	 error = file_sync_dir_of(path) == -1 ? errno : 0;

	for (size_t i = 0; i < n; i++)
		if (i == 0 || (has_unsynced(b[i]) &&
		    same_dir(path, b[i]->item[b[i]->synced].path))) {
			b[i]->synced = b[i]->done;
			b[i]->error = error;
		}
}

static void
remove_temps(const struct file_batch *b)
{
	for (size_t i = 0; i < b->n; i++)
		if (b->item[i].temp != NULL)
			(void)unlink(b->item[i].temp);
}

void
file_batch_commit_all(struct file_batch *const *b, size_t n)
{
	bool	more = true;

	for (size_t i = 0; i < n; i++) {
		b[i]->done = b[i]->synced = 0;
		b[i]->changes = changes_a_file(b[i]);
		b[i]->error = b[i]->changes && write_temps(b[i]) == -1 ?
		    errno : 0;
	}
	while (more) {
		more = false;
		for (size_t i = 0; i < n; i++)
			more |= install_run(b[i]);
		for (size_t i = 0; i < n; i++)
			if (has_unsynced(b[i]))
				sync_directory(b + i, n - i);
	}
	for (size_t i = 0; i < n; i++)
		remove_temps(b[i]);
}

int
file_batch_commit(struct file_batch *b)
{
	file_batch_commit_all(&b, 1);
	return b->error;
}

void
file_batch_clear(struct file_batch *b)
{
	size_t	i;

	for (i = 0; i < b->n; i++) {
		if (b->item[i].text != NULL)
			explicit_bzero(b->item[i].text,
			    strlen(b->item[i].text));
		free(b->item[i].text);
		free(b->item[i].path);
		free(b->item[i].temp);
	}
	free(b->item);
	memset(b, 0, sizeof(*b));
}
