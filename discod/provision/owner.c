/*
 * Changing the owner of files in a directory that another user can write to.
 */
#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "discod/provision/owner.h"

/* Not what is known by another name, too: that might be anybody's. */
static void
give_one(int dir, const char *name, uid_t uid, gid_t gid)
{
	struct stat	 st;
	int		 fd;

	fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (fd == -1)
		return;
	if (fstat(fd, &st) == 0 && (S_ISDIR(st.st_mode) || st.st_nlink == 1))
		(void)!fchownat(fd, "", uid, gid, AT_EMPTY_PATH);
	close(fd);
}

/* A data directory of Consul's is taken over: what is in it changes hands. */
void
dirs_give(int dir, uid_t uid, gid_t gid)
{
	struct dirent	*e;
	DIR		*d;
	int		 fd = dup(dir);

	if (fd == -1 || (d = fdopendir(fd)) == NULL)
		return;
	while ((e = readdir(d)) != NULL)
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
			give_one(dir, e->d_name, uid, gid);
	closedir(d);
}
