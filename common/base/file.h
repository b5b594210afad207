/*
 * File helpers: reading a whole file, and changes that survive a crash.
 *
 * These functions block, so a daemon calls them through a writer thread.
 * Unless noted, they return 0, or -1 with errno set.
 */
#ifndef COMMON_BASE_FILE_H
#define COMMON_BASE_FILE_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Return the contents, followed by a NUL, in a buffer that the caller frees.
 * If len is not NULL, *len is the size without the NUL.  On failure they
 * return NULL with errno set, to EFBIG if there are more than max bytes.
 * fd_read() starts at the current offset and does not close the descriptor.
 */
char *file_read(const char *path, size_t max, size_t *len);
char *fd_read(int fd, size_t max, size_t *len);

/* Writes all len bytes, continuing after short writes and signals. */
int fd_write_all(int fd, const void *, size_t len);

/*
 * Replaces a file so that a crash leaves either the old or the new contents:
 * writes and syncs a temporary file beside it, renames that, and syncs the
 * directory.  The umask does not apply to mode.
 */
int file_write_atomic(const char *path, const void *, size_t, unsigned mode);

/*
 * The first step of that: returns the name of the synced temporary file, which
 * the caller frees, or NULL with errno set.
 */
char *file_write_temp(const char *path, const void *, size_t, unsigned mode);
/* The last step of that: syncs the directory that contains path. */
int file_sync_dir_of(const char *path);

/* Returns the result of dirname(3), which the caller frees. */
char *file_dir_of(const char *path);

/*
 * Replaces a file through PATH.new without syncing.  Readers see the old or the
 * new contents, but a power cut can leave the file empty or damaged.
 */
int file_write_unsynced(const char *path, const void *, size_t, unsigned mode);

/* Appends to an existing file without syncing.  A failure can leave a part. */
int file_append(const char *path, const void *, size_t);

/* Removes a file and syncs its directory. */
int file_remove(const char *path);

/* Creates a directory and syncs its parent.  An existing path is no error. */
int dir_make(const char *path, unsigned mode);

/*
 * Closes the descriptors from first to last with close_range(2), which musl does
 * not wrap.  With on_exec, it only sets their close-on-exec flags.
 */
int fd_close_range(unsigned first, unsigned last, bool on_exec);

/* Sets O_NONBLOCK. */
int fd_nonblock(int fd);

#endif
