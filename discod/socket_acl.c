/*
 * Users who administer without a token (acl.admins) may open the API's own
 * socket, which is otherwise its owner's and his group's.  They are in the
 * access list that the file system keeps with it (acl(5)); apid asks the kernel
 * who they are.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/base/buf.h"
#include "discod/socket_acl.h"

#define ACCESS_LIST	"system.posix_acl_access"
#define LIST_VERSION	2
#define MAY_CONNECT	6	/* read and write */

/* What an entry is about, in the order that the kernel wants. */
enum { OWNER = 1, USER = 2, GROUP = 4, MASK = 16, OTHERS = 32 };

static void
put_entry(struct wbuf *w, unsigned about, unsigned rights, uint32_t id)
{
	const uint8_t	e[8] = { (uint8_t)about, 0, (uint8_t)rights, 0,
			    (uint8_t)id, (uint8_t)(id >> 8),
			    (uint8_t)(id >> 16), (uint8_t)(id >> 24) };

	wb_bytes(w, e, sizeof(e));
}

static int
set_list(const char *path, const struct strs *admins)
{
	static const uint8_t	 version[4] = { LIST_VERSION };
	struct wbuf		 w;
	size_t			 i;
	int			 rc;

	if (admins->n == 0)
		return removexattr(path, ACCESS_LIST) == 0 ||
		    errno == ENODATA || errno == EOPNOTSUPP ? 0 : -1;
	wb_init(&w, 0);
	wb_bytes(&w, version, sizeof(version));
	put_entry(&w, OWNER, MAY_CONNECT, UINT32_MAX);
	for (i = 0; i < admins->n; i++)
		put_entry(&w, USER, MAY_CONNECT,
		    (uint32_t)strtoul(admins->item[i], NULL, 10));
	put_entry(&w, GROUP, MAY_CONNECT, UINT32_MAX);
	put_entry(&w, MASK, MAY_CONNECT, UINT32_MAX);
	put_entry(&w, OTHERS, 0, UINT32_MAX);
	rc = setxattr(path, ACCESS_LIST, w.p, w.len, 0);
	wb_free(&w);
	return rc;
}

void
admins_admit(const struct config *cfg)
{
	static const struct strs	 nobody;
	char				*name, path[32];
	struct stat			 st;
	int				 fd;

	xasprintf(&name, "%s/disco.sock", cfg->run_dir);
	/* By a descriptor, as its owner is set (listen.c). */
	fd = open(name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (fd != -1 && fstat(fd, &st) == 0 && S_ISSOCK(st.st_mode) &&
	    set_list(path, cfg->catalog.acl.enabled ?
	    &cfg->http.admins : &nobody) == -1)
		log_warn("acl.admins: these users need their own socket in "
		    "addresses.http: cannot set the POSIX ACL of %s", name);
	if (fd != -1)
		close(fd);
	free(name);
}
