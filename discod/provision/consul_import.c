/*
 * A data directory that was Consul's.  node-id and serf/ mean the same to us
 * and stay where they are.  The agent's services and checks are copied into
 * catalogd's own directory, which is all that catalogd can see; the originals
 * stay, for a way back.  A server's log in raft/ is catalogd's to read: it
 * begins its own with that, if it has none yet.
 *
 * Both sides may belong to somebody else than root: nothing here follows a
 * symbolic link or changes the owner of what a name leads to, and a directory
 * appears in catalogd's under its name when it is complete.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/privsep/account.h"
#include "common/snapshot/raft_dir.h"
#include "common/base/util.h"
#include "discod/config/data_dir.h"
#include "discod/provision/consul_import.h"
#include "discod/provision/consul_links.h"

#define DEFINITION_MAX	(1 << 20)	/* one service or check, as JSON */
#define DIR_FLAGS	(O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define WORK_DIR	"takeover.new"

/* One directory being copied. */
struct copy {
	const struct passwd	*pw;	/* NULL: we are not root */
	const char		*shown;	/* where from */
	unsigned		 n;	/* files so far */
	char			*why;	/* the error, or NULL */
};

/* Records the error in errno, and returns -1. */
static int
cannot(struct copy *c, const char *name)
{
	xasprintf(&c->why, "data_dir: cannot import %s/%s: %s", c->shown, name,
	    strerror(errno));
	return -1;
}

static DIR *
dir_of(int fd)
{
	int	 copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	DIR	*d = copy != -1 ? fdopendir(copy) : NULL;

	if (d == NULL && copy != -1)
		close(copy);
	return d;
}

