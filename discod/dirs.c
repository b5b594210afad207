/*
 * Directories and the pid file.  Each child that writes has a directory of
 * its own below the data directory, owned by its user; as root it is its
 * whole file system.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/privsep/account.h"
#include "discod/config/data_dir.h"
#include "discod/dirs.h"
#include "discod/provision/owner.h"
#include "discod/rundir_gc.h"
#include "discod/start.h"

#define PID_FILE_MAX	4096

static char *
data_of(const struct parent *p, enum proc proc)
{
	char	*path;

	if (p->cfg.data_dir == NULL || dirs_name(proc) == NULL)
		return NULL;
	xasprintf(&path, "%s/%s", p->cfg.data_dir, dirs_name(proc));
	return path;
}

/* One that somebody removed while we run; a child that starts again needs it. */
static void
make_again(const struct parent *p, const char *path, mode_t mode,
    const char *user)
{
	const struct passwd	*pw = NULL;
	int			 fd;

	if (path == NULL || access(path, F_OK) == 0 || errno != ENOENT)
		return;
	if (p->as_root && user != NULL && (pw = account_find(user)) == NULL)
		return;
	if (path_make(path, mode) == -1 ||
	    (fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC))
	    == -1) {
		log_warn("cannot recreate the missing directory %s", path);
		return;
	}
	if (pw != NULL && fchown(fd, pw->pw_uid, pw->pw_gid) == -1)
		log_warn("cannot change the owner of %s to %s", path, user);
	close(fd);
	log_warnx("recreated the missing directory %s", path);
}

const char *
dirs_user(const struct parent *p, enum proc proc)
{
	return str_or(p->owners[proc], proc_user(proc));
}

void
dirs_log_owners(const struct parent *p)
{
	for (enum proc i = 0; i < PROC_MAX; i++)
		if (p->owners[i] != NULL)
			log_warnx("data_dir: the file system does not let %s "
			    "own %s/%s, so %s runs as its owner, %s",
			    proc_user(i), p->cfg.data_dir, dirs_name(i),
			    proc_name(i), p->owners[i]);
}

char *
dirs_of(const struct parent *p, enum proc proc)
{
	char	*path = data_of(p, proc);

	if (path != NULL)
		make_again(p, path, 0700, dirs_user(p, proc));
	else
		make_again(p, p->empty_dir, 0555, NULL);
	return path;
}

/* Names the entry's owner if that user keeps this one out.  Otherwise NULL. */
static char *
other_owner(const char *data_dir, const char *name)
{
	const struct passwd	*pw;
	struct stat		 st;
	char			*path, *owner = NULL;

	xasprintf(&path, "%s/%s", data_dir, name);
	if (lstat(path, &st) == 0 && st.st_uid != geteuid() &&
	    access(path, S_ISDIR(st.st_mode) ? R_OK | W_OK : R_OK) == -1 &&
	    errno == EACCES) {
		pw = getpwuid(st.st_uid);
		xasprintf(&owner, "%s belongs to %s", path,
		    pw != NULL ? pw->pw_name : "another user");
	}
	free(path);
	return owner;
}

char *
dirs_explain_denial(const struct parent *p)
{
	struct config	 c;
	char		*owner = NULL, *text = NULL;

	if (geteuid() == 0 || p->argc == 0)
		return NULL;
	/* The configuration may not have been loaded. */
	free(config_load_identity(p->argc, p->argv, &c));
	if (c.data_dir != NULL) {
		owner = other_owner(c.data_dir, "node-id");
		for (enum proc i = 0; owner == NULL && i < PROC_MAX; i++)
			if (dirs_name(i) != NULL)
				owner = other_owner(c.data_dir, dirs_name(i));
	}
	if (owner != NULL)
		xasprintf(&text, "; %s; if the agent was started as root by "
		    "mistake, run as root: chown -R %lu:%lu %s", owner,
		    (unsigned long)geteuid(), (unsigned long)getegid(),
		    shell_word(c.data_dir).text);
	free(owner);
	config_clear(&c);
	return text;
}

/* File systems without changeable owners fail in these ways, or not at all. */
static bool
is_refusal(int error)
{
	return error == EPERM || error == EACCES || error == EINVAL ||
	    error == EOPNOTSUPP || error == ENOSYS;
}

