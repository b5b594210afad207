/*
 * Periodic backups.  A forked process does all the file I/O for one backup: it
 * writes the archive under a temporary name, loads it into a scratch store,
 * renames it, and removes the oldest ones.  It then writes one line to a pipe,
 * which the loop logs.  The next backup starts one interval later.
 *
 * After a start, the interval counts from the newest file.  A server with a new
 * Raft log may have lost its data, and must not hurry to replace the backups of
 * that data.  It writes the empty file NEW_LOG, which counts as the newest one.
 */
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "catalogd/server/raft/fork_worker.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/periodic.h"
#include "catalogd/server/snapshot/save.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"

#define SUFFIX		".snap"
#define TEMP		"unverified"
#define NEW_LOG		".new-log"
#define MODE		0600		/* an archive holds secrets */
#define DIR_MODE	0700
#define REPORT_MAX	1024		/* less than a pipe holds */
#define GRACE_S		60		/* for writing and verifying */
#define RETRY_MS	10000		/* of snap_files_save_once() */
#define SINGLE_MS	600000		/* snap_files_save_first() retries then */
#define SOON_MS		5000		/* the shortest wait for a backup */
#define SETTLE_MS	20000		/* see first_delay_ms() */
#define LEADER_WAIT_MS	60000		/* until a missing leader is reported */

struct snap_files {
	struct ev		*ev;
	struct server		*server;
	char			*dir, *shown;
	uint64_t		 interval_ms, retain;
	bool			 single;	/* a success ends the schedule */
	struct ev_timer		*timer;		/* for the next backup */
	struct worker		*worker;	/* NULL between backups */
	int			 report_fd;	/* the worker's pipe */
	int64_t			 saved_s;	/* the newest backup, or 0 */
	int64_t			 enabled_s;	/* when the interval was set */
	/* This is NULL for periodic backups. */
	void			(*done)(struct server *);
	int64_t			 new_log_s;	/* the time of NEW_LOG, or 0 */
	uint64_t		 waited_ms;	/* for a leader, unreported */
};

/* The state of the forked process. */
struct backup {
	const struct snap_files	*files;
	int			 dirfd;
	char			 name[64];	/* once it is published */
	char			 report[REPORT_MAX];
};

static int
is_ours(const struct dirent *e)
{
	size_t	n = strlen(e->d_name), s = strlen(SUFFIX);

	return n > s && strcmp(e->d_name + n - s, SUFFIX) == 0 &&
	    e->d_name[0] >= '0' && e->d_name[0] <= '9';
}

/*
 * Returns the time of the newest backup that is not after limit_s, or 0.  If
 * asked, it copies the name.
 */
static int64_t
newest_time(const char *dir, int64_t limit_s, char **name)
{
	const struct dirent	*e;
	struct stat		 st;
	DIR			*d;
	int64_t			 newest = 0;
	int			 fd;

	if ((d = opendir(dir)) == NULL)
		return 0;
	while ((e = readdir(d)) != NULL && (fd = dirfd(d)) != -1)
		if (is_ours(e) && fstatat(fd, e->d_name, &st, 0) == 0 &&
		    st.st_mtime > newest && st.st_mtime <= limit_s) {
			newest = st.st_mtime;
			if (name != NULL)
				str_set(name, e->d_name);
		}
	closedir(d);
	return newest;
}

/* Returns when a new log last began beside older backups, or 0. */
static int64_t
note_new_log(const struct snap_files *f, bool new_log, int64_t now_s)
{
	struct stat	 st;
	char		*path;
	int64_t		 began_s = 0;
	int		 fd;

	xasprintf(&path, "%s/" NEW_LOG, f->dir);
	if (new_log && newest_time(f->dir, INT64_MAX, NULL) != 0) {
		began_s = now_s;
		fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW |
		    O_CLOEXEC, MODE);
		if (fd == -1)
			log_warn("snapshot: cannot write to %s", f->shown);
		else
			close(fd);
	} else if (stat(path, &st) == 0 && st.st_mtime <= now_s + GRACE_S)
		began_s = st.st_mtime;
	free(path);
	return began_s;
}

void
snap_files_resume(struct snap_files *f, bool new_log)
{
	const int64_t now_s = ev_wall_ns() / NS_PER_S;

	/* A file from a wrong clock must not postpone every backup. */
	f->saved_s = newest_time(f->dir, now_s + GRACE_S, NULL);
	f->new_log_s = note_new_log(f, new_log, now_s);
}

char *
snap_files_newest(const struct snap_files *f)
{
	char	*name = NULL, *path = NULL;

	if (newest_time(f->dir, INT64_MAX, &name) != 0)
		xasprintf(&path, "%s/%s", f->shown, name);
	free(name);
	return path;
}

struct snap_files *
snap_files_new(struct server *server, const char *folder)
{
	struct snap_files	*f = xcalloc(1, sizeof(*f));

	f->ev = server->ev;
	f->server = server;
	xasprintf(&f->dir, "%s/%s", server->dir, folder);
	xasprintf(&f->shown, "%s/catalog/%s",
	    str_or(server->agent.data_dir, ""), folder);
	return f;
}

