/*
 * A server's share of the network checks of shared instances.  It turns the
 * checks in the server's own store into tasks, and their transactions into
 * requests for Shared.Report.  Pure.
 *
 * A check stays with the live server that has written its last result.  While
 * it is critical, the others run it too.  The first that succeeds writes its
 * result, and so takes the check over.  Hashing assigns any other check.
 */
#ifndef CATALOGD_NODE_SHARED_TASKS_H
#define CATALOGD_NODE_SHARED_TASKS_H

#include "catalogd/agent/external/tasks.h"
#include "catalogd/server/store/store_shared.h"

/* All pointers are borrowed. */
struct shared_tasks {
	struct tasks		*tasks;
	const struct store	*store;
	const struct strs	*servers;	/* all that take a share */
	const char		*node;		/* this server */
};

/* Starts, updates or stops the task of a check, which may have been removed. */
void shared_tasks_update(struct shared_tasks *, const char *check_id);
/* Does that for every check that the store has. */
void shared_tasks_update_all(struct shared_tasks *);
/* Converts the result of tasks_next_txn().  The caller clears the report. */
void shared_tasks_report(const struct txn_request *, struct shared_report *);

#endif
