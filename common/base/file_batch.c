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

/*
 * One sync covers a run of changes in the same directory.  A batch that changes
 * nothing needs it too, because an earlier one may have ended before its sync.
 */
static int
install_all(struct file_batch *b, bool changes)
{
	struct batched_file	*f, *end = b->item + b->n;

	b->began = changes;
	for (f = b->item; f < end; f++) {
		if (changes && install(f) == -1)
			return -1;
		if ((f + 1 == end || !same_dir(f->path, f[1].path)) &&
		    file_sync_dir_of(f->path) == -1)
			return -1;
	}
	return 0;
}

int
file_batch_commit(struct file_batch *b)
{
	const bool	changes = changes_a_file(b);
	size_t		i;
	int		error;

	if ((!changes || write_temps(b) == 0) && install_all(b, changes) == 0)
		return 0;
	error = errno;
	for (i = 0; i < b->n; i++)
		if (b->item[i].temp != NULL)
			(void)unlink(b->item[i].temp);
	return error;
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