void
snap_files_free(struct snap_files *f)
{
	if (f == NULL)
		return;
	if (f->worker != NULL)
		close(f->report_fd);
	worker_forget(f->worker);
	ev_timer_free(f->timer);
	free(f->dir);
	free(f->shown);
	free(f);
}

/* ---- in the forked process; each step returns 0, or -1 with a report ---- */

static int
fail(struct backup *b, const char *what, const char *why)
{
	(void)snprintf(b->report, sizeof(b->report),
	    "cannot save to %s: %s: %s", b->files->shown, what, why);
	return -1;
}

/* The lock keeps out the process of an earlier catalogd that is still busy. */
static int
open_directory(struct backup *b)
{
	if (dir_make(b->files->dir, DIR_MODE) == -1)
		return fail(b, "cannot create the directory", strerror(errno));
	b->dirfd = open(b->files->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (b->dirfd == -1)
		return fail(b, "cannot open the directory", strerror(errno));
	(void)flock(b->dirfd, LOCK_EX);
	return 0;
}

static int
write_temp(struct backup *b)
{
	char	why[512];
	int	fd, rc = 0;

	(void)unlinkat(b->dirfd, TEMP, 0);
	fd = openat(b->dirfd, TEMP,
	    O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, MODE);
	if (fd == -1)
		return fail(b, "writing", strerror(errno));
	if (backup_write_current(b->files->server, fd) == -1)
		rc = fail(b, "writing", strerror(errno));
	else if (backup_verify(fd, why, sizeof(why)) == -1)
		rc = fail(b, "writing", why);
	close(fd);
	return rc;
}

/* The new name is durable before any older backup is removed. */
static int
publish(struct backup *b)
{
	unsigned long long	index = server_snapshot_index(b->files->server);
	char			when[32], *name = b->name;
	time_t			now = (time_t)(ev_wall_ns() / NS_PER_S);
	struct tm		tm;

	if (gmtime_r(&now, &tm) == NULL ||
	    strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", &tm) == 0)
		(void)snprintf(when, sizeof(when), "%lld", (long long)now);
	(void)snprintf(name, sizeof(b->name), "%s-%llu" SUFFIX, when, index);
	if (renameat(b->dirfd, TEMP, b->dirfd, name) == -1 ||
	    fsync(b->dirfd) == -1)
		return fail(b, name, strerror(errno));
	(void)snprintf(b->report, sizeof(b->report),
	    "%s/%s: written and verified, index %llu", b->files->shown, name,
	    index);
	return 0;
}

/* Adds a problem to the report of a backup that was saved. */
static int
prune_failed(struct backup *b, const char *verb, const char *name)
{
	size_t	len = strlen(b->report);

	(void)snprintf(b->report + len, sizeof(b->report) - len,
	    "; cannot %s %s: %s", verb, name, strerror(errno));
	return -1;
}

/*
 * Removes the oldest backups.  Their names start with their times.  A name that
 * sorts after the new one is older too, because one of the clocks was wrong.
 */
static int
prune(struct backup *b)
{
	struct dirent	**list;
	const char	 *name;
	int		  i, n, first = 0, rc = 0;

	if ((n = scandir(b->files->dir, &list, is_ours, alphasort)) == -1)
		return prune_failed(b, "list", "the directory");
	for (i = 0; i < n; i++)
		if (strcmp(list[i]->d_name, b->name) == 0)
			first = i + 1;
	for (i = 0; (uint64_t)(n - i) > b->files->retain; i++) {
		name = list[(first + i) % n]->d_name;
		if (unlinkat(b->dirfd, name, 0) == -1)
			rc = prune_failed(b, "remove", name);
	}
	for (i = 0; i < n; i++)
		free(list[i]);
	free(list);
	return rc;
}

static _Noreturn void
run_backup(const struct snap_files *f, int report_fd)
{
	struct backup	b = { .files = f };
	int		rc;

	if ((rc = open_directory(&b)) == 0) {
		if ((rc = write_temp(&b)) == 0 && (rc = publish(&b)) == 0)
			rc = prune(&b);
		else
			(void)unlinkat(b.dirfd, TEMP, 0);
	}
	(void)fd_write_all(report_fd, b.report, strlen(b.report));
	_exit(rc == 0 ? 0 : 1);
}

/* ---- on the loop ---- */

/* Sets the timer to that delay, but to at most one interval. */
static void
schedule(struct snap_files *f, uint64_t ms)
{
	if (f->interval_ms > 0)
		ev_timer_set(f->timer, MIN(ms, f->interval_ms));
	else
		ev_timer_stop(f->timer);
}

static void
give_up(struct snap_files *f, const char *what, const char *why)
{
	log_errorx("snapshot: cannot save to %s: %s: %s", f->shown, what, why);
	condition_fail(CONDITION_BACKUP_FAILED, "", "cannot save to %s: %s: %s",
	    f->shown, what, why);
	schedule(f, f->interval_ms);
}

static void
on_ended(int status, void *arg)
{
	struct snap_files	*f = arg;
	char			 report[REPORT_MAX];
	ssize_t			 n;

	n = read(f->report_fd, report, sizeof(report));
	close(f->report_fd);
	f->worker = NULL;
	if (n <= 0) {
		give_up(f, "writing", "the writer process ended early");
		return;
	}
	if (status == 0) {
		log_info("snapshot: %.*s", (int)n, report);
		if (f->single)
			f->interval_ms = 0;
		condition_clear(CONDITION_BACKUP_FAILED, NULL);
		f->saved_s = ev_wall_ns() / NS_PER_S;
		if (f->done != NULL) {
			f->done(f->server);
			return;
		}
	} else {
		log_errorx("snapshot: %.*s", (int)n, report);
		condition_fail(CONDITION_BACKUP_FAILED, "", "%.*s", (int)n,
		    report);
	}
	schedule(f, f->interval_ms);
}

/* An election at the wrong moment must not cost the backup of a whole day. */
static void
wait_for_leader(struct snap_files *f)
{
	f->waited_ms += SOON_MS;
	if (f->waited_ms >= MIN(LEADER_WAIT_MS, f->interval_ms)) {
		f->waited_ms = 0;
		give_up(f, "no cluster leader",
		    "this server's data may be stale");
	}
	schedule(f, SOON_MS);
}

static void
on_timer(void *arg)
{
	struct snap_files	*f = arg;
	char			 addr[ADDR_TEXT_MAX];
	int			 fds[2];
	pid_t			 pid;

	if (f->done == NULL &&
	    (server_leader(f->server, addr, sizeof(addr)) == -1 ||
	    !replica_current(f->server->replica))) {
		wait_for_leader(f);
		return;
	}
	f->waited_ms = 0;
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) == -1) {
		give_up(f, "cannot create a pipe", strerror(errno));
		return;
	}
	if ((pid = fork_alone(&fds[1], 1)) == 0)
		run_backup(f, fds[1]);
	if (pid == -1) {
		give_up(f, "cannot start a process", strerror(errno));
		close(fds[0]);
	} else {
		f->report_fd = fds[0];
		f->worker = worker_watch(f->ev, pid, on_ended, f);
	}
	close(fds[1]);
}

