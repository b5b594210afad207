/*
 * Moves the files of an earlier membership aside.  See set_aside.h.
 *
 * A server's Raft log always goes.  A quorum has just accepted the ticket
 * without this server, so the cluster needs nothing from it, and the log may be
 * of another cluster or from before a restore.  The node ID goes with the log,
 * because Raft must not mistake the empty server for one that has voted.
 *
 * catalog/ belongs to another user, so no symbolic link is followed.
 */
#include <sys/file.h>
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/provision/set_aside.h"

#define DIR_FLAGS	(O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/*
 * In the order in which they move.  Consul writes "raft" and the tokens, and
 * "mdb" is the fence of that log.  The last is the evidence of the earlier
 * cluster, which a second call needs.
 */
static const char *const top_level[] = {
	"raft", "mdb", "node-id", "serf", "dns", "auto-config.json",
	API_TOKENS_FILE, "secure"
};

struct move {
	const char	*data_dir;
	bool		 same_cluster;
	bool		 keep_tokens;
	bool		 keep_credentials;
	char		*error;
};

static bool
fail(struct move *m, const char *dir, const char *name)
{
	xasprintf(&m->error, "cannot move %s/%s%s%s aside: %s", m->data_dir,
	    dir, *dir != '\0' && *name != '\0' ? "/" : "", name,
	    strerror(errno));
	return false;
}

/* A node ID alone was put there by the administrator. */
static bool
has_earlier_files(int data)
{
	struct stat st;

	for (size_t i = 0; i < NELEM(top_level); i++)
		if (strcmp(top_level[i], "node-id") != 0 &&
		    fstatat(data, top_level[i], &st, AT_SYMLINK_NOFOLLOW) == 0)
			return true;
	return fstatat(data, dirs_name(PROC_CATALOGD), &st, 0) == 0;
}

static bool
stays_in_catalog(const struct move *m, const char *name)
{
	static const char *const own[] = {
		".", "..", "services", "checks", "lost+found"
	};

	for (size_t i = 0; i < NELEM(own); i++)
		if (strcmp(name, own[i]) == 0)
			return true;
	return (m->same_cluster && strcmp(name, "snapshots") == 0) ||
	    (m->keep_tokens && strcmp(name, API_TOKENS_FILE) == 0);
}

static bool
stays_at_top(const struct move *m, const char *name)
{
	return (m->keep_tokens && strcmp(name, API_TOKENS_FILE) == 0) ||
	    (m->keep_credentials && strcmp(name, "secure") == 0);
}

static bool
move_catalog(struct move *m, int data, int aside)
{
	const char *name = dirs_name(PROC_CATALOGD);
	const struct dirent *entry;
	DIR *dir;
	int from, to = -1;
	bool ok = true;

	if ((from = openat(data, name, DIR_FLAGS)) == -1)
		return errno == ENOENT || fail(m, name, "");
	if ((dir = fdopendir(from)) == NULL) {
		close(from);
		return fail(m, name, "");
	}
	if ((mkdirat(aside, name, 0700) == -1 && errno != EEXIST) ||
	    (to = openat(aside, name, DIR_FLAGS)) == -1)
		ok = fail(m, name, "");
	while (ok && (entry = readdir(dir)) != NULL)
		if (!stays_in_catalog(m, entry->d_name) &&
		    renameat(from, entry->d_name, to, entry->d_name) == -1)
			ok = fail(m, name, entry->d_name);
	if (ok && (fsync(to) == -1 || fsync(from) == -1))
		ok = fail(m, name, "");
	if (to != -1)
		close(to);
	closedir(dir);
	return ok;
}

static void
move_all(struct move *m, int data, int aside)
{
	if (!move_catalog(m, data, aside))
		return;
	for (size_t i = 0; i < NELEM(top_level); i++) {
		if (stays_at_top(m, top_level[i]))
			continue;
		if (renameat(data, top_level[i], aside, top_level[i]) == -1 &&
		    errno != ENOENT) {
			(void)fail(m, "", top_level[i]);
			return;
		}
	}
	if (fsync(aside) == -1)
		(void)fail(m, "", "");
}

/* A start that fails repeatedly must not leave a directory each time. */
static void
remove_if_empty(const char *aside)
{
	char *catalog;

	xasprintf(&catalog, "%s/%s", aside, dirs_name(PROC_CATALOGD));
	(void)rmdir(catalog);
	(void)rmdir(aside);
	free(catalog);
}

static char *
move_to_new_directory(struct move *m, char **moved_to)
{
	int data = open(m->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC), aside;

	*moved_to = NULL;
	if (data == -1) {
		(void)fail(m, "", "");
		return m->error;
	}
	if (has_earlier_files(data)) {
		xasprintf(moved_to, "%s/previous.XXXXXX", m->data_dir);
		if (mkdtemp(*moved_to) == NULL ||
		    (aside = open(*moved_to, DIR_FLAGS)) == -1)
			(void)fail(m, "", "");
		else {
			move_all(m, data, aside);
			close(aside);
		}
		if (m->error != NULL)
			remove_if_empty(*moved_to);
	}
	close(data);
	return m->error;
}

char *
set_aside(const char *data_dir, bool same_cluster, char **moved_to)
{
	struct move m = { .data_dir = data_dir, .same_cluster = same_cluster };
	char *token = secure_api_agent_token(data_dir);

	/* A stored agent token would override the new one. */
	m.keep_tokens = same_cluster && token == NULL;
	free(token);
	return move_to_new_directory(&m, moved_to);
}

char *
set_aside_abandon(const char *data_dir, bool keep_credentials)
{
	struct move m = { .data_dir = data_dir,
	    .keep_credentials = keep_credentials };
	char *abandoned, *error = move_to_new_directory(&m, &abandoned);

	if (abandoned != NULL)
		remove_if_empty(abandoned);
	free(abandoned);
	return error;
}

char *
set_aside_undo(const char *data_dir, const char *moved_to)
{
	struct move m = { .data_dir = moved_to };
	char *error = set_aside_abandon(data_dir, false);
	int data, aside;

	if (error != NULL || moved_to == NULL)
		return error;
	data = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (data == -1 || (aside = open(moved_to, DIR_FLAGS)) == -1)
		(void)fail(&m, "", "");
	else {
		move_all(&m, aside, data);
		close(aside);
		remove_if_empty(moved_to);
	}
	if (data != -1)
		close(data);
	return m.error;
}

char *
data_dir_lock(const char *data_dir, int *fd)
{
	char *error = NULL;

	if (path_make(data_dir, 0755) == -1 ||
	    (*fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) == -1)
		xasprintf(&error, "cannot open the data directory %s: %s",
		    data_dir, strerror(errno));
	else if (flock(*fd, LOCK_EX | LOCK_NB) == -1 && errno == EWOULDBLOCK)
		xasprintf(&error, "%s is in use by another agent; stop that "
		    "agent first", data_dir);
	return error;
}
