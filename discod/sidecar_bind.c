/*
 * The listening sockets of sidecars; see sidecar_bind.h.
 */
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/net/socket_file.h"
#include "common/net/writer.h"
#include "common/privsep/account.h"
#include "common/types/sidecar.h"
#include "discod/parent.h"
#include "discod/sidecar_bind.h"

#define QUEUE_BYTES	(1U << 20)
/* No call on a local file fails with this value. */
#define SHARED_DIRECTORY EREMOTE

/* A Unix socket is a file, so a writer's thread creates it. */
struct job {
	struct kid		*proxyd;
	struct sidecar_socket	 request;
	char			*own_dirs[2];	/* Each can be NULL. */
	bool			 as_user;
	uid_t			 uid;
	gid_t			 gid;
	int			 fd;
};

/* Takes the descriptor, which is -1 after an error, and clears the request. */
static void
respond(struct kid *proxyd, struct sidecar_socket *request, int fd,
    const char *error)
{
	struct wbuf w;

	str_set(&request->error, fd == -1 ? error : NULL);
	wb_init(&w, 0);
	schema_encode_lean(&sidecar_socket_schema, request, &w);
	if (proxyd->ipc != NULL)
		ipc_send(proxyd->ipc, fd != -1 ? IMSG_BOUND : IMSG_BIND_FAILED,
		    0, w.p, w.len, fd);
	else if (fd != -1)
		close(fd);
	wb_free(&w);
	schema_clear(&sidecar_socket_schema, request);
}

static void
bind_port(struct kid *proxyd, struct sidecar_socket *request)
{
	struct sockaddr_storage	 address;
	const char		*error = NULL;
	int			 fd = -1;

	if (addr_parse(str_or(request->address, ""), 0, &address) == -1)
		error = "it is not an IP address";
	else if (addr_port(&address) < IPPORT_RESERVED)
		error = "a sidecar cannot use a port below 1024";
	else if ((fd = acceptor_bind(&address)) == -1)
		error = strerror(errno);
	respond(proxyd, request, fd, error);
}

/*
 * Gives this thread alone the file permissions of the job's user.  The wrapper
 * of setgroups(2) would change every thread.
 */
static bool
become_user(const struct job *job)
{
	(void)syscall(SYS_setgroups, 0, NULL);
	(void)setfsgid(job->gid);
	(void)setfsuid(job->uid);
	/* A change of credentials resets this attribute of the process. */
	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	return (uid_t)setfsuid((uid_t)-1) == job->uid;
}

static bool
is_inside(const char *path, const char *dir)
{
	char	*top = dir != NULL ? realpath(dir, NULL) : NULL;
	bool	 inside = top != NULL && strncmp(path, top, strlen(top)) == 0 &&
		    strchr("/", path[strlen(top)]) != NULL;

	free(top);
	return inside;
}

/*
 * Returns 0 or an errno value.  proxyd's user also owns some of the agent's
 * directories.  In one like /tmp, a token could take the path of a server that
 * is down, and so receive its clients.
 */
static int
check_directory(const struct job *job)
{
	char		*parent = file_dir_of(job->request.address);
	char		*dir = realpath(parent, NULL);
	struct stat	 st;
	int		 error = 0;

	if (dir == NULL || stat(dir, &st) == -1)
		error = errno;
	else if (is_inside(dir, job->own_dirs[0]) ||
	    is_inside(dir, job->own_dirs[1]))
		error = EACCES;
	else if ((st.st_mode & S_IWOTH) != 0 && !job->request.trusted)
		error = SHARED_DIRECTORY;
	free(dir);
	free(parent);
	return error;
}

static int
create_file(void *arg)
{
	struct job			*job = arg;
	const struct sidecar_socket	*request = &job->request;
	int				 error;

	if (job->as_user && !become_user(job))
		return EPERM;
	if ((error = check_directory(job)) != 0)
		return error;
	job->fd = socket_file_bind(request->address, (unsigned)request->mode,
	    str_or(request->service, ""));
	return job->fd != -1 ? 0 : errno;
}

static void
on_created(void *arg, int error)
{
	struct job *job = arg;

	respond(job->proxyd, &job->request, job->fd, error == SHARED_DIRECTORY ?
	    "every user can write to that directory; choose another, or "
	    "register the service in a file" : socket_file_strerror(error));
	for (size_t i = 0; i < NELEM(job->own_dirs); i++)
		free(job->own_dirs[i]);
	free(job);
}

static void
bind_file(struct kid *proxyd, const struct sidecar_socket *request)
{
	struct parent		*p = proxyd->parent;
	const struct passwd	*user = account_find(proc_user(proxyd->proc));
	struct job		*job = xmalloc(sizeof(*job));
	int			 error = EPERM;

	*job = (struct job){
		.proxyd = proxyd, .request = *request, .as_user = p->as_root,
		.own_dirs = { xstrdup(p->cfg.data_dir), xstrdup(p->cfg.run_dir) },
		.uid = user != NULL ? user->pw_uid : 0,
		.gid = user != NULL ? user->pw_gid : 0, .fd = -1
	};
	if (p->socket_writer == NULL) {
		p->socket_writer = writer_new(p->ev, QUEUE_BYTES);
		writer_not_disk(p->socket_writer);
	}
	if (user != NULL || !p->as_root)
		error = writer_run(p->socket_writer, create_file, on_created,
		    job, sizeof(*job));
	if (error != 0)
		on_created(job, error);
}

void
sidecar_bind(struct kid *proxyd, const struct imsg *m)
{
	struct sidecar_socket request;

	if (!imsg_read(m, &sidecar_socket_schema, &request))
		return;
	if (sidecar_address_is_file(request.address))
		bind_file(proxyd, &request);
	else
		bind_port(proxyd, &request);
}

void
sidecar_bind_stop(struct parent *p)
{
	writer_free(p->socket_writer);
	p->socket_writer = NULL;
}
