/*
 * Reading of a snapshot's file for another server.  See raft_disk.h.
 *
 * The writer also closes the file, because closing the last descriptor of a
 * removed file releases its blocks.
 */
#include "catalogd/server/raft/raft_disk_int.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"

/* Freed readers accumulate while the disk is frozen. */
#define READERS_MAX	64

struct disk_reader {
	struct disk	*d;
	char		 name[DISK_NAME_MAX];
	int		 fd;
	uint8_t		*buf;		/* not NULL during a request */
	size_t		 len;
	struct log_snapshot_check check;
	disk_read_fn	*fn;		/* NULL once the reader is freed */
	void		*arg;
};

struct disk_reader *
disk_reader_new(struct disk *d, uint64_t index, uint64_t term)
{
	struct disk_reader	*r;

	if (d->nreaders == READERS_MAX)
		return NULL;
	d->nreaders++;
	r = xcalloc(1, sizeof(*r));
	r->d = d;
	r->fd = -1;
	disk_snapshot_name(r->name, sizeof(r->name), index, term);
	return r;
}

static int
read_piece(struct disk_reader *r)
{
	ssize_t	n;

	if (r->fd == -1)
		r->fd = openat(r->d->files.dirfd, r->name,
		    O_RDONLY | O_CLOEXEC);
	if (r->fd == -1 || (n = read(r->fd, r->buf, r->len)) == -1)
		return errno;
	r->len = (size_t)n;
	return n > 0 && log_snapshot_check(&r->check, r->buf, r->len) ? 0 :
	    EBADMSG;
}

static int
read_work(void *arg)
{
	struct disk_reader	*r = arg;
	struct log_files	*f = &r->d->files;
	int			 error = read_piece(r);

	if ((error == EBADMSG || error == EIO) &&
	    strcmp(r->name, f->snapshot) == 0)
		f->snapshot_damaged = true;
	return error;
}

static void
on_read(void *arg, int error)
{
	struct disk_reader	*r = arg;
	uint8_t			*buf = r->buf;

	r->buf = NULL;
	if (r->fn != NULL && !r->d->stopped)
		r->fn(buf, r->len, error, r->arg);
	free(buf);
}

void
disk_reader_next(struct disk_reader *r, size_t max, disk_read_fn *fn, void *arg)
{
	if (r->buf != NULL)
		return;
	r->buf = xmalloc(max);
	r->len = max;
	r->fn = fn;
	r->arg = arg;
	disk_run(r->d, read_work, on_read, r);
}

static int
close_work(void *arg)
{
	struct disk_reader	*r = arg;

	if (r->fd != -1)
		close(r->fd);
	return 0;
}

static void
on_closed(void *arg, int error)
{
	struct disk_reader	*r = arg;

	(void)error;
	r->d->nreaders--;
	free(r);
}

void
disk_reader_free(struct disk_reader *r)
{
	if (r == NULL)
		return;
	r->fn = NULL;
	disk_run(r->d, close_work, on_closed, r);
}
