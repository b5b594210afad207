/*
 * The agent's registrations, where Consul looks for them.  catalogd keeps
 * services and checks in Consul's format, in its own directory; the names that
 * they have in Consul's data directory are links to that.  So whichever agent
 * is started on the directory has what was registered under the other.
 *
 *	a link		as it should be.  Files that Consul wrote through it
 *			change hands
 *	nothing there	the link is made
 *	a directory	Consul's own.  consul_import.c copies it if catalogd has
 *			none, or if Consul has run here since.  Then it is set
 *			aside
 *
 * Tokens that were set by the API are one file, which Consul puts in the place
 * of the link when it writes: such a file is moved to where the link leads.
 *
 * Nothing here follows a link that it finds.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/base/charset.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/account.h"
#include "discod/config/data_dir.h"
#include "discod/provision/consul_links.h"
#include "discod/provision/owner.h"

#define DIR_FLAGS	(O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define NAME_MAX_LEN	64

#define TOKENS		"acl-tokens.json"
#define RESET		"acl-bootstrap-reset"	/* a person writes it */

static const char *const names[] = { "services", "checks" };
/* What Consul wrote, or was given with all of the data directory. */
static const char *const given[] = {
	".", "services", "checks", "checks/state", "raft", "snapshots"
};

static bool
is_dir(int dir, const char *name, struct stat *st)
{
	return fstatat(dir, name, st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISDIR(st->st_mode);
}

/* Renames it to a name that says when. */
static void
set_aside(const struct provision *p, int dir, const char *below,
    const char *name)
{
	char		to[NAME_MAX_LEN];
	time_t		now = time(NULL);
	struct tm	tm;
	size_t		n;

	/* Most of Consul's have nothing in them. */
	if (unlinkat(dir, name, AT_REMOVEDIR) == 0)
		return;
	n = (size_t)snprintf(to, sizeof(to), "%s", name);
	(void)strftime(to + n, sizeof(to) - n, ".%Y%m%dT%H%M%S",
	    gmtime_r(&now, &tm));
	if (renameat(dir, name, dir, to) == -1)
		log_warn("data_dir: cannot rename %s/%s%s to %s",
		    p->cfg->data_dir, below, name, to);
	else
		log_info("data_dir: renamed %s/%s%s to %s", p->cfg->data_dir,
		    below, name, to);
}

static bool
is_after(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec > b->tv_sec ||
	    (a->tv_sec == b->tv_sec && a->tv_nsec > b->tv_nsec);
}

/* Has Consul changed its own since disco was last up here? */
static bool
is_newer(int data, int mine, const char *name)
{
	struct stat	theirs, ours, alive;

	return is_dir(data, name, &theirs) && is_dir(mine, name, &ours) &&
	    fstatat(mine, "alive", &alive, AT_SYMLINK_NOFOLLOW) == 0 &&
	    is_after(&theirs.st_mtim, &alive.st_mtim);
}

void
shared_prepare(const struct provision *p, int data, int mine)
{
	size_t	i;

	for (i = 0; i < NELEM(names); i++)
		if (is_newer(data, mine, names[i]))
			set_aside(p, mine, "catalog/", names[i]);
}

static void
give_dir(int dir, const char *name, const struct passwd *pw)
{
	int	fd;

	if ((fd = openat(dir, name, DIR_FLAGS)) == -1)
		return;
	dirs_give(fd, pw->pw_uid, pw->pw_gid);
	close(fd);
}

static void
make_link(const struct provision *p, int data, const char *name)
{
	struct stat	st;
	char		to[NAME_MAX_LEN];

	if (is_dir(data, name, &st))
		set_aside(p, data, "", name);
	(void)snprintf(to, sizeof(to), "%s/%s", dirs_name(PROC_CATALOGD), name);
	if (symlinkat(to, data, name) == -1 && errno != EEXIST)
		log_warn("data_dir: Consul will not see later changes: cannot "
		    "create the link %s/%s", p->cfg->data_dir, name);
}

static void
take_file(const struct provision *p, int data, int mine, const char *name)
{
	struct stat	st;

	if (fstatat(data, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISREG(st.st_mode) && renameat(data, name, mine, name) == -1)
		log_warn(
		    "data_dir: cannot move %s/%s to %s/, where disco reads it",
		    p->cfg->data_dir, name, dirs_name(PROC_CATALOGD));
}

static void
share_tokens(const struct provision *p, int data, int mine)
{
	struct stat	st;
	bool		found;

	found = fstatat(data, TOKENS, &st, AT_SYMLINK_NOFOLLOW) == 0;
	take_file(p, data, mine, TOKENS);
	/* Consul reads the file only with this key. */
	if (p->cfg->catalog.acl.persist || found)
		make_link(p, data, TOKENS);
}

/*
 * Everyone can write to the image's data directory.  A second link could have
 * been made by another user than the file's owner.  An empty file may still be
 * waiting for the index, as the output of the command that is being refused.
 */
static bool
has_trusted_reset(int dir)
{
	static struct timespec	reported;
	struct stat		file, parent;

	if (fstatat(dir, RESET, &file, AT_SYMLINK_NOFOLLOW) == -1 ||
	    file.st_size == 0 || fstatat(dir, ".", &parent, 0) == -1)
		return false;
	if (S_ISREG(file.st_mode) && file.st_nlink == 1 && (file.st_uid == 0 ||
	    file.st_uid == geteuid() || file.st_uid == parent.st_uid))
		return true;
	if (is_after(&file.st_ctim, &reported))
		log_warnx("ignoring " RESET ": it must not be a link, and must "
		    "belong to root, the agent's user or the directory's owner");
	reported = file.st_ctim;
	return false;
}

void
shared_finish(const struct provision *p, int data, int mine)
{
	const struct passwd	*pw;
	size_t			 i;

	for (i = 0; i < NELEM(names); i++)
		make_link(p, data, names[i]);
	share_tokens(p, data, mine);
	if (has_trusted_reset(data))
		take_file(p, data, mine, RESET);
	if (!p->as_root ||
	    (pw = account_find(proc_user(PROC_CATALOGD))) == NULL)
		return;
	for (i = 0; i < NELEM(given); i++)
		give_dir(mine, given[i], pw);
}

void
shared_move_reset(const struct provision *p, int data)
{
	const struct passwd	*pw;
	struct stat		 st;
	int			 mine;

	if (data == -1 ||
	    (mine = openat(data, dirs_name(PROC_CATALOGD), DIR_FLAGS)) == -1)
		return;
	if (has_trusted_reset(data))
		take_file(p, data, mine, RESET);
	if (p->as_root && fstatat(mine, RESET, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    (pw = account_find(proc_user(PROC_CATALOGD))) != NULL)
		give_dir(mine, ".", pw);
	close(mine);
}

char *
shared_take_reset(void)
{
	size_t	 len;
	char	*text;

	if (!has_trusted_reset(AT_FDCWD))
		return NULL;
	text = text_read(RESET, SHARED_RESET_MAX, &len, NULL);
	if (text != NULL && unlink(RESET) == -1)
		log_warn("cannot remove " RESET);
	return text;
}
