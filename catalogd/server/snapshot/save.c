/*
 * An archive written by a copy of this process.  Reading all of the state,
 * compressing it and reading it back takes longer than the loop may stand still;
 * the copy's memory is the state as it was when it was forked.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/fork_worker.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/import_int.h"
#include "catalogd/server/snapshot/save.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"

int
backup_write(int fd, struct archive_meta *m, struct wbuf *state)
{
	struct archive_out *out;
	struct wbuf w;
	bool more = true;
	int rc = 0;

	out = archive_out_new(m, state, ev_wall_ns() / NS_PER_S);
	wb_init(&w, 0);
	while (more && rc == 0) {
		wb_reset(&w);
		more = archive_out_next(out, &w);
		rc = fd_write_all(fd, w.p, w.len);
	}
	wb_free(&w);
	archive_out_free(out);
	return rc;
}

int
backup_verify(int fd, char *err, size_t errlen)
{
	struct origin_files f = { .archive = fd, .log = -1 };
	struct consul_summary none;
	struct store *s;
	uint64_t index;

	if (fsync(fd) == -1 || lseek(fd, 0, SEEK_SET) == -1) {
		snprintf(err, errlen, "%s", strerror(errno));
		return -1;
	}
	index = origin_load(&f, &s, &none, err, errlen);
	store_free(s);
	return index == 0 ? -1 : 0;
}

int
backup_write_current(struct server *srv, int fd)
{
	struct archive_meta m;
	struct wbuf state;
	int rc;

	wb_init(&state, 0);
	server_snapshot(srv, &m, &state);
	rc = backup_write(fd, &m, &state);
	archive_meta_clear(&m);
	return rc;
}

pid_t
server_backup(struct server *srv, int fd)
{
	pid_t pid;

	if ((pid = fork_alone(&fd, 1)) == 0)
		_exit(backup_write_current(srv, fd) == 0 ? 0 : 1);
	return pid;
}
