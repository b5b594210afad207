/*
 * Blocking operations on the Raft log's files.  They run on the writer's
 * thread, or during start-up.  See raft_disk_int.h.
 *
 * When a sync fails, Linux marks the pages clean and keeps them in the cache.
 * They can still be read, and no later sync writes them.  Only bytes that were
 * written after the failure can therefore be trusted.
 */
#include "catalogd/server/raft/raft_disk_int.h"

#include <bsd/string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/snapshot/raft_dir.h"

#define SEGMENT_FULL	(4u << 20)
/*
 * A segment preallocates as much space as it already has.  It starts with
 * little, so that a full disk is noticed early.
 */
#define AHEAD_MIN	16384
#define AHEAD_MAX	(1u << 18)
#define ZEROS		65536	/* bytes of zeros in one write */
/* This file is given up when a full disk has no room for the metadata. */
#define RESERVE		"reserve"
#define RESERVE_BYTES	65536
#define FIRST_SEGMENT	DISK_TEMP "first-segment"	/* see begin_log() */

/* Records the operation that set errno, and returns errno. */
static int
fault(struct log_files *f, const char *verb, const char *name)
{
	int	error = errno;

	f->fault.verb = verb;
	(void)strlcpy(f->fault.name, name, sizeof(f->fault.name));
	return error;
}

static int
segment_fault(struct log_files *f, const char *verb, uint64_t first)
{
	char	name[DISK_NAME_MAX];
	int	error = errno;

	disk_segment_name(name, sizeof(name), first);
	errno = error;
	return fault(f, verb, name);
}

static int
sync_directory(struct log_files *f)
{
	return fsync(f->dirfd) == -1 ? fault(f, "sync", "") : 0;
}

/* Returns 0, or -1 with errno set. */
static int
write_at(int fd, const uint8_t *p, size_t len, size_t offset)
{
	ssize_t	n;
	size_t	done;

	for (done = 0; done < len; done += (size_t)n) {
		n = pwrite(fd, p + done, len - done, (off_t)(offset + done));
		if (n == 0)
			errno = EIO;
		if (n <= 0)
			return -1;
	}
	return 0;
}

static int
write_zeros(int fd, size_t len, size_t offset)
{
	/* This is not const, because it would then take room in the program. */
	static uint8_t	zeros[ZEROS];
	size_t		done, n;

	for (done = 0; done < len; done += n) {
		n = len - done < sizeof(zeros) ? len - done : sizeof(zeros);
		if (write_at(fd, zeros, n, offset + done) == -1)
			return -1;
	}
	return 0;
}

/* ---- segments ---- */

static struct segment *
last_segment(struct log_files *f)
{
	return &f->seg[f->nseg - 1];
}

void
log_files_close_segment(struct log_files *f)
{
	if (f->segfd == -1)
		return;
	/* If this fails, zeros remain, which the format allows. */
	if (f->ahead > last_segment(f)->size)
		(void)!ftruncate(f->segfd, (off_t)last_segment(f)->size);
	close(f->segfd);
	f->segfd = -1;
	f->ahead = 0;
}

static int
segment_open(struct log_files *f)
{
	char	name[DISK_NAME_MAX];

	if (f->segfd != -1)
		return 0;
	disk_segment_name(name, sizeof(name), last_segment(f)->first);
	f->segfd = openat(f->dirfd, name, O_RDWR | O_CLOEXEC);
	return f->segfd == -1 ? fault(f, "open", name) : 0;
}

/* The caller syncs the directory. */
static int
segment_remove(struct log_files *f, size_t i)
{
	char	name[DISK_NAME_MAX];

	if (i == f->nseg - 1)
		log_files_close_segment(f);
	disk_segment_name(name, sizeof(name), f->seg[i].first);
	if (unlinkat(f->dirfd, name, 0) == -1 && errno != ENOENT)
		return fault(f, "remove", name);
	f->nseg--;
	memmove(f->seg + i, f->seg + i + 1, (f->nseg - i) * sizeof(*f->seg));
	return 0;
}

/*
 * Removes the segments that start after this index.  Each removal is synced, so
 * that a crash neither leaves a gap nor brings replaced entries back.
 */
static int
remove_segments_after(struct log_files *f, uint64_t index)
{
	int	error;

	while (f->nseg > 0 && last_segment(f)->first > index)
		if ((error = segment_remove(f, f->nseg - 1)) != 0 ||
		    (error = sync_directory(f)) != 0)
			return error;
	return 0;
}

