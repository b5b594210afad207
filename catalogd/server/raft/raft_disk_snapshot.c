/*
 * Writing of Raft snapshots.  See raft_disk.h.
 *
 * A snapshot is written and synced under a temporary name, one chunk at a time
 * so that the log's syncs do not queue behind all of it.  The writer then
 * renames it.  This server's own state is written by a forked process, because
 * encoding a large state takes longer than the loop may pause.
 */
#include "catalogd/server/raft/raft_disk_int.h"

#include <bsd/string.h>
#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/fork_worker.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define CHUNK	(1u << 20)

/*
 * The name has the process ID in it, because the child of an earlier catalogd
 * can still be waiting for a frozen disk.
 */
static void
set_temp_name(struct snapshot_job *j, pid_t pid)
{
	(void)snprintf(j->temp, sizeof(j->temp), DISK_TEMP "tmp-%d", (int)pid);
}

static struct snapshot_job *
job_new(struct disk *d, const struct log_snapshot *s)
{
	struct snapshot_job	*j = xcalloc(1, sizeof(*j));

	j->d = d;
	j->index = s->index;
	j->term = s->term;
	j->fd = -1;
	wb_init(&j->head, 0);
	wb_init(&j->owned, 0);
	set_temp_name(j, getpid());
	return j;
}

static void
job_set_snapshot(struct snapshot_job *j, const struct log_snapshot *s)
{
	log_snapshot_head(&j->head, s);
	j->data = s->data;
	j->len = s->data_len;
}

void
disk_snapshot_free(struct snapshot_job *j)
{
	if (j == NULL)
		return;
	worker_forget(j->worker);
	wb_free(&j->head);
	wb_free(&j->owned);
	free(j);
}

/* ---- blocking work; each function returns 0 or an errno value ---- */

static int
remove_work(void *arg)
{
	struct snapshot_job	*j = arg;

	if (j->fd != -1)
		close(j->fd);
	j->fd = -1;
	if (j->temp[0] != '\0')
		(void)unlinkat(j->d->files.dirfd, j->temp, 0);
	return 0;
}

