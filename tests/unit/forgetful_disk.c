/*
 * A simulated disk that forgets what was not synced.  See forgetful_disk.h.
 *
 * The real files stand for the page cache.  Each sync first records how they
 * differ from what is durable, and forgetful_power_cuts() replays the records.
 */
#include "tests/unit/forgetful_disk.h"

#include <sys/stat.h>

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define NAMES_MAX	128
#define CHANGES_MAX	10	/* unsynced names; each doubles the states */

struct contents {
	struct contents	*next;
	char		*p;
	size_t		 len;
};

struct inode {
	struct inode		*next;
	struct stat		 st;
	int			 fd;	/* keeps its number from being reused */
	const struct contents	*synced;
};

/* What a name refers to.  Without an inode, the name does not exist. */
struct version {
	struct inode		*inode;
	const struct contents	*synced, *cached;
};

struct name {
	char		*path;		/* below the root, after its parent */
	struct inode	*parent;
	struct version	 durable, current;
	unsigned	 change;	/* a bit, or 0 if those are the same */
};

/* The tree at one point in time. */
struct moment {
	struct moment	*next;
	struct name	 name[NAMES_MAX];
	size_t		 n;
	unsigned	 changes;
	bool		 dirty;		/* some data is not synced */
};

static struct {
	char		*root;
	struct moment	 tree;
	struct moment	*past;
	struct inode	*inodes;
	struct contents	*contents;
	unsigned	 syncs_left;
	bool		 failing, failed;
} disk;
static pthread_mutex_t		lock = PTHREAD_MUTEX_INITIALIZER;
static const struct contents	empty;

/* ---- observing the real files ---- */

static struct inode *
inode_find(const struct stat *st)
{
	struct inode	*i;

	for (i = disk.inodes; i != NULL; i = i->next)
		if (i->st.st_ino == st->st_ino && i->st.st_dev == st->st_dev)
			break;
	return i;
}

static struct inode *
inode_at(const char *path)
{
	struct inode	*i;
	struct stat	 st;
	int		 fd;

	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) == -1 ||
	    fstat(fd, &st) == -1)
		err(1, "%s", path);
	if ((i = inode_find(&st)) != NULL) {
		close(fd);
		return i;
	}
	i = xmalloc(sizeof(*i));
	*i = (struct inode){ disk.inodes, st, fd, &empty };
	return disk.inodes = i;
}

/* Returns the file's data, which is i->synced if it has not changed since. */
static const struct contents *
inode_read(const struct inode *i)
{
	struct contents	c = { .next = disk.contents };

	if (S_ISDIR(i->st.st_mode))
		return &empty;
	if (lseek(i->fd, 0, SEEK_SET) == -1 ||
	    (c.p = fd_read(i->fd, SSIZE_MAX, &c.len)) == NULL)
		err(1, "cannot read a file in %s", disk.root);
	if (c.len == i->synced->len &&
	    (c.len == 0 || memcmp(c.p, i->synced->p, c.len) == 0)) {
		free(c.p);
		return i->synced;
	}
	disk.contents = xmalloc(sizeof(c));
	*disk.contents = c;
	return disk.contents;
}

static int
visit(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	struct moment	*m = &disk.tree;
	struct name	*n = m->name;
	const char	*below = path + strlen(disk.root);
	char		 parent[PATH_MAX];

	(void)st;
	(void)type;
	if (ftw->level == 0)
		return 0;
	while (n < m->name + m->n && strcmp(n->path, below) != 0)
		n++;
	if (n == m->name + m->n) {
		if (m->n++ == NAMES_MAX)
			errx(1, "%s has had too many names", disk.root);
		n->path = xstrdup(below);
	}
	(void)snprintf(parent, sizeof(parent), "%.*s", ftw->base, path);
	n->parent = inode_at(parent);
	n->current.inode = inode_at(path);
	return 0;
}

static void
version_read(struct moment *m, struct version *v)
{
	if (v->inode == NULL)
		return;
	v->synced = v->inode->synced;
	v->cached = inode_read(v->inode);
	m->dirty |= v->cached != v->synced;
}

/* Gives each changed name a bit.  The two names of a rename share theirs. */
static void
number_changes(struct moment *m)
{
	struct name	*n, *to, *end = m->name + m->n;

	m->changes = 0;
	for (n = m->name; n < end; n++)
		n->change = n->current.inode != NULL &&
		    n->current.inode != n->durable.inode ?
		    1u << m->changes++ % 32 : 0;
	for (n = m->name; n < end; n++) {
		if (n->current.inode != NULL || n->durable.inode == NULL)
			continue;
		for (to = m->name; to < end; to++)
			if (to->current.inode == n->durable.inode)
				n->change = to->change;
		if (n->change == 0)
			n->change = 1u << m->changes++ % 32;
	}
}