/* discod compares the time of this file with that of a peers.json. */
static void
mark_beginning(const struct log_files *f)
{
	int	fd = openat(f->dirfd, REPLICA_DIR_BEGAN,
		    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd != -1)
		close(fd);
}

/*
 * The new segment is listed as soon as its file exists, with a size of 0 until
 * its header is durable.  repair() removes one that is left like that.
 */
static int
segment_create(struct log_files *f, uint64_t first, const char *name)
{
	uint8_t		head[LOG_SEGMENT_HEAD];
	struct wbuf	w;

	log_files_close_segment(f);
	f->segfd = openat(f->dirfd, name,
	    O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (f->segfd == -1)
		return fault(f, "create", name);
	mark_beginning(f);
	f->seg = xreallocarray(f->seg, f->nseg + 1, sizeof(*f->seg));
	f->seg[f->nseg++] = (struct segment){ .first = first };
	wb_init_in(&w, head, sizeof(head));
	log_segment_head(&w, first);
	if (write_at(f->segfd, w.p, w.len, 0) == -1 || fsync(f->segfd) == -1 ||
	    fsync(f->dirfd) == -1)
		return fault(f, "write", name);
	last_segment(f)->size = LOG_SEGMENT_HEAD;
	return 0;
}

static int
segment_new(struct log_files *f, uint64_t first)
{
	char	name[DISK_NAME_MAX];

	disk_segment_name(name, sizeof(name), first);
	return segment_create(f, first, name);
}

/* Opens the segment for a frame that starts at this index. */
static int
segment_for(struct log_files *f, uint64_t first)
{
	int	error;

	if ((error = remove_segments_after(f, first)) != 0)
		return error;
	/* A snapshot that is ahead of the log leaves a gap before the frame. */
	if (f->nseg == 0 || (first > last_segment(f)->first &&
	    (last_segment(f)->size >= SEGMENT_FULL || first > f->next)))
		return segment_new(f, first);
	return segment_open(f);
}

/*
 * Preallocates room for a frame and more, so that later syncs write no file
 * metadata.  For small frames it writes zeros, because the first write to a
 * block from fallocate() changes metadata again.  A failure is not an error
 * here: the frame itself may still fit.
 */
static void
segment_ahead(struct log_files *f, size_t frame)
{
	size_t	size = last_segment(f)->size, n = size;

	if (size + frame <= f->ahead)
		return;
	if (n > AHEAD_MAX)
		n = AHEAD_MAX;
	if (n < AHEAD_MIN)
		n = AHEAD_MIN;
	n += frame;
	if (frame <= ZEROS) {
		f->ahead = write_zeros(f->segfd, n, size) == 0 ? size + n : 0;
		if (f->ahead == 0)
			(void)!ftruncate(f->segfd, (off_t)size);
	} else if (!f->no_ahead) {
		if (fallocate(f->segfd, 0, (off_t)size, (off_t)n) == 0)
			f->ahead = size + n;
		else
			f->no_ahead = errno == EOPNOTSUPP;
	}
}

static int
segment_append(struct log_files *f, const struct frame_job *j)
{
	struct segment	*s = last_segment(f);

	segment_ahead(f, j->w.len);
	if (write_at(f->segfd, j->w.p, j->w.len, s->size) == -1 ||
	    fdatasync(f->segfd) == -1)
		return segment_fault(f, "write", s->first);
	s->size += j->w.len;
	f->next = j->first + j->count;
	return 0;
}

/*
 * Writes a log's first frame.  Its segment gets its name only afterwards,
 * because replica_dir_has_log() takes that name as proof of an entry.
 */
static int
begin_log(struct log_files *f, const struct frame_job *j)
{
	char	name[DISK_NAME_MAX];
	int	error;

	disk_segment_name(name, sizeof(name), j->first);
	(void)unlinkat(f->dirfd, FIRST_SEGMENT, 0);
	if ((error = segment_create(f, j->first, FIRST_SEGMENT)) == 0 &&
	    (error = segment_append(f, j)) == 0)
		error = renameat(f->dirfd, FIRST_SEGMENT, f->dirfd, name) == 0 ?
		    sync_directory(f) : fault(f, "rename", FIRST_SEGMENT);
	/* repair() removes it, so that the next attempt begins here again. */
	if (error != 0 && f->nseg > 0)
		last_segment(f)->size = 0;
	return error;
}

static int
write_frame(struct log_files *f, const struct frame_job *j)
{
	int	error;

	if (f->nseg == 0)
		return begin_log(f, j);
	if ((error = segment_for(f, j->first)) != 0)
		return error;
	return segment_append(f, j);
}

/* Cuts the last segment after its last record, and rewrites the tail. */
static int
repair_segment(struct log_files *f)
{
	struct segment	*s = last_segment(f);
	int		 error;

	if ((error = segment_open(f)) != 0)
		return error;
	f->ahead = 0;
	if (ftruncate(f->segfd, (off_t)s->size) == -1 ||
	    write_at(f->segfd, f->tail, f->tail_len,
	    s->size - f->tail_len) == -1 || fsync(f->segfd) == -1)
		return segment_fault(f, "write", s->first);
	return 0;
}

/* Makes the files on disk equal to what this struct says about them. */
static int
repair(struct log_files *f)
{
	int	error = 0;

	if (f->nseg > 0 && last_segment(f)->size == 0)
		error = segment_remove(f, f->nseg - 1);
	if (error == 0 && f->nseg > 0)
		error = repair_segment(f);
	if (error != 0 || (error = sync_directory(f)) != 0)
		return error;
	free(f->tail);
	f->tail = NULL;
	f->tail_len = 0;
	f->suspect = false;
	return 0;
}

/* Ends a damaged last segment, so that a snapshot can replace it. */
static int
leave_damaged_segment(struct log_files *f)
{
	int	error;

	if (f->nseg == 0 || !last_segment(f)->damaged)
		return 0;
	/* A segment without records has the name that the new one needs. */
	if ((error = remove_segments_after(f, f->next - 1)) != 0)
		return error;
	return segment_new(f, f->next);
}

/* ---- metadata ---- */

/* On a full disk this keeps as much space as it can get. */
static void
reserve_make(struct log_files *f)
{
	struct stat	st;
	int		fd;

	f->reserve_due = false;
	fd = openat(f->dirfd, RESERVE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd == -1)
		return;
	if (fstat(fd, &st) == 0 && st.st_size < RESERVE_BYTES) {
		(void)write_zeros(fd, RESERVE_BYTES, 0);
		/* This is optional, because the file holds no data. */
		(void)fdatasync(fd);
	}
	close(fd);
}

/*
 * A disk that is full still takes writes to the blocks that a file has, so the
 * free space is checked too.  A file system without a size reports no blocks.
 */
int
log_files_probe(const struct log_files *f, bool with_write)
{
	struct statvfs	fs;
	int		fd, error = 0;

	if (fstatvfs(f->dirfd, &fs) == 0 && fs.f_blocks > 0 &&
	    (uint64_t)fs.f_bavail * fs.f_frsize < AHEAD_MAX)
		return ENOSPC;
	if (!with_write)
		return 0;
	fd = openat(f->dirfd, RESERVE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd == -1)
		return errno;
	if (write_zeros(fd, 1, 0) == -1 || fdatasync(fd) == -1)
		error = errno;
	close(fd);
	return error;
}

static int
write_meta(struct log_files *f, const uint8_t *p, size_t len)
{
	int	error;

	if (file_write_atomic(f->meta_path, p, len, 0600) == 0)
		return 0;
	error = fault(f, "write", "meta");
	if ((error != ENOSPC && error != EDQUOT) ||
	    unlinkat(f->dirfd, RESERVE, 0) == -1)
		return error;
	f->reserve_due = true;
	/*
	 * Some file systems release the blocks only with the next commit.  This
	 * sync is optional for durability.
	 */
	(void)fsync(f->dirfd);
	return file_write_atomic(f->meta_path, p, len, 0600) == 0 ? 0 : errno;
}

/* ---- snapshots ---- */

int
log_files_publish(struct log_files *f, struct snapshot_job *j)
{
	char		name[DISK_NAME_MAX];
	struct stat	st;

	disk_snapshot_name(name, sizeof(name), j->index, j->term);
	if (j->temp[0] != '\0') {
		if (fstatat(f->dirfd, j->temp, &st, 0) == -1 ||
		    renameat(f->dirfd, j->temp, f->dirfd, name) == -1)
			return fault(f, "rename", j->temp);
		j->size = (uint64_t)st.st_size;
		j->temp[0] = '\0';
		(void)strlcpy(f->snapshot, name, sizeof(f->snapshot));
		f->snapshot_size = j->size;
		f->snapshot_damaged = false;
	}
	return sync_directory(f);
}

static int
remove_other_snapshots(struct log_files *f, const struct snapshot_job *j)
{
	char		 keep[DISK_NAME_MAX];
	struct dirent	*de;
	DIR		*dir;
	int		 fd, error;

	disk_snapshot_name(keep, sizeof(keep), j->index, j->term);
	fd = openat(f->dirfd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd == -1)
		return fault(f, "read", "");
	if ((dir = fdopendir(fd)) == NULL) {
		error = fault(f, "read", "");
		close(fd);
		return error;
	}
	while ((de = readdir(dir)) != NULL)
		if (strncmp(de->d_name, "snap-", 5) == 0 &&
		    strcmp(de->d_name, keep) != 0 &&
		    strcmp(de->d_name, j->old) != 0)
			(void)unlinkat(f->dirfd, de->d_name, 0);
	closedir(dir);
	return 0;
}

int
log_files_prune(struct log_files *f, const struct snapshot_job *j)
{
	int	error;

	/* A segment of size 0 does not count, because repair() removes it. */
	while (f->nseg > 1 && f->seg[1].first <= j->index + 1 &&
	    f->seg[1].size > 0)
		if ((error = segment_remove(f, 0)) != 0)
			return error;
	if ((error = remove_other_snapshots(f, j)) != 0)
		return error;
	return sync_directory(f);
}

/*
 * Makes a snapshot from another server the newest one, and starts an empty log
 * after it.  It can be repeated after a failure at any point.
 */
static int
install(struct log_files *f, struct snapshot_job *j)
{
	uint64_t	first = j->index + 1;
	int		error;

	if ((error = log_files_publish(f, j)) != 0)
		return error;
	if (f->nseg == 0 || last_segment(f)->first != first ||
	    last_segment(f)->size != LOG_SEGMENT_HEAD)
		if ((error = remove_segments_after(f, j->index)) != 0 ||
		    (error = segment_new(f, first)) != 0)
			return error;
	f->next = first;
	return log_files_prune(f, j);
}

static int
write_entries(struct log_files *f, const struct log_entry *e, size_t n)
{
	struct frame_job	j = { 0 };
	int			error = 0;

	for (size_t i = 0; i < n && error == 0; i += j.count) {
		j.first = e[i].index;
		j.count = 0;
		wb_reset(&j.w);
		log_frame_begin(&j.w, j.first);
		while (i + j.count < n && j.w.len < LOG_FRAME_FULL)
			log_frame_add(&j.w, &e[i + j.count++]);
		log_frame_end(&j.w, j.count);
		error = write_frame(f, &j);
	}
	wb_free(&j.w);
	return error;
}

/* A start ignores these files for as long as the old snapshot covers them. */
static int
write_hidden_log(struct log_files *f, struct snapshot_job *j)
{
	int	error;

	if ((error = remove_segments_after(f, 0)) != 0 ||
	    (error = remove_other_snapshots(f, j)) != 0 ||
	    (j->index != 0 && (error = log_files_publish(f, j)) != 0) ||
	    (error = segment_new(f, j->index + 1)) != 0)
		return error;
	f->next = j->index + 1;
	return write_entries(f, j->entry, j->n);
}

/* See disk_rewind().  This too can be repeated after a failure at any point. */
static int
rewind_log(struct log_files *f, struct snapshot_job *j)
{
	int	error;

	if (j->old[0] == '\0')
		(void)strlcpy(j->old, f->snapshot, sizeof(j->old));
	if (!j->rewound && (error = write_hidden_log(f, j)) != 0)
		return error;
	j->rewound = true;
	if (unlinkat(f->dirfd, j->old, 0) == -1 && errno != ENOENT)
		return fault(f, "remove", j->old);
	if (j->index == 0)
		f->snapshot[0] = '\0';
	return sync_directory(f);
}

int
log_files_step(struct log_files *f, struct log_step *s)
{
	int	error = 0;

	if (f->suspect)
		error = repair(f);
	if (error == 0 && s->meta.len > 0) {
		error = write_meta(f, s->meta.p, s->meta.len);
		s->meta_stored = error == 0;
		f->has_meta |= s->meta_stored;
		f->meta_damaged &= !s->meta_stored;
	}
	if (error == 0)
		error = leave_damaged_segment(f);
	if (error == 0 && s->install != NULL)
		error = s->install->rewinds ? rewind_log(f, s->install) :
		    install(f, s->install);
	if (error == 0 && s->frame != NULL)
		error = write_frame(f, s->frame);
	if (error != 0)
		f->suspect = f->reserve_due = true;
	else if (f->reserve_due)
		reserve_make(f);
	return error;
}