/*
 * Where the interval is so long that it makes no difference, an overdue backup
 * lets the start finish first.  Meanwhile the condition backup-old shows the gap.
 */
static uint64_t
first_delay_ms(const struct snap_files *f)
{
	/* The times of the files are rounded down. */
	const int64_t	since_ms = (MAX(f->saved_s, f->new_log_s) + 1) * 1000;
	const int64_t	rest_ms = since_ms + (int64_t)f->interval_ms -
	    ev_wall_ns() / NS_PER_MS;
	const uint64_t	settle_ms = MIN(f->interval_ms / 1000, SETTLE_MS);
	const uint64_t	due_ms = (uint64_t)MAX(rest_ms, SOON_MS);

	return MAX(due_ms, settle_ms);
}

void
snap_files_configure(struct snap_files *f, int64_t interval_ns, uint64_t retain)
{
	uint64_t	ms = (uint64_t)(interval_ns / NS_PER_MS);

	f->retain = retain;
	if (ms == f->interval_ms)
		return;
	f->interval_ms = ms;
	f->enabled_s = ev_wall_ns() / NS_PER_S;
	condition_clear(CONDITION_BACKUP_FAILED, NULL);
	if (f->timer == NULL)
		f->timer = ev_timer_new(f->ev, on_timer, f);
	/* A backup that is in progress is finished first. */
	if (f->worker == NULL)
		schedule(f, first_delay_ms(f));
}

void
snap_files_save_once(struct snap_files *f, void (*done)(struct server *))
{
	f->done = done;
	snap_files_configure(f, (int64_t)RETRY_MS * NS_PER_MS, UINT64_MAX);
	ev_timer_set(f->timer, 0);
}

void
snap_files_save_first(struct snap_files *f)
{
	if (f->interval_ms != 0 || newest_time(f->dir, INT64_MAX, NULL) != 0)
		return;
	f->single = true;
	snap_files_configure(f, (int64_t)SINGLE_MS * NS_PER_MS, UINT64_MAX);
	ev_timer_stop(f->timer);
	on_timer(f);
}

void
snap_files_check_age(const struct snap_files *f)
{
	int64_t	since_s = f->saved_s != 0 ? f->saved_s : f->enabled_s;
	int64_t	age_s = ev_wall_ns() / NS_PER_S - since_s;
	char	age[32];

	if (f->interval_ms > 0 &&
	    age_s > (int64_t)(2 * f->interval_ms / 1000) + GRACE_S)
		condition_set(CONDITION_BACKUP_OLD, "", "No backup has been "
		    "written to %s for %s.", f->shown,
		    dur_format(age_s / 60 * 60 * NS_PER_S, age, sizeof(age)));
}