/* Brings disk.tree up to date. */
static void
scan(void)
{
	struct moment	*m = &disk.tree;
	size_t		 i;

	for (i = 0; i < m->n; i++)
		m->name[i].current.inode = NULL;
	if (nftw(disk.root, visit, 16, FTW_PHYS) == -1)
		err(1, "%s", disk.root);
	m->dirty = false;
	for (i = 0; i < m->n; i++) {
		version_read(m, &m->name[i].durable);
		version_read(m, &m->name[i].current);
	}
	number_changes(m);
}

static void
record_moment(void)
{
	struct moment	*m = xmalloc(sizeof(*m));

	scan();
	*m = disk.tree;
	m->next = disk.past;
	disk.past = m;
}

/* ---- syncs ---- */

static void
make_durable(struct inode *i)
{
	struct name	*n;

	i->synced = inode_read(i);
	for (n = disk.tree.name; n < disk.tree.name + disk.tree.n; n++)
		if (n->parent == i)
			n->durable = n->current;
}

/* Nothing reaches the real disk, because the tests do not need that. */
int
fsync(int fd)
{
	struct inode	*i;
	struct stat	 st;
	int		 rc = 0;

	if (fstat(fd, &st) == -1)
		return -1;
	pthread_mutex_lock(&lock);
	if (disk.failing && disk.syncs_left == 0) {
		disk.failed = true;
		rc = -1;
	} else if (disk.root != NULL) {
		disk.syncs_left--;
		record_moment();
		if ((i = inode_find(&st)) != NULL)
			make_durable(i);
	}
	pthread_mutex_unlock(&lock);
	if (rc == -1)
		errno = EIO;
	return rc;
}

int
fdatasync(int fd)
{
	return fsync(fd);
}

void
forgetful_fail_after(unsigned syncs)
{
	pthread_mutex_lock(&lock);
	disk.failing = true;
	disk.syncs_left = syncs;
	pthread_mutex_unlock(&lock);
}

bool
forgetful_repair(void)
{
	bool	failed;

	pthread_mutex_lock(&lock);
	failed = disk.failed;
	disk.failing = disk.failed = false;
	pthread_mutex_unlock(&lock);
	return failed;
}

/* ---- power cuts ---- */

static void
version_write(const struct version *v, const char *path, bool cached)
{
	const struct contents	*c = cached ? v->cached : v->synced;
	int			 fd = -1, rc;

	if (S_ISDIR(v->inode->st.st_mode))
		rc = mkdir(path, 0700);
	else if ((rc = fd = open(path, O_WRONLY | O_CREAT, 0600)) != -1)
		rc = fd_write_all(fd, c->p, c->len);
	/* A name is lost together with its directory. */
	if (rc == -1 && errno != ENOENT)
		err(1, "%s", path);
	if (fd != -1)
		close(fd);
}

/* Makes a directory with these changes to names, and returns it in dir. */
static void
state_write(const struct moment *m, unsigned kept, bool cached, char *dir,
    size_t len)
{
	const struct version	*v;
	const struct name	*n;
	char			 path[PATH_MAX];

	unit_dir_make(dir, len);
	for (n = m->name; n < m->name + m->n; n++) {
		v = (n->change & kept) != 0 ? &n->current : &n->durable;
		(void)snprintf(path, sizeof(path), "%s%s", dir, n->path);
		if (v->inode != NULL)
			version_write(v, path, cached);
	}
}

static void
replay(const struct moment *m, bool now, forgetful_fn *fn, void *arg)
{
	char		dir[64];
	unsigned	kept, cached;

	if (m->changes > CHANGES_MAX)
		errx(1, "%s has too many unsynced names", disk.root);
	for (kept = 0; kept < 1u << m->changes; kept++)
		for (cached = 0; cached < (m->dirty ? 2 : 1); cached++) {
			state_write(m, kept, cached == 1, dir, sizeof(dir));
			fn(dir, now, arg);
			unit_dir_remove(dir);
		}
}

void
forgetful_power_cuts(forgetful_fn *fn, void *arg)
{
	struct moment	*m, *next;
	bool		 now = true;

	pthread_mutex_lock(&lock);
	record_moment();
	m = disk.past;
	disk.past = NULL;
	pthread_mutex_unlock(&lock);
	for (; m != NULL; m = next, now = false) {
		next = m->next;
		if (fn != NULL)
			replay(m, now, fn, arg);
		free(m);
	}
}

void
forgetful_start(const char *dir)
{
	struct inode	*i;

	disk.root = xstrdup(dir);
	(void)inode_at(dir);
	scan();
	for (i = disk.inodes; i != NULL; i = i->next)
		make_durable(i);
}

void
forgetful_stop(void)
{
	struct contents	*c;
	struct inode	*i;

	forgetful_power_cuts(NULL, NULL);
	while ((c = disk.contents) != NULL) {
		disk.contents = c->next;
		free(c->p);
		free(c);
	}
	while ((i = disk.inodes) != NULL) {
		disk.inodes = i->next;
		close(i->fd);
		free(i);
	}
	while (disk.tree.n > 0)
		free(disk.tree.name[--disk.tree.n].path);
	free(disk.root);
	memset(&disk, 0, sizeof(disk));
}