/* Gives the directory to the child's account, or the child to its owner. */
static void
match_owner(struct parent *p, enum proc proc, const struct passwd *pw, int fd,
    const char *path)
{
	struct stat	st;

	if ((fchown(fd, pw->pw_uid, pw->pw_gid) == -1 && !is_refusal(errno)) ||
	    fstat(fd, &st) == -1)
		start_fail(p, "data_dir: cannot change the owner of %s to %s: %s",
		    path, pw->pw_name, strerror(errno));
	if (st.st_uid == pw->pw_uid)
		dirs_give(fd, pw->pw_uid, pw->pw_gid);
	else
		p->owners[proc] = account_of_owner(&st);
}

static void
make_data(struct parent *p, enum proc proc, const char *path)
{
	const struct passwd	*pw;
	struct stat		 st;
	int			 fd;

	if (path_make(path, 0700) == -1 ||
	    (fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC))
	    == -1 || fstat(fd, &st) == -1)
		start_fail(p, "data_dir: cannot create or open %s: %s", path,
		    strerror(errno));
	if (p->as_root && (pw = account_find(proc_user(proc))) != NULL &&
	    st.st_uid != pw->pw_uid)
		match_owner(p, proc, pw, fd, path);
	close(fd);
	if (!p->as_root && access(path, R_OK | W_OK | X_OK) == -1)
		start_fail(p, "data_dir: cannot use %s: %s; run discod as its "
		    "owner, or choose another -data-dir", path,
		    strerror(errno));
}

