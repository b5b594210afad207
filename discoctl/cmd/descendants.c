/*
 * Signals for all descendants of this process.  See descendants.h.
 */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/schema/schema.h"
#include "discoctl/cmd/descendants.h"

#define STAT_MAX	4096	/* /proc/PID/stat has about 300 bytes */

struct process {
	pid_t	pid, parent;
};

/* The layout is the one that VEC_ADD() expects. */
struct processes {
	struct process	*item;
	size_t		 n;
	bool		 set;
};

int
descendants_adopt(void)
{
	return prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void
descendants_disown(void)
{
	(void)prctl(PR_SET_CHILD_SUBREAPER, 0);
}

bool
descendants_reap(pid_t *child, int *status)
{
	pid_t	pid;
	int	ended;

	while ((pid = waitpid(-1, &ended, WNOHANG)) > 0)
		if (pid == *child) {
			*child = 0;
			*status = ended;
		}
	return pid == 0;
}

/* The /proc of another PID namespace has other numbers for the processes. */
static bool
proc_is_ours(void)
{
	char	self[32] = "";

	return readlink("/proc/self", self, sizeof(self) - 1) > 0 &&
	    strtol(self, NULL, 10) == getpid();
}

/* Returns the parent of a process, or 0 if the process has ended. */
static pid_t
parent_of(pid_t pid)
{
	char		 path[64], *stat;
	const char	*name_end;
	pid_t		 parent = 0;

	(void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	if ((stat = file_read(path, STAT_MAX, NULL)) == NULL)
		return 0;
	/* The line starts with "PID (NAME) S PARENT", and NAME is any text. */
	name_end = strrchr(stat, ')');
	if (name_end != NULL && strlen(name_end) > strlen(") S "))
		parent = (pid_t)strtol(name_end + strlen(") S "), NULL, 10);
	free(stat);
	return parent;
}

static bool
list_processes(struct processes *all)
{
	const struct dirent	*entry;
	DIR			*dir;
	pid_t			 pid;

	if (!proc_is_ours() || (dir = opendir("/proc")) == NULL)
		return false;
	while ((entry = readdir(dir)) != NULL)
		if ((pid = (pid_t)strtol(entry->d_name, NULL, 10)) > 0)
			*(struct process *)VEC_ADD(all) =
			    (struct process){ pid, parent_of(pid) };
	closedir(dir);
	return true;
}

/*
 * Moves the children of a process to the end of the first count entries, and
 * returns the new count.
 */
static size_t
gather_children(struct processes *all, size_t count, pid_t parent)
{
	struct process	child;

	for (size_t i = count; i < all->n; i++)
		if (all->item[i].parent == parent) {
			child = all->item[i];
			all->item[i] = all->item[count];
			all->item[count++] = child;
		}
	return count;
}

void
descendants_signal(pid_t child, int sig)
{
	struct processes	all = { 0 };
	size_t			count;

	if (!list_processes(&all)) {
		if (child != 0)
			(void)kill(child, sig);
		return;
	}
	count = gather_children(&all, 0, getpid());
	for (size_t i = 0; i < count; i++) {
		(void)kill(all.item[i].pid, sig);
		count = gather_children(&all, count, all.item[i].pid);
	}
	free(all.item);
}