/* Writes and syncs the next chunk.  After the last one, it closes the file. */
static int
chunk_work(void *arg)
{
	struct snapshot_job	*j = arg;
	size_t			 n = j->len - j->done;

	if (j->fd == -1) {
		j->fd = openat(j->d->files.dirfd, j->temp,
		    O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
		if (j->fd == -1 ||
		    fd_write_all(j->fd, j->head.p, j->head.len) == -1)
			return errno;
	}
	if (n > CHUNK)
		n = CHUNK;
	if ((n > 0 && fd_write_all(j->fd, j->data + j->done, n) == -1) ||
	    fdatasync(j->fd) == -1)
		return errno;
	if ((j->done += n) == j->len) {
		close(j->fd);
		j->fd = -1;
	}
	return 0;
}

/* A snapshot counts even if the files that it replaces cannot be removed. */
static int
publish_work(void *arg)
{
	struct snapshot_job	*j = arg;
	struct log_files	*f = &j->d->files;
	int			 error;

	if ((error = log_files_publish(f, j)) == 0)
		j->prune_error = log_files_prune(f, j);
	j->fault = f->fault;
	return error;
}

/* ---- on the loop ---- */

static void
set_write_fault(struct snapshot_job *j)
{
	j->fault.verb = "write";
	(void)strlcpy(j->fault.name, j->temp, sizeof(j->fault.name));
}

static void
log_fault(const struct snapshot_job *j, int error)
{
	char	text[512];

	disk_describe(j->d, &j->fault, error, text, sizeof(text));
	log_warnx("snapshot: %s", text);
}

static void
on_removed(void *arg, int error)
{
	(void)error;
	disk_snapshot_free(arg);
}

void
disk_snapshot_discard(struct disk *d)
{
	disk_run(d, remove_work, on_removed, d->snap);
	d->snap = NULL;
}

static void
give_up(struct disk *d)
{
	bool	foreign = d->snap->foreign;

	disk_snapshot_discard(d);
	if (d->stopped)
		return;
	if (foreign)
		d->ops.staged(false, d->ops.arg);
	else
		d->ops.snapshotted(0, 0, d->ops.arg);
}

static void
on_published(void *arg, int error)
{
	struct snapshot_job	*j = arg;
	struct disk		*d = j->d;

	if (error != 0) {
		log_fault(j, error);
		give_up(d);
		return;
	}
	if (j->prune_error != 0)
		log_fault(j, j->prune_error);
	else if (j->index >= d->damage.index)
		d->damage = (struct disk_damage){ 0 };
	d->snap = NULL;
	if (!d->stopped)
		d->ops.snapshotted(j->index, j->size, d->ops.arg);
	disk_snapshot_free(j);
}

static void
on_written(void *arg, int error)
{
	struct snapshot_job	*j = arg;
	struct disk		*d = j->d;

	if (error != 0) {
		set_write_fault(j);
		log_fault(j, error);
	}
	if (error != 0 || d->stopped)
		give_up(d);
	else if (j->done < j->len)
		disk_run(d, chunk_work, on_written, j);
	else if (j->foreign)
		d->ops.staged(true, d->ops.arg);
	else
		disk_run(d, publish_work, on_published, j);
}

void
disk_snapshot_write(struct disk *d, const struct log_snapshot *s,
    struct wbuf *data)
{
	d->snap = job_new(d, s);
	job_set_snapshot(d->snap, s);
	d->snap->owned = *data;
	memset(data, 0, sizeof(*data));
	disk_run(d, chunk_work, on_written, d->snap);
}

void
disk_snapshot_stage(struct disk *d, const struct log_snapshot *s,
    const uint8_t *p, size_t len)
{
	d->snap = job_new(d, s);
	d->snap->foreign = true;
	d->snap->data = p;
	d->snap->len = len;
	disk_run(d, chunk_work, on_written, d->snap);
}

void
disk_snapshot_install(struct disk *d)
{
	disk_queue_install(d, d->snap);
	d->snap = NULL;
}

void
disk_rewind(struct disk *d, const struct log_entry *e, size_t n)
{
	if (d->snap == NULL)
		d->snap = job_new(d, &(struct log_snapshot){ 0 });
	d->snap->rewinds = true;
	d->snap->entry = e;
	d->snap->n = n;
	disk_snapshot_install(d);
}

/* ---- a forked process ---- */

/* Runs in the child, and returns 0 or an errno value. */
static int
write_state(struct snapshot_job *j, struct log_snapshot s, disk_dump_fn *dump,
    void *arg)
{
	pid_t	parent = getppid();
	int	error;

	set_temp_name(j, getpid());
	dump(&j->owned, arg);
	s.data = j->owned.p;
	s.data_len = j->owned.len;
	job_set_snapshot(j, &s);
	do
		error = getppid() == parent ? chunk_work(j) : EPIPE;
	while (error == 0 && j->done < j->len);
	if (error != 0)
		(void)remove_work(j);
	return error;
}

static void
on_worker_ended(int status, void *arg)
{
	struct snapshot_job	*j = arg;

	j->worker = NULL;
	if (WIFEXITED(status)) {
		on_written(j, WEXITSTATUS(status));
		return;
	}
	/* It may have been killed for its memory.  catalogd continues. */
	log_warnx("snapshot: the writer process ended with signal %d",
	    WTERMSIG(status));
	give_up(j->d);
}

int
disk_snapshot_fork(struct disk *d, const struct log_snapshot *s,
    disk_dump_fn *dump, void *arg)
{
	struct snapshot_job	*j = job_new(d, s);
	pid_t			 pid;

	if ((pid = fork_alone(&d->files.dirfd, 1)) == 0)
		_exit(write_state(j, *s, dump, arg));
	if (pid == -1) {
		disk_snapshot_free(j);
		return -1;
	}
	set_temp_name(j, pid);
	j->worker = worker_watch(d->ev, pid, on_worker_ended, j);
	d->snap = j;
	return 0;
}

/* ---- during start-up ---- */

int
disk_snapshot_sync(struct disk *d, const struct log_snapshot *s, char *err,
    size_t errlen)
{
	struct snapshot_job	*j;
	int			 error;

	if (disk_sync(d, err, errlen) == -1)
		return -1;
	j = job_new(d, s);
	job_set_snapshot(j, s);
	set_write_fault(j);
	while ((error = chunk_work(j)) == 0 && j->done < j->len)
		continue;
	if (error != 0 || (error = publish_work(j)) != 0) {
		disk_describe(d, &j->fault, error, err, errlen);
		(void)remove_work(j);
	}
	disk_snapshot_free(j);
	d->files.next = d->queued = s->index + 1;
	return error == 0 ? 0 : -1;
}
