/*
 * Polling of /etc/hosts and /etc/resolv.conf for the daemons.
 */
#include <stdlib.h>

#include "common/base/hosts.h"
#include "common/base/util.h"
#include "discod/host_files.h"

#define POLL_MS	2000

struct host_files {
	struct ev_timer	*timer;
	uint64_t	 stamp[HOST_FILES];	/* as the daemons have them */
};

static bool
reads_file(const struct kid *k, enum host_file which)
{
	return k->proc == PROC_DNSD || (which == HOST_HOSTS &&
	    (k->proc == PROC_CHECKD || k->proc == PROC_GOSSIPD));
}

/* Returns false if it must be repeated later. */
static bool
send_file(struct parent *p, enum host_file which)
{
	uint8_t	body = (uint8_t)which;
	size_t	i;
	int	fd;

	/* A daemon that starts may have read the old file. */
	for (i = 0; i < p->nkids; i++)
		if (reads_file(&p->kids[i], which) &&
		    p->kids[i].state == KID_STARTING)
			return false;
	for (i = 0; i < p->nkids; i++)
		if (reads_file(&p->kids[i], which) && p->kids[i].ipc != NULL &&
		    (fd = host_file_open(which)) != -1)
			ipc_send(p->kids[i].ipc, IMSG_HOST_FILE, 0, &body, 1,
			    fd);
	return true;
}

static void
on_poll(void *arg)
{
	struct parent		*p = arg;
	struct host_files	*h = p->host_files;
	uint64_t		 stamp;
	unsigned		 i;

	for (i = 0; i < HOST_FILES; i++) {
		stamp = config_file_stamp(host_files[i]);
		if (stamp != h->stamp[i] && send_file(p, (enum host_file)i))
			h->stamp[i] = stamp;
	}
	ev_timer_set(h->timer, POLL_MS);
}

void
host_files_start(struct parent *p)
{
	struct host_files	*h = xcalloc(1, sizeof(*h));
	size_t			 i;

	for (i = 0; i < HOST_FILES; i++)
		h->stamp[i] = config_file_stamp(host_files[i]);
	h->timer = ev_timer_new(p->ev, on_poll, p);
	ev_timer_set(h->timer, POLL_MS);
	p->host_files = h;
}

void
host_files_stop(struct parent *p)
{
	if (p->host_files != NULL)
		ev_timer_free(p->host_files->timer);
	free(p->host_files);
	p->host_files = NULL;
}