/* Two agents on one data directory would be one node under two names. */
static void
lock_data_dir(struct parent *p)
{
	p->data_fd = open(p->cfg.data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (p->data_fd == -1 || flock(p->data_fd, LOCK_EX | LOCK_NB) == 0 ||
	    errno != EWOULDBLOCK)	/* file systems without locks */
		return;
	start_fail(p, "data_dir: %s is in use by another agent; a second agent "
	    "on this host needs its own -data-dir", p->cfg.data_dir);
}

static void
make_data_dirs(struct parent *p)
{
	char	*path;
	size_t	 i;

	if (p->cfg.data_dir == NULL)
		return;
	if (path_make(p->cfg.data_dir, 0755) == -1 ||
	    access(p->cfg.data_dir, W_OK | X_OK) == -1)
		start_fail(p, "data_dir: cannot write to %s: %s; run discod as "
		    "its owner, or choose another -data-dir", p->cfg.data_dir,
		    strerror(errno));
	lock_data_dir(p);
	for (i = 0; i < PROC_MAX; i++) {
		if ((path = data_of(p, (enum proc)i)) == NULL)
			continue;
		make_data(p, (enum proc)i, path);
		free(path);
	}
}

static bool
is_own_directory(const char *path)
{
	struct stat	st;

	return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
	    st.st_uid == geteuid();
}

static void
make_run_dir(struct parent *p)
{
	struct stat	st;

	/* In a directory that others write to it must be new, or ours. */
	if (p->cfg.run_temporary) {
		leftover_remove(p->cfg.run_dir);
		if (mkdir(p->cfg.run_dir, 0755) == -1 &&
		    !(errno == EEXIST && is_own_directory(p->cfg.run_dir)))
			start_fail(p, "cannot create the run directory %s: %s; "
			    "choose another -run-dir%s", p->cfg.run_dir,
			    strerror(errno), errno == EROFS ?
			    ", or mount a tmpfs there" : "");
		p->run_made = true;
	}
	if (path_make(p->cfg.run_dir, 0755) == -1 ||
	    access(p->cfg.run_dir, W_OK | X_OK) == -1)
		start_fail(p, "cannot write to the run directory %s: %s; "
		    "choose another -run-dir", p->cfg.run_dir, strerror(errno));
	if (!p->as_root)
		return;
	xasprintf(&p->empty_dir, "%s/empty", p->cfg.run_dir);
	if (path_make(p->empty_dir, 0555) == -1 ||
	    lstat(p->empty_dir, &st) == -1)
		start_fail(p, "%s: %s", p->empty_dir, strerror(errno));
	/* It becomes the root of processes of ours. */
	if (!S_ISDIR(st.st_mode) || st.st_uid != 0 ||
	    (st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
		start_fail(p, "%s must be a directory that root owns and only "
		    "root can write to; remove it, or choose another -run-dir",
		    p->empty_dir);
}

/* 0 with pid_fd open and locked; -1 with errno, and pid_fd open if it could
 * not be locked. */
static int
open_pid_file(struct parent *p)
{
	struct stat	here, there;

	for (;;) {
		p->pid_fd = open(p->pid_path, O_RDWR | O_CREAT | O_NOFOLLOW |
		    O_CLOEXEC, 0644);
		if (p->pid_fd == -1 ||
		    flock(p->pid_fd, LOCK_EX | LOCK_NB) == -1)
			return -1;
		/* One that ends just now may have removed it under us. */
		if (fstat(p->pid_fd, &here) == 0 &&
		    stat(p->pid_path, &there) == 0 &&
		    here.st_dev == there.st_dev && here.st_ino == there.st_ino)
			return 0;
		close(p->pid_fd);
	}
}

static bool
write_pid_file(const struct parent *p, const char *text)
{
	return ftruncate(p->pid_fd, 0) == 0 &&
	    pwrite(p->pid_fd, text, strlen(text), 0) == (ssize_t)strlen(text);
}

/*
 * Returns true if the text is the pid of this agent before it restarted itself.
 * If the agent has detached again since then, that process is the parent.
 */
static bool
is_own_pid(const struct parent *p, const char *text)
{
	char	own[32];

	(void)snprintf(own, sizeof(own), "%ld\n",
	    (long)(p->waiter != -1 ? getppid() : getpid()));
	return strcmp(text, own) == 0;
}

/* Who holds the lock runs; who does not is a second one. */
static void
lock_pid_file(struct parent *p)
{
	char	old[PID_FILE_MAX], text[32];
	ssize_t	n;
	bool	existed, locked;

	if (p->cfg.pid_file != NULL)
		p->pid_path = xstrdup(p->cfg.pid_file);
	else
		xasprintf(&p->pid_path, "%s/discod.pid", p->cfg.run_dir);
	existed = access(p->pid_path, F_OK) == 0;
	locked = open_pid_file(p) == 0;
	if (p->pid_fd == -1)
		start_fail(p, "pid_file: cannot open %s: %s", p->pid_path,
		    strerror(errno));
	n = pread(p->pid_fd, old, sizeof(old) - 1, 0);
	old[n > 0 ? n : 0] = '\0';
	if (!locked) {
		old[strcspn(old, "\n")] = '\0';
		close(p->pid_fd);
		p->pid_fd = -1;
		start_fail(p, "an agent is already running with pid %s (%s); a "
		    "second agent on this host needs its own -run-dir", old,
		    p->pid_path);
	}
	(void)snprintf(text, sizeof(text), "%ld\n", (long)getpid());
	/* Consul does not lock its pid file, so it may still run. */
	if (existed && !is_own_pid(p, old))
		p->old_pid = xstrdup(old);
	if (!write_pid_file(p, text))
		start_fail(p, "pid_file: cannot write %s: %s", p->pid_path,
		    strerror(errno));
}

void
dirs_lock_pid(struct parent *p)
{
	if (p->pid_fd != -1)
		return;
	make_run_dir(p);
	lock_pid_file(p);
}

void
dirs_make(struct parent *p)
{
	dirs_lock_pid(p);
	make_data_dirs(p);
}

void
dirs_make_log(struct parent *p)
{
	if (p->cfg.log_dir != NULL && path_make(p->cfg.log_dir, 0750) == -1)
		start_fail(p, "cannot create the log directory %s: %s",
		    p->cfg.log_dir, strerror(errno));
}

void
dirs_commit(struct parent *p)
{
	str_set(&p->old_pid, NULL);
}

static void
release_pid_file(struct parent *p)
{
	if (p->old_pid != NULL) {
		if (!write_pid_file(p, p->old_pid))
			log_warn("pid_file: cannot restore %s", p->pid_path);
	} else if (!p->restart)	/* the init script must find the next process */
		(void)unlink(p->pid_path);
	str_set(&p->old_pid, NULL);
	close(p->pid_fd);
	p->pid_fd = -1;
}

void
dirs_remove(struct parent *p)
{
	if (p->pid_fd != -1)
		release_pid_file(p);
	/* The command that has asked for a restart waits in the directory. */
	if (!p->run_made || p->restart)
		return;
	if (p->empty_dir != NULL)
		(void)rmdir(p->empty_dir);
	if (rmdir(p->cfg.run_dir) == -1)
		log_warn("cannot remove the run directory %s", p->cfg.run_dir);
	p->run_made = false;
}
