/*
 * A backup of what a server has that is stopped: its log is carried out once
 * more, and nothing of it is changed.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "catalogd/server/server.h"
#include "catalogd/server/snapshot/save.h"
#include "catalogd/server/snapshot/snapshot.h"

int
server_save(struct ev *ev, const char *dir, const char *shown, bool salvage,
    uint64_t before, int fd, char *err, size_t errlen)
{
	struct conf_agent agent = { 0 };
	struct conf_catalog conf = { 0 };
	struct server_env env = { 0 };
	struct server *srv = server_new(ev, &agent, &conf, "", &env);
	struct replica_ops ops = { .apply = server_apply,
	    .restore = snapshot_restore, .arg = srv };
	uint64_t index, term = 0;
	struct archive_meta m;
	struct wbuf state;
	int rc = -1;

	index = replica_look(dir, shown, salvage, before, &ops, &term, err,
	    errlen);
	if (index != 0) {
		wb_init(&state, 0);
		snapshot_archive(srv, term, index, &m, &state);
		rc = backup_write(fd, &m, &state);
		if (rc == -1)
			snprintf(err, errlen, "%s", strerror(errno));
		archive_meta_clear(&m);
	}
	server_free(srv);
	return rc == -1 ? -1 : backup_verify(fd, err, errlen);
}
