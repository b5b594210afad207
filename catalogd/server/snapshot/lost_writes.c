/*
 * The rescue of acknowledged writes that a new leader lacks.  See lost_writes.h.
 */
#include <stdlib.h>

#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/lost_writes.h"
#include "catalogd/server/snapshot/periodic.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/privsep/proc.h"

struct lost_writes {
	struct server		*srv;
	struct snap_files	*files;
	bool			 saving;
	bool			 empty;		/* the folder needs no polling */
};

struct lost_writes *
lost_writes_new(struct server *srv)
{
	struct lost_writes	*l = xcalloc(1, sizeof(*l));

	l->srv = srv;
	l->files = snap_files_new(srv, "lost-writes");
	return l;
}

void
lost_writes_free(struct lost_writes *l)
{
	if (l != NULL)
		snap_files_free(l->files);
	free(l);
}

static void
on_saved(struct server *srv)
{
	replica_set_rescued(srv->replica);
	log_warnx("raft: restarting to follow the leader; run \"discoctl "
	    "doctor\" to recover the writes that it lacks");
	exit(PROC_EXIT_RESTART);
}

void
lost_writes_review(struct lost_writes *l)
{
	struct replica_stats	st;

	if (l == NULL || l->saving || !replica_diverged(l->srv->replica))
		return;
	/* A restart would load the same state again. */
	replica_stats(l->srv->replica, &st);
	if (st.applied == st.snapshot_index)
		return;
	l->saving = true;
	snap_files_save_once(l->files, on_saved);
}

static void
report_diverged(const struct lost_writes *l)
{
	condition_set(CONDITION_WRITES_LOST, "", "This server has those "
	    "writes, and does not follow the leader.");
	condition_advise(CONDITION_WRITES_LOST, "", l->saving ?
	    "Do not restart the agent. It is saving them in a backup, and will "
	    "then follow the leader." :
	    "Stop the agent, save its state with \"discod -save lost.snap "
	    "-data-dir {}\", move catalog/raft out of that directory, and "
	    "start the agent.", l->srv->agent.data_dir, NULL);
}

void
lost_writes_report(struct lost_writes *l)
{
	char	*path = NULL;

	if (l == NULL)
		return;
	if (replica_diverged(l->srv->replica))
		report_diverged(l);
	else if (!l->empty && (path = snap_files_newest(l->files)) != NULL)
		condition_set(CONDITION_WRITES_LOST, "", "This server had "
		    "those writes, and saved its state in %s.", path);
	else
		l->empty = true;
	free(path);
}
