/*
 * See save.h.
 */
#include "catalogd/server/offline/save.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/raft_look.h"
#include "catalogd/server/server.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/privsep/sandbox.h"
#include "common/base/util.h"

#define OUT_FD 3

static const struct sandbox_role save_role = {
	.name = "catalogd -save",
	.files = true
};

/* The directory as it is called inside; NULL and err. */
static const char *
confine(const char *dir, const char *user, char *err, size_t errlen)
{
	struct sandbox_privs	p = { .user = user,
				    .chroot_dir = user != NULL ? dir : NULL };

	if (sandbox_privs(&p, err, errlen) == -1)
		return NULL;
	if (p.chroot_dir != NULL)
		dir = ".";
	return sandbox_confine(&save_role, dir, err, errlen) == -1 ||
	    sandbox_syscalls(&save_role, err, errlen) == -1 ? NULL : dir;
}

int
save_main(int argc, char **argv)
{
	const char	*dir, *user = argc > 4 ? argv[4] : NULL;
	char		 err[1024], *log = NULL, *shown;
	struct ev	*ev;
	int		 rc = -1;

	if (argc < 4)
		return 1;
	sandbox_no_ring();
	ev = ev_new();
	xasprintf(&shown, "%s/raft", argv[2]);
	if ((dir = confine(argv[2], user, err, sizeof(err))) != NULL) {
		log_set_level(LOG_L_ERR);	/* The sandbox may have warned. */
		xasprintf(&log, "%s/raft", dir);
		rc = server_save(ev, log, shown,
		    strcmp(argv[1], "-salvage") == 0,
		    strtoull(argv[3], NULL, 10), OUT_FD, err, sizeof(err));
	}
	if (rc == -1 || err[0] != '\0')
		fprintf(stderr, "discod: save: %s\n", err);
	free(log);
	free(shown);
	ev_free(ev);
	return rc == -1;
}

int
save_outline_main(int argc, char **argv)
{
	struct log_outline	 outline;
	struct wbuf		 w;
	const char		*dir;
	char			 err[1024], *log;
	int			 rc;

	if (argc < 3)
		return 1;
	log_set_level(LOG_L_ERR);
	dir = confine(argv[2], argc > 3 ? argv[3] : NULL, err, sizeof(err));
	if (dir == NULL)
		return 1;
	xasprintf(&log, "%s/raft", dir);
	rc = replica_outline(log, &outline);
	free(log);
	if (rc == -1)
		return 1;
	wb_init(&w, 0);
	wb_u64(&w, outline.conf_index);
	wb_u8(&w, outline.votes_alone);
	rc = fd_write_all(STDOUT_FILENO, w.p, w.len);
	wb_free(&w);
	return rc == -1;
}