static bool
is_dot(const char *name)
{
	return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

static int
give(struct copy *c, int fd, const char *name)
{
	if (c->pw != NULL && fchown(fd, c->pw->pw_uid, c->pw->pw_gid) == -1)
		return cannot(c, name);
	return 0;
}

static int
copy_bytes(struct copy *c, int from, int to, const char *name)
{
	char	buf[16384];
	ssize_t	n;
	off_t	total = 0;

	while ((n = read(from, buf, sizeof(buf))) > 0) {
		total += n;
		if (total > DEFINITION_MAX)
			errno = EFBIG;
		if (total > DEFINITION_MAX || write(to, buf, (size_t)n) != n)
			return cannot(c, name);
	}
	if (n == -1 || fsync(to) == -1)
		return cannot(c, name);
	return 0;
}

/* Regular files; anything else is none of Consul's. */
static int
copy_file(struct copy *c, int fromdir, int todir, const char *name)
{
	struct stat	st;
	int		from, to, rc = 0;

	from = openat(fromdir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK |
	    O_CLOEXEC);
	if (from == -1)
		return errno == ELOOP ? 0 : cannot(c, name);
	if (fstat(from, &st) == -1)
		rc = cannot(c, name);
	if (rc == -1 || !S_ISREG(st.st_mode) || st.st_nlink != 1) {
		close(from);
		return rc;
	}
	to = openat(todir, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW |
	    O_CLOEXEC, 0600);
	if (to == -1)
		rc = cannot(c, name);
	else {
		if ((rc = copy_bytes(c, from, to, name)) == 0)
			rc = give(c, to, name);
		close(to);
	}
	close(from);
	c->n++;
	return rc;
}

/* What a start that was interrupted left behind. */
static void
empty_dir(int fd)
{
	struct dirent	*e;
	DIR		*d;
	int		 sub;

	if ((d = dir_of(fd)) == NULL)
		return;
	while ((e = readdir(d)) != NULL) {
		if (is_dot(e->d_name) || unlinkat(fd, e->d_name, 0) == 0)
			continue;
		if ((sub = openat(fd, e->d_name, DIR_FLAGS)) == -1)
			continue;
		empty_dir(sub);
		close(sub);
		(void)unlinkat(fd, e->d_name, AT_REMOVEDIR);
	}
	closedir(d);
}

static int
work_dir(struct copy *c, int parent, const char *name)
{
	int	fd;

	if ((mkdirat(parent, name, 0700) == -1 && errno != EEXIST) ||
	    (fd = openat(parent, name, DIR_FLAGS)) == -1)
		return cannot(c, name);
	empty_dir(fd);
	return fd;
}

/* Its files, and those of the one directory in it that is named. */
static int
copy_tree(struct copy *c, int from, int to, const char *sub)
{
	struct dirent	*e;
	int		 subfrom, subto, rc = 0;
	DIR		*d;

	if ((d = dir_of(from)) == NULL)
		return cannot(c, "");
	while (rc == 0 && (e = readdir(d)) != NULL)
		if (!is_dot(e->d_name) && (sub == NULL ||
		    strcmp(e->d_name, sub) != 0))
			rc = copy_file(c, from, to, e->d_name);
	closedir(d);
	if (rc == 0 && sub != NULL &&
	    (subfrom = openat(from, sub, DIR_FLAGS)) != -1) {
		if ((subto = work_dir(c, to, sub)) == -1)
			rc = -1;
		else {
			rc = copy_tree(c, subfrom, subto, NULL);
			close(subto);
		}
		close(subfrom);
	}
	if (rc == -1)
		return -1;
	return fsync(to) == -1 ? cannot(c, "") : give(c, to, "");
}

/* Returns NULL, or an error message that the caller frees. */
static char *
take(const struct provision *p, int data, int mine, const char *name,
    const char *sub)
{
	struct copy	 c = { 0 };
	struct stat	 st;
	char		*shown;
	int		 from, to;

	if (fstatat(mine, name, &st, AT_SYMLINK_NOFOLLOW) == 0 ||
	    (from = openat(data, name, DIR_FLAGS)) == -1)
		return NULL;
	xasprintf(&shown, "%s/%s", p->cfg->data_dir, name);
	c.shown = shown;
	if (p->as_root)
		c.pw = account_find(proc_user(PROC_CATALOGD));
	/* If catalogd's directory could not change its owner, no file can. */
	if (c.pw != NULL && fstat(mine, &st) == 0 && st.st_uid != c.pw->pw_uid)
		c.pw = NULL;
	if ((to = work_dir(&c, data, WORK_DIR)) != -1) {
		if (copy_tree(&c, from, to, sub) == 0 &&
		    (renameat(data, WORK_DIR, mine, name) == -1 ||
		    fsync(mine) == -1))
			(void)cannot(&c, "");
		close(to);
	}
	close(from);
	if (c.why == NULL)
		log_info("data_dir: imported %u files from Consul's %s", c.n,
		    shown);
	free(shown);
	return c.why;
}

/*
 * A server in a Consul server's data directory imports Consul's state, unless it
 * has a log or the operator has named another source.
 */
void
takeover_find_state(struct config *c)
{
	char		*theirs, *catalog;
	struct stat	 st;

	if (c->data_dir == NULL)
		return;
	xasprintf(&theirs, "%s/raft/raft.db", c->data_dir);
	if (stat(theirs, &st) == -1) {
		free(theirs);
		xasprintf(&theirs, "%s/raft/wal", c->data_dir);
	}
	xasprintf(&catalog, "%s/%s", c->data_dir, dirs_name(PROC_CATALOGD));
	/* A directory that was prepared for Consul must not look empty. */
	if (stat(theirs, &st) == -1) {
		free(theirs);
		xasprintf(&theirs, "%s/raft/snapshots", c->data_dir);
	}
	if (c->agent.server && c->restore == NULL && stat(theirs, &st) == 0 &&
	    !replica_dir_has_log(catalog)) {
		c->restore = xstrdup(c->data_dir);
		c->restore_found = true;
	}
	free(theirs);
	free(catalog);
}

char *
takeover(const struct provision *p)
{
	const char	*path = p->cfg->data_dir;
	char		*why;
	int		 data, mine;

	if (path == NULL)
		return NULL;
	data = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (data == -1 ||
	    (mine = openat(data, dirs_name(PROC_CATALOGD), DIR_FLAGS)) == -1) {
		xasprintf(&why, "data_dir: cannot open %s: %s", path,
		    strerror(errno));
		if (data != -1)
			close(data);
		return why;
	}
	shared_prepare(p, data, mine);
	if ((why = take(p, data, mine, "services", NULL)) == NULL &&
	    (why = take(p, data, mine, "checks", "state")) == NULL)
		shared_finish(p, data, mine);
	close(mine);
	close(data);
	return why;
}
