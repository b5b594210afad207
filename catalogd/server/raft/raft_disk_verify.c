/*
 * Verification that the Raft log's files are still where a start would look for
 * them.  Writes to an open file succeed even after it has been removed.
 *
 * Only proof counts.  Other errors are left to the write that follows, which
 * reports their real cause.
 */
#include "catalogd/server/raft/raft_disk_int.h"

#include <bsd/string.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdckdint.h>
#include <unistd.h>

#include "common/base/duration.h"

/* Two changes within this time can leave the same ctime. */
#define TICK_NS		(50 * NS_PER_MS)
#define COARSE_TICK_NS	(3 * NS_PER_S)	/* if a ctime is in whole seconds */

/*
 * Returns true if the name is missing, or is not the file that fd has open.  fd
 * is -1 if a complete copy would do as well.  A file of less than size bytes sets
 * *damaged, or counts as lost if that is NULL.
 */
static bool
is_lost(int dirfd, const char *name, uint64_t size, int fd, bool *damaged)
{
	struct stat	named, held;

	if (fstatat(dirfd, name, &named, 0) == -1)
		return errno == ENOENT || errno == ENOTDIR;
	if (fd != -1 && fstat(fd, &held) == 0 &&
	    (named.st_dev != held.st_dev || named.st_ino != held.st_ino))
		return true;
	if ((uint64_t)named.st_size >= size)
		return false;
	if (damaged != NULL)
		*damaged = true;
	return damaged == NULL;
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

/* Returns the directory's ctime if any later change will alter it, or zero. */
static struct timespec
settled_ctime(int dirfd)
{
	struct timespec	now;
	struct stat	st;
	int64_t		age_ns;

	if (clock_gettime(CLOCK_REALTIME, &now) == -1 ||
	    fstat(dirfd, &st) == -1 ||
	    ckd_mul(&age_ns, now.tv_sec - st.st_ctim.tv_sec, NS_PER_S) ||
	    ckd_add(&age_ns, age_ns, now.tv_nsec - st.st_ctim.tv_nsec) ||
	    age_ns < (st.st_ctim.tv_nsec != 0 ? TICK_NS : COARSE_TICK_NS))
		return (struct timespec){};
	return st.st_ctim;
}

static bool
verify_segment(struct log_files *f, size_t i)
{
	struct segment	*s = &f->seg[i];
	const int	 fd = i == f->nseg - 1 ? f->segfd : -1;
	char		 name[DISK_NAME_MAX];

	/* These are about to be removed, or to be written again. */
	if (s->size == 0 || (i == f->nseg - 1 && f->tail != NULL))
		return true;
	disk_segment_name(name, sizeof(name), s->first);
	if (is_lost(f->dirfd, name, s->size, fd,
	    f->repairs ? &s->damaged : NULL) ||
	    (!s->damaged && is_overwritten(fd, s)))
		return report_lost(f, name);
	return true;
}

/*
 * Verifies the segments before the last.  None can be removed or replaced
 * without a change of the directory.  One can be truncated, but that stops no
 * write if it can be repaired.
 */
static bool
verify_older_segments(struct log_files *f, bool thorough)
{
	const struct timespec	changed = settled_ctime(f->dirfd);

	if (!thorough && f->repairs && changed.tv_sec != 0 &&
	    changed.tv_sec == f->verified.tv_sec &&
	    changed.tv_nsec == f->verified.tv_nsec)
		return true;
	f->verified = (struct timespec){};
	for (size_t i = 0; i + 1 < f->nseg; i++)
		if (!verify_segment(f, i))
			return false;
	f->verified = changed;
	return true;
}

bool
log_files_verify(struct log_files *f, const char *dir, bool thorough)
{
	if (f->dirfd == -1)	/* The log is in memory. */
		return true;
	if (is_lost(AT_FDCWD, dir, 0, f->dirfd, NULL))
		return report_lost(f, "");
	if (f->has_meta && is_lost(f->dirfd, "meta", 1, -1,
	    f->repairs ? &f->meta_damaged : NULL))
		return report_lost(f, "meta");
	if (f->snapshot[0] != '\0' &&
	    is_lost(f->dirfd, f->snapshot, f->snapshot_size, -1,
	    f->repairs ? &f->snapshot_damaged : NULL))
		return report_lost(f, f->snapshot);
	if (f->nseg > 1 && !verify_older_segments(f, thorough))
		return false;
	return f->nseg == 0 || verify_segment(f, f->nseg - 1);
}

struct disk_damage
log_files_damage(const struct log_files *f)
{
	struct disk_damage	d = { 0 };

	if (f->snapshot_damaged)
		(void)strlcpy(d.name, f->snapshot, sizeof(d.name));
	for (size_t i = 0; i + 1 < f->nseg; i++) {
		if (!f->seg[i].damaged)
			continue;
		disk_segment_name(d.name, sizeof(d.name), f->seg[i].first);
		d.index = f->seg[i + 1].first - 1;
	}
	return d;
}
