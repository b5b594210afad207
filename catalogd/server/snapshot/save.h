/*
 * Writing of backup archives.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_SAVE_H
#define CATALOGD_SERVER_SNAPSHOT_SAVE_H

#include <sys/types.h>

#include <stddef.h>

struct archive_meta;
struct server;
struct wbuf;

/*
 * Forks a process that writes an archive of the current state to fd, and exits
 * with 0 on success.  Returns the process ID, or -1 with errno set.
 */
pid_t server_backup(struct server *, int fd);
/*
 * Writes an archive of the current state.  It blocks.  Returns 0, or -1 with
 * errno set.
 */
int backup_write_current(struct server *, int fd);
/*
 * Writes an archive and frees state.  It blocks.  Returns 0, or -1 and errno.
 */
int backup_write(int fd, struct archive_meta *, struct wbuf *state);
/*
 * Syncs the file and loads it into a scratch store, as a restore would.  It
 * blocks.  Returns 0, or -1 with a message in err.
 */
int backup_verify(int fd, char *err, size_t errlen);

#endif
