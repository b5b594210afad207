/*
 * Verification that the Raft log's files are still where a start would look for
 * them.  Writes to an open file succeed even after it has been removed.
 *
 * Only proof counts.  Other errors are left to the write that follows, which
 * reports their real cause.
 */
#include "catalogd/raft/raft_disk_int.h"

#include <bsd/string.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/*
 * Returns true if the name is missing, has less than size bytes, or is not the
 * file that fd has open.  fd is -1 if a complete copy would do as well.
 */
static bool
is_lost(int dirfd, const char *name, uint64_t size, int fd)
{
	struct stat	named, held;

	if (fstatat(dirfd, name, &named, 0) == -1)
		return errno == ENOENT || errno == ENOTDIR;
	if ((uint64_t)named.st_size < size)
		return true;
	return fd != -1 && fstat(fd, &held) == 0 &&
	    (named.st_dev != held.st_dev || named.st_ino != held.st_ino);
}

/*
 * An older copy that was written into the open segment has preallocated zeros
 * in place of the last record.  No record ends with a zero.
 */
static bool
is_overwritten(int fd, const struct segment *s)
{
	uint8_t	last;

	return fd != -1 && s->size > LOG_SEGMENT_HEAD &&
	    pread(fd, &last, 1, (off_t)s->size - 1) == 1 && last == 0;
}

static bool
report_lost(struct log_files *f, const char *name)
{
	f->fault.verb = "find";
	(void)strlcpy(f->fault.name, name, sizeof(f->fault.name));
	return false;
}

bool
log_files_verify(struct log_files *f, const char *dir)
{
	char	name[DISK_NAME_MAX];

	if (is_lost(AT_FDCWD, dir, 0, f->dirfd))
		return report_lost(f, "");
	if (f->has_meta && is_lost(f->dirfd, "meta", 1, -1))
		return report_lost(f, "meta");
	if (f->snapshot[0] != '\0' &&
	    is_lost(f->dirfd, f->snapshot, f->snapshot_size, -1))
		return report_lost(f, f->snapshot);
	for (size_t i = 0; i < f->nseg; i++) {
		const struct segment	*s = &f->seg[i];
		int			 fd = i == f->nseg - 1 ? f->segfd : -1;

		/* These are about to be removed, or to be written again. */
		if (s->size == 0 || (i == f->nseg - 1 && f->tail != NULL))
			continue;
		disk_segment_name(name, sizeof(name), s->first);
		if (is_lost(f->dirfd, name, s->size, fd) ||
		    is_overwritten(fd, s))
			return report_lost(f, name);
	}
	return true;
}
